#pragma once

#include "api/belfry/service_calls.h"

#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace belfry::api {

/// The name, namespace and environment of a service.
using ServiceKey = TrendReader::Key;

/// Span metrics of earlier releases have no namespace or environment. They belong to today's service of that name, if there
/// is only one.
class ServiceAliases {
  public:
    [[nodiscard]] Status add(const TrendReader& trends, const std::set<std::string>& names);
    [[nodiscard]] ServiceKey resolve(ServiceKey key) const;

  private:
    std::map<std::string, std::set<ServiceKey>> by_name_;
};

struct ServiceList {
    TrendReader::Counts services;  // by ServiceKey
    ServiceAliases aliases;
};

/// The requests of all services, from the service metrics. A service that they do not cover throughout the range is read from
/// the span metrics, which is slower.
[[nodiscard]] Result<ServiceList> read_services(const TrendReader& trends);

}  // namespace belfry::api
