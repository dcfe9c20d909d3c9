#pragma once

#include "notify/lasting_memory.h"
#include "notify/method.h"

#include <string>
#include <string_view>
#include <vector>

namespace belfry::notify {

class CatalogView;

/// The receivers that keep failing. They are stored, so that a restart or failover does not look like a recovery. Any thread.
class FailingReceivers {
  public:
    explicit FailingReceivers(LastingMemory& memory) : memory_(memory) {}

    void add(std::string_view tenant, const Method& method, std::string_view cause);
    void remove(std::string_view tenant, std::string_view method_id);
    /// False once the receiver has been edited.
    [[nodiscard]] bool contains(std::string_view tenant, const Method& method) const;

    struct Failure {
        std::string tenant;
        MethodPtr method;
        std::string cause;
    };
    /// Also removes those that were edited or deleted.
    [[nodiscard]] std::vector<Failure> list(CatalogView& catalog);

  private:
    LastingMemory& memory_;  // outlives this; "failing|TENANT|ID" -> the settings' hash, then the cause
};

}  // namespace belfry::notify
