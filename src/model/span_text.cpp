#include "model/span_text.h"

#include "base/hex.h"

namespace belfry::model {

std::string hex_of(const TraceId& id) {
    return hex_encode(id);
}

std::string hex_of(const SpanId& id) {
    return id == SpanId{} ? std::string() : hex_encode(id);
}

Result<TraceId> parse_trace_id(std::string_view text) {
    TraceId out{};
    std::string digits;
    if (text.size() == 36) {  // Haystack's clients have UUIDs
        digits = text;
        std::erase(digits, '-');
        text = digits;
    }
    if (text.empty() || text.size() > 2 * out.size())
        return make_error(Code::invalid, "a trace ID must be 1 to {} hexadecimal digits", 2 * out.size());
    for (size_t i = 0; i < text.size(); ++i) {
        const char c = text[text.size() - 1 - i];
        const int digit = c >= '0' && c <= '9'   ? c - '0'
                          : c >= 'a' && c <= 'f' ? c - 'a' + 10
                          : c >= 'A' && c <= 'F' ? c - 'A' + 10
                                                 : -1;
        if (digit < 0) return make_error(Code::invalid, "a trace ID must contain only hexadecimal digits");
        uint8_t& byte = out[out.size() - 1 - i / 2];
        byte = static_cast<uint8_t>(byte | digit << (i % 2 == 0 ? 0 : 4));
    }
    return out;
}

std::string_view word_for(SpanKind kind) {
    static constexpr std::string_view WORDS[] = {"unspecified", "internal", "server", "client", "producer", "consumer"};
    return WORDS[static_cast<size_t>(kind)];
}

std::string_view word_for(SpanStatus status) {
    static constexpr std::string_view WORDS[] = {"unset", "ok", "error"};
    return WORDS[static_cast<size_t>(status)];
}

int64_t duration_ns_of(const Span& span) {
    int64_t out = 0;
    if (__builtin_sub_overflow(span.end_ns, span.start_ns, &out)) return span.end_ns < span.start_ns ? 0 : INT64_MAX;
    return std::max<int64_t>(out, 0);
}

std::string_view service_of(const SpanBatch& batch, const SpanResource& resource) {
    for (const Attribute& attribute : batch.attributes_of(resource.attributes))
        if (attribute.key == "service.name") return attribute.value.text;
    return {};
}

std::string_view service_of(const SpanBatch& batch, const Span& span) {
    return service_of(batch, batch.resource_of(span));
}

}  // namespace belfry::model
