#include "api/haystack/search_filter.h"
#include "api/jaeger/search.h"
#include "api/trace_fixture.h"
#include "codec/protobuf.h"
#include "query/traceql/parser.h"

namespace belfry::jaeger {
namespace {

/// A name and a value as field `field` of a search request.
std::string search_with(uint32_t field, std::string_view name, std::string_view value) {
    std::string entry;
    codec::ProtoWriter(entry).bytes(1, name);
    codec::ProtoWriter(entry).bytes(2, value);
    std::string out;
    codec::ProtoWriter(out).bytes(field, entry);
    return out;
}

}  // namespace

TEST_CASE("any byte in an attribute name or value gives a query that parses") {
    for (int byte = 0; byte < 256; ++byte) {
        CAPTURE(byte);
        const std::string text(1, static_cast<char>(byte));
        CHECK(traceql::parse(search_message(search_with(3, text, text)).value().query).ok());
        CHECK(traceql::parse(haystack::read_search(search_with(1, text, text)).value().query).ok());
    }
}

TEST_CASE("a search that has no TraceQL equivalent is rejected with the reason") {
    const std::string no_name = "invalid search condition: an attribute needs a name";
    CHECK(search_message(search_with(3, "", "x")).error().message == no_name);
    CHECK(haystack::read_search(search_with(1, "", "x")).error().message == no_name);
    CHECK(haystack::read_search(search_with(1, "duration", "18446744073709551615")).error().code == Code::invalid);
    std::string many;
    for (uint32_t i = 0; i <= traceql::HEIGHT_MAX; ++i)
        many += search_with(3, "a", "b");
    CHECK(search_message(many).error().code == Code::invalid);
    const http::Response response = tests::TraceFixture().get("/api/traces", {{"service", "web"}, {"tag", ":x"}});
    CHECK(response.status == 400);
    CHECK(response.body.find(no_name) != std::string::npos);
}

TEST_CASE("a Haystack search reads a name list once, and only for a filter by such a name") {
    int reads = 0;
    haystack::KnownNames known;
    known.services.read = [&] {
        ++reads;
        return haystack::LazyNames::Names();
    };
    known.operations.read = []() -> Result<haystack::LazyNames::Names> {
        return make_error(Code::unavailable, "down");
    };
    CHECK(haystack::read_search(search_with(1, "error", "true"), known).ok());
    CHECK(reads == 0);
    CHECK(haystack::read_search(search_with(1, "serviceName", "a") + search_with(1, "serviceName", "b"), known).ok());
    CHECK(reads == 1);
    CHECK(haystack::read_search(search_with(1, "operationName", "a"), known).error().code == Code::unavailable);
}

}  // namespace belfry::jaeger
