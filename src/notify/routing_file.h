#pragma once

#include "catalog/changes.h"
#include "notify/engine.h"

#include <mutex>
#include <string>
#include <vector>

namespace belfry::notify {

/// The texts that the `templates` of a routing's YAML name. Paths begin at `directory`; `allowed` (patterns) bounds them
/// when it is not null. Patterns without a file are given in `missing`.
[[nodiscard]] Result<std::vector<TextFile>> read_templates(std::string_view yaml,
                                                           const std::string& directory,
                                                           const std::vector<std::string>* allowed,
                                                           std::vector<std::string>& missing);

struct LoadedRouting {
    RoutingSource source;
    RoutingPtr routing;
    std::vector<std::string> missing_templates;  // as in Alertmanager, such files may come later
};
/// Reads an Alertmanager configuration and the files that it names. Routes may name receivers that only the catalog has.
[[nodiscard]] Result<LoadedRouting> load_routing_file(const std::string& path, const NotifyConfig& config);

/// An Alertmanager's file on this machine (alarms.routing_file), which is the default tenant's routing: saved like one
/// that came by the API, whenever it or a file that it names is another. Any thread.
class RoutingFile {
  public:
    struct Parts {
        std::string path;
        const catalog::Catalog& catalog;
        catalog::Changes& changes;
        Engine& engine;
    };
    explicit RoutingFile(Parts parts) : parts_(std::move(parts)) {}

    /// An error leaves the routing as it was.
    [[nodiscard]] Status load();
    /// Logs what is wrong once a change.
    void load_if_changed();
    /// Why the file is not in effect. Does not wait for a load.
    [[nodiscard]] Status last_load() const;

  private:
    [[nodiscard]] Result<catalog::Document> read(std::vector<std::string>& warnings) const;
    [[nodiscard]] Status save(const catalog::Document& document);
    [[nodiscard]] Status apply(const Result<catalog::Document>& document);
    const Parts parts_;
    std::mutex mutex_;                 // guards seen_; held over a load
    std::string seen_;                 // the document, or the error, of the last look
    mutable std::mutex status_mutex_;  // guards last_load_
    Status last_load_;
};

}  // namespace belfry::notify
