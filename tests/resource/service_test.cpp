#include "resource/service.h"

#include "api/belfry/kinds.h"
#include "resource/files.h"
#include "resource/pager_kind.h"
#include "resource/routes.h"
#include "support/loop_change_log.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

namespace belfry::resource {
namespace {

constexpr std::string_view OPS_TEAM = "- {kind: team, name: ops}\n";
constexpr std::string_view RED_PAGER =
    "- {kind: pager, name: red, url: 'https://a', pin: 0042, repeat_ms: 5m, teams: [ops]}\n";

struct RegistryFixture {
    tests::TempDir directory;
    ManualClock clock{1000};
    std::unique_ptr<catalog::Catalog> stored =
        catalog::Catalog::open(directory.path() + "/c.sqlite", {}, clock).value();
    tests::LoopChangeLog wal{*stored};
    catalog::Changes changes{wal, *stored, clock};
    Service service{changes, {}};
    http::Router router;
    http::Identity caller{.role = http::Role::admin, .user = "ann"};
    const std::string both = std::string(RED_PAGER) + std::string(OPS_TEAM);

    RegistryFixture() {
        service.add(tests::pager_kind());
        service.add(tests::pager_team_kind());
        add_resource_routes(router, service);
    }

    http::Response send(const std::string& method, const std::string& path, const std::string& body = "") {
        clock.advance_ms(10);
        const http::RouteMatch match = router.find(method, "/api/v1/belfry/resources/" + path);
        return match.route->handler(
            {.method = method, .body = body, .identity = caller, .path_params = match.path_params});
    }

    /// Reads `yaml` as `belfry apply` does. Returns the operations, or else the errors.
    std::string apply(std::string_view yaml, ApplyRequest request = {.set = "git"}) {
        ResourceFiles files{json_view(send("GET", "schema").body)};
        files.parse(yaml, "a.yaml", "a.yaml");
        REQUIRE(files.errors.empty());
        for (const FileResource& one : files.resources)
            request.resources.push_back({json_view(one.json), one.file});
        request.incomplete_files = files.incomplete;
        const ApplyResult result = service.apply(request, caller);
        std::string out;
        for (const Problem& error : result.errors)
            out += files.describe(error.index.value_or(SIZE_MAX), error.field, error.message) + "\n";
        for (const Difference& change : result.changes)
            out += fmt::format("{} {};", change.operation, change.name);
        return out;
    }

    [[nodiscard]] uint64_t records() const { return stored->applied_to(); }
    [[nodiscard]] Exported red() const { return service.get(tests::pager_kind(), "red", caller).value(); }
};

TEST_CASE("one registration gives a kind files, routes, a schema and differences without secrets") {
    RegistryFixture f;
    std::string audit;
    f.changes.set_auditor([&](const catalog::Change& change) {
        if (const auto found = f.service.describe(*f.stored->snapshot(), change.definition))
            for (const FieldChange& field : found->fields)
                audit += fmt::format("{} {}: {} -> {};", found->operation, field.field, field.before, field.after);
        return std::string();
    });
    CHECK(f.apply(f.both, {.dry_run = true}) == "created red;created ops;");
    CHECK(f.records() == 0);
    CHECK(f.apply(f.both) == "created red;created ops;");
    CHECK(f.apply(f.both) == "unchanged red;unchanged ops;");
    CHECK(f.red().json ==
          R"({"kind":"pager","name":"red","url":"https://a","pin":"***","repeat_ms":300000,"teams":["ops"]})");
    CHECK(f.send("PUT", "pager/red", f.red().json).status == 200);
    CHECK(f.records() == 1);
    audit.clear();
    CHECK(f.send("PUT", "pager/red", R"({"url":"https://a","pin":"7","teams":"ops"})").status == 200);
    CHECK(audit == R"(updated pin: "***" -> "***";updated repeat_ms: 300000 -> 60000;)");
    const JsonView schema = json_view(f.send("GET", "schema").body).get("definitions").get("pager");
    CHECK(schema.get("properties").get("repeat_ms").int_or("minimum", 0) == 1000);
}

TEST_CASE("an apply reports every invalid resource and writes nothing") {
    RegistryFixture f;
    CHECK(f.apply("- {kind: team, name: ops}\n"
                  "- {kind: team, name: ops}\n"
                  "- {kind: pager, name: a, uri: x, repeat_ms: 1}\n"
                  "- {kind: pager, name: b, url: 'https://a', teams: [ops, dev], pin: '***'}\n"
                  "- {kind: pager, name: c, url: 'http://a'}\n") ==
          "a.yaml:2: name: team 'ops' is defined twice, first in a.yaml\n"
          "a.yaml:3: uri: unknown field; did you mean \"url\"?\n"
          "a.yaml:3: url: is required\n"
          "a.yaml:3: repeat_ms: must be at least 1000\n"
          "a.yaml:4: teams[1]: there is no team named 'dev'\n"
          "a.yaml:4: pin: is the placeholder ***, but no secret is stored: enter the value\n"
          "a.yaml:5: url: must use TLS\n");
    CHECK(f.records() == 0);
}

TEST_CASE("a resource rejects a stale revision, a redirected secret and the deletion of what it refers to") {
    RegistryFixture f;
    f.apply(f.both);
    CHECK(f.send("PUT", "pager/red", R"({"url":"https://b","pin":"***"})").status == 400);
    CHECK(f.send("DELETE", "team/ops").status == 409);
    CHECK(f.send("PUT", "team/sre", R"({"renamed_from":"ops"})").status == 200);
    CHECK(f.red().json.ends_with(R"("teams":["sre"]})"));
    const std::string edit = fmt::format(R"({{"url":"https://a","pin":"***","revision":{}}})", f.red().revision);
    CHECK(f.send("PUT", "pager/red", edit).status == 200);
    CHECK(f.send("PUT", "pager/red", edit).status == 409);
    CHECK(json_view(f.stored->snapshot()->document_named("pager", "red", "default")->json).string_or("pin", "") ==
          "0042");
    CHECK(f.send("DELETE", "team/sre").status == 200);
    CHECK(f.send("GET", "team/sre").status == 404);
}

TEST_CASE("a manual edit of an applied resource is kept until it is forced or copied into the file") {
    RegistryFixture f;
    const auto pager = [](std::string_view host) {
        return fmt::format("{{kind: pager, name: red, url: 'https://{}'}}", host);
    };
    f.apply(pager("a"));
    f.send("PUT", "pager/red", R"({"url":"https://b"})");
    CHECK(f.red().owner->is_edited);
    CHECK(f.apply(pager("a")) == "kept red;");
    CHECK(f.apply(OPS_TEAM, {.set = "git", .prune = true}) == "created ops;kept red;");
    CHECK(f.apply(pager("c")).find("ann has also edited") != std::string::npos);
    CHECK(f.apply(pager("c"), {.set = "git", .dry_run = true, .force = true}) == "updated red;");
    CHECK(f.apply(pager("b")) == "unchanged red;");
    CHECK(!f.red().owner->is_edited);
    CHECK(f.apply(pager("b"), {.set = "other"}).find("belongs to set 'git'") != std::string::npos);
    CHECK(f.send("POST", "release", R"({"kind":"pager","name":"red"})").status == 204);
    CHECK(f.apply(OPS_TEAM, {.set = "git", .prune = true}) == "unchanged ops;");
}

TEST_CASE("pruning stays within a set and a tenant, and every deletion needs confirmation") {
    RegistryFixture f;
    const ApplyRequest prune{.set = "git", .prune = true};
    f.apply(f.both);
    f.apply("{kind: team, name: other}", {.set = "other"});
    f.send("PUT", "team/manual", "{}");
    f.caller.tenant = "shop";
    std::string teams;
    for (int i = 0; i < 19; ++i)
        teams += fmt::format("- {{kind: team, name: t{}}}\n", i);
    CHECK(f.apply(teams, prune).ends_with("created t18;"));
    CHECK(f.apply("[{kind: team, name: x}, {kind: team, name: y}]").find("the limit") != std::string::npos);
    CHECK(f.apply(OPS_TEAM, prune).starts_with("pruning would delete team 't"));
    f.caller.tenant = "default";
    CHECK(f.apply(RED_PAGER, prune) == "cannot prune team 'ops': 'ops' is still used by pager 'red'\n");
    CHECK(f.apply(OPS_TEAM, prune).starts_with("pruning would delete pager 'red' (a.yaml);"));
    CHECK(f.apply("[]", prune).starts_with("pruning would delete "));
    CHECK(f.apply("[]", {.set = "git", .prune = true, .confirm_prune = true}) == "deleted red;deleted ops;");
    CHECK(f.service.list(tests::pager_team_kind(), f.caller).value().size() == 2);
}

TEST_CASE("an empty or truncated file prunes nothing") {
    RegistryFixture f;
    const ApplyRequest prune{.set = "git", .prune = true, .confirm_prune = true};
    CHECK(f.apply("kind: team\nname: dev\n---\nkind: team\nname: ops", prune) == "created dev;created ops;");
    const uint64_t records = f.records();
    for (const char* text : {"", " \n", "# generated\n", "---\n", "kind: team\nname: de"})
        CHECK_MESSAGE(f.apply(text, prune).starts_with("cannot prune team '"), text);
    CHECK(f.records() == records);
    CHECK(f.apply("kind: team\nname: dev\n", prune) == "unchanged dev;deleted ops;");
}

TEST_CASE("a file that has lost its final newline does not change its last resource") {
    RegistryFixture f;
    const std::string whole = "kind: dashboard\nname: d\ndashboard:\n  format: 1\n  panels: []\n  title: Orders\n";
    f.service.add(api::dashboard_kind());
    CHECK(f.apply(whole) == "created d;");
    CHECK(f.apply(whole.substr(0, whole.size() - 3)).find("may be truncated") != std::string::npos);
    CHECK(f.apply(whole.substr(0, whole.size() - 1)) == "unchanged d;");
    CHECK(f.apply(whole.substr(0, whole.size() - 1) + " by day") == "updated d;");  // from an editor that writes none
}

TEST_CASE("an apply is planned again when a concurrent change overtakes it") {
    RegistryFixture f;
    f.service.add(api::dashboard_kind());
    const std::string theirs = R"({"format":1,"title":"Theirs","panels":[]})";
    f.wal.before_next = [&] { REQUIRE(f.changes.save_dashboard({"d", "default", 0, theirs, "bob"}).ok()); };
    // The first batch is skipped whole, so the retry still creates the team.
    CHECK(f.apply(
              "[{kind: team, name: a}, {kind: dashboard, name: d, dashboard: {format: 1, title: Ours, panels: []}}]") ==
          "created a;updated d;");
    CHECK(f.stored->snapshot()->dashboards.find("d")->second.title == "Ours");

    Kind team = tests::pager_team_kind();
    team.before_commit = [&](const Edit& edit) {
        return edit.before ? Status() : f.changes.make(catalog::Document{"team", "id", "default", "ops", "{}"}, "bob");
    };
    f.service.add(team);
    CHECK(f.apply(OPS_TEAM) == "unchanged ops;");
    CHECK(f.stored->snapshot()->documents("team")->size() == 2);
}

TEST_CASE("a batch with an unreadable change is skipped whole") {
    RegistryFixture f;
    const catalog::Change valid{catalog::Document{"team", "a", "default", "a", "{}"}};
    const catalog::Change invalid{catalog::Document{"team", "b", "default", "b", "[]"}};
    REQUIRE(f.wal.submit(catalog::encode_batch({valid, invalid})).ok());
    CHECK(f.stored->snapshot()->documents("team")->empty());
    CHECK(catalog::encode_batch({valid}) == catalog::encode(valid));
}

}  // namespace
}  // namespace belfry::resource
