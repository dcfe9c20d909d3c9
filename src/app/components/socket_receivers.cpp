#include "app/components/socket_receivers.h"

#include "app/exposure.h"
#include "app/host_name.h"
#include "cluster/forwarding/node_label.h"
#include "cluster/startup.h"
#include "ingest/statsd/stats.h"

namespace belfry::app {

Status SocketReceiverComponent::open() {
    const config::Config& config = shared_.config;
    return check_keyless_ports(config, {config.graphite.listen, config.graphite.pickle_listen, config.statsd.listen,
                                        config.jaeger.listen, config.jaeger.binary_listen, config.xray.listen});
}

Status SocketReceiverComponent::listen() {
    const config::Config& config = shared_.config;
    // Each receiver has two threads, which an agent starts only for an address.
    const auto is_used = [&](const auto&... addresses) { return !config.forward.only || (!addresses.empty() || ...); };
    if (is_used(config.graphite.listen, config.graphite.pickle_listen))
        graphite_ = TRY(ingest::graphite::GraphiteReceiver::open(shared_.clock, shared_.config.graphite,
                                                                 metrics_.sink("graphite"),
                                                                 shared_.receivers.add("graphite", "Graphite", "")));
    ingest::MetricSink statsd_sink = metrics_.sink("statsd");
    // The first node keeps the series that it wrote before it was part of a cluster.
    if (shared_.cluster != nullptr && shared_.cluster->file.node != 1)
        statsd_sink = cluster::with_node_label(std::move(statsd_sink), shared_.server.node);
    auto statsd = shared_.config.statsd;
    if (statsd.hostname == "auto") statsd.hostname = host_name(shared_.config);
    if (is_used(statsd.listen))
        statsd_ =
            TRY(ingest::statsd::StatsdReceiver::open(shared_.clock, statsd, std::move(statsd_sink), logs_.writer(),
                                                     shared_.receivers.add("statsd", "statsd", "")));
    if (is_used(config.jaeger.listen, config.jaeger.binary_listen))
        jaeger_ = TRY(ingest::jaeger::open_agent(shared_.clock, shared_.config.jaeger, traces_.sink(),
                                                 shared_.receivers.add("jaeger_agent", "Jaeger agent", "")));
    if (is_used(config.xray.listen))
        xray_ = TRY(ingest::xray::open_daemon(shared_.clock, shared_.config.xray, traces_.sink(),
                                              shared_.receivers.add("xray", "AWS X-Ray", "")));
    return {};
}

std::vector<std::string> SocketReceiverComponent::not_open() const {
    std::vector<std::string> out;
    const auto add = [&](const std::vector<std::string>& reasons, std::string_view keys) {
        std::string line;
        for (const std::string& reason : reasons)
            line += (line.empty() ? "" : "; ") + reason;
        if (!line.empty()) out.push_back(fmt::format("{} ({})", line, keys));
    };
    if (graphite_) add(graphite_->not_open(), "graphite.listen, graphite.pickle_listen");
    if (statsd_) add(statsd_->not_open(), "statsd.listen");
    if (jaeger_) add(jaeger_->not_open(), "jaeger.listen, jaeger.binary_listen");
    if (xray_) add(xray_->not_open(), "xray.listen");
    return out;
}

void SocketReceiverComponent::start() {
    if (graphite_) graphite_->start();
    if (statsd_) statsd_->start();
    if (jaeger_) jaeger_->start();
    if (xray_) xray_->start();
}

void SocketReceiverComponent::add_status(api::StatusFacts& out) const {
    out.limits.push_back({.key = "statsd.keys_max",
                          .value = static_cast<double>(shared_.config.statsd.keys_max),
                          .used = ingest::statsd::keys_now.value(),
                          .unit = "series"});
}

void SocketReceiverComponent::stop() {
    if (graphite_) graphite_->stop();
    if (statsd_) statsd_->stop();
    if (jaeger_) jaeger_->stop();
    if (xray_) xray_->stop();
}

}  // namespace belfry::app
