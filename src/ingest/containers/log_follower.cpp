#include "ingest/containers/log_follower.h"

#include "base/number.h"

#include <pthread.h>

namespace belfry::ingest::containers {
namespace {

constexpr int64_t LOG_IDLE_MS = 3'600'000;  // then it reconnects, in case a TCP peer has vanished
constexpr int64_t LOG_RECONNECT_MS = 1'000;
constexpr int64_t EVENT_DEBOUNCE_MS = 200;
// {"type":["container"],"event":["start"]}
constexpr std::string_view START_EVENTS = "%7B%22type%22%3A%5B%22container%22%5D%2C%22event%22%3A%5B%22start%22%5D%7D";

}  // namespace

LogFollower::LogFollower(Options options, const LogBuffer::Parts& parts)
    : options_(std::move(options)),
      source_prefix_(fmt::format("container {} ", options_.socket.collector)),
      positions_(parts.positions),
      stats_(parts.stats),
      buffer_(parts) {}

void LogFollower::start() {
    if (stopping_.wait(0) || thread_.joinable()) return;
    if (options_.socket.is_default && ::access(options_.socket.address.c_str(), F_OK) != 0) return;
    thread_ = std::thread(&LogFollower::watch, this);
}

void LogFollower::stop() {
    stopping_.raise();
    buffer_.stop();
    if (thread_.joinable()) thread_.join();
    for (auto& [id, stream] : streams_)
        if (stream.thread.joinable()) stream.thread.join();
}

std::string LogFollower::problem() const {
    const std::lock_guard lock(mutex_);
    return problems_.empty() ? "" : problems_.begin()->second;
}

void LogFollower::set_problem(const std::string& id, const std::string& text) {
    const std::lock_guard lock(mutex_);
    if (text.empty())
        problems_.erase(id);
    else
        problems_[id] = text;
}

void LogFollower::watch() {
    ::pthread_setname_np(::pthread_self(), "container-logs");
    EngineClient engine(options_.socket.address, stopping_.fd());
    for (int64_t pause_ms = 0; !stopping_.wait(pause_ms);) {
        pause_ms = std::clamp(pause_ms * 2, LOG_RECONNECT_MS, RESYNC_MS);
        const int64_t listed_ms = system_clock().now_ms();
        if (const Status listed = synchronize(engine); !listed.ok()) {
            // The metrics collector raises the alarm for an engine that is down.
            stats_.set_listens_on("unavailable: " + listed.error().message);
            continue;
        }
        stats_.set_listens_on(options_.socket.address);
        bool has_event = false;
        const Status waited = engine.stream(
            fmt::format("/events?since={}.{:03}000000&filters={}", listed_ms / 1000, listed_ms % 1000, START_EVENTS),
            RESYNC_MS, [&](std::string_view bytes) {
                has_event = !bytes.empty();
                return !has_event;
            });
        if (has_event || (!waited.ok() && waited.error().code == Code::timeout)) pause_ms = EVENT_DEBOUNCE_MS;
    }
}

// Other drivers discard the log or send it elsewhere, perhaps to Belfry.
bool LogFollower::is_collected(const Container& container) const {
    const std::string& driver = container.log_driver;
    if (!container.wants_logs) return false;
    if (driver == "journald") return !options_.journal_is_read;
    if (driver != "json-file" && driver != "local" && driver != "k8s-file") return false;
    return std::ranges::none_of(options_.file_roots, [&](const std::string& root) {
        const std::string path = root + container.log_path;
        return files::pattern_of(options_.tailed_files, {}, path) != nullptr && ::access(path.c_str(), R_OK) == 0;
    });
}

void LogFollower::forget_removed(const std::vector<Container>& containers) {
    std::set<std::string_view> ids;
    for (const Container& container : containers)
        ids.insert(container.id);
    for (auto at = streams_.begin(); at != streams_.end();) {
        Stream& stream = at->second;
        if (!stream.is_active && stream.thread.joinable()) stream.thread.join();
        const bool is_gone = !stream.thread.joinable() && !ids.contains(at->first);
        if (is_gone) set_problem(at->first, "");
        at = is_gone ? streams_.erase(at) : std::next(at);
    }
    for (const auto& [source, cursor] : positions_.find(source_prefix_))
        if (!ids.contains(source.substr(source_prefix_.size()))) positions_.set({{source, ""}});
}

Status LogFollower::synchronize(EngineClient& engine) {
    const std::vector<Container> containers = TRY(engine.list());
    if (oldest_s_ == 0) {
        // It is saved, so that a container that starts while Belfry is down is read from its first line.
        const std::string key = "first " + source_prefix_;
        oldest_s_ = std::max<int64_t>((system_clock().now_ms() - options_.history_ms) / 1000, 1);
        for (const auto& [source, saved] : positions_.find(key))
            oldest_s_ = parse_int(saved).value_or(oldest_s_);
        positions_.set({{key, std::to_string(oldest_s_)}});
    }
    forget_removed(containers);
    auto active = static_cast<size_t>(
        std::ranges::count_if(streams_, [](const auto& entry) { return entry.second.thread.joinable(); }));
    for (const Container& container : containers) {
        if (!is_collected(container) || (!container.is_running() && container.finished_ms / 1000 < oldest_s_)) continue;
        const auto [at, is_new] = streams_.try_emplace(container.id);
        Stream& stream = at->second;
        if (stream.thread.joinable() || (!container.is_running() && stream.drained_ms == container.finished_ms))
            continue;
        if (is_new)
            for (const auto& [source, cursor] : positions_.find(source_prefix_ + container.id))
                stream.cursor = LogCursor::parse(cursor);
        if (++active > STREAMS_MAX) {
            set_problem(container.id,
                        fmt::format("{}: the limit of {} containers is reached", container.name, STREAMS_MAX));
            continue;
        }
        stream.is_active = true;
        try {
            stream.thread = std::thread(&LogFollower::follow, this, container, std::ref(stream));
        } catch (const std::system_error& error) {
            set_problem(container.id, fmt::format("{}: cannot start a thread: {}", container.name, error.what()));
        }
    }
    return {};
}

void LogFollower::follow(Container container, Stream& stream) {
    EngineClient engine(options_.socket.address, stopping_.fd());
    for (int64_t pause_ms = LOG_RECONNECT_MS;;) {
        const Status read = read_log(engine, container, stream);
        if (read.ok() && !container.is_running()) stream.drained_ms = container.finished_ms;
        const bool has_failed = !read.ok() && read.error().code != Code::timeout;
        pause_ms = has_failed ? std::min(pause_ms * 2, RESYNC_MS) : LOG_RECONNECT_MS;
        if (has_failed) set_problem(container.id, fmt::format("{}: {}", container.name, read.error().message));
        if (stopping_.wait(pause_ms)) break;
        Result<Container> current = engine.inspect(container.id);
        if (!current.ok() || (!current->is_running() && stream.drained_ms == current->finished_ms)) break;
        container = *std::move(current);
    }
    set_problem(container.id, "");
    stream.is_active = false;
}

Status LogFollower::read_log(EngineClient& engine, const Container& container, Stream& stream) {
    LogStreamDecoder decoder(container.has_tty, stream.cursor);
    std::string lines;
    const auto flush = [&] {
        stream.cursor = decoder.cursor();
        return buffer_.add(source_prefix_ + container.id, container, std::exchange(lines, {}), stream.cursor);
    };
    const int64_t since_s = stream.cursor.since_s();
    Status decoded;
    const Status received = engine.stream(
        fmt::format("/containers/{}/logs?stdout=1&stderr=1&timestamps=1&follow={:d}&since={}", container.id,
                    container.is_running(), since_s == 0 ? oldest_s_ : since_s),
        LOG_IDLE_MS,
        [&](std::string_view bytes) {
            decoded = decoder.feed(bytes, lines);
            return flush() && decoded.ok();
        },
        [&] { set_problem(container.id, ""); });
    if (!decoded.ok() || !received.ok()) return decoded.ok() ? received : decoded;
    decoder.finish(lines);
    flush();
    return {};
}

}  // namespace belfry::ingest::containers
