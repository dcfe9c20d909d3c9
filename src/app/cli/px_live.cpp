// belfry px live: the terminal and the refresh loop.
#include "api/auth/local_access.h"
#include "app/cli/commands.h"
#include "app/cli/px_screen.h"
#include "app/cli/px_script.h"

#include <csignal>
#include <future>

#include <poll.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

namespace belfry::app {
namespace {

constexpr int64_t LIVE_REFRESH_MS = 2'000;
constexpr int64_t STALE_AFTER_MS = 5'000;
constexpr int RESIZE_CHECK_MS = 250;
// the alternate screen, without a cursor and without line wrapping
constexpr std::string_view ENTER_SCREEN = "\x1b[?1049h\x1b[?25l\x1b[?7l";
constexpr std::string_view LEAVE_SCREEN = "\x1b[?7h\x1b[?25h\x1b[?1049l";
constexpr int TERMINATING_SIGNALS[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT};

termios saved_terminal;  // global, because a signal handler restores it

void write_terminal(std::string_view bytes) {
    while (!bytes.empty()) {
        const ssize_t written = ::write(STDOUT_FILENO, bytes.data(), bytes.size());
        if (written <= 0) return;
        bytes.remove_prefix(static_cast<size_t>(written));
    }
}

/// Async-signal-safe.
void restore_terminal() {
    write_terminal(LEAVE_SCREEN);
    ::tcsetattr(STDIN_FILENO, TCSANOW, &saved_terminal);
}

/// Takes over the terminal while it exists. Ctrl+C stays a signal.
class FullScreen {
  public:
    FullScreen() {
        ::tcgetattr(STDIN_FILENO, &saved_terminal);
        struct sigaction action {};
        action.sa_handler = [](int number) {
            restore_terminal();
            ::raise(number);
        };
        action.sa_flags = static_cast<int>(SA_RESETHAND);
        for (const int number : TERMINATING_SIGNALS)
            ::sigaction(number, &action, nullptr);
        termios keys = saved_terminal;
        keys.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO);
        keys.c_cc[VMIN] = 1;
        keys.c_cc[VTIME] = 0;
        keys.c_cc[VSUSP] = _POSIX_VDISABLE;  // the shell would be left on the alternate screen
        ::tcsetattr(STDIN_FILENO, TCSANOW, &keys);
        write_terminal(ENTER_SCREEN);
    }
    ~FullScreen() {
        restore_terminal();
        for (const int number : TERMINATING_SIGNALS)
            std::signal(number, SIG_DFL);
    }
    FullScreen(const FullScreen&) = delete;
    FullScreen& operator=(const FullScreen&) = delete;
};

ScreenSize terminal_size() {
    winsize size{};
    if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_col == 0 || size.ws_row == 0) return {};
    return {.columns = size.ws_col, .lines = size.ws_row};
}

/// Empty if no key is pressed within a short time. Nothing if the terminal is gone.
std::optional<std::string> read_keys() {
    pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
    if (::poll(&input, 1, RESIZE_CHECK_MS) <= 0) return "";
    char keys[256];
    const ssize_t count = ::read(STDIN_FILENO, keys, sizeof keys);
    if (count <= 0) return std::nullopt;
    return std::string(keys, static_cast<size_t>(count));
}

Result<http::ClientResponse> request_result(const PxScript& script, const Remote& remote) {
    return remote.send(
        {.method = "POST", .path = "/api/v1/pxl", .content_type = "application/json", .body = script.request});
}

/// A restarted server has a new key, and may have another port. A stopped one must not lead to the default address.
void follow_restart(const config::CommandLine& line, Remote& remote) {
    if (!api::LocalAccess::read(line.data_dir).ok()) return;
    if (Result<Remote> found = Remote::find(line); found.ok()) remote = found.take_value();
}

Outcome show_result(const PxScript& script, const Result<http::ClientResponse>& response, PxScreen& screen) {
    if (!response.ok()) return failed(response.error());
    if (response->status != 200) return px_failure(script, *response);
    const Result<JsonView> result = JsonView::parse(response->body);
    if (!result.ok()) return failed(result.error());
    screen.show(*result);
    return {};
}

void run_screen(const config::CommandLine& line, const PxScript& script, Remote remote, PxScreen& screen) {
    const FullScreen terminal;
    const Clock& clock = system_clock();
    int64_t refreshed_ms = clock.monotonic_ms();
    std::future<Result<http::ClientResponse>> pending;
    std::string drawn;
    while (true) {
        if (std::string frame = screen.render(terminal_size()); frame != drawn) {
            write_terminal(frame);
            drawn = std::move(frame);
        }
        const std::optional<std::string> keys = read_keys();
        const PxScreen::Action action = keys ? screen.press(*keys, terminal_size()) : PxScreen::Action::quit;
        if (action == PxScreen::Action::quit) break;
        const int64_t elapsed_ms = clock.monotonic_ms() - refreshed_ms;
        if (!pending.valid()) {
            if (action != PxScreen::Action::refresh && (screen.is_paused() || elapsed_ms < LIVE_REFRESH_MS)) continue;
            follow_restart(line, remote);
            pending = std::async(std::launch::async, request_result, script, remote);
            refreshed_ms = clock.monotonic_ms();
        } else if (pending.wait_for(std::chrono::seconds(0)) == std::future_status::ready) {
            if (const Outcome outcome = show_result(script, pending.get(), screen); outcome.status != 0)
                screen.show_error(outcome.err);
            refreshed_ms = clock.monotonic_ms();
        } else if (elapsed_ms >= STALE_AFTER_MS) {
            screen.show_error(fmt::format("stale: no response for {} s", elapsed_ms / 1000));
        }
    }
    if (!pending.valid()) return;
    restore_terminal();
    std::_Exit(0);  // the request cannot be canceled
}

}  // namespace

Outcome px_live_command(const config::CommandLine& line, const Remote& remote) {
    if (line.file == "-" || line.script_name == "-")
        return failed(
            make_error(Code::invalid, "px live reads keys from standard input; pass the script with -f FILE"));
    config::CommandLine with_default = line;
    if (line.file.empty() && line.script_name.empty()) with_default.script_name = "http_data";
    const Result<PxScript> script = load_px_script(with_default, remote, stdin);
    if (!script.ok()) return failed(script.error());
    if (!script->help.empty()) return {.out = script->help};
    if (::isatty(STDIN_FILENO) == 0 || ::isatty(STDOUT_FILENO) == 0)
        return failed(make_error(Code::invalid, "px live requires a terminal; use px run instead"));
    PxScreen screen(script->label);
    if (Outcome first = show_result(*script, request_result(*script, remote), screen); first.status != 0) return first;
    run_screen(line, *script, remote, screen);
    return {};
}

}  // namespace belfry::app
