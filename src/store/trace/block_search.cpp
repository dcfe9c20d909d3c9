// Which traces and spans of a block may meet conditions.
#include "base/hash.h"
#include "store/trace/block_reader.h"

namespace belfry::store {

using model::SpanField;
using model::SpanOperator;
using model::ValueKind;

namespace {

/// Evaluates a condition on the values of a column, once for each distinct string.
class ColumnCondition {
  public:
    /// All arguments outlive this.
    ColumnCondition(const model::SpanCondition& condition,
                    ValueKind kind,
                    std::span<const uint64_t> values,
                    const std::vector<std::string_view>& texts)
        : condition_(condition), kind_(kind), texts_(texts) {
        if (!is_text(kind) || values.empty()) return;
        const auto [least, greatest] = std::ranges::minmax(values);
        least_ = least;
        for (uint64_t text = least; text <= greatest; ++text)
            decided_.push_back(evaluate(text) ? 1 : 0);
    }

    [[nodiscard]] bool accepts(uint64_t word) const {
        return decided_.empty() ? evaluate(word) : decided_[word - least_] != 0;
    }

  private:
    [[nodiscard]] bool evaluate(uint64_t word) const {
        if (kind_ == ValueKind::text && condition_.accepts_text) return condition_.accepts_text(texts_[word]);
        if (kind_ == ValueKind::text && condition_.op == SpanOperator::equal && condition_.value.kind == kind_)
            return texts_[word] == condition_.value.text;
        return meets(value_of(kind_, word, texts_), condition_);
    }

    const model::SpanCondition& condition_;
    const ValueKind kind_;
    const std::vector<std::string_view>& texts_;
    uint64_t least_ = 0;
    std::vector<uint8_t> decided_;
};

}  // namespace

bool SpanBlockReader::may_meet(std::string_view filter, const std::vector<model::SpanCondition>& conditions) {
    return std::all_of(conditions.begin(), conditions.end(), [&](const model::SpanCondition& c) {
        const bool equals_text = c.op == SpanOperator::equal && c.value.kind == ValueKind::text;
        const auto has = [&](Owner owner, std::string_view key) {
            const auto number = static_cast<uint8_t>(owner);
            const uint64_t key_hash = hash64(key);
            // an array may hold the text
            return TokenFilter::may_have(filter, TokenFilter::token(number, key_hash, 0)) &&
                   (!equals_text || TokenFilter::may_have(filter, TokenFilter::token(number, key_hash, ARRAYS)) ||
                    TokenFilter::may_have(filter, TokenFilter::token(number, key_hash, hash64(c.value.text))));
        };
        if (c.field == SpanField::service) return has(Owner::resource, SERVICE_NAME);
        if (c.field == SpanField::name && equals_text)
            return TokenFilter::may_have(filter, TokenFilter::token(OWNER_COUNT, hash64({}), hash64(c.value.text)));
        if (c.field != SpanField::attribute) return true;
        const auto owners = owners_of(c.scope);
        return std::any_of(owners.begin(), owners.end(), [&](Owner owner) { return has(owner, c.key); });
    });
}

Status SpanBlockReader::mark_range(const model::TraceScan& scan, Marks& spans) {
    const Words begins = TRY(starts());
    const Words durations = TRY(read(Stream::span_duration, head_.counts.spans));
    for (size_t i = 0; i < spans.size(); ++i) {
        const SpanTimes span{static_cast<int64_t>(begins[i]), static_cast<int64_t>(begins[i] + durations[i])};
        spans[i] = is_in(span, scan.from_ns, scan.to_ns) ? 1 : 0;
    }
    return {};
}

Status SpanBlockReader::mark_owner(Owner owner, const Marks& rows, Marks& spans) {
    if (std::find(rows.begin(), rows.end(), 1) == rows.end()) return {};
    if (owner == Owner::span) {
        for (size_t i = 0; i < spans.size(); ++i)
            spans[i] |= rows[i];
    } else if (owner == Owner::event || owner == Owner::link) {
        const Words counts =
            TRY(read(owner == Owner::event ? Stream::span_events : Stream::span_links, head_.counts.spans));
        size_t row = 0;
        for (size_t i = 0; i < spans.size(); ++i) {
            if (counts[i] > rows.size() - row) return damaged("invalid span events or links");
            for (uint64_t k = 0; k < counts[i]; ++k)
                spans[i] |= rows[row++];
        }
    } else {
        const Words scopes = TRY(read_places(Stream::span_scope, head_.counts.spans, head_.counts.scopes));
        const Words resources = TRY(read_places(Stream::scope_resource, head_.counts.scopes, head_.counts.resources));
        for (size_t i = 0; i < spans.size(); ++i)
            spans[i] |= rows[owner == Owner::scope ? scopes[i] : resources[scopes[i]]];
    }
    return {};
}

Status SpanBlockReader::mark_attribute(Owner owner, const model::SpanCondition& condition, Marks& spans) {
    TRY(read_columns());
    Marks rows(rows_of(owner));
    std::map<uint32_t, uint64_t> counts;
    for (uint32_t number = 0; number < columns_.size(); ++number) {
        const Column& column = columns_[number];
        if (column.owner != owner || texts_[column.key] != condition.key) continue;
        std::vector<uint32_t> times(shapes_.size());  // that a shape has the column
        for (size_t shape = 0; shape < shapes_.size(); ++shape)
            times[shape] = static_cast<uint32_t>(std::count(shapes_[shape].begin(), shapes_[shape].end(), number));
        const Words shapes = TRY(shapes_of(owner));
        const bool own = column.stream >= static_cast<uint32_t>(Stream::attributes);
        const bool is_any_value = condition.op == SpanOperator::exists && !condition.accepts_text;
        if (!own || is_any_value) {  // where a shared value stands is seen when all is read
            for (size_t i = 0; i < rows.size(); ++i)
                if (times[shapes[i]] > 0) rows[i] = 1;
            continue;
        }
        if (counts.empty()) counts = TRY(value_counts(owner));
        const Words values = TRY(read_values(column, counts[column.stream]));
        const ColumnCondition test(condition, column.kind, values, texts_);
        size_t at = 0;
        for (size_t i = 0; i < rows.size(); ++i) {
            for (uint32_t k = 0; k < times[shapes[i]]; ++k, ++at)
                if (test.accepts(values[at])) rows[i] = 1;
        }
    }
    return mark_owner(owner, rows, spans);
}

Status SpanBlockReader::mark(const model::SpanCondition& condition, Marks& spans) {
    const uint64_t count = head_.counts.spans;
    model::SpanCondition c = condition;
    const auto mark_values = [&](ValueKind kind, const Words values) {
        const ColumnCondition test(c, kind, values, texts_);
        for (size_t i = 0; i < spans.size(); ++i)
            spans[i] = test.accepts(values[i]) ? 1 : 0;
    };
    switch (c.field) {
        case SpanField::attribute:
            for (const Owner owner : owners_of(c.scope))
                TRY(mark_attribute(owner, c, spans));
            return {};
        case SpanField::service: c.key = SERVICE_NAME; return mark_attribute(Owner::resource, c, spans);
        case SpanField::name: mark_values(ValueKind::text, TRY(read(Stream::span_name, count, Form::texts))); break;
        case SpanField::status_message:
            mark_values(ValueKind::text, TRY(read(Stream::span_status_message, count, Form::texts)));
            break;
        case SpanField::kind: mark_values(ValueKind::integer, TRY(read(Stream::span_kind, count))); break;
        case SpanField::status: mark_values(ValueKind::integer, TRY(read(Stream::span_status, count))); break;
        case SpanField::duration_ns: {
            const Words begins = TRY(starts());
            const Words lengths = TRY(read(Stream::span_duration, count));
            const std::span<uint64_t> durations = memory_.take<uint64_t>(count);
            for (size_t i = 0; i < count; ++i)
                durations[i] = static_cast<uint64_t>(
                    duration_ns_of({static_cast<int64_t>(begins[i]), static_cast<int64_t>(begins[i] + lengths[i])}));
            mark_values(ValueKind::integer, durations);
            break;
        }
    }
    return {};
}

Result<SpanBlockReader::Marks> SpanBlockReader::candidates(const model::TraceScan& scan) {
    const Words traces = TRY(traces_of_spans());
    TRY(take(head_.counts.traces, 1));
    Marks out(head_.counts.traces, 1);
    const auto keep = [&](const Marks& spans) {
        Marks any(out.size());
        for (size_t i = 0; i < spans.size(); ++i)
            any[traces[i]] |= spans[i];
        for (size_t i = 0; i < out.size(); ++i)
            out[i] &= any[i];
    };
    Marks spans(head_.counts.spans, 1);
    if (is_limited(scan)) {
        TRY(mark_range(scan, spans));
        keep(spans);
    }
    Marks all(spans.size(), 1);
    for (const model::SpanCondition& condition : scan.conditions) {
        spans.assign(spans.size(), 0);
        TRY(mark(condition, spans));
        if (!scan.one_span_meets_all) {
            keep(spans);
            continue;
        }
        for (size_t i = 0; i < all.size(); ++i)
            all[i] &= spans[i];
        if (std::find(all.begin(), all.end(), 1) == all.end()) break;  // the next columns need not be read
    }
    if (scan.one_span_meets_all) keep(all);
    return out;
}

Result<SpanBlockReader::Marks> SpanBlockReader::traces_with(const model::TraceId& id) {
    const std::string_view ids = TRY(read_bytes(Stream::trace_id, head_.counts.traces * id.size()));
    Marks out(head_.counts.traces);
    for (size_t i = 0; i < out.size(); ++i)
        out[i] = std::memcmp(ids.data() + i * id.size(), id.data(), id.size()) == 0 ? 1 : 0;
    return out;
}

}  // namespace belfry::store
