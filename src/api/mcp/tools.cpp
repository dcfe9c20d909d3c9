#include "api/mcp/tools.h"

#include "api/mcp/transport.h"
#include "base/json.h"
#include "http/route_table.h"
#include "http/subrequest.h"

#include <algorithm>

namespace belfry::api::mcp {
namespace {

constexpr size_t RESULT_BYTES_MAX = 1 << 20;  // more than this exceeds an assistant's context
constexpr int64_t DEFAULT_POINTS = 60;

/// How a route takes the arguments.
enum class Binding : uint8_t { plain, seconds, milliseconds, stepped, script, scoped };

struct RouteTool {
    std::string_view name;
    std::string_view path;  // "{}" stands for the parameter `segment`
    Binding binding;
    std::string_view description;
    std::vector<Argument> arguments = {};
};

constexpr Argument TYPE = {"type", "type", "Entity type: service, dependency, host, container, pod or workload."};
constexpr Argument NAME = {"name", "name", "Entity name. Requires type."};
constexpr Argument NAMESPACE = {"namespace", "namespace", "The entity's namespace."};
constexpr Argument ENVIRONMENT = {"environment", "environment", "Environment, such as production."};
constexpr Argument LIMIT = {"limit", "limit", "Maximum number of results."};
constexpr Argument STEP = {"step", "step", "Resolution, such as 5m. Default: 60 points."};

const std::vector<RouteTool>& entity_tools() {
    static const std::vector<RouteTool> all = {
        {"list-alarms",
         "/api/v1/belfry/alarms",
         Binding::plain,
         "List alarms with their entity and summary. Start here to see what is wrong.",
         {{"state", "state", "ALARM (firing), UNDETERMINED or OK."},
          {"search", "q", "Words in the name or labels."},
          ENVIRONMENT,
          LIMIT}},
        {"get-alarm",
         "/api/v1/belfry/alarms/{}",
         Binding::plain,
         "Get an alarm with its condition and value.",
         {{"id", "segment", "The alarm's ID.", true}}},
        {"find-causes",
         "/api/v1/insights",
         Binding::scoped,
         "Rank the likely causes of a problem, with evidence. Compares a time range with the time before it.",
         {{NAME.name, NAME.param, "The service or host with the symptom."},
          {"service", NAME.param, "Alias of name."},
          {"host", NAME.param, "Alias of name."},
          ENVIRONMENT,
          {START.name, START.param, "When the problem began: RFC 3339, or relative. Default: now-15m."},
          END}},
        {"list-entities",
         "/api/v1/belfry/entities",
         Binding::plain,
         "List services, hosts and other entities.",
         {TYPE, ENVIRONMENT, {"search", "search", "Part of the name."}, LIMIT}},
        {"get-entity",
         "/api/v1/belfry/entities/lookup",
         Binding::plain,
         "Get an entity's relations, and its selectors for PromQL, LogQL, TraceQL and PxL.",
         {{TYPE.name, TYPE.param, TYPE.description, true},
          {NAME.name, NAME.param, "Entity name.", true},
          NAMESPACE,
          ENVIRONMENT}},
        {"list-events",
         "/api/v1/belfry/events",
         Binding::milliseconds,
         "List deployments, restarts and other changes.",
         {TYPE, NAME, NAMESPACE, ENVIRONMENT, START, END}},
        {"list-errors",
         "/api/v1/belfry/errors",
         Binding::milliseconds,
         "List exception groups, with versions and an example trace.",
         {TYPE, NAME, NAMESPACE, ENVIRONMENT, START, END}},
    };
    return all;
}

const std::vector<RouteTool>& query_tools() {
    static const std::vector<RouteTool> all = {
        {"list-metrics",
         "/api/v1/label/__name__/values",
         Binding::seconds,
         "List metric names.",
         {{"selector", "match[]", R"(A PromQL selector: {job="node"})"}, START, END, LIMIT}},
        {"promql-instant",
         "/api/v1/query",
         Binding::plain,
         "Evaluate PromQL at one time.",
         {{"query", "query", "sum by (service, outcome) (rate(belfry_service_requests_total[5m]))", true},
          {"time", "time", "In RFC 3339 format. Default: now."}}},
        {"promql-range",
         "/api/v1/query_range",
         Binding::stepped,
         "Evaluate PromQL over a time range.",
         {{"query", "query", "A PromQL expression.", true}, START, END, STEP}},
        {"logql",
         "/loki/api/v1/query_range",
         Binding::stepped,
         "Search logs, newest first, or compute metrics from them.",
         {{"query", "query", R"({service_name="checkout"} |= "timeout")", true}, START, END, STEP, LIMIT}},
        {"traceql-search",
         "/tempo/api/search",
         Binding::seconds,
         "Find traces with TraceQL.",
         {{"query", "q", "{ status = error }", true}, START, END, LIMIT}},
        {"traceql-metrics",
         "/tempo/api/metrics/query_range",
         Binding::stepped,
         "Compute metrics from spans.",
         {{"query", "q", "{} | rate() by (resource.service.name)", true}, START, END, STEP}},
        {"get-trace",
         "/jaeger/api/traces/{}",
         Binding::plain,
         "Get all spans of a trace.",
         {{"trace_id", "segment", "The trace ID, in hex.", true}}},
        {"pxl-schema", "/api/v1/pxl/schema", Binding::plain, "List the tables and functions of PxL."},
        {"pxl",
         "/api/v1/pxl",
         Binding::script,
         "Run a PxL script over captured traffic. It cannot export data or attach tracepoints.",
         {{"script", "script", "import px\npx.display(px.DataFrame('http_events', start_time='-5m').head(20))", true}}},
    };
    return all;
}

void write_scoped_range(JsonWriter& body, const http::Params& given) {
    const auto copy = [&](std::initializer_list<Argument> arguments) {
        for (const Argument& argument : arguments)
            if (const auto value = given.get(argument.param)) body.field(argument.param, *value);
    };
    body.begin_object();
    copy({START, END});
    body.key("scope").begin_object();
    copy({NAME, ENVIRONMENT});
    body.end_object().end_object();
}

struct ToolCaller {
    const http::Router& router;
    http::AccessPolicy policy;
    Clock& clock;

    [[nodiscard]] Result<std::string> run(const RouteTool& tool,
                                          const http::Request& caller,
                                          http::Params given) const {
        const std::string segment = given.get("segment").value_or("");
        if (segment.find('/') != std::string::npos) return make_error(Code::invalid, "an ID cannot contain a slash");
        JsonWriter body;
        if (tool.binding == Binding::script) {
            body.begin_object().field("script", given.get("script").value_or("")).field("export", false).end_object();
            given = {};
        } else if (tool.binding == Binding::scoped) {
            write_scoped_range(body, std::exchange(given, {}));
        } else if (tool.binding != Binding::plain) {
            // Rounded up, so that the range includes the current second.
            const Seconds range =
                TRY(resolve_range(given, clock.now_ms() + 1'000, tool.binding == Binding::milliseconds ? 1'000 : 1));
            if (tool.binding == Binding::stepped && !given.has("step"))
                given.add("step", fmt::format("{}s", std::max<int64_t>((range.end - range.start) / DEFAULT_POINTS, 1)));
        }
        http::Response response =
            http::run_subrequest(router, policy, caller, fmt::format(fmt::runtime(tool.path), segment),
                                 std::move(given), RESULT_BYTES_MAX, body.take());
        if (response.status != 200) return make_error(Code::invalid, "HTTP {}: {}", response.status, response.body);
        return std::move(response.body);
    }

    [[nodiscard]] http::Response serve(const http::Request& request) const {
        std::vector<Tool> bound;
        for (const auto* group : {&entity_tools(), &query_tools()})
            for (const RouteTool& tool : *group)
                bound.push_back({tool.name, tool.description, tool.arguments,
                                 [&](http::Params given) { return run(tool, request, std::move(given)); }});
        return respond(bound, request);
    }
};

}  // namespace

void add_routes(http::Router& router, const http::AccessPolicy& policy, Clock& clock) {
    // Alarms are served by the leader, and a subrequest has no credential with which it could be forwarded.
    const http::RouteTable<ToolCaller> rows = {
        {"POST", "/mcp", http::Access::read, &ToolCaller::serve, {.placement = http::Placement::leader}}};
    http::add_routes(router, {router, policy, clock}, rows, {.plain_body = true});
}

}  // namespace belfry::api::mcp
