#include "api/jaeger/filter.h"

#include "base/number.h"
#include "query/literal.h"

namespace belfry::jaeger {
namespace {

using Text = Result<std::string>;

enum class Kind : uint8_t { text, duration, word, any };  // of what is compared
struct Reference {
    std::string name;  // in TraceQL
    Kind kind = Kind::any;
};
struct Field {
    std::string_view level;
    std::string_view name;
    std::string_view traceql;
    Kind kind;
};
constexpr Field FIELDS[] = {
    {"span", "traceID", "trace:id", Kind::text},
    {"span", "spanID", "span:id", Kind::text},
    {"span", "parentSpanID", "span:parentID", Kind::text},
    {"span", "name", "name", Kind::text},
    {"span", "kind", "kind", Kind::word},
    {"span", "status", "status", Kind::word},
    {"span", "statusMessage", "statusMessage", Kind::text},
    {"span", "duration", "duration", Kind::duration},
    {"resource", "service", "resource.service.name", Kind::text},
    {"scope", "name", "instrumentation:name", Kind::text},
    {"scope", "version", "instrumentation:version", Kind::text},
    {"event", "name", "event:name", Kind::text},
    {"event", "timeSinceStart", "event:timeSinceStart", Kind::duration},
    {"link", "traceID", "link:traceID", Kind::text},
    {"link", "spanID", "link:spanID", Kind::text},
};
constexpr std::pair<std::string_view, std::string_view> LEVELS[] = {
    {"", "."},           {"span", "span."}, {"resource", "resource."}, {"scope", "instrumentation."},
    {"event", "event."}, {"link", "link."}};
struct Comparison {
    std::string_view op;
    std::string_view traceql;
    std::string_view swapped;  // when the constant stands on the left
};
constexpr Comparison COMPARISONS[] = {{"eq", "=", "="},    {"ne", "!=", "!="},  {"gt", ">", "<"},   {"lt", "<", ">"},
                                      {"gte", ">=", "<="}, {"lte", "<=", ">="}, {"regex", "=~", ""}};

std::string string_literal(std::string_view text) {
    std::string out;
    query::append_quoted(out, text);
    return out;
}

Result<Reference> reference_of(const JsonView& term) {
    const bool attribute = term.has("attr");
    const JsonView given = term.get(attribute ? "attr" : "field");
    const std::string level = given.string_or("level", "");
    const std::string name = given.string_or(attribute ? "key" : "name", "");
    if (attribute && !name.empty())
        for (const auto& [known, prefix] : LEVELS)
            if (known == level) return Reference{std::string(prefix) + string_literal(name), Kind::any};
    for (const Field& field : FIELDS)
        if (!attribute && field.level == level && field.name == name)
            return Reference{std::string(field.traceql), field.kind};
    return make_error(Code::invalid, "malformed parameter query.filter: {} is not searchable", term.dump());
}

/// A constant in the forms that it may have been stored in.
Result<std::vector<std::string>> literals_of(const std::string& value, const std::string& type, Kind kind) {
    const auto refuse = [&](std::string_view wanted) {
        return make_error(Code::invalid, "malformed parameter query.filter: {} is not a valid {}", value, wanted);
    };
    if (kind == Kind::duration) {
        const auto ns = query::parse_duration_ns(value);
        if (!ns) return refuse("duration");
        return std::vector{fmt::format("{}ns", *ns)};
    }
    if (kind == Kind::word) {
        static constexpr std::string_view WORDS[] = {"unspecified", "internal", "server", "client", "producer",
                                                     "consumer",    "unset",    "ok",     "error"};
        if (std::find(std::begin(WORDS), std::end(WORDS), value) == std::end(WORDS)) return refuse("kind or status");
        return std::vector{value};
    }
    const bool boolean = value == "true" || value == "false";
    const auto number = parse_double(value);
    const bool is_number = number && std::isfinite(*number);
    if (type == "bool" && !boolean) return refuse("bool");
    if ((type == "int" || type == "double") && !is_number) return refuse("number");
    std::vector<std::string> out;
    if (kind == Kind::text || type.empty() || type == "string") out.push_back(string_literal(value));
    if (kind == Kind::text || type == "string") return out;
    if (boolean) out.push_back(value);
    if (is_number) out.push_back(parse_int(value) ? value : format_double(*number));
    return out;
}

/// `joined` is what stands between the comparisons with each form.
Text compared(const Reference& reference,
              std::string_view op,
              const std::vector<std::string>& literals,
              std::string_view joined) {
    std::string out;
    for (const std::string& literal : literals)
        out += fmt::format("{}{} {} {}", out.empty() ? "" : joined, reference.name, op, literal);
    return "(" + out + ")";
}

Text comparison(const Comparison& found, const JsonView& args) {
    const bool swap = args.at(0).has("scalar");
    const JsonView constant = args.at(swap ? 0 : 1).get("scalar");
    const std::string_view op = swap ? found.swapped : found.traceql;
    if (args.size() != 2 || !constant.has("value") || op.empty())
        return make_error(Code::invalid, "malformed parameter query.filter: {} must compare a value with a constant",
                          found.op);
    const Reference reference = TRY(reference_of(args.at(swap ? 1 : 0)));
    const std::string value = constant.string_or("value", "");
    if (op == "=~") return compared(reference, op, {string_literal(value)}, "");
    const auto literals = TRY(literals_of(value, constant.string_or("type", ""), reference.kind));
    return compared(reference, op, literals, op == "!=" ? " && " : " || ");
}

Text membership(bool in, const JsonView& args) {
    const JsonView list = args.at(1).get("list");
    const JsonView values = list.get("values");
    if (args.size() != 2 || values.size() == 0)
        return make_error(Code::invalid, "malformed parameter query.filter: 'in' and 'not_in' require a list");
    const Reference reference = TRY(reference_of(args.at(0)));
    std::vector<std::string> literals;
    for (size_t i = 0; i < values.size(); ++i)
        for (std::string& literal :
             TRY(literals_of(values.at(i).as_string().value_or(""), list.string_or("type", ""), reference.kind)))
            literals.push_back(std::move(literal));
    return compared(reference, in ? "=" : "!=", literals, in ? " || " : " && ");
}

/// `some` event or link meets the call. Conditions of TraceQL ask for one event each, so only one can be asked for.
Text some(const JsonView& args) {
    const JsonView call = args.at(1).get("call");
    const std::string op = call.string_or("op", "");
    if (args.size() != 2 || !args.at(0).has("nested"))
        return make_error(Code::invalid,
                          "malformed parameter query.filter: 'some' requires events or links, and a condition");
    if (op == "and" || op == "not")
        return make_error(Code::invalid,
                          "query.filter: 'some' accepts one condition, or several joined by 'or', not {}", op);
    return condition_of(call);
}

}  // namespace

Text condition_of(const JsonView& call) {
    const std::string op = call.string_or("op", "");
    const JsonView args = call.get("args");
    if (op == "and" || op == "or" || op == "not") {
        if (args.size() == 0 || (op == "not" && args.size() != 1))
            return make_error(Code::invalid, "malformed parameter query.filter: {} needs conditions", op);
        std::string out;
        for (size_t i = 0; i < args.size(); ++i)
            out += (i == 0 ? "" : op == "and" ? " && " : " || ") + TRY(condition_of(args.at(i).get("call")));
        return fmt::format("{}({})", op == "not" ? "!" : "", out);
    }
    if (op == "exists" && args.size() == 1) return "(" + TRY(reference_of(args.at(0))).name + " != nil)";
    if (op == "some") return some(args);
    if (op == "in" || op == "not_in") return membership(op == "in", args);
    for (const Comparison& known : COMPARISONS)
        if (known.op == op) return comparison(known, args);
    return make_error(Code::invalid, "malformed parameter query.filter: unsupported operation {}",
                      op.empty() ? call.dump() : op);
}

}  // namespace belfry::jaeger
