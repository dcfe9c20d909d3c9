#include "ingest/kafka/record_intake.h"

#include "base/counter.h"
#include "base/json.h"
#include "base/log.h"
#include "base/number.h"
#include "ingest/clock_behind.h"

namespace belfry::ingest::kafka {
namespace {

using belfry::kafka::FEED_FORMATS;
using belfry::kafka::FeedFormat;

constexpr size_t BYTES = 1UL << 20;  // that are sent together
constexpr size_t BODIES = 100;

CounterFamily feed_records{"belfry_kafka_feed_records_total",
                           "Records ingested from user topics, by topic and outcome.",
                           {"topic", "outcome"}};
LogLimiter refusal_log;

const FeedFormat& format_of(const std::string& name) {
    const auto* const format = std::ranges::find(FEED_FORMATS, name, &FeedFormat::name);
    INVARIANT(format != std::end(FEED_FORMATS), "the configuration has checked it");
    return *format;
}

/// Monasca's own topic wraps each metric: {"metric": {..}, "meta": {..}, "creation_time": ..}.
std::string without_monasca_envelope(std::string_view value) {
    if (value.find("\"metric\"") == std::string_view::npos) return std::string(value);
    const Result<JsonView> json = JsonView::parse(value);
    if (!json.ok()) return std::string(value);
    const auto unwrap = [](const JsonView& one) {
        return (one.get("metric").is_object() ? one.get("metric") : one).dump();
    };
    if (!json->is_array()) return unwrap(*json);
    JsonWriter out;
    out.begin_array();
    for (size_t i = 0; i < json->size(); ++i)
        out.raw(unwrap(json->at(i)));
    return out.end_array().take();
}

/// A JSON array, or an object that spans several lines, as one line. Nothing for any other text.
std::optional<std::string> as_one_json_line(std::string_view value) {
    constexpr std::string_view BLANKS = " \t\r\n";
    value.remove_prefix(std::min(value.find_first_not_of(BLANKS), value.size()));
    value = value.substr(0, value.find_last_not_of(BLANKS) + 1);
    const bool is_candidate =
        value.starts_with('[') || (value.starts_with('{') && value.find('\n') != std::string_view::npos);
    if (!is_candidate || !JsonView::parse(value).ok()) return std::nullopt;
    std::string out(value);
    std::ranges::replace_if(
        out, [](char c) { return c == '\n' || c == '\r'; }, ' ');  // in strings they are escaped
    return out;
}

/// Line formats store the valid lines of a request and report "2 lines rejected" or "2 of 5 samples rejected".
std::optional<uint64_t> rejected_count(std::string_view response) {
    size_t end = std::min(response.find(" lines rejected"), response.find(" samples rejected"));
    if (end == std::string_view::npos || end == 0) return std::nullopt;
    const auto number_begin = [&] { return response.find_last_not_of("0123456789", end - 1) + 1; };
    constexpr std::string_view OF = " of ";
    if (response.substr(0, number_begin()).ends_with(OF)) end = number_begin() - OF.size();
    return parse_uint(response.substr(number_begin(), end - number_begin()));
}

/// Whether a line of Influx line protocol or Prometheus text ends in a timestamp.
bool ends_in_timestamp(std::string_view line, bool is_influx) {
    const size_t space = line.rfind(' ');
    if (space == std::string_view::npos || !parse_double(line.substr(space + 1))) return false;
    const std::string_view before = line.substr(0, line.find_last_not_of(' ', space) + 1);
    return is_influx || (!before.ends_with('}') && before.find(' ') != std::string_view::npos);
}

/// Samples without a timestamp need the time of their own record, and OpenMetrics ends at `# EOF`.
bool needs_own_request(const FeedFormat& format, std::string_view value) {
    const bool is_influx = format.name == "influx";
    if (!is_influx && format.name != "prometheus") return false;
    while (!value.empty()) {
        std::string_view line = value.substr(0, value.find('\n'));
        value.remove_prefix(std::min(line.size() + 1, value.size()));
        line = line.substr(0, line.find_last_not_of(" \t\r") + 1);
        line.remove_prefix(std::min(line.find_first_not_of(" \t"), line.size()));
        if (line == "# EOF") return true;
        if (!line.empty() && !line.starts_with('#') && !ends_in_timestamp(line, is_influx)) return true;
    }
    return false;
}

}  // namespace

RecordIntake::RecordIntake(const belfry::kafka::TopicIntake& intake, const Send& send)
    : intake_(intake), send_(send), format_(format_of(intake.as)) {}

bool RecordIntake::add(std::optional<std::string_view> value, int64_t time_ms) {
    if (!value || value->empty()) {
        ++empty_records_;
        return true;
    }
    const std::optional<std::string> json = format_.lines ? as_one_json_line(*value) : std::nullopt;
    const bool is_array = json && json->starts_with('[');  // which is a whole request
    const bool is_alone = needs_own_request(format_, *value);
    const bool takes_more = format_.lines && !is_array && !is_alone;
    if (!takes_more || bodies_.empty() || !bodies_.back().takes_more)
        bodies_.push_back({.text = "", .records = {}, .takes_more = takes_more, .time_ms = is_alone ? time_ms : 0});
    Body& body = bodies_.back();
    if (format_.name == "monasca_metrics")
        body.text = without_monasca_envelope(*value);
    else
        body.text += json ? std::string_view(*json) : *value;
    if (format_.lines && !body.text.ends_with('\n')) body.text += '\n';
    body.records.push_back({.end = body.text.size(), .time_ms = time_ms});
    bytes_ += value->size();
    return has_room();
}

bool RecordIntake::has_room() const {
    return bytes_ < BYTES && bodies_.size() < BODIES;
}

void RecordIntake::clear() {
    bodies_.clear();
    empty_records_ = bytes_ = 0;
}

// Monasca's API rejects a whole list for one invalid metric. A topic's producer cannot be told, so bisect the list.
RecordIntake::Sent RecordIntake::send_valid_metrics(const Body& record) const {
    Sent out{.rejected_records = 1};
    const Result<JsonView> list = JsonView::parse(record.text);
    if (!list.ok() || !list->is_array() || list->size() < 2) return out;
    const size_t middle = list->size() / 2;
    for (const auto& [from, to] :
         {std::pair<size_t, size_t>(0, middle), std::pair<size_t, size_t>(middle, list->size())}) {
        JsonWriter json;
        json.begin_array();
        for (size_t i = from; i < to; ++i)
            json.raw(list->at(i).dump());
        Body half{.text = json.end_array().take(), .records = record.records};
        half.records.front().end = half.text.size();
        const Sent sent = send(half);
        if (sent.needs_retry && !sent.is_ahead_of_clock) return sent;
        if (sent.needs_retry) out = sent;
    }
    return out;
}

RecordIntake::Sent RecordIntake::send(const Body& records) const {
    const std::string& body = records.text;
    http::Request request;
    request.method = "POST";
    request.path = format_.path;
    if (records.time_ms > 0) request.query.add("timestamp", std::to_string(records.time_ms));
    const size_t first = body.find_first_not_of(" \t\r\n");
    bool is_json = first != std::string::npos && (body[first] == '{' || body[first] == '[');
    if (is_json && body.starts_with('\n')) is_json = JsonView::parse(body).ok();  // protobuf may begin like this too
    const bool is_monasca = format_.name == "monasca_metrics";
    request.headers["content-type"] = is_json || is_monasca ? "application/json" : "application/x-protobuf";
    request.identity.role = http::Role::ingest;
    request.identity.tenant = intake_.tenant;
    request.body = body;
    set_record_times(request, records.records);
    const uint64_t count = records.records.size();
    const http::Response answer = send_(std::move(request));
    if (answer.status < 300) return {};
    const bool is_retried = answer.status == 429 || answer.status >= 500;
    uint64_t more = 0;
    if (refusal_log.allow(&more))
        log_warn("kafka",
                 is_retried ? "cannot ingest records from a topic; retrying" : "records from a topic were rejected",
                 {{"topic", intake_.topic},
                  {"path", format_.path},
                  {"answer", std::string_view(answer.body).substr(0, 300)},
                  {"more", more}});
    if (is_retried)
        return {.rejected_records = count, .needs_retry = true, .is_ahead_of_clock = reports_clock_behind(answer.body)};
    if (is_monasca && answer.status == 422) return send_valid_metrics(records);
    return {.rejected_records = std::min(rejected_count(answer.body).value_or(count), count)};
}

bool RecordIntake::send() {
    uint64_t records = empty_records_;
    uint64_t refused = 0;
    bool has_future_records = false;
    is_ahead_of_clock_ = false;
    for (const Body& body : bodies_) {
        const Sent sent = send(body);
        if (sent.needs_retry && !sent.is_ahead_of_clock)
            return false;  // all of them again: the same twice changes nothing but logs
        has_future_records |= sent.is_ahead_of_clock;
        records += body.records.size();
        refused += sent.rejected_records;
    }
    // As within one request, future timestamps are retried only if nothing else was accepted.
    is_ahead_of_clock_ = has_future_records && records == refused + empty_records_;
    if (is_ahead_of_clock_) return false;
    if (records > refused) feed_records.at({intake_.topic, "taken"}).add(records - refused);
    if (refused > 0) feed_records.at({intake_.topic, "refused"}).add(refused);
    clear();
    return true;
}

}  // namespace belfry::ingest::kafka
