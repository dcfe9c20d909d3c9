#include "audit/log.h"

#include "audit/changes.h"
#include "audit/search.h"
#include "base/json.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

namespace belfry::audit {
namespace {

struct AuditRig {
    tests::TempDir directory;
    ManualClock clock{1'700'000'000'000};
    AuditConfig config{.denials_max = 10};
    std::unique_ptr<catalog::Catalog> store = *catalog::Catalog::open(directory.path() + "/catalog.sqlite", {}, clock);
    catalog::AuditTable table{*store};
    bool loses_acknowledgment = false;
    Log log{config, clock, [this](std::string entries) { return write(std::move(entries)); }};

    Status write(std::string entries) {
        const std::string bytes = catalog::AuditTable::record_of(std::move(entries));
        const catalog::DefinitionRecord record{.offset = store->applied_to(), .bytes = bytes};
        REQUIRE(store->apply({&record, 1}).ok());
        if (loses_acknowledgment) return make_error(Code::timeout, "no acknowledgment");
        return {};
    }
    Page all() const { return *search(table, config, {}); }
};

TEST_CASE("a retried audit write is stored once, and repetitions follow after a minute") {
    AuditRig rig;
    rig.loses_acknowledgment = true;
    for (int i = 0; i < 4; ++i) {
        rig.log.note({.category = Category::denial});
        (void)rig.log.flush();
    }
    CHECK(rig.log.needs_flush());
    rig.loses_acknowledgment = false;
    REQUIRE(rig.log.flush().ok());
    CHECK(rig.all().entries.size() == 1);
    rig.clock.advance_ms(60'000);
    CHECK(rig.log.needs_flush());
    REQUIRE(rig.log.flush().ok());
    CHECK(JsonView::parse(rig.all().entries.at(0))->int_or("count", 0) == 3);
    rig.clock.advance_ms(60'000);
    CHECK_FALSE(rig.log.needs_flush());
}

TEST_CASE("audit denials displace only older denials, and the search reports it") {
    AuditRig rig;
    rig.log.note({.category = Category::change});
    (void)rig.log.flush();
    CHECK(rig.all().denials_since_ms == 0);
    for (int i = 0; i < 30; ++i) {
        rig.clock.advance_ms(1);
        rig.log.note({.category = Category::denial, .target = std::to_string(i)});
    }
    REQUIRE(rig.log.flush().ok());
    REQUIRE(enforce_retention(rig.table, rig.config, rig.clock.now_ms()).ok());
    CHECK(rig.all().entries.size() == 11);
    CHECK(rig.all().denials_since_ms == rig.clock.now_ms() - 9);
    REQUIRE(enforce_retention(rig.table, rig.config, rig.clock.now_ms() + rig.config.retention_ms).ok());
    CHECK(rig.all().entries.size() == 1);
}

TEST_CASE("an audit difference shows the changed end of a long nested value") {
    const std::string start = R"([{"id":1},{"text":")" + std::string(5'000, 'x');
    const Entry entry{.changes = narrow_change({"panels", start + R"(old"}])", start + R"(new"}])"})};
    REQUIRE(entry.changes.size() == 1);
    CHECK(entry.changes[0].field == "panels[1].text");
    CHECK(encode_entries({&entry, 1}).find("xnew") != std::string::npos);
}

}  // namespace
}  // namespace belfry::audit
