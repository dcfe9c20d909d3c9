#include "app/components/front_door.h"

#include "api/deletion_slots.h"
#include "app/exposure.h"
#include "app/memory.h"
#include "app/public_url.h"
#include "app/tls.h"
#include "app/web_files.h"
#include "audit/requests.h"
#include "base/log.h"
#include "cluster/startup.h"
#include "http/body_limits.h"
#include "http/grpc.h"
#include "http/url_parts.h"
#include "net/wildcard.h"

#include <unistd.h>

namespace belfry::app {
namespace {

constexpr std::string_view ADMIN = "admin";

// "127.0.0.1:9090/prometheus" -> address and path prefix.
Result<http::Entrance> parse_entrance(std::string name, std::string_view text) {
    const size_t slash = text.find('/');
    http::Entrance entrance;
    entrance.name = std::move(name);
    entrance.address = TRY(net::Address::parse(text.substr(0, slash)));
    if (slash != std::string_view::npos) entrance.path_prefix = std::string(text.substr(slash));
    return entrance;
}

/// With a margin, so that a body which is a little too long gets the error that names the setting.
std::vector<http::BodyLimitRule> configured_body_limits(const config::Config& config) {
    constexpr uint64_t MARGIN = 2;
    return {{"dashboards.write", MARGIN * config.catalog.dashboard_bytes_max},
            {"transforms.write", MARGIN * config.transform.specs_bytes_max},
            {"/identity/", MARGIN * config.identity.body_bytes_max}};
}

}  // namespace

Status FrontDoorComponent::open() {
    const config::ServerConfig& server = shared_.config.server;
    std::vector<std::string> addresses = {server.listen};
    for (const auto* more : {&server.aliases, &server.default_aliases, &server.proxy_listen})
        addresses.insert(addresses.end(), more->begin(), more->end());
    // until there is a key, a node of a cluster takes only the links of the others from other machines
    TRY(check_http_ports(shared_.config, addresses, shared_.cluster != nullptr || catalog_.has_keys()));
    TRY(open_tls());
    files_ =
        std::make_unique<http::StaticFiles>(server.web_dir.empty() ? http::StaticFiles::embedded(embedded_web_files())
                                                                   : TRY(http::StaticFiles::directory(server.web_dir)));
    return {};
}

void FrontDoorComponent::take_links(http::Server::Parts& parts) {
    if (shared_.cluster == nullptr) return;
    cluster::Links* links = shared_.cluster->parts->links;
    parts.take_link = [links](int socket, std::string received) { links->take(socket, std::move(received)); };
    if (tls_ == nullptr && !shared_.config.server.allow_open)
        parts.links_only = [this] { return !catalog_.has_keys(); };
}

Status FrontDoorComponent::open_tls() {
    const http::TlsServer::Files from = TRY(tls_files(shared_));
    if (from.certificate.empty()) return {};
    tls_ = TRY(http::TlsServer::open(from, shared_.clock).context("server.tls_certificate"));
    if (const auto print = http::fingerprint(from.certificate); print.ok())
        log_info("app", "TLS is enabled", {{"certificate", from.certificate}, {"sha256", *print}});
    return {};
}

// Until the log is replayed requests get 503: series ids are not known yet and answers would be incomplete.
void FrontDoorComponent::refuse_until_ready() {
    router_.wrap_handlers([this](const http::Route& route) -> http::Handler {
        if (route.access == http::Access::open) return route.handler;
        return [this, inner = route.handler](const http::Request& request) {
            const std::vector<std::string> reasons = shared_.readiness.reasons();
            if (reasons.empty()) return inner(request);
            http::Response refusal = http::error_response(503, "unavailable", "not ready yet: " + reasons.front());
            refusal.headers.emplace_back("Retry-After", "1");
            return refusal;
        };
    });
}

Status FrontDoorComponent::listen() {
    const config::Config& config = shared_.config;
    router_.wrap_handlers(http::metered_handler);
    audit::audit_handlers(router_, *shared_.audit_log);
    if (nodes_ != nullptr) nodes_->forward_to_leader(router_);
    api::limit_concurrent_deletions(router_);
    refuse_until_ready();
    if (nodes_ != nullptr) nodes_->serve_forwarded(router_);
    http::add_health_routes(router_, shared_.readiness);
    constexpr uint64_t HEALTH_MESSAGE_BYTES_MAX = 64 << 10;
    http::add_grpc_health(router_, shared_.readiness,
                          {.message_bytes_max = HEALTH_MESSAGE_BYTES_MAX, .ratio_max = config.http.decoded_ratio_max});
    http::add_own_metrics_route(router_);
    const std::string public_url = TRY(configured_public_url(config));
    http_ = config.http;
    if (const auto url = http::parse_url(public_url); url.ok()) http_.hosts.push_back(url->host);
    http::Server::Parts parts{.config = http_,
                              .policy = audit::with_audit_hook(access_policy(config), *shared_.audit_log),
                              .router = router_,
                              .authenticator = nodes_ != nullptr ? nodes_->authenticator(identity_.authenticator())
                                                                 : identity_.authenticator(),
                              .files = files_.get(),
                              .clock = shared_.clock,
                              .tls = tls_.get(),
                              .proxy_programs = config.auth.proxy_programs};
    if (const auto pool = config.query.all_memory)
        parts.reserve_memory = [pool](uint64_t bytes) { return reserve_from(pool, bytes); };
    constexpr uint64_t KAFKA_WRITERS = 16;
    if (config.shards.is_enabled()) parts.extra_workers = KAFKA_WRITERS;
    parts.body_limits = configured_body_limits(config);
    take_links(parts);
    server_ = TRY(http::Server::start(parts));
    const auto main_entrance = TRY(server_->open(TRY(parse_entrance("main", config.server.listen))));
    shared_.server.address = main_entrance->address.to_string();
    shared_.server.public_url = public_url.empty() ? default_public_url(config, main_entrance->address) : public_url;
    // programs of this machine are known by the address they ask, and need no key there
    if (const net::Address& address = main_entrance->address; !address.is_loopback() && !net::is_wildcard(address))
        open_aliases({fmt::format("127.0.0.1:{}", address.port)}, "server.listen");
    open_aliases(config.server.aliases, "server.aliases");
    open_aliases(config.server.default_aliases, "server.default_aliases");
    for (const std::string& text : config.server.proxy_listen) {
        http::Entrance entrance = TRY(parse_entrance("proxy", text));
        entrance.for_proxies = true;
        const auto opened = TRY(server_->open(std::move(entrance)).context("server.proxy_listen"));
        shared_.server.aliases.push_back({.address = opened->address.to_string() + opened->path_prefix, .error = ""});
    }
    return identity_.announce(local_url());
}

void FrontDoorComponent::open_aliases(const std::vector<std::string>& addresses, const std::string& key) {
    std::string why;
    for (const std::string& text : addresses) {
        Result<http::Entrance> entrance = parse_entrance("alias", text);  // `open` has checked them
        const auto alias = entrance.ok() ? server_->open(*entrance) : entrance.error();
        if (!alias.ok()) why += (why.empty() ? "" : "; ") + alias.error().message;
        shared_.server.aliases.push_back(
            {.address = alias.ok() ? (*alias)->address.to_string() + (*alias)->path_prefix : text,
             .error = alias.ok() ? "" : alias.error().message});
    }
    if (!why.empty()) not_open_.push_back(fmt::format("{} ({})", why, key));
}

std::vector<std::string> FrontDoorComponent::not_open() const {
    return not_open_;
}

// A browser cannot open the wildcard address 0.0.0.0 or [::].
std::string FrontDoorComponent::local_url() const {
    const std::string& text = shared_.server.address;
    const Result<net::Address> address = net::Address::parse(text);
    if (!address.ok() || address->is_loopback()) return "http://" + text;
    if (net::is_wildcard(*address))
        return fmt::format("http://{}:{}", address->host == "::" ? "[::1]" : "127.0.0.1", address->port);
    for (const api::ServerFacts::Alias& alias : shared_.server.aliases)
        if (const auto other = net::Address::parse(alias.address);
            alias.error.empty() && other.ok() && other->is_loopback())
            return "http://" + alias.address;
    return "http://" + text;
}

std::string FrontDoorComponent::login_link() const {
    std::string link = local_url() + (shared_.config.forward.only ? "/status" : "/");
    if (is_authentication_off()) return link;
    // Output that is not a terminal is a log, whose readers could use the link. With provisioned keys, nobody needs one.
    if (::isatty(STDOUT_FILENO) != 1 || !shared_.config.auth.admin_key_file.empty()) return link;
    const Result<std::string> token = catalog_.sessions().make_login_token(std::string(ADMIN));
    if (token.ok()) return link + "#t=" + *token;
    if (shared_.cluster != nullptr && may_pass(token.error().code)) return link;  // another node leads
    log_warn("app", "cannot create a login link", {{"error", token.error().message}});
    return link;
}

void FrontDoorComponent::stop() {
    identity_.stop_asking();
    if (server_) server_->stop();
}

}  // namespace belfry::app
