#include "store/trace/trace_store.h"
#include "support/empty_origin.h"
#include "support/temp_dir.h"
#include "support/trace_store_model.h"

#include <doctest/doctest.h>

using namespace belfry;
using belfry::tests::OwnedSpans;
using belfry::tests::TempDir;

namespace {

constexpr int64_t NOW_MS = 1'790'000'000'000;

/// Two spans of one trace: one of a resource with owner="a", one of a resource with owner="b".
OwnedSpans two_owners(uint8_t trace) {
    OwnedSpans out;
    const auto text = [](std::string_view key, std::string_view value) {
        return model::Attribute{.key = key, .value = {.kind = model::ValueKind::text, .text = value}};
    };
    out.batch.attributes = {text("owner", "a"), text("owner", "b"), text("owner", "a")};
    out.batch.resources = {{.attributes = {0, 1}}, {.attributes = {1, 1}}};
    out.batch.scopes = {{.resource = 0}, {.resource = 1}};
    for (uint8_t i = 0; i < 2; ++i) {
        model::Span& s = out.batch.spans.emplace_back();
        s.trace_id[15] = trace;
        s.span_id[7] = static_cast<uint8_t>(i + 1);
        s.scope = i;
        s.start_ns = s.end_ns = NOW_MS * 1'000'000 + trace;
        s.attributes = {2, 1};  // of the span itself: no matter
    }
    return out;
}

std::string owners_of(const store::TraceStore& store, std::string_view tenant, uint8_t trace) {
    std::string out;
    model::TraceId id{};
    id[15] = trace;
    const Status found = store.find(tenant, id, nullptr, [&](const model::SpanBatch& t) {
        for (const model::Span& s : t.spans)
            out += t.attributes_of(t.resource_of(s).attributes)[0].value.text;
    });
    REQUIRE(found.ok());
    return out;
}

}  // namespace

TEST_CASE(
    "a deletion removes the spans of a resource from files and memory, of its tenant, and only what came before") {
    const TempDir dir;
    ManualClock clock(NOW_MS);
    const auto open = [&] {
        return std::move(store::TraceStore::open(real_file_system(), clock, {dir.path(), {}, {}})).value();
    };
    auto store = open();
    REQUIRE(store->apply("t", two_owners(1).batch, 0).ok());
    REQUIRE(store->compact().ok());
    REQUIRE(store->apply("t", two_owners(2).batch, 1).ok());
    REQUIRE(store->seal().ok());
    REQUIRE(store->apply("t", two_owners(3).batch, 2).ok());
    REQUIRE(store->apply("other", two_owners(3).batch, 3).ok());
    REQUIRE(store->erase("t", "owner", "a", 4).ok());
    REQUIRE(store->apply("t", two_owners(4).batch, 5).ok());
    const auto check = [&] {
        for (const uint8_t trace : {uint8_t{1}, uint8_t{2}, uint8_t{3}})
            CHECK(owners_of(*store, "t", trace) == "b");
        CHECK(owners_of(*store, "t", 4) == "ab");
        CHECK(owners_of(*store, "other", 3) == "ab");
    };
    check();
    REQUIRE(store->erase("t", "owner", "b", 4).ok());  // was seen already
    check();

    // after a crash the log is applied again from where files end
    CHECK(store->covered_offset() == 4);
    store = open();
    CHECK(store->applied_offset() == 4);
    REQUIRE(store->erase("t", "owner", "a", 4).ok());
    REQUIRE(store->apply("t", two_owners(4).batch, 5).ok());
    check();

    REQUIRE(store->erase("t", "owner", "b", 6).ok());
    REQUIRE(store->erase("t", "owner", "a", 7).ok());
    CHECK(owners_of(*store, "t", 1).empty());
    CHECK(store->services("t", INT64_MIN, INT64_MAX)->empty());
    CHECK(owners_of(*store, "other", 3) == "ab");
}

TEST_CASE("with an origin, every read hides deleted spans before their files are rewritten") {
    const TempDir dir;
    ManualClock clock(NOW_MS);
    tests::EmptyOrigin origin;
    const auto store = store::TraceStore::open(real_file_system(), clock, {dir.path(), {}, {}, &origin}).value();
    REQUIRE(store->apply("t", two_owners(1).batch, 0).ok());
    REQUIRE(store->compact().ok());
    REQUIRE(store->apply("t", two_owners(2).batch, 1).ok());
    REQUIRE(store->apply("other", two_owners(2).batch, 2).ok());
    const model::Revision before = store->changes_since({}).revision;
    REQUIRE(store->erase("t", "owner", "a", 3).ok());
    CHECK_FALSE(store->changes_since(before).ranges.empty());
    REQUIRE(store->apply("t", two_owners(3).batch, 4).ok());
    REQUIRE(store->seal().ok());
    REQUIRE(store->apply("t", two_owners(4).batch, 5).ok());
    REQUIRE(store->erase("other", "owner", "a", 6).ok());
    REQUIRE(store->erase("other", "owner", "b", 7).ok());

    const auto scanned_spans = [&](std::string_view tenant, bool whole_traces) {
        const model::SpanNeeds needs{.ids = false, .events = false, .keys = std::vector<std::string>()};
        const model::TraceScan scan{.from_ns = 0, .to_ns = INT64_MAX, .needs = needs, .whole_traces = whole_traces};
        size_t count = 0;
        const auto visit = [&](const model::SpanBatch& batch) {
            CHECK_FALSE(batch.spans.empty());
            count += batch.spans.size();
            return true;
        };
        REQUIRE(store->scan(tenant, scan, nullptr, visit).ok());
        return count;
    };
    for (const bool is_rewritten : {false, true}) {
        CAPTURE(is_rewritten);
        if (is_rewritten) REQUIRE(store->compact().ok());
        CHECK(owners_of(*store, "t", 1) == "b");
        CHECK(owners_of(*store, "t", 2) == "b");
        CHECK(owners_of(*store, "t", 3) == "ab");
        CHECK(owners_of(*store, "t", 4) == "ab");
        CHECK(owners_of(*store, "other", 2).empty());
        for (const bool whole_traces : {false, true}) {
            CHECK(scanned_spans("t", whole_traces) == 6);
            CHECK(scanned_spans("other", whole_traces) == 0);
        }
        CHECK(store->services("t", INT64_MIN, INT64_MAX)->begin()->second == 6);
        CHECK(store->services("other", INT64_MIN, INT64_MAX)->empty());
    }
}
