#include "base/json.h"
#include "query/pxl/executor_fixture.h"
#include "query/quantile_sketch.h"

#include <random>

using namespace belfry;
using namespace belfry::executor_test;
using table::Type;

namespace {

std::string finished_text(const pxl::AggregateFunction& function, const pxl::Accumulator& states, uint32_t group) {
    table::Column out{.type = function.result};
    states.finish(group, out);
    return cell_text(out.cell_at(0));
}

std::string aggregate_of(std::string_view name, Type type, std::initializer_list<table::Cell> cells) {
    const pxl::AggregateFunction& function = *find_aggregate(name, type);
    const auto states = function.make();
    states->resize(1);
    states->update(*column_of(type, cells), std::vector<uint32_t>(cells.size()));
    return finished_text(function, *states, 0);
}

/// Floats are multiples of 1/4, so that their sum does not depend on the order.
table::Column random_aggregate_input(Type type, size_t rows, std::mt19937_64& random) {
    table::Column column{.type = type};
    for (size_t row = 0; row < rows; ++row) {
        const int64_t value = static_cast<int64_t>(random() % 5000) - 500;
        if (table::is_integer(type)) column.append(type == Type::boolean ? value & 1 : value);
        if (type == Type::float64) column.append(static_cast<double>(value) / 4);
        if (type == Type::uint128) column.append(table::Uint128{random(), random()});
        if (type == Type::string) column.append(std::string(random() % 3, 'x'));
    }
    return column;
}

}  // namespace

TEST_CASE("PxL aggregates compute their values") {
    constexpr double nan = std::numeric_limits<double>::quiet_NaN();
    CHECK(aggregate_of("count", Type::string, {"a", "b"}) == "2");
    CHECK(aggregate_of("sum", Type::boolean, {1, 0, 1}) == "2");
    CHECK(aggregate_of("mean", Type::int64, {1, 2}) == "1.5");
    CHECK(aggregate_of("max", Type::float64, {nan, -3.0, -2.0}) == "-2");
    CHECK(aggregate_of("min", Type::time64ns, {7, 5, 6}) == "5");
    CHECK(aggregate_of("any", Type::string, {"", "b"}).empty());
    CHECK(aggregate_of("min", Type::int64, {}) == "0");
    CHECK(aggregate_of("mean", Type::int64, {}) == "nan");
    CHECK(aggregate_of("quantiles", Type::float64, {1.0, nan, 2.0, 3.0, 4.0}) ==
          R"({"p01":1,"p10":1,"p25":1,"p50":2,"p75":3,"p90":4,"p95":4,"p99":4})");
    CHECK(JsonView::parse(aggregate_of("quantiles", Type::int64, {}))->double_or("p50", -1) == 0);
}

TEST_CASE("merged partial aggregates equal the aggregate of all rows") {
    constexpr uint32_t group_count = 4;  // the last one stays empty
    std::mt19937_64 random(1);
    for (const pxl::AggregateFunction& function : pxl::aggregate_functions()) {
        const auto whole = function.make();
        const auto merged = function.make();
        whole->resize(group_count);
        merged->resize(group_count);
        for (const size_t rows : std::array<size_t, 4>{0, 2, 600, 40}) {
            const table::Column values = random_aggregate_input(function.parameter, rows, random);
            std::vector<uint32_t> groups(rows);
            for (uint32_t& group : groups)
                group = static_cast<uint32_t>(random() % (group_count - 1));
            whole->update(values, groups);
            const auto part = function.make();
            part->resize(group_count);
            part->update(values, groups);
            for (uint32_t group = 0; group < group_count; ++group) {
                std::string state;
                part->serialize(group, state);
                REQUIRE(merged->merge(group, state).ok());
            }
        }
        CAPTURE(std::string(function.name));
        for (uint32_t group = 0; group < group_count; ++group)
            CHECK(finished_text(function, *merged, group) == finished_text(function, *whole, group));
    }
}

TEST_CASE("a malformed aggregate state is an error") {
    for (const char* name : {"count", "sum", "mean", "min", "any", "quantiles"}) {
        const auto states = find_aggregate(name, Type::int64)->make();
        states->resize(1);
        CHECK_FALSE(states->merge(0, "abc").ok());
        CHECK_FALSE(states->merge(0, std::string(28, '\xff')).ok());
    }
}

TEST_CASE("the quantile sketch stays within 1 % of the exact quantiles and reports its memory") {
    std::mt19937_64 random(2);
    for (const double sigma : {0.1, 2.0, 30.0}) {
        std::lognormal_distribution<double> distribution(14, sigma);
        query::QuantileSketch sketch;
        std::vector<double> values;
        size_t bytes = 0;
        for (int index = 0; index < 4000; ++index) {
            const double value = index % 50 == 0 ? 0 : distribution(random) * (index % 20 == 1 ? -1 : 1);
            bytes += sketch.add(values.emplace_back(value), 1);
        }
        CHECK(bytes == sketch.memory_bytes());
        std::sort(values.begin(), values.end());
        for (size_t percent = 1; percent < 100; ++percent) {
            const double exact = values[percent * 40 - 1];
            CHECK(std::fabs(sketch.quantile(static_cast<double>(percent) / 100) - exact) <= std::fabs(exact) * 0.01);
        }
    }
}

TEST_CASE("the quantile sketch keeps zero and negative values apart from the most extreme positive ones") {
    for (const double scale : {std::numeric_limits<double>::max() / 64, std::numeric_limits<double>::min() / 64}) {
        query::QuantileSketch sketch;
        for (int factor = 1; factor <= 64; ++factor)
            sketch.add(scale * factor, 1);
        sketch.add(-0.0, 64);
        sketch.add(-1, 64);
        CHECK(sketch.quantiles(std::array{0.2, 0.5, 1.0}) == std::vector<double>{-1, 0, scale * 64});
    }
}
