#include "app/components/notifications.h"

#include "api/alertmanager/alertmanager_api.h"
#include "api/belfry/kinds.h"
#include "api/belfry/notification_routes.h"
#include "app/configuration/file_report.h"
#include "app/exposure.h"
#include "base/log.h"
#include "notify/silence_kind.h"
#include "resource/service.h"

namespace belfry::app {
namespace {

constexpr int64_t OUTSIDE_TICK_MS = 1'000;

}  // namespace

Status NotifyComponent::open() {
    const notify::NotifyConfig& config = shared_.config.notify;
    const bool alone = shared_.leadership.alone();
    engine_ = TRY(notify::Engine::open(
        {.clock = shared_.clock,
         .catalog = catalog_.catalog(),
         .config = config,
         .path = shared_.data.notifications(),
         .external_url = model::PublicUrl(&shared_.server.public_url),
         .alarms = [this](std::string_view tenant) { return alarms_.store().alarms(tenant); },
         .find_alarm = [this](std::string_view tenant,
                              std::string_view id) { return alarms_.store().find(tenant, id); },
         .refresh_texts = [this](model::Alarm& alarm) { refresh_texts(alarm); },
         .store = stored_.store(),
         .write = alone ? std::function<Status(const notify::StoreBatch&)>()
                        : [this](const notify::StoreBatch& batch) { return stored_.write(batch); },
         .may_send = alone ? std::function<bool()>() : [this] { return shared_.leadership.may_act(); }}));
    stage_ =
        std::make_unique<NotifyStage>(*engine_, alone ? queue::ConsumerPolicy::must : queue::ConsumerPolicy::may_lag);
    consumer_ = std::make_unique<consumer::TopicConsumer>(wal_, static_cast<uint32_t>(queue::Topic::transitions),
                                                          consumer::AlarmStage::decode);
    consumer_->add_stage(*stage_);
    outside_ = std::make_unique<notify::OutsideAlarms>(
        notify::OutsideAlarms::Parts{.clock = shared_.clock,
                                     .config = config,
                                     .store = alarms_.store(),
                                     .log = alarms_.log(),
                                     .resolve_timeout_ms = [this](std::string_view tenant) {
                                         return engine_->catalog_view().routing(tenant)->resolve_timeout_ms;
                                     }});
    take_texts_from(model::AlarmSource::outside, [this](model::Alarm& alarm) { outside_->refresh_texts(alarm); });
    if (!config.routing_file.empty()) {
        routing_file_ = std::make_unique<notify::RoutingFile>(notify::RoutingFile::Parts{.path = config.routing_file,
                                                                                         .catalog = catalog_.catalog(),
                                                                                         .changes = catalog_.changes(),
                                                                                         .engine = *engine_});
    }
    return consumer_->start().context("start the notification consumer");
}

void NotifyComponent::refresh_texts(model::Alarm& alarm) const {
    if (const auto texts = texts_.find(alarm.source); texts != texts_.end()) texts->second(alarm);
}

void NotifyComponent::add_routes(http::Router& router) {
    catalog_.resources().add(api::receiver_kind(engine_->config()));
    catalog_.resources().add(api::routing_kind(*engine_));
    catalog_.resources().add(notify::silence_kind());
    api::add_notification_routes(router, {.clock = shared_.clock,
                                          .engine = *engine_,
                                          .catalog = catalog_.catalog(),
                                          .changes = catalog_.changes(),
                                          .alarms = alarms_.store(),
                                          .policy = access_policy(shared_.config)});
    api::add_alertmanager_routes(router, {.clock = shared_.clock,
                                          .engine = *engine_,
                                          .catalog = catalog_.catalog(),
                                          .changes = catalog_.changes(),
                                          .alarms = alarms_.store(),
                                          .outside = *outside_});
}

void NotifyComponent::start() {
    engine_->start();
    outside_->restore();
    if (routing_file_) {
        routing_file_->load_if_changed();
        if (const int64_t watch_ms = shared_.config.rules.watch_ms; watch_ms > 0)
            routing_watch_.emplace("routing-watch", watch_ms, [this] { routing_file_->load_if_changed(); });
    }
    every_second();  // a status without the findings would resolve their alarms
    outside_watch_.emplace("outside-alarms", OUTSIDE_TICK_MS, [this] {
        if (Status done = outside_->end_overdue(); !done.ok())
            log_warn("app", "cannot resolve expired external alerts; will retry", {{"error", done.error().message}});
    });
}

Status NotifyComponent::reload() {
    // before `start`, which reads the file, the catalog may not have applied what the last run saved of it
    return routing_file_ && shared_.readiness.reasons().empty() ? routing_file_->load() : Status();
}

void NotifyComponent::every_second() {
    std::vector<notify::Finding> findings = engine_->check_health();
    const std::lock_guard lock(findings_mutex_);
    findings_ = std::move(findings);
}

void NotifyComponent::add_status(api::StatusFacts& out) const {
    if (const Status loaded = routing_file_ ? routing_file_->last_load() : Status(); !loaded.ok()) {
        const std::string& path = shared_.config.notify.routing_file;
        const bool has_routes = engine_->catalog_view().routing(model::DEFAULT_TENANT)->has_route;
        const bool is_replicated = has_routes && shared_.cluster != nullptr && !shared_.files.exists(path);
        add_file_problem(
            {is_replicated ? FileFinding::Kind::ignored : FileFinding::Kind::rejected, path, loaded.error().message,
             has_routes ? "The routing saved earlier stays in effect." : "No routes are in effect."},
            out.problems);
    }
    const std::lock_guard lock(findings_mutex_);
    for (const notify::Finding& one : findings_)
        out.problems.push_back({.is_error = one.is_error,
                                .sentence = one.sentence,
                                .check = one.check,
                                .subject = one.subject,
                                .tenant = one.tenant});
}

void NotifyComponent::every_minute() {
    if (!shared_.leadership.alone()) return;
    if (Status done = engine_->trim(); !done.ok())
        log_warn("app", "cannot trim the delivery log", {{"error", done.error().message}});
}

// The alarm store was copied before: this copy covers at least its transitions, so none is notified twice or never.
Status NotifyComponent::copy_to(const SnapshotRequest& request) {
    if (!shared_.leadership.alone()) return {};  // every node has its own
    const std::string path = datapath::Layout(request.directory).notifications();
    TRY(engine_->copy_to(path));
    return TRY(shared_.files.open(path, OpenMode::write))->sync_data();
}

void NotifyComponent::stop() {
    outside_watch_.reset();
    routing_watch_.reset();
    engine_->stop();
    consumer_->stop();
}

}  // namespace belfry::app
