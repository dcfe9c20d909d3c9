#pragma once

#include "app/component.h"
#include "app/configuration/referenced_files.h"

#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <vector>

namespace belfry::app {

/// Watches this node's referenced files, and reports those that are not in effect.
class ConfigurationComponent final : public Component {
  public:
    explicit ConfigurationComponent(Shared& shared) : shared_(shared) {}

    [[nodiscard]] Status open() override;
    void lead() override;
    void add_status(api::StatusFacts& out) const override;
    [[nodiscard]] Status reload() override;
    void every_second() override;

  private:
    struct Watched {
        ReferencedFile file;
        FileReport report = {};
        std::optional<uint64_t> settings_in_effect = {};  // a hash of `startup_settings`
        bool is_rejected = false;
        bool awaits_restart = false;
        bool was_reload_requested = false;  // since it began to await the restart
    };
    void load(Watched& watched) const;
    /// Visits all files, and then publishes their findings.
    void update(const std::function<void(Watched&)>& visit);

    Shared& shared_;
    int64_t seconds_ = 0;
    std::mutex load_mutex_;  // guards files_
    std::vector<Watched> files_;
    mutable std::mutex mutex_;  // guards findings_
    std::vector<FileFinding> findings_;
};

}  // namespace belfry::app
