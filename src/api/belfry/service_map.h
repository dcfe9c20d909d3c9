#pragma once

#include "api/belfry/service_list.h"

#include <map>
#include <string_view>
#include <tuple>

namespace belfry::api {

/// Services, their dependencies and the calls between them. A dependency has one node per environment, however its callers
/// and capture name it.
struct ServiceMap {
    struct Node {
        std::string_view kind = "service";
        CallCount count;  // of a service: its requests; of others: the calls to them
    };
    std::map<ServiceKey, Node> nodes;
    std::map<std::tuple<ServiceKey, ServiceKey, std::string_view>, CallCount> edges;  // by client, server and type
};

[[nodiscard]] Result<ServiceMap> read_service_map(const TrendReader& trends);

}  // namespace belfry::api
