#include "forward/span_requests.h"

#include "forward/span_line.h"

namespace belfry::forward {

bool SpanRequestBuilder::flush(const Emit& emit) {
    if (message_.empty()) return true;
    return emit(std::exchange(message_, {}), std::exchange(spans_, 0));
}

bool SpanRequestBuilder::flush_if_full(const Emit& emit) {
    return (spans_ < config_.samples_per_send && message_.size() < MESSAGE_BYTES_MAX) || flush(emit);
}

void SpanRequestBuilder::take_left_out(const LeftOut& tell) {
    if (damaged_ > 0) tell("damaged", std::exchange(damaged_, 0));
}

bool SpanRequestBuilder::add(const queue::Record& record, const Emit& emit) {
    const auto* spans = static_cast<const codec::DecodedSpans*>(record.decoded.get());
    if (spans == nullptr) {
        if (!codec::decode_span_record(record.payload, decoded_).ok()) {
            ++damaged_;
            return true;
        }
        spans = &decoded_;
    }
    if (!config_.takes_tenant(spans->tenant)) return true;
    if (!switch_tenant(spans->tenant, emit)) return false;
    if (config_.protocol == Protocol::otlp) {
        // messages of one type one after the other are one message with the fields of all
        if (message_.size() + spans->message.size() > MESSAGE_BYTES_MAX && !flush(emit)) return false;
        message_ += spans->message;
        spans_ += spans->batch.spans.size();
        return flush_if_full(emit);
    }
    for (const model::Span& span : spans->batch.spans) {
        append_span_line(message_, spans->batch, span);
        ++spans_;
        if (!flush_if_full(emit)) return false;
    }
    return true;
}

}  // namespace belfry::forward
