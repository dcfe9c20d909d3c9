#pragma once

#include "app/cli/outcome.h"
#include "app/cli/remote.h"
#include "base/clock.h"
#include "config/flags.h"

#include <cstdio>

namespace belfry::app {

// One function a command. Those with a Remote talk to a running server through its public API, as anybody could.

[[nodiscard]] Outcome check_config_command(const config::CommandLine& line);
[[nodiscard]] Outcome check_rules_command(const config::CommandLine& line, std::FILE* input);
[[nodiscard]] Outcome version_command(const config::CommandLine& line);
/// Reads the data directory if the server does not respond.
[[nodiscard]] Outcome support_bundle_command(const config::CommandLine& line, std::FILE* output);

[[nodiscard]] Outcome query_command(const config::CommandLine& line, const Remote& remote, std::FILE* input);
/// With `follow` it writes to `output` until that is closed or a signal ends it.
[[nodiscard]] Outcome logs_command(const config::CommandLine& line, const Remote& remote, std::FILE* output);
[[nodiscard]] Outcome why_command(const config::CommandLine& line, const Remote& remote, const Clock& clock);
[[nodiscard]] Outcome status_command(const config::CommandLine& line, const Remote& remote);
[[nodiscard]] Outcome open_command(const config::CommandLine& line, const Remote& remote);
[[nodiscard]] Outcome import_command(const config::CommandLine& line, const Remote& remote, std::FILE* input);
[[nodiscard]] Outcome export_command(const config::CommandLine& line, const Remote& remote, std::FILE* output);
[[nodiscard]] Outcome demo_command(const config::CommandLine& line, const Remote& remote);
[[nodiscard]] Outcome keys_create_command(const config::CommandLine& line, const Remote& remote, Clock& clock);
[[nodiscard]] Outcome keys_list_command(const config::CommandLine& line, const Remote& remote);
[[nodiscard]] Outcome keys_revoke_command(const config::CommandLine& line, const Remote& remote);
[[nodiscard]] Outcome alarms_list_command(const config::CommandLine& line, const Remote& remote);
[[nodiscard]] Outcome alarms_show_command(const config::CommandLine& line, const Remote& remote);
[[nodiscard]] Outcome alarms_history_command(const config::CommandLine& line, const Remote& remote);
/// Acknowledges or mutes, or (`remove`) withdraws it.
[[nodiscard]] Outcome alarms_quiet_command(const config::CommandLine& line, const Remote& remote, Clock& clock);
[[nodiscard]] Outcome alarms_test_command(const config::CommandLine& line, const Remote& remote);
[[nodiscard]] Outcome notify_test_command(const config::CommandLine& line, const Remote& remote);
[[nodiscard]] Outcome user_add_command(const config::CommandLine& line, const Remote& remote, std::FILE* input);
[[nodiscard]] Outcome user_list_command(const config::CommandLine& line, const Remote& remote);
[[nodiscard]] Outcome user_remove_command(const config::CommandLine& line, const Remote& remote);
[[nodiscard]] Outcome user_passwd_command(const config::CommandLine& line, const Remote& remote, std::FILE* input);
[[nodiscard]] Outcome queue_topics_command(const config::CommandLine& line, const Remote& remote);
[[nodiscard]] Outcome queue_create_command(const config::CommandLine& line, const Remote& remote);
[[nodiscard]] Outcome queue_delete_command(const config::CommandLine& line, const Remote& remote);
[[nodiscard]] Outcome queue_produce_command(const config::CommandLine& line, const Remote& remote, std::FILE* input);
/// With `follow` it writes to `output` until that is closed or a signal ends it.
[[nodiscard]] Outcome queue_consume_command(const config::CommandLine& line, const Remote& remote, std::FILE* output);
[[nodiscard]] Outcome queue_groups_command(const config::CommandLine& line, const Remote& remote);
[[nodiscard]] Outcome queue_reset_command(const config::CommandLine& line, const Remote& remote);
/// Writes to `output` as the rows arrive. A streaming script runs until `output` is closed or a signal ends it.
[[nodiscard]] Outcome px_run_command(const config::CommandLine& line,
                                     const Remote& remote,
                                     std::FILE* input,
                                     std::FILE* output);
[[nodiscard]] Outcome px_list_command(const config::CommandLine& line, const Remote& remote);
[[nodiscard]] Outcome px_show_command(const config::CommandLine& line, const Remote& remote);
/// Uses the terminal on standard input and output until the user quits.
[[nodiscard]] Outcome px_live_command(const config::CommandLine& line, const Remote& remote);
[[nodiscard]] Outcome get_command(const config::CommandLine& line, const Remote& remote);
[[nodiscard]] Outcome apply_command(const config::CommandLine& line, const Remote& remote, std::FILE* input);
[[nodiscard]] Outcome schema_command(const config::CommandLine& line, const Remote& remote);
[[nodiscard]] Outcome agents_list_command(const config::CommandLine& line, const Remote& remote);
[[nodiscard]] Outcome agents_retire_command(const config::CommandLine& line, const Remote& remote);
[[nodiscard]] Outcome shards_status_command(const config::CommandLine& line, const Remote& remote);
/// Waits for the upload.
[[nodiscard]] Outcome shards_adopt_command(const config::CommandLine& line, const Remote& remote);
[[nodiscard]] Outcome shards_verify_command(const config::CommandLine& line, const Remote& remote);
/// Runs until a signal ends it.
[[nodiscard]] Outcome agent_command(const config::CommandLine& line);
/// Runs until a signal ends it.
[[nodiscard]] Outcome operator_command(const config::CommandLine& line);
[[nodiscard]] Outcome cluster_status_command(const config::CommandLine& line, const Remote& remote);
[[nodiscard]] Outcome cluster_remove_command(const config::CommandLine& line, const Remote& remote);
[[nodiscard]] Outcome cluster_move_leader_command(const config::CommandLine& line, const Remote& remote);
[[nodiscard]] Outcome cluster_dissolve_command(const config::CommandLine& line);
/// To a directory, a .tar file, a bucket or `output` ("-").
[[nodiscard]] Outcome backup_command(const config::CommandLine& line, const Remote& remote, std::FILE* output);
[[nodiscard]] Outcome backups_list_command(const config::CommandLine& line);
[[nodiscard]] Outcome backups_prune_command(const config::CommandLine& line);
/// Needs no server: fills the data directory of one that will start.
[[nodiscard]] Outcome restore_command(const config::CommandLine& line, std::FILE* input);
/// Needs no server and changes nothing.
[[nodiscard]] Outcome verify_command(const config::CommandLine& line, std::FILE* input);

}  // namespace belfry::app
