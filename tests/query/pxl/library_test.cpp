// Runs every script of the library on seeded rows.
#include "base/embedded.h"
#include "base/json.h"
#include "query/pxl/compiler.h"
#include "query/pxl/executor_fixture.h"
#include "table/schemas.h"

#include <map>
#include <random>

namespace belfry::library_test {
namespace {

constexpr int64_t SECOND_NS = 1'000'000'000;
constexpr int64_t NOW_NS = 1'700'000'000 * SECOND_NS;
constexpr table::Uint128 WEB = {1, 1};
constexpr table::Uint128 API = {2, 1};

using NamedCells = std::map<std::string_view, table::Cell>;

struct Side {
    table::Uint128 upid;
    int64_t role = 0;
    std::string_view local_addr;
    int64_t local_port = 0;
    std::string_view remote_addr;
    int64_t remote_port = 0;
    table::Uint128 remote_upid;
};

/// Every table has this many rows of each side. The first two sides are the same requests, over loopback.
constexpr int64_t ROWS_PER_SIDE = 20;
constexpr Side SIDES[] = {{WEB, 1, "127.0.0.1", 40000, "127.0.0.1", 8080, API},
                          {API, 2, "127.0.0.1", 8080, "127.0.0.1", 40000, WEB},
                          {API, 1, "10.0.0.1", 40001, "192.0.2.7", 443},
                          {WEB, 2, "10.0.0.1", 80, "198.51.100.9", 40002}};

/// A value that the scripts' filters accept, or a random one.
table::Cell cell_for(const table::Field& field, const NamedCells& given, std::mt19937& random) {
    static const NamedCells TEXTS = {{"req_cmd", "Query"},
                                     {"req", "SELECT 1"},
                                     {"req_body", "SELECT 2"},
                                     {"req_path", "/items/42?page=1"},
                                     {"stack_trace", "main;work"}};
    static const NamedCells INTEGERS = {{"req_cmd", int64_t{3}}, {"resp_status", int64_t{503}}};
    if (const auto found = given.find(field.name); found != given.end()) return found->second;
    const bool is_text = field.type == table::Type::string;
    const NamedCells& fixed = is_text ? TEXTS : INTEGERS;
    if (const auto found = fixed.find(field.name); found != fixed.end()) return found->second;
    if (is_text) return "text";
    if (field.type == table::Type::float64) return 0.5;
    return static_cast<int64_t>(field.type == table::Type::boolean ? random() % 2 : 1 + random() % 1000);
}

std::shared_ptr<const pxl::TableSource> seeded_table(const table::Schema& schema,
                                                     const NamedCells& fixed,
                                                     std::mt19937& random) {
    table::BatchBuilder builder(schema.relation);
    for (int64_t i = 0; i < ROWS_PER_SIDE; ++i) {
        for (const Side& side : SIDES) {
            NamedCells given = {{"time_", NOW_NS - (ROWS_PER_SIDE - i) * 5 * SECOND_NS},
                                {"upid", side.upid},
                                {"trace_role", side.role},
                                {"remote_upid", side.remote_upid},
                                {"remote_traced", int64_t{side.remote_upid != table::Uint128{}}},
                                {"local_addr", side.local_addr},
                                {"local_port", side.local_port},
                                {"remote_addr", side.remote_addr},
                                {"remote_port", side.remote_port},
                                {"protocol", int64_t{1}},
                                {"ssl", int64_t{0}},
                                {"counted_since", int64_t{0}},
                                {"conn_active", ROWS_PER_SIDE + 2 - i},
                                {"period", side.role == 1 ? 5 * SECOND_NS : 0},
                                {"cpu_ns", side.role == 1 ? 5 * SECOND_NS / 4 : 0},
                                {"cpu_utime_ns", i * SECOND_NS},
                                {"cpu_ktime_ns", i * SECOND_NS / 4}};
            given.insert(fixed.begin(), fixed.end());
            std::vector<table::Cell> row;
            for (const table::Field& field : schema.relation)
                row.push_back(cell_for(field, given, random));
            builder.append(row);
        }
    }
    auto out = std::make_shared<executor_test::BatchTable>(std::string(schema.name), schema.relation);
    out->batches.push_back(builder.take());
    return out;
}

pxl::Environment seeded_environment(std::mt19937::result_type seed,
                                    const NamedCells& cells = {},
                                    std::string_view of_table = "http_events") {
    auto metadata = std::make_shared<table::Metadata>();
    for (const auto& [upid, name] : {std::pair{WEB, "system/web"}, {API, "system/api"}}) {
        const auto workload = std::make_shared<const table::Workload>(
            table::Workload{.pod_id = name, .pod_name = name, .service_id = name, .service_name = name});
        metadata->workloads.push_back(workload);
        metadata->processes[upid] = std::make_shared<const table::Process>(table::Process{name, name, workload});
    }
    pxl::Environment out{.metadata = metadata, .now_ns = NOW_NS};
    std::mt19937 random(seed);
    for (const table::Schema& schema : table::schemas())
        out.tables.push_back(seeded_table(schema, schema.name == of_table ? cells : NamedCells(), random));
    return out;
}

JsonView layout_of(const std::string& name) {
    const Result<JsonView> layout = JsonView::parse(embedded_file(name + ".json").value_or(""));
    REQUIRE(layout.ok());
    return *layout;
}

/// Like the API, passes each function only the variables that the layout gives it.
pxl::Script script_of(const std::string& name, pxl::ScriptArguments values) {
    const JsonView layout = layout_of(name);
    for (size_t i = 0; i < layout.get("variables").size(); ++i) {
        const JsonView variable = layout.get("variables").at(i);
        values.try_emplace(variable.string_or("name", ""), variable.string_or("defaultValue", ""));
    }
    pxl::Script out{.text = std::string(embedded_file(name + ".pxl").value_or(""))};
    for (size_t i = 0; i < layout.get("globalFuncs").size(); ++i) {
        const JsonView global = layout.get("globalFuncs").at(i);
        pxl::EntryPoint entry{global.string_or("outputName", ""), global.get("func").string_or("name", ""), {}};
        const JsonView arguments = global.get("func").get("args");
        for (size_t k = 0; k < arguments.size(); ++k)
            entry.arguments[arguments.at(k).string_or("name", "")] =
                values.at(arguments.at(k).string_or("variable", ""));
        out.entry_points.push_back(std::move(entry));
    }
    return out;
}

/// The values of each column as text, by table and column name.
using Tables = std::map<std::string, std::map<std::string, std::vector<std::string>>>;

struct ColumnSink : pxl::ResultSink {
    const pxl::Plan* plan = nullptr;
    Tables tables;

    Status rows(size_t output, const table::Batch& batch) override {
        const pxl::PlanOutput& source = plan->outputs[output];
        for (size_t column = 0; column < batch.columns.size(); ++column)
            for (size_t row = 0; row < batch.rows; ++row)
                tables[source.name][source.node->relation[column].name].push_back(
                    executor_test::cell_text(batch.columns[column]->cell_at(row)));
        return {};
    }
    Status end(size_t /*output*/, bool /*truncated*/) override { return {}; }
};

const pxl::Environment& default_environment() {
    static const pxl::Environment ENVIRONMENT = seeded_environment(25);
    return ENVIRONMENT;
}

/// An empty table is absent from the result.
Tables run_library_script(const std::string& name,
                          pxl::ScriptArguments values = {},
                          const pxl::Environment& environment = default_environment()) {
    ManualClock clock{0};
    query::Context context("", {}, clock);
    pxl::SourcePosition position;
    Result<pxl::Plan> plan = pxl::compile(script_of(name, std::move(values)), environment, context, position);
    if (!plan.ok()) {
        FAIL_CHECK(fmt::format("{}.pxl:{}:{}: {}", name, position.line, position.column, plan.error().message));
        return {};
    }
    pxl::Execution execution(std::move(*plan));
    ColumnSink sink;
    sink.plan = &execution.plan();
    const Status status = execution.run(environment, context, sink);
    if (!status.ok()) FAIL_CHECK(fmt::format("{}: {}", name, status.error().message));
    return std::move(sink.tables);
}

/// Every string in a display specification names a column, except for the type and the line mode.
void collect_columns(const JsonView& spec, std::vector<std::string>& out) {
    if (const auto text = spec.as_string()) out.push_back(*text);
    for (size_t i = 0; spec.is_array() && i < spec.size(); ++i)
        collect_columns(spec.at(i), out);
    for (const std::string& key : spec.keys()) {
        if (key == "timeseries") out.emplace_back("time_");
        if (key != "@type" && key != "mode") collect_columns(spec.get(key), out);
    }
}

void check_widgets(const std::string& name) {
    Tables tables = run_library_script(name);
    const JsonView widgets = layout_of(name).get("widgets");
    CHECK(widgets.size() > 0);
    for (size_t i = 0; i < widgets.size(); ++i) {
        const std::string output = widgets.at(i).string_or("globalFuncOutputName", "");
        CHECK_MESSAGE(tables.contains(output), name, " has no rows in ", output);
        std::vector<std::string> columns;
        collect_columns(widgets.at(i).get("displaySpec"), columns);
        for (const std::string& column : columns)
            CHECK_MESSAGE(tables[output].contains(column), name, " has no column ", column, " in ", output);
    }
}

int64_t sum_of(const std::vector<std::string>& values) {
    int64_t sum = 0;
    for (const std::string& value : values)
        sum += std::stoll(value);
    return sum;
}

}  // namespace

TEST_CASE("every library script returns rows with the columns that its widgets name") {
    size_t scripts = 0;
    for (const EmbeddedFile& file : embedded_files()) {
        if (!file.name.ends_with(".json")) continue;
        const std::string name(file.name.substr(0, file.name.rfind('.')));
        CHECK_FALSE(layout_of(name).string_or("title", "").empty());
        CHECK_FALSE(layout_of(name).string_or("description", "").empty());
        check_widgets(name);
        ++scripts;
    }
    CHECK(scripts >= 25);
}

TEST_CASE("library scripts count a loopback request once") {
    constexpr int64_t REQUESTS = 3 * ROWS_PER_SIDE;
    CHECK(sum_of(run_library_script("overview")["http_traffic"]["requests"]) == REQUESTS);
    CHECK(sum_of(run_library_script("sql_queries")["sql_queries"]["calls"]) == 2 * REQUESTS);
    for (const char* name : {"http_data", "pgsql_data", "redis_data", "dns_data"}) {
        CAPTURE(name);
        CHECK(run_library_script(name)[name]["time_"].size() == REQUESTS);
        CHECK(run_library_script(name, {{"side", "client"}})[name]["side"] ==
              std::vector<std::string>(2 * ROWS_PER_SIDE, "client"));
    }
}

TEST_CASE("a local HTTP request is shown under its server") {
    auto rows = run_library_script("http_data")["http_data"];
    CHECK(std::ranges::count(rows["side"], "both") == ROWS_PER_SIDE);
    CHECK(std::ranges::count(rows["service"], "system/api") == 2 * ROWS_PER_SIDE);
}

TEST_CASE("the script of one service accepts its name as in metric labels") {
    CHECK_FALSE(run_library_script("service", {{"service", "api"}}).empty());
    CHECK(run_library_script("service", {{"service", "ap"}}).empty());
}

TEST_CASE("a service filter shows a local request once, from whichever side it matches") {
    for (const char* name : {"http_data", "pgsql_data"})
        for (const auto& [service, sides] : {std::pair{"web", 2}, {"api", 2}, {"web,api", 3}})
            CHECK(std::ssize(run_library_script(name, {{"service", service}})[name]["time_"]) == sides * ROWS_PER_SIDE);
}

TEST_CASE("the overview of a service separates inbound and outbound requests") {
    Tables tables = run_library_script("overview", {{"service", "web"}});
    CHECK(std::ranges::count(tables["http_traffic"]["direction"], "outbound") > 0);
    tables = run_library_script("overview", {{"service", "api"}});
    CHECK(std::ranges::count(tables["http_traffic"]["direction"], "inbound") > 0);
}

TEST_CASE("the library's service map names both processes of a local request") {
    auto calls = run_library_script("service_map")["service_map"];
    std::vector<std::string> edges;
    for (size_t i = 0; i < calls["protocol"].size(); ++i)
        if (calls["protocol"][i] == "HTTP")
            edges.push_back(fmt::format("{} {} {}", calls["client"][i], calls["server"][i], calls["requests"][i]));
    CHECK(executor_test::sorted(edges) == std::vector<std::string>{"198.51.100.9 system/web 20",
                                                                   "system/api 192.0.2.7:443 20",
                                                                   "system/web system/api 20"});
}

TEST_CASE("library scripts count MySQL's statements, but not its pings and successful preparations") {
    constexpr int64_t REQUESTS = 3 * ROWS_PER_SIDE;
    constexpr std::array<int64_t, 3> CASES[] = {{250, 2, 1}, {22, 3, 1}, {22, 2, 0}, {14, 2, 0}, {26, 2, 0}};
    for (const auto& [command, status, counts] : CASES) {
        const pxl::Environment environment =
            seeded_environment(1, {{"req_cmd", command}, {"resp_status", status}}, "mysql_events");
        auto queries = run_library_script("sql_queries", {}, environment)["sql_queries"];
        CHECK(sum_of(queries["calls"]) == (1 + counts) * REQUESTS);
        CHECK(sum_of(queries["errors"]) == (status == 3 ? REQUESTS : 0));
        auto edges = run_library_script("service_map", {}, environment)["service_map"];
        CHECK(std::ranges::count(edges["protocol"], "MySQL") == 3 * counts);
    }
}

TEST_CASE("sql_queries counts errors by their status, and fetches add no calls") {
    constexpr int64_t REQUESTS = 3 * ROWS_PER_SIDE;
    const auto totals = [](std::string_view table, const NamedCells& cells) {
        auto queries = run_library_script("sql_queries", {}, seeded_environment(1, cells, table))["sql_queries"];
        return std::pair<int64_t, int64_t>(sum_of(queries["calls"]), sum_of(queries["errors"]));
    };
    CHECK(totals("pgsql_events", {{"resp", "ERROR 42P01: x"}, {"resp_status", int64_t{2}}}).second == 0);
    CHECK(totals("pgsql_events", {{"resp_status", int64_t{3}}}) == std::pair(2 * REQUESTS, REQUESTS));
    CHECK(totals("pgsql_events", {{"req_cmd", "Fetch"}, {"resp_status", int64_t{3}}}) == std::pair(REQUESTS, REQUESTS));
    CHECK(totals("mysql_events", {{"req_cmd", int64_t{28}}, {"resp_status", int64_t{3}}}) ==
          std::pair(REQUESTS, REQUESTS));
}

TEST_CASE("library scripts count the same failures as the service metrics") {
    struct Case {
        int64_t status;
        std::string_view message;
        std::string error_rate;
    };
    const Case cases[] = {{200, "OK", "0"},
                          {200, "NOT_FOUND", "0"},
                          {200, "RST_STREAM CANCEL", "0"},
                          {200, "INTERNAL", "1"},
                          {200, "RST_STREAM INTERNAL_ERROR", "1"},
                          {0, "RST_STREAM CANCEL", "1"},
                          {0, "Connection closed before response", "1"},
                          {-1, "[unknown]", "nan"},
                          {200, "[unknown]", "nan"}};
    for (const Case& one : cases) {
        CAPTURE(one.message);
        const pxl::Environment environment = seeded_environment(
            25, {{"major_version", int64_t{2}}, {"resp_status", one.status}, {"resp_message", one.message}});
        const auto rates = run_library_script("services", {}, environment)["services"]["error_rate"];
        REQUIRE(rates.size() == 2);
        for (const std::string& rate : rates)
            CHECK(rate.substr(rate.starts_with('-')) == one.error_rate);
        CHECK(run_library_script("http_errors", {}, environment).contains("recent_errors") == (one.error_rate == "1"));
    }
}

TEST_CASE("the library shows the latest number of active connections") {
    CHECK(run_library_script("connections", {})["connections"]["active"] == std::vector<std::string>(4, "3"));
}

TEST_CASE("the library derives CPU use from the CPU time of a process") {
    Tables tables = run_library_script("processes", {{"service", "api"}});
    CHECK(tables["processes"]["cpu"] == std::vector<std::string>{"0.25"});
    CHECK(tables["usage"]["cpu"] == std::vector<std::string>(10, "0.25"));
}

}  // namespace belfry::library_test
