#pragma once

#include "app/component.h"
#include "app/components/catalog.h"
#include "app/configuration/file_report.h"
#include "app/periodic.h"

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace belfry::app {

/// Applies `server.resources_dir` when this node becomes the leader, when the files change, when one of their
/// resources is deleted, and on a reload. It prunes only what has been missing from the files for ten minutes.
class ResourceDirectoryComponent final : public Component {
  public:
    ResourceDirectoryComponent(Shared& shared, CatalogComponent& catalog)
        : shared_(shared), catalog_(catalog), directory_(shared.config.server.resources_dir) {}

    void ready() override;
    void add_status(api::StatusFacts& out) const override;
    [[nodiscard]] Status reload() override;
    void stop() override { watcher_.reset(); }

  private:
    struct AppliedResource {
        std::string kind;
        std::string tenant;
        std::string name;
    };

    void watch();
    [[nodiscard]] bool detect_deletion();
    [[nodiscard]] std::string signature() const;
    [[nodiscard]] std::vector<FileFinding> apply();

    Shared& shared_;
    CatalogComponent& catalog_;
    const std::string directory_;
    std::mutex apply_mutex_;  // guards the seven below
    std::vector<AppliedResource> applied_;
    std::weak_ptr<const catalog::Snapshot> checked_snapshot_;
    std::vector<std::string> referenced_;
    std::string seen_signature_;
    std::string applied_signature_;
    int64_t retry_at_ms_ = 0;
    std::map<std::string, int64_t> prune_at_ms_;  // monotonic; by the `name_key` of each resource that the files lack
    mutable std::mutex mutex_;                    // guards findings_
    std::vector<FileFinding> findings_;
    std::optional<Periodic> watcher_;
};

}  // namespace belfry::app
