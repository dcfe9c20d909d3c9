#include "query/pxl/frame_context.h"

#include "query/pxl/term.h"

namespace belfry::pxl {
namespace {

/// A metadata property and its names. Functions are called `<property>_to_<property>`.
struct PropertyName {
    std::string_view name;
    std::string_view property;
};

constexpr PropertyName CONTEXT_KEYS[] = {
    {"asid", "asid"},
    {"cmd", "cmdline"},
    {"cmdline", "cmdline"},
    {"container", "container_name"},
    {"container_id", "container_id"},
    {"container_name", "container_name"},
    {"dependency", "dependency"},
    {"deployment", "deployment_name"},
    {"deployment_id", "deployment_id"},
    {"deployment_name", "deployment_name"},
    {"environment", "environment"},
    {"host", "hostname"},
    {"hostname", "hostname"},
    {"namespace", "namespace"},
    {"node", "node_name"},
    {"node_name", "node_name"},
    {"pid", "pid"},
    {"pod", "pod_name"},
    {"pod_id", "pod_id"},
    {"pod_name", "pod_name"},
    {"replica_set", "replicaset_name"},
    {"replica_set_id", "replicaset_id"},
    {"replicaset", "replicaset_name"},
    {"replicaset_id", "replicaset_id"},
    {"replicaset_name", "replicaset_name"},
    {"service", "service_name"},
    {"service_id", "service_id"},
    {"service_name", "service_name"},
    {"service_namespace", "service_namespace"},
};

/// In order of preference.
constexpr PropertyName KEY_COLUMNS[] = {
    {"upid", "upid"},
    {"pod_id", "pod_id"},
    {"pod_name", "pod_name"},
    {"service_id", "service_id"},
    {"service_name", "service_name"},
    {"pod", "pod_name"},
    {"service", "service_name"},
};

Result<std::string_view> context_property(std::string_view key) {
    std::vector<std::string_view> known;
    for (const PropertyName& entry : CONTEXT_KEYS) {
        if (entry.name == key) return entry.property;
        known.push_back(entry.name);
    }
    return unknown_name("ctx key", key, known);
}

}  // namespace

Result<Term> context_term(Compilation& compilation, const DataFrame& frame, std::string_view key) {
    const std::string_view property = TRY(context_property(key));
    std::string usable;
    for (const PropertyName& source : KEY_COLUMNS) {
        const std::string function = fmt::format("{}_to_{}", source.property, property);
        if (source.property != property && !has_scalar_function(function)) continue;
        usable += fmt::format("{}{}", usable.empty() ? "" : ", ", source.name);
        const std::optional<size_t> column = find_field(frame.node->relation, source.name);
        if (!column) continue;
        const Term term = column_term(compilation, frame, *column);
        if (source.property == property) return term;
        return call_term(compilation, function, {term});
    }
    if (usable.empty()) return make_error(Code::invalid, "ctx['{}'] is not supported", key);
    return make_error(Code::invalid, "ctx['{}'] needs one of these columns in the DataFrame: {}", key, usable);
}

}  // namespace belfry::pxl
