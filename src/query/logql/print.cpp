#include "query/logql/print.h"

#include "base/number.h"
#include "query/literal.h"
#include "query/logql/names.h"

namespace belfry::logql {
namespace {

void append(std::string& out, const LabelFilter& filter);

void append_matcher(std::string& out, const model::Matcher& matcher) {
    static constexpr std::string_view OPS[] = {"=", "!=", "=~", "!~"};
    (out += matcher.name()) += OPS[static_cast<size_t>(matcher.op())];
    query::append_quoted(out, matcher.value());
}

/// `f(element)` for each, commas between them.
template <typename List, typename F>
void append_list(std::string& out, const List& list, F&& f) {
    for (size_t i = 0; i < list.size(); ++i) {
        if (i > 0) out += ", ";
        f(list[i]);
    }
}

void append_duration(std::string& out, int64_t ns) {
    if (ns < 0) out += '-';
    query::append_duration(out, ns < 0 ? -ns : ns);
}

void append_stage(std::string& out, const LineFilter& filter) {
    (out += to_string(filter.match)) += ' ';
    for (const LineFilter::Wanted& wanted : filter.any_of) {
        if (&wanted != &filter.any_of.front()) out += " or ";
        if (wanted.is_address) out += "ip(";
        query::append_quoted(out, wanted.text);
        if (wanted.is_address) out += ')';
    }
}

void append_stage(std::string& out, const FieldParser& parser) {
    (out += "| ") += to_string(parser.format);
    if (parser.strict) out += " --strict";
    if (parser.keep_empty) out += " --keep-empty";
    if (!parser.expression.empty()) query::append_quoted(out += ' ', parser.expression);
    if (!parser.only.empty()) out += ' ';
    append_list(out, parser.only, [&](const FieldParser::Extraction& one) {
        (out += one.label) += '=';
        query::append_quoted(out, one.from);
    });
}

void append_stage(std::string& out, const LabelFilterPtr& filter) {
    append(out += "| ", *filter);
}
void append_stage(std::string& out, const LineFormat& format) {
    query::append_quoted(out += "| line_format ", format.source);
}
void append_stage(std::string& out, const LabelFormat& format) {
    out += "| label_format ";
    append_list(out, format.labels, [&](const LabelFormat::One& one) {
        (out += one.label) += '=';
        if (one.is_template)
            query::append_quoted(out, one.from);
        else
            out += one.from;
    });
}
void append_stage(std::string& out, const Decolorize& /*stage*/) {
    out += "| decolorize";
}
void append_stage(std::string& out, const LabelChoice& choice) {
    out += choice.keep ? "| keep " : "| drop ";
    append_list(out, choice.labels, [&](const LabelChoice::One& one) {
        if (one.matcher)
            append_matcher(out, *one.matcher);
        else
            out += one.label;
    });
}

void append(std::string& out, const LabelFilter& filter) {
    if (filter.kind == LabelFilter::Kind::text) return append_matcher(out, *filter.matcher);
    if (filter.left) {
        append(out += '(', *filter.left);
        out += filter.kind == LabelFilter::Kind::both ? " and " : " or ";
        append(out, *filter.right);
        out += ')';
        return;
    }
    out += filter.label;
    if (filter.kind == LabelFilter::Kind::address) {
        query::append_quoted(out += filter.comparison == Comparison::equal ? "=ip(" : "!=ip(", filter.address);
        out += ')';
        return;
    }
    (out += ' ') += to_string(filter.comparison);
    out += ' ';
    if (filter.kind == LabelFilter::Kind::number)
        append_double(out, filter.number);
    else if (filter.kind == LabelFilter::Kind::duration)
        append_duration(out, filter.integer);
    else
        (out += std::to_string(filter.integer)) += 'B';
}

void append(std::string& out, const std::vector<Stage>& stages) {
    for (const Stage& stage : stages)
        std::visit([&](const auto& one) { append_stage(out += ' ', one); }, stage);
}

void append(std::string& out, const query::GroupBy& by) {
    out += by.without ? " without (" : " by (";
    append_list(out, by.labels, [&](const std::string& label) { out += label; });
    out += ')';
}

void append(std::string& out, const RangeAggregation& range) {
    (out += to_string(range.function)) += '(';
    if (range.parameter) {
        append_double(out, *range.parameter);
        out += ", ";
    }
    out += print(range.lines.streams);
    append(out, range.lines.stages);
    if (range.unwrap) {
        out += " | unwrap ";
        const std::string_view conversion = to_string(range.unwrap->conversion);
        if (!conversion.empty()) (out += conversion) += '(';
        out += range.unwrap->label;
        if (!conversion.empty()) out += ')';
        append(out, range.unwrap->filters);
    }
    constexpr int64_t MS_NS = 1'000'000;
    append_duration(out += " [", range.range_ms * MS_NS);
    out += ']';
    if (range.offset_ms != 0) append_duration(out += " offset ", range.offset_ms * MS_NS);
    out += ')';
    if (range.by) append(out, *range.by);
}

void append(std::string& out, const Series& series);

void append_aggregation(std::string& out, const Series& series) {
    out += to_string(series.function);
    if (series.by) append(out, *series.by);
    out += series.by ? " (" : "(";
    if (series.count != 0) (out += std::to_string(series.count)) += ", ";
    append(out, *series.left);
    out += ')';
}

void append_binary(std::string& out, const Series& series) {
    const query::VectorMatching& matching = series.matching;
    const auto labels = [&](const std::vector<std::string>& names) {
        out += " (";
        append_list(out, names, [&](const std::string& name) { out += name; });
        out += ')';
    };
    append(out += '(', *series.left);
    (out += ' ') += query::to_string(series.operation.op);
    if (series.operation.return_bool) out += " bool";
    if (matching.on || !matching.labels.empty() || matching.cardinality == query::Cardinality::many_to_one ||
        matching.cardinality == query::Cardinality::one_to_many) {
        out += matching.on ? " on" : " ignoring";
        labels(matching.labels);
    }
    if (matching.cardinality == query::Cardinality::many_to_one) out += " group_left";
    if (matching.cardinality == query::Cardinality::one_to_many) out += " group_right";
    if (!matching.include.empty()) labels(matching.include);
    append(out += ' ', *series.right);
    out += ')';
}

void append(std::string& out, const Series& series) {
    switch (series.kind) {
        case Series::Kind::number: append_double(out, series.number); return;
        case Series::Kind::vector:
            append_double(out += "vector(", series.number);
            out += ')';
            return;
        case Series::Kind::range: append(out, *series.range); return;
        case Series::Kind::aggregation: append_aggregation(out, series); return;
        case Series::Kind::binary: append_binary(out, series); return;
        case Series::Kind::label_replace: break;
    }
    append(out += "label_replace(", *series.left);
    for (const std::string& text : series.replacement)
        query::append_quoted(out += ", ", text);
    out += ')';
}

}  // namespace

std::string print(const model::Matchers& streams) {
    std::string out = "{";
    append_list(out, streams, [&](const model::Matcher& matcher) { append_matcher(out, matcher); });
    return out += '}';
}

std::string print(const LineQuery& lines) {
    std::string out = print(lines.streams);
    append(out, lines.stages);
    return out;
}

std::string print(const RangeAggregation& range) {
    std::string out;
    append(out, range);
    return out;
}

std::string print(const Query& query) {
    if (const LineQuery* lines = query.lines()) return print(*lines);
    std::string out;
    append(out, *query.series());
    return out;
}

}  // namespace belfry::logql
