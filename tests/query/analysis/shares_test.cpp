#include "query/analysis/shares.h"

#include <doctest/doctest.h>

#include <cmath>

namespace belfry::analysis {
namespace {

using traceql::Value;

TEST_CASE("a difference that a few members may show by chance does not count") {
    Shares shares;
    for (int i = 0; i < 3; ++i) {
        shares.begin(i == 0);
        shares.add("host", Value::of(i == 0 ? "a" : "b"));
    }
    CHECK(shares.ranked(10, 10).empty());
}

TEST_CASE("a member counts once for a value, and values beyond the limit only for their field") {
    Shares shares;
    for (size_t i = 0; i < 100; ++i) {
        shares.begin(i < 50);
        for (int twice = 0; twice < 2; ++twice)
            shares.add("colour", Value::of(i < 50 ? "red" : "blue"));
        if (i >= 50) continue;
        shares.add("note", Value::of(std::string_view(std::string(Shares::VALUE_BYTES_MAX + 1, 'x'))));
        shares.add("weight", Value::of_real(i == 0 ? std::nan("") : -1.5 * static_cast<double>(i)));
    }
    const auto found = shares.ranked(10, 2);
    REQUIRE(found.size() == 3);
    CHECK(found[0].name == "colour");
    CHECK(found[0].values[0].count.selected + found[0].values[0].count.others == 50);
    CHECK(found[1].name == "note");
    CHECK(found[1].count.selected == 50);
    CHECK(found[1].values.empty());
    REQUIRE(found[2].values.size() == 1);  // all below zero; what is no number is no value
    CHECK(found[2].values[0].count.selected == 49);
}

TEST_CASE("ranges of numbers lie beside each other without gaps") {
    Shares shares;
    for (int i = 0; i < 2'000; ++i) {
        shares.begin(i % 2 == 0);
        shares.add("size", Value::of_real(i % 2 == 0 ? 0.003 * i : 1e6 * (i + 1)));
    }
    const auto found = shares.ranked(1, 100);
    REQUIRE(found.size() == 1);
    uint64_t all = 0;
    for (size_t i = 0; i < found[0].values.size(); ++i) {
        const Shares::Value& value = found[0].values[i];
        CHECK((value.from < value.to || value.text == "0"));
        if (i > 0) CHECK(found[0].values[i - 1].to <= value.from * (1 + 1e-9));
        all += value.count.selected + value.count.others;
    }
    CHECK(all == 2'000);
}

}  // namespace
}  // namespace belfry::analysis
