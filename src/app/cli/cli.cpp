#include "app/cli/cli.h"

#include "api/auth/local_access.h"
#include "app/cli/commands.h"
#include "app/cli/print.h"
#include "app/service_manager.h"
#include "base/file.h"
#include "base/hide_passwords.h"
#include "config/flags.h"
#include "http/trust.h"

#include <unistd.h>

namespace belfry::app {
namespace {

int print(const Outcome& outcome) {
    const std::string err = printable(hide_url_passwords(outcome.err), true);
    const std::string out = printable(outcome.out, true);
    std::fwrite(err.data(), 1, err.size(), stderr);
    std::fwrite(out.data(), 1, out.size(), stdout);
    // a reader that has closed the pipe (| head) is no error
    if (std::fflush(stdout) != 0 && errno != EPIPE) return 1;
    return outcome.status;
}

int run_server(const config::CommandLine& line, const Serve& serve) {
    auto loaded =
        config::load({.file = line.config_file, .environment = config::process_environment(), .flags = line.overrides});
    if (loaded.ok()) return serve(*loaded);
    notify_failure(take_notify_socket(), printable(hide_url_passwords(loaded.error().message), true));
    return print({.status = 2, .out = {}, .err = "belfry: " + loaded.error().message + "\n"});
}

/// Also finds a server of the Debian package or an image, where the default directory does not exist.
config::CommandLine with_local_server(config::CommandLine line) {
    if (!line.url.empty() || api::LocalAccess::read(line.data_dir).ok()) return line;
    const bool is_unset = line.data_dir == config::CommandLine().data_dir && !real_file_system().exists(line.data_dir);
    const std::string base = is_unset ? "/var/lib/belfry" : line.data_dir;
    for (const std::string& directory : {base, base + "/data"}) {
        if (!api::LocalAccess::read(directory).ok()) continue;
        line.data_dir = directory;
        return line;
    }
    if (::access(base.c_str(), R_OK | X_OK) == 0) line.data_dir = base;  // of a stopped server
    return line;
}

Outcome run_with_server(const config::CommandLine& line) {
    auto remote = Remote::find(line);
    if (!remote.ok()) return failed(remote.error());
    switch (line.command) {
        case config::Command::query: return query_command(line, *remote, stdin);
        case config::Command::logs: return logs_command(line, *remote, stdout);
        case config::Command::status: return status_command(line, *remote);
        case config::Command::cluster_status: return cluster_status_command(line, *remote);
        case config::Command::cluster_remove: return cluster_remove_command(line, *remote);
        case config::Command::cluster_move_leader: return cluster_move_leader_command(line, *remote);
        case config::Command::open: return open_command(line, *remote);
        case config::Command::import_file: return import_command(line, *remote, stdin);
        case config::Command::export_file: return export_command(line, *remote, stdout);
        case config::Command::demo: return demo_command(line, *remote);
        case config::Command::keys_create: return keys_create_command(line, *remote, system_clock());
        case config::Command::keys_list: return keys_list_command(line, *remote);
        case config::Command::keys_revoke: return keys_revoke_command(line, *remote);
        case config::Command::get: return get_command(line, *remote);
        case config::Command::apply: return apply_command(line, *remote, stdin);
        case config::Command::schema: return schema_command(line, *remote);
        case config::Command::agents_list: return agents_list_command(line, *remote);
        case config::Command::agents_retire: return agents_retire_command(line, *remote);
        case config::Command::shards_status: return shards_status_command(line, *remote);
        case config::Command::shards_verify: return shards_verify_command(line, *remote);
        case config::Command::shards_adopt: return shards_adopt_command(line, *remote);
        case config::Command::why: return why_command(line, *remote, system_clock());
        case config::Command::alarms_list: return alarms_list_command(line, *remote);
        case config::Command::alarms_show: return alarms_show_command(line, *remote);
        case config::Command::alarms_history: return alarms_history_command(line, *remote);
        case config::Command::alarms_ack:
        case config::Command::alarms_mute: return alarms_quiet_command(line, *remote, system_clock());
        case config::Command::alarms_test: return alarms_test_command(line, *remote);
        case config::Command::notify_test: return notify_test_command(line, *remote);
        case config::Command::user_add: return user_add_command(line, *remote, stdin);
        case config::Command::user_list: return user_list_command(line, *remote);
        case config::Command::user_remove: return user_remove_command(line, *remote);
        case config::Command::user_passwd: return user_passwd_command(line, *remote, stdin);
        case config::Command::queue_topics: return queue_topics_command(line, *remote);
        case config::Command::queue_create: return queue_create_command(line, *remote);
        case config::Command::queue_delete: return queue_delete_command(line, *remote);
        case config::Command::queue_produce: return queue_produce_command(line, *remote, stdin);
        case config::Command::queue_consume: return queue_consume_command(line, *remote, stdout);
        case config::Command::queue_groups: return queue_groups_command(line, *remote);
        case config::Command::queue_reset: return queue_reset_command(line, *remote);
        case config::Command::px_run: return px_run_command(line, *remote, stdin, stdout);
        case config::Command::px_list: return px_list_command(line, *remote);
        case config::Command::px_show: return px_show_command(line, *remote);
        case config::Command::px_live: return px_live_command(line, *remote);
        case config::Command::backup: return backup_command(line, *remote, stdout);
        default: break;
    }
    INVARIANT(false, "commands without a server were handled before");
    return {};
}

}  // namespace

int run_cli(const std::vector<std::string>& arguments, const Serve& serve) {
    const auto parsed = config::parse_flags(arguments);
    if (const auto* usage = std::get_if<config::Usage>(&parsed)) {
        std::FILE* to = usage->status == 0 ? stdout : stderr;
        std::fwrite(usage->text.data(), 1, usage->text.size(), to);
        return usage->status;
    }
    const auto& line = std::get<config::CommandLine>(parsed);
    http::set_ca_file(line.ca_file);
    switch (line.command) {
        case config::Command::serve: return run_server(line, serve);
        case config::Command::check_config: return print(check_config_command(line));
        case config::Command::check_rules: return print(check_rules_command(line, stdin));
        case config::Command::backups_list: return print(backups_list_command(line));
        case config::Command::backups_prune: return print(backups_prune_command(line));
        case config::Command::restore: return print(restore_command(line, stdin));
        case config::Command::verify: return print(verify_command(line, stdin));
        case config::Command::agent: return print(agent_command(line));
        case config::Command::kubernetes_operator: return print(operator_command(line));
        case config::Command::cluster_dissolve: return print(cluster_dissolve_command(line));
        case config::Command::version: return print(version_command(line));
        case config::Command::support_bundle: return print(support_bundle_command(with_local_server(line), stdout));
        case config::Command::completion:
            return print({.status = 0, .out = config::completion_script(line.shell), .err = {}});
        default: return print(run_with_server(with_local_server(line)));
    }
}

}  // namespace belfry::app
