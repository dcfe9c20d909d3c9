// Integer arithmetic wraps around, and no operation traps: a script must not be able to crash the server.
#include "query/pxl/function.h"
#include "query/pxl/memory_charge.h"
#include "query/pxl/semantic_rules.h"
#include "table/vector_loop.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <limits>
#include <type_traits>

namespace belfry::pxl {
namespace {

using table::Column;
using table::Type;

constexpr int64_t ROUND_DECIMALS_MAX = 100;

template <typename T>
T operand(const Argument& argument, size_t row) {
    if constexpr (std::is_same_v<T, int64_t>)
        return argument.integer(row);
    else if constexpr (std::is_same_v<T, double>)
        return argument.real(row);
    else if constexpr (std::is_same_v<T, table::Uint128>)
        return argument.uint128(row);
    else
        return argument.string(row);
}

/// The vector of `column` that holds values of type T.
template <typename T, typename C>
auto& storage_of(C& column) {
    if constexpr (std::is_same_v<T, double>)
        return column.floats;
    else if constexpr (std::is_same_v<T, table::Uint128>)
        return column.uint128s;
    else
        return column.integers;
}

template <typename T>
auto* result_values(const Call& call, Column& out) {
    storage_of<T>(out).resize(call.rows);
    return storage_of<T>(out).data();
}

template <typename T, auto Operation>
Status unary_kernel(const Call& call, Column& out) {
    auto* results = result_values<decltype(Operation(T{}))>(call, out);
    const Argument argument = call.arguments[0];
    for (size_t row = 0, rows = call.rows; row < rows; ++row)
        results[row] = Operation(operand<T>(argument, row));
    return {};
}

template <typename T, auto Operation>
Status binary_kernel(const Call& call, Column& out) {
    auto* results = result_values<decltype(Operation(T{}, T{}))>(call, out);
    const Argument left = call.arguments[0];
    const Argument right = call.arguments[1];
    const size_t rows = call.rows;
    if constexpr (std::is_arithmetic_v<T>) {
        const T* a = storage_of<T>(*left.column).data();
        const T* b = storage_of<T>(*right.column).data();
        if (right.constant && !left.constant) {
            const T constant = *b;
            table::for_each_row(rows, [=](size_t row) { results[row] = Operation(a[row], constant); });
            return {};
        }
        // A stride of 0 repeats a constant, so one branch-free loop serves the other combinations.
        const size_t a_stride = left.constant ? 0 : 1;
        const size_t b_stride = right.constant ? 0 : 1;
        for (size_t row = 0; row < rows; ++row, a += a_stride, b += b_stride)
            results[row] = Operation(*a, *b);
    } else {
        for (size_t row = 0; row < rows; ++row)
            results[row] = Operation(operand<T>(left, row), operand<T>(right, row));
    }
    return {};
}

template <typename Operation>
int64_t wrapping(int64_t a, int64_t b) {
    return static_cast<int64_t>(Operation{}(static_cast<uint64_t>(a), static_cast<uint64_t>(b)));
}
template <typename Operation, typename T>
auto applied(T a, T b) {
    return Operation{}(a, b);
}
template <typename T>
T unchanged(T value) {
    return value;
}
int64_t negate_integer(int64_t value) {
    return wrapping<std::minus<>>(0, value);
}
double negate_real(double value) {
    return -value;
}
int64_t abs_integer(int64_t value) {
    return value < 0 ? negate_integer(value) : value;
}
int64_t invert_integer(int64_t value) {
    return ~value;
}
double integer_to_real(int64_t value) {
    return static_cast<double>(value);
}
double divide_integers(int64_t a, int64_t b) {
    return static_cast<double>(a) / static_cast<double>(b);
}
int64_t modulo_integers(int64_t a, int64_t b) {
    return b == 0 || b == -1 ? 0 : a % b;
}
/// Truncates and saturates. NaN becomes 0.
int64_t real_to_integer(double value) {
    if (value >= 0x1p63) return std::numeric_limits<int64_t>::max();
    if (value <= -0x1p63) return std::numeric_limits<int64_t>::min();
    return std::isnan(value) ? 0 : static_cast<int64_t>(value);
}
int64_t floor_real(double value) {
    return real_to_integer(std::floor(value));
}
int64_t ceil_real(double value) {
    return real_to_integer(std::ceil(value));
}
double abs_real(double value) {
    return std::fabs(value);
}
double sqrt_real(double value) {
    return std::sqrt(value);
}
double exp_real(double value) {
    return std::exp(value);
}
double ln_real(double value) {
    return std::log(value);
}
double log2_real(double value) {
    return std::log2(value);
}
double log10_real(double value) {
    return std::log10(value);
}
double log_real(double base, double value) {
    return std::log(value) / std::log(base);
}
double pow_real(double base, double exponent) {
    return std::pow(base, exponent);
}
bool approximately_equal(double a, double b) {
    return a == b || std::fabs(a - b) < std::numeric_limits<double>::epsilon();
}
bool approximately_unequal(double a, double b) {
    return !approximately_equal(a, b);
}
bool logical_not(int64_t value) {
    return value == 0;
}

/// A width that is not positive leaves the value unchanged, and a bin that starts below the smallest integer saturates.
int64_t bin_start(int64_t value, int64_t width) {
    if (width <= 0) return value;
    const int64_t remainder = value % width;
    int64_t start = 0;
    const bool overflow = __builtin_sub_overflow(value, remainder < 0 ? remainder + width : remainder, &start);
    return overflow ? std::numeric_limits<int64_t>::min() : start;
}

/// Writes the bin of the first value to all results. False unless that is the bin of all values.
bool fill_first_bin(std::span<const int64_t> values, int64_t width, int64_t* results) {
    const int64_t start = bin_start(values.front(), width);
    if (start < 0 || start > INT64_MAX - width || bin_start(values.back(), width) != start) return false;
    const int64_t last = start + width - 1;
    // A value outside the bin makes one of the differences negative.
    return table::or_of_rows(values.size(), [=](size_t row) {
               const int64_t value = values[row];
               results[row] = start;
               return wrapping<std::minus<>>(value, start) | wrapping<std::minus<>>(last, value);
           }) >= 0;
}

Status bin_integers(const Call& call, Column& out) {
    const Argument values = call.arguments[0];
    const Argument widths = call.arguments[1];
    if (values.constant || !widths.constant || widths.integer(0) <= 0)
        return binary_kernel<int64_t, bin_start>(call, out);
    // Consecutive timestamps mostly share a bin, which saves the division.
    int64_t* results = result_values<int64_t>(call, out);
    const int64_t* inputs = values.column->integers.data();
    const int64_t width = widths.integer(0);
    if (call.rows != 0 && fill_first_bin({inputs, call.rows}, width, results)) return {};
    int64_t start = 0;
    uint64_t length = 0;  // of the known bin; 0 for a negative one, which can be saturated
#pragma GCC unroll 4
    for (size_t row = 0, rows = call.rows; row < rows; ++row) {
        if (static_cast<uint64_t>(inputs[row]) - static_cast<uint64_t>(start) >= length) [[unlikely]] {
            start = bin_start(inputs[row], width);
            length = start < 0 ? 0 : static_cast<uint64_t>(std::min(width, INT64_MAX - start));
        }
        results[row] = start;
    }
    return {};
}

Status bin_reals(const Call& call, Column& out) {
    for (size_t row = 0; row < call.rows; ++row)
        out.integers.push_back(bin_start(floor_real(call.arguments[0].real(row)), call.arguments[1].integer(row)));
    return {};
}

Status round_to_text(const Call& call, Column& out) {
    for (size_t row = 0; row < call.rows; ++row) {
        const int64_t decimals = call.arguments[1].integer(row);
        if (decimals < 0 || decimals > ROUND_DECIMALS_MAX)
            return make_error(Code::invalid, "px.round takes 0 to {} decimals, not {}", ROUND_DECIMALS_MAX, decimals);
        out.strings.push_back(fmt::format("{:.{}f}", call.arguments[0].real(row), decimals));
    }
    return {};
}

Status concatenate_strings(const Call& call, Column& out) {
    uint64_t bytes = 0;
    for (size_t row = 0; row < call.rows; ++row)
        bytes += call.arguments[0].string(row).size() + call.arguments[1].string(row).size();
    TRY(check_text_fits(call.context, bytes));
    std::string text;
    for (size_t row = 0; row < call.rows; ++row)
        out.strings.push_back(text.assign(call.arguments[0].string(row)).append(call.arguments[1].string(row)));
    return {};
}

/// The result is dictionary-encoded, so that later functions and group-bys see two values.
Status select_constant_strings(const Call& call, Column& out) {
    const std::string_view if_true = call.arguments[1].string(0);
    const std::string_view if_false = call.arguments[2].string(0);
    TRY(check_text_fits(call.context, if_true.size() + if_false.size()));
    Column choices{.type = Type::string};
    choices.strings.push_back(if_false);
    choices.strings.push_back(if_true);
    out.dictionary = std::make_shared<const Column>(std::move(choices));
    out.codes.resize(call.rows);
    const int64_t* conditions = call.arguments[0].column->integers.data();
    for (uint32_t& code : out.codes)
        code = *conditions++ != 0 ? 1 : 0;
    return {};
}

template <typename T>
Status select_kernel(const Call& call, Column& out) {
    const auto selected = [&](size_t row) {
        return operand<T>(call.arguments[call.arguments[0].integer(row) != 0 ? 1 : 2], row);
    };
    if constexpr (std::is_same_v<T, std::string_view>) {
        if (!call.arguments[0].constant && call.arguments[1].constant && call.arguments[2].constant)
            return select_constant_strings(call, out);
        uint64_t bytes = 0;
        for (size_t row = 0; row < call.rows; ++row)
            bytes += selected(row).size();
        TRY(check_text_fits(call.context, bytes));
        for (size_t row = 0; row < call.rows; ++row)
            out.strings.push_back(selected(row));
    } else {
        T* results = result_values<T>(call, out);
        for (size_t row = 0; row < call.rows; ++row)
            results[row] = selected(row);
    }
    return {};
}

/// Collects overloads. `name` starts a function, and `overload` adds to it.
class OperatorTable {
  public:
    static constexpr Type BOOL = Type::boolean;
    static constexpr Type INT = Type::int64;
    static constexpr Type REAL = Type::float64;
    static constexpr Type TIME = Type::time64ns;
    static constexpr Type TEXT = Type::string;
    static constexpr Type UINT128 = Type::uint128;

    static std::vector<Function> build() {
        OperatorTable all;
        all.add_arithmetic();
        all.add_comparisons();
        all.add_logic();
        all.add_rounding();
        all.add_mathematics();
        all.add_conversions();
        return std::move(all.functions_);
    }

  private:
    void name(std::string_view function, std::string_view description, SemanticRule rule = nullptr) {
        current_ = {.name = function, .description = description, .infer_semantic = rule};
    }
    [[gnu::noinline]] void overload(std::initializer_list<Type> parameters, Type result, Kernel kernel) {
        Function& function = functions_.emplace_back(current_);
        function.parameters = parameters;
        function.result = result;
        function.kernel = kernel;
    }

    void add_arithmetic() {
        name("add", "The sum of two numbers, or the concatenation of two strings: a + b", semantic_of_addition);
        constexpr Kernel plus = binary_kernel<int64_t, wrapping<std::plus<>>>;
        overload({INT, INT}, INT, plus);
        overload({TIME, INT}, TIME, plus);
        overload({INT, TIME}, TIME, plus);
        overload({REAL, REAL}, REAL, binary_kernel<double, applied<std::plus<>, double>>);
        overload({TEXT, TEXT}, TEXT, concatenate_strings);

        name("subtract", "The difference of two numbers or times: a - b", semantic_of_addition);
        constexpr Kernel minus = binary_kernel<int64_t, wrapping<std::minus<>>>;
        overload({INT, INT}, INT, minus);
        overload({TIME, INT}, TIME, minus);
        overload({TIME, TIME}, INT, minus);
        overload({INT, TIME}, INT, minus);
        overload({REAL, REAL}, REAL, binary_kernel<double, applied<std::minus<>, double>>);

        name("multiply", "The product of two numbers: a * b");
        overload({INT, INT}, INT, binary_kernel<int64_t, wrapping<std::multiplies<>>>);
        overload({REAL, REAL}, REAL, binary_kernel<double, applied<std::multiplies<>, double>>);

        name("divide", "The floating-point quotient of two numbers: a / b", semantic_of_division);
        overload({INT, INT}, REAL, binary_kernel<int64_t, divide_integers>);
        overload({REAL, REAL}, REAL, binary_kernel<double, applied<std::divides<>, double>>);

        name("modulo", "The remainder with the sign of a, or 0 if b is 0: a % b");
        for (const Type left : {INT, TIME})
            for (const Type right : {INT, TIME})
                overload({left, right}, INT, binary_kernel<int64_t, modulo_integers>);

        name("negate", "A number with the opposite sign: -a");
        overload({INT}, INT, unary_kernel<int64_t, negate_integer>);
        overload({REAL}, REAL, unary_kernel<double, negate_real>);

        name("invert", "The bitwise complement of an integer: ~a");
        overload({INT}, INT, unary_kernel<int64_t, invert_integer>);
    }

    template <typename Compare, auto CompareReals = applied<Compare, double>>
    void add_comparison(std::string_view function, std::string_view description) {
        name(function, description);
        constexpr Kernel integers = binary_kernel<int64_t, applied<Compare, int64_t>>;
        overload({INT, INT}, BOOL, integers);
        overload({TIME, TIME}, BOOL, integers);
        overload({TIME, INT}, BOOL, integers);
        overload({INT, TIME}, BOOL, integers);
        overload({BOOL, BOOL}, BOOL, integers);
        overload({REAL, REAL}, BOOL, binary_kernel<double, CompareReals>);
        overload({TEXT, TEXT}, BOOL, binary_kernel<std::string_view, applied<Compare, std::string_view>>);
    }

    void add_comparisons() {
        add_comparison<std::equal_to<>, approximately_equal>("equal", "Whether two values are equal: a == b");
        overload({UINT128, UINT128}, BOOL, binary_kernel<table::Uint128, applied<std::equal_to<>, table::Uint128>>);
        add_comparison<std::not_equal_to<>, approximately_unequal>("notEqual", "Whether two values differ: a != b");
        overload({UINT128, UINT128}, BOOL, binary_kernel<table::Uint128, applied<std::not_equal_to<>, table::Uint128>>);
        add_comparison<std::less<>>("lessThan", "Whether a < b");
        add_comparison<std::less_equal<>>("lessThanEqual", "Whether a <= b");
        add_comparison<std::greater<>>("greaterThan", "Whether a > b");
        add_comparison<std::greater_equal<>>("greaterThanEqual", "Whether a >= b");
        name("approxEqual", "Whether two floats differ by less than the machine epsilon");
        overload({REAL, REAL}, BOOL, binary_kernel<double, approximately_equal>);
    }

    void add_logic() {
        name("logicalAnd", "Whether both values are true: a and b");
        overload({BOOL, BOOL}, BOOL, binary_kernel<int64_t, applied<std::bit_and<>, int64_t>>);
        overload({INT, INT}, BOOL, binary_kernel<int64_t, applied<std::logical_and<>, int64_t>>);
        name("logicalOr", "Whether either value is true: a or b");
        overload({BOOL, BOOL}, BOOL, binary_kernel<int64_t, applied<std::bit_or<>, int64_t>>);
        overload({INT, INT}, BOOL, binary_kernel<int64_t, applied<std::logical_or<>, int64_t>>);
        name("logicalNot", "Whether a value is false: not a");
        for (const Type type : {BOOL, INT})
            overload({type}, BOOL, unary_kernel<int64_t, logical_not>);

        name("select", "The second argument where the condition is true, otherwise the third", semantic_of_select);
        for (const Type type : {BOOL, INT, TIME})
            overload({BOOL, type, type}, type, select_kernel<int64_t>);
        overload({BOOL, REAL, REAL}, REAL, select_kernel<double>);
        overload({BOOL, TEXT, TEXT}, TEXT, select_kernel<std::string_view>);
        overload({BOOL, UINT128, UINT128}, UINT128, select_kernel<table::Uint128>);
    }

    void add_rounding() {
        name("bin", "A value rounded down to a multiple of the bin width");
        for (const Type value : {INT, TIME})
            for (const Type width : {INT, TIME})
                overload({value, width}, value, bin_integers);
        overload({REAL, INT}, INT, bin_reals);
        name("floor", "A number rounded down to an integer");
        overload({REAL}, INT, unary_kernel<double, floor_real>);
        overload({INT}, INT, unary_kernel<int64_t, unchanged<int64_t>>);
        name("ceil", "A number rounded up to an integer");
        overload({REAL}, INT, unary_kernel<double, ceil_real>);
        overload({INT}, INT, unary_kernel<int64_t, unchanged<int64_t>>);
        name("round", "A number as a string with the given number of decimals");
        overload({REAL, INT}, TEXT, round_to_text);
    }

    void add_mathematics() {
        name("abs", "The absolute value", semantic_of_quantity);
        overload({INT}, INT, unary_kernel<int64_t, abs_integer>);
        overload({REAL}, REAL, unary_kernel<double, abs_real>);
        name("sqrt", "The square root");
        overload({REAL}, REAL, unary_kernel<double, sqrt_real>);
        name("exp", "The exponential function");
        overload({REAL}, REAL, unary_kernel<double, exp_real>);
        name("ln", "The natural logarithm");
        overload({REAL}, REAL, unary_kernel<double, ln_real>);
        name("log2", "The base-2 logarithm");
        overload({REAL}, REAL, unary_kernel<double, log2_real>);
        name("log10", "The base-10 logarithm");
        overload({REAL}, REAL, unary_kernel<double, log10_real>);
        name("log", "The logarithm of the second argument, with the first as the base");
        overload({REAL, REAL}, REAL, binary_kernel<double, log_real>);
        name("pow", "The first argument raised to the power of the second");
        overload({REAL, REAL}, REAL, binary_kernel<double, pow_real>);
    }

    void add_conversions() {
        constexpr Kernel copy = unary_kernel<int64_t, unchanged<int64_t>>;
        name("time_to_int64", "A time as nanoseconds since the Unix epoch");
        overload({TIME}, INT, copy);
        name("int64_to_time", "Nanoseconds since the Unix epoch as a time");
        overload({INT}, TIME, copy);
        name("_to_float64", "The implicit conversion to FLOAT64", semantic_of_first);
        for (const Type type : {INT, TIME, BOOL})
            overload({type}, REAL, unary_kernel<int64_t, integer_to_real>);
        name("_to_int64", "The implicit conversion to INT64", semantic_of_first);
        overload({TIME}, INT, copy);
        overload({BOOL}, INT, copy);
        overload({REAL}, INT, unary_kernel<double, real_to_integer>);
        name("_to_time", "The implicit conversion to TIME64NS", semantic_of_first);
        overload({INT}, TIME, copy);
        overload({REAL}, TIME, unary_kernel<double, real_to_integer>);
    }

    Function current_;
    std::vector<Function> functions_;
};

}  // namespace

std::vector<Function> operator_functions() {
    return OperatorTable::build();
}

}  // namespace belfry::pxl
