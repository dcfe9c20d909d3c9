#include "api/haystack/search_filter.h"

#include "api/span_filter.h"
#include "base/ascii.h"
#include "base/json.h"
#include "base/number.h"
#include "codec/protobuf.h"
#include "query/literal.h"

namespace belfry::haystack {
namespace {

using codec::ProtoReader;

constexpr int DEPTH_MAX = 8;
constexpr std::string_view OPERATORS[] = {"=", ">", "<", "!="};

Field read_field(std::string_view message, bool& ok) {
    Field out;
    ProtoReader reader(message);
    while (reader.next()) {
        if (reader.field() == 1) out.name = reader.bytes();
        if (reader.field() == 2) out.value = reader.bytes();
        if (reader.field() != 3) continue;
        const uint64_t comparison = reader.uint64();
        ok &= comparison < std::size(OPERATORS);
        if (comparison < std::size(OPERATORS)) out.comparison = static_cast<Comparison>(comparison);
    }
    ok &= reader.ok();
    return out;
}

void join(std::string& to, std::string_view with, std::string_view more) {
    if (more.empty()) return;
    if (!to.empty()) to += with;
    to += more;
}

/// `same_span`: what one span must meet, else a search of whole traces. "" asks for nothing.
Result<std::string> read_tree(std::string_view message, bool same_span, int depth, const KnownNames& known, bool& ok) {
    std::string_view with = " && ";
    std::vector<std::string_view> operands;
    ProtoReader reader(message);
    while (reader.next()) {
        if (reader.field() == 1 && reader.uint64() == 1) with = " || ";
        if (reader.field() == 2) operands.push_back(reader.bytes());
        if (reader.field() == 3) same_span |= reader.boolean();
    }
    ok &= reader.ok() && depth < DEPTH_MAX;
    std::string out;
    for (const std::string_view operand : operands) {
        if (!ok) return std::string();
        ProtoReader one(operand);
        while (one.next()) {
            std::string condition;
            if (one.field() == 1) condition = TRY(condition_of(read_field(one.bytes(), ok), known));
            if (one.field() == 2) condition = TRY(read_tree(one.bytes(), true, depth + 1, known, ok));
            if (condition.empty()) continue;
            join(out, with, same_span ? "(" + condition + ")" : "{ " + condition + " }");
        }
        ok &= one.ok();
    }
    return same_span && depth == 0 && !out.empty() ? "{ " + out + " }" : out;
}

bool is(std::string_view name, std::string_view wanted) {
    return equals_ignoring_case(name, wanted);
}

}  // namespace

Result<std::string> condition_of(const Field& field, const KnownNames& known) {
    if (field.value.empty()) return std::string();
    const std::string_view comparison = OPERATORS[static_cast<size_t>(field.comparison)];
    std::string quoted;
    query::append_quoted(quoted, field.value);
    const auto of_name = [&](std::string_view name, const LazyNames& seen) -> Result<std::string> {
        if (!seen.names) seen.names = TRY(seen.read());
        const std::string is_equal = api::is_one_of(name, api::spellings(*seen.names, field.value));
        if (field.comparison == Comparison::equal) return is_equal;
        return field.comparison == Comparison::not_equal ? "!" + is_equal
                                                         : fmt::format("{} {} {}", name, comparison, quoted);
    };
    if (is(field.name, "serviceName")) return of_name("resource.service.name", known.services);
    if (is(field.name, "operationName")) return of_name("name", known.operations);
    if (is(field.name, "duration"))
        if (const auto us = parse_uint(field.value)) return fmt::format("duration {} {}us", comparison, *us);
    const std::string braced = api::SpanFilter().attribute(field.name, field.value).query();
    std::string equal = braced.substr(2, braced.size() - 4);
    if (field.comparison == Comparison::equal) return equal;
    if (field.comparison == Comparison::not_equal) return fmt::format("!({})", equal);
    std::string name;
    query::append_quoted(name, field.name);
    const auto number = parse_double(field.value);
    return fmt::format(".{} {} {}", name, comparison,
                       number && std::isfinite(*number) ? format_double(*number) : quoted);
}

Result<Search> read_search(std::string_view message, const KnownNames& known) {
    Search out;
    std::string fields;  // of older clients: of one span
    std::string tree;
    bool ok = true;
    ProtoReader reader(message);
    while (reader.next()) {
        switch (reader.field()) {
            case 1: join(fields, " && ", TRY(condition_of(read_field(reader.bytes(), ok), known))); break;
            case 2: out.from_us = reader.int64(); break;
            case 3: out.to_us = reader.int64(); break;
            case 4: out.number = reader.int64(); break;
            case 5: tree = TRY(read_tree(reader.bytes(), false, 0, known, ok)); break;
            default: break;
        }
    }
    if (!ok || !reader.ok()) return make_error(Code::invalid, "malformed Haystack search request");
    if (!tree.empty())
        out.query = tree;
    else if (!fields.empty())
        out.query = "{ " + fields + " }";
    out.query = TRY(api::validated_query(std::move(out.query)));
    return out;
}

namespace {

/// ">1000" has its operator at its begin.
Field field_of(std::string name, std::string_view value) {
    Field out{.name = std::move(name), .value = std::string(value)};
    if (value.starts_with('>') || value.starts_with('<')) {
        out.comparison = value[0] == '>' ? Comparison::greater : Comparison::less;
        out.value.erase(0, 1);
    }
    return out;
}

/// A JSON list of texts, each a JSON object of fields that one span meets.
Status add_span_filters(std::string_view text, const KnownNames& known, std::string& to) {
    const auto list = JsonView::parse(text);
    if (!list || !list->is_array()) return make_error(Code::invalid, "spanLevelFilters must be a JSON list of strings");
    for (size_t i = 0; i < list->size(); ++i) {
        const auto filter = JsonView::parse(list->at(i).as_string().value_or(""));
        if (!filter || !filter->is_object())
            return make_error(Code::invalid, "each string in spanLevelFilters must be a JSON object");
        std::string conditions;
        for (const std::string& name : filter->keys()) {
            const JsonView value = filter->get(name);
            const auto string = value.as_string();
            join(conditions, " && ", TRY(condition_of(field_of(name, string ? *string : value.dump()), known)));
        }
        if (!conditions.empty()) join(to, " && ", "{ " + conditions + " }");
    }
    return {};
}

}  // namespace

Result<Search> read_search(const http::Params& query,
                           std::string_view name_of_number,
                           int64_t fallback,
                           const KnownNames& known) {
    static constexpr std::string_view RESERVED[] = {"startTime", "endTime", "limit", "granularity", "traceId"};
    Search out;
    out.number = fallback;
    std::string filters;
    for (const auto& [name, value] : query.items()) {
        if (name == "spanLevelFilters") {
            if (!value.empty()) TRY(add_span_filters(value, known, filters));
            continue;
        }
        if (std::find(std::begin(RESERVED), std::end(RESERVED), name) == std::end(RESERVED)) {
            if (const std::string one = TRY(condition_of(field_of(name, value), known)); !one.empty())
                join(filters, " && ", "{ " + one + " }");
            continue;
        }
        int64_t* const to = name == "startTime"      ? &out.from_us
                            : name == "endTime"      ? &out.to_us
                            : name == name_of_number ? &out.number
                                                     : nullptr;
        if (to == nullptr || value.empty()) continue;
        const auto number = parse_int(value);
        if (!number) return make_error(Code::invalid, "{} must be an integer, not {}", name, value);
        *to = *number;
    }
    if (!filters.empty()) out.query = TRY(api::validated_query(std::move(filters)));
    return out;
}

}  // namespace belfry::haystack
