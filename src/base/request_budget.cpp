#include "base/request_budget.h"

#include "base/counter.h"
#include "base/memory_ceiling.h"

#include <malloc.h>

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <new>
#include <utility>

namespace belfry {
namespace {

Counter requests_over_budget{"belfry_request_memory_rejected_total",
                             "Requests rejected because their decoded content did not fit in memory."};

constexpr int64_t REQUEST_BYTES_UNLIMITED = INT64_MAX / 4;  // sums cannot overflow

constinit std::atomic<int64_t> request_budget_bytes{REQUEST_BYTES_UNLIMITED};
constinit std::atomic<int64_t> request_charged_bytes{0};

struct RequestAccount {
    bool is_open = false;
    bool is_counting = false;
    int64_t allowed_bytes = 0;  // minus `request_credit_bytes`: what the request holds
    int64_t charged_bytes = 0;  // its part of `request_charged_bytes`
    std::optional<Code> rejection;
};
constinit thread_local RequestAccount request_account;

int64_t clamp_request_bytes(uint64_t bytes) {
    return static_cast<int64_t>(std::min<uint64_t>(bytes, REQUEST_BYTES_UNLIMITED));
}

bool reject_request(Code code) {
    request_account.rejection = code;
    request_account.is_counting = false;
    request_credit_bytes = -1;
    requests_over_budget.add();
    return false;
}

void* allocate_counted(size_t bytes) noexcept {
    void* const block = std::malloc(std::max<size_t>(bytes, 1));
    if (request_account.is_counting) request_credit_bytes -= static_cast<int64_t>(::malloc_usable_size(block));
    return block;
}

void free_counted(void* block) noexcept {
    if (request_account.is_counting) request_credit_bytes += static_cast<int64_t>(::malloc_usable_size(block));
    std::free(block);
}

}  // namespace

void set_request_budget(uint64_t bytes) {
    request_budget_bytes = clamp_request_bytes(bytes);
}

RequestMeter::RequestMeter(uint64_t body_bytes) : is_outermost_(!request_account.is_open) {
    if (!is_outermost_) return;
    request_account.is_open = true;
    request_account.is_counting = true;
    request_account.allowed_bytes = clamp_request_bytes(body_bytes) + FREE_BYTES;
    request_credit_bytes = FREE_BYTES;
}

RequestMeter::~RequestMeter() {
    if (!is_outermost_) return;
    stop_request_meter();
    request_account = {};
}

RequestMeterPause::RequestMeterPause()
    : was_counting_(std::exchange(request_account.is_counting, false)),
      credit_bytes_(std::exchange(request_credit_bytes, 0)),
      rejection_(std::exchange(request_account.rejection, std::nullopt)) {}

RequestMeterPause::~RequestMeterPause() {
    request_account.is_counting = was_counting_;
    request_account.rejection = rejection_;
    request_credit_bytes = credit_bytes_;
}

void stop_request_meter() {
    RequestAccount& account = request_account;
    if (account.charged_bytes > 0) request_charged_bytes -= account.charged_bytes;
    account.charged_bytes = 0;
    account.is_counting = false;
    request_credit_bytes = 0;
}

bool extend_request_credit(uint64_t bytes) noexcept {
    constexpr int64_t STEP_DIVISOR = 8;
    RequestAccount& account = request_account;
    if (!account.is_counting) return !account.rejection;
    const int64_t budget_bytes = request_budget_bytes;
    const int64_t coming_bytes = clamp_request_bytes(bytes);
    const int64_t needed_bytes = account.allowed_bytes - request_credit_bytes + coming_bytes;
    if (needed_bytes > budget_bytes) return reject_request(Code::too_large);
    const int64_t granted_bytes = std::min(needed_bytes + needed_bytes / STEP_DIVISOR, budget_bytes);
    const int64_t more_bytes = granted_bytes - account.charged_bytes;
    account.charged_bytes = granted_bytes;
    if ((request_charged_bytes += more_bytes) > budget_bytes) return reject_request(Code::try_again);
    // Before the next check, the request's longest list may be copied as it grows.
    if (!has_memory_for(static_cast<uint64_t>(std::max(coming_bytes, needed_bytes / 2))))
        return reject_request(Code::try_again);
    request_credit_bytes += granted_bytes - account.allowed_bytes;
    account.allowed_bytes = granted_bytes;
    return true;
}

std::optional<Error> request_memory_error() {
    if (!request_account.rejection) return std::nullopt;
    if (*request_account.rejection == Code::try_again)
        return Error{Code::try_again, "the server is near its memory limit; retry, or send smaller requests"};
    return make_error(Code::too_large,
                      "the decoded request needs more than {} MiB, which is too much for this server's memory; send "
                      "smaller requests",
                      request_budget_bytes >> 20);
}

bool is_large_request() {
    constexpr int64_t LARGE_BYTES = 8 << 20;
    return request_account.rejection || request_account.charged_bytes > LARGE_BYTES;
}

Status check_request_memory(uint64_t bytes) {
    if (request_account.is_counting && request_credit_bytes < clamp_request_bytes(bytes))
        (void)extend_request_credit(bytes);
    if (std::optional<Error> error = request_memory_error()) return *std::move(error);
    return {};
}

}  // namespace belfry

// All forms without an alignment are replaced, because sanitizers bring their own and check that they are paired.
[[gnu::noinline]] void* operator new(size_t bytes) {
    void* const block = belfry::allocate_counted(bytes);
    if (block == nullptr) throw std::bad_alloc();
    return block;
}
[[gnu::noinline]] void* operator new[](size_t bytes) {
    return ::operator new(bytes);
}
[[gnu::noinline]] void* operator new(size_t bytes, const std::nothrow_t&) noexcept {
    return belfry::allocate_counted(bytes);
}
[[gnu::noinline]] void* operator new[](size_t bytes, const std::nothrow_t&) noexcept {
    return belfry::allocate_counted(bytes);
}
[[gnu::noinline]] void operator delete(void* block) noexcept {
    belfry::free_counted(block);
}
[[gnu::noinline]] void operator delete[](void* block) noexcept {
    belfry::free_counted(block);
}
[[gnu::noinline]] void operator delete(void* block, size_t) noexcept {
    belfry::free_counted(block);
}
[[gnu::noinline]] void operator delete[](void* block, size_t) noexcept {
    belfry::free_counted(block);
}
[[gnu::noinline]] void operator delete(void* block, const std::nothrow_t&) noexcept {
    belfry::free_counted(block);
}
[[gnu::noinline]] void operator delete[](void* block, const std::nothrow_t&) noexcept {
    belfry::free_counted(block);
}
