#include "insight/service_metric_families.h"

#include "base/hash.h"
#include "insight/topology.h"

#include <algorithm>

namespace belfry::insight {
namespace {

constexpr const char* SERVED_SPANS = R"(span_kind=~"SPAN_KIND_SERVER|SPAN_KIND_CONSUMER")";
constexpr const char* CAPTURED_REQUESTS = R"(capture_node!="")";
constexpr std::string_view GRPC_FAILURES = "Unknown DeadlineExceeded Unimplemented Internal Unavailable DataLoss";
constexpr std::string_view FAILURE_OUTCOMES =
    "error ERROR failure failed STATUS_CODE_ERROR UNKNOWN DEADLINE_EXCEEDED INTERNAL UNAVAILABLE";

/// In order of precedence.
constexpr std::string_view CALLEE_LABELS[] = {"service_peer_name", "peer_service",   "server_address", "net_peer_name",
                                              "client_name",       "db_system_name", "db_system"};

struct EdgeEndLabels {
    std::string_view name;
    std::string_view name_space;
    std::string_view environment;
};
/// The caller and the callee, in a service graph and in Istio.
constexpr EdgeEndLabels EDGE_LABELS[][2] = {
    {{"client", "client_service_namespace", "client_environment"},
     {"server", "server_service_namespace", "server_environment"}},
    {{"source_canonical_service", "source_workload_namespace", "environment"},
     {"destination_canonical_service", "destination_workload_namespace", "environment"}},
};

RequestFamily summed_family(RequestSide side, const std::string& stem, const std::string& matchers = "") {
    return {.side = side,
            .count = {stem + "_count", matchers},
            .duration_sum = {stem + "_sum", matchers},
            .seconds_per_unit = MetricWords(stem).has_any("milliseconds ms") ? 0.001 : 1};
}

/// Span metrics also count the spans that were not stored.
std::vector<RequestFamily> generated_families() {
    return {
        summed_family(RequestSide::server, "traces_spanmetrics_latency", SERVED_SPANS),
        summed_family(RequestSide::server, "traces_span_metrics_duration_milliseconds", SERVED_SPANS),
        summed_family(RequestSide::server, "traces_span_metrics_duration_seconds", SERVED_SPANS),
        {.count = {"belfry_service_requests_total", CAPTURED_REQUESTS}},
        {.distribution = {"belfry_service_request_duration_seconds", CAPTURED_REQUESTS}},
        {.side = RequestSide::edge,
         .count = {"traces_service_graph_request_total"},
         .failures = {"traces_service_graph_request_failed_total"}},
        summed_family(RequestSide::edge, "traces_service_graph_request_client_seconds"),
        summed_family(RequestSide::edge, "istio_request_duration_milliseconds", R"(reporter="source")"),
    };
}

std::optional<RequestFamily> conventional_family(const std::string& name, const std::vector<std::string>& names) {
    const MetricWords words(name);
    if (!words.has_any("request requests response responses http rpc grpc client") || is_derived_metric(name) ||
        words.starts_with_any("promhttp probe istio node kube container") ||
        words.has_any("active size bytes connection connections queue wait cache timeout timestamp failed last"))
        return std::nullopt;
    const RequestSide side =
        words.has_any("client outgoing outbound upstream") ? RequestSide::client : RequestSide::server;
    const auto exists = [&](const std::string& other) { return std::binary_search(names.begin(), names.end(), other); };
    constexpr std::string_view time_units = "seconds milliseconds ms";
    if (words.has_any(time_units)) {
        const std::string stem = name.substr(0, name.rfind('_'));
        if (name.ends_with("_sum") && exists(stem + "_count")) return summed_family(side, stem);
        if (!words.ends_with_any(time_units)) return std::nullopt;
        return RequestFamily{.side = side,
                             .distribution = {name, exists(name + "_sum") ? R"(quantile="")" : ""},
                             .seconds_per_unit = words.ends_with_any("seconds") ? 1 : 0.001};
    }
    if (words.ends_with_any("total") &&
        is_listed(words.words[words.words.size() - 2], "request requests responses handled count status"))
        return RequestFamily{.side = side, .count = {name}};
    return std::nullopt;
}

std::string any_of_matcher(std::string_view label, std::string_view list) {
    std::string pattern(list);
    std::replace(pattern.begin(), pattern.end(), ' ', '|');
    return promql_matcher(label, "=~", pattern);
}

/// The entity with this name or address, but never one of another environment.
std::optional<model::EntityRef> known_peer(const entity::Graph& graph, model::EntityRef wanted) {
    const std::string address = wanted.name;
    const std::string_view host = model::host_without_port(address);
    for (const std::string_view name : {std::string_view(address), host, host.substr(0, host.find('.'))}) {
        wanted.name = name;
        const entity::Entity* found = graph.find(wanted);
        if (found != nullptr &&
            (found->ref.environment == model::DEMO_ENVIRONMENT) == (wanted.environment == model::DEMO_ENVIRONMENT))
            return as_called_from(found->ref, wanted.environment);
    }
    return std::nullopt;
}

RequestEnds edge_ends(const entity::Graph& graph, model::LabelsView labels) {
    const auto& sides = EDGE_LABELS[labels.get("server").empty() ? 1 : 0];
    const auto end_of = [&](const EdgeEndLabels& own, const EdgeEndLabels& other,
                            bool is_dependency) -> std::optional<model::EntityRef> {
        model::EntityRef ref{model::EntityType::service, std::string(labels.get(own.name)),
                             std::string(labels.get(own.name_space)), std::string(labels.get(own.environment))};
        if (ref.name.empty() || ref.name == "unknown") return std::nullopt;
        if (ref.environment.empty()) ref.environment = labels.get(other.environment);
        if (auto known = known_peer(graph, ref)) return known;
        if (is_dependency) ref.type = model::EntityType::dependency;
        return ref;
    };
    const bool is_virtual = !labels.get("connection_type").empty();
    const bool is_external = is_virtual && labels.get("client") == "user";
    return {is_external ? std::nullopt : end_of(sides[0], sides[1], false),
            end_of(sides[1], sides[0], is_virtual && !is_external), std::string(sides[1].name)};
}

RequestEnds client_ends(const entity::Graph& graph, model::LabelsView labels) {
    RequestEnds out{.caller = reporting_service(graph, labels)};
    for (const std::string_view label : CALLEE_LABELS) {
        const std::string_view name = labels.get(label);
        if (!out.caller || name.empty() || is_listed(name, "localhost 127.0.0.1 ::1 none")) continue;
        model::EntityRef ref{model::EntityType::service, std::string(name), "", out.caller->environment};
        out.callee = known_peer(graph, ref);
        ref.type = model::EntityType::dependency;
        if (!out.callee) out.callee = std::move(ref);
        out.callee_label = label;
        break;
    }
    return out;
}

}  // namespace

std::vector<RequestFamily> find_request_families(const std::vector<std::string>& names) {
    std::vector<RequestFamily> out = generated_families();
    std::erase_if(out, [&](const RequestFamily& family) {
        return !std::binary_search(names.begin(), names.end(), family.count.name + family.distribution.name);
    });
    for (const std::string& name : names)
        if (auto family = conventional_family(name, names)) out.push_back(std::move(*family));
    std::stable_partition(out.begin(), out.end(), [](const auto& one) { return one.side == RequestSide::server; });
    return out;
}

std::string failure_matcher(model::LabelsView labels) {
    bool has_status = false;
    for (const auto& [name, value] : labels) {
        if (!name.ends_with("code") && !name.ends_with("status") && name != "outcome" && name != "result") continue;
        has_status = true;
        if (value.size() == 3 && value[0] == '5') return promql_matcher(name, "=~", "5..");
        constexpr std::string_view grpc_numbers = "2 4 12 13 14 15";
        if (name.find("grpc") != name.npos && is_listed(value, grpc_numbers)) return any_of_matcher(name, grpc_numbers);
        if (is_listed(value, GRPC_FAILURES)) return any_of_matcher(name, GRPC_FAILURES);
        if (is_listed(value, FAILURE_OUTCOMES)) return promql_matcher(name, "=", value);
    }
    return has_status || labels.get("error_type").empty() ? "" : R"(error_type!~"|4..")";
}

uint64_t operation_hash(model::LabelsView labels) {
    uint64_t hash = 0;
    for (const auto& [name, value] : labels)
        if (name.ends_with("method") || name.ends_with("route") ||
            is_listed(name, "span_name operation handler uri path endpoint view db_operation_name"))
            hash = hash64(value, hash);
    return hash;
}

bool identifies_request_end(std::string_view label, RequestSide side) {
    if (side == RequestSide::edge) {
        for (const auto& sides : EDGE_LABELS)
            for (const EdgeEndLabels& end : sides)
                if (label == end.name || label == end.name_space || label == end.environment) return true;
        return label == "connection_type";
    }
    return model::entity_field_of(label) ||
           (side == RequestSide::client && std::ranges::count(CALLEE_LABELS, label) > 0);
}

RequestEnds request_ends(const entity::Graph& graph, model::LabelsView labels, RequestSide side) {
    if (side == RequestSide::edge) return edge_ends(graph, labels);
    if (side == RequestSide::client) return client_ends(graph, labels);
    const std::string_view label = model::identify(labels).source(model::EntityField::service).name;
    return {.callee = reporting_service(graph, labels), .callee_label = std::string(label.empty() ? "job" : label)};
}

}  // namespace belfry::insight
