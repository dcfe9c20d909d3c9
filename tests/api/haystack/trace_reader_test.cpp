#include "api/haystack/trace_reader.h"

#include "api/trace_fixture.h"
#include "codec/protobuf.h"
#include "http/grpc.h"

using namespace belfry;
using belfry::codec::ProtoReader;
using belfry::codec::ProtoWriter;

namespace {

std::string text(uint32_t number, std::string_view value) {
    std::string out;
    ProtoWriter(out).bytes(number, value);
    return out;
}

std::string field(std::string_view name, std::string_view value, uint64_t comparison = 0) {
    std::string out = text(1, name) + text(2, value);
    if (comparison > 0) ProtoWriter(out).varint(3, comparison);
    return out;
}

/// An operand with a field.
std::string of(const std::string& one) {
    return text(2, text(1, one));
}
/// An operand with a tree.
std::string tree(const std::string& operands) {
    return text(2, text(2, operands));
}

std::string search(const std::string& expression, int64_t number = 0) {
    std::string out;
    ProtoWriter writer(out);
    writer.int64(2, 1);
    writer.int64(3, 100'000'000);
    writer.int64(4, number);
    if (!expression.empty()) writer.bytes(5, expression);
    return out;
}

struct Fixture : tests::TraceFixture {
    /// The message, or "!" and the code of gRPC.
    std::string call(const std::string& method, const std::string& message) const {
        http::Request request;
        request.http2 = true;
        request.headers["content-type"] = "application/grpc";
        request.body = http::write_grpc_frame(message);
        const http::Response out = router.find("POST", "/TraceReader/" + method).route->handler(request);
        for (const auto& [name, value] : out.headers)  // of a refusal; others have it in the trailers
            if (name == "grpc-status") return "!" + value;
        return std::string(http::read_grpc_frame(out.body).value().message);
    }
    /// A field of each message in field 1 of the answer.
    static std::vector<std::string> inner(std::string_view message, uint32_t number, uint32_t outer = 1) {
        std::vector<std::string> out;
        ProtoReader reader(message);
        while (reader.next()) {
            if (reader.field() != outer) continue;
            ProtoReader one(reader.bytes());
            while (one.next())
                if (one.field() == number) out.emplace_back(one.bytes());
        }
        return out;
    }
    std::vector<std::string> found(const std::string& expression) const {
        std::vector<std::string> out = inner(call("searchTraces", search(expression)), 1);
        for (std::string& id : out)
            id.erase(0, 30);
        return out;
    }
    JsonView json(const std::string& path, const tests::Parameters& params = {}) const {
        const http::Response answer = get(path, params);
        CAPTURE(answer.body);
        REQUIRE(answer.status == 200);
        return *JsonView::parse(answer.body);
    }
};

using Ids = std::vector<std::string>;

}  // namespace

TEST_CASE("Haystack's reader gives traces by their ids") {
    const Fixture f;
    const std::string raw = f.call("getRawTrace", text(1, "ab"));
    CHECK(Fixture::inner(raw, 5, 2) == Ids{"GET /", "pay", "list"});
    CHECK(Fixture::inner(raw, 4, 2) == Ids{"web", "shop", "shop"});
    CHECK(f.call("getTrace", text(1, "99")) == "!5");
    CHECK(f.call("getTrace", "") == "!3");
    CHECK(Fixture::inner(f.call("getRawTraces", text(1, "ab") + text(1, "99") + text(1, "cd")), 1).size() == 2);
    const std::string span = f.call("getRawSpan", text(1, "ab") + text(2, "0000000000000002"));
    CHECK(Fixture::inner(span, 5) == Ids{"pay"});
    CHECK(f.call("getRawSpan", text(1, "ab") + text(2, "2222")) == "!5");
}

TEST_CASE("fields of the first level may be met by several spans, those of a tree by one") {
    const Fixture f;
    CHECK(f.found("") == Ids{"cd", "ab"});
    const std::string web = of(field("serviceName", "web"));
    const std::string pay = of(field("operationName", "pay"));
    CHECK(f.found(web + pay) == Ids{"ab"});
    CHECK(f.found(tree(web + pay)).empty());
    CHECK(f.found(tree(of(field("servicename", "shop")) + pay)) == Ids{"ab"});
    CHECK(f.found(web + pay + std::string("\x18\x01")).empty());  // isSpanLevelExpression
    CHECK(f.found(std::string("\x08\x01") + pay + of(field("operationName", "POST /"))) == Ids{"cd", "ab"});  // OR
    CHECK(f.found(of(field("error", "true"))) == Ids{"ab"});
    CHECK(f.found(of(field("http.status", "500"))) == Ids{"ab"});
    CHECK(f.found(of(field("http.status", "499", 1))) == Ids{"ab"});
    CHECK(f.found(of(field("http.status", "499", 2))).empty());
    CHECK(f.found(of(field("duration", "60000", 1))) == Ids{"ab"});
    CHECK(f.found(of(field("duration", "60000", 1)) + of(field("duration", "10000", 2))) == Ids{"ab"});
    CHECK(f.found(of(field("operationName", "POST /", 3))) == Ids{"ab"});
    CHECK(f.found(of(field("operationName", ""))) == Ids{"cd", "ab"});  // a field without a value
    // of older clients
    std::string older = search("");
    older += text(1, field("serviceName", "web")) + text(1, field("operationName", "POST /"));
    CHECK(Fixture::inner(f.call("searchTraces", older), 1).size() == 1);
    CHECK(f.call("searchTraces", "\xff") == "!3");
    CHECK(f.call("searchTraces", "") == "!3");  // no time
    CHECK(f.call("searchTraces", search("", 1'000'000)) == "!3");
    std::string deep = pay;
    for (int i = 0; i < 100; ++i)
        deep = tree(deep);
    CHECK(f.call("searchTraces", search(deep)) == "!3");
}

TEST_CASE("traces are counted by their begin, also where there are none") {
    const Fixture f;
    const auto points = f.json("/haystack/api/traces/timeline",
                               {{"startTime", "500000"}, {"endTime", "6500000"}, {"granularity", "1000000"}});
    REQUIRE(points.size() == 7);
    for (size_t i = 0; i < 7; ++i) {
        CHECK(points.at(i).int_or("x", -1) == static_cast<int64_t>(i) * 1'000'000);
        CHECK(points.at(i).int_or("y", -1) == (i == 1 || i == 5 ? 1 : 0));
    }
    CHECK(Fixture::inner(f.call("getTraceCounts", search("", 50'000'000)), 1).size() == 3);
    CHECK(f.call("getTraceCounts", search("", 0)) == "!3");
    CHECK(f.call("getTraceCounts", search("", 1)) == "!3");
}

TEST_CASE("names and values of fields are there to choose from") {
    const Fixture f;
    const auto texts = [&](const std::string& method, const std::string& message) {
        Ids out;
        const std::string answer = f.call(method, message);
        ProtoReader reader(answer);
        while (reader.next())
            if (reader.field() == 1) out.emplace_back(reader.bytes());
        return out;
    };
    CHECK(texts("getFieldNames", "") == Ids{"error", "http.status"});
    CHECK(texts("getFieldValues", text(1, "serviceName")) == Ids{"shop", "web"});
    const std::string of_shop = text(1, "operationName") + text(2, field("serviceName", "shop"));
    CHECK(texts("getFieldValues", of_shop) == Ids{"list", "pay"});
    CHECK(texts("getFieldValues", text(1, "http.status")) == Ids{"500"});
    CHECK(f.get("/haystack/api/services").body == R"(["shop","web"])");
    CHECK(f.get("/haystack/api/operations", {{"serviceName", "shop"}}).body == R"(["list","pay"])");
    const JsonView keys = f.json("/haystack/api/traces/searchableKeys");
    CHECK(keys.get("http.status").get("isRangeQuery").as_bool().value_or(false));
    CHECK(keys.get("traceId").is_object());
}

TEST_CASE("a client's span and the one that served it are shown as one") {
    Fixture f;
    const auto add = [&](uint64_t id, uint64_t parent, const char* service, int64_t start_ms, int64_t duration_ms,
                         model::SpanKind kind) {
        f.traces.add({.trace = 0xef,
                      .id = id,
                      .parent = parent,
                      .name = fmt::format("s{}", id),
                      .service = service,
                      .start_ms = start_ms,
                      .duration_ms = duration_ms,
                      .kind = kind});
    };
    add(1, 0, "web", 10'000, 100, model::SpanKind::server);
    add(2, 1, "web", 10'010, 50, model::SpanKind::client);
    add(3, 2, "shop", 50'000, 30, model::SpanKind::server);  // by a clock that is ahead
    add(4, 3, "shop", 50'010, 5, model::SpanKind::internal);
    add(5, 99, "shop", 10'001, 1, model::SpanKind::internal);  // its parent never came
    const JsonView merged = f.json("/haystack/api/trace/ef");
    REQUIRE(merged.size() == 4);
    std::string shown;
    for (size_t i = 0; i < merged.size(); ++i) {
        const JsonView span = merged.at(i);
        const std::string parent = span.string_or("parentSpanId", "?");
        shown += fmt::format("{}<{}@{} ", span.string_or("operationName", "?"), parent.empty() ? "" : parent.substr(15),
                             span.int_or("startTime", 0) / 1'000);
    }
    CHECK(shown == "s1<@10000 s5<1@10001 s3<1@10020 s4<3@10030 ");
    CHECK(f.json("/haystack/api/trace/raw/ef").size() == 5);
    const JsonView cost = f.json("/haystack/api/trace/ef/latencyCost").get("latencyCost");
    REQUIRE(cost.size() == 1);
    CHECK(cost.at(0).int_or("networkDelta", 0) == 20);
    CHECK(cost.at(0).get("from").string_or("serviceName", "") == "web");
    CHECK(cost.at(0).get("to").string_or("operationName", "") == "s3");
    CHECK(Fixture::inner(f.call("getTraceCallGraph", text(1, "ef")), 1).size() == 1);
}

TEST_CASE("the parameters of Haystack's pages find traces") {
    const Fixture f;
    const auto found = [&](tests::Parameters params) {
        params.push_back({"startTime", "1"});
        params.push_back({"endTime", "100000000"});
        return f.json("/haystack/api/traces", params);
    };
    CHECK(found({}).size() == 2);
    const JsonView one = found({{"serviceName", "web"}, {"http.status", ">499"}});
    REQUIRE(one.size() == 1);
    CHECK(one.at(0).int_or("spanCount", 0) == 3);
    CHECK(one.at(0).int_or("errorSpanCount", 0) == 1);
    CHECK(one.at(0).get("root").string_or("operationName", "") == "GET /");
    CHECK(one.at(0).get("queriedService").int_or("durationPercent", 0) == 100);
    CHECK(found({{"spanLevelFilters", R"(["{\"serviceName\":\"shop\",\"operationName\":\"pay\"}"])"}}).size() == 1);
    CHECK(found({{"spanLevelFilters", R"(["{\"serviceName\":\"web\",\"operationName\":\"pay\"}"])"}}).size() == 0);
    CHECK(found({{"serviceName", "SHOP"}, {"operationName", "Pay"}}).size() == 1);
    CHECK(found({{"traceId", "cd"}}).size() == 1);
    CHECK(found({{"limit", "1"}}).size() == 1);
    CHECK(f.get("/haystack/api/traces", {{"startTime", "now"}}).status == 400);
    CHECK(f.get("/haystack/api/traces", {{"spanLevelFilters", "x"}}).status == 400);
    CHECK(f.json("/haystack/api/traces/raw", {{"traceIds", R"(["ab","cd","99"])"}}).size() == 4);
    CHECK(f.json("/haystack/api/trace/raw/ab/0000000000000002").string_or("operationName", "") == "pay");
}

TEST_CASE("ids have the texts that Haystack's clients gave them") {
    Fixture f;
    f.traces.add(
        {.trace = 0xef,
         .id = 1,
         .attributes = {{"haystack.trace_id", std::string("order 7")}, {"haystack.span_id", std::string("a")}}});
    f.traces.add({.trace = 0xef, .id = 2, .parent = 1, .attributes = {{"haystack.span_id", std::string("b")}}});
    const JsonView spans = f.json("/haystack/api/trace/raw/ef");
    REQUIRE(spans.size() == 2);
    for (size_t i = 0; i < 2; ++i)
        CHECK(spans.at(i).string_or("traceId", "") == "order 7");
    CHECK(spans.at(1).string_or("spanId", "") == "b");
    CHECK(spans.at(1).string_or("parentSpanId", "") == "a");
}
