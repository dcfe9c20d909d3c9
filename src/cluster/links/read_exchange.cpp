#include "cluster/links/read_exchange.h"

#include "base/bytes.h"

#include <pthread.h>
#include <condition_variable>
#include <deque>
#include <thread>

namespace belfry::cluster {
namespace {

constexpr auto READ_POLL = std::chrono::milliseconds(20);
constexpr int64_t READ_PROBE_MS = 1'000;
constexpr std::string_view READ_OVERLOAD = "a node is serving too many concurrent reads";

/// Every message is its kind, the number of the read, a page count and a payload.
enum class ReadMessage : uint8_t {
    open,   // payload: the request
    taken,  // the reader has taken this many pages; the server responds with `alive` or `unknown`
    cancel,
    page,     // this many came before it
    alive,    // this many were sent
    end,      // this many were sent; payload: empty, or an error code and a message
    unknown,  // the server has no such read
};

std::string read_message(ReadMessage kind, uint64_t id, uint64_t pages = 0, std::string_view payload = {}) {
    std::string out(1, static_cast<char>(kind));
    put_varint(out, id);
    put_varint(out, pages);
    put_sized(out, payload);
    return out;
}

std::string end_payload(const Status& outcome) {
    return outcome.ok() ? "" : static_cast<char>(outcome.error().code) + outcome.error().message;
}

}  // namespace

struct ReadExchange::Inbox {
    std::mutex mutex;  // guards what follows
    std::condition_variable changed;
    std::deque<std::string> pages;
    uint64_t received_pages = 0;
    uint64_t received_messages = 0;
    std::optional<Status> outcome;

    void take(ReadMessage kind, uint64_t sent_pages, std::string_view payload) {
        const std::lock_guard lock(mutex);
        if (outcome) return;
        ++received_messages;
        if (kind == ReadMessage::unknown || sent_pages != received_pages) {
            outcome = make_error(Code::unavailable, "the connection to its node was interrupted");
        } else if (kind == ReadMessage::page) {
            pages.emplace_back(payload);
            ++received_pages;
        } else if (kind == ReadMessage::end) {
            outcome =
                payload.empty() ? Status() : Error(static_cast<Code>(payload.front()), std::string(payload.substr(1)));
        }
        changed.notify_one();
    }
};

struct ReadExchange::ReadJob {
    std::string request;
    const std::shared_ptr<std::atomic<bool>> cancelled = std::make_shared<std::atomic<bool>>(false);
    std::atomic<bool> has_finished{false};
    std::thread thread;

    std::mutex mutex;  // guards both counts, and is held while sending, so that messages and counts agree
    std::condition_variable changed;
    uint64_t sent_pages = 0;
    uint64_t taken_pages = 0;

    void cancel() {
        const std::lock_guard lock(mutex);
        *cancelled = true;
        changed.notify_one();
    }
};

// Read numbers start at the time, so that those of a restarted node do not repeat.
ReadExchange::ReadExchange(Parts parts)
    : parts_(std::move(parts)), next_read_(static_cast<uint64_t>(parts_.clock.now_ns())) {}

ReadExchange::~ReadExchange() {
    stop();
}

void ReadExchange::stop() {
    std::unique_lock lock(mutex_);
    is_stopping_ = true;
    const auto jobs = std::exchange(jobs_, {});
    lock.unlock();
    for (const auto& [key, job] : jobs)
        job->cancel();
    for (const auto& [key, job] : jobs)
        job->thread.join();
}

void ReadExchange::cancel_reads_of(NodeId reader) {
    std::vector<std::shared_ptr<ReadJob>> orphans;
    std::unique_lock lock(mutex_);
    for (const auto& [key, job] : jobs_)
        if (key.first == reader) orphans.push_back(job);
    lock.unlock();
    for (const auto& job : orphans)
        job->cancel();
}

void ReadExchange::send(NodeId to, std::string message) {
    if (to == parts_.self)
        receive(to, message);
    else
        parts_.send(to, std::move(message));
}

std::shared_ptr<ReadExchange::ReadJob> ReadExchange::find_job(const JobKey& key) {
    const std::lock_guard lock(mutex_);
    const auto found = jobs_.find(key);
    return found == jobs_.end() ? nullptr : found->second;
}

void ReadExchange::receive(NodeId from, std::string_view message) {
    auto kind = ReadMessage::unknown;
    uint64_t id = 0;
    uint64_t pages = 0;
    std::string_view payload;
    ByteReader in(message);
    if (!in.le(&kind) || !in.varint(&id) || !in.varint(&pages) || !in.sized(&payload)) return;
    if (kind == ReadMessage::open) return start_job({from, id}, payload);
    if (kind == ReadMessage::cancel) {
        if (const auto job = find_job({from, id})) job->cancel();
    } else if (kind == ReadMessage::taken) {
        const auto job = find_job({from, id});
        if (!job) return send(from, read_message(ReadMessage::unknown, id));
        const std::lock_guard lock(job->mutex);
        job->taken_pages = pages;
        job->changed.notify_one();
        send(from, read_message(job->has_finished ? ReadMessage::unknown : ReadMessage::alive, id, job->sent_pages));
    } else {
        std::unique_lock lock(mutex_);
        const auto found = inboxes_.find(id);
        if (found == inboxes_.end()) return;
        const std::shared_ptr<Inbox> inbox = found->second;
        lock.unlock();
        inbox->take(kind, pages, payload);
    }
}

void ReadExchange::start_job(const JobKey& key, std::string_view request) {
    std::unique_lock lock(mutex_);
    std::erase_if(jobs_, [](const auto& entry) {
        if (!entry.second->has_finished) return false;
        entry.second->thread.join();
        return true;
    });
    if (!is_stopping_ && jobs_.size() < parts_.served_reads_max && !jobs_.contains(key)) {
        ReadJob& job = *(jobs_[key] = std::make_shared<ReadJob>());
        job.request = request;
        try {
            job.thread = std::thread([this, key, &job] { run_job(key, job); });
            return;
        } catch (const std::system_error&) {  // a limit on threads, such as the cgroup's pids.max
            jobs_.erase(key);
        }
    }
    const Error busy = is_stopping_
                           ? Error(Code::unavailable, "its node is shutting down")
                           : make_error(Code::try_again, "{} ({}). Retry shortly", READ_OVERLOAD, jobs_.size());
    lock.unlock();
    send(key.first, read_message(ReadMessage::end, key.second, 0, end_payload(busy)));
}

bool ReadExchange::is_overload(const Error& error) {
    return error.message.starts_with(READ_OVERLOAD);
}

void ReadExchange::run_job(const JobKey& key, ReadJob& job) {
    ::pthread_setname_np(::pthread_self(), "served-read");
    const auto write = [&](const std::string& page) -> Status {
        std::unique_lock lock(job.mutex);
        const auto may_go_on = [&] { return job.sent_pages < job.taken_pages + WINDOW_PAGES || *job.cancelled; };
        if (!job.changed.wait_for(lock, std::chrono::milliseconds(STALL_MS_MAX), may_go_on) || *job.cancelled)
            return make_error(Code::unavailable, "the read was canceled");
        send(key.first, read_message(ReadMessage::page, key.second, job.sent_pages++, page));
        return {};
    };
    const Status outcome = parts_.serve({job.request, job.cancelled, write});
    const std::lock_guard lock(job.mutex);
    send(key.first, read_message(ReadMessage::end, key.second, job.sent_pages, end_payload(outcome)));
    job.has_finished = true;
}

ReadExchange::Read::Read(ReadExchange& exchange, NodeId server, std::string_view request)
    : exchange_(exchange), server_(server), inbox_(std::make_shared<Inbox>()) {
    std::unique_lock lock(exchange_.mutex_);
    id_ = exchange_.next_read_++;
    exchange_.inboxes_[id_] = inbox_;
    lock.unlock();
    exchange_.send(server_, read_message(ReadMessage::open, id_, 0, request));
}

ReadExchange::Read::~Read() {
    std::unique_lock lock(exchange_.mutex_);
    exchange_.inboxes_.erase(id_);
    lock.unlock();
    lock = std::unique_lock(inbox_->mutex);
    const bool has_ended = inbox_->outcome && inbox_->outcome->ok();
    lock.unlock();
    if (!has_ended) exchange_.send(server_, read_message(ReadMessage::cancel, id_));
}

Result<std::optional<std::string>> ReadExchange::Read::next(const std::function<Status()>& check) {
    const Clock& clock = exchange_.parts_.clock;
    const auto report_taken = [this] { exchange_.send(server_, read_message(ReadMessage::taken, id_, taken_pages_)); };
    int64_t heard_ms = clock.monotonic_ms();
    int64_t probed_ms = heard_ms;
    std::unique_lock lock(inbox_->mutex);
    for (uint64_t seen = inbox_->received_messages; inbox_->pages.empty();) {
        if (inbox_->outcome) {
            TRY(Status(*inbox_->outcome));
            return std::optional<std::string>();
        }
        lock.unlock();  // `check` may wait for the thread that delivers messages
        TRY(check());
        lock.lock();
        const int64_t now_ms = clock.monotonic_ms();
        if (std::exchange(seen, inbox_->received_messages) != inbox_->received_messages) heard_ms = now_ms;
        if (now_ms - heard_ms > SILENCE_MS_MAX) return make_error(Code::unavailable, "its node does not respond");
        if (now_ms - probed_ms < READ_PROBE_MS) {
            inbox_->changed.wait_for(lock, READ_POLL, [this] { return !inbox_->pages.empty() || inbox_->outcome; });
            continue;
        }
        probed_ms = now_ms;
        lock.unlock();
        report_taken();
        lock.lock();
    }
    std::optional page = std::move(inbox_->pages.front());
    inbox_->pages.pop_front();
    ++taken_pages_;
    const bool has_ended = inbox_->outcome.has_value();
    lock.unlock();
    if (!has_ended) report_taken();
    return page;
}

}  // namespace belfry::cluster
