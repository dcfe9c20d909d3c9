#include "base/json.h"
#include "base/version.h"
#include "query/pxl/aggregate.h"
#include "query/pxl/function.h"

namespace belfry::pxl {
namespace {

using table::BatchBuilder;
using table::Semantic;
using table::Type;

table::Relation text_columns(std::initializer_list<const char*> names) {
    table::Relation relation;
    for (const char* name : names)
        relation.push_back({name, Type::string});
    return relation;
}

std::string type_list(std::span<const Type> types) {
    JsonWriter json;
    json.begin_array();
    for (const Type type : types)
        json.string(name_of(type));
    return json.end_array().take();
}

Status list_tables(const Environment& environment, BatchBuilder& out) {
    for (const auto& source : environment.all_tables())
        out.append({source->name(), source->description()});
    return {};
}

Status list_schemas(const Environment& environment, BatchBuilder& out) {
    for (const auto& source : environment.all_tables())
        for (const table::Field& field : source->relation())
            out.append({source->name(), field.name, name_of(field.type), name_of(field.pattern), field.description});
    return {};
}

Status list_agents(const Environment& environment, BatchBuilder& out) {
    const table::Metadata& metadata = *environment.metadata;
    const auto external = std::find_if(metadata.cidrs.begin(), metadata.cidrs.end(), [](const std::string& cidr) {
        return !cidr.starts_with("127.") && !cidr.starts_with("::1/");
    });
    const std::string address =
        external == metadata.cidrs.end() ? "127.0.0.1" : external->substr(0, external->find('/'));
    // The node that runs the script is alive, so its last heartbeat is now. The probes never lack kernel headers: they need none.
    out.append({table::Uint128{.low = metadata.asid}, int64_t{metadata.asid}, metadata.host_name, address,
                "AGENT_STATE_HEALTHY", environment.started_ns, int64_t{0}, int64_t{1}, "", VERSION, int64_t{0}, "[]"});
    if (!environment.agents) return {};
    for (const AgentStatus& agent : TRY(environment.agents()))
        out.append({agent.id, int64_t{agent.asid}, agent.name, agent.address,
                    agent.is_healthy ? "AGENT_STATE_HEALTHY" : "AGENT_STATE_UNRESPONSIVE", agent.started_ns,
                    agent.heartbeat_age_ns, int64_t{1}, agent.site, agent.version,
                    static_cast<int64_t>(agent.backlog_records), agent.probes});
    return {};
}

Status list_scalar_functions(const Environment& /*environment*/, BatchBuilder& out) {
    for (const Function& function : scalar_functions())
        out.append({function.name, name_of(function.result), type_list(function.parameters)});
    return {};
}

Status list_aggregate_functions(const Environment& /*environment*/, BatchBuilder& out) {
    for (const AggregateFunction& function : aggregate_functions())
        out.append({function.name, name_of(function.result), type_list({&function.parameter, 1})});
    return {};
}

Status list_table_functions(const Environment& /*environment*/, BatchBuilder& out) {
    for (const TableFunction& function : table_functions()) {
        JsonWriter relation;
        relation.begin_object();
        for (const table::Field& field : function.relation)
            relation.field(field.name, name_of(field.type));
        out.append({function.name, "UDTF_ONE_KELVIN", "{}", relation.end_object().text()});
    }
    return {};
}

Status list_version(const Environment& environment, BatchBuilder& out) {
    out.append({int64_t{environment.metadata->asid}, VERSION});
    if (!environment.agents) return {};
    for (const AgentStatus& agent : TRY(environment.agents()))
        out.append({int64_t{agent.asid}, agent.version});
    return {};
}

Status list_tracepoints(const Environment& environment, BatchBuilder& out) {
    if (environment.tracer == nullptr) return {};
    for (const TracepointStatus& status : environment.tracer->statuses()) {
        JsonWriter tables;
        tables.begin_array().string(status.table);
        out.append({status.id, status.name, status.state == TracepointState::running ? "running" : "failed",
                    status.message, tables.end_array().text()});
    }
    return {};
}

Status list_nothing(const Environment& /*environment*/, BatchBuilder& /*out*/) {
    return {};
}

}  // namespace

std::span<const TableFunction> table_functions() {
    static const std::vector<TableFunction> all = {
        {"GetTables", "The tables that scripts can read.", text_columns({"table_name", "table_desc"}), list_tables},
        {"GetSchemas", "The columns of all tables.",
         text_columns({"table_name", "column_name", "column_type", "pattern_type", "column_desc"}), list_schemas},
        {"GetAgentStatus",
         "The queried server and the registered agents.",
         {{"agent_id", Type::uint128, Semantic::agent_uid},
          {"asid", Type::int64, Semantic::asid},
          {"hostname", Type::string},
          {"ip_address", Type::string, Semantic::ip_address},
          {"agent_state", Type::string},
          {"create_time", Type::time64ns},
          {"last_heartbeat_ns", Type::int64, Semantic::duration_ns},
          {"kernel_headers_installed", Type::boolean},
          {"site", Type::string},
          {"version", Type::string},
          {"backlog_records", Type::int64},
          {"probes", Type::string}},
         list_agents},
        {"GetUDFList", "The scalar functions.", text_columns({"name", "return_type", "args"}), list_scalar_functions},
        {"GetUDAList", "The aggregate functions.", text_columns({"name", "return_type", "args"}),
         list_aggregate_functions},
        {"GetUDTFList", "The functions that return a table.",
         text_columns({"name", "executor", "init_args", "output_relation"}), list_table_functions},
        {"Version",
         "The version of each node.",
         {{"asid", Type::int64, Semantic::asid}, {"version_string", Type::string}},
         list_version},
        {"GetTracepointStatus",
         "The tracepoints that scripts have deployed.",
         {{"tracepoint_id", Type::uint128},
          {"name", Type::string},
          {"state", Type::string},
          {"status", Type::string},
          {"output_tables", Type::string}},
         list_tracepoints},
        {"_HeapGrowthStacks",
         "The heap growth profile of each node. It is empty, because Belfry does not record one.",
         {{"asid", Type::int64, Semantic::asid}, {"heap", Type::string}},
         list_nothing},
    };
    return all;
}

}  // namespace belfry::pxl
