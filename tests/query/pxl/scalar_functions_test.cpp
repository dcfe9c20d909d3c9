#include "base/clock.h"
#include "query/pxl/function.h"

#include <doctest/doctest.h>

#include <set>

using namespace belfry;
using namespace belfry::pxl;
using table::Cell;
using table::Type;

namespace {

constexpr table::Uint128 NGINX = table::make_upid(7, 100, 5);

Environment make_environment() {
    auto workload = std::make_shared<table::Workload>(table::Workload{.pod_id = "p1",
                                                                      .pod_name = "system/nginx",
                                                                      .service_id = "s1",
                                                                      .service_name = "system/web",
                                                                      .namespace_name = "system",
                                                                      .start_ns = 42});
    auto metadata = std::make_shared<table::Metadata>();
    metadata->asid = 7;
    metadata->cidrs = {"127.0.0.1/8", "10.1.0.5/16"};
    metadata->processes[NGINX] = std::make_shared<table::Process>(table::Process{"nginx", "nginx -g", workload});
    const auto pod = [](const std::string& name, const std::string& unit) {
        return std::make_shared<table::Workload>(table::Workload{
            .pod_name = "shop/" + name, .service_name = "shop/front", .namespace_name = "shop", .unit = unit});
    };
    metadata->workloads = {workload, pod("cart-5d4-x7k2p", "Deployment/cart"), pod("db-0", "StatefulSet/db")};
    metadata->by_address["10.1.0.9"] = workload;
    metadata->host_names["192.0.2.1"] = "example.test";
    return {.metadata = metadata};
}

/// The result of a call as text, or its error.
std::string call(std::string_view name, const std::vector<Cell>& values) {
    const Environment environment = make_environment();
    const ManualClock clock(0);
    query::Context context("", {}, clock);
    for (const Function& function : scalar_functions()) {
        if (function.name != name || function.parameters.size() != values.size()) continue;
        std::vector<table::Column> columns(values.size());
        std::vector<Argument> arguments;
        for (size_t index = 0; index < values.size(); ++index) {
            columns[index].type = function.parameters[index];
            columns[index].append(values[index]);
            arguments.push_back({&columns[index], true});
        }
        table::Column out{.type = function.result};
        if (const Status done = function.kernel({arguments, 2, environment, context}, out); !done.ok())
            return "error: " + done.error().message;
        REQUIRE(out.size() == 2);
        if (out.type == Type::string) return std::string(out.string_at(1));
        return out.type == Type::float64 ? fmt::format("{}", out.floats[1]) : std::to_string(out.integers[1]);
    }
    return "no such function";
}

Cell n(int64_t value) {
    return value;
}

}  // namespace

TEST_CASE("no two PxL functions have the same name and parameters") {
    std::set<std::pair<std::string_view, std::vector<Type>>> seen;
    for (const Function& function : scalar_functions())
        CHECK_MESSAGE(seen.emplace(function.name, function.parameters).second, std::string(function.name));
}

TEST_CASE("PxL string functions handle empty and out-of-range arguments") {
    CHECK(call("contains", {"", ""}) == "1");
    CHECK(call("find", {"abc", "c"}) == "2");
    CHECK(call("find", {"abc", "abcd"}) == "-1");
    CHECK(call("substring", {"abc", n(1), n(9)}) == "bc");
    CHECK(call("substring", {"abc", n(4), n(1)}).empty());
    CHECK(call("substring", {"abc", n(-1), n(1)}).empty());
    CHECK(call("trim", {" \ta b\n"}) == "a b");
    CHECK(call("strip_prefix", {"ns/", "ns/pod"}) == "pod");
    CHECK(call("atoi", {" -12 ", n(5)}) == "-12");
    CHECK(call("atoi", {"12x", n(5)}) == "5");
    CHECK(call("hex_to_ascii", {"4869"}) == "Hi");
    CHECK(call("hex_to_ascii", {"48zz"}).empty());
}

TEST_CASE("contains_any ignores the blanks and empty items of its list") {
    CHECK(call("contains_any", {"system/api", "web, api"}) == "1");
    CHECK(call("contains_any", {"system/api", "web,"}) == "0");
    CHECK(call("contains_any", {"system/api", " "}) == "1");
}

TEST_CASE("PxL regular expressions match whole strings and replace every match") {
    CHECK(call("regex_match", {"a.c", "a\nc"}) == "1");
    CHECK(call("regex_match", {"b", "abc"}) == "0");
    CHECK(call("regex_match", {"(", "x"}).starts_with("error: invalid regular expression"));
    CHECK(call("replace", {"(\\d+)", "a1b22", "<\\1>"}) == "a<1>b<22>");
    CHECK(call("replace", {"b*", "abé", "-"}) == "-a-é-");
    CHECK(call("replace", {"a", "a", "\\3"}).starts_with("error: invalid replacement"));
    CHECK(call("replace", {"", std::string(5000, 'x'), std::string(5000, 'y')}).ends_with("more than 16 MiB"));
    CHECK(call("_match_regex_rule", {R"({"z": "a.*", "a": "ab"})", "ab"}) == "z");
    CHECK(call("redact_pii_best_effort", {"a@b.example from 10.0.0.1 at 12:30:45 paid with 4111 1111 1111 1111"}) ==
          "<REDACTED_EMAIL> from <REDACTED_IPV4> at 12:30:45 paid with <REDACTED_CC_NUMBER>");
}

TEST_CASE("pluck reads fields of valid and truncated JSON") {
    const std::string_view json = R"({"a\u0062": "x\n", "n": 3, "f": 1.5, "o": {"k":[1]}, "z": null, "cut": "ab)";
    CHECK(call("pluck", {json, "ab"}) == "x\n");
    CHECK(call("pluck", {json, "o"}) == R"({"k":[1]})");
    CHECK(call("pluck", {json, "z"}).empty());
    CHECK(call("pluck", {json, "cut"}).empty());
    CHECK(call("pluck", {"not JSON", "a"}).empty());
    CHECK(call("pluck_int64", {json, "n"}) == "3");
    CHECK(call("pluck_int64", {json, "f"}) == "0");
    CHECK(call("pluck_float64", {json, "n"}) == "3");
    CHECK(call("pluck_array", {R"(["a", "b"])", n(1)}) == "b");
    CHECK(call("pluck_array", {R"(["a", "b"])", n(-1)}).empty());
    CHECK(call("split", {"a::b", ":"}) == R"(["a","","b"])");
    CHECK(call("has_service_name", {R"(["a","b"])", "b"}) == "1");
    CHECK(call("has_service_name", {"ab", "b"}) == "0");
}

TEST_CASE("PxL network functions parse addresses and URIs") {
    CHECK(call("nslookup", {"192.0.2.1"}) == "example.test");
    CHECK(call("nslookup", {"192.0.2.2"}) == "192.0.2.2");
    CHECK(call("cidrs_contain_ip", {call("get_cidrs", {}), "10.1.200.3"}) == "1");
    CHECK(call("cidrs_contain_ip", {call("get_cidrs", {}), "10.2.0.1"}) == "0");
    CHECK(call("uri_parse", {"https://u@[::1]:8/a/b?q=1#f"}) ==
          R"({"scheme":"https","userInfo":"u","host":"[::1]","port":8,"path":"a/b","query":"q=1","fragment":"f"})");
    CHECK(call("uri_recompose", {"https", "u", "h", n(8), "a", "q", "f"}) == "https://u@h:8/a?q#f");
    CHECK(call("_predict_request_path_cluster", {"/users/ann/posts", "/users/{}/posts\n"}) == "/users/*/posts");
}

TEST_CASE("protocol codes have names, and unknown codes stay numbers") {
    CHECK(call("kafka_api_key_name", {n(18)}) == "ApiVersions");
    CHECK(call("kafka_api_key_name", {n(66)}) == "ListTransactions");
    CHECK(call("kafka_api_key_name", {n(-1)}) == "-1");
    CHECK(call("mysql_command_name", {n(0x17)}) == "StmtExecute");
    CHECK(call("cql_opcode_name", {n(4)}) == "4");
    CHECK(call("dns_rcode_name", {n(16)}) == "BADVERS");
    CHECK(call("http_resp_message", {n(404)}) == "Not Found");
    CHECK(call("amqp_method_name", {n(60), n(40)}) == "BasicPublish");
}

TEST_CASE("SQL normalization replaces literals and keeps identifiers") {
    CHECK(
        call("normalize_pgsql",
             {R"(SELECT "a1", t2.b FROM t2 WHERE x='it''s' AND y=1.5e-3 AND z=$t$ ' $t$ /* 7 */)", "Query"}) ==
        R"({"query":"SELECT \"a1\", t2.b FROM t2 WHERE x=$1 AND y=$2 AND z=$3","params":["'it''s'","1.5e-3","$t$ ' $t$"],"error":""})");
    CHECK(call("normalize_pgsql", {"query=[SELECT $2, true, $1] params=['a, b', 2]", "Execute"}) ==
          R"({"query":"SELECT $1, $2, $3","params":["2","true","'a, b'"],"error":""})");
    CHECK(call("normalize_mysql", {R"(query=[UPDATE `t1` SET a=?, b='x\'y', c="cut] params=[5])", n(0x17)}) ==
          R"({"query":"UPDATE `t1` SET a=?, b=?, c=?","params":["5","'x\\'y'","\"cut"],"error":""})");
    CHECK(call("normalize_pgsql",
               {R"(DEALLOCATE pdo_stmt_0a; release savepoint "s1_x2"; DECLARE c1 CURSOR FOR TABLE t1)", "Query"})
              .starts_with(R"({"query":"DEALLOCATE $1; release savepoint $2; DECLARE $3 CURSOR FOR TABLE t1",)"));
    CHECK(call("normalize_mysql", {"", n(0x0e)}).starts_with(R"({"query":"",)"));
}

TEST_CASE("a statement that is truncated within a string or comment keeps its marker") {
    for (const std::string_view statement :
         {"UPDATE t SET b='yy... [TRUNCATED]", "UPDATE t SET b=1 /* a... [TRUNCATED]"}) {
        CHECK(call("fingerprint_mysql", {statement}) == "UPDATE t SET b=?... [TRUNCATED]");
        CHECK(call("normalize_pgsql", {statement, "Query"})
                  .starts_with(R"({"query":"UPDATE t SET b=$1... [TRUNCATED]")"));
    }
}

TEST_CASE("a SQL fingerprint does not depend on signs or on the length of an IN list") {
    for (const char* statement :
         {"SELECT a-1 FROM t WHERE b IN (1) AND id = 1", "SELECT a-1 FROM t WHERE b IN(-1, 'x', 3) AND id = -1",
          "query=[SELECT a-$1 FROM t WHERE b IN ($2::int, $3::int) AND id = $4] params=[1, 2, 3, 4]"})
        CHECK(call("fingerprint_pgsql", {statement}) == "SELECT a-$1 FROM t WHERE b IN (...) AND id = $2");
    CHECK(call("fingerprint_mysql", {"DELETE FROM t WHERE a in (?, 2, ... [TRUNCATED]"}) ==
          "DELETE FROM t WHERE a in (...)");
    CHECK(call("fingerprint_mysql", {"SELECT f(a) - 1, a IN (1, b), a IN (SELECT -2)"}) ==
          "SELECT f(a) - ?, a IN (?, b), a IN (SELECT ?)");
    for (const std::string rows : {"(1, now())", "(1, now()), (2, NULL)", "(1, 'a'),... [TRUNCATED]"})
        CHECK(call("fingerprint_mysql", {("INSERT INTO t VALUES " + rows).c_str()}) == "INSERT INTO t VALUES (...)");
    CHECK(call("fingerprint_pgsql", {"SELECT ARRAY[1, 2], (a, b) IN ((1, 2), (3, 4)), 5"}) ==
          "SELECT ARRAY[...], (a, b) IN (...), $1");
}

TEST_CASE("metadata functions find a workload by any of its keys") {
    CHECK(call("upid_to_service_name", {NGINX}) == "system/web");
    CHECK(call("upid_to_cmdline", {NGINX}) == "nginx -g");
    CHECK(call("upid_to_pod_name", {table::make_upid(7, 100, 6)}).empty());
    CHECK(call("ip_to_pod_id", {"10.1.0.9"}) == "p1");
    CHECK(call("pod_id_to_namespace", {"p1"}) == "system");
    CHECK(call("pod_name_to_start_time", {"system/nginx"}) == "42");
    CHECK(call("pod_name_to_status", {"system/nginx"}).starts_with(R"({"phase":"Running")"));
    CHECK(call("container_id_to_pod_name", {""}).empty());
}

TEST_CASE("only a Deployment's pods have a deployment, except outside Kubernetes") {
    CHECK(call("pod_name_to_deployment_name", {"shop/cart-5d4-x7k2p"}) == "shop/cart");
    CHECK(call("pod_name_to_replicaset_name", {"shop/cart-5d4-x7k2p"}) == "shop/cart-5d4");
    CHECK(call("pod_name_to_deployment_name", {"shop/db-0"}).empty());
    CHECK(call("pod_name_to_replicaset_name", {"shop/db-0"}).empty());
    CHECK(call("upid_to_deployment_name", {NGINX}) == "system/web");
}
