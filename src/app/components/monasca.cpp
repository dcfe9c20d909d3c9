#include "app/components/monasca.h"

#include "api/monasca/logs.h"
#include "ingest/logs/line_answer.h"
#include "ingest/monasca/listener.h"
#include "ingest/monasca/log_decode.h"

namespace belfry::app {

Status MonascaComponent::open() {
    // Events are lines among the logs, and records of a topic for who reads it. Nobody is behind: the keeper takes part in no
    // lag.
    constexpr auto EVENTS = static_cast<uint32_t>(queue::Topic::events);
    queue::Queue& queue = wal_;
    events_kept_ = TRY(queue.add_consumer({.name = "keep_events",
                                           .topic = EVENTS,
                                           .policy = queue::ConsumerPolicy::may_lag,
                                           .position = queue.begin_offset(EVENTS),
                                           .keep_bytes = shared_.config.monasca.keep_bytes,
                                           .keep_ms = shared_.config.monasca.keep_ms}));
    nobody_is_behind();
    const std::string& listen = shared_.config.server.listen;
    metric_stats_ = &shared_.receivers.add("monasca", "Monasca", listen);
    log_stats_ = &shared_.receivers.add("monasca_logs", "Monasca logs", listen);
    event_stats_ = &shared_.receivers.add("monasca_events", "Monasca events", listen);
    if (!uses_) return {};
    api_ = std::make_unique<api::monasca::MonascaApi>(
        api::monasca::MonascaApi::Parts{.metrics = uses_->queries.source(),
                                        .exemplars = uses_->queries.exemplars(),
                                        .workers = uses_->queries.workers(),
                                        .clock = shared_.clock,
                                        .limits = shared_.config.query,
                                        .not_ready = [this] { return shared_.readiness.reasons(); }});
    alarm_api_ = std::make_unique<api::monasca::AlarmApi>(
        api::monasca::AlarmApi::Parts{.definitions = uses_->alarms.definitions(),
                                      .desk = uses_->alarms.desk(),
                                      .store = uses_->alarms.store(),
                                      .catalog = uses_->catalog.catalog(),
                                      .changes = uses_->catalog.changes(),
                                      .notify = shared_.config.notify,
                                      .catch_up = [this] { uses_->alarms.settle(); }});
    return {};
}

Status MonascaComponent::write_lines(const model::LogBatch& batch) {
    ingest::LineBuilder lines = logs_.writer().begin(batch.tenant);
    for (const model::LogStream& stream : batch.streams) {
        std::vector<model::Label> labels;
        for (const auto& [name, value] : stream.attributes)
            labels.push_back({name, value});
        lines.begin_stream(std::move(labels));
        for (const model::LogRecord& record : stream.records)
            lines.add(record.time_ns, lines.keep(record.body));
    }
    const ingest::LineOutcome outcome = TRY(logs_.writer().write(std::move(lines)));
    if (outcome.refused > 0) return make_error(Code::invalid, "{}", ingest::describe_refusals(outcome));
    return {};
}

Status MonascaComponent::write_events(std::vector<std::string> records) {
    if (records.empty()) return {};
    const auto parsed = [](const std::string& record) { return JsonView::parse(record); };
    ingest::LineBuilder lines =
        logs_.writer().begin(TRY(parsed(records[0])).string_or("tenant", std::string(model::DEFAULT_TENANT)));
    for (const std::string& record : records)
        ingest::monasca::add_event_line(TRY(parsed(record)), lines);
    TRY(logs_.writer().write(std::move(lines)));
    std::vector<queue::Ticket> tickets;
    for (std::string& record : records)
        tickets.push_back(TRY(wal_.append(queue::Topic::events, std::move(record))));
    for (const queue::Ticket& ticket : tickets)
        TRY(ticket.wait());
    nobody_is_behind();
    return {};
}

void MonascaComponent::add_routes(http::Router& router) {
    ingest::monasca::register_routes(router,
                                     {.clock = shared_.clock,
                                      .config = shared_.config.monasca,
                                      .metrics = metrics_.sink("monasca"),
                                      .logs = [this](const auto& batch) { return write_lines(batch); },
                                      .events = [this](auto records) { return write_events(std::move(records)); },
                                      .metric_stats = *metric_stats_,
                                      .log_stats = *log_stats_,
                                      .event_stats = *event_stats_});
    if (!uses_) return;
    api_->add_routes(router);
    api::monasca::add_log_routes(router, {uses_->queries.lines(), shared_.clock, shared_.config.query});
    alarm_api_->add_routes(router);
}

}  // namespace belfry::app
