#pragma once

#include "model/span_text.h"

#include <map>
#include <mutex>
#include <string>
#include <vector>

namespace belfry::ingest {

/// The services that have sent spans to an agent, which has no trace store to ask. Any thread.
class RecentServices {
  public:
    void add(const model::SpanBatch& batch, int64_t now_ns) {
        const std::lock_guard lock(mutex_);
        for (const model::SpanResource& resource : batch.resources) {
            if (seen_ns_.size() >= SERVICES_MAX) seen_ns_.clear();  // active services return with their next spans
            seen_ns_[std::string(model::service_of(batch, resource).substr(0, NAME_BYTES_MAX))] = now_ns;
        }
    }

    [[nodiscard]] std::vector<std::string> since(int64_t from_ns) const {
        const std::lock_guard lock(mutex_);
        std::vector<std::string> out;
        for (const auto& [name, time_ns] : seen_ns_)
            if (time_ns >= from_ns) out.push_back(name);
        return out;
    }

  private:
    static constexpr size_t SERVICES_MAX = 4'096;
    static constexpr size_t NAME_BYTES_MAX = 1'024;  // far more than the name of a captured workload
    mutable std::mutex mutex_;                       // guards seen_ns_
    std::map<std::string, int64_t> seen_ns_;
};

}  // namespace belfry::ingest
