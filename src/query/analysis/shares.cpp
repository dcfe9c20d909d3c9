#include "query/analysis/shares.h"

#include <cmath>

namespace belfry::analysis {
namespace {

constexpr size_t EXACT_MAX = 20;  // numbers with more values than that are shown as ranges
constexpr uint64_t ENTRY_BYTES = 96;

/// 1, 2, 5, 10, 20 ...: the largest that is not above the number. All below zero are one range.
double range_begin(double number) {
    if (number <= 0) return number < 0 ? -HUGE_VAL : 0;
    const double decade = std::pow(10, std::floor(std::log10(number)));
    const double digit = number / decade;
    return decade * (digit >= 5 ? 5 : digit >= 2 ? 2 : 1);
}
double range_end(double begin) {
    if (begin <= 0) return 0;
    const double decade = std::pow(10, std::floor(std::log10(begin * 1.5)));
    return decade * (begin >= 4.5 * decade ? 10 : begin >= 1.5 * decade ? 5 : 2);
}

}  // namespace

void Shares::begin(bool selected) {
    ++member_;
    selected_ = selected;
    ++(selected ? members_.selected : members_.others);
}

void Shares::count(Tally& tally) const {
    if (tally.last == member_) return;
    tally.last = member_;
    ++(selected_ ? tally.count.selected : tally.count.others);
}

void Shares::add(std::string_view field, const traceql::Value& value) {
    if (value.type == traceql::Type::nil || (value.type == traceql::Type::text && value.text.empty())) return;
    if (value.type == traceql::Type::list) {
        for (const traceql::Value& element : *value.elements)
            add(field, element);
        return;
    }
    auto found = fields_.find(field);
    if (found == fields_.end()) {
        found = fields_.emplace(std::string(field), Tallies()).first;
        bytes_ += ENTRY_BYTES + field.size();
    }
    Tallies& tallies = found->second;
    count(tallies.all);
    if (traceql::is_number(value.type)) {
        if (!std::isfinite(value.as_double())) return;
        count(tallies.ranges[range_begin(value.as_double())]);
    } else {
        tallies.numbers = false;
    }
    if (value.type == traceql::Type::other || value.text.size() > VALUE_BYTES_MAX) return;
    text_.clear();
    traceql::append_plain(text_, value);
    auto text = tallies.texts.find(text_);
    if (text == tallies.texts.end()) {
        if (tallies.texts.size() == VALUES_MAX) return;
        text = tallies.texts.emplace(text_, Tally()).first;
        bytes_ += ENTRY_BYTES + text_.size();
    }
    count(text->second);
}

/// The lower end of the interval of Agresti and Caffo for the difference of two shares: a few members prove little.
double Shares::difference(const Count& count) const {
    constexpr double CERTAIN = 2.576;  // standard errors, for 99 %
    const auto share = [](uint64_t with, uint64_t all) {
        return (static_cast<double>(with) + 1) / (static_cast<double>(all) + 2);
    };
    const double a = share(count.selected, members_.selected);
    const double b = share(count.others, members_.others);
    const double error = std::sqrt(a * (1 - a) / (static_cast<double>(members_.selected) + 2) +
                                   b * (1 - b) / (static_cast<double>(members_.others) + 2));
    return std::max(0.0, std::abs(a - b) - CERTAIN * error);
}

Shares::Field Shares::field_of(const std::string& name, const Tallies& tallies, size_t values_max) const {
    Field out{.name = name, .difference = difference(tallies.all.count), .count = tallies.all.count};
    out.values_count = tallies.texts.size();
    struct Ranked {
        double difference = 0;
        Value value;
    };
    std::vector<Ranked> values;
    const bool ranges = tallies.numbers && tallies.texts.size() > EXACT_MAX;
    if (ranges)
        for (const auto& [begin, tally] : tallies.ranges)
            values.push_back({difference(tally.count), {begin == 0 ? "0" : "", begin, range_end(begin), tally.count}});
    else
        for (const auto& [text, tally] : tallies.texts)
            if (const double differs = difference(tally.count); differs > 0)
                values.push_back({differs, {text, 0, 0, tally.count}});
    std::sort(values.begin(), values.end(), [](const Ranked& a, const Ranked& b) {
        const auto key = [](const Ranked& r) {
            return std::pair(r.difference, r.value.count.selected + r.value.count.others);
        };
        return key(a) != key(b) ? key(a) > key(b) : a.value.text < b.value.text;
    });
    if (!values.empty()) out.difference = std::max(out.difference, values[0].difference);
    values.resize(std::min(values.size(), values_max));
    for (Ranked& one : values)
        out.values.push_back(std::move(one.value));
    if (ranges)
        std::sort(out.values.begin(), out.values.end(), [](const Value& a, const Value& b) { return a.from < b.from; });
    return out;
}

std::vector<Shares::Field> Shares::ranked(size_t fields_max, size_t values_max) const {
    std::vector<Field> out;
    for (const auto& [name, tallies] : fields_)
        if (Field field = field_of(name, tallies, values_max); field.difference > 0) out.push_back(std::move(field));
    std::sort(out.begin(), out.end(), [](const Field& a, const Field& b) {
        return a.difference != b.difference ? a.difference > b.difference : a.name < b.name;
    });
    out.resize(std::min(out.size(), fields_max));
    return out;
}

}  // namespace belfry::analysis
