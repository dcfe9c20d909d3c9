#pragma once

#include "ingest/files/find.h"
#include "ingest/files/followed_file.h"

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::ingest::files {

/// A log of which a file may be a rotated version, based on its name.
struct RotationOrigin {
    std::string log;
    /// 0 if only rotation produces such names. Otherwise the name may also be another program's (`web-2.log` next to
    /// `web.log`), and this identifies the naming scheme.
    char ambiguous_scheme = 0;

    /// The schemes of files in a directory that is only guessed to be an archive, by whether the name alone is ambiguous.
    static constexpr char ARCHIVED = 'd';
    static constexpr char ARCHIVED_AMBIGUOUS = 'D';
    [[nodiscard]] bool is_archived() const {
        return ambiguous_scheme == ARCHIVED || ambiguous_scheme == ARCHIVED_AMBIGUOUS;
    }
};
/// The names from which rotation can produce this one: `app.log.2.gz` and `app-20261224.log` come from `app.log`.
[[nodiscard]] std::vector<RotationOrigin> rotation_origins(std::string_view name);

/// The logs that are on disk at one moment, and their rotated files. Lists each directory once and opens no file.
class DiskScan {
  public:
    struct File {
        std::string path;      // the path that matches a pattern; empty if only rotation leads to the file
        std::string location;  // with symbolic links resolved
        FileLook look;
        std::vector<RotationOrigin> origins;  // with the logs' paths

        [[nodiscard]] bool is_listed() const { return !path.empty(); }
    };
    struct Log {
        const Pattern* pattern = nullptr;
        std::optional<FileId> current{};  // the file that has the log's path
        bool is_inferred = false;         // known only from the name of a rotated file
    };

    /// `former_logs` are paths that were tailed before; their rotated files count even if the path is gone.
    /// Archive directories below a log are searched if they were modified after `archived_after_ms`.
    DiskScan(const std::vector<Pattern>& patterns,
             LeftOut left_out,
             const std::set<std::string>& former_logs,
             const std::vector<std::string>& rotated_directories,
             int64_t archived_after_ms);

    /// Adds a file of `log` that has left the rotation scheme, such as `app.log.old`. It is looked for at `location` and,
    /// unless `name_prefix` is empty, under the names with that prefix next to the log.
    void add_moved(const FileId& id, const std::string& log, const std::string& location, std::string_view name_prefix);

    std::map<FileId, File> files;
    std::map<std::string, Log, std::less<>> logs;  // by path
    std::set<std::string> archives;  // compressed files that a pattern names, or whose format is unsupported

  private:
    /// The paths of logs, by the name of the file that they resolve to.
    using LogsByName = std::multimap<std::string, std::string>;
    /// Returns the entries that are named like archive directories. `is_guessed`: so was `directory`.
    std::vector<std::string> add_rotated(const std::string& directory, const LogsByName& logs_by_name, bool is_guessed);
    void add_archived(const std::string& directory, const LogsByName& logs_by_name, int depth);
    [[nodiscard]] const std::map<FileId, std::string>& names_by_id(const std::string& directory);

    const LeftOut left_out_;
    const int64_t archived_after_ms_;
    std::map<std::string, std::map<FileId, std::string>> names_by_id_;  // by directory
};

}  // namespace belfry::ingest::files
