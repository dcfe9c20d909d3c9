#pragma once

#include "app/component.h"
#include "app/components/catalog.h"
#include "app/components/identity.h"
#include "app/components/nodes.h"
#include "http/server.h"
#include "http/static_files.h"
#include "http/tls_server.h"

#include <memory>
#include <string>
#include <vector>

namespace belfry::app {

/// HTTP: its ports, TLS, the web interface, and what all routes have in common.
class FrontDoorComponent final : public Component {
  public:
    FrontDoorComponent(Shared& shared,
                       http::Router& router,
                       CatalogComponent& catalog,
                       IdentityComponent& identity,
                       NodesComponent& nodes)
        : shared_(shared), router_(router), catalog_(catalog), identity_(identity), nodes_(&nodes) {}
    /// For an agent, which is never part of a cluster.
    FrontDoorComponent(Shared& shared, http::Router& router, CatalogComponent& catalog, IdentityComponent& identity)
        : shared_(shared), router_(router), catalog_(catalog), identity_(identity) {}

    /// For programs of this machine, which need no TLS; without a path.
    [[nodiscard]] std::string local_url() const;
    [[nodiscard]] bool is_authentication_off() const { return identity_.authenticator().off(); }
    /// A link that logs a browser of this machine in, once; the plain address when no login is needed.
    [[nodiscard]] std::string login_link() const;

    [[nodiscard]] Status open() override;
    [[nodiscard]] Status listen() override;
    [[nodiscard]] std::vector<std::string> not_open() const override;
    void stop() override;

  private:
    [[nodiscard]] Status open_tls();
    void take_links(http::Server::Parts& parts);
    void refuse_until_ready();
    void open_aliases(const std::vector<std::string>& addresses, const std::string& key);

    Shared& shared_;
    http::Router& router_;
    CatalogComponent& catalog_;
    IdentityComponent& identity_;
    NodesComponent* const nodes_ = nullptr;
    http::HttpConfig http_;  // with the host of the public URL
    std::unique_ptr<http::StaticFiles> files_;
    std::unique_ptr<http::TlsServer> tls_;  // null without server.tls_certificate
    std::unique_ptr<http::Server> server_;  // from `listen` on
    std::vector<std::string> not_open_;
};

}  // namespace belfry::app
