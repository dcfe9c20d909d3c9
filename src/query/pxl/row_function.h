#pragma once

#include "query/pxl/function.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace belfry::pxl {

/// A TIME64NS parameter or result of a row function.
struct Timestamp {
    int64_t ns = 0;
};

/// Fails when the strings that a function has produced for one batch are too large to hold.
[[nodiscard]] Status check_result_size(const table::Column& out);

/// How a C++ type is read from an argument and written to a column.
template <typename T>
struct ValueTraits;
template <>
struct ValueTraits<bool> {
    static constexpr table::Type TYPE = table::Type::boolean;
    static void write(table::Column& out, bool value) { out.integers.push_back(value ? 1 : 0); }
};
template <>
struct ValueTraits<int64_t> {
    static constexpr table::Type TYPE = table::Type::int64;
    static int64_t read(const Argument& argument, size_t row) { return argument.integer(row); }
    static void write(table::Column& out, int64_t value) { out.integers.push_back(value); }
};
template <>
struct ValueTraits<Timestamp> {
    static constexpr table::Type TYPE = table::Type::time64ns;
    static void write(table::Column& out, Timestamp value) { out.integers.push_back(value.ns); }
};
template <>
struct ValueTraits<double> {
    static constexpr table::Type TYPE = table::Type::float64;
    static void write(table::Column& out, double value) { out.floats.push_back(value); }
};
template <>
struct ValueTraits<table::Uint128> {
    static constexpr table::Type TYPE = table::Type::uint128;
    static table::Uint128 read(const Argument& argument, size_t row) { return argument.uint128(row); }
    static void write(table::Column& out, table::Uint128 value) { out.uint128s.push_back(value); }
};
template <>
struct ValueTraits<std::string_view> {
    static constexpr table::Type TYPE = table::Type::string;
    static std::string_view read(const Argument& argument, size_t row) { return argument.string(row); }
    static void write(table::Column& out, std::string_view value) { out.strings.push_back(value); }
};
template <>
struct ValueTraits<std::string> : ValueTraits<std::string_view> {};

/// Turns a C++ function of one row, whose first parameter may be the `Environment`, into a `Function`.
template <auto F>
struct RowFunction;

template <typename R, typename... Parameters, R (*F)(const Environment&, Parameters...)>
struct RowFunction<F> {
    static Function make() {
        return {.parameters = {ValueTraits<Parameters>::TYPE...}, .result = ValueTraits<R>::TYPE, .kernel = run};
    }

    static Status run(const Call& call, table::Column& out) {
        return run_rows(call, out, std::index_sequence_for<Parameters...>());
    }

    template <size_t... INDEXES>
    static Status run_rows(const Call& call, table::Column& out, std::index_sequence<INDEXES...> /*indexes*/) {
        for (size_t row = 0; row < call.rows; ++row) {
            ValueTraits<R>::write(out,
                                  F(call.environment, ValueTraits<Parameters>::read(call.arguments[INDEXES], row)...));
            if constexpr (ValueTraits<R>::TYPE == table::Type::string) TRY(check_result_size(out));
        }
        return {};
    }
};

template <typename R, typename... Parameters, R (*F)(Parameters...)>
requires(!(std::is_same_v<Parameters, const Environment&> || ...)) struct RowFunction<F> {
    static R call(const Environment& /*environment*/, Parameters... arguments) { return F(arguments...); }
    static Function make() { return RowFunction<&call>::make(); }
};

[[nodiscard]] Function named(Function function,
                             std::string_view name,
                             std::string_view description,
                             table::Semantic semantic);

template <auto F>
[[nodiscard]] Function row_function(std::string_view name,
                                    std::string_view description,
                                    table::Semantic semantic = table::Semantic::none) {
    return named(RowFunction<F>::make(), name, description, semantic);
}

[[nodiscard]] Function with_lookup(Lookup lookup, Function function);

// The families that `scalar_functions` consists of
[[nodiscard]] std::vector<Function> string_functions();
[[nodiscard]] std::vector<Function> regex_functions();
[[nodiscard]] std::vector<Function> json_functions();
[[nodiscard]] std::vector<Function> network_functions();
[[nodiscard]] std::vector<Function> protocol_functions();
[[nodiscard]] std::vector<Function> sql_functions();
[[nodiscard]] std::vector<Function> metadata_functions();

}  // namespace belfry::pxl
