// The reference for a distributed script is one node that holds all rows.
#include "api/pixie/distributed_run.h"

#include "api/pixie/profile_route.h"
#include "api/pixie/pxl_fixture.h"
#include "api/pixie/script_library.h"
#include "codec/compress.h"
#include "query/pxl/executor_fixture.h"
#include "support/scripted_responses.h"
#include "table/schemas.h"

#include <deque>
#include <random>

namespace belfry::distributed_run_test {
namespace {

constexpr int64_t NOW_NS = tests::PXL_NOW_MS * 1'000'000;
constexpr uint32_t NODE_COUNT = 4;
constexpr uint32_t PODS_PER_NODE = 2;

using executor_test::BatchTable;

std::string pod_address(uint32_t node, uint32_t pod) {
    return fmt::format("10.0.{}.{}", node, pod);
}

/// A server with the PxL routes over its own tables.
struct TestNode {
    std::vector<std::shared_ptr<BatchTable>> tables;
    std::shared_ptr<table::Metadata> metadata = std::make_shared<table::Metadata>();
    pixie::PxlParts parts;
    bool allows_payloads = true;
    std::function<void(fleet::NodeResponse&)> fault;

    TestNode(tests::PxlFixture& base, const std::string& name)
        : parts{.clock = base.clock,
                .catalog = *base.definitions,
                .changes = base.changes,
                .captured_tables = [this] { return pixie::Tables(tables.begin(), tables.end()); },
                .metadata = [this] { return metadata; }} {
        metadata->host_name = name;
        for (const table::Schema& schema : table::schemas())
            tables.push_back(std::make_shared<BatchTable>(std::string(schema.name), schema.relation));
    }
};

/// Node 0 is the queried server, and the others are its agents.
struct TestFleet {
    tests::PxlFixture base;
    TestNode whole{base, "node0"};
    std::deque<TestNode> nodes;
    http::Router distributed;
    http::Router reference;
    std::mt19937 random;
    int64_t time_ns = NOW_NS - 100'000'000'000;

    explicit TestFleet(uint32_t seed, int rounds = 60) : random(seed) {
        for (uint32_t node = 0; node < NODE_COUNT; ++node)
            add_node(node);
        for (int round = 0; round < rounds; ++round)
            for (const table::Schema& schema : table::schemas())
                add_rows(schema, static_cast<uint32_t>(random() % (NODE_COUNT - 1)));  // the last node stays empty
        pixie::FleetAccess& access = nodes[0].parts.fleet;
        access.reaches_other_nodes = [](const http::Identity&) { return true; };
        access.start = [this](const fleet::Task& task, query::Budget&) {
            return std::make_unique<tests::ScriptedResponses>(gather(task));
        };
        access.timeout_ms = 10'000;
        pixie::add_pxl_routes(distributed, nodes[0].parts);
        pixie::add_pxl_routes(reference, whole.parts);
    }

    void add_node(uint32_t node) {
        TestNode& added = nodes.emplace_back(base, fmt::format("node{}", node));
        for (uint32_t pod = 0; pod < PODS_PER_NODE; ++pod) {
            const std::string name = fmt::format("shop/pod{}-{}", node, pod);
            const std::string service = fmt::format("shop/service{}", pod);
            const auto workload =
                std::make_shared<const table::Workload>(table::Workload{.pod_id = "id-" + name,
                                                                        .pod_name = name,
                                                                        .service_id = "id-" + service,
                                                                        .service_name = service,
                                                                        .namespace_name = "shop",
                                                                        .node_name = added.metadata->host_name,
                                                                        .ip = pod_address(node, pod),
                                                                        .start_ns = 1 + node});
            for (table::Metadata* metadata : {added.metadata.get(), whole.metadata.get()}) {
                metadata->workloads.push_back(workload);
                metadata->by_address[workload->ip] = workload;
                metadata->processes[table::make_upid(node + 1, pod, 1)] =
                    std::make_shared<const table::Process>(table::Process{"web", "web --token=" + name, workload});
            }
        }
    }

    void add_rows(const table::Schema& schema, uint32_t node, int count = 3) {
        static const std::vector<std::string> TEXTS = {"",      "/items/42?page=1", "/cart", "SELECT 1",
                                                       "Query", "main;work"};
        table::BatchBuilder builder(schema.relation);
        for (int i = 0; i < count; ++i) {
            const std::string address =
                pod_address(static_cast<uint32_t>(random() % (NODE_COUNT + 1)), random() % PODS_PER_NODE);
            std::vector<table::Cell> row;
            for (const table::Field& field : schema.relation) {
                const auto number = static_cast<int64_t>(random() % 1000);
                if (field.name == "time_")
                    row.emplace_back(time_ns += 1'000'000);
                else if (field.type == table::Type::uint128)
                    row.emplace_back(table::make_upid(node + 1, random() % PODS_PER_NODE, 1));
                else if (field.type == table::Type::string)
                    row.emplace_back(
                        std::string_view(field.name == "remote_addr" ? address : TEXTS[random() % TEXTS.size()]));
                else if (field.type == table::Type::float64)
                    row.emplace_back(static_cast<double>(number));
                else
                    row.emplace_back(field.type == table::Type::boolean ? number % 2
                                     : field.name == "trace_role"       ? 1 + number % 2
                                                                        : number);
            }
            builder.append(row);
        }
        const table::Batch batch = builder.take();
        for (TestNode* target : {&nodes[node], &whole})
            target->tables[static_cast<size_t>(schema.id)]->batches.push_back(batch);
    }

    std::vector<fleet::NodeResponse> gather(const fleet::Task& task) {
        std::vector<fleet::NodeResponse> out;
        for (size_t index = 1; index < nodes.size(); ++index) {
            const TestNode& node = nodes[index];
            fleet::NodeResponse& response = out.emplace_back();
            response.id = response.name = node.metadata->host_name;
            const auto cursors = task.by_node.find(response.id);
            const fleet::NodeTask received{
                task.body, cursors == task.by_node.end() ? "" : cursors->second, task.timeout_ms, {}};
            const Status ran =
                pixie::fragment_handler(node.parts, node.allows_payloads)(received, [&](std::string_view bytes) {
                    response.body->append(bytes);
                    return Status();
                });
            if (!ran.ok()) response.body = ran.error();
            if (node.fault) node.fault(response);
        }
        return out;
    }

    [[nodiscard]] http::Response post(const http::Router& router,
                                      const std::string& body,
                                      const std::string& accept = "") const {
        const http::Request request{.headers = {{"accept", accept}},
                                    .body = body,
                                    .identity = base.identity,
                                    .warnings = std::make_shared<Warnings>()};
        return router.find("POST", "/api/v1/pxl").route->handler(request);
    }

    [[nodiscard]] JsonView result(const http::Router& router, const std::string& body) const {
        http::Response response = post(router, body);
        REQUIRE_MESSAGE(response.status == 200, response.body);
        while (response.more && response.more(response.body).value()) {
        }
        return JsonView::parse(response.body).value();
    }
};

std::string script_body(std::string_view code) {
    const std::string text = fmt::format("import px\ndf = px.DataFrame('http_events')\n{}\npx.display(df)\n", code);
    return JsonWriter().begin_object().field("script", text).end_object().take();
}

/// The last digits of a floating-point sum depend on the order of its terms.
std::string with_rounded_floats(const JsonView& row) {
    std::string out;
    for (size_t column = 0; column < row.size(); ++column) {
        const std::string cell = row.at(column).dump();
        const bool is_float = cell[0] != '"' && cell.find('.') != std::string::npos;
        out += (column == 0 ? "" : ",") + (is_float ? fmt::format("{:.12g}", std::stod(cell)) : cell);
    }
    return "[" + out + "]";
}

std::vector<std::string> rows_of(const JsonView& result, bool is_ordered) {
    std::vector<std::string> out;
    const JsonView tables = result.get("tables");
    for (size_t index = 0; index < tables.size(); ++index) {
        const JsonView one = tables.at(index);
        out.push_back(fmt::format("{} {} {}", index, one.get("columns").dump(), one.get("truncated").dump()));
        for (size_t row = 0; row < one.get("rows").size(); ++row)
            out.push_back(fmt::format("{} {}", index, with_rounded_floats(one.get("rows").at(row))));
    }
    return is_ordered ? out : executor_test::sorted(std::move(out));
}

/// Returns the number of rows.
size_t check_same(const TestFleet& fleet, const std::string& body, bool is_ordered = false) {
    CAPTURE(body);
    const JsonView result = fleet.result(fleet.distributed, body);
    CHECK_MESSAGE(result.get("incomplete").size() == 0, result.get("warnings").dump());
    const std::vector<std::string> actual = rows_of(result, is_ordered);
    const std::vector<std::string> expected = rows_of(fleet.result(fleet.reference, body), is_ordered);
    const auto [ours, theirs] = std::mismatch(actual.begin(), actual.end(), expected.begin(), expected.end());
    CHECK((ours == actual.end() ? "" : *ours) == (theirs == expected.end() ? "" : *theirs));
    return actual.size() - result.get("tables").size();
}

int64_t bytes_transferred(const TestFleet& fleet, std::string_view code) {
    return fleet.result(fleet.distributed, script_body(code)).get("stats").int_or("bytes_transferred", 0);
}

TEST_CASE("library scripts return the same rows from a fleet as from one node") {
    const TestFleet fleet(26, 12);
    size_t rows = 0;
    for (const pixie::NamedScript& script : pixie::list_scripts(*fleet.base.definitions->snapshot(), "default"))
        rows += check_same(
            fleet,
            fmt::format(R"({{"name":"{}","args":{{"service":"shop/service1","pod":"shop/pod1-1","ip":"10.0.2.1"}}}})",
                        script.name));
    CHECK(rows > 300);
}

TEST_CASE("rows of several nodes arrive in time order, and limits select the same ones") {
    const TestFleet fleet(1);
    for (const char* code :
         {"", "df = df.head(7)", "df = df.sort('time_', ascending=False).head(9)",
          "df = df.sort(['latency', 'time_']).head(20)", "df = df[px.ip_to_pod_id(df.remote_addr) != ''].head(11)",
          "df = df.append(df[df.latency > 500]).head(30)",
          "df.peer = px.ip_to_pod_name(df.remote_addr)\ndf = df.sort(['peer', 'time_']).head(50)"})
        CHECK(check_same(fleet, script_body(code), true) > 0);
    const char* truncated =
        R"json({"script":"#px:set max_output_rows_per_table=5\nimport px\npx.display(px.DataFrame('http_events'))"})json";
    CHECK(check_same(fleet, truncated, true) == 5);
}

TEST_CASE("the merging node can look up the metadata of every node") {
    const TestFleet fleet(2);
    for (const char* code :
         {"df = df.groupby('upid').agg(n=('latency', px.count))\ndf.pod = df.ctx['pod']\ndf.line = "
          "px.upid_to_cmdline(df.upid)",
          "df.pod = df.ctx['pod']\ndf = df.groupby('pod').agg(upid=('upid', px.any))\ndf.node = df.ctx['node']",
          "df.peer = px.pod_id_to_service_name(px.ip_to_pod_id(df.remote_addr))\ndf = "
          "df.groupby('peer').agg(n=('latency', px.sum))",
          "df.at = px.pod_name_to_start_time('shop/pod2-0')\ndf = df.groupby('at').agg(n=('latency', px.count))",
          "df.at = px.ip_to_start_time(df.remote_addr)\ndf = df.agg(last=('at', px.max))",
          "df = df[df.latency < 0].agg(n=('latency', px.count), mean=('latency', px.mean))"})
        CHECK(check_same(fleet, script_body(code)) > 0);
    CHECK(check_same(fleet, script_body("df = df[df.latency < 0]\ndf.at = px.pod_name_to_start_time('a')\ndf = "
                                        "df.groupby('at').agg(n=('latency', px.count))")) == 0);
}

TEST_CASE("a name that is computed from a row can identify a workload of another node") {
    const TestFleet fleet(12);
    const std::string name = "df.name = px.select(df.latency > 500, 'shop/pod2-0', 'shop/pod3-1')\n";
    for (const char* code :
         {"df.found = px.pod_name_to_node_name(df.name)", "df.found = px.pod_name_to_start_time(df.name)",
          "df.found = px.pod_id_to_service_name(px.pod_name_to_pod_id(df.name))",
          "df = df.append(df[df.latency > 9])\ndf.found = px.pod_name_to_status(df.name)"})
        CHECK(check_same(fleet, script_body(name + code + "\ndf = df.groupby('found').agg(n=('latency', px.count))")) >
              0);
}

TEST_CASE("seeded random scripts return the same rows from a fleet as from one node") {
    const std::string join =
        "df = df.merge(df.groupby('key').agg(n=('value', px.count)), how='inner', left_on='key', right_on='key', "
        "suffixes=['', '_x'])\n"
        "df.value = df.value + df.n\ndf = df[['key', 'upid', 'remote_addr', 'value']]";
    const std::vector<std::string> steps = {
        "df = df[df.value > 300]",
        "df = df[df.key != '' and df.value < 900]",
        "df = df[px.ip_to_pod_id(df.remote_addr) != '' or df.value < 100]",
        "df.key = px.ip_to_pod_name(df.remote_addr)",
        "df.key = df.key + px.upid_to_service_name(df.upid)",
        "df.key = px.pod_name_to_node_name(df.key)",
        "df.value = df.value + px.length(df.key)",
        "df = df.append(df[df.value % 2 == 0])",
        "df = df.groupby(['key', 'upid', 'remote_addr']).agg(value=('value', px.sum))",
        "df = df.sort(['value', 'key', 'remote_addr', 'upid']).head(60)",
        join};
    static const std::vector<std::string> ENDS = {
        "", "df = df.agg(n=('value', px.count), low=('value', px.min))",
        "df = df.groupby('key').agg(mean=('value', px.mean), top=('value', px.max), q=('value', px.quantiles))"};
    TestFleet fleet(3, 30);
    for (int round = 0; round < 100; ++round) {
        std::string code =
            "df.key = df.req_path\ndf.value = df.latency\ndf = df[['key', 'upid', 'remote_addr', 'value']]\n";
        for (auto left = fleet.random() % 6; left > 0; --left)
            code += steps[fleet.random() % steps.size()] + "\n";
        check_same(fleet, script_body(code + ENDS[fleet.random() % ENDS.size()]));
    }
}

TEST_CASE("functions of a node are evaluated where the rows are") {
    const TestFleet fleet(4);
    const JsonView result = fleet.result(
        fleet.distributed, script_body("df.node = px._exec_hostname()\ndf = df.groupby('node').agg().sort('node')"));
    CHECK(result.get("tables").at(0).get("rows").dump() == R"([["node0"],["node1"],["node2"]])");
    CHECK(result.get("stats").int_or("rows_scanned", 0) == 180);
}

TEST_CASE("an address that several hosts reuse resolves on the host that saw it") {
    TestFleet fleet(5);
    for (TestNode& node : fleet.nodes)
        node.metadata->by_address["172.17.0.2"] = node.metadata->workloads[0];
    const std::string code =
        "df.own = px.select(df.latency >= 0, '172.17.0.2', '')\ndf.peer = px.ip_to_pod_name(df.own)\ndf = "
        "df.groupby('peer').agg().sort('peer')";
    CHECK(fleet.result(fleet.distributed, script_body(code)).get("tables").at(0).get("rows").dump() ==
          R"([["shop/pod0-0"],["shop/pod1-0"],["shop/pod2-0"]])");
}

TEST_CASE(
    "an aggregate transfers less than 1 % of its rows' bytes, even if its key needs the metadata of other nodes") {
    TestFleet fleet(6, 0);
    fleet.add_rows(table::schema_of(table::TableId::http_events), 1, 9'000);
    const int64_t raw = bytes_transferred(fleet, "");
    CHECK(100 * bytes_transferred(
                    fleet, "df.service = df.ctx['service']\ndf = df.groupby('service').agg(n=('latency', px.mean))") <
          raw);
    CHECK(100 *
              bytes_transferred(
                  fleet,
                  "df.peer = px.ip_to_pod_name(df.remote_addr)\ndf = df.groupby('peer').agg(n=('latency', px.count))") <
          raw);
}

TEST_CASE("a node whose response fails or is cut short is named, and contributes no rows") {
    TestFleet fleet(7);
    fleet.nodes[1].fault = [](fleet::NodeResponse& response) { response.body = Error(Code::timeout, "frozen"); };
    fleet.nodes[2].fault = [](fleet::NodeResponse& response) { response.body->resize(response.body->size() - 5); };
    const JsonView result =
        fleet.result(fleet.distributed, script_body("df.node = df.ctx['node']\ndf = df.groupby('node').agg()"));
    CHECK(result.get("tables").at(0).get("rows").dump() == R"([["node0"]])");
    CHECK(result.get("incomplete").dump() == R"(["node1","node2"])");
    CHECK(result.get("warnings").at(0).as_string() == "node1: its rows are missing: frozen");
}

/// Gives a node rows whose bodies do not compress.
void add_large_rows(TestFleet& fleet, uint32_t node, size_t bytes) {
    constexpr int ROWS = 8;
    const table::Schema& schema = table::schema_of(table::TableId::http_events);
    const size_t column = table::find_field(schema.relation, "req_body").value();
    const table::Relation relation = {schema.relation[column]};
    std::string body(16 << 10, ' ');
    for (size_t added = 0; added < bytes; added += ROWS * body.size()) {
        fleet.add_rows(schema, node, ROWS);
        table::BatchBuilder builder(relation);
        for (int row = 0; row < ROWS; ++row) {
            std::generate(body.begin(), body.end(), [&] { return static_cast<char>(fleet.random()); });
            builder.append(std::vector<table::Cell>{std::string_view(body)});
        }
        const table::ColumnPtr bodies = builder.take().columns[0];
        for (TestNode* target : {&fleet.nodes[node], &fleet.whole})
            target->tables[static_cast<size_t>(schema.id)]->batches.back().columns[column] = bodies;
    }
}

TEST_CASE("responses that exceed the query's memory stream through the merge") {
    TestFleet fleet(10, 3);
    add_large_rows(fleet, 1, 4 * pixie::LARGE_RESPONSE_BYTES);
    fleet.nodes[0].parts.limits.memory_bytes_max = 3 * pixie::LARGE_RESPONSE_BYTES;
    http::Router limited;
    pixie::add_pxl_routes(limited, fleet.nodes[0].parts);
    const std::string body = script_body(
        "df = df.merge(df.groupby('upid').agg(), how='inner', left_on='upid', right_on='upid', suffixes=['', '_x'])\n"
        "df.pod = px.upid_to_pod_name(df.upid)\ndf.size = px.length(df.req_body + df.pod)\n"
        "df = df.groupby('pod').agg(size=('size', px.sum))");
    const std::string lookup = script_body(
        "df.size = px.length(df.req_body + px.ip_to_pod_name(df.remote_addr))\n"
        "df = df.groupby('upid').agg(size=('size', px.sum))\ndf.pod = df.ctx['pod']");
    CHECK(check_same(fleet, body) > 0);
    const std::string join = script_body(
        "other = px.DataFrame('process_stats')[['upid', 'rss_bytes']]\n"
        "df = df.merge(other, how='left', left_on='upid', right_on='upid', suffixes=['', '_x'])\n"
        "df.size = px.length(df.req_body) + df.rss_bytes\ndf = df.agg(size=('size', px.sum))");
    CHECK(rows_of(fleet.result(limited, join), false) == rows_of(fleet.result(fleet.reference, join), false));
    const JsonView whole = fleet.result(limited, lookup);
    CHECK(whole.get("stats").int_or("bytes_transferred", 0) > 4'000'000);
    CHECK(rows_of(whole, false) == rows_of(fleet.result(fleet.reference, lookup), false));

    fleet.nodes[1].fault = [](fleet::NodeResponse& response) { response.body->resize(response.body->size() / 2); };
    const JsonView partial = fleet.result(limited, lookup);
    CHECK(partial.get("incomplete").dump() == R"(["node1"])");
    CHECK(partial.get("warnings").dump().starts_with(R"(["node1: some of its rows are missing)"));
    fleet.nodes[1].fault = [](fleet::NodeResponse& response) { response.body = Error(Code::timeout, "frozen"); };
    CHECK(partial.get("stats").int_or("bytes_transferred", 0) >
          fleet.result(limited, lookup).get("stats").int_or("bytes_transferred", 0));
}

TEST_CASE("a pprof export has the samples of the agents, and names a missing one") {
    TestFleet fleet(11, 0);
    fleet.add_rows(table::schema_of(table::TableId::stack_traces), 1, 50);
    fleet.nodes[2].fault = [](fleet::NodeResponse& response) { response.body = Error(Code::timeout, "frozen"); };
    pixie::add_profile_route(fleet.distributed, fleet.nodes[0].parts);
    const http::Response response =
        fleet.distributed.find("GET", "/api/v1/capture/profile").route->handler({.identity = fleet.base.identity});
    REQUIRE_MESSAGE(response.status == 200, response.body);
    const std::string profile = codec::decompress(codec::Coding::gzip, response.body).value();
    for (const char* text : {"work", "shop/service1", "no samples from node2"})
        CHECK(profile.find(text) != std::string::npos);
}

TEST_CASE("payloads need the user's permission and the agent's consent") {
    TestFleet fleet(8);
    const auto nodes_with_payloads = [&] {
        const std::string code =
            "df = df.groupby(['upid', 'req_body']).agg()\ndf.node = df.ctx['node']\n"
            "df = df[df.req_body != '<restricted>' or px.upid_to_cmdline(df.upid) != "
            "'web'].groupby('node').agg().sort('node')";
        return fleet.result(fleet.distributed, script_body(code)).get("tables").at(0).get("rows").dump();
    };
    fleet.nodes[1].allows_payloads = false;
    CHECK(nodes_with_payloads() == R"([["node0"],["node2"]])");
    fleet.base.identity = {.role = http::Role::read, .user = "ana"};
    CHECK(nodes_with_payloads() == "[]");
    fleet.base.identity = {.role = http::Role::admin, .user = "ana", .tenant = "other"};
    CHECK(nodes_with_payloads() == R"([["node2"]])");  // the server's own rows belong to the default tenant
}

TEST_CASE("a stream delivers each row of each node once, also after a node has missed rounds") {
    TestFleet fleet(9, 5);
    http::Response response =
        fleet.post(fleet.distributed, script_body("df = df[['time_']].stream()"), "application/x-ndjson");
    const auto next_round = [&](uint32_t node) {
        fleet.add_rows(table::schema_of(table::TableId::http_events), node);
        fleet.base.clock.advance_ms(pixie::DistributedRun::ROUND_MS);
        REQUIRE(response.more(response.body).value());
    };
    next_round(0);
    fleet.nodes[1].fault = [](fleet::NodeResponse& failed) { failed.body = Error(Code::timeout, "frozen"); };
    next_round(1);
    CHECK(response.body.ends_with("{\"type\":\"incomplete\",\"nodes\":[\"node1\"]}\n"));
    fleet.base.clock.advance_ms(pixie::DistributedRun::ROUND_MS);
    REQUIRE(response.more(response.body).value());
    const size_t warning = response.body.find(R"({"type":"warning")");
    CHECK(warning < response.body.find("frozen"));
    CHECK(warning == response.body.rfind(R"({"type":"warning")"));
    fleet.nodes[1].fault = nullptr;
    next_round(2);
    CHECK(response.body.find("{\"type\":\"incomplete\",\"nodes\":[]}\n") != std::string::npos);
    const JsonView all =
        fleet.result(fleet.reference, script_body("df = df[['time_']]")).get("tables").at(0).get("rows");
    REQUIRE(all.size() == 24);
    for (size_t row = 0; row < all.size(); ++row) {
        const size_t first = response.body.find(all.at(row).dump());
        CHECK(first != std::string::npos);
        CHECK(first == response.body.rfind(all.at(row).dump()));
    }
}

}  // namespace
}  // namespace belfry::distributed_run_test
