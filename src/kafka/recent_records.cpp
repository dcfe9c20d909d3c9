#include "kafka/recent_records.h"

#include "kafka/record_reader.h"

#include <algorithm>

namespace belfry::kafka {

Status RecentRecords::add(const Partition& partition, uint64_t from, uint64_t to) {
    std::vector<uint64_t> found;
    const auto note = [&](const BatchRecord& record) {
        found.push_back(static_cast<uint64_t>(record.offset));
        return true;
    };
    TRY(read_records(partition, {.from = from, .to = to}, note));
    offsets_.insert(offsets_.end(), found.begin(), found.end());
    from_ = std::min(from_, from);
    to_ = std::max(to_, to);
    return {};
}

Result<uint64_t> RecentRecords::count(const Partition& partition, uint64_t from, uint64_t to) {
    const std::lock_guard lock(mutex_);
    const std::shared_ptr<const CompactedFile> file = partition.compacted().file();
    if (file != file_.lock() || from > to_ || to < from_) {
        file_ = file;
        from_ = to_ = from;
        offsets_.clear();
    }
    if (from < from_) TRY(add(partition, from, from_));
    if (to > to_) TRY(add(partition, to_, to));
    const auto out = std::ranges::count_if(offsets_, [&](uint64_t offset) { return offset >= from && offset < to; });
    from_ = std::max(from_, to_ - std::min(to_, OFFSETS_MAX));
    std::erase_if(offsets_, [&](uint64_t offset) { return offset < from_; });
    return static_cast<uint64_t>(out);
}

}  // namespace belfry::kafka
