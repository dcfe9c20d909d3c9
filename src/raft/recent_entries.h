#pragma once

#include "raft/message.h"

#include <deque>

namespace belfry::cluster {

using BatchPtr = std::shared_ptr<const EntryBatch>;

/// The newest entries of the log with their bodies, for other nodes and for the queue. Not synchronised.
class RecentEntries {
  public:
    explicit RecentEntries(uint64_t bytes_max) : bytes_max_(bytes_max) {}

    void push(BatchPtr batch) {
        bytes_ += bytes_of(*batch);
        batches_.push_back(std::move(batch));
        while (bytes_ > bytes_max_ && batches_.size() > 1) {
            bytes_ -= bytes_of(*batches_.front());
            batches_.pop_front();
        }
    }

    void cut_from(uint64_t index) {
        while (!batches_.empty() && batches_.back()->end_index() > index) {
            const BatchPtr last = batches_.back();
            bytes_ -= bytes_of(*last);
            batches_.pop_back();
            if (last->first_index >= index) continue;
            auto kept = std::make_shared<EntryBatch>(*last);
            kept->entries.resize(index - last->first_index);
            kept->offsets.resize(kept->entries.size());
            push(std::move(kept));
        }
    }

    /// The batch that has the entry; null when there is none.
    [[nodiscard]] BatchPtr find(uint64_t index) const {
        const auto behind = std::upper_bound(batches_.begin(), batches_.end(), index,
                                             [](uint64_t i, const BatchPtr& b) { return i < b->first_index; });
        if (behind == batches_.begin() || (*std::prev(behind))->end_index() <= index) return nullptr;
        return *std::prev(behind);
    }

  private:
    static uint64_t bytes_of(const EntryBatch& batch) {
        return batch.bodies->size() + batch.entries.size() * sizeof(journal::LogEntry);
    }
    const uint64_t bytes_max_;
    uint64_t bytes_ = 0;
    std::deque<BatchPtr> batches_;  // without gaps
};

}  // namespace belfry::cluster
