#pragma once

#include "codec/log_lines_record.h"
#include "store/shelf/manifest.h"

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::store {

/// Lines that are deleted but still stand in files. Readers leave them out until the files are written again without them.
struct LogErasure {
    uint64_t offset = 0;  // of its record in topic logs
    std::string tenant;
    codec::LogDeletion what;
    std::set<std::string> files;  // that may have some

    [[nodiscard]] bool concerns(std::string_view of_tenant, model::LabelsView stream) const;
    /// Whether one of the lines between these times, inclusive, may be meant.
    [[nodiscard]] bool concerns(int64_t begin_ns, int64_t end_ns) const {
        return begin_ns < what.to_ns && end_ns >= what.from_ns;
    }
};

/// What is erased of a block. Valid as long as the manifest.
class ErasedTimes {
  public:
    void add(const codec::LogDeletion& deletion) { deletions_.push_back(&deletion); }
    [[nodiscard]] bool empty() const { return deletions_.empty(); }
    [[nodiscard]] bool contain(const model::LogLines& lines, const model::LogLines::Line& line) const {
        return std::any_of(deletions_.begin(), deletions_.end(), [&](const codec::LogDeletion* one) {
            return one->from_ns <= line.time_ns && line.time_ns < one->to_ns &&
                   codec::matches_all(one->filters, line.text, lines.metadata_of(line));
        });
    }
    /// All lines between these times, inclusive, whatever their texts.
    [[nodiscard]] bool contain_all(int64_t begin_ns, int64_t end_ns) const {
        return std::any_of(deletions_.begin(), deletions_.end(), [=](const codec::LogDeletion* one) {
            return one->filters.empty() && one->from_ns <= begin_ns && end_ns < one->to_ns;
        });
    }

  private:
    std::vector<const codec::LogDeletion*> deletions_;
};

/// The log store's manifest: files, and what is erased of them. Behind the files (store/shelf/manifest.cpp), when there are any:
///   erasures, each: varint offset | sized: its record (codec/log_lines_record.h) | varint files x (name sized)
struct LogManifest : Manifest {
    std::vector<LogErasure> erasures;

    /// Of a block of a stream, whose first and last line are at these times.
    [[nodiscard]] ErasedTimes erased(std::string_view file,
                                     std::string_view tenant,
                                     model::LabelsView stream,
                                     int64_t begin_ns,
                                     int64_t end_ns) const;
    /// Parts were made of `files` as they were `before`: what has been erased of these since then still stands in the parts.
    void inherit(const LogManifest& before,
                 const std::set<std::string>& files_before,
                 const std::vector<FileEntry>& parts);
    /// Files that are no longer there.
    void leave_out(const std::set<std::string>& gone);

    [[nodiscard]] std::string encode() const;
    [[nodiscard]] static Result<LogManifest> decode(std::string_view bytes);
};

}  // namespace belfry::store
