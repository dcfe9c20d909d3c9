#include "base/log_tail.h"

#include "base/json.h"

#include <fcntl.h>
#include <unistd.h>

#include <atomic>
#include <mutex>

namespace belfry {
namespace {

constexpr size_t TAIL_BYTES = 128 << 10;
constexpr size_t TAIL_VALUE_BYTES_MAX = 2'000;  // so that one line cannot displace all others

std::array<char, TAIL_BYTES> tail_ring;
std::atomic<uint64_t> tail_end{0};  // bytes appended so far

struct TailState {
    std::mutex ring_mutex;  // guards writes to tail_ring and tail_end
    std::mutex file_mutex;  // guards the file and the members below; never taken to log
    std::string path;
    uint64_t saved_end = 0;
};

TailState& tail_state() {
    static auto* instance = new TailState;  // never destroyed: threads may log while the process ends
    return *instance;
}

std::string clipped(const std::string& value) {
    return value.size() <= TAIL_VALUE_BYTES_MAX ? value : value.substr(0, TAIL_VALUE_BYTES_MAX) + " ...";
}

}  // namespace

void append_to_log_tail(const LogLine& line) {
    JsonWriter json;
    json.begin_object().field("ms", line.time_ms).field("level", to_string(line.level)).field("folder", line.folder);
    json.field("msg", clipped(line.message)).key("fields").begin_object();
    for (const auto& [key, value] : line.fields)
        json.field(key, clipped(value));
    const std::string text = json.end_object().end_object().take() + "\n";
    const std::lock_guard lock(tail_state().ring_mutex);
    uint64_t end = tail_end;
    for (const char byte : text)
        tail_ring[end++ % TAIL_BYTES] = byte;
    tail_end = end;
}

std::array<std::string_view, 2> log_tail_without_lock() {
    const uint64_t end = tail_end;
    const std::string_view ring(tail_ring.data(), TAIL_BYTES);
    return {end < TAIL_BYTES ? std::string_view() : ring.substr(end % TAIL_BYTES), ring.substr(0, end % TAIL_BYTES)};
}

std::string log_tail() {
    const std::lock_guard lock(tail_state().ring_mutex);
    const auto parts = log_tail_without_lock();
    return std::string(parts[0]).append(parts[1]);
}

void set_log_tail_file(std::string path) {
    TailState& tail = tail_state();
    const std::lock_guard lock(tail.file_mutex);
    tail.path = std::move(path);
    tail.saved_end = 0;
}

void save_log_tail() {
    TailState& tail = tail_state();
    const std::lock_guard lock(tail.file_mutex);
    const uint64_t end = tail_end;
    if (tail.path.empty() || end == tail.saved_end) return;
    const std::string text = log_tail();
    // Overwritten in place, which also works on a full disk. The tail never shrinks.
    const int fd = ::open(tail.path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0) return;
    if (::write(fd, text.data(), text.size()) == static_cast<ssize_t>(text.size())) tail.saved_end = end;
    ::close(fd);
}

}  // namespace belfry
