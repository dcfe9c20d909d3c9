#include "ingest/kafka/record_intake.h"

#include "base/counter.h"
#include "base/log.h"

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

}  // namespace

RecordIntake::RecordIntake(const belfry::kafka::TopicIntake& intake, const Send& send)
    : intake_(intake), send_(send), format_(format_of(intake.as)) {}

bool RecordIntake::add(std::optional<std::string_view> value) {
    ++records_;
    if (!value || value->empty()) return true;
    if (!format_.lines || bodies_.empty()) bodies_.emplace_back();
    std::string& body = bodies_.back();
    body += *value;
    if (format_.lines && !body.ends_with('\n')) body += '\n';
    bytes_ += value->size();
    return bytes_ < BYTES && bodies_.size() < BODIES;
}

void RecordIntake::clear() {
    bodies_.clear();
    records_ = bytes_ = 0;
}

RecordIntake::Outcome RecordIntake::send(const std::string& body) const {
    http::Request request;
    request.method = "POST";
    request.path = format_.path;
    // a message of Protocol Buffers may begin with a line feed
    const size_t first = body.find_first_not_of(" \t\r");
    const bool is_json = first != std::string::npos && (body[first] == '{' || body[first] == '[');
    request.headers["content-type"] = is_json ? "application/json" : "application/x-protobuf";
    request.identity.role = http::Role::ingest;
    request.identity.tenant = intake_.tenant;
    request.body = body;
    const http::Response answer = send_(std::move(request));
    if (answer.status < 300) return Outcome::taken;
    if (answer.status == 429 || answer.status >= 500) return Outcome::later;
    uint64_t more = 0;
    if (refusal_log.allow(&more))
        log_warn("kafka", "records from a topic were rejected",
                 {{"path", format_.path}, {"answer", std::string_view(answer.body).substr(0, 300)}, {"more", more}});
    return Outcome::refused;
}

bool RecordIntake::send() {
    std::array<uint64_t, 2> counts{};  // taken, refused
    for (const std::string& body : bodies_) {
        const Outcome outcome = send(body);
        if (outcome == Outcome::later) return false;  // all of them again: the same twice changes nothing but logs
        ++counts[outcome == Outcome::refused ? 1 : 0];
    }
    if (counts[0] > 0) feed_records.at({intake_.topic, "taken"}).add(counts[1] == 0 ? records_ : counts[0]);
    if (counts[1] > 0) feed_records.at({intake_.topic, "refused"}).add(counts[1]);
    clear();
    return true;
}

}  // namespace belfry::ingest::kafka
