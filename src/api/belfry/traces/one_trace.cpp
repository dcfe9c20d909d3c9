#include "api/belfry/traces/one_trace.h"

#include "api/belfry/traces/trace_part.h"
#include "api/belfry/traces/trace_shape.h"
#include "api/otlp_json.h"
#include "api/trace_memory.h"
#include "codec/otlp_value.h"
#include "model/span_text.h"
#include "query/traceql/trace_view.h"

namespace belfry::api {
namespace {

using model::hex_of;
using traceql::TraceTree;

constexpr size_t EVENTS_DEFAULT = 500;
constexpr size_t EVENTS_MAX = 10'000;

void write_attributes(JsonWriter& json, const model::SpanBatch& trace, model::Rows rows) {
    json.key("attributes").begin_array();
    for (const model::Attribute& attribute : trace.attributes_of(rows)) {
        json.begin_array().string(attribute.key);
        codec::append_json(json, attribute.value);
        json.end_array();
    }
    json.end_array();
}

/// Into an open object.
void write_span(JsonWriter& json, const model::SpanBatch& trace, const model::Span& span) {
    const model::SpanScope& scope = trace.scopes[span.scope];
    std::string library(scope.name);
    if (!scope.version.empty()) (library += ' ') += scope.version;
    json.field("id", hex_of(span.span_id))
        .field("parent", hex_of(span.parent_id))
        .field("resource", scope.resource)
        .field("library", library)
        .field("name", span.name)
        .field("kind", word_for(span.kind))
        .field("status", word_for(span.status))
        .field("message", span.status_message)
        .field("start_ns", std::to_string(span.start_ns))
        .field("duration_ns", duration_ns_of(span));
    write_attributes(json, trace, span.attributes);
    json.key("events").begin_array();
    for (const model::SpanEvent& event : trace.events_of(span)) {
        json.begin_object().field("time_ns", std::to_string(event.time_ns)).field("name", event.name);
        write_attributes(json, trace, event.attributes);
        json.end_object();
    }
    json.end_array().key("links").begin_array();
    for (const model::SpanLink& link : trace.links_of(span)) {
        json.begin_object().field("trace", hex_of(link.trace_id)).field("span", hex_of(link.span_id));
        write_attributes(json, trace, link.attributes);
        json.end_object();
    }
    json.end_array();
}

/// Charges a text while it grows.
class Growing {
  public:
    Growing(const JsonWriter& json, query::Budget& budget) : json_(json), budget_(budget) {}
    Status charge() {
        constexpr size_t STEP_BYTES = 1 << 20;
        const size_t bytes = json_.text().size();
        if (bytes < charged_ + STEP_BYTES) return {};
        return budget_.charge_memory(bytes - std::exchange(charged_, bytes));
    }

  private:
    const JsonWriter& json_;
    query::Budget& budget_;
    size_t charged_ = 0;
};

/// What the spans that are left out add up to; into an open object.
void write_sums(JsonWriter& json, traceql::TraceView& trace) {
    const std::vector<model::Span>& spans = trace.batch().spans;
    const auto errors = std::count_if(spans.begin(), spans.end(),
                                      [](const model::Span& span) { return span.status == model::SpanStatus::error; });
    json.key("all")
        .begin_object()
        .field("spans", spans.size())
        .field("errors", errors)
        .field("start_ns", std::to_string(trace.start_ns()))
        .field("duration_ns", trace.duration_ns())
        .end_object();
}

Status write_trace(JsonWriter& json, const model::SpanBatch& trace, const TracePart& part, query::Budget& budget) {
    json.begin_object().field("id", hex_of(trace.spans[0].trace_id)).key("resources").begin_array();
    for (const model::SpanResource& resource : trace.resources) {
        json.begin_object().field("service", service_of(trace, resource));
        write_attributes(json, trace, resource.attributes);
        json.end_object();
    }
    json.end_array();
    Growing growing(json, budget);
    const auto write = [&](uint32_t index, const TraceTree* tree) {
        json.begin_object();
        if (tree != nullptr) json.field("below", (tree->right(index) - tree->left(index) - 1) / 2);
        write_span(json, trace, trace.spans[index]);
        json.end_object();
        return growing.charge();
    };
    if (part.is_whole()) {
        json.key("spans").begin_array();
        for (uint32_t i = 0; i < trace.spans.size(); ++i)
            TRY(write(i, nullptr));
    } else {
        traceql::TraceView view(trace);
        const std::vector<uint32_t> chosen = TRY(spans_of(part, trace, view.tree()));
        write_sums(json, view);
        json.key("spans").begin_array();
        for (const uint32_t i : chosen)
            TRY(write(i, &view.tree()));
    }
    json.end_array().end_object();
    return {};
}

/// Whether the texts of a span have a word, whatever its case.
class WordFinder {
  public:
    explicit WordFinder(const std::string& text) {
        std::string word;
        for (const char c : text + " ") {
            if (c != ' ')
                word.push_back(lower(c));
            else if (!word.empty())
                words_.push_back(std::exchange(word, ""));
        }
    }
    [[nodiscard]] bool is_empty() const { return words_.empty(); }

    [[nodiscard]] bool matches(const model::SpanBatch& trace, const model::Span& span) {
        text_.clear();
        for (const std::string_view part :
             {service_of(trace, span), span.name, span.status_message, word_for(span.status)})
            (text_ += part) += '\n';
        text_ += hex_of(span.span_id);
        add(trace, span.attributes);
        for (const model::SpanEvent& event : trace.events_of(span)) {
            (text_ += '\n') += event.name;
            add(trace, event.attributes);
        }
        std::transform(text_.begin(), text_.end(), text_.begin(), lower);
        return std::all_of(words_.begin(), words_.end(),
                           [&](const std::string& word) { return text_.find(word) != std::string::npos; });
    }

  private:
    static char lower(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; }
    void add(const model::SpanBatch& trace, model::Rows rows) {
        for (const model::Attribute& attribute : trace.attributes_of(rows)) {
            ((text_ += '\n') += attribute.key) += '=';
            codec::append_text(text_, attribute.value);
        }
    }
    std::vector<std::string> words_;
    std::string text_;
};

struct PlacedEvent {
    int64_t time_ns = 0;
    uint32_t span = 0;
    const model::SpanEvent* event = nullptr;
};

}  // namespace

Result<http::Response> one_trace(const TraceApiParts& parts, const http::Request& request) {
    const std::string format = request.param("format").value_or("");
    if (!format.empty() && format != "otlp" && format != "shape")
        return make_error(Code::invalid, "format must be otlp, shape or omitted, not {}", format);
    const TracePart part = TRY(trace_part_params(request));
    if (format == "otlp" && !part.is_whole())
        return make_error(Code::invalid, "format=otlp returns the whole trace: omit root, depth and limit");
    JsonWriter json;
    TRY(with_trace(parts, request, request.path_params.at("id"),
                   [&](const model::SpanBatch& trace, query::Budget& budget) -> Status {
                       if (format.empty()) return write_trace(json, trace, part, budget);
                       if (format == "shape") {
                           const TraceTree tree(trace);
                           write_shape(json, trace, analysis::shape_of(trace, tree, TRY(spans_of(part, trace, tree))));
                           return budget.charge_memory(json.text().size());
                       }
                       return charge_serialization(budget, trace, [&] {
                           json.begin_object().key("resourceSpans").begin_array();
                           append_resource_spans(json, trace, OtlpJson::standard);
                           json.end_array().end_object();
                           return json.text().size();
                       });
                   }));
    return http::json_response(json.take());
}

Result<http::Response> trace_events(const TraceApiParts& parts, const http::Request& request) {
    const size_t limit = TRY(limit_up_to(request, EVENTS_DEFAULT, EVENTS_MAX));
    JsonWriter json;
    TRY(with_trace(parts, request, request.path_params.at("id"),
                   [&](const model::SpanBatch& trace, query::Budget& budget) -> Status {
                       std::vector<PlacedEvent> events;
                       for (uint32_t i = 0; i < trace.spans.size(); ++i)
                           for (const model::SpanEvent& event : trace.events_of(trace.spans[i]))
                               events.push_back({event.time_ns, i, &event});
                       std::stable_sort(events.begin(), events.end(), [](const PlacedEvent& a, const PlacedEvent& b) {
                           return a.time_ns < b.time_ns;
                       });
                       json.begin_object().field("count", events.size()).key("events").begin_array();
                       events.resize(std::min(events.size(), limit));
                       Growing growing(json, budget);
                       for (const PlacedEvent& one : events) {
                           const model::Span& span = trace.spans[one.span];
                           json.begin_object()
                               .field("time_ns", std::to_string(one.time_ns))
                               .field("span", hex_of(span.span_id))
                               .field("service", service_of(trace, span))
                               .field("operation", span.name)
                               .field("name", one.event->name);
                           write_attributes(json, trace, one.event->attributes);
                           json.end_object();
                           TRY(growing.charge());
                       }
                       json.end_array().end_object();
                       return {};
                   }));
    return http::json_response(json.take());
}

Result<http::Response> find_in_trace(const TraceApiParts& parts, const http::Request& request) {
    WordFinder words(request.param("text").value_or(""));
    if (words.is_empty()) return make_error(Code::invalid, "text is required: the words to search for");
    JsonWriter json;
    TRY(with_trace(parts, request, request.path_params.at("id"),
                   [&](const model::SpanBatch& trace, query::Budget& budget) -> Status {
                       json.begin_object().key("spans").begin_array();
                       for (const model::Span& span : trace.spans)
                           if (words.matches(trace, span)) json.string(hex_of(span.span_id));
                       json.end_array().end_object();
                       return budget.charge_memory(json.text().size());
                   }));
    return http::json_response(json.take());
}

}  // namespace belfry::api
