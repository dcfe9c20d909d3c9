#include "ingest/statsd/event_writer.h"

#include "base/jitter.h"
#include "events/logged_events.h"
#include "ingest/http_answer.h"
#include "ingest/logs/line_answer.h"
#include "model/entity.h"

#include <algorithm>
#include <utility>

namespace belfry::ingest::statsd {
namespace {

constexpr size_t PENDING_EVENT_BYTES_MAX = 1UL << 20;

bool is_stream_label(std::string_view name) {
    const auto field = model::entity_field_of(name);
    return is_service_label(name) || field == model::EntityField::host || field == model::EntityField::environment;
}

void add_event_line(const EventLine& event, int64_t arrived_ns, LineBuilder& to) {
    std::vector<model::Label> stream = {events::LOGGED_EVENT_LABEL};
    for (const model::Label& label : event.labels)
        if (is_stream_label(label.name)) stream.push_back(label);
    to.begin_inferred_stream(std::move(stream));
    to.add(event.time_ns.value_or(arrived_ns),
           to.keep(event.text.empty() ? std::string(event.title) : fmt::format("{}\n{}", event.title, event.text)));
    for (const model::Label& label : event.labels)
        if (!is_stream_label(label.name)) to.add_label(label.name, label.value);
    to.add_label(model::LEVEL_LABEL, event.level);
}

}  // namespace

EventWriter::EventWriter(LogSink& sink, ReceiverStats& stats) : sink_(sink), stats_(stats) {
    batch_key_.high = static_cast<uint64_t>(random_between(0, INT64_MAX));
}

void EventWriter::add(std::string_view line, std::string_view sender, int64_t now_ns) {
    if (const Result<EventLine> event = decode_event(line); !event.ok())
        return stats_.refused("malformed", 1, sink_.redact(event.error().message), sink_.redact(line));
    // Equal events of one datagram stay distinct.
    if (!pending_.empty()) now_ns = std::max(now_ns, pending_.back().arrived_ns + 1);
    pending_.push_back({std::string(line), std::string(sender), now_ns});
    pending_bytes_ += sizeof(Pending) + line.size();
    if (pending_bytes_ >= PENDING_EVENT_BYTES_MAX) flush();
}

void EventWriter::flush() {
    if (pending_.empty()) return;
    const std::vector<Pending> batch = std::exchange(pending_, {});
    pending_bytes_ = 0;
    ++batch_key_.low;
    const Result<LineOutcome> written = patience_.insist([&]() -> Result<LineOutcome> {
        LineBuilder lines = sink_.begin(model::DEFAULT_TENANT);
        lines.tolerate_wrong_clocks();
        lines.set_arrival_time(batch.front().arrived_ns);
        lines.set_batch_key(batch_key_);
        for (const Pending& one : batch)
            add_event_line(TRY(decode_event(lines.keep(one.line))), one.arrived_ns, lines);
        return sink_.write(std::move(lines));
    });
    if (written.ok())
        report_lines(*written, 0, batch.back().sender, stats_);
    else
        stats_.refused(refusal_reason(written.error()), batch.size(), written.error().message, "");
}

}  // namespace belfry::ingest::statsd
