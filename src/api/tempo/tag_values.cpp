#include "api/tempo/tag_values.h"

#include "api/query_context.h"
#include "api/tempo/search.h"
#include "query/traceql/lexer.h"
#include "query/traceql/parser.h"
#include "query/traceql/print.h"

namespace belfry::tempo {
namespace {

using api::RangeNs;
using api::TraceApiParts;
using traceql::Intrinsic;
using traceql::Type;

using TagValue = std::pair<std::string_view, std::string>;  // type and text

/// Clients put only those of type `string` in quotes.
std::string_view type_of(Type type) {
    switch (type) {
        case Type::boolean: return "bool";
        case Type::integer: return "int";
        case Type::real: return "float";
        case Type::duration: return "duration";
        case Type::status:
        case Type::kind: return "keyword";
        default: return "string";
    }
}

using Counts = std::map<TagValue, uint64_t>;

/// Returns the bytes by which `counts` has grown.
uint64_t count(const traceql::Value& value, Counts& counts) {
    if (value.type == Type::nil || value.type == Type::other) return 0;
    if (value.type == Type::list) {
        uint64_t bytes = 0;
        for (const traceql::Value& element : *value.elements)
            bytes += count(element, counts);
        return bytes;
    }
    std::string text;
    append_plain(text, value);
    const uint64_t bytes = text.size() + sizeof(Counts::value_type);
    return !text.empty() && ++counts[{type_of(value.type), std::move(text)}] == 1 ? bytes : 0;
}

/// Of the spans that meet the conditions.
Result<Counts> found_values(const TraceApiParts& parts,
                            const http::Request& request,
                            const traceql::Field& field,
                            const std::string& conditions) {
    const std::string is_there = fmt::format("({}) != nil", print(field));
    const std::string query = "{ " + (conditions.empty() ? is_there : conditions + " && " + is_there) + " }";
    const RangeNs range = TRY(range_of(request));
    Counts out;
    const std::string nothing;
    constexpr uint64_t COPIES = 3;  // for counting, for sorting and in the response
    query::Context context = api::query_context(request, parts.limits, parts.clock);
    Status charged;
    TRY(newest_traces(parts, request, {query, range, LOOKED_AT_MAX}, nothing,
                      [&](const traceql::Match& match, const traceql::Query&) {
                          for (const traceql::SetOfSpans& set : match.sets)
                              for (const uint32_t span : set.spans)
                                  if (charged.ok())
                                      charged =
                                          context.charge_memory(COPIES * count(match.trace.evaluate(field, span), out));
                      }));
    TRY(std::move(charged));
    return out;
}

/// The words that a status or a kind may be, none of them counted.
Counts words_of(Intrinsic intrinsic) {
    Counts out;
    for (int64_t number = 0;; ++number) {
        const bool status = intrinsic == Intrinsic::status;
        if (number >
            (status ? static_cast<int64_t>(model::SpanStatus::error) : static_cast<int64_t>(model::SpanKind::consumer)))
            return out;
        count({.type = status ? Type::status : Type::kind, .integer = number}, out);
    }
}

/// What the store knows without reading spans.
Result<Counts> known_values(const TraceApiParts& parts, const http::Request& request, bool names) {
    const RangeNs range = TRY(range_of(request));
    query::Context context = api::query_context(request, parts.limits, parts.clock);
    Counts out;
    for (const auto& service : TRY(parts.source.services(context, range.from_ns, range.to_ns))) {
        if (!names) {
            out[{"string", service.name}] = service.spans;
            continue;
        }
        for (const auto& seen : TRY(parts.source.operations(context, service.name, range.from_ns, range.to_ns)))
            out[{"string", seen.name}] += seen.spans;
    }
    return out;
}

Result<std::vector<TagValue>> values_of(const TraceApiParts& parts, const http::Request& request) {
    const std::string& tag = request.path_params.at("tag");
    auto parsed = traceql::parse_field(tag);  // the first form has attributes without a scope
    const traceql::FieldPtr field = parsed ? std::move(*parsed) : TRY(traceql::parse_field("." + tag));
    const std::string conditions = usable_conditions(request.param("q").value_or(""));
    const bool attribute = field->kind == traceql::Field::Kind::attribute;
    const bool services = attribute && field->text == "service.name" && !field->of_parent;
    const bool names = !attribute && field->intrinsic == Intrinsic::name;
    const bool words = !attribute && (field->intrinsic == Intrinsic::status || field->intrinsic == Intrinsic::kind);
    Counts counts;
    if (!conditions.empty() || !(services || names || words))
        counts = TRY(found_values(parts, request, *field, conditions));
    else
        counts = words ? words_of(field->intrinsic) : TRY(known_values(parts, request, names));
    std::vector<std::pair<TagValue, uint64_t>> sorted(counts.begin(), counts.end());
    std::stable_sort(sorted.begin(), sorted.end(), [](const auto& a, const auto& b) { return a.second > b.second; });
    const size_t limit = TRY(api::limit_up_to(request, sorted.size(), SIZE_MAX));
    std::vector<TagValue> out;
    for (size_t i = 0; i < std::min(limit, sorted.size()); ++i)
        out.push_back(std::move(sorted[i].first));
    return out;
}

}  // namespace

std::string usable_conditions(std::string_view query) {
    using traceql::TokenKind;
    traceql::Lexer lexer(query);
    traceql::Token token = lexer.next();
    if (token.kind != TokenKind::left_brace) return {};
    const size_t begin = token.at.to;
    size_t from = begin;
    int depth = 0;
    std::string out;
    const auto right = [](std::string_view part) {
        return part.find_first_not_of(" \t\n") != std::string_view::npos && traceql::parse(fmt::format("{{{}}}", part));
    };
    for (;;) {
        token = lexer.next();
        depth += token.kind == TokenKind::left_paren ? 1 : token.kind == TokenKind::right_paren ? -1 : 0;
        const bool last =
            token.kind == TokenKind::right_brace || token.kind == TokenKind::end || token.kind == TokenKind::error;
        const std::string_view all = query.substr(begin, token.at.from - begin);
        if (last && right(all)) return fmt::format("({})", all);
        if (last || (token.kind == TokenKind::op && token.op == traceql::Op::both && depth == 0)) {
            const std::string_view part = query.substr(from, token.at.from - from);
            if (right(part)) out += fmt::format("{}({})", out.empty() ? "" : " && ", part);
            from = token.at.to;
        }
        if (last) return out;
    }
}

Result<http::Response> tag_values(const TraceApiParts& parts, const http::Request& request) {
    JsonWriter json;
    json.begin_object().key("tagValues").begin_array();
    for (const TagValue& value : TRY(values_of(parts, request)))
        json.string(value.second);
    json.end_array().end_object();
    return http::json_response(json.take());
}

Result<http::Response> typed_tag_values(const TraceApiParts& parts, const http::Request& request) {
    JsonWriter json;
    json.begin_object().key("tagValues").begin_array();
    for (const TagValue& value : TRY(values_of(parts, request)))
        json.begin_object().field("type", value.first).field("value", value.second).end_object();
    json.end_array().end_object();
    return http::json_response(json.take());
}

}  // namespace belfry::tempo
