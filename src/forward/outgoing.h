#pragma once

#include "queue/queue.h"

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace belfry::forward {

/// Makes requests of the records of one topic, for one destination. One thread.
class Outgoing {
  public:
    /// A full request: the message and its samples or spans. False: stop here.
    using Emit = std::function<bool(std::string message, uint64_t items)>;
    /// Told of what does not go out: why, and how many samples or spans.
    using LeftOut = std::function<void(const char* reason, uint64_t items)>;

    Outgoing() = default;
    virtual ~Outgoing() = default;
    Outgoing(const Outgoing&) = delete;
    Outgoing& operator=(const Outgoing&) = delete;

    [[nodiscard]] virtual queue::Topic topic() const = 0;
    /// False when `emit` said so.
    [[nodiscard]] virtual bool add(const queue::Record& record, const Emit& emit) = 0;
    /// Gives away what is there; nothing when there is nothing.
    [[nodiscard]] virtual bool flush(const Emit& emit) = 0;
    [[nodiscard]] virtual bool empty() const = 0;
    /// Since the last call.
    virtual void take_left_out(const LeftOut& tell) = 0;
    /// Of the request that is being built or emitted.
    [[nodiscard]] const std::string& tenant() const { return tenant_; }
    /// Of the request that is being emitted; the same whenever it is rebuilt from the WAL. Empty if the destination
    /// deduplicates single items.
    [[nodiscard]] virtual std::string_view idempotency_key() const { return {}; }

  protected:
    /// A request holds the data of one tenant, so a change ends it. False when `emit` said so.
    [[nodiscard]] bool switch_tenant(std::string_view tenant, const Emit& emit) {
        if (tenant == tenant_) return true;
        if (!flush(emit)) return false;
        tenant_ = tenant;
        return true;
    }

  private:
    std::string tenant_;
};

}  // namespace belfry::forward
