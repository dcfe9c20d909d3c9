#pragma once

#include "store/kv/read_file.h"
#include "store/shelf/manifest.h"

#include <memory>
#include <set>
#include <string>
#include <vector>

namespace belfry::store {

/// Everything a reader sees of a store with one kind of file, as an immutable value that is swapped whole. `File` has
/// `open(directory, name, origin)`, `name()` and `kv()`.
template <typename Head, typename File, typename StoreManifest = Manifest>
struct FileView {
    using Files = std::vector<std::shared_ptr<const File>>;

    StoreManifest manifest;
    Files files;                                      // compacted files first, then flushed ones; each oldest first
    std::vector<std::shared_ptr<const Head>> epochs;  // oldest first; the last one is being filled

    /// A file that is already open is replaced.
    [[nodiscard]] Status open(const std::string& directory, const FileEntry& entry, kv::Origin* origin) {
        const auto goes_before = [&](const auto& file) {
            return is_in_span(entry.kind) && (is_flushed(file->name()) || has_lower_seq(entry.name, file->name()));
        };
        std::shared_ptr<const File> opened = TRY(File::open(directory, entry.name, origin));
        if (const auto known = std::ranges::find(files, entry.name, &File::name); known != files.end())
            *known = std::move(opened);
        else
            files.insert(std::find_if(files.begin(), files.end(), goes_before), std::move(opened));
        return {};
    }
    void leave_out(const std::set<std::string>& gone) {
        manifest.leave_out(gone);
        std::erase_if(files, [&](const auto& file) { return gone.contains(file->name()); });
    }
    /// Null if it is not open.
    [[nodiscard]] const kv::ReadFile* find(const std::string& name) const {
        const auto found = std::ranges::find(files, name, &File::name);
        return found == files.end() ? nullptr : &(*found)->kv();
    }
    [[nodiscard]] Files select(const std::set<std::string>& names) const {
        Files out = files;
        std::erase_if(out, [&](const auto& file) { return !names.contains(file->name()); });
        return out;
    }
};

}  // namespace belfry::store
