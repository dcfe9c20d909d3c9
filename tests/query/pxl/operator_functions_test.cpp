#include "query/pxl/executor_fixture.h"

using namespace belfry;
using namespace belfry::executor_test;
using table::Semantic;
using table::Type;

namespace {

constexpr int64_t LOWEST = std::numeric_limits<int64_t>::min();
constexpr int64_t HIGHEST = std::numeric_limits<int64_t>::max();
constexpr double INFINITE = std::numeric_limits<double>::infinity();
constexpr double NOT_A_NUMBER = std::numeric_limits<double>::quiet_NaN();

Result<table::Column> run_operator(const pxl::Function& function,
                                   std::span<const pxl::Argument> arguments,
                                   size_t rows) {
    const ManualClock clock(0);
    query::Context context("", {}, clock);
    table::Column out{.type = function.result};
    TRY(function.kernel({arguments, rows, pxl::Environment{}, context}, out));
    return out;
}

/// Calls the overload for INT64, FLOAT64 and STRING arguments.
std::string operate(std::string_view name, std::initializer_list<table::Cell> cells) {
    std::vector<Type> types;
    std::vector<table::ColumnPtr> columns;
    std::vector<pxl::Argument> arguments;
    for (const table::Cell& cell : cells) {
        types.push_back(std::array{Type::int64, Type::float64, Type::uint128, Type::string}[cell.index()]);
        arguments.push_back({columns.emplace_back(column_of(types.back(), {cell})).get(), false});
    }
    const pxl::Function* function = find_operator(name, types);
    REQUIRE(function != nullptr);
    const auto result = run_operator(*function, arguments, 1);
    return result.ok() ? cell_text(result->cell_at(0)) : result.error().message;
}

table::ColumnPtr edge_values(Type type) {
    if (type == Type::boolean) return column_of(type, {0, 1});
    if (type == Type::float64) return column_of(type, {-INFINITE, -1e300, -0.0, 2.5, 0x1p63, INFINITE, NOT_A_NUMBER});
    if (type == Type::string) return column_of(type, {"", "a", "b"});
    if (type == Type::uint128) return column_of(type, {table::Uint128{}, table::Uint128{1, 2}});
    return column_of(type, {LOWEST, LOWEST + 1, -7, -1, 0, 1, 3, 4, 7, HIGHEST});
}

}  // namespace

TEST_CASE("PxL operators compute Pixie's results") {
    CHECK(operate("add", {"a", "b"}) == "ab");
    CHECK(operate("subtract", {2, 5}) == "-3");
    CHECK(operate("divide", {7, 2}) == "3.5");
    CHECK(operate("modulo", {-7, 3}) == "-1");
    CHECK(operate("bin", {17, 5}) == "15");
    CHECK(operate("bin", {-1, 5}) == "-5");
    CHECK(operate("bin", {17.9, 5}) == "15");
    CHECK(operate("floor", {-1.5}) == "-2");
    CHECK(operate("ceil", {1.25}) == "2");
    CHECK(operate("round", {0.248, 2}) == "0.25");
    CHECK(operate("log", {2.0, 8.0}) == "3");
    CHECK(operate("pow", {2.0, 10.0}) == "1024");
    CHECK(operate("invert", {0}) == "-1");
    CHECK(operate("equal", {0.1 + 0.2, 0.3}) == "1");
    CHECK(operate("lessThan", {"a", "ab"}) == "1");
    CHECK(operate("logicalAnd", {1, 2}) == "1");
    CHECK(find_operator("add", {Type::time64ns, Type::int64})->result == Type::time64ns);
    CHECK(find_operator("subtract", {Type::time64ns, Type::time64ns})->result == Type::int64);
    CHECK(find_operator("bin", {Type::time64ns, Type::int64})->result == Type::time64ns);
}

TEST_CASE("overflow, division by zero and NaN have defined results in PxL") {
    CHECK(operate("add", {HIGHEST, 1}) == cell_text(LOWEST));
    CHECK(operate("negate", {LOWEST}) == cell_text(LOWEST));
    CHECK(operate("modulo", {5, 0}) == "0");
    CHECK(operate("modulo", {LOWEST, -1}) == "0");
    CHECK(operate("divide", {1, 0}) == "inf");
    CHECK(operate("divide", {0, 0}) == "nan");
    CHECK(operate("bin", {5, 0}) == "5");
    CHECK(operate("bin", {LOWEST, 3}) == cell_text(LOWEST));
    CHECK(operate("floor", {NOT_A_NUMBER}) == "0");
    CHECK(operate("ceil", {1e300}) == cell_text(HIGHEST));
    CHECK(operate("equal", {INFINITE, INFINITE}) == "1");
    CHECK(operate("notEqual", {NOT_A_NUMBER, NOT_A_NUMBER}) == "1");
    CHECK(operate("round", {1.0, HIGHEST}).starts_with("px.round takes 0 to 100 decimals"));
}

TEST_CASE("a constant argument gives the same result as a column of that value, for all edge values") {
    for (const pxl::Function& function : pxl::operator_functions()) {
        if (function.parameters.size() != 2 || function.name == "round") continue;
        const table::ColumnPtr left = edge_values(function.parameters[0]);
        const table::ColumnPtr right = edge_values(function.parameters[1]);
        for (size_t index = 0; index < right->size(); ++index) {
            table::Column repeated{.type = right->type};
            for (size_t row = 0; row < left->size(); ++row)
                repeated.append(right->cell_at(index));
            const table::ColumnPtr constant = column_of(right->type, {right->cell_at(index)});
            const pxl::Argument values{left.get(), false};
            const auto slow = *run_operator(function, {{values, {&repeated, false}}}, left->size());
            const auto fast = *run_operator(function, {{values, {constant.get(), true}}}, left->size());
            CAPTURE(std::string(function.name));
            for (size_t row = 0; row < left->size(); ++row)
                REQUIRE(cell_text(fast.cell_at(row)) == cell_text(slow.cell_at(row)));
        }
    }
}

TEST_CASE("PxL operators infer semantic types") {
    const auto infer = [](std::string_view name, Semantic left, Semantic right) {
        return find_operator(name, {Type::int64, Type::int64})->infer_semantic({{left, right}});
    };
    CHECK(infer("divide", Semantic::bytes, Semantic::duration_ns) == Semantic::throughput_bytes_per_ns);
    CHECK(infer("divide", Semantic::none, Semantic::duration_ns) == Semantic::throughput_per_ns);
    CHECK(infer("divide", Semantic::duration_ns, Semantic::duration_ns) == Semantic::none);
    CHECK(infer("add", Semantic::bytes, Semantic::bytes) == Semantic::bytes);
    CHECK(infer("subtract", Semantic::bytes, Semantic::none) == Semantic::none);
    CHECK(find_aggregate("quantiles", Type::int64)->infer_semantic({{Semantic::duration_ns}}) ==
          Semantic::duration_ns_quantiles);
}

TEST_CASE("one value outside the bin of a long column gets its own bin") {
    const pxl::Function& bin = *find_operator("bin", {Type::int64, Type::int64});
    const table::ColumnPtr width = column_of(Type::int64, {10});
    for (const int64_t outlier : std::vector<int64_t>{LOWEST, -1, 19, 20, 29, 30, HIGHEST}) {
        for (const size_t row : {0U, 5U, 64U, 130U, 139U}) {
            table::Column values{.integers = std::vector<int64_t>(140, 25)};
            values.integers[row] = outlier;
            std::vector<int64_t> expected(140, 20);
            expected[row] = std::stoll(operate("bin", {outlier, 10}));
            const pxl::Argument arguments[] = {{&values, false}, {width.get(), true}};
            CHECK(run_operator(bin, arguments, 140).value().integers == expected);
        }
    }
}
