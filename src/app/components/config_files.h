#pragma once

#include "app/component.h"
#include "app/components/catalog.h"
#include "cluster/config_files.h"

#include <optional>
#include <string>

namespace belfry::app {

/// Files of the configuration that only the leader reads: in a cluster the next one goes on with them.
class ConfigFileComponent final : public Component {
  public:
    ConfigFileComponent(Shared& shared, CatalogComponent& catalog) : shared_(shared), catalog_(catalog) {}

    /// What to read for a key of the configuration that names a file or a directory.
    [[nodiscard]] std::string path(const std::string& key,
                                   const std::string& value,
                                   cluster::ReplicatedConfigFiles::Validator validate = {}) {
        return book_ ? book_->path(key, value, std::move(validate)) : value;
    }

    [[nodiscard]] Status open() override;
    void ready() override { share(); }
    void every_minute() override { share(); }
    [[nodiscard]] Status reload() override {
        share();
        return {};
    }

  private:
    void share();

    Shared& shared_;
    CatalogComponent& catalog_;
    std::optional<cluster::ReplicatedConfigFiles> book_;  // of a node of a cluster
};

}  // namespace belfry::app
