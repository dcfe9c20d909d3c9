#include "api/jaeger/envelope.h"

#include "base/json.h"

namespace belfry::jaeger {

http::Response enveloped(std::string data, size_t count, const Error* error) {
    JsonWriter json;
    // `data` can be very large, so it becomes the buffer instead of being copied.
    json.begin_object().key("data").raw("");
    data.insert(0, json.text());
    json.buffer() = std::move(data);
    json.field("total", count).field("limit", 0).field("offset", 0).key("errors");
    http::Response out;
    if (error != nullptr) {
        out.status = http::error_response(*error).status;
        json.begin_array()
            .begin_object()
            .field("code", out.status)
            .field("msg", error->message)
            .end_object()
            .end_array();
    } else {
        json.null();
    }
    json.end_object();
    out.body = json.take();
    return out;
}

http::Response or_errors(Result<http::Response> answer) {
    return answer ? std::move(*answer) : enveloped("null", 0, &answer.error());
}

}  // namespace belfry::jaeger
