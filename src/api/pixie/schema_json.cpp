#include "api/pixie/schema_json.h"

#include "base/json.h"
#include "query/pxl/aggregate.h"
#include "query/pxl/function.h"

namespace belfry::pixie {
namespace {

struct Overloads {
    std::string_view description;
    std::vector<std::string> signatures;
};

/// By name and kind.
using FunctionIndex = std::map<std::pair<std::string_view, std::string_view>, Overloads>;

void write_tables(JsonWriter& json, const pxl::Environment& environment) {
    json.key("tables").begin_array();
    for (const auto& source : environment.all_tables()) {
        json.begin_object().field("name", source->name()).field("description", source->description());
        json.key("columns").begin_array();
        for (const table::Field& field : source->relation())
            json.begin_object()
                .field("name", field.name)
                .field("type", table::name_of(field.type))
                .field("semantic", table::name_of(field.semantic))
                .field("description", field.description)
                .end_object();
        json.end_array().end_object();
    }
    json.end_array();
}

std::string signature(std::string_view name, std::span<const table::Type> parameters, std::string_view result) {
    std::string list;
    for (const table::Type type : parameters)
        list.append(list.empty() ? "" : ", ").append(table::name_of(type));
    return fmt::format("{}({}) -> {}", name, list, result);
}

FunctionIndex index_functions() {
    FunctionIndex out;
    const auto add = [&out](std::string_view kind, const auto& function, std::span<const table::Type> parameters,
                            std::string_view result) {
        Overloads& overloads = out[{function.name, kind}];
        if (overloads.description.empty()) overloads.description = function.description;
        overloads.signatures.push_back(signature(function.name, parameters, result));
    };
    for (const pxl::Function& function : pxl::scalar_functions())
        add("scalar", function, function.parameters, table::name_of(function.result));
    for (const pxl::AggregateFunction& function : pxl::aggregate_functions())
        add("aggregate", function, std::span(&function.parameter, 1), table::name_of(function.result));
    for (const pxl::TableFunction& function : pxl::table_functions())
        add("table", function, {}, "DataFrame");
    return out;
}

void write_functions(JsonWriter& json) {
    json.key("functions").begin_array();
    for (const auto& [key, overloads] : index_functions()) {
        json.begin_object().field("name", key.first).field("kind", key.second).key("signatures").begin_array();
        for (const std::string& text : overloads.signatures)
            json.string(text);
        json.end_array().field("description", overloads.description).end_object();
    }
    json.end_array();
}

void write_entities(JsonWriter& json, const table::Metadata& metadata) {
    using Workload = table::Workload;
    static constexpr std::pair<std::string_view, std::string Workload::*> KINDS[] = {
        {"pods", &Workload::pod_name},
        {"services", &Workload::service_name},
        {"namespaces", &Workload::namespace_name},
        {"nodes", &Workload::node_name}};
    json.key("entities").begin_object();
    for (const auto& [kind, member] : KINDS) {
        std::set<std::string_view> names;
        for (const auto& workload : metadata.workloads)
            names.insert(*workload.*member);
        if (member == &Workload::node_name) names.insert(metadata.host_name);
        names.erase("");
        json.key(kind).begin_array();
        for (const std::string_view name : names)
            json.string(name);
        json.end_array();
    }
    json.end_object();
}

}  // namespace

std::string schema_json(const pxl::Environment& environment) {
    JsonWriter json;
    json.begin_object();
    write_tables(json, environment);
    write_functions(json);
    write_entities(json, *environment.metadata);
    return json.end_object().take();
}

}  // namespace belfry::pixie
