#include "ingest/haystack/blobs.h"

#include "codec/blob_record.h"
#include "codec/protobuf.h"
#include "http/grpc.h"
#include "model/text_id.h"
#include "support/memory_log.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::ingest::haystack;

namespace {

struct Fixture {
    ManualClock clock{1'795'348'800'000};
    ingest::ReceiverStats stats{clock, "blobs_test", "Blobs", ""};
    http::Router router;
    model::Blob taken;
    Status answer;
    Fixture() {
        register_blob_routes(
            router,
            [this](std::string_view, model::Blob blob) {
                taken = std::move(blob);
                return answer;
            },
            stats, {}, 1'000);
    }
    http::Response post(const std::string& path,
                        std::string body,
                        const std::string& type = "",
                        const char* method = "POST") {
        http::Request request;
        const size_t query = std::min(path.find('?'), path.size());
        const auto match = router.find(method, path.substr(0, query));
        REQUIRE(match.route != nullptr);
        request.path_params = match.path_params;
        for (size_t at = query; at < path.size();) {
            const size_t end = std::min(path.find('&', at + 1), path.size());
            const std::string pair = path.substr(at + 1, end - at - 1);
            request.query.add(pair.substr(0, pair.find('=')), pair.substr(pair.find('=') + 1));
            at = end;
        }
        if (!type.empty()) request.headers["content-type"] = type;
        request.body = std::move(body);
        return match.route->handler(request);
    }
    /// The DispatchResult.
    std::string dispatch(std::string_view blob) {
        http::Request request;
        request.http2 = true;
        request.headers["content-type"] = "application/grpc";
        request.body = http::write_grpc_frame(blob);
        const http::Response out = router.find("POST", "/BlobAgent/dispatch").route->handler(request);
        return std::string(http::read_grpc_frame(out.body).value().message);
    }
};

std::string pair(std::string_view key, std::string_view value) {
    std::string out;
    codec::ProtoWriter writer(out);
    writer.bytes(1, key);
    writer.bytes(2, value);
    return out;
}

/// As Haystack's blob library for Java writes it.
std::string haystack_blob() {
    std::string out;
    codec::ProtoWriter writer(out);
    writer.bytes(1, "shop_pay_497f4d1a527e47e9_request");
    writer.bytes(2, pair("blob-type", "request"));
    writer.bytes(2, pair("content-type", "application/json"));
    writer.bytes(3, R"({"cents":1})");
    return out;
}

}  // namespace

TEST_CASE("Haystack's agent takes blobs with their metadata") {
    Fixture f;
    CHECK(f.dispatch(haystack_blob()).empty());
    CHECK(f.taken.key == "shop_pay_497f4d1a527e47e9_request");
    CHECK(f.taken.metadata.size() == 2);
    CHECK(f.taken.content == R"({"cents":1})");
    CHECK(f.taken.trace_id == model::TraceId{});
    std::string linked = haystack_blob();
    codec::ProtoWriter(linked).bytes(2, pair("trace-id", "e8bc5df7-d9b7-4585-add1-f7517216daf9"));
    codec::ProtoWriter(linked).bytes(2, pair("span-id", "order 7"));
    CHECK(f.dispatch(linked).empty());
    CHECK(f.taken.trace_id == model::trace_id_of_text("e8bc5df7d9b74585add1f7517216daf9").id);
    CHECK(f.taken.span_id == model::span_id_of_text("order 7").id);
    CHECK(f.stats.snapshot().records_total == 2);
}

TEST_CASE("the older client for Node names trace and span of a blob") {
    Fixture f;
    std::string message;
    codec::ProtoWriter writer(message);
    writer.bytes(1, "shop");
    writer.bytes(2, "497f4d1a527e47e9");
    writer.bytes(3, "ab");
    writer.bytes(4, "cd");
    writer.varint(5, 1);
    writer.bytes(6, "application/json");
    writer.bytes(7, "{}");
    writer.varint(8, 1);
    CHECK(f.dispatch(message).empty());
    CHECK(f.taken.key == "shop/RESPONSE/cd/497f4d1a527e47e9");
    CHECK(f.taken.content == "{}");
    CHECK(f.taken.trace_id == model::trace_id_of_text("cd").id);
    CHECK(f.taken.span_id == model::span_id_of_text("497f4d1a527e47e9").id);
}

TEST_CASE("the agent tells by a code why a blob was not taken") {
    Fixture f;
    CHECK(f.dispatch("\xff").starts_with("\x08\x01\x12"));
    f.answer = make_error(Code::try_again, "a full disk");
    CHECK(f.dispatch(haystack_blob()).starts_with("\x08\x02\x12"));
    f.answer = make_error(Code::too_large, "2 bytes, limit 1");
    CHECK(f.dispatch(haystack_blob()).starts_with("\x08\x03\x12"));
    CHECK(f.stats.snapshot().refused_total == 3);
}

TEST_CASE("a blob comes by POST and PUT with its key in the path") {
    Fixture f;
    CHECK(f.post("/api/v1/belfry/blobs/a/b?trace=ab&span=cd&type=response", "<p>", "text/html").status == 204);
    CHECK(f.taken.key == "a/b");
    CHECK(f.taken.content == "<p>");
    CHECK(f.taken.trace_id == model::trace_id_of_text("ab").id);
    CHECK(f.taken.span_id == model::span_id_of_text("cd").id);
    CHECK(f.taken.metadata == decltype(f.taken.metadata){{"content-type", "text/html"}, {"blob-type", "response"}});
    CHECK(f.post("/api/v1/belfry/blobs/a", "", "", "PUT").status == 204);
    CHECK(f.post("/api/v1/belfry/blobs/a?span=cd", "").status == 400);
    f.answer = make_error(Code::too_large, "2 bytes, limit 1");
    CHECK(f.post("/api/v1/belfry/blobs/a", "").status == 413);
    f.answer = make_error(Code::try_again, "a full disk");
    CHECK(f.post("/api/v1/belfry/blobs/a", "").status == 503);
}

TEST_CASE("the writer checks blobs, and replaces secrets in texts as it does in spans") {
    ManualClock clock(1'795'348'800'000);
    const auto queue =
        queue::Queue::open(std::make_unique<tests::MemoryLog>(std::make_shared<tests::MemoryLog::Disk>()), clock, {})
            .value();
    const auto rules = BodySecrets::make({.secrets = {"card", "token"}}).value();
    const BlobWriter writer(clock, *queue, 1'000, rules);
    const auto write = [&](std::string key, std::string content) {
        model::Blob blob;
        blob.key = std::move(key);
        blob.content = std::move(content);
        return writer.write("t", std::move(blob));
    };
    CHECK(write("", "x").error().code == Code::invalid);
    CHECK(write(std::string(2'000, 'k'), "x").error().code == Code::invalid);
    CHECK(write("\xff", "x").error().code == Code::invalid);
    CHECK(write("k", std::string(1'001, 'x')).error().code == Code::too_large);
    const auto consumer = queue->add_consumer({.name = "test", .topic = 1}).value();
    const auto stored = [&](const std::string& content) {
        REQUIRE(write("k", content).ok());
        const auto records = consumer->poll(10'000).value();
        REQUIRE(records.size() == 1);
        const auto blob = codec::decode_blob(*codec::read_blob_record(records[0]->payload));
        CHECK(blob->time_ms == clock.now_ms());
        return blob->content;
    };
    CHECK(stored(R"({"card":"4111 1111 1111 1111","user":{"password" : "a\"b"},"pin":1})") ==
          R"({"card":"[card]","user":{"password" : "[token]"},"pin":1})");
    CHECK(stored("user=ann&api_key=abc&x=1") == "user=ann&api_key=[token]&x=1");
    CHECK(stored("a picture \xc3\xa9\xff 4111 1111 1111 1111") == "a picture \xc3\xa9\xff 4111 1111 1111 1111");
    CHECK(stored("caf\xe9 4111 1111 1111 1111") == "caf\xc3\xa9 [card]");
    CHECK(stored("caf\xe9\r") == "caf\xe9\r");
    CHECK(stored(codec::compress(codec::Coding::gzip, "4111 1111 1111 1111", 1)) == "[card]");
    const std::string harmless = codec::compress(codec::Coding::gzip, "no secret", 1);
    CHECK(stored(harmless) == harmless);
    CHECK(write("k", codec::compress(codec::Coding::gzip, std::string(1'001, 'x'), 1)).error().code == Code::too_large);
    CHECK(stored("") == "");
}
