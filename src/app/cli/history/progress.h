#pragma once

#include "base/clock.h"

#include <unistd.h>
#include <string_view>

namespace belfry::app {

/// Reports on standard error while a long command runs: in one line on a terminal, otherwise in a line every ten seconds.
class Progress {
  public:
    Progress() = default;
    Progress(const Progress&) = delete;
    Progress& operator=(const Progress&) = delete;
    ~Progress() { clear(); }

    void update(std::string_view text);
    void hide_updates() { shown_ms_ = INT64_MAX; }
    /// A line that is always printed, and stays.
    void note(std::string_view text);

  private:
    void clear();

    const bool is_terminal_ = ::isatty(STDERR_FILENO) == 1;
    int64_t shown_ms_ = system_clock().monotonic_ms();
    bool has_open_line_ = false;
};

}  // namespace belfry::app
