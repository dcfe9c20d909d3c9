#include "app/cli/history/progress.h"

#include "app/cli/print.h"

namespace belfry::app {

void Progress::update(std::string_view text) {
    const int64_t now_ms = system_clock().monotonic_ms();
    if (now_ms - shown_ms_ < (is_terminal_ ? 500 : 10'000)) return;
    shown_ms_ = now_ms;
    if (!is_terminal_) return note(text);
    clear();
    std::fputs(printable(text, false).c_str(), stderr);
    has_open_line_ = true;
}

void Progress::note(std::string_view text) {
    clear();
    std::fprintf(stderr, "belfry: %s\n", printable(text, false).c_str());
}

void Progress::clear() {
    if (std::exchange(has_open_line_, false)) std::fputs("\r\x1b[K", stderr);
}

}  // namespace belfry::app
