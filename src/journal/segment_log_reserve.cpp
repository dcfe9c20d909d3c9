// The reserve is a preallocated file that becomes the open segment when the disk has no space left. It is renamed and never
// truncated, because the program that has filled the disk would take the freed blocks.
#include "base/log.h"
#include "journal/segment_log_impl.h"

namespace belfry::journal {

void SegmentLog::Impl::allocate_reserve() {
    if (has_reserve || reserve_bytes() == 0) return;
    const Result<DiskSpace> disk = files.space(config.directory);
    if (!disk.ok() || disk->free_bytes < 2 * reserve_bytes()) return;
    const auto file = files.open(path(RESERVE_FILE), OpenMode::create_empty);
    has_reserve = file.ok() && (*file)->allocate(0, reserve_bytes()).ok() && (*file)->sync_data().ok() &&
                  files.sync_dir(config.directory).ok();
    if (file.ok() && !has_reserve) (void)files.remove(path(RESERVE_FILE)).ok();  // the next tick retries
}

bool SegmentLog::Impl::adopt_reserve() {
    const auto file = files.open(path(RESERVE_FILE), OpenMode::read);
    const Result<uint64_t> bytes = file.ok() ? (*file)->size() : file.error();
    has_reserve = bytes.ok() && *bytes > 0 && *bytes == reserve_bytes();
    return has_reserve;
}

Status SegmentLog::Impl::roll_into_reserve() {
    const std::shared_ptr<Segment> closed = segments.back();
    if (const Status indexed = close_segment(false); !indexed.ok()) {
        if (indexed.error().code != Code::try_again) return indexed;
        // Without an index, the next startup scans the segment. One from an earlier shutdown would hide the newer blocks.
        if (files.exists(closed->index_path())) TRY(files.remove(closed->index_path()));
        TRY(files.sync_dir(config.directory));
    }
    TRY(begin_segment(true));
    log_warn("journal", "no disk space left; using the preallocated reserve", {{"bytes", reserve_bytes()}});
    store_map(*closed);
    return save_inventory();
}

Status SegmentLog::Impl::zero_from(uint64_t position) {
    const std::string zeros(64 << 10, '\0');
    const Segment& open = open_segment();
    for (; position < open.allocated_bytes; position += zeros.size())
        TRY(write_all(*open.file, std::string_view(zeros).substr(0, open.allocated_bytes - position), position));
    return {};
}

LogReserve SegmentLog::reserve() const {
    const Impl& m = *impl_;
    const bool is_in_use = m.is_using_reserve();
    const uint64_t used_bytes = m.has_reserve ? 0 : is_in_use ? m.write_at : m.reserve_bytes();
    return {.bytes = m.reserve_bytes(), .left_bytes = m.reserve_bytes() - used_bytes, .is_in_use = is_in_use};
}

}  // namespace belfry::journal
