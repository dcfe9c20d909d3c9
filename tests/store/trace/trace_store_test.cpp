#include "store/trace/trace_store.h"

#include "store/shelf/manifest.h"
#include "store/trace/trace_file.h"
#include "support/shop_spans.h"
#include "support/temp_dir.h"
#include "support/trace_store_model.h"

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include <set>

using namespace belfry;
using belfry::tests::OwnedSpans;
using belfry::tests::ShopSpans;
using belfry::tests::TempDir;
using belfry::tests::TraceStoreModel;

namespace {

constexpr int64_t NOW_MS = 1'790'000'000'000;
constexpr int64_t NOW_NS = NOW_MS * 1'000'000;

std::unique_ptr<store::TraceStore> open_store(const TempDir& dir, Clock& clock, store::TraceStoreConfig config = {}) {
    auto opened = store::TraceStore::open(real_file_system(), clock, {dir.path(), std::move(config), {}});
    REQUIRE_MESSAGE(opened.ok(), (opened.ok() ? "" : opened.error().message));
    return std::move(*opened);
}

}  // namespace

TEST_CASE("a trace store answers what a plain map would, whatever seals, folds and restarts come between") {
    for (uint64_t seed = 1; seed <= 3; ++seed) {
        CAPTURE(seed);
        const TempDir dir;
        ManualClock clock(NOW_MS);
        TraceStoreModel model(seed);
        auto store = open_store(dir, clock);
        for (int step = 0; step < 24; ++step) {
            CAPTURE(step);
            model.write(clock.now_ms());
            clock.advance_ms(20'000);
            model.replay(*store);
            const uint64_t what = model.below(12);
            if (what < 3) REQUIRE(store->seal().ok());
            if (what == 3) REQUIRE(store->compact().ok());
            if (what == 4) store = open_store(dir, clock);
            if (what == 4) model.replay(*store);
            if (step % 12 == 11) model.check(*store);
        }
        REQUIRE(store->compact().ok());
        model.check(*store);
    }
}

namespace {

/// Spans of one resource and scope, without attributes.
OwnedSpans plain_spans(size_t count, const model::TraceId& trace, int64_t start_ns) {
    OwnedSpans out;
    out.batch.resources.emplace_back();
    out.batch.scopes.emplace_back();
    for (size_t i = 0; i < count; ++i) {
        model::Span& s = out.batch.spans.emplace_back();
        s.trace_id = trace;
        for (size_t k = 0; k < 4; ++k)
            s.span_id[k] = static_cast<uint8_t>((i + 1) >> (8 * k));
        if (i > 0) s.parent_id = out.batch.spans[(i - 1) / 2].span_id;
        s.start_ns = start_ns;
        s.end_ns = start_ns;
        s.name = "step";
    }
    return out;
}

void copy_files(const std::string& from, const std::string& to) {
    for (const auto& entry : std::filesystem::directory_iterator(from))
        std::filesystem::copy(entry.path(), to);
}

size_t spans_of(const store::TraceStore& store, const model::TraceId& id, std::string_view tenant = "default") {
    size_t out = 0;
    const Status found = store.find(tenant, id, nullptr, [&](const model::SpanBatch& t) { out = t.spans.size(); });
    REQUIRE_MESSAGE(found.ok(), (found.ok() ? "" : found.error().message));
    return out;
}

}  // namespace

TEST_CASE("a trace of 100,000 spans, texts of a megabyte and times of 1970 and 2262 are stored and found") {
    const TempDir dir;
    ManualClock clock(NOW_MS);
    TraceStoreModel model(1);
    const auto store = open_store(dir, clock, {.retention_ms = NOW_MS});
    model.accept("default", plain_spans(100'000, {1}, NOW_NS));
    model.accept("default", plain_spans(2, {2}, 0));
    model.accept("default", plain_spans(2, {3}, INT64_MAX));
    OwnedSpans large = plain_spans(20, {4}, NOW_NS);
    for (model::Span& s : large.batch.spans) {
        s.attributes = {static_cast<uint32_t>(large.batch.attributes.size()), 1};
        model::Attribute& a = large.batch.attributes.emplace_back();
        a.key = "prompt";
        a.value.kind = model::ValueKind::text;
        a.value.text = large.keep(std::string(1'000'000, static_cast<char>('a' + large.batch.attributes.size())));
    }
    model.accept("default", std::move(large));
    model.replay(*store);
    for (int round = 0; round < 3; ++round) {
        CAPTURE(round);
        CHECK(spans_of(*store, {1}) == 100'000);
        CHECK(spans_of(*store, {2}) == 2);
        CHECK(spans_of(*store, {3}) == 2);
        CHECK(spans_of(*store, {4}) == 20);
        CHECK(spans_of(*store, {4}, "other") == 0);
        size_t seen = 0;
        REQUIRE(store
                    ->scan("default", {.from_ns = INT64_MIN, .to_ns = INT64_MAX}, nullptr,
                           [&](const model::SpanBatch&) { return ++seen < 10; })
                    .ok());
        CHECK(seen == 4);
        REQUIRE((round == 0 ? store->seal() : store->compact()).ok());
    }
}

TEST_CASE("durations are compared to the nanosecond, and are 0 for a span that ends before it starts") {
    const TempDir dir;
    ManualClock clock(NOW_MS);
    TraceStoreModel model(1);
    const auto store = open_store(dir, clock, {.retention_ms = NOW_MS});
    struct Row {
        model::TraceId id;
        int64_t start_ns;
        int64_t end_ns;
        int64_t duration_ns;
    };
    const Row rows[] = {{{1}, NOW_NS, NOW_NS + 1, 1},
                        {{2}, NOW_NS, NOW_NS - 1'000, 0},
                        {{3}, -5, INT64_MAX, INT64_MAX},
                        {{4}, NOW_NS + 1, NOW_NS + 300, 299}};
    for (const Row& row : rows) {
        OwnedSpans spans = plain_spans(1, row.id, row.start_ns);
        spans.batch.spans[0].end_ns = row.end_ns;
        model.accept("default", std::move(spans));
    }
    model.replay(*store);
    const auto scan = [&](model::SpanOperator op, int64_t duration_ns) {
        model::TraceScan wanted{.from_ns = INT64_MIN, .to_ns = INT64_MAX};
        wanted.conditions.push_back({.field = model::SpanField::duration_ns, .op = op});
        wanted.conditions[0].value = {model::ValueKind::integer, false, duration_ns, 0, {}};
        std::set<model::TraceId> out;
        REQUIRE(store
                    ->scan("default", wanted, nullptr,
                           [&](const model::SpanBatch& trace) { return out.insert(trace.spans[0].trace_id).second; })
                    .ok());
        return out;
    };
    for (const char* const where : {"in memory", "in a file"}) {
        CAPTURE(where);
        for (const Row& row : rows) {
            CAPTURE(row.duration_ns);
            CHECK(scan(model::SpanOperator::equal, row.duration_ns) == std::set{row.id});
        }
        CHECK(scan(model::SpanOperator::greater, 299) == std::set{rows[2].id});
        CHECK(scan(model::SpanOperator::less_equal, 0) == std::set{rows[1].id});
        CHECK(scan(model::SpanOperator::less, 0).empty());
        REQUIRE(store->seal().ok());
    }
}

TEST_CASE("distinct attribute keys close a block early, which bounds the memory for reading it") {
    const TempDir dir;
    ManualClock clock(NOW_MS);
    const auto store = open_store(dir, clock);
    constexpr uint32_t KEYS = 1'000;
    for (uint8_t trace = 1; trace <= 20; ++trace) {
        OwnedSpans spans = plain_spans(1, {trace}, NOW_NS + trace);
        spans.batch.spans[0].attributes = {0, KEYS};
        for (uint32_t k = 0; k < KEYS; ++k)
            spans.batch.attributes.push_back({.key = spans.keep(fmt::format("{} {}", trace, k))});
        REQUIRE(store->apply("default", spans.batch, trace).ok());
    }
    REQUIRE(store->seal().ok());
    const auto file = store::TraceFile::open(dir.path(), store->stored_files().files.at(0).name).value();
    REQUIRE(file->tenants().at(0).blocks.size() == 2);
    CHECK(file->head(0, 0)->counts.columns == 17 * KEYS);
    CHECK(file->head(0, 1)->counts.columns == 3 * KEYS);
}

TEST_CASE("spans of more keys than a block has streams for are stored and found by each") {
    const TempDir dir;
    ManualClock clock(NOW_MS);
    TraceStoreModel model(1);
    const auto store = open_store(dir, clock);
    OwnedSpans spans = plain_spans(300, {1}, NOW_NS);
    for (size_t i = 0; i < spans.batch.spans.size(); ++i) {
        spans.batch.spans[i].attributes = {static_cast<uint32_t>(spans.batch.attributes.size()), 3};
        for (size_t k = 0; k < 3; ++k) {
            model::Attribute& a = spans.batch.attributes.emplace_back();
            a.key = spans.keep(fmt::format("key {} {}", i, k));
            a.value.kind = k == 0   ? model::ValueKind::text
                           : k == 1 ? model::ValueKind::integer
                                    : model::ValueKind::real;
            a.value.text = spans.keep(fmt::format("{}", i));
            a.value.integer = static_cast<int64_t>(i);
            a.value.real = static_cast<double>(i) / 3;
        }
    }
    model.accept("default", std::move(spans));
    model.replay(*store);
    REQUIRE(store->compact().ok());
    size_t found = 0;
    REQUIRE(store
                ->find("default", {1}, nullptr,
                       [&](const model::SpanBatch& trace) {
                           for (const model::Span& s : trace.spans) {
                               const auto attributes = trace.attributes_of(s.attributes);
                               const auto number = static_cast<int64_t>(found++);
                               REQUIRE(attributes.size() == 3);
                               CHECK(attributes[0].value.text == std::to_string(number));
                               CHECK(attributes[1].value.integer == number);
                               CHECK(attributes[2].value.real == static_cast<double>(number) / 3);
                           }
                       })
                .ok());
    CHECK(found == 300);
    const auto scan = [&](std::string key, std::string_view text) {
        model::TraceScan all{.from_ns = INT64_MIN, .to_ns = INT64_MAX};
        all.conditions.push_back({.key = std::move(key), .value = {model::ValueKind::text, false, 0, 0, text}});
        size_t out = 0;
        REQUIRE(store->scan("default", all, nullptr, [&](const model::SpanBatch&) { return ++out > 0; }).ok());
        return out;
    };
    CHECK(scan("key 299 0", "299") == 1);
    CHECK(scan("key 299 0", "298") == 0);
    CHECK(scan("key 300 0", "300") == 0);
}

TEST_CASE("traces that begin in a service with a shorter retention go, and others stay") {
    const TempDir dir;
    ManualClock clock(NOW_MS);
    ShopSpans shop(3);
    const auto store = open_store(dir, clock, {.retention_rules = {{"frontend", "", 2 * store::DAY_MS}}});
    const auto services = [&] {
        std::map<std::string, size_t> out;
        REQUIRE(store
                    ->scan("default", {.from_ns = 0, .to_ns = INT64_MAX}, nullptr,
                           [&](const model::SpanBatch& trace) {
                               const auto of_root = trace.attributes_of(trace.resource_of(trace.spans[0]).attributes);
                               if (!of_root.empty()) ++out[std::string(of_root[0].value.text)];
                               return true;
                           })
                    .ok());
        return out;
    };
    REQUIRE(store->apply("default", shop.make(1'000, clock.now_ns()), 0).ok());
    REQUIRE(store->compact().ok());
    CHECK(services().size() == 2);
    const uint64_t before = store->status().stored_spans;
    clock.advance_ms(4 * store::DAY_MS);
    REQUIRE(store->apply("default", plain_spans(1, {1}, clock.now_ns()).batch, 1).ok());  // time has passed
    REQUIRE(store->maintain().ok());
    CHECK(services().count("frontend") == 0);
    CHECK(services().count("gateway") == 1);
    CHECK(store->status().stored_spans < before);
    const uint64_t files = store->status().files.back().seq;
    REQUIRE(store->maintain().ok());
    CHECK(store->status().files.back().seq == files);  // once
}

TEST_CASE("services, operations and keys do not count traces that a retention rule has expired") {
    constexpr int64_t MINUTE_MS = 60'000;
    for (const std::string layout : {"head", "flushed", "compacted", "split"}) {
        CAPTURE(layout);
        const TempDir dir;
        ManualClock clock(NOW_MS);
        ShopSpans shop(3);
        const auto store =
            open_store(dir, clock,
                       {.retention_rules = {{"frontend", "", 15 * MINUTE_MS}, {"gateway", "default", 25 * MINUTE_MS}}});
        uint64_t offset = 0;
        for (const int64_t age_ms : {10 * MINUTE_MS, int64_t{0}}) {
            const model::SpanBatch batch = shop.make(200, NOW_NS - age_ms * 1'000'000);
            for (const bool roots : {true, false}) {
                model::SpanBatch part = batch;
                std::erase_if(part.spans,
                              [&](const model::Span& s) { return (s.parent_id == model::SpanId{}) != roots; });
                REQUIRE(store->apply("default", part, offset++).ok());
                if (layout == "split" && roots) REQUIRE(store->seal().ok());
            }
        }
        if (layout == "flushed") REQUIRE(store->seal().ok());
        if (layout == "compacted") REQUIRE(store->compact().ok());
        for (int step = 1; step <= 3; ++step) {
            CAPTURE(step);
            clock.advance_ms(10 * MINUTE_MS);
            REQUIRE(store->apply("other", plain_spans(1, {1}, clock.now_ns()).batch, offset++).ok());
            store::TraceStore::Counts services;
            store::TraceStore::Counts operations;
            store::TraceStore::Counts keys;
            const auto count = [&](const model::SpanBatch& trace) {
                for (const model::Span& span : trace.spans) {
                    ++services[std::string(trace.attributes_of(trace.resource_of(span).attributes)[0].value.text)];
                    ++operations[std::string(span.name)];
                    for (const model::Attribute& attribute : trace.attributes_of(span.attributes))
                        ++keys[std::string(attribute.key)];
                }
                return true;
            };
            REQUIRE(store->scan("default", {.from_ns = 0, .to_ns = INT64_MAX}, nullptr, count).ok());
            CHECK(services.empty() == (step == 3));
            CHECK(*store->services("default", 0, INT64_MAX) == services);
            CHECK(*store->operations("default", "", 0, INT64_MAX) == operations);
            CHECK(*store->keys("default", model::AttributeScope::span, 0, INT64_MAX) == keys);
        }
    }
}

TEST_CASE("services, operations and keys are those of the tenant, in files and in memory") {
    const TempDir dir;
    ManualClock clock(NOW_MS);
    ShopSpans shop(3);
    const auto store = open_store(dir, clock);
    REQUIRE(store->apply("default", shop.make(500, clock.now_ns()), 0).ok());
    CHECK(store->keys("default", model::AttributeScope::span, 0, INT64_MAX)->at("user.id") == 500);
    REQUIRE(store->apply("default", shop.make(1'500, clock.now_ns()), 1).ok());
    for (int round = 0; round < 2; ++round) {
        CHECK(store->services("default", 0, INT64_MAX)->size() == 20);
        CHECK(store->services("other", 0, INT64_MAX)->empty());
        const auto operations = store->operations("default", "payment", 0, INT64_MAX).value();
        CHECK(operations.contains("SELECT payment_items"));
        CHECK_FALSE(operations.contains("SELECT cart_items"));
        CHECK(store->keys("default", model::AttributeScope::resource, 0, INT64_MAX)->at("service.name") == 2'000);
        CHECK(store->keys("default", model::AttributeScope::span, 0, INT64_MAX)->at("user.id") == 2'000);
        CHECK(store->keys("default", model::AttributeScope::event, 0, INT64_MAX)->contains("cache.key"));
        REQUIRE(store->seal().ok());
    }
}

TEST_CASE("name lists count a retried span once") {
    const TempDir dir;
    ManualClock clock(NOW_MS);
    ShopSpans shop(3);
    const auto store = open_store(dir, clock);
    const model::SpanBatch& batch = shop.make(500, clock.now_ns());
    const auto counted = [&] {
        return store->keys("default", model::AttributeScope::span, 0, INT64_MAX)->at("user.id");
    };
    for (uint64_t offset = 0; offset < 3; ++offset) {
        REQUIRE(store->apply("default", batch, offset).ok());
        CHECK(counted() == 500);
    }
    REQUIRE(store->seal().ok());
    CHECK(counted() == 500);
    const auto services = store->services("default", 0, INT64_MAX).value();
    for (uint64_t offset = 3; offset < 5; ++offset) {
        REQUIRE(store->apply("default", batch, offset).ok());
        CHECK(store->services("default", 0, INT64_MAX).value() == services);
        REQUIRE(store->seal().ok());
        CHECK(store->services("default", 0, INT64_MAX).value() == services);
        REQUIRE(store->compact().ok());
        CHECK(counted() == 500);
    }
}

TEST_CASE("of a request that is partly a retry of flushed spans, the new spans are stored and counted") {
    const TempDir dir;
    ManualClock clock(NOW_MS);
    auto store = open_store(dir, clock);
    const auto check = [&](uint64_t spans) {
        CHECK(store->operations("default", "", 0, INT64_MAX)->at("step") == spans);
        CHECK(spans_of(*store, {1}) == spans);
    };
    for (uint64_t offset = 0; offset < 6; ++offset) {
        REQUIRE(store->apply("default", plain_spans(3 + offset, {1}, NOW_NS).batch, offset).ok());
        check(3 + offset);
        if (offset % 2 == 1) REQUIRE(store->seal().ok());
        check(3 + offset);
    }
    store = open_store(dir, clock);
    check(8);
    REQUIRE(store->compact().ok());
    check(8);
}

// tests/golden/trace_store: a store of version 1, and all that it says.
TEST_CASE("the golden trace store opens and says what it ever said") {
    const std::string golden = "tests/golden/trace_store";
    const auto say = [](const std::string& directory) {
        ManualClock clock(NOW_MS);
        const auto store = store::TraceStore::open(real_file_system(), clock, {directory, {}, {}}).value();
        std::string out;
        for (const std::string_view tenant : {"default", "other"}) {
            REQUIRE(store
                        ->scan(tenant, {.from_ns = 0, .to_ns = INT64_MAX}, nullptr,
                               [&](const model::SpanBatch& trace) {
                                   for (const model::Span& s : trace.spans)
                                       out += fmt::format("{} {}\n", tenant, tests::describe(trace, s));
                                   return true;
                               })
                        .ok());
        }
        return out;
    };
    if (std::getenv("BELFRY_GOLDEN") != nullptr) {
        const TempDir dir;
        ManualClock clock(NOW_MS);
        TraceStoreModel model(17);
        const auto store = open_store(dir, clock);
        for (int i = 0; i < 6; ++i) {
            model.write(clock.now_ms());
            model.replay(*store);
            if (i == 3) REQUIRE(store->compact().ok());
        }
        REQUIRE(store->seal().ok());
        std::filesystem::remove_all(golden + "/1");
        std::filesystem::create_directory(golden + "/1");
        copy_files(dir.path(), golden + "/1");
        std::ofstream(golden + "/spans.txt") << say(dir.path());
    }
    const TempDir dir;
    copy_files(golden + "/1", dir.path());
    std::ifstream file(golden + "/spans.txt");
    const std::string wanted((std::istreambuf_iterator<char>(file)), std::istreambuf_iterator<char>());
    CHECK(wanted.size() > 1'000);
    CHECK((say(dir.path()) == wanted));  // without printing all of it

    // Its blocks have no duration bounds per service, which must not hide them from a search.
    ManualClock clock(NOW_MS);
    const auto store = open_store(dir, clock);
    const model::SpanCondition slow{.field = model::SpanField::duration_ns,
                                    .op = model::SpanOperator::greater,
                                    .value = {.kind = model::ValueKind::integer, .integer = 1}};
    const auto slow_traces = [&](const std::vector<model::SpanCondition>& conditions) {
        size_t out = 0;
        const auto count = [&](const model::SpanBatch& trace) {
            const auto is_slow = [](const model::Span& s) { return s.end_ns - s.start_ns > 1; };
            out += std::any_of(trace.spans.begin(), trace.spans.end(), is_slow) ? 1 : 0;
            return true;
        };
        REQUIRE(store->scan("default", {0, INT64_MAX, conditions}, nullptr, count).ok());
        return out;
    };
    CHECK(slow_traces({}) > 1);
    CHECK(slow_traces({slow}) == slow_traces({}));
}

TEST_CASE("a trace file with flipped bits gives errors or is put aside, and never wrong spans") {
    const TempDir good;
    ManualClock clock(NOW_MS);
    TraceStoreModel model(5);
    model.spans_a_record = 400;
    {
        const auto store = open_store(good, clock);
        for (int i = 0; i < 4; ++i)
            model.write(clock.now_ms());
        model.replay(*store);
        REQUIRE(store->compact().ok());
    }
    std::string victim;
    for (const auto& entry : std::filesystem::directory_iterator(good.path()))
        if (entry.path().extension() == ".mdb") victim = entry.path().filename();
    std::set<std::string> spans;
    const auto read = [&](const store::TraceStore& store, const auto& visit) {
        const Status done =
            store.scan("default", {.from_ns = 0, .to_ns = INT64_MAX}, nullptr, [&](const model::SpanBatch& trace) {
                for (const model::Span& s : trace.spans)
                    visit(tests::describe(trace, s));
                return true;
            });
        if (!done) CHECK(done.error().code == Code::damaged);
    };
    read(*open_store(good, clock), [&](std::string span) { spans.insert(std::move(span)); });
    for (int round = 0; round < 40; ++round) {
        CAPTURE(round);
        const TempDir dir;
        copy_files(good.path(), dir.path());
        const auto size = std::filesystem::file_size(dir.file(victim));
        std::fstream file(dir.file(victim), std::ios::in | std::ios::out | std::ios::binary);
        file.seekp(static_cast<std::streamoff>(model.below(size)));
        file.put(static_cast<char>(model.below(256)));
        file.close();
        const auto store = open_store(dir, clock);
        read(*store, [&](const std::string& span) { REQUIRE(spans.contains(span)); });
        (void)store->compact();
        read(*store, [&](const std::string& span) { REQUIRE(spans.contains(span)); });
    }
}
