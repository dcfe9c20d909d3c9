#include "app/components/log_ports.h"

#include "app/exposure.h"
#include "app/tls.h"
#include "ingest/fluent/listener.h"
#include "ingest/gelf/listener.h"
#include "ingest/syslog/listener.h"

namespace belfry::app {

Status LogPortComponent::open() {
    const config::Config& config = shared_.config;
    TRY(ingest::syslog::read_zone(config.syslog.time_zone).context("syslog.time_zone"));
    std::vector<std::string> addresses = config.syslog.listen;
    addresses.push_back(config.fluent.listen);
    addresses.push_back(config.gelf.listen);
    return check_keyless_ports(config, addresses);
}

Status LogPortComponent::listen() {
    const config::Config& config = shared_.config;
    ingest::LogWriter& sink = logs_.writer();
    std::function<std::unique_ptr<net::StreamCodec>()> accept_tls;
    if (const http::TlsServer::Files files = TRY(tls_files(shared_)); !files.certificate.empty()) {
        // each loop needs its own
        const std::shared_ptr<http::TlsServer> tls =
            TRY(http::TlsServer::open(files, shared_.clock).context("server.tls_certificate"));
        accept_tls = [tls] { return tls->accept(); };
    }
    const bool opens_all = !config.forward.only;  // an agent starts no threads for a protocol without an address
    if (opens_all || !config.syslog.listen.empty() || (accept_tls && !config.syslog.tls_listen.empty()))
        ports_.push_back(
            {TRY(ingest::syslog::open(config.syslog, {.clock = shared_.clock,
                                                      .sink = sink,
                                                      .stats = shared_.receivers.add("syslog", "Syslog", ""),
                                                      .own_host = shared_.server.node,
                                                      .accept_tls = std::move(accept_tls)})),
             "syslog.listen, syslog.tls_listen"});
    const codec::DecompressLimits unpacked{.bytes_max = config.http.decoded_bytes_max,
                                           .ratio_max = config.http.decoded_ratio_max};
    if (opens_all || !config.fluent.listen.empty())
        ports_.push_back(
            {TRY(ingest::fluent::open(config.fluent, {.clock = shared_.clock,
                                                      .sink = sink,
                                                      .stats = shared_.receivers.add("fluent", "Fluent forward", ""),
                                                      .own_host = shared_.server.node,
                                                      .unpacked = unpacked})),
             "fluent.listen"});
    if (opens_all || !config.gelf.listen.empty())
        ports_.push_back({TRY(ingest::gelf::open(config.gelf, {.clock = shared_.clock,
                                                               .sink = sink,
                                                               .stats = shared_.receivers.add("gelf", "GELF", ""),
                                                               .own_host = shared_.server.node,
                                                               .unpacked = unpacked})),
                          "gelf.listen"});
    return {};
}

std::vector<std::string> LogPortComponent::not_open() const {
    std::vector<std::string> out;
    for (const Port& port : ports_) {
        std::string line;
        for (const std::string& reason : port.receiver->not_open())
            line += (line.empty() ? "" : "; ") + reason;
        if (!line.empty()) out.push_back(fmt::format("{} ({})", line, port.keys));
    }
    return out;
}

void LogPortComponent::start() {
    for (const Port& port : ports_)
        port.receiver->start();
}

void LogPortComponent::stop() {
    for (const Port& port : ports_)
        port.receiver->stop();
}

}  // namespace belfry::app
