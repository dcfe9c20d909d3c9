#pragma once

#include <csignal>

namespace belfry::app {

/// Blocks SIGINT and SIGTERM, returns them for `sigwait`, and ignores SIGPIPE. Call it before the first thread starts, so that
/// all threads inherit the mask.
[[nodiscard]] inline sigset_t block_stop_signals() {
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGTERM);
    pthread_sigmask(SIG_BLOCK, &signals, nullptr);
    std::signal(SIGPIPE, SIG_IGN);
    return signals;
}

}  // namespace belfry::app
