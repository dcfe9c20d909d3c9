#include "app/components/demo.h"

#include "model/demo_names.h"
#include "notify/demo_alarms.h"

namespace belfry::app {
namespace {

/// Where this server answers on this machine.
std::string own_address(const std::string& listens_on) {
    const size_t colon = listens_on.rfind(':');
    const std::string host = listens_on.substr(0, colon);
    return (host == "0.0.0.0" || host == "[::]" ? "127.0.0.1" : host) + listens_on.substr(colon);
}

}  // namespace

Status DemoComponent::open() {
    demo_ = std::make_unique<Demo>(Demo::Parts{
        .clock = shared_.clock,
        .catalog = uses_.catalog.catalog(),
        .changes = uses_.catalog.changes(),
        .write = uses_.metrics.sink("demo"),
        .write_spans = [this](std::string message) -> Status {
            auto done = uses_.traces.writer().write(model::DEFAULT_TENANT, std::move(message));
            return done.ok() ? Status() : Status(done.error());
        },
        .write_blob =
            [this](model::Blob blob) { return uses_.blobs.writer().write(model::DEFAULT_TENANT, std::move(blob)); },
        .lines = &uses_.logs.writer(),
        .erase =
            [this](const model::Matchers& matchers) {
                return uses_.metrics.erase(model::DEFAULT_TENANT, matchers, model::ALL_TIMES);
            },
        .erase_spans =
            [this] {
                return uses_.traces.erase(model::DEFAULT_TENANT, {.key = model::DEMO_ATTRIBUTE,
                                                                  .value = std::string(model::DEMO_ENVIRONMENT)});
            },
        .erase_lines =
            [this](const model::Matchers& matchers) {
                return uses_.logs.erase(model::DEFAULT_TENANT, {.streams = matchers,
                                                                .from_ns = std::numeric_limits<int64_t>::min(),
                                                                .to_ns = std::numeric_limits<int64_t>::max()});
            },
        .define = [this](std::string_view by) { return define(by); },
        .undefine = [this](std::string_view by) { return undefine(by); },
        .tidy = [this](std::string_view by) { return tidy(by); }});
    return {};
}

DemoDefinitions DemoComponent::definitions() const {
    return DemoDefinitions({.clock = shared_.clock,
                            .catalog = uses_.catalog.catalog(),
                            .changes = uses_.catalog.changes(),
                            .rule_file = shared_.data.demo_rules(),
                            .scheme = shared_.config.server.tls_certificate.empty() ? "http" : "https"});
}

Status DemoComponent::define(std::string_view by) {
    TRY(definitions().make(own_address(shared_.server.address), by));
    uses_.scraping.jobs().sync();
    uses_.rules.load_if_changed();
    return {};
}

Status DemoComponent::undefine(std::string_view by) {
    TRY(definitions().remove(by));
    uses_.scraping.jobs().sync(ingest::scrape::ScrapeManager::Markers::no);
    uses_.rules.load_if_changed();
    uses_.query_alarms.book().sync();
    uses_.anomalies.book().sync();
    return {};
}

// Its samples are gone already.
Status DemoComponent::tidy(std::string_view by) {
    alarm::Desk& desk = uses_.alarms.desk();
    TRY(desk.remove_orphans());
    for (const alarm::AlarmPtr& alarm : uses_.alarms.store().alarms(model::DEFAULT_TENANT)) {
        if (!notify::is_demo_alarm(uses_.catalog.catalog(), *alarm)) continue;
        if (Status gone = desk.remove(model::DEFAULT_TENANT, alarm->id, by);
            !gone.ok() && gone.error().code != Code::not_found)
            return gone;
    }
    const auto snapshot = uses_.catalog.catalog().snapshot();
    if (snapshot->document(catalog::NOTIFICATION_METHOD, DemoDefinitions::METHOD_ID, model::DEFAULT_TENANT)) return {};
    return uses_.notifications.engine().forget_deliveries(DemoDefinitions::METHOD_ID);
}

}  // namespace belfry::app
