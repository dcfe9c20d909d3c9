#pragma once

#include "api/prometheus/bulk_config.h"
#include "api/prometheus/metric_admin.h"
#include "api/prometheus/remote_read_message.h"
#include "base/clock.h"
#include "http/router.h"
#include "query/context.h"
#include "query/exemplar_source.h"
#include "query/metric_source.h"

#include <cstdint>
#include <functional>
#include <memory>

namespace belfry::api {

/// The ways out that carry samples in bulk: remote read, federation, export. Long answers are made part by part
/// (http::BodyParts), so millions of samples are never in memory together. Handlers hold no state; any thread.
class BulkApi {
  public:
    struct Options {
        query::BudgetLimits limits;  // series and memory; samples and time are BulkConfig's
        BulkConfig config;
        model::Labels external_labels;
        int64_t lookback_ms = 300'000;  // of federation
        /// Replaces `external_labels` in federation and remote read. May be empty.
        std::function<model::Labels()> prometheus_labels = {};
        const query::ExemplarSource* exemplars = nullptr;  // outlives this
    };

    /// All outlive this; `router` must not outlive it, nor answers under way.
    BulkApi(const query::MetricSource& source, MetricAdmin& admin, const Clock& clock, Options options)
        : source_(source), admin_(admin), clock_(clock), options_(std::move(options)) {}

    void add_routes(http::Router& router);

  private:
    [[nodiscard]] model::Labels prometheus_labels() const {
        return options_.prometheus_labels ? options_.prometheus_labels() : options_.external_labels;
    }
    using Answer = Result<http::Response>;

    // remote_read.cpp
    [[nodiscard]] Answer remote_read(const http::Request& request) const;
    [[nodiscard]] Answer read_whole(const http::Request& request, const ReadRequest& read) const;
    [[nodiscard]] Answer read_streamed(const http::Request& request, ReadRequest read) const;
    [[nodiscard]] model::Matchers own_matchers(const model::Matchers& matchers) const;
    // federate.cpp
    [[nodiscard]] Answer federate(const http::Request& request) const;
    // export_open_metrics.cpp
    [[nodiscard]] Answer export_open_metrics(const http::Request& request) const;
    // export_json_lines.cpp
    [[nodiscard]] Answer export_json_lines(const http::Request& request) const;

    /// A context that lives as long as the response. Its warnings go to `trailing`, if that is not null.
    [[nodiscard]] std::shared_ptr<query::Context> shared_context(const http::Request& request,
                                                                 std::shared_ptr<Warnings> trailing = nullptr) const;
    /// With `allow_partial=true`, an export skips corrupt blocks even after its response has begun, and ends with the
    /// warnings. Otherwise null.
    [[nodiscard]] static std::shared_ptr<Warnings> trailing_warnings(const http::Request& request);

    const query::MetricSource& source_;
    MetricAdmin& admin_;
    const Clock& clock_;
    const Options options_;
};

/// "name=value" lines to labels; `invalid` names the bad one.
[[nodiscard]] Result<model::Labels> parse_external_labels(const std::vector<std::string>& lines);

}  // namespace belfry::api
