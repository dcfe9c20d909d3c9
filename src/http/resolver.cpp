#include "http/resolver.h"

#include "base/event_flag.h"
#include "base/fiber_poll.h"

#include <pthread.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <deque>
#include <map>
#include <mutex>
#include <optional>

namespace belfry::http {
namespace {

constexpr int64_t LATE_RESULT_KEEP_MS = 60'000;
constexpr size_t LOOKUP_STACK_BYTES = 1 << 20;

/// "example.org" for both "www.example.org" and "example.org".
std::string parent_domain(std::string_view host) {
    if (host.ends_with('.')) host.remove_suffix(1);
    return std::string(host.find('.') == host.rfind('.') ? host : host.substr(host.find('.') + 1));
}

/// Starts a detached thread with a small stack that receives no signals.
Status start_lookup_thread(std::function<void()> work) {
    const auto run = [](void* argument) -> void* {
        ::pthread_setname_np(::pthread_self(), "dns");
        const std::unique_ptr<std::function<void()>> owned(static_cast<std::function<void()>*>(argument));
        (*owned)();
        return nullptr;
    };
    pthread_attr_t attributes;
    ::pthread_attr_init(&attributes);
    ::pthread_attr_setstacksize(&attributes, LOOKUP_STACK_BYTES);
    ::pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
    sigset_t all;
    sigset_t before;
    ::sigfillset(&all);
    ::pthread_sigmask(SIG_SETMASK, &all, &before);
    auto* function = new std::function<void()>(std::move(work));
    pthread_t thread{};
    const int error = ::pthread_create(&thread, &attributes, run, function);
    ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
    ::pthread_attr_destroy(&attributes);
    if (error == 0) return {};
    delete function;
    return errno_error("start a thread", error);
}

}  // namespace

struct Resolver::State : std::enable_shared_from_this<State> {
    struct Lookup {
        std::vector<const EventFlag*> waiters;
        std::optional<Result<Addresses>> result;
        std::optional<int64_t> timed_out_ms;  // when a caller last gave up
    };
    struct Domain {
        size_t threads = 0;
        std::deque<std::string> queued;
    };

    LookUp look_up;
    std::mutex mutex;                                        // guards all below, and the lookups
    std::map<std::string, std::shared_ptr<Lookup>> pending;  // by host
    std::map<std::string, std::shared_ptr<Lookup>> late;     // by host; they succeeded after a timeout
    std::map<std::string, Domain> domains;                   // those with a thread
    size_t threads = 0;

    /// The caller holds the mutex.
    Result<std::shared_ptr<Lookup>> join(const std::string& host) {
        if (const auto found = pending.find(host); found != pending.end()) return found->second;
        const std::string name = parent_domain(host);
        if (const auto busy = domains.find(name); busy != domains.end() && busy->second.threads >= DOMAIN_THREADS_MAX) {
            busy->second.queued.push_back(host);
        } else {
            if (threads >= THREADS_MAX)
                return make_error(Code::unavailable, "{} lookups are already in flight", threads);
            TRY(start_lookup_thread([self = shared_from_this(), host] { self->work(host); }));
            ++domains[name].threads;
            ++threads;
        }
        return pending[host] = std::make_shared<Lookup>();
    }

    /// Looks up `host`, and then the queued names of its domain.
    void work(std::string host) {
        while (true) {
            Result<Addresses> result = look_up(host);
            const std::lock_guard lock(mutex);
            const std::shared_ptr<Lookup> lookup = pending.extract(host).mapped();
            if (result.ok() && lookup->timed_out_ms) late[host] = lookup;
            lookup->result.emplace(std::move(result));
            for (const EventFlag* waiter : lookup->waiters)
                waiter->raise();
            const auto domain = domains.find(parent_domain(host));
            if (domain->second.queued.empty()) {
                if (--domain->second.threads == 0) domains.erase(domain);
                --threads;
                return;
            }
            // The newest name has the most time left before its deadline.
            host = std::move(domain->second.queued.back());
            domain->second.queued.pop_back();
        }
    }

    /// The caller holds the mutex.
    void expire(int64_t now_ms) {
        std::erase_if(late, [&](const auto& entry) {
            return now_ms - entry.second->timed_out_ms.value_or(0) > LATE_RESULT_KEEP_MS;
        });
    }
};

Resolver::Resolver(LookUp look_up) : state_(std::make_shared<State>()) {
    state_->look_up = std::move(look_up);
}

Result<Resolver::Addresses> Resolver::resolve(const Clock& clock,
                                              const std::string& host,
                                              int64_t deadline_monotonic_ms) {
    const EventFlag done;
    if (done.fd() < 0) return errno_error("eventfd", errno);
    std::unique_lock lock(state_->mutex);
    const auto joined = state_->join(host);
    if (!joined.ok())
        return make_error(Code::unavailable, "{}: cannot start the DNS lookup: {}", host, joined.error().message);
    State::Lookup& lookup = **joined;
    lookup.waiters.push_back(&done);
    lock.unlock();
    while (true) {
        const int64_t left_ms = std::min<int64_t>(deadline_monotonic_ms - clock.monotonic_ms(), INT32_MAX);
        if (left_ms <= 0) break;
        pollfd entry{done.fd(), POLLIN, 0};
        const int ready = fiber_poll(&entry, 1, static_cast<int>(left_ms));
        if (ready > 0 || (ready < 0 && errno != EINTR)) break;
    }
    lock.lock();
    std::erase(lookup.waiters, &done);
    if (lookup.result) return *lookup.result;
    lookup.timed_out_ms = clock.monotonic_ms();
    state_->expire(clock.monotonic_ms());
    if (lookup.waiters.empty() && std::erase(state_->domains.at(parent_domain(host)).queued, host) > 0)
        state_->pending.erase(host);
    return make_error(Code::timeout, "{}: DNS lookup timed out", host);
}

Resolver::Addresses Resolver::late_result(const Clock& clock, const std::string& host) {
    const std::lock_guard lock(state_->mutex);
    state_->expire(clock.monotonic_ms());
    const auto found = state_->late.find(host);
    return found == state_->late.end() ? Addresses() : found->second->result.value_or(Addresses()).value();
}

}  // namespace belfry::http
