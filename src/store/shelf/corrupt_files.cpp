#include "store/shelf/corrupt_files.h"

#include "base/log.h"

namespace belfry::store {

void CorruptFiles::report(const Damage& damage) {
    stats_.corrupt_reads.add();
    {
        const std::lock_guard lock(mutex_);
        ++corrupt_reads_;
        if (!files_.try_emplace(std::string(damage.file)).second) return;
        stats_.corrupt_blocks.set(static_cast<double>(corrupt_blocks()));
    }
    log_error(
        "store", "read a corrupt block",
        {{"file", fmt::format("{}/{}", directory_, damage.file)}, {"block", damage.block}, {"error", damage.reason}});
}

void CorruptFiles::suspect(const std::string& file) {
    const std::lock_guard lock(mutex_);
    files_[file].is_verified = false;
}

std::vector<std::string> CorruptFiles::suspects() const {
    const std::lock_guard lock(mutex_);
    std::vector<std::string> out;
    for (const auto& [name, state] : files_)
        if (!state.is_verified) out.push_back(name);
    return out;
}

void CorruptFiles::set_verified(const std::string& file, uint64_t blocks) {
    const std::lock_guard lock(mutex_);
    if (blocks == 0)
        files_.erase(file);
    else
        files_[file] = {.corrupt_blocks = blocks, .is_verified = true, .is_unrepairable = true};
    stats_.corrupt_blocks.set(static_cast<double>(corrupt_blocks()));
}

void CorruptFiles::keep_only(const std::vector<FileEntry>& files) {
    const std::lock_guard lock(mutex_);
    std::erase_if(files_, [&](const auto& known) {
        return std::none_of(files.begin(), files.end(), [&](const FileEntry& f) { return f.name == known.first; });
    });
    stats_.corrupt_blocks.set(static_cast<double>(corrupt_blocks()));
}

void CorruptFiles::add_to(StoreStatus& out) const {
    const std::lock_guard lock(mutex_);
    out.corrupt_reads = corrupt_reads_;
    out.corrupt_blocks = corrupt_blocks();
    for (const auto& [name, state] : files_) {
        out.corrupt_files.push_back(name);
        if (state.is_unrepairable) ++out.unrepairable_files;
    }
}

uint64_t CorruptFiles::corrupt_blocks() const {
    uint64_t out = 0;
    for (const auto& [name, state] : files_)
        out += state.corrupt_blocks;
    return out;
}

}  // namespace belfry::store
