#include "base/request_budget.h"

#include "base/json.h"
#include "base/memory_ceiling.h"
#include "base/scope_exit.h"
#include "base/yaml.h"

#include <doctest/doctest.h>

#include <string>
#include <thread>

#ifndef __SANITIZE_THREAD__  // its operator new replaces the one that counts
using namespace belfry;

namespace {

constexpr uint64_t TEST_BUDGET_BYTES = 8 << 20;

auto small_request_budget() {
    set_request_budget(TEST_BUDGET_BYTES);
    return ScopeExit([] { set_request_budget(UINT64_MAX); });
}

std::string json_list_of(std::string_view item, size_t count) {
    std::string out = "[";
    for (size_t i = 0; i < count; ++i)
        out.append(item).append(",");
    out.back() = ']';
    return out;
}

template <typename T>
std::optional<Code> failure_code(const Result<T>& result) {
    return result.ok() ? std::nullopt : std::optional(result.error().code);
}

}  // namespace

TEST_CASE("a JSON tree that can never fit the request budget is too large") {
    const auto budget = small_request_budget();
    const std::string text = json_list_of("[]", 300'000);
    for (const std::string& body : {text, "\xEF\xBB\xBF" + text}) {  // the second is left to the library's parser
        const RequestMeter meter(body.size());
        CHECK(failure_code(JsonView::parse(body)) == Code::too_large);
        CHECK(!has_request_memory());
    }
    CHECK(has_request_memory());
}

TEST_CASE("a YAML tree and what its aliases repeat are charged to the request budget") {
    const auto budget = small_request_budget();
    const std::string aliases =
        "a: &a " + std::string(10'000, 'x') + "\nb: &b " + json_list_of("*a", 10) + "\nc: " + json_list_of("*b", 100);
    for (const std::string& body : {json_list_of("0", 100'000), aliases}) {
        const RequestMeter meter(body.size());
        CHECK(failure_code(parse_yaml(body)) == Code::too_large);
    }
}

TEST_CASE("memory that a request has freed is not charged") {
    const auto budget = small_request_budget();
    const std::string text = json_list_of('"' + std::string(50'000, 'x') + '"', 20);
    const RequestMeter meter(0);
    for (int i = 0; i < 12; ++i)
        CHECK(JsonView::parse(text).ok());
}

TEST_CASE("a request that does not fit beside another one can be retried") {
    const auto budget = small_request_budget();
    const auto ask_elsewhere = [](uint64_t bytes) {
        std::optional<Code> code;
        std::thread([&] {
            const RequestMeter meter(0);
            code = failure_code(check_request_memory(bytes));
        }).join();
        return code;
    };
    {
        const RequestMeter meter(0);
        REQUIRE(check_request_memory(7 << 20).ok());
        CHECK(ask_elsewhere(5 << 20) == Code::try_again);
        CHECK(ask_elsewhere(1 << 20) == std::nullopt);
    }
    CHECK(ask_elsewhere(5 << 20) == std::nullopt);
}

TEST_CASE("a large request can be retried while the process is near its memory limit") {
    set_memory_ceiling({.bytes = 100 << 20, .measure = [] { return uint64_t{99} << 20; }});
    const ScopeExit restore([] { set_memory_ceiling({}); });
    const RequestMeter meter(0);
    CHECK(check_request_memory(1 << 20).ok());
    CHECK(failure_code(check_request_memory(4 << 20)) == Code::try_again);
}

TEST_CASE("a paused meter lets work succeed, and the request stays rejected") {
    const auto budget = small_request_budget();
    const RequestMeter meter(0);
    CHECK(!check_request_memory(2 * TEST_BUDGET_BYTES).ok());
    {
        const RequestMeterPause pause;
        CHECK(parse_yaml("a: b").ok());
    }
    CHECK(failure_code(parse_yaml("a: b")) == Code::too_large);
}

TEST_CASE("work outside a request, or with a budget of its own, is not charged") {
    const auto budget = small_request_budget();
    CHECK(check_request_memory(2 * TEST_BUDGET_BYTES).ok());
    const RequestMeter meter(0);
    stop_request_meter();
    CHECK(check_request_memory(2 * TEST_BUDGET_BYTES).ok());
}
#endif
