#pragma once

#include "base/file.h"
#include "catalog/catalog.h"
#include "catalog/changes.h"
#include "raft/transport.h"

#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace belfry::cluster {

/// What a key of the configuration names, a file or a directory of files, as a document of the catalog has it.
struct ConfigFiles {
    NodeId node = 0;  // on whose disk it is
    std::string path;
    bool is_directory = false;
    std::vector<std::pair<std::string, std::string>> files;  // name and text
    friend bool operator==(const ConfigFiles&, const ConfigFiles&) = default;
};
[[nodiscard]] std::string encode_config_files(const ConfigFiles& files);
[[nodiscard]] Result<ConfigFiles> decode_config_files(std::string_view json);
/// `not_found` if no leader has replicated a file for the key.
[[nodiscard]] Result<ConfigFiles> replicated_config_files(const catalog::Catalog& catalog, const std::string& key);

/// Files of the configuration that only the node that leads reads. It reads its own disk, and shares what is there; the next
/// leader goes on with that when it has no such file itself. One object a leadership. Any thread.
class ReplicatedConfigFiles {
  public:
    struct Parts {
        FileSystem& files;  // this and the two below outlive this
        const catalog::Catalog& catalog;
        catalog::Changes& changes;
        NodeId node = 0;
        std::string directory;  // for the files of others
    };
    explicit ReplicatedConfigFiles(Parts parts) : parts_(std::move(parts)) {}

    /// An invalid version is not shared, so the other nodes keep the last valid one.
    using Validator = std::function<Status(const ConfigFiles&)>;
    /// What to read for a key that has this value here ("": none): that path, or a copy of what another node had.
    [[nodiscard]] std::string path(const std::string& key, const std::string& value, Validator validate = {});
    /// Shares what is new of the files that `path` was asked for. What this node has shared and has no more is forgotten.
    [[nodiscard]] Status share();

    static constexpr uint64_t BYTES_MAX = 8ULL << 20;  // of one key; more is refused
    static constexpr size_t FILES_MAX = 1'000;

  private:
    [[nodiscard]] Result<ConfigFiles> read(const std::string& path) const;
    [[nodiscard]] Result<std::string> write_copy(const std::string& key, const ConfigFiles& files) const;

    const Parts parts_;
    std::mutex mutex_;                             // guards both below
    std::map<std::string, std::string> values_;    // by key
    std::map<std::string, Validator> validators_;  // by key
};

}  // namespace belfry::cluster
