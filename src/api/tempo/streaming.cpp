#include "api/tempo/streaming.h"

#include "api/query_context.h"
#include "api/tempo/messages.h"
#include "codec/protobuf.h"
#include "http/grpc.h"
#include "query/literal.h"

namespace belfry::tempo {
namespace {

using api::TraceApiParts;
using codec::ProtoReader;

constexpr http::GrpcLimits LIMITS{.message_bytes_max = 1 << 20, .ratio_max = 1'000, .body_bytes_max = 1 << 20};

/// A field of a request and the parameter of HTTP that says the same.
struct Field {
    enum class Type : uint8_t { text, number, ms, ns, tag };
    uint32_t number = 0;
    std::string_view param;
    Type type = Type::text;
};

/// An entry of the map `Tags` as `a="b"`.
std::string tag_of(std::string_view entry) {
    ProtoReader fields(entry);
    std::string key;
    std::string value;
    while (fields.next()) {
        if (fields.field() == 1) key = fields.bytes();
        if (fields.field() == 2) value = fields.bytes();
    }
    std::string out = key + "=";
    query::append_quoted(out, value);
    return out;
}

/// What is zero or empty counts as missing, as proto3 has it.
Status read(std::string_view message, std::span<const Field> known, http::Request& out) {
    ProtoReader fields(message);
    std::string tags;
    while (fields.next()) {
        const auto field =
            std::find_if(known.begin(), known.end(), [&](const Field& f) { return f.number == fields.field(); });
        if (field == known.end()) continue;
        std::string text;
        switch (field->type) {
            case Field::Type::text: text = fields.bytes(); break;
            case Field::Type::tag: tags += (tags.empty() ? "" : " ") + tag_of(fields.bytes()); break;
            case Field::Type::number:
                if (fields.uint64() != 0) text = std::to_string(fields.uint64());
                break;
            case Field::Type::ms:
                if (fields.uint64() != 0) text = fmt::format("{}ms", fields.uint64());
                break;
            case Field::Type::ns:
                if (fields.uint64() != 0)
                    text = fmt::format("{}ms", std::max<uint64_t>(fields.uint64() / 1'000'000, 1));
                break;
        }
        if (text.empty()) continue;
        if (field->param == "tag")
            out.path_params.insert_or_assign("tag", std::move(text));
        else
            out.query.add(std::string(field->param), std::move(text));
    }
    if (!fields.ok()) return make_error(Code::invalid, "malformed message");
    if (!tags.empty()) out.query.add("tags", std::move(tags));
    return {};
}

using Type = Field::Type;
constexpr Field SEARCH_REQUEST[] = {{1, "tags", Type::tag},
                                    {2, "minDuration", Type::ms},
                                    {3, "maxDuration", Type::ms},
                                    {4, "limit", Type::number},
                                    {5, "start", Type::number},
                                    {6, "end", Type::number},
                                    {8, "q"},
                                    {9, "spss", Type::number}};
constexpr Field TAGS_REQUEST[] = {{1, "scope"}, {2, "q"}, {3, "start", Type::number}, {4, "end", Type::number}};
constexpr Field VALUES_REQUEST[] = {
    {1, "tag"}, {2, "q"}, {4, "start", Type::number}, {5, "end", Type::number}, {6, "limit", Type::number}};
constexpr Field RANGE_REQUEST[] = {{1, "q"},
                                   {2, "start", Type::number},
                                   {3, "end", Type::number},
                                   {4, "step", Type::ns},
                                   {16, "exemplars", Type::number}};
constexpr Field INSTANT_REQUEST[] = {{1, "q"}, {2, "start", Type::number}, {3, "end", Type::number}};

struct Method {
    std::string_view name;
    std::span<const Field> request;
    const Answer& answer;
};
constexpr Method METHODS[] = {
    {"Search", SEARCH_REQUEST, SEARCH},
    {"SearchTags", TAGS_REQUEST, TAGS},
    {"SearchTagsV2", TAGS_REQUEST, SCOPED_TAGS},
    {"SearchTagValues", VALUES_REQUEST, TAG_VALUES},
    {"SearchTagValuesV2", VALUES_REQUEST, TYPED_TAG_VALUES},
    {"MetricsQueryRange", RANGE_REQUEST, QUERY_RANGE},
    {"MetricsQueryInstant", INSTANT_REQUEST, QUERY_INSTANT},
};

Result<http::GrpcReply> call(const Method& method,
                             const TraceApiParts& parts,
                             const http::Request& request,
                             std::string_view message) {
    http::Request asked = api::subrequest_of(request);
    TRY(read(message, method.request, asked));
    if (method.request[0].param == "tag" && !asked.path_params.contains("tag"))
        return make_error(Code::invalid, "tagName is missing");
    http::GrpcReply out;
    out.body = TRY(encoded(method.answer, parts, asked));
    return out;
}

}  // namespace

void add_streaming_querier(http::Router& router, const TraceApiParts& parts) {
    for (const Method& method : METHODS)
        add_grpc_method(
            router, fmt::format("/tempopb.StreamingQuerier/{}", method.name), http::Access::read,
            [parts, &method](const http::Request& request, std::string_view message) {
                auto reply = call(method, parts, request, message);
                return reply ? std::move(*reply)
                             : http::GrpcReply::refuse(http::grpc_code(reply.error()), reply.error().message);
            },
            LIMITS);
}

}  // namespace belfry::tempo
