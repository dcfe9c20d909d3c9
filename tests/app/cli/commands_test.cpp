#include "app/cli/commands.h"

#include "api/auth/local_access.h"
#include "app/cli/moment.h"
#include "app/cli/table.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

#include <fstream>

using namespace belfry;
using namespace belfry::app;

namespace {

/// A server that answers from a script and remembers what it was asked.
struct FakeServer {
    int status = 200;
    std::string body;
    std::vector<http::ClientRequest> asked;

    Remote remote() {
        return Remote("http://h:1", [this](const http::ClientRequest& request) -> Result<http::ClientResponse> {
            asked.push_back(request);
            return http::ClientResponse{.status = status, .content_type = "application/json", .body = body};
        });
    }
};

struct Input {
    std::FILE* file;
    explicit Input(const std::string& text) : file(std::tmpfile()) {
        std::fwrite(text.data(), 1, text.size(), file);
        std::rewind(file);
    }
    ~Input() { std::fclose(file); }
};

}  // namespace

TEST_CASE("query prints a scalar as its value and a vector as a table") {
    FakeServer server{.body = R"({"status":"success","data":{"resultType":"scalar","result":[1,"2"]}})"};
    CHECK(query_command({.expression = "1+1"}, server.remote(), stdin).out == "2\n");
    CHECK(server.asked[0].body == "query=1%2B1");
    server.body = R"({"status":"success","warnings":["w"],"data":{"resultType":"vector","result":[
        {"metric":{"__name__":"up","job":"a\"b"},"value":[1,"1"]},{"metric":{},"value":[1,"NaN"]}]}})";
    const Outcome outcome = query_command({.expression = "up"}, server.remote(), stdin);
    CHECK(outcome.out == "up{job=\"a\\\"b\"}  1\n{}              NaN\n");
    CHECK(outcome.err == "belfry: w\n");
}

TEST_CASE("query of a range needs its three flags and prints rows by time") {
    FakeServer server{
        .body =
            R"({"status":"success","data":{"resultType":"matrix","result":[{"metric":{"__name__":"up"},"values":[[1.5,"1"],[2,"0"]]}]}})"};
    CHECK(query_command({.expression = "up", .start = "1"}, server.remote(), stdin).status == 2);
    CHECK(server.asked.empty());
    const Outcome outcome =
        query_command({.expression = "up", .start = "1", .end = "2", .step = "1s"}, server.remote(), stdin);
    CHECK(outcome.out == "up\n  1970-01-01T00:00:01.500Z  1\n  1970-01-01T00:00:02Z      0\n");
    CHECK(server.asked[0].path == "/api/v1/query_range");
}

TEST_CASE("query reads - from standard input, gives --json as it came, and fails with the server's sentence") {
    FakeServer server{.body = "{\"x\":1}"};
    const Input input("a + b");
    CHECK(query_command({.json = true, .expression = "-"}, server.remote(), input.file).out == "{\"x\":1}\n");
    CHECK(server.asked[0].body == "query=a%20%2B%20b");
    server = {.status = 400, .body = R"({"status":"error","errorType":"bad_data","error":"1:3: unexpected end"})"};
    const Outcome outcome = query_command({.expression = "1+"}, server.remote(), stdin);
    CHECK(outcome.status == 2);
    CHECK(outcome.err == "belfry: 1:3: unexpected end\n");
    server = {.status = 401, .body = R"({"status":"error","error":"log in"})"};
    CHECK(query_command({.expression = "1"}, server.remote(), stdin).status == 1);
}

TEST_CASE("logs prints lines of all streams by time, and nothing that the terminal obeys") {
    FakeServer server{.body = R"({"status":"success","data":{"resultType":"streams","result":[
        {"stream":{"service_name":"cart","detected_level":"warn"},"values":[["3000000","c"],["1000000","a\u001b[31m\nx\u001b[2J"]]},
        {"stream":{"service_name":"web"},"values":[["2000000","b"]]}]}})"};
    CHECK(logs_command({}, server.remote(), stdout).out ==
          "1970-01-01T00:00:00.001Z  warn   cart  a\n    x\\u001b[2J\n"
          "1970-01-01T00:00:00.002Z         web  b\n"
          "1970-01-01T00:00:00.003Z  warn   cart  c\n");
    CHECK(server.asked[0].body.starts_with("query=%7B%7D&start="));
    CHECK(server.asked[0].body.ends_with("&limit=100&direction=backward"));
    CHECK(logs_command({.json = true, .expression = "{a=\"b\"}", .limit = 1}, server.remote(), stdout)
              .out.ends_with(
                  R"({"timestamp_ns":3000000,"line":"c","labels":{"detected_level":"warn","service_name":"cart"}})"
                  "\n"));
    server.body = R"({"data":{"resultType":"matrix","result":[{"metric":{"a":"b"},"values":[[1,"5"]]}]}})";
    CHECK(logs_command({.expression = "x"}, server.remote(), stdout).out == "{a=\"b\"}\n  1970-01-01T00:00:01Z  5\n");
}

TEST_CASE("logs shows why the server rejected the query") {
    const Remote remote("http://h:1", [](const http::ClientRequest&) -> Result<http::ClientResponse> {
        return http::ClientResponse{.status = 400, .content_type = "text/plain", .body = "parse error\n"};
    });
    CHECK(logs_command({.expression = "error"}, remote, stdout).err.starts_with("belfry: parse error\n"));
}

TEST_CASE("status ends with 1 when the server is not well or does not answer") {
    FakeServer server{
        .body =
            R"({"judgement":{"state":"warn","sentence":"Look."},"consumers":[{"title":"metric store","state":"in_step","behind":3}]})"};
    const Outcome outcome = status_command({}, server.remote());
    CHECK(outcome.status == 0);
    CHECK(outcome.out.starts_with("Look.\n"));
    CHECK(outcome.out.find("up to date, lag 3 records") != std::string::npos);
    server.body = R"({"judgement":{"state":"error"}})";
    CHECK(status_command({.quiet = true}, server.remote()).status == 1);
    CHECK(status_command({.quiet = true}, server.remote()).out.empty());
    const Remote nobody("http://h:1", [](const http::ClientRequest&) -> Result<http::ClientResponse> {
        return make_error(Code::unavailable, "nobody answers");
    });
    CHECK(status_command({}, nobody).status == 1);
    CHECK(status_command({}, nobody).err == "belfry: nobody answers\n");
}

TEST_CASE("open prints a link whose token is in the fragment") {
    FakeServer server{.body = R"({"token":"abc","expires_ms":5})"};
    CHECK(open_command({}, server.remote()).out == "http://h:1/#t=abc\n");
    CHECK(server.asked[0].method == "POST");
    server.body = "{}";
    CHECK(open_command({}, server.remote()).out == "http://h:1/\n");
}

TEST_CASE("import sends whole lines in pieces and stops at the first refusal") {
    FakeServer server{.status = 204};
    std::string text;
    while (text.size() < (9 << 20))
        text += "some_metric{a=\"" + std::to_string(text.size()) + "\"} 1\n";
    const Input input(text);
    CHECK(import_command({.file = "-"}, server.remote(), input.file).status == 0);
    std::string all;
    for (const auto& request : server.asked) {
        CHECK(request.body.ends_with("\n"));
        CHECK(request.body.size() <= (5 << 20));
        all += request.body;
    }
    CHECK(server.asked.size() == 3);
    CHECK(all == text);
    server = {.status = 429, .body = R"({"error":"too many series"})"};
    const Input again(text);
    CHECK(import_command({.file = "-"}, server.remote(), again.file).status == 1);
    CHECK(server.asked.size() == 1);
    const Input endless(std::string(6 << 20, 'x'));
    CHECK(import_command({.file = "-"}, server.remote(), endless.file).status == 2);
    CHECK(import_command({.file = "/no/such/file"}, server.remote(), stdin).status != 0);
}

TEST_CASE("import sends a CSV file with what its first part told, and cuts it between rows") {
    FakeServer server{.body = R"({"data":{"samples":5,"lines_refused":1,"samples_refused":0,"first_ms":0,"last_ms":1000,
        "first_refusal":"line 3: x","format":"1:metric:m","separator":"semicolon","decimal":"comma","titles":["M"],
        "shown":[{"series":"m","time_ms":0,"value":"1.5"}]}})"};
    std::string text = "\"a\nb\";1,5\n";
    while (text.size() < (5 << 20))
        text += "\"a\nb\";1,5\n";
    const Input input(text);
    const Outcome dry = import_command({.file = "-", .dry_run = true, .kind = "csv"}, server.remote(), input.file);
    CHECK(dry.status == 0);
    REQUIRE(server.asked.size() == 2);
    CHECK(server.asked[0].path == "/api/v1/import/csv?dry=1");
    CHECK(server.asked[0].body.ends_with("\"a\nb\";1,5\n"));
    CHECK(server.asked[1].path == "/api/v1/import/csv?dry=1&format=1%3Ametric%3Am&separator=semicolon&decimal=comma");
    CHECK(
        dry.out.starts_with("Dry run: nothing was stored. 10 samples would be imported, from 1970-01-01T00:00:00Z to "
                            "1970-01-01T00:00:01Z.\n"));
    CHECK(dry.out.find("--format 1:metric:m") != std::string::npos);
    CHECK(dry.out.find("2 lines and 0 samples, first error: line 3: x") != std::string::npos);
    const Input again("1;2\n");
    const Outcome without = import_command({.file = "-", .kind = "csv"}, server.remote(), again.file);
    CHECK(without.status == 2);
    CHECK(without.err.find("--dry-run") != std::string::npos);
    const Input wide(
        std::string("\xFF\xFE"
                    "a\0\n\0",
                    6));
    CHECK(import_command({.file = "-"}, server.remote(), wide.file).status == 0);
    CHECK(server.asked.back().body == "a\n");
}

TEST_CASE("times and durations of flags are read as people type them") {
    constexpr int64_t NOW_MS = 1'797'598'800'000;
    CHECK(*time_flag("--time", "1797598800", NOW_MS) == "1797598800");
    CHECK(*time_flag("--time", "2026-12-18T13:00:00Z", NOW_MS) == "2026-12-18T13:00:00Z");
    CHECK(*time_flag("--time", "now-1h30", NOW_MS) == "1797593400");
    CHECK(*time_flag("--time", "", NOW_MS) == "");
    CHECK(time_flag("--time", "soon", NOW_MS).error().message.starts_with("--time: \"soon\" is not a time like"));
    CHECK(*step_flag("--step", "1h30") == "5400");
    CHECK(*step_flag("--step", "15") == "15");
    std::string note;
    CHECK(*length_flag_ms("--for", "90 days", note) == 90 * 86'400'000LL);
    CHECK(note.empty());
    CHECK(*length_flag_ms("--for", "90", note) == 90'000);
    CHECK(note.find("90 is interpreted as 90 seconds") != std::string::npos);
    CHECK_FALSE(length_flag_ms("--for", "0", note).ok());
    CHECK_FALSE(length_flag_ms("--for", "6M", note).ok());
}

TEST_CASE("keys are made, listed and ended") {
    ManualClock clock(1000);
    FakeServer server{.body = R"({"id":"x","key":"bf_i_x_y"})"};
    const Outcome made =
        keys_create_command({.key_name = "a \"b\"", .scope = "ingest", .expires = "1h"}, server.remote(), clock);
    CHECK(made.out == "bf_i_x_y\n");
    CHECK(server.asked[0].body == R"({"name":"a \"b\"","scope":"ingest","expires_ms":3601000})");
    CHECK(keys_create_command({.key_name = "a", .scope = "ingest", .expires = "soon"}, server.remote(), clock).status ==
          2);
    server.body =
        R"({"keys":[{"id":"x","name":"n","scope":"read","tenant":"default","last_used_ms":null,"expires_ms":1000}]})";
    CHECK(keys_list_command({}, server.remote()).out.find("x   read   default  never      1970-01-01T00:00:01Z  n") !=
          std::string::npos);
    server.body = "";
    server.status = 204;
    CHECK(keys_revoke_command({.key_id = "a/b"}, server.remote()).status == 0);
    CHECK(server.asked.back().path == "/api/v1/belfry/keys/a%2Fb");
}

TEST_CASE("a command finds the server of its data directory, and never sends that key elsewhere") {
    const tests::TempDir dir;
    api::LocalAccess local;
    REQUIRE(local.write(dir.path(), "http://127.0.0.1:4711").ok());
    CHECK(Remote::find({.data_dir = dir.path()})->url() == "http://127.0.0.1:4711");
    CHECK(Remote::find({.url = "http://elsewhere:1", .data_dir = dir.path()})->url() == "http://elsewhere:1");
    CHECK(Remote::find({.data_dir = dir.file("none")}).error().message.starts_with("no server is running on"));
    CHECK_FALSE(Remote::find({.url = "nonsense"}).ok());
}

TEST_CASE("a command for a cluster node that is not serving does not query the default address") {
    const tests::TempDir dir;
    std::ofstream(dir.file("cluster.json")) << "{}";
    const auto remote = Remote::find({.data_dir = dir.path()});
    REQUIRE_FALSE(remote.ok());
    CHECK(remote.error().message.find("stopped or still starting") != std::string::npos);
    CHECK(Remote::find({.url = "http://elsewhere:1", .data_dir = dir.path()}).ok());
}

TEST_CASE("check-config shows what differs, and fails on a bad file") {
    CHECK(check_config_command({.overrides = {{"server.listen", "127.0.0.1:0"}}}).out.find("server.listen") !=
          std::string::npos);
    CHECK(check_config_command({.config_file = "/no/such/file"}).status == 1);
    CHECK(check_config_command({.print_defaults = true}).out.find("[catalog]") != std::string::npos);
    CHECK(check_config_command({.json = true}).out.starts_with("{\"ok\":true"));
    const auto scraping = [](const char* key, const char* value) {
        return check_config_command({.overrides = {{key, value}}});
    };
    CHECK(scraping("scrape.targets", "127.0.0.1:9100").status == 0);
    CHECK(scraping("scrape.targets", "u:p@h").err.find("scrape.targets") != std::string::npos);
    CHECK(scraping("scrape.config_file", "/no/such/file.yml").status == 1);
}

TEST_CASE("check-config rejects a retention rule that is longer than server.retention") {
    const auto error = [](const std::string& key, const std::string& rule) {
        const Outcome outcome =
            check_config_command({.overrides = {{"server.retention", "30d"}, {key, "[{" + rule + "}]"}}});
        CHECK((outcome.status == 0) == outcome.err.empty());
        return outcome.err;
    };
    CHECK(error("logs.retention", R"(app = "a", keep = "30d")").empty());
    CHECK(error("logs.retention", R"(app = "a", keep = "31d")")
              .starts_with("belfry: logs.retention, rule 1: keep = 31d exceeds"));
    CHECK(error("trace.retention", R"(service = "a", keep = "31d")")
              .starts_with("belfry: trace.retention, rule 1: keep = 31d exceeds"));
    CHECK(error("metric.retention", R"(match = "up", keep = "31d")")
              .starts_with("belfry: metric.retention, rule 1: keep = 31d exceeds"));
}

TEST_CASE("check-rules refuses what the server would: its limits hold, for all files together") {
    const tests::TempDir dir;
    std::vector<std::string> files;
    for (const std::string name : {"a", "b"}) {
        files.push_back(dir.file(name + ".yml"));
        std::ofstream(files.back()) << "groups:\n- name: g\n  rules:\n  - {record: " << name << ", expr: up}\n";
    }
    const auto check = [&](const char* key, const char* value) {
        return check_rules_command({.overrides = {{key, value}}, .files = files}, stdin);
    };
    CHECK(check("rules.rules_max", "2").status == 0);
    const Outcome many = check("rules.rules_max", "1");
    CHECK(many.status == 1);
    CHECK(many.err.find("b.yml: line 4") != std::string::npos);
    CHECK(many.err.find("more than 1 rules in all files (rules.rules_max)") != std::string::npos);
    CHECK(many.out.find("a.yml: 1 rule in 1 group, valid") != std::string::npos);
    CHECK(check_rules_command({.config_file = "/no/such/file", .files = files}, stdin).status == 1);
}

TEST_CASE("tables align, sizes and times are readable") {
    CHECK(format_table({{"a", "bb"}, {"cccc", "d"}}) == "a     bb\ncccc  d\n");
    CHECK(format_size(86016) == "84 KiB");
    CHECK(format_size(512) == "512 B");
    CHECK(format_size(1.5 * 1024 * 1024) == "1.5 MiB");
    CHECK(format_time_ms(-1) == "1969-12-31T23:59:59.999Z");
}

TEST_CASE("users are added by a password from standard input, listed, changed and removed") {
    FakeServer server{.body =
                          R"({"users":[{"name":"ann","enabled":true,"created_ms":0,"projects":{"shop":["a","b"]}}]})"};
    Input password("pass word\r\nmore"), empty("\n"), other("next\n");
    CHECK(user_add_command({.user_name = "ann", .project = "shop", .roles = {"a"}}, server.remote(), password.file)
              .status == 0);
    CHECK(server.asked.back().body == R"({"name":"ann","project":"shop","roles":["a"],"password":"pass word"})");
    CHECK(user_add_command({.user_name = "ann", .roles = {"a"}}, server.remote(), empty.file).status == 2);
    CHECK(user_list_command({}, server.remote()).out.find("ann   enabled  1970-01-01T00:00:00Z  shop: a, b") !=
          std::string::npos);
    CHECK(user_passwd_command({.user_name = "a+b"}, server.remote(), other.file).status == 0);
    CHECK(server.asked.back().path == "/api/v1/belfry/users/a%2Bb");
    server.status = 404;
    server.body = R"({"error":"there is no user zoe"})";
    CHECK(user_remove_command({.user_name = "zoe"}, server.remote()).status == 1);
}

TEST_CASE("alarms are listed, shown and told about in words") {
    FakeServer server{.body = R"({"counts":{"ALARM":1,"UNDETERMINED":0,"OK":2},"total":1,"alarms":[
        {"id":"0123456789","state":"ALARM","severity":"HIGH","since_ms":1000,"name":"disk","labels":{"host":"a"},
         "acknowledged":{"by":"ana"},"muted_until_ms":null}]})"};
    Outcome outcome = alarms_list_command({.expression = "disk", .state = "ALARM"}, server.remote());
    CHECK(server.asked[0].path == "/api/v1/belfry/alarms?limit=1000&state=ALARM&q=disk");
    CHECK(outcome.out.find("01234567  ALARM  HIGH") != std::string::npos);
    CHECK(outcome.out.find("acknowledged by ana") != std::string::npos);
    CHECK(outcome.out.ends_with("1 ALARM, 0 UNDETERMINED, 2 OK\n"));
    server.asked.clear();
    CHECK(alarms_list_command({.json = true}, server.remote()).out.starts_with("{"));
    // the beginning of an id is enough when it fits one alarm
    server.asked.clear();
    CHECK(alarms_show_command({.alarm_id = "0123"}, server.remote()).status == 0);
    CHECK(server.asked[1].path == "/api/v1/belfry/alarms/0123456789");
    CHECK(alarms_show_command({.alarm_id = "777"}, server.remote()).status == 1);
    server = {
        .body = R"({"entries":[{"at_ms":1000,"kind":"transition","old":"OK","new":"ALARM","by":"","reason":"hot"}]})"};
    const std::string id(36, 'a');
    CHECK(alarms_history_command({.alarm_id = id}, server.remote()).out.find("OK -> ALARM") != std::string::npos);
}

TEST_CASE("acknowledging and muting say why and how long, and can be withdrawn") {
    ManualClock clock(1'000);
    FakeServer server{.body = R"({"name":"disk"})"};
    const std::string id(36, 'a');
    using config::Command;
    CHECK(alarms_quiet_command({.command = Command::alarms_ack, .alarm_id = id}, server.remote(), clock).status == 2);
    CHECK(alarms_quiet_command({.command = Command::alarms_mute, .alarm_id = id, .reason = "x"}, server.remote(), clock)
              .status == 2);
    CHECK(server.asked.empty());
    CHECK(alarms_quiet_command({.command = Command::alarms_ack, .alarm_id = id, .reason = "on it"}, server.remote(),
                               clock)
              .out == "disk is acknowledged.\n");
    CHECK(server.asked[0].body == R"({"reason":"on it"})");
    CHECK(alarms_quiet_command({.command = Command::alarms_mute, .expires = "2h", .alarm_id = id, .reason = "x"},
                               server.remote(), clock)
              .status == 0);
    CHECK(server.asked[1].body == R"({"reason":"x","until_ms":7201000})");
    CHECK(
        alarms_quiet_command({.command = Command::alarms_mute, .remove = true, .alarm_id = id}, server.remote(), clock)
            .out == "disk is no longer muted.\n");
    CHECK(server.asked[2].method == "DELETE");
}

TEST_CASE("a test message tells whether it arrived") {
    FakeServer server{
        .body = R"({"ok":false,"took_ms":3,"detail":"refused","definition":{"alarm_actions":["m1"]},"name":"mail"})"};
    Outcome outcome = alarms_test_command({.alarm_id = std::string(36, 'a')}, server.remote());
    CHECK(outcome.status == 1);
    CHECK(outcome.out.find("mail      no  refused") != std::string::npos);
    server.body = R"({"ok":true,"took_ms":3,"detail":"","methods":[{"id":"m1","name":"mail"}]})";
    server.asked.clear();
    outcome = notify_test_command({.method = "mail"}, server.remote());
    CHECK(outcome.out == "mail: delivered (3 ms)\n");
    CHECK(server.asked[1].path == "/api/v1/belfry/notification-methods/m1/test");
}
