#include "http/resolve.h"

#include <netdb.h>

#include <cstring>
#include <list>
#include <memory>
#include <mutex>

namespace belfry::http {
namespace {

constexpr int64_t LATE_ANSWER_KEEP_MS = 60'000;

/// A question to the resolver. It must outlive its answer, so one that came too late is kept aside until it is done.
struct Question {
    std::string host;
    std::string port;
    int64_t timed_out_ms = 0;
    addrinfo hints{};
    gaicb request{};
    gaicb* list[1] = {&request};

    Question(std::string h, int p) : host(std::move(h)), port(std::to_string(p)) {
        hints.ai_socktype = SOCK_STREAM;
        hints.ai_family = AF_UNSPEC;
        hints.ai_flags = AI_ADDRCONFIG | AI_NUMERICSERV;
        request.ar_name = host.c_str();
        request.ar_service = port.c_str();
        request.ar_request = &hints;
    }
    ~Question() {
        if (request.ar_result != nullptr) ::freeaddrinfo(request.ar_result);
    }
    Question(const Question&) = delete;
    Question& operator=(const Question&) = delete;
};

struct LateAnswers {
    std::mutex mutex;  // guards questions
    std::list<std::unique_ptr<Question>> questions;

    /// The caller holds the mutex.
    void expire(int64_t now_ms) {
        questions.remove_if([now_ms](const auto& q) {
            const int error = ::gai_error(&q->request);
            return error == 0 ? now_ms - q->timed_out_ms > LATE_ANSWER_KEEP_MS : error != EAI_INPROGRESS;
        });
    }

    void keep(std::unique_ptr<Question> question, int64_t now_ms) {
        const std::lock_guard lock(mutex);
        expire(now_ms);
        question->timed_out_ms = now_ms;
        questions.push_back(std::move(question));
    }
};

LateAnswers& late_answers() {
    static auto* late = new LateAnswers;  // the resolver's threads may still write at the end of the process
    return *late;
}

std::vector<ResolvedAddress> addresses_of(const addrinfo* first) {
    std::vector<ResolvedAddress> out;
    for (const addrinfo* a = first; a != nullptr; a = a->ai_next) {
        ResolvedAddress address;
        std::memcpy(&address.address, a->ai_addr, a->ai_addrlen);
        address.size = a->ai_addrlen;
        out.push_back(address);
    }
    return out;
}

}  // namespace

Result<std::vector<ResolvedAddress>> resolve(Clock& clock,
                                             const std::string& host,
                                             int port,
                                             int64_t deadline_monotonic_ms) {
    addrinfo hints{};
    hints.ai_socktype = SOCK_STREAM;
    hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
    addrinfo* literal = nullptr;
    if (::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &literal) == 0) {
        auto out = addresses_of(literal);
        ::freeaddrinfo(literal);
        return out;
    }
    auto question = std::make_unique<Question>(host, port);
    if (const int error = ::getaddrinfo_a(GAI_NOWAIT, question->list, 1, nullptr); error != 0)
        return make_error(Code::unavailable, "{}: cannot start the DNS resolver: {}", host, ::gai_strerror(error));
    while (::gai_error(&question->request) == EAI_INPROGRESS) {
        const int64_t left_ms = deadline_monotonic_ms - clock.monotonic_ms();
        if (left_ms <= 0) {
            if (::gai_cancel(&question->request) != EAI_CANCELED)
                late_answers().keep(std::move(question), clock.monotonic_ms());
            return make_error(Code::timeout, "{}: DNS lookup timed out", host);
        }
        timespec wait{};
        wait.tv_sec = left_ms / 1000;
        wait.tv_nsec = left_ms % 1000 * 1'000'000;
        (void)::gai_suspend(question->list, 1, &wait);
    }
    if (const int error = ::gai_error(&question->request); error != 0)
        return make_error(Code::unavailable, "{}: {}", host, ::gai_strerror(error));
    return addresses_of(question->request.ar_result);
}

std::vector<ResolvedAddress> late_addresses(Clock& clock, const std::string& host, int port) {
    LateAnswers& late = late_answers();
    const std::lock_guard lock(late.mutex);
    late.expire(clock.monotonic_ms());
    const addrinfo* newest = nullptr;
    for (const auto& question : late.questions)
        if (question->host == host && question->port == std::to_string(port) && ::gai_error(&question->request) == 0)
            newest = question->request.ar_result;
    return addresses_of(newest);
}

}  // namespace belfry::http
