#include "api/haystack/blobs.h"

#include "api/trace_fixture.h"
#include "codec/protobuf.h"
#include "http/grpc.h"

using namespace belfry;

namespace {

struct Fixture : tests::TraceFixture {
    std::map<std::string, std::string> records;  // by key

    Fixture() {
        traces.add({.trace = 0xef,
                    .id = 5,
                    .start_ms = 9'000,
                    .attributes = {{"request-blob", std::string("shop_pay_5_request")},
                                   {"Blob-RESPONSE", std::string("/getBlob/shop/RESPONSE/ef/null/5")}}});
        const auto visit_all = [this](const auto& wanted, const query::BlobSource::Visit& visit) -> Status {
            for (const auto& [key, bytes] : records) {
                const codec::BlobRecord blob = TRY(codec::read_blob_record(bytes));
                if (wanted(blob)) TRY(visit(blob));
            }
            return {};
        };
        api::add_blob_routes(
            router, {.traces = {traces, clock, {}},
                     .blobs = {.find = [=, this](query::Context&, std::string_view key, const auto& visit) -> Status {
                                   if (!records.contains(std::string(key)))
                                       return make_error(Code::not_found, "there is no blob {}", key);
                                   return visit_all([&](const auto& blob) { return blob.key == key; }, visit);
                               },
                               .of_trace =
                                   [=](query::Context&, const model::TraceId& id, const auto& visit) {
                                       return visit_all([&](const auto& blob) { return blob.trace_id == id; }, visit);
                                   }}});
    }
    void put(
        const std::string& key, const std::string& type, std::string content, uint8_t trace = 0, uint8_t span = 0) {
        model::Blob blob;
        blob.key = key;
        blob.metadata = {{"content-type", type}, {"blob-type", "request"}};
        blob.trace_id[15] = trace;
        blob.span_id[7] = span;
        blob.time_ms = static_cast<int64_t>(records.size());
        blob.content = std::move(content);
        records[key] = codec::encode_blob_record("default", blob);
    }
    std::string call(const std::string& method, const std::string& key) const {
        http::Request request;
        request.http2 = true;
        request.headers["content-type"] = "application/grpc";
        std::string search;
        codec::ProtoWriter(search).bytes(1, key);
        request.body = http::write_grpc_frame(search);
        const http::Response out = router.find("POST", method).route->handler(request);
        return std::string(http::read_grpc_frame(out.body).value().message);
    }
    /// Keys of the list.
    std::string keys(const tests::Parameters& params) const {
        const http::Response answer = get("/api/v1/belfry/blobs", params);
        CAPTURE(answer.body);
        REQUIRE(answer.status == 200);
        std::string out;
        const JsonView list = JsonView::parse(answer.body)->get("blobs");
        for (size_t i = 0; i < list.size(); ++i)
            out += list.at(i).string_or("key", "?") + "@" + list.at(i).string_or("span", "?").substr(15) + " ";
        return out;
    }
};

}  // namespace

TEST_CASE("a span has the blobs that its attributes name and those that came with its ids") {
    Fixture f;
    f.put("shop_pay_5_request", "application/json", "{}");
    f.put("shop/RESPONSE/ef/5", "application/json", "{}", 0xef, 5);
    f.put("more", "text/plain", "x", 0xef, 6);
    f.put("other", "text/plain", "x", 0xee, 6);
    CHECK(f.keys({{"trace", "ef"}}) == "shop_pay_5_request@5 shop/RESPONSE/ef/5@5 more@6 ");
    CHECK(f.keys({{"trace", "ef"}, {"span", "6"}}) == "more@6 ");
    CHECK(f.keys({{"trace", "ef"}, {"span", "0000000000000005"}}) == "shop_pay_5_request@5 shop/RESPONSE/ef/5@5 ");
    CHECK(f.keys({{"trace", "99"}}).empty());
    CHECK(f.get("/api/v1/belfry/blobs").status == 400);
    CHECK(f.get("/api/v1/belfry/blobs", {{"trace", "ef"}, {"span", "xyz"}}).status == 400);
}

TEST_CASE("the list shows the begin of texts, cut between characters") {
    Fixture f;
    f.put("text", "text/plain", std::string(1'999, 'x') + "\xc3\xa4 end", 0xab, 1);
    f.put("bytes", "image/png", std::string("\x89PNG\0", 5), 0xab, 1);
    const JsonView list = JsonView::parse(f.get("/api/v1/belfry/blobs", {{"trace", "ab"}}).body)->get("blobs");
    REQUIRE(list.size() == 2);
    CHECK(list.at(0).string_or("preview", "") == std::string(1'999, 'x'));
    CHECK(list.at(0).int_or("bytes", 0) == 2'005);
    CHECK(list.at(1).get("preview").is_null());
    CHECK(list.at(1).string_or("content_type", "") == "image/png");
}

TEST_CASE("no browser runs what somebody sent as a body") {
    Fixture f;
    f.put("page", "text/html", "<script>alert(1)</script>");
    f.put("svg", "image/svg+xml", "<svg onload='alert(1)'/>");
    f.put("json", "application/json; charset=utf-8", "{}");
    f.put("png", "image/png", "\x89PNG");
    f.put("bytes", "text/html", std::string("<p>\0", 4));
    const auto type = [&](const std::string& key) {
        const http::Response answer = f.get("/api/v1/belfry/blobs/" + key);
        CHECK(answer.status == 200);
        CHECK(answer.has_header("Content-Security-Policy"));
        CHECK(answer.body == codec::blob_content(*codec::read_blob_record(f.records[key])).value());
        return answer.content_type;
    };
    CHECK(type("page") == "text/plain; charset=utf-8");
    CHECK(type("svg") == "text/plain; charset=utf-8");
    CHECK(type("json") == "application/json");
    CHECK(type("png") == "image/png");
    CHECK(type("bytes") == "application/octet-stream");
    CHECK(f.get("/api/v1/belfry/blobs/none").status == 404);
}

TEST_CASE("Haystack's links and calls read blobs") {
    Fixture f;
    f.put("a_b_c_request", "application/json", R"({"a":1})");
    f.put("shop/REQUEST/ef/5", "application/json", "{}");
    CHECK(f.get("/getBlob/a_b_c_request").body == R"({"a":1})");
    CHECK(f.get("/getBlob/shop/REQUEST/ef/undefined/5").body == "{}");
    CHECK(f.call("/BlobAgent/readBlobAsString", "a_b_c_request") == "\x0a\x07{\"a\":1}");
    CHECK(f.call("/BlobAgent/readBlobAsString", "none").empty());
    const std::string read = f.call("/BlobAgent/read", "a_b_c_request");
    CHECK(read.starts_with('\x0a'));
    CHECK(read.ends_with(R"({"a":1})"));
    CHECK(f.call("/BlobAgent/read", "none").starts_with("\x10\x01\x1a"));
}
