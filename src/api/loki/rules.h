#pragma once

#include "alarm/rules/rule_book.h"
#include "catalog/catalog.h"
#include "catalog/changes.h"
#include "http/router.h"

#include <string>
#include <vector>

namespace belfry::resource {
struct Kind;
}

namespace belfry::api {

/// Rule groups in LogQL that were saved by Loki's API: a document for each namespace, which a RuleBook reads like a file.
/// Any thread.
class LokiRules {
  public:
    /// All outlive this. `config`: the rules' tenant and limits.
    LokiRules(const catalog::Catalog& catalog, catalog::Changes& changes, const alarm::RulesConfig& config)
        : catalog_(catalog), changes_(changes), config_(config) {}

    /// The paths of all namespaces, which begin with alarm::LOKI_PATH.
    [[nodiscard]] std::vector<std::string> paths() const;
    /// The text behind such a path; `not_found` for every other one.
    [[nodiscard]] Result<std::string> read(const std::string& path) const;

    /// /loki/api/v1/rules, also at /api/prom/rules, where Grafana looks for it. `book` is told of changes.
    void add_routes(http::Router& router, alarm::RuleBook& book);
    [[nodiscard]] resource::Kind resource_kind(alarm::RuleBook& book) const;

  private:
    [[nodiscard]] http::Response list(const http::Request& request) const;
    [[nodiscard]] Result<http::Response> one(const http::Request& request) const;
    [[nodiscard]] Result<http::Response> save(const http::Request& request, alarm::RuleBook& book);
    [[nodiscard]] Result<http::Response> remove(const http::Request& request, alarm::RuleBook& book);
    [[nodiscard]] Status replace(const std::string& name,
                                 const std::vector<std::string>& groups,
                                 const http::Identity& author,
                                 alarm::RuleBook& book);
    [[nodiscard]] Status check_tenant(const http::Request& request) const;

    const catalog::Catalog& catalog_;
    catalog::Changes& changes_;
    const alarm::RulesConfig& config_;
    std::mutex mutex_;  // one change at a time
};

}  // namespace belfry::api
