#include "forward/uplink/receipts.h"

#include "base/bytes.h"
#include "base/log.h"

#include <algorithm>

namespace belfry::forward {

Receipts::Receipts(FileSystem& files, std::string path) : files_(files), path_(std::move(path)) {
    if (!files_.exists(path_)) return;
    const Result<std::string> bytes = read_file(files_, path_, STREAMS_MAX * sizeof(Receipt));
    if (!bytes.ok()) {
        log_warn("forward", "cannot read the agents' receipts; a retried request may be stored twice",
                 {{"error", bytes.error().message}});
        return;
    }
    ByteReader in(*bytes);
    for (Receipt receipt; in.le(&receipt); receipts_.push_back(receipt))
        by_stream_[receipt.stream] = receipts_.size();
}

bool Receipts::contains(const Receipt& receipt) const {
    const auto found = by_stream_.find(receipt.stream);
    return found != by_stream_.end() && receipts_[found->second].key == receipt.key;
}

Status Receipts::add(const Receipt& receipt) {
    size_t index = receipts_.size();
    if (const auto found = by_stream_.find(receipt.stream); found != by_stream_.end()) {
        index = found->second;
    } else if (index < STREAMS_MAX) {
        receipts_.emplace_back();
    } else {
        index = static_cast<size_t>(std::ranges::min_element(receipts_, {}, &Receipt::time_ms) - receipts_.begin());
        by_stream_.erase(receipts_[index].stream);
    }
    receipts_[index] = receipt;
    by_stream_[receipt.stream] = index;
    if (!file_) {
        TRY(files_.make_dirs(parent_dir(path_)));
        file_ = TRY(files_.open(path_, OpenMode::create));
    }
    std::string bytes;
    put_le(bytes, receipt);
    return write_all(*file_, bytes, index * sizeof(Receipt));
}

}  // namespace belfry::forward
