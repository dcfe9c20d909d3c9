#pragma once

#include "queue/topic.h"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace belfry::datapath {

/// A file or directory at the top of the data directory. Backup, restore, verification, the copy for another node and the check
/// for missing data all read this table, so new persistent state needs a row here. Its verification is in file_checks.cpp.
struct Entry {
    enum class Scope {
        replicated,  // the same on all nodes of a cluster; a resync replaces it
        local,       // belongs to this node
        rebuilt,     // temporary, or created again when it is missing
    };
    enum class Kind {
        wal,
        store,     // a manifest and immutable files
        database,  // SQLite
        topics,    // users' topics, which have a Raft group of their own
        other,
    };
    std::string_view name;
    Scope scope = Scope::local;
    Kind kind = Kind::other;
    bool in_backup = false;
    bool is_secret = false;  // only its owner may read it
    /// Of an entry that is built from a topic of the WAL.
    queue::Topic topic = queue::Topic::metrics;
    std::string_view holds;  // for the error that it is missing
    /// Data directories of older releases lack it although their WAL is truncated. `NAME.created` tells that it has existed.
    bool has_marker = false;
};

namespace entry {
using Scope = Entry::Scope;
using Kind = Entry::Kind;

constexpr Entry view(
    std::string_view name, Kind kind, queue::Topic topic, std::string_view holds, bool marker = false) {
    return {name, Scope::replicated, kind, true, false, topic, holds, marker};
}

inline constexpr Entry WAL{.name = "log", .scope = Scope::replicated, .kind = Kind::wal};
inline constexpr Entry BLOBS = view("blobs", Kind::store, queue::Topic::spans, "all request and response bodies", true);
inline constexpr Entry TRACES = view("traces", Kind::store, queue::Topic::spans, "all spans");
inline constexpr Entry LOGS = view("logs", Kind::store, queue::Topic::logs, "all log lines", true);
inline constexpr Entry METRICS = view("metrics", Kind::store, queue::Topic::metrics, "all samples");
inline constexpr Entry TOPICS{.name = "topics",
                              .scope = Scope::replicated,
                              .kind = Kind::topics,
                              .in_backup = true,
                              .holds = "all topics",
                              .has_marker = true};
inline constexpr Entry CATALOG =
    view("catalog.sqlite", Kind::database, queue::Topic::definitions, "all users, keys, dashboards and alarms");
inline constexpr Entry ALARMS = view("alarms.sqlite", Kind::database, queue::Topic::transitions, "the alarm history");
inline constexpr Entry NOTIFICATIONS{
    .name = "notify.sqlite", .scope = Scope::replicated, .kind = Kind::database, .in_backup = true};
inline constexpr Entry ALARM_WINDOWS{.name = "alarms", .scope = Scope::replicated};
inline constexpr Entry SPAN_METRICS{.name = "trends", .scope = Scope::replicated, .in_backup = true};
inline constexpr Entry READ_MARKS{.name = "log_marks.json", .scope = Scope::replicated};
inline constexpr Entry TOKEN_KEY{.name = "identity.key", .scope = Scope::replicated, .is_secret = true};

inline constexpr Entry READ_POSITIONS{.name = "log_sources.json", .in_backup = true};
inline constexpr Entry CERTIFICATES{.name = "tls", .in_backup = true, .is_secret = true};
inline constexpr Entry CLOCK{.name = "clock", .in_backup = true};
inline constexpr Entry HOST_NAME{.name = "hostname", .in_backup = true};
inline constexpr Entry RETENTION{.name = "retention.json", .in_backup = true};
inline constexpr Entry FORWARD_POSITIONS{.name = "forward"};
inline constexpr Entry TRANSFORM_POSITION{.name = "transform.position"};
inline constexpr Entry CAPTURED_TABLES{.name = "capture", .is_secret = true};
inline constexpr Entry SNAPSHOTS{.name = "snapshots"};
inline constexpr Entry NODE_FILE{.name = "cluster.json"};
inline constexpr Entry REMOVED_MARKER{.name = "cluster.removed"};
inline constexpr Entry COPY_WANTED{.name = "copy.wanted"};
inline constexpr Entry TOPICS_WANTED{.name = "topics.wanted"};

inline constexpr Entry LOCK{.name = "lock", .scope = Scope::rebuilt};
inline constexpr Entry RESERVE{.name = "reserve", .scope = Scope::rebuilt};
inline constexpr Entry LOCAL_ACCESS{.name = "server.json", .scope = Scope::rebuilt, .is_secret = true};
inline constexpr Entry CONFIG_FILES{.name = "config_files", .scope = Scope::rebuilt};
inline constexpr Entry DEMO_RULES{.name = "demo_rules.yml", .scope = Scope::rebuilt};
inline constexpr Entry INCOMING_COPY{.name = "incoming", .scope = Scope::rebuilt};
inline constexpr Entry REPAIR_COPY{.name = "repair", .scope = Scope::rebuilt};
inline constexpr Entry SHARDS{.name = "shards", .scope = Scope::rebuilt};
inline constexpr Entry CHECKSUMS{.name = "checksums", .scope = Scope::rebuilt};
inline constexpr Entry CORRUPT_FILES{.name = "corrupt-files.txt", .scope = Scope::rebuilt};
inline constexpr Entry DIAGNOSTICS{.name = "diagnostics", .scope = Scope::rebuilt};
}  // namespace entry

/// A resync that needs disk space deletes the directories in this order.
inline constexpr Entry ENTRIES[] = {entry::WAL,
                                    entry::BLOBS,
                                    entry::TRACES,
                                    entry::LOGS,
                                    entry::METRICS,
                                    entry::TOPICS,
                                    entry::CATALOG,
                                    entry::ALARMS,
                                    entry::NOTIFICATIONS,
                                    entry::ALARM_WINDOWS,
                                    entry::SPAN_METRICS,
                                    entry::READ_MARKS,
                                    entry::TOKEN_KEY,
                                    entry::READ_POSITIONS,
                                    entry::CERTIFICATES,
                                    entry::CLOCK,
                                    entry::HOST_NAME,
                                    entry::RETENTION,
                                    entry::FORWARD_POSITIONS,
                                    entry::TRANSFORM_POSITION,
                                    entry::CAPTURED_TABLES,
                                    entry::SNAPSHOTS,
                                    entry::NODE_FILE,
                                    entry::REMOVED_MARKER,
                                    entry::COPY_WANTED,
                                    entry::TOPICS_WANTED,
                                    entry::LOCK,
                                    entry::RESERVE,
                                    entry::LOCAL_ACCESS,
                                    entry::CONFIG_FILES,
                                    entry::DEMO_RULES,
                                    entry::INCOMING_COPY,
                                    entry::REPAIR_COPY,
                                    entry::SHARDS,
                                    entry::CHECKSUMS,
                                    entry::CORRUPT_FILES,
                                    entry::DIAGNOSTICS};

[[nodiscard]] std::vector<Entry> entries_of(Entry::Kind kind);
/// The row of a path that is relative to the data directory. It also covers a marker, a spare copy, a temporary file and
/// SQLite's journals. Null if there is none.
[[nodiscard]] const Entry* find_entry(std::string_view path);
/// The names of the files that hold an entry's data: its own, and the journals of a database.
[[nodiscard]] std::vector<std::string> file_names(const Entry& row);

/// The paths in a data directory, a snapshot or a backup.
class Layout {
  public:
    explicit Layout(std::string path) : path_(std::move(path)) {}

    [[nodiscard]] const std::string& path() const { return path_; }
    [[nodiscard]] std::string path_of(const Entry& row) const { return path_ + "/" + std::string(row.name); }
    /// For a relative name that was listed or reported, and that `find_entry` knows.
    [[nodiscard]] std::string file(const std::string& name) const { return path_ + "/" + name; }
    /// The file whose absence means that a store or a database is gone.
    [[nodiscard]] std::string essential_file(const Entry& row) const;
    [[nodiscard]] std::string created_marker(const Entry& row) const { return path_of(row) + ".created"; }

    [[nodiscard]] std::string wal() const { return path_of(entry::WAL); }
    [[nodiscard]] std::string topics() const { return path_of(entry::TOPICS); }
    [[nodiscard]] std::string catalog() const { return path_of(entry::CATALOG); }
    [[nodiscard]] std::string alarms() const { return path_of(entry::ALARMS); }
    [[nodiscard]] std::string notifications() const { return path_of(entry::NOTIFICATIONS); }
    [[nodiscard]] std::string alarm_windows() const { return path_of(entry::ALARM_WINDOWS) + "/windows"; }
    [[nodiscard]] std::string span_metrics() const { return path_of(entry::SPAN_METRICS) + "/counts"; }
    [[nodiscard]] std::string read_marks() const { return path_of(entry::READ_MARKS); }
    [[nodiscard]] std::string token_key() const { return path_of(entry::TOKEN_KEY); }
    [[nodiscard]] std::string read_positions() const { return path_of(entry::READ_POSITIONS); }
    [[nodiscard]] std::string certificates() const { return path_of(entry::CERTIFICATES); }
    [[nodiscard]] std::string clock() const { return path_of(entry::CLOCK); }
    [[nodiscard]] std::string forward() const { return path_of(entry::FORWARD_POSITIONS); }
    [[nodiscard]] std::string transform_position() const { return path_of(entry::TRANSFORM_POSITION); }
    [[nodiscard]] std::string captured_tables() const { return path_of(entry::CAPTURED_TABLES); }
    [[nodiscard]] std::string snapshots() const { return path_of(entry::SNAPSHOTS); }
    [[nodiscard]] std::string shards() const { return path_of(entry::SHARDS); }
    [[nodiscard]] std::string config_files() const { return path_of(entry::CONFIG_FILES); }
    [[nodiscard]] std::string demo_rules() const { return path_of(entry::DEMO_RULES); }
    [[nodiscard]] std::string node_file() const { return path_of(entry::NODE_FILE); }
    /// Exists after the cluster has removed this node.
    [[nodiscard]] std::string removed_marker() const { return path_of(entry::REMOVED_MARKER); }
    /// Exists while this node needs a resync.
    [[nodiscard]] std::string copy_wanted() const { return path_of(entry::COPY_WANTED); }
    /// Exists while that resync must include users' topics.
    [[nodiscard]] std::string topics_wanted() const { return path_of(entry::TOPICS_WANTED); }
    /// Where a resync downloads the leader's snapshot, beside the data that it will replace.
    [[nodiscard]] Layout incoming_copy() const { return Layout(path_of(entry::INCOMING_COPY)); }
    /// Where a running node downloads the replacement for one damaged store.
    [[nodiscard]] Layout repair_copy() const { return Layout(path_of(entry::REPAIR_COPY)); }

  private:
    std::string path_;
};

}  // namespace belfry::datapath
