#pragma once

#include "api/auth/authenticator.h"
#include "app/component.h"
#include "app/component_list.h"
#include "app/components/backups.h"
#include "app/components/catalog.h"
#include "app/components/log_sources.h"
#include "app/components/threshold.h"
#include "app/periodic.h"
#include "cluster/forwarding/fresh_authenticator.h"
#include "cluster/node.h"

#include <list>
#include <optional>

namespace belfry::app {

/// Connects the server to its `cluster::Node` and runs that node's threads. On a single node, it only adds the routes.
class NodesComponent final : public Component {
  public:
    struct Uses {
        datapath::DataPath& data_path;
        CatalogComponent& catalog;
        BackupComponent& backups;
        ThresholdComponent& threshold;
        LogSourceComponent& sources;
    };
    NodesComponent(Shared& shared, const ComponentList& all, const Uses& uses)
        : shared_(shared), all_(all), uses_(uses) {}

    [[nodiscard]] Status open() override;
    [[nodiscard]] Status listen() override;
    /// Holds back requests until this node has caught up, or has found no leader for some seconds.
    void start() override;
    void add_routes(http::Router& router) override;
    void add_status(api::StatusFacts& out) const override;
    /// In a cluster, wraps `inner`; on a single node, returns it. Once; `inner` outlives this.
    [[nodiscard]] http::Authenticator& authenticator(api::Authenticator& inner);
    /// Once all routes are added: forwards the requests that only the leader can handle.
    void forward_to_leader(http::Router& router);
    /// Once all handlers are final: serves the requests that other nodes forward.
    void serve_forwarded(const http::Router& router);
    void stop() override;

  private:
    [[nodiscard]] cluster::LocalServer local_server() const;

    Shared& shared_;
    const ComponentList& all_;
    const Uses uses_;
    std::unique_ptr<cluster::Node> node_;
    std::optional<cluster::FreshAuthenticator> authenticator_;
    std::list<Periodic> threads_;
};

}  // namespace belfry::app
