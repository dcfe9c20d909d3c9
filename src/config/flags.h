#pragma once

#include "config/load.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace belfry::config {

enum class Command {
    serve,
    check_config,
    check_rules,
    query,
    logs,
    status,
    open,
    import_file,
    export_file,
    demo,
    keys_create,
    keys_list,
    keys_revoke,
    agent,
    agents_list,
    agents_retire,
    shards_status,
    shards_adopt,
    shards_verify,
    kubernetes_operator,
    alarms_list,
    alarms_show,
    alarms_ack,
    alarms_mute,
    alarms_test,
    alarms_history,
    notify_test,
    user_add,
    user_list,
    user_remove,
    user_passwd,
    queue_topics,
    queue_create,
    queue_delete,
    queue_produce,
    queue_consume,
    queue_groups,
    queue_reset,
    px_run,
    px_list,
    px_show,
    px_live,
    backup,
    backups_list,
    backups_prune,
    restore,
    verify,
    cluster_status,
    cluster_remove,
    cluster_move_leader,
    cluster_dissolve,
    version,
    completion,
    get,
    apply,
    schema,
    why,
    support_bundle
};

/// How to reach an s3:// URL. An empty field falls back to AWS's environment variable.
struct BucketFlags {
    std::string endpoint;
    std::string region;
    std::string addressing;
    std::string credentials_file;
    std::string profile;
    std::string ca_file;
    std::string http_config_file;
    std::string kms_key_id;
};

/// What the user asked for. Fields of other commands stay empty.
struct CommandLine {
    Command command = Command::serve;

    // serve, check-config
    std::string config_file;
    Overrides overrides;          // (key name, value) of the flags
    bool print_defaults = false;  // check-config --defaults

    // every command that talks to a running server
    std::string url;      // "" = what the data directory says, else http://127.0.0.1:2353
    std::string key;      // API key; "" = the data directory's
    std::string ca_file;  // whom to trust over https; "" = the machine's CAs
    std::string data_dir = "./belfry-data";
    bool json = false;

    // query, logs
    std::string expression;
    std::string time;   // "" = now
    std::string start;  // with end and step: a range
    std::string end;
    std::string step;
    uint64_t limit = 100;  // logs: lines
    bool follow = false;   // logs: until a signal ends it

    // import, export, backup, restore, verify, support-bundle
    std::string file;                    // "-" = standard input or output
    std::vector<std::string> selectors;  // export
    bool dry_run = false;                // import: shows what would be stored
    std::string kind;                    // import: "text", "csv", "json"; "" = by the file's name
    std::string format;                  // import: the columns of a CSV file
    std::vector<std::pair<std::string, std::string>> csv_options;  // import: separator, decimal, dates, zone
    std::string charset;                                           // import: "" = as the bytes tell
    std::string directory;                                         // export
    std::vector<std::string> signals;                              // of a directory; empty = all
    std::string checkpoint_file;                                   // import: "" = in the working directory
    std::string http_config_file;                                  // import from Prometheus
    bool keep_external_labels = false;                             // import from Prometheus

    // backup, backups, restore and verify, when `file` is an s3:// URL
    BucketFlags bucket;
    std::string backup_id;     // "" = the newest
    bool with_shards = false;  // backup
    std::string shards_url;    // restore
    uint32_t keep = 0;         // prune: how many backups stay

    std::vector<std::string> files;  // check-rules, apply

    // get (`kind`, `resource_name`), apply (`dry_run`)
    std::string tenant;
    std::string resource_set = "default";
    bool prune = false;
    bool force = false;
    bool confirmed = false;

    uint32_t node = 0;    // cluster: a node's number
    bool remove = false;  // demo; shards adopt --delete-local
    bool quiet = false;   // status: the exit code only

    // keys
    std::string key_name;
    std::string scope;
    std::string expires;  // duration; "" = never
    std::string key_id;
    std::vector<std::string> permissions;

    std::string to;     // agent
    std::string agent;  // agents retire: a name or an ID

    // operator
    std::string resource_name;
    std::string kubeconfig;
    std::string key_file;

    // user
    std::string user_name;
    std::string project = "default";
    std::vector<std::string> roles;
    bool password_stdin = false;

    // alarms (words: `expression`; how long: `expires`; to withdraw: `remove`), notify
    std::string state;
    std::string severity;
    std::string alarm_id;
    std::string reason;
    std::string method;

    // queue (consume: `limit`, `follow`; search: `expression`; reset: `to`, `dry_run`)
    std::string topic;
    uint32_t partitions = 1;
    std::string record_key;
    std::string from = "newest";
    bool lag = false;        // groups: by partition
    bool has_limit = false;  // consume, search: --limit was given
    std::string group;
    int32_t partition = -1;  // reset: -1 is all

    // px (-f: `file`)
    std::string script_name;
    std::string output_format = "table";
    std::vector<std::string> script_arguments;  // the words after `--`

    std::string shell;  // completion

    // why (also `start` and `end`)
    std::string entity;
    std::string environment;
    std::string since;
};

/// Nothing to run: help was asked for (status 0), or the usage is wrong (status 2).
struct Usage {
    int status = 0;
    std::string text;
};

[[nodiscard]] std::variant<CommandLine, Usage> parse_flags(const std::vector<std::string>& arguments);

/// A script that completes commands and options in bash, zsh or fish.
[[nodiscard]] std::string completion_script(std::string_view shell);

}  // namespace belfry::config
