#include "api/belfry/traces/trace_list.h"

#include "api/query_context.h"
#include "base/json.h"
#include "model/span_text.h"
#include "query/traceql/parser.h"
#include "query/traceql/print.h"
#include "query/traceql/search.h"

namespace belfry::api {
namespace {

using model::hex_of;
using traceql::Match;
using traceql::Type;
using traceql::Value;

constexpr size_t LIMIT_DEFAULT = 20;
constexpr size_t LIMIT_MAX = 1'000;
constexpr size_t MATCHED_MAX = 10;  // spans that a row of the list shows; `matched_spans` counts all

void write_value(JsonWriter& json, const Value& value) {
    switch (value.type) {
        case Type::boolean: json.boolean(value.is_true()); return;
        case Type::integer: json.integer(value.integer); return;
        case Type::real: json.number(value.real); return;
        case Type::nil:
        case Type::other: json.null(); return;
        case Type::list: break;
        default: {
            std::string text;
            append_plain(text, value);
            json.string(text);
            return;
        }
    }
    json.begin_array();
    for (const Value& element : *value.elements)
        write_value(json, element);
    json.end_array();
}

enum class Sort : uint8_t { newest, oldest, duration, spans, errors };

Result<Sort> sort_param(const http::Request& request) {
    static constexpr std::string_view NAMES[] = {"newest", "oldest", "duration", "spans", "errors"};
    const std::string text = request.param("sort").value_or("newest");
    for (size_t i = 0; i < std::size(NAMES); ++i)
        if (text == NAMES[i]) return static_cast<Sort>(i);
    return make_error(Code::invalid, "sort must be newest, oldest, duration, spans or errors, not {}", text);
}

struct ServiceCount {
    std::string_view name;
    uint64_t spans = 0;
    uint64_t errors = 0;
    int64_t from_ns = INT64_MAX;  // from its first span's start to its last one's end
    int64_t to_ns = INT64_MIN;
};

/// The busiest first.
std::vector<ServiceCount> services_of(const model::SpanBatch& trace) {
    std::vector<ServiceCount> out;
    std::map<std::string_view, size_t> places;
    for (const model::Span& span : trace.spans) {
        const std::string_view name = service_of(trace, span);
        const auto [place, fresh] = places.try_emplace(name, out.size());
        if (fresh) out.push_back({.name = name});
        ServiceCount& count = out[place->second];
        ++count.spans;
        if (span.status == model::SpanStatus::error) ++count.errors;
        count.from_ns = std::min(count.from_ns, span.start_ns);
        count.to_ns = std::max(count.to_ns, span.start_ns + duration_ns_of(span));
    }
    std::stable_sort(out.begin(), out.end(),
                     [](const ServiceCount& a, const ServiceCount& b) { return a.spans > b.spans; });
    return out;
}

traceql::SpanSet matched_spans(const Match& match) {
    traceql::SpanSet out;
    for (const traceql::SetOfSpans& set : match.sets)
        out = traceql::unite(out, set.spans);
    return out;
}

uint64_t errors_of(const model::SpanBatch& trace) {
    return static_cast<uint64_t>(std::count_if(trace.spans.begin(), trace.spans.end(), [](const model::Span& span) {
        return span.status == model::SpanStatus::error;
    }));
}

/// Into an open object.
void write_matched(JsonWriter& json,
                   const Match& match,
                   uint32_t index,
                   const std::vector<const traceql::Field*>& shown) {
    const model::SpanBatch& trace = match.trace.batch();
    const model::Span& span = trace.spans[index];
    json.field("id", hex_of(span.span_id))
        .field("service", service_of(trace, span))
        .field("name", span.name)
        .field("start_ms", ms_of(span.start_ns))
        .field("duration_ms", ms_of(duration_ns_of(span)))
        .key("attributes")
        .begin_array();
    for (const traceql::Field* field : shown) {
        const Value value = match.trace.evaluate(*field, index);
        if (value.type == Type::nil) continue;
        const bool attribute = field->kind == traceql::Field::Kind::attribute;
        json.begin_array().string(attribute ? field->text : traceql::print(*field));
        write_value(json, value);
        json.end_array();
    }
    json.end_array();
}

std::string row_of(const Match& match, const std::vector<const traceql::Field*>& shown) {
    const model::SpanBatch& trace = match.trace.batch();
    const model::Span& root = trace.spans[match.trace.root()];
    JsonWriter json;
    json.begin_object()
        .field("id", hex_of(root.trace_id))
        .field("service", service_of(trace, root))
        .field("name", root.name)
        .field("start_ms", ms_of(match.trace.start_ns()))
        .field("duration_ms", ms_of(match.trace.duration_ns()))
        .field("spans", trace.spans.size())
        .field("errors", errors_of(trace))
        .key("services")
        .begin_array();
    for (const ServiceCount& service : services_of(trace))
        json.begin_object()
            .field("name", service.name)
            .field("spans", service.spans)
            .field("errors", service.errors)
            .field("after_ms", ms_of(service.from_ns - match.trace.start_ns()))
            .field("lasted_ms", ms_of(service.to_ns - service.from_ns))
            .end_object();
    json.end_array().key("matched").begin_array();
    const traceql::SpanSet matched = matched_spans(match);
    for (size_t i = 0; i < std::min(matched.size(), MATCHED_MAX); ++i) {
        json.begin_object();
        write_matched(json, match, matched[i], shown);
        json.end_object();
    }
    json.end_array().field("matched_spans", matched.size()).end_object();
    return json.take();
}

std::string span_row_of(const Match& match, uint32_t index, const std::vector<const traceql::Field*>& shown) {
    const model::SpanBatch& trace = match.trace.batch();
    const model::Span& span = trace.spans[index];
    const model::Span& root = trace.spans[match.trace.root()];
    JsonWriter json;
    json.begin_object()
        .field("trace", hex_of(span.trace_id))
        .field("root_service", service_of(trace, root))
        .field("root_name", root.name)
        .field("kind", word_for(span.kind))
        .field("status", word_for(span.status));
    write_matched(json, match, index, shown);
    json.end_object();
    return json.take();
}

/// The rows of the highest rank, in order; of equal ones those that came first.
class BestRows {
  public:
    explicit BestRows(size_t limit) : limit_(limit) {}

    void add(int64_t rank, const std::function<std::string()>& write) {
        const bool full = rows_.size() == limit_;
        ++count_;
        if (full && rows_.back().rank >= rank) return;
        const auto place = std::upper_bound(rows_.begin(), rows_.end(), rank,
                                            [](int64_t wanted, const Row& row) { return wanted > row.rank; });
        rows_.insert(place, {rank, write()});
        if (full) rows_.pop_back();
    }
    /// Whether there are more than the limit.
    [[nodiscard]] bool more() const { return count_ > limit_; }
    /// `total` when all were looked at; who asks for the newest alone need not know how many there are.
    [[nodiscard]] http::Response answer(std::string_view key, bool all_counted) const {
        JsonWriter json;
        json.begin_object().key(key).begin_array();
        for (const Row& row : rows_)
            json.raw(row.json);
        json.end_array().field("more", more());
        if (all_counted || !more()) json.field("total", count_);
        json.end_object();
        return http::json_response(json.take());
    }

  private:
    struct Row {
        int64_t rank = 0;
        std::string json;
    };
    const size_t limit_;
    std::vector<Row> rows_;
    uint64_t count_ = 0;
};

int64_t rank_of(const Match& match, Sort sort) {
    switch (sort) {
        case Sort::newest: return 0;  // they come in this order
        case Sort::oldest: return -match.trace.start_ns();
        case Sort::duration: return match.trace.duration_ns();
        case Sort::spans: return match.trace.spans_count();
        case Sort::errors: break;
    }
    return static_cast<int64_t>(errors_of(match.trace.batch()));
}

/// Calls `use` with each match until it returns false.
using Use = std::function<bool(const Match& match, const std::vector<const traceql::Field*>& shown)>;
Status search(const TraceApiParts& parts, const http::Request& request, const Use& use) {
    const std::string text = request.param("q").value_or("");
    const traceql::Query query = TRY(traceql::parse(text.empty() ? "{}" : text));
    const RangeNs range = TRY(range_ns_params(request));
    query::Context context = query_context(request, parts.limits, parts.clock);
    const auto shown = shown_fields(query);
    return traceql::search(parts.source, query, {range.from_ns, range.to_ns, traceql::only_services()}, context,
                           [&](const Match& match) { return use(match, shown); });
}

}  // namespace

Result<http::Response> list_traces(const TraceApiParts& parts, const http::Request& request) {
    const Sort sort = TRY(sort_param(request));
    BestRows best(TRY(limit_up_to(request, LIMIT_DEFAULT, LIMIT_MAX)));
    TRY(search(parts, request, [&](const Match& match, const auto& shown) {
        best.add(rank_of(match, sort), [&] { return row_of(match, shown); });
        return sort != Sort::newest || !best.more();
    }));
    return best.answer("traces", sort != Sort::newest);
}

Result<http::Response> list_spans(const TraceApiParts& parts, const http::Request& request) {
    const Sort sort = TRY(sort_param(request));
    if (sort == Sort::spans || sort == Sort::errors)
        return make_error(Code::invalid, "spans can only be sorted by newest, oldest or duration");
    BestRows best(TRY(limit_up_to(request, LIMIT_DEFAULT, LIMIT_MAX)));
    TRY(search(parts, request, [&](const Match& match, const auto& shown) {
        const std::vector<model::Span>& spans = match.trace.batch().spans;
        for (const uint32_t index : matched_spans(match))
            best.add(sort == Sort::newest   ? 0
                     : sort == Sort::oldest ? -spans[index].start_ns
                                            : duration_ns_of(spans[index]),
                     [&] { return span_row_of(match, index, shown); });
        return sort != Sort::newest || !best.more();
    }));
    return best.answer("spans", sort != Sort::newest);
}

}  // namespace belfry::api
