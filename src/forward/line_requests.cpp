#include "forward/line_requests.h"

#include "codec/protobuf.h"
#include "forward/span_line.h"
#include "model/internal_tenant.h"

namespace belfry::forward {
namespace {

constexpr int64_t SECOND_NS = 1'000'000'000;

void append_entry(const model::LogLines& lines, const model::LogLines::Line& line, std::string& out) {
    std::string entry;
    std::string part;
    codec::ProtoWriter writer(entry);
    codec::ProtoWriter parts(part);
    parts.int64(1, line.time_ns / SECOND_NS);
    parts.int64(2, line.time_ns % SECOND_NS);
    writer.bytes(1, part);
    writer.bytes(2, line.text);
    for (const model::Label& label : lines.metadata_of(line)) {
        part.clear();
        parts.bytes(1, label.name);
        parts.bytes(2, label.value);
        writer.bytes(3, part);
    }
    codec::ProtoWriter(out).bytes(2, entry);
}

}  // namespace

bool LineRequestBuilder::flush(const Emit& emit) {
    if (message_.empty()) return true;
    return emit(std::exchange(message_, {}), std::exchange(lines_, 0));
}

void LineRequestBuilder::take_left_out(const LeftOut& tell) {
    if (damaged_ > 0) tell("damaged", std::exchange(damaged_, 0));
}

bool LineRequestBuilder::add_as_json(const model::LogLines& lines, const Emit& emit) {
    for (const model::LogLines::Stream& stream : lines.streams) {
        for (const model::LogLines::Line& line : lines.lines_of(stream)) {
            append_log_line(message_, {.stream = model::LabelsView(stream.labels),
                                       .time_ns = line.time_ns,
                                       .text = line.text,
                                       .metadata = lines.metadata_of(line)});
            const bool is_full = ++lines_ >= config_.samples_per_send || message_.size() >= MESSAGE_BYTES_MAX;
            if (is_full && !flush(emit)) return false;
        }
    }
    return true;
}

bool LineRequestBuilder::add(const queue::Record& record, const Emit& emit) {
    std::shared_ptr<const model::LogLines> lines;
    if (const auto* const live = static_cast<const codec::DecodedLogs*>(record.decoded.get())) {
        lines = live->lines;
    } else {
        Result<codec::DecodedLogs> decoded = codec::decode_log_record(record.payload);
        if (!decoded.ok()) {
            ++damaged_;
            return true;
        }
        lines = std::move(decoded->lines);
    }
    if (lines->tenant == model::INTERNAL_TENANT || !config_.takes_tenant(lines->tenant)) return true;
    if (!switch_tenant(lines->tenant, emit)) return false;
    if (config_.protocol == Protocol::log_lines) return add_as_json(*lines, emit);
    uint64_t index = 0;
    for (const model::LogLines::Stream& stream : lines->streams) {
        const std::string labels = model::LabelsView(stream.labels).to_string();
        std::string message;
        const auto add_stream = [&] {
            if (message.empty()) return;
            // messages of one type one after the other are one message with the fields of all
            codec::ProtoWriter(message_).bytes(1, message);
            message.clear();
        };
        for (const model::LogLines::Line& line : lines->lines_of(stream)) {
            if (message.empty()) codec::ProtoWriter(message).bytes(1, labels);
            if (lines_ == 0) idempotency_key_ = fmt::format("{}-{}-{}", record.offset, record.time_ms, index);
            append_entry(*lines, line, message);
            ++index;
            ++lines_;
            if (lines_ < config_.samples_per_send && message_.size() + message.size() < MESSAGE_BYTES_MAX) continue;
            add_stream();
            if (!flush(emit)) return false;
        }
        add_stream();
    }
    return true;
}

}  // namespace belfry::forward
