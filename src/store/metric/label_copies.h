#pragma once

#include "store/metric/head_index.h"
#include "store/shelf/manifest.h"

#include <algorithm>
#include <string>
#include <vector>

namespace belfry::store {

/// Flushed files refer to series that earlier files define. The next file with samples of a series repeats its labels, so a lost
/// file costs only its own samples. One thread at a time.
class LabelCopies {
  public:
    /// Starts over if compaction, corruption or a failed flush has removed a file.
    void begin_file(const Manifest& manifest, const std::string& name) {
        if (std::ranges::any_of(files_, [&](const std::string& file) { return manifest.find(file) == nullptr; }))
            has_copy_.clear();
        files_ = {name};
        for (const FileEntry& file : manifest.files)
            if (!is_in_span(file.kind)) files_.push_back(file.name);
    }
    /// True if the file must repeat the labels of this series.
    [[nodiscard]] bool add(Slot slot) {
        if (slot >= has_copy_.size()) has_copy_.resize(slot + size_t{1});
        if (has_copy_[slot]) return false;
        has_copy_[slot] = true;
        return true;
    }

  private:
    std::vector<std::string> files_;
    std::vector<bool> has_copy_;  // by slot
};

}  // namespace belfry::store
