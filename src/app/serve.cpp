#include "app/app.h"
#include "app/cli/config_check.h"
#include "app/managed_agent.h"
#include "app/service_manager.h"
#include "base/crash_handler.h"
#include "base/hide_passwords.h"
#include "base/log.h"
#include "base/log_tail.h"
#include "base/scope_exit.h"
#include "cluster/startup.h"
#include "http/trust.h"

#include <sys/resource.h>
#include <unistd.h>
#include <csignal>

namespace belfry::app {
namespace {

// As many open files as the system lets us have: every idle agent is one.
void raise_file_limit() {
    rlimit limit{};
    if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
    limit.rlim_cur = limit.rlim_max;
    ::setrlimit(RLIMIT_NOFILE, &limit);
}

/// `in_cluster`: also the one by which the server asks to be started again.
sigset_t stop_signals(bool in_cluster) {
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGINT);
    sigaddset(&set, SIGTERM);
    sigaddset(&set, SIGHUP);
    if (in_cluster) sigaddset(&set, cluster::START_AGAIN);
    return set;
}

/// SQLite reports some failures on a full disk only as "disk I/O error".
std::string full_disk_hint(const std::string& data_dir) {
    constexpr uint64_t STARTUP_BYTES = 4 << 20;
    const Result<DiskSpace> space = real_file_system().space(data_dir);
    if (!space.ok() || space->free_bytes >= STARTUP_BYTES) return "";
    return fmt::format("\nThe disk of {} is full. Free at least {} MiB and start again.", data_dir,
                       STARTUP_BYTES >> 20);
}

std::string access_hint(const Error& error, const std::string& data_dir, bool is_systemd_service) {
    const auto mentions = [&](std::string_view text) { return error.message.find(text) != std::string::npos; };
    if (!mentions(data_dir)) return "";
    if (is_systemd_service && mentions("Read-only file system"))
        return fmt::format(
            "\nIf the file system is mounted read-write, the systemd unit forbids the write: create {0} for the "
            "service's user, and add ReadWritePaths={0} with `systemctl edit`.",
            data_dir);
    if (!mentions("Permission denied")) return "";
    if (::access(data_dir.c_str(), W_OK) != 0)
        return fmt::format(
            "\nBelfry runs as UID {}, which needs write access to {}. Use chown on the directory or its volume.",
            ::geteuid(), data_dir);
    return fmt::format("\nIf Belfry has run as another user, such as root, restore the owner of {} with chown -R.",
                       data_dir);
}

Result<std::unique_ptr<App>> start(const config::Loaded& loaded) {
    auto app = App::start(loaded, system_clock());
    // A cluster node resyncs at its next start. Damage in the topics can show only after the WAL has been replaced.
    for (int resyncs = 0; resyncs < 2 && !app.ok() && !loaded.config.cluster.secret_file.empty(); ++resyncs) {
        if (app.error().code != Code::corrupt && app.error().code != Code::damaged) break;
        log_warn("cluster", "found corrupt data at startup", {{"error", app.error().message}});
        app = App::start(loaded, system_clock());
    }
    return app;
}

/// Reports why the server did not start, and returns the exit code.
int report_failed_start(const Error& error, const std::string& data_dir, const std::string& notify_socket) {
    if (error.code == Code::unavailable && stop_is_pending()) {
        log_info("app", "stopping during startup", {{"reason", hide_url_passwords(error.message)}});
        return 0;
    }
    append_to_log_tail({.time_ms = system_clock().now_ms(),
                        .level = LogLevel::error,
                        .folder = "app",
                        .message = "startup failed",
                        .fields = {{"error", hide_url_passwords(error.message)}}});
    const std::string reason = hide_url_passwords(error.message) + full_disk_hint(data_dir) +
                               access_hint(error, data_dir, !notify_socket.empty());
    notify_failure(notify_socket, reason);
    fmt::print(stderr, "belfry: {}\n", reason);
    return 2;
}

/// Bounded, because a replay that fails is retried indefinitely.
void wait_for_replay(const App& app) {
    constexpr int64_t REPLAY_WAIT_MS = 30'000;
    const int64_t deadline_ms = system_clock().monotonic_ms() + REPLAY_WAIT_MS;
    while (!app.is_ready() && !stop_is_pending() && system_clock().monotonic_ms() < deadline_ms)
        std::this_thread::sleep_for(std::chrono::milliseconds(10));
}

LogLevel level_of(const std::string& name) {
    for (const LogLevel level : {LogLevel::debug, LogLevel::info, LogLevel::warn, LogLevel::error}) {
        if (to_string(level) == name) return level;
    }
    return LogLevel::info;
}

}  // namespace

int serve(const config::Loaded& loaded) {
    std::signal(SIGPIPE, SIG_IGN);
    raise_file_limit();
    const std::string notify_socket = take_notify_socket();
    const auto fail = [&](const Error& error) {
        return report_failed_start(error, loaded.config.server.data_dir, notify_socket);
    };
    set_log_level(level_of(loaded.config.server.log_level));
    set_log_json(loaded.config.server.log_format == "json");
    set_crash_output_json(loaded.config.server.log_format == "json");
    const ScopeExit save_log(save_log_tail);
    http::set_ca_file(loaded.config.server.ca_file);
    if (const Status pinned = pin_server(loaded.config, loaded.config.forward.to); !pinned.ok())
        return fail(pinned.error());
    const bool in_cluster = !loaded.config.cluster.secret_file.empty();
    // Blocked before any thread exists, so that only sigwait below gets them.
    const sigset_t signals = stop_signals(in_cluster);
    ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);

    // A cluster node can wait for its peers indefinitely, which must not block the boot or a package upgrade.
    if (in_cluster) notify_ready(notify_socket);
    Result<std::unique_ptr<App>> app = start(loaded);
    if (!app.ok()) return fail(app.error());
    for (const std::string& line : (*app)->greeting())
        fmt::print("{}\n", line);
    std::fflush(stdout);
    if (!in_cluster && !notify_socket.empty()) {
        wait_for_replay(**app);
        notify_ready(notify_socket);
    }

    int signal = 0;
    while (::sigwait(&signals, &signal) != 0 || signal == SIGHUP || signal == cluster::START_AGAIN) {
        if (signal == cluster::START_AGAIN) {
            app = make_error(Code::unavailable, "stopped");  // the old one has to be gone before
            app = start(loaded);
            if (!app.ok()) return fail(app.error());
            continue;
        }
        const Status done = (*app)->reload();
        log_info("app", done.ok() ? "reloaded" : "reload failed", {{"error", done.ok() ? "" : done.error().message}});
    }
    log_info("app", "stopping", {{"signal", signal}});
    // A second signal ends the process at once: everything acknowledged is in the log.
    std::signal(SIGINT, SIG_DFL);
    std::signal(SIGTERM, SIG_DFL);
    if (sigismember(&signals, cluster::START_AGAIN) == 1)
        std::signal(cluster::START_AGAIN, SIG_IGN);  // too late for a restart
    ::pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);
    (*app)->stop();
    return 0;
}

}  // namespace belfry::app
