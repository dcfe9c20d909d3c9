#pragma once

#include "api/pixie/pixie_api.h"
#include "api/pixie/telemetry_tables.h"
#include "base/json.h"
#include "http/access.h"
#include "support/loop_change_log.h"
#include "support/memory_logs.h"
#include "support/memory_source.h"
#include "support/memory_traces.h"
#include "support/recording_tracer.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

namespace belfry::tests {

inline constexpr int64_t PXL_NOW_MS = 1'700'000'000'000;

/// A captured table in memory, which remembers the last scan.
class RequestTable final : public pxl::TableSource {
  public:
    struct Row {
        std::string path;
        std::string body;
        double share = 0.5;
    };
    std::vector<Row> rows;
    std::optional<int64_t> since_ns = 42;  // none: capture is off
    mutable pxl::ScanRequest last_scan;

    [[nodiscard]] std::string_view name() const override { return "http_events"; }
    [[nodiscard]] std::string_view description() const override { return "Requests"; }
    [[nodiscard]] const table::Relation& relation() const override { return relation_; }
    [[nodiscard]] std::optional<int64_t> complete_since_ns() const override { return since_ns; }
    [[nodiscard]] Result<uint64_t> scan(const pxl::ScanRequest& request,
                                        query::Context&,
                                        const pxl::BatchConsumer& consume) const override {
        last_scan = request;
        table::BatchBuilder builder(relation_);
        for (size_t i = request.cursor; i < rows.size(); ++i)
            builder.append({PXL_NOW_MS * 1'000'000 + static_cast<int64_t>(i), table::make_upid(1, 2, 3),
                            std::string_view(rows[i].path), std::string_view(rows[i].body), rows[i].share, int64_t{1},
                            int64_t{-7}});
        const table::Batch all = builder.take();
        table::Batch batch{.rows = all.rows};
        for (const size_t column : request.columns)
            batch.columns.push_back(all.columns[column]);
        if (batch.rows > 0) TRY(consume(std::move(batch)));
        return uint64_t{rows.size()};
    }

  private:
    const table::Relation relation_ = {
        {.name = "time_", .type = table::Type::time64ns},
        {.name = "upid", .type = table::Type::uint128, .semantic = table::Semantic::upid},
        {.name = "req_path", .type = table::Type::string},
        {.name = "req_body", .type = table::Type::string, .payload = true},
        {.name = "share", .type = table::Type::float64},
        {.name = "encrypted", .type = table::Type::boolean},
        {.name = "latency", .semantic = table::Semantic::duration_ns}};
};

/// The PxL routes on tables in memory. Calls go straight to the handlers, as `identity`.
struct PxlFixture {
    TempDir dir;
    ManualClock clock{PXL_NOW_MS};
    std::unique_ptr<catalog::Catalog> definitions = catalog::Catalog::open(dir.file("c.sqlite"), {}, clock).value();
    LoopChangeLog log{*definitions};
    catalog::Changes changes{log, *definitions, clock};
    std::shared_ptr<RequestTable> requests = std::make_shared<RequestTable>();
    std::shared_ptr<table::Metadata> metadata = std::make_shared<table::Metadata>();
    std::shared_ptr<query::MemoryPool> memory;
    RecordingTracer tracer;
    test::MemorySource metrics;
    test::MemoryLogs logs;
    test::MemoryTraces traces;
    std::vector<http::Request> ingested;
    http::Response ingest_response{.content_type = "application/x-protobuf"};
    std::function<Result<http::FetchResponse>(const http::Url&, const http::FetchRequest&)> fetch;
    http::Router router;
    http::Identity identity{.role = http::Role::admin, .user = "root"};

    explicit PxlFixture(uint64_t memory_bytes_max = 1 << 30)
        : memory(std::make_shared<query::MemoryPool>(memory_bytes_max)) {
        metadata->host_name = "tower";
        const pixie::PxlParts parts{.clock = clock,
                                    .limits = {.all_memory = memory},
                                    .catalog = *definitions,
                                    .changes = changes,
                                    .captured_tables = [this] { return pixie::Tables{requests}; },
                                    .metadata = [this] { return metadata; },
                                    .tracer = &tracer,
                                    .telemetry_tables = {pixie::metrics_table(metrics, {}), pixie::logs_table(logs, {}),
                                                         pixie::spans_table(traces, {})},
                                    .ingest =
                                        [this](const http::Request& request) {
                                            ingested.push_back(request);
                                            return ingest_response;
                                        },
                                    .fetch = [this](const http::Url& url, const http::FetchRequest& request,
                                                    const http::Identity&) { return fetch(url, request); }};
        pixie::add_pxl_routes(router, parts);
        pixie::add_vizier_methods(router, parts);
    }

    [[nodiscard]] http::Response call(const std::string& method,
                                      const std::string& path,
                                      http::Request request = {}) const {
        const http::RouteMatch match = router.find(method, path);
        REQUIRE(match.route != nullptr);
        request.identity = identity;
        if (auto denied = http::authorize(request, match.route->access)) return *std::move(denied);
        return match.route->handler(request);
    }
    [[nodiscard]] http::Response post(std::string body, std::string accept = "") const {
        return call("POST", "/api/v1/pxl", {.headers = {{"accept", std::move(accept)}}, .body = std::move(body)});
    }
    /// `code` defines `df`, which is displayed.
    [[nodiscard]] http::Response run(std::string_view code, std::string accept = "") const {
        JsonWriter json;
        json.begin_object().field("script", fmt::format("import px\n{}\npx.display(df)\n", code)).end_object();
        return post(json.take(), std::move(accept));
    }
    /// The rows of the first table, as JSON.
    [[nodiscard]] static std::string rows_of(const http::Response& response) {
        REQUIRE_MESSAGE(response.status == 200, response.body);
        return JsonView::parse(response.body).value().get("tables").at(0).get("rows").dump();
    }
    [[nodiscard]] std::string rows(std::string_view code) const { return rows_of(run(code)); }
};

}  // namespace belfry::tests
