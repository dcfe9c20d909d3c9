#pragma once

#include "base/bytes.h"
#include "codec/histogram.h"
#include "model/labels.h"
#include "model/matcher.h"

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

namespace belfry::shard {

// Encodes values field by field, in the format of docs/internals/shards.md. A struct takes part through an overload of
// `fields(wire, value)` in this namespace, which serves both directions.

class WireWriter {
  public:
    /// `out` outlives this.
    explicit WireWriter(std::string& out) : out_(out) {}

    template <typename... T>
    void operator()(const T&... values) {
        (put(values), ...);
    }

  private:
    void put(const std::string& text) { put_sized(out_, text); }
    void put(std::string_view text) { put_sized(out_, text); }
    void put(double value) { put_le(out_, value); }
    void put(const model::Labels& labels) { put(labels.bytes()); }
    void put(const model::Matcher& matcher) { (*this)(matcher.op(), matcher.name(), matcher.value()); }
    void put(const std::shared_ptr<const model::Histogram>& histogram) {
        put(histogram != nullptr);
        if (!histogram) return;
        put(histogram->sum);
        codec::put_histogram(*histogram, out_);
    }
    template <size_t N>
    void put(const std::array<uint8_t, N>& id) {
        put_le(out_, id);
    }
    template <typename T>
    void put(const std::optional<T>& value) {
        put(value.has_value());
        if (value) put(*value);
    }
    template <typename T>
    void put(const std::vector<T>& list) {
        put(list.size());
        for (const T& item : list)
            put(item);
    }
    template <typename T>
    void put(const T& value) {
        if constexpr (std::is_enum_v<T> || std::is_unsigned_v<T>)
            put_varint(out_, static_cast<uint64_t>(value));
        else if constexpr (std::is_signed_v<T>)
            put_zigzag(out_, value);
        else
            fields(*this, const_cast<T&>(value));  // only read
    }

    std::string& out_;
};

/// A `string_view` that it reads points into the input. After a failure, it reads nothing more.
class WireReader {
  public:
    explicit WireReader(std::string_view bytes) : in_(bytes) {}

    template <typename... T>
    bool operator()(T&... values) {
        ((is_ok_ = is_ok_ && get(values)), ...);
        return is_ok_;
    }
    template <typename... T>
    [[nodiscard]] Status read(T&... values) {
        return (*this)(values...) ? Status() : malformed();
    }
    [[nodiscard]] bool done() const { return in_.done(); }
    [[nodiscard]] static Error malformed() { return make_error(Code::corrupt, "malformed shard message"); }

  private:
    bool get(std::string_view& text) { return in_.sized(&text); }
    bool get(double& value) { return in_.le(&value); }
    bool get(std::string& text) {
        std::string_view view;
        if (!get(view)) return false;
        text = view;
        return true;
    }
    bool get(model::Labels& labels) {
        std::string_view bytes;
        if (!get(bytes) || !model::Labels::is_canonical(bytes)) return false;
        labels = model::Labels(model::LabelsView(bytes));
        return true;
    }
    bool get(model::Matchers& matchers) {
        uint64_t left = 0;
        matchers.clear();
        for (get(left); left > 0; --left) {
            auto op = model::Matcher::Op::equal;
            std::string name;
            std::string value;
            if (!(*this)(op, name, value) || op > model::Matcher::Op::not_regex) return false;
            Result<model::Matcher> matcher = model::Matcher::make(op, std::move(name), std::move(value));
            if (!matcher.ok()) return false;
            matchers.push_back(*std::move(matcher));
        }
        return is_ok_;
    }
    bool get(std::shared_ptr<const model::Histogram>& out) {
        bool is_present = false;
        out = nullptr;
        if (!get(is_present) || !is_present) return is_ok_;
        const auto histogram = std::make_shared<model::Histogram>();
        out = histogram;
        return get(histogram->sum) && codec::get_histogram(in_, *histogram);
    }
    template <size_t N>
    bool get(std::array<uint8_t, N>& id) {
        return in_.le(&id);
    }
    template <typename T>
    bool get(std::optional<T>& value) {
        bool is_present = false;
        value.reset();
        return get(is_present) && (!is_present || get(value.emplace()));
    }
    template <typename T>
    bool get(std::vector<T>& list) {
        uint64_t count = 0;
        if (!get(count) || count > in_.left()) return false;
        list.clear();
        if constexpr (std::is_arithmetic_v<T>) list.reserve(count);
        while (list.size() < count)
            if (!get(list.emplace_back())) return false;
        return true;
    }
    template <typename T>
    bool get(T& value) {
        if constexpr (std::is_enum_v<T> || std::is_integral_v<T>) {
            uint64_t raw = 0;
            is_ok_ = is_ok_ && in_.varint(&raw);
            value = std::is_signed_v<T> ? static_cast<T>(unzigzag(raw)) : static_cast<T>(raw);
        } else {
            fields(*this, value);
        }
        return is_ok_;
    }

    ByteReader in_;
    bool is_ok_ = true;
};

template <typename... T>
[[nodiscard]] std::string to_wire(const T&... values) {
    std::string out;
    WireWriter{out}(values...);
    return out;
}

}  // namespace belfry::shard
