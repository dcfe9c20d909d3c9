#include "query/pxl/aggregate.h"

#include "base/bytes.h"
#include "base/json.h"
#include "query/pxl/route_aggregate.h"
#include "query/pxl/semantic_rules.h"
#include "query/quantile_sketch.h"

#include <array>
#include <cmath>
#include <functional>
#include <limits>
#include <type_traits>
#include <vector>

namespace belfry::pxl {
namespace {

using table::Column;
using table::Type;

Error malformed_aggregate_state() {
    return make_error(Code::corrupt, "malformed aggregate state");
}

template <typename T>
const T* aggregate_inputs(const Column& column) {
    if constexpr (std::is_same_v<T, double>)
        return column.floats.data();
    else
        return column.integers.data();
}

/// Integers wrap around.
int64_t running_sum(int64_t a, int64_t b) {
    return static_cast<int64_t>(static_cast<uint64_t>(a) + static_cast<uint64_t>(b));
}
double running_sum(double a, double b) {
    return a + b;
}

// A fixed-size state consists of 8-byte members, so its bytes are its serialized form. `Input` is void if it reads no values.

struct CountState {
    using Input = void;
    int64_t count = 0;

    void add() { count = running_sum(count, 1); }
    void merge(const CountState& other) { count = running_sum(count, other.count); }
    [[nodiscard]] int64_t result() const { return count; }
};

template <typename T>
struct SumState {
    using Input = T;
    T sum = 0;

    void add(T value) { sum = running_sum(sum, value); }
    void merge(const SumState& other) { add(other.sum); }
    [[nodiscard]] T result() const { return sum; }
};

template <typename T>
struct MeanState {
    using Input = T;
    double sum = 0;
    double count = 0;

    void add(T value) { merge({static_cast<double>(value), 1}); }
    void merge(const MeanState& other) {
        sum += other.sum;
        count += other.count;
    }
    [[nodiscard]] double result() const { return count == 0 ? std::numeric_limits<double>::quiet_NaN() : sum / count; }
};

/// The minimum or maximum. It ignores NaN, and is 0 without values.
template <typename T, typename Better>
struct ExtremeState {
    using Input = T;
    T best = 0;
    uint64_t present = 0;

    void add(T value) {
        if constexpr (std::is_same_v<T, double>) {
            if (std::isnan(value)) return;
        }
        if (Better{}(value, best) || present == 0) [[unlikely]]
            *this = {value, 1};
    }
    void merge(const ExtremeState& other) {
        if (other.present != 0) add(other.best);
    }
    [[nodiscard]] T result() const { return best; }
};

template <typename State>
class FixedSizeAccumulator final : public Accumulator {
  public:
    void resize(size_t group_count) override { states_.resize(group_count); }
    void update(const Column& values, std::span<const uint32_t> groups) override {
        State* states = states_.data();
        if constexpr (std::is_void_v<typename State::Input>) {
#pragma GCC unroll 4
            for (const uint32_t group : groups)
                states[group].add();
        } else {
            const auto* inputs = aggregate_inputs<typename State::Input>(values);
#pragma GCC unroll 4
            for (const uint32_t group : groups)
                states[group].add(*inputs++);
        }
    }
    void serialize(uint32_t group, std::string& out) const override {
        put_le(out, states_[group]);
    }
    Status merge(uint32_t group, std::string_view state) override {
        if (state.size() != sizeof(State)) return malformed_aggregate_state();
        states_[group].merge(get_le<State>(state.data()));
        return {};
    }
    void finish(uint32_t group, Column& out) const override {
        out.append(states_[group].result());
    }
    [[nodiscard]] size_t memory_bytes() const override {
        return states_.capacity() * sizeof(State);
    }

  private:
    std::vector<State> states_;
};

/// Keeps the first value of each group in serialized form: a marker byte and the value's bytes, or nothing.
template <typename T>
class AnyAccumulator final : public Accumulator {
  public:
    void resize(size_t group_count) override { states_.resize(group_count); }
    void update(const Column& values, std::span<const uint32_t> groups) override {
        for (size_t row = 0; row < groups.size(); ++row) {
            std::string& state = states_[groups[row]];
            if (!state.empty()) continue;
            state.push_back(PRESENT);
            if constexpr (IS_TEXT)
                state.append(values.string_at(row));
            else
                put_le(state, std::get<T>(values.cell_at(row)));
            value_bytes_ += state.size();
        }
    }
    void serialize(uint32_t group, std::string& out) const override { out.append(states_[group]); }
    Status merge(uint32_t group, std::string_view state) override {
        if (state.empty()) return {};
        if (state[0] != PRESENT || (!IS_TEXT && state.size() != 1 + sizeof(T))) return malformed_aggregate_state();
        if (!states_[group].empty()) return {};
        states_[group] = state;
        value_bytes_ += state.size();
        return {};
    }
    void finish(uint32_t group, Column& out) const override {
        const std::string_view state = states_[group];
        if (state.empty())
            out.append(T{});
        else if constexpr (IS_TEXT)
            out.append(state.substr(1));
        else
            out.append(get_le<T>(state.data() + 1));
    }
    [[nodiscard]] size_t memory_bytes() const override {
        return states_.capacity() * sizeof(std::string) + value_bytes_;
    }

  private:
    static constexpr char PRESENT = 1;
    static constexpr bool IS_TEXT = std::is_same_v<T, std::string_view>;

    std::vector<std::string> states_;
    size_t value_bytes_ = 0;
};

/// Ignores values that are not finite. All quantiles of an empty group are 0.
class QuantilesAccumulator final : public Accumulator {
  public:
    void resize(size_t group_count) override { sketches_.resize(group_count); }
    void update(const Column& values, std::span<const uint32_t> groups) override {
        if (values.type == Type::float64)
            add_all(values.floats.data(), groups);
        else
            add_all(values.integers.data(), groups);
    }
    void serialize(uint32_t group, std::string& out) const override { sketches_[group].serialize(out); }
    Status merge(uint32_t group, std::string_view state) override {
        const size_t before = sketches_[group].memory_bytes();
        TRY(sketches_[group].merge(state));
        bucket_bytes_ += sketches_[group].memory_bytes() - before;
        return {};
    }
    void finish(uint32_t group, Column& out) const override {
        static constexpr std::array NAMES = {"p01", "p10", "p25", "p50", "p75", "p90", "p95", "p99"};
        static constexpr std::array SHARES = {0.01, 0.10, 0.25, 0.50, 0.75, 0.90, 0.95, 0.99};
        const query::QuantileSketch& sketch = sketches_[group];
        const auto values = sketch.empty() ? std::vector<double>(SHARES.size()) : sketch.quantiles(SHARES);
        JsonWriter json;
        json.begin_object();
        for (size_t index = 0; index < NAMES.size(); ++index)
            json.field(NAMES[index], values[index]);
        out.strings.push_back(json.end_object().text());
    }
    [[nodiscard]] size_t memory_bytes() const override {
        return sketches_.capacity() * sizeof(query::QuantileSketch) + bucket_bytes_;
    }

  private:
    template <typename T>
    void add_all(const T* inputs, std::span<const uint32_t> groups) {
        query::QuantileSketch* sketches = sketches_.data();
        size_t grown_bytes = 0;
        for (size_t row = 0; row < groups.size(); ++row) {
            const auto value = static_cast<double>(inputs[row]);
            if (std::is_integral_v<T> || std::isfinite(value)) grown_bytes += sketches[groups[row]].add(value, 1);
        }
        bucket_bytes_ += grown_bytes;
    }

    std::vector<query::QuantileSketch> sketches_;
    size_t bucket_bytes_ = 0;
};

template <typename A>
std::unique_ptr<Accumulator> make_accumulator() {
    return std::make_unique<A>();
}
template <typename State>
constexpr auto MAKE_FIXED = make_accumulator<FixedSizeAccumulator<State>>;
template <typename T>
constexpr auto MAKE_ANY = make_accumulator<AnyAccumulator<T>>;

std::vector<AggregateFunction> list_aggregate_functions() {
    std::vector<AggregateFunction> out = {route_aggregate()};
    for (const Type type : {Type::boolean, Type::int64, Type::uint128, Type::float64, Type::string, Type::time64ns}) {
        const bool real = type == Type::float64;
        out.push_back({"count", type, Type::int64, MAKE_FIXED<CountState>, "The number of rows"});

        auto make_any = real ? MAKE_ANY<double> : MAKE_ANY<int64_t>;
        if (type == Type::string) make_any = MAKE_ANY<std::string_view>;
        if (type == Type::uint128) make_any = MAKE_ANY<table::Uint128>;
        out.push_back({"any", type, type, make_any, "One of the values", semantic_of_first});
        if (!real && !table::is_integer(type)) continue;

        out.push_back(
            {"min", type, type,
             real ? MAKE_FIXED<ExtremeState<double, std::less<>>> : MAKE_FIXED<ExtremeState<int64_t, std::less<>>>,
             "The minimum", semantic_of_quantity});
        out.push_back({"max", type, type,
                       real ? MAKE_FIXED<ExtremeState<double, std::greater<>>>
                            : MAKE_FIXED<ExtremeState<int64_t, std::greater<>>>,
                       "The maximum", semantic_of_quantity});
        if (type == Type::time64ns) continue;

        out.push_back({"sum", type, real ? Type::float64 : Type::int64,
                       real ? MAKE_FIXED<SumState<double>> : MAKE_FIXED<SumState<int64_t>>, "The sum",
                       semantic_of_sum});
        out.push_back({"mean", type, Type::float64,
                       real ? MAKE_FIXED<MeanState<double>> : MAKE_FIXED<MeanState<int64_t>>, "The arithmetic mean",
                       semantic_of_quantity});
        if (type == Type::boolean) continue;

        out.push_back({"quantiles", type, Type::string, make_accumulator<QuantilesAccumulator>,
                       "A JSON object with p01, p10, p25, p50, p75, p90 and p99, accurate to 1%",
                       semantic_of_quantiles});
    }
    return out;
}

}  // namespace

std::span<const AggregateFunction> aggregate_functions() {
    static const std::vector<AggregateFunction> FUNCTIONS = list_aggregate_functions();
    return FUNCTIONS;
}

}  // namespace belfry::pxl
