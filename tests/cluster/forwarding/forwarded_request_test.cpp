#include "cluster/forwarding/forwarded_request.h"

#include <doctest/doctest.h>

namespace belfry::cluster {
namespace {

ForwardedRequest some_request() {
    ForwardedRequest out{.pattern = "/api/v1/things/:id", .upload = 7};
    http::Request& r = out.request;
    r.method = "PUT";
    r.path = "/api/v1/things/a";
    r.query.add("match[]", "up");
    r.query.add("match[]", "down");
    r.form.add("x", "");
    r.headers = {{"content-type", "application/json"}, {"x-scope-orgid", "red"}};
    r.body = std::string("{\0}", 3);
    r.content_encoding = "snappy";
    r.remote_address = "10.0.0.9";
    r.listener = "main";
    r.path_params = {{"id", "a"}};
    r.identity = {.role = http::Role::editor,
                  .user = "ann",
                  .tenant = "red",
                  .session_id = "s",
                  .loopback = true,
                  .roles = {"monasca-user"},
                  .tenant_bound = true};
    r.block = {.last = false, .lines_before = 12};
    return out;
}

TEST_CASE("the leader gets a request with all that was found out about it") {
    const std::string bytes = encode_request(some_request());
    const ForwardedRequest read = decode_request(bytes).value();
    CHECK(read.pattern == "/api/v1/things/:id");
    CHECK(read.upload == 7);
    const http::Request& r = read.request;
    CHECK(r.method == "PUT");
    CHECK(r.path == "/api/v1/things/a");
    CHECK(r.query.all("match[]") == std::vector<std::string>{"up", "down"});
    CHECK(r.form.has("x"));
    CHECK(r.header("x-scope-orgid") == "red");
    CHECK(r.body.size() == 3);
    CHECK(r.content_encoding == "snappy");
    CHECK(r.path_params.at("id") == "a");
    CHECK(r.identity.role == http::Role::editor);
    CHECK(r.identity.user == "ann");
    CHECK(r.identity.tenant == "red");
    CHECK(r.identity.loopback);
    CHECK(r.identity.tenant_bound);
    CHECK(!r.identity.also_ingests);
    CHECK(r.identity.roles == std::vector<std::string>{"monasca-user"});
    CHECK(!r.block.last);
    CHECK(r.block.lines_before == 12);
    // what is encoded again is the same, and nothing shorter can be read
    CHECK(encode_request(read) == bytes);
    for (size_t size = 0; size < bytes.size(); ++size)
        CHECK(!decode_request(std::string_view(bytes).substr(0, size)).ok());
    CHECK(!decode_request(bytes + "x").ok());
}

TEST_CASE("the answer comes back as the leader gave it") {
    ForwardedResponse answer;
    answer.response.status = 201;
    answer.response.content_type = "text/plain";
    answer.response.static_body = "made";
    answer.response.set_header("Location", "/x");
    answer.response.trailers = {{"grpc-status", "0"}};
    answer.ends = {1, 0, 300};
    const std::string bytes = encode_forwarded_response(answer);
    const ForwardedResponse read = decode_forwarded_response(bytes).value();
    CHECK(read.response.status == 201);
    CHECK(read.response.body == "made");
    CHECK(read.response.has_header("location"));
    CHECK(read.response.trailers == answer.response.trailers);
    CHECK(read.ends == answer.ends);
    for (size_t size = 0; size < bytes.size(); ++size)
        CHECK(!decode_forwarded_response(std::string_view(bytes).substr(0, size)).ok());
}

}  // namespace
}  // namespace belfry::cluster
