#pragma once

#include "model/entity.h"
#include "model/span.h"

#include <string_view>
#include <vector>

namespace belfry::trend {

/// What distinguishes services of the same name.
struct ServiceScope {
    std::string_view name_space;
    std::string_view environment;
};

/// The process behind a resource of a span batch. Valid as long as the batch.
struct Sender {
    std::string_view service;
    ServiceScope scope;
    model::EntityIdentity identity;
    bool is_live = false;  // one of its spans was counted and not late
};

/// One for each resource.
[[nodiscard]] std::vector<Sender> senders_of(const model::SpanBatch& batch);

}  // namespace belfry::trend
