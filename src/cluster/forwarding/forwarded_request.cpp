#include "cluster/forwarding/forwarded_request.h"

#include "base/bytes.h"

namespace belfry::cluster {
namespace {

constexpr uint64_t VERSION = 1;
constexpr uint64_t ITEMS_MAX = 100'000;  // headers, parameters, roles: more than the front door takes

constexpr uint64_t HTTP2 = 1;
constexpr uint64_t LAST_BLOCK = 2;
constexpr uint64_t LOOPBACK = 4;
constexpr uint64_t ALSO_INGESTS = 8;
constexpr uint64_t TENANT_BOUND = 16;

template <typename Pairs>
void put_pairs(std::string& out, const Pairs& pairs) {
    put_varint(out, pairs.size());
    for (const auto& [name, value] : pairs) {
        put_sized(out, name);
        put_sized(out, value);
    }
}

/// Reads fields until one fails; what comes behind it is empty.
class Fields {
  public:
    explicit Fields(std::string_view bytes) : reader_(bytes) {}

    uint64_t number() {
        uint64_t out = 0;
        good_ = good_ && reader_.varint(&out);
        return good_ ? out : 0;
    }
    std::string text() {
        std::string_view out;
        good_ = good_ && reader_.sized(&out);
        return good_ ? std::string(out) : std::string();
    }
    uint64_t count() {
        const uint64_t out = number();
        good_ = good_ && out <= ITEMS_MAX;
        return good_ ? out : 0;
    }
    template <typename Add>
    void pairs(const Add& add) {
        for (uint64_t left = count(); left > 0 && good_; --left) {
            std::string name = text();
            add(std::move(name), text());
        }
    }
    [[nodiscard]] Status end() const {
        return good_ && reader_.done() ? Status() : make_error(Code::corrupt, "malformed forwarded request");
    }

  private:
    ByteReader reader_;
    bool good_ = true;
};

void put_identity(std::string& out, const http::Identity& identity) {
    put_varint(out, static_cast<uint64_t>(identity.role));
    for (const std::string* text : {&identity.user, &identity.tenant, &identity.session_id})
        put_sized(out, *text);
    put_varint(out, identity.roles.size());
    for (const std::string& role : identity.roles)
        put_sized(out, role);
}

http::Identity read_identity(Fields& fields) {
    http::Identity out;
    const uint64_t role = fields.number();
    // what this version does not know has no rights
    out.role = role <= static_cast<uint64_t>(http::Role::admin) ? static_cast<http::Role>(role) : http::Role::none;
    for (std::string* text : {&out.user, &out.tenant, &out.session_id})
        *text = fields.text();
    for (uint64_t left = fields.count(); left > 0; --left)
        out.roles.push_back(fields.text());
    return out;
}

}  // namespace

std::string encode_request(const ForwardedRequest& passed) {
    const http::Request& request = passed.request;
    std::string out;
    out.reserve(request.body.size() + 4096);
    put_varint(out, VERSION);
    put_sized(out, passed.pattern);
    put_varint(out, passed.upload);
    for (const std::string* text :
         {&request.method, &request.path, &request.content_encoding, &request.remote_address, &request.listener})
        put_sized(out, *text);
    put_pairs(out, request.query.items());
    put_pairs(out, request.form.items());
    put_pairs(out, request.headers);
    put_pairs(out, request.path_params);
    put_identity(out, request.identity);
    put_varint(out, request.block.lines_before);
    put_varint(out, (request.http2 ? HTTP2 : 0) | (request.block.last ? LAST_BLOCK : 0) |
                        (request.identity.loopback ? LOOPBACK : 0) |
                        (request.identity.also_ingests ? ALSO_INGESTS : 0) |
                        (request.identity.tenant_bound ? TENANT_BOUND : 0));
    put_sized(out, request.body);
    return out;
}

Result<ForwardedRequest> decode_request(std::string_view bytes) {
    Fields fields(bytes);
    if (const uint64_t version = fields.number(); version != VERSION)
        return make_error(Code::corrupt, "unsupported forwarded request version {}", version);
    ForwardedRequest out{.pattern = fields.text(), .upload = fields.number()};
    http::Request& request = out.request;
    for (std::string* text :
         {&request.method, &request.path, &request.content_encoding, &request.remote_address, &request.listener})
        *text = fields.text();
    fields.pairs([&](std::string name, std::string value) { request.query.add(std::move(name), std::move(value)); });
    fields.pairs([&](std::string name, std::string value) { request.form.add(std::move(name), std::move(value)); });
    fields.pairs([&](const std::string& name, std::string value) { request.headers[name] = std::move(value); });
    fields.pairs([&](const std::string& name, std::string value) { request.path_params[name] = std::move(value); });
    request.identity = read_identity(fields);
    request.block.lines_before = fields.number();
    const uint64_t flags = fields.number();
    request.http2 = (flags & HTTP2) != 0;
    request.block.last = (flags & LAST_BLOCK) != 0;
    request.identity.loopback = (flags & LOOPBACK) != 0;
    request.identity.also_ingests = (flags & ALSO_INGESTS) != 0;
    request.identity.tenant_bound = (flags & TENANT_BOUND) != 0;
    request.body = fields.text();
    TRY(fields.end());
    return out;
}

std::string encode_forwarded_response(const ForwardedResponse& answer) {
    const http::Response& response = answer.response;
    const std::string_view body = response.static_body.empty() ? std::string_view(response.body) : response.static_body;
    std::string out;
    out.reserve(body.size() + 1024);
    put_varint(out, VERSION);
    put_varint(out, static_cast<uint64_t>(response.status));
    put_sized(out, response.content_type);
    put_pairs(out, response.headers);
    put_pairs(out, response.trailers);
    put_varint(out, answer.ends.size());
    for (const uint64_t end : answer.ends)
        put_varint(out, end);
    put_sized(out, body);
    return out;
}

Result<ForwardedResponse> decode_forwarded_response(std::string_view bytes) {
    Fields fields(bytes);
    if (const uint64_t version = fields.number(); version != VERSION)
        return make_error(Code::corrupt, "unsupported forwarded response version {}", version);
    ForwardedResponse out;
    http::Response& response = out.response;
    const uint64_t status = fields.number();
    if (status < 100 || status > 999)
        return make_error(Code::corrupt, "invalid status {} in a forwarded response", status);
    response.status = static_cast<int>(status);
    response.content_type = fields.text();
    for (auto* pairs : {&response.headers, &response.trailers})
        fields.pairs(
            [&](std::string name, std::string value) { pairs->emplace_back(std::move(name), std::move(value)); });
    for (uint64_t left = fields.count(); left > 0; --left)
        out.ends.push_back(fields.number());
    response.body = fields.text();
    TRY(fields.end());
    return out;
}

}  // namespace belfry::cluster
