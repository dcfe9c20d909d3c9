#include "base/bytes.h"
#include "base/hash.h"
#include "codec/integer_column.h"
#include "store/log/text_columns.h"

#include <numeric>

namespace belfry::store {
namespace {

constexpr uint32_t VALUES_LEAST = 8;    // a column of fewer costs more than it saves
constexpr uint32_t DISTINCT_LEAST = 5;  // fewer are better told from each other as parts of the fixed text
constexpr size_t CONTEXT_BYTES = 8;
constexpr int CHAIN_MAX = 16;
constexpr size_t TIMES_TRIED = 256;  // so many tell whether a column follows the times of its lines

uint64_t mix(uint64_t a, uint64_t b) {
    const uint64_t product = (a ^ b) * 0x9E3779B97F4A7C15;
    return product ^ product >> 29;
}

/// Which of 64 bits stands for a value; cheap, for it is asked of each.
uint64_t bit_of(const char* begin, uint32_t size) {
    const auto last = static_cast<unsigned char>(begin[size - 1]);
    const uint64_t value =
        size == 1 ? last : uint64_t{get_le<uint16_t>(begin)} << 8 ^ get_le<uint16_t>(begin + size - 2);
    return uint64_t{1} << ((value ^ size) * 0x9E3779B97F4A7C15 >> 58);
}

/// Doubles a table of numbers, each at the place of its hash.
template <typename Entries>
void grow(std::vector<uint32_t>& slots, const Entries& entries) {
    slots.assign(slots.size() * 2, 0);
    const size_t mask = slots.size() - 1;
    for (uint32_t n = 0; n < entries.size(); ++n) {
        size_t i = entries[n].hash & mask;
        while (slots[i] != 0)
            i = (i + 1) & mask;
        slots[i] = n + 1;
    }
}

int64_t digits_of(int64_t value) {
    auto rest = static_cast<uint64_t>(value);
    int64_t out = 1;
    for (; rest >= 10; rest /= 10)
        ++out;
    return out;
}

}  // namespace

// ---------------------------------------------------------------- finding columns

uint32_t TextWriter::place_of(uint64_t context, const TextValue& value, uint32_t expected) {
    const uint64_t hash = mix(context, static_cast<uint64_t>(value.kind) << 8 | value.form);
    const auto is_it = [&](const Place& place) {
        return place.hash == hash && place.kind == value.kind && place.form == value.form;
    };
    if (expected < places_.size() && is_it(places_[expected])) return expected;
    if (places_.size() * 2 >= place_slots_.size()) grow(place_slots_, places_);
    const size_t mask = place_slots_.size() - 1;
    for (size_t i = hash & mask;; i = (i + 1) & mask) {
        if (place_slots_[i] == 0) {
            places_.push_back({.hash = hash, .kind = value.kind, .form = value.form});
            return (place_slots_[i] = static_cast<uint32_t>(places_.size())) - 1;
        }
        if (is_it(places_[place_slots_[i] - 1])) return place_slots_[i] - 1;
    }
}

void TextWriter::add(std::string_view text, int64_t time_ns) {
    ValueFinder finder(text);
    TextValue value;
    const char* fixed = text.data();
    uint64_t context = 0;
    uint32_t number = 0;
    for (int chain = 1; finder.next(value); ++chain) {
        // what stands before it; when that is short, also what stands before the value before
        const auto before = static_cast<size_t>(value.begin - fixed);
        if (before >= CONTEXT_BYTES)
            context = get_le<uint64_t>(value.begin - CONTEXT_BYTES);
        else
            context = hash64({fixed, before}, chain % CHAIN_MAX == 0 ? 0 : context);
        const auto size = static_cast<uint32_t>(value.end - value.begin);
        const uint32_t last = number;
        number = place_of(context, value, chain == 1 ? 0 : places_[last].next);
        if (chain > 1) places_[last].next = number;
        Place& place = places_[number];
        ++place.values;
        const uint64_t bit = bit_of(value.begin, size);
        if ((place.seen & bit) == 0) ++place.distinct;
        place.seen |= bit;
        found_.push_back({value.begin, size, number});
        fixed = value.end;
    }
    texts_.push_back({text, time_ns, found_.size()});
}

void TextWriter::choose_columns() {
    column_count_ = 0;
    for (Place& place : places_) {
        if (place.values < VALUES_LEAST || (place.distinct < DISTINCT_LEAST && place.kind != TextValue::time)) continue;
        if (columns_.size() == column_count_) columns_.emplace_back();
        Column& column = columns_[column_count_++];
        place.column = static_cast<uint32_t>(column_count_);
        column.kind = place.kind;
        column.form = place.form;
        column.count = place.values;
        column.values.clear();
        column.others.clear();
        column.hex.clear();
    }
    choices_.resize(std::max(choices_.size(), column_count_ + 1));
    last_fixed_.assign(column_count_ + 1, 0);
    for (std::vector<int64_t>& choices : choices_)
        choices.clear();
}

// ---------------------------------------------------------------- splitting texts

uint32_t TextWriter::fixed_of(std::string_view text, uint32_t from, uint32_t next) {
    uint32_t& last = last_fixed_[from];
    if (last != 0 && fixed_[last - 1].next == next && fixed_[last - 1].text == text) return last - 1;
    if (fixed_.size() * 2 >= fixed_slots_.size()) grow(fixed_slots_, fixed_);
    const uint64_t hash = hash64(text, uint64_t{from} << 32 | next);
    const size_t mask = fixed_slots_.size() - 1;
    for (size_t i = hash & mask;; i = (i + 1) & mask) {
        if (fixed_slots_[i] == 0) {
            fixed_.push_back({.text = text, .hash = hash, .from = from, .next = next});
            return (last = fixed_slots_[i] = static_cast<uint32_t>(fixed_.size())) - 1;
        }
        const Fixed& fixed = fixed_[fixed_slots_[i] - 1];
        if (fixed.hash == hash && fixed.from == from && fixed.next == next && fixed.text == text)
            return (last = fixed_slots_[i]) - 1;
    }
}

void TextWriter::put_value(const Found& found, const Text& line) {
    const Place& place = places_[found.place];
    Column& column = columns_[place.column - 1];
    const TextValue value{place.kind, place.form, found.begin, found.begin + found.size};
    if (value.kind == TextValue::hex) return put_hex(value, column.hex);
    if (value.kind == TextValue::word) {
        const auto [word, is_new] = words_.try_emplace({found.begin, found.size}, words_.size());
        if (is_new) (word_texts_ += word->first) += '\n';
        column.values.push_back(word->second);
        return;
    }
    column.values.push_back(integer_of(value));
    if (value.kind == TextValue::number) column.others.push_back(found.size);
    if (value.kind == TextValue::time)
        column.others.push_back(column.values.back() - TimeForm::of(value.form).of_timestamp(line.time_ns));
}

void TextWriter::split(const Text& line, size_t first_value, WordSet* words) {
    const char* begin = line.text.data();
    uint32_t from = 0;
    const auto put = [&](const char* end, uint32_t next) {
        choices_[from].push_back(fixed_of({begin, static_cast<size_t>(end - begin)}, from, next));
        from = next;
    };
    for (size_t i = first_value; i < line.values_end; ++i) {
        const Found& found = found_[i];
        const uint32_t column = places_[found.place].column;
        if (column == 0) continue;
        put(found.begin, column);
        put_value(found, line);
        begin = found.begin + found.size;
        if (words == nullptr) continue;
        const TextValue::Kind kind = places_[found.place].kind;
        const bool is_long_number = kind == TextValue::number && found.size > WordSet::SHORT_NUMBER_DIGITS;
        if (kind == TextValue::hex || kind == TextValue::word || is_long_number)
            words->add(line.text, {found.begin, found.size});
        else
            words->add_numeric(line.text, {found.begin, found.size});
    }
    put(line.text.data() + line.text.size(), 0);
}

// ---------------------------------------------------------------- writing

void TextWriter::put_packed(codec::ZstdWriter& zstd, std::string_view bytes, std::string& out) {
    put_varint(out, bytes.size());
    frame_.clear();
    if (!bytes.empty()) zstd.append(bytes, frame_);
    put_sized(out, frame_);
}

// Returns how many follow each column.
std::vector<uint32_t> TextWriter::put_fixed(std::string& shape) {
    std::vector<uint32_t> followers;
    std::vector<uint32_t> order(fixed_.size());
    std::iota(order.begin(), order.end(), 0);
    std::sort(order.begin(), order.end(), [this](uint32_t a, uint32_t b) {
        return std::tie(fixed_[a].from, fixed_[a].text, a) < std::tie(fixed_[b].from, fixed_[b].text, b);
    });
    fixed_texts_.clear();
    auto next = order.begin();
    for (uint32_t from = 0; from <= column_count_; ++from) {
        const auto end = std::find_if(next, order.end(), [&](uint32_t number) { return fixed_[number].from != from; });
        followers.push_back(static_cast<uint32_t>(end - next));
        put_varint(shape, followers.back());
        for (uint32_t rank = 0; next != end; ++next, ++rank) {
            Fixed& fixed = fixed_[*next];
            fixed.rank = rank;
            put_varint(shape, fixed.next);
            put_varint(shape, fixed.text.size());
            fixed_texts_ += fixed.text;
        }
    }
    return followers;
}

void TextWriter::choose_form(Column& column) {
    if (column.kind == TextValue::number) {
        const bool all_as_long = std::all_of(column.others.begin(), column.others.end(),
                                             [&](int64_t digits) { return digits == column.others[0]; });
        bool has_zeros = false;  // in front
        for (size_t i = 0; i < column.values.size() && !all_as_long && !has_zeros; ++i)
            has_zeros = column.others[i] != digits_of(column.values[i]);
        column.form = all_as_long ? static_cast<uint8_t>(column.others[0]) : has_zeros ? NUMBER_OWN_DIGITS : 0;
    } else if (column.kind == TextValue::time) {
        const size_t count = std::min(column.count, TIMES_TRIED);
        frame_.clear();
        codec::encode_integers(std::span(column.values).first(count), frame_);
        const size_t absolute = frame_.size();
        codec::encode_integers(std::span(column.others).first(count), frame_);
        if (frame_.size() - absolute > absolute) return;
        column.form |= TIME_OF_LINE;
        column.values.swap(column.others);
    }
}

// A name or a number may stand twice in each line.
size_t TextWriter::find_alike(size_t column) const {
    const Column& wanted = columns_[column];
    for (size_t i = 0; i < column; ++i) {
        const Column& other = columns_[i];
        if (other.kind == wanted.kind && other.values.size() == wanted.values.size() && other.values == wanted.values)
            return i;
    }
    return column;
}

void TextWriter::finish(std::string& out, WordSet* words) {
    choose_columns();
    size_t value = 0;
    for (const Text& line : texts_) {
        split(line, value, words);
        value = line.values_end;
    }
    for (size_t i = 0; i < fixed_.size() && words != nullptr; ++i)
        words->add(fixed_[i].text);
    std::string shape;
    std::string hex;
    for (size_t i = 0; i < column_count_; ++i) {
        Column& column = columns_[i];
        choose_form(column);
        shape.push_back(static_cast<char>(column.kind));
        shape.push_back(static_cast<char>(column.form));
        put_varint(shape, column.count);
        hex += column.hex;
    }
    std::vector<uint32_t> followers = put_fixed(shape);
    put_varint(out, column_count_);
    put_packed(dictionary_zstd_, shape, out);
    put_packed(dictionary_zstd_, fixed_texts_, out);
    put_packed(dictionary_zstd_, word_texts_, out);
    put_packed(zstd_, hex, out);
    for (size_t from = 0; from <= column_count_; ++from) {
        if (followers[from] < 2) continue;
        for (int64_t& choice : choices_[from])
            choice = fixed_[static_cast<size_t>(choice)].rank;
        sequences_.put_choices(choices_[from], out);
    }
    const auto by_text = [&](const Column& column) {  // 0: not as many in each text
        return column.count % texts_.size() == 0 ? column.count / texts_.size() : 0;
    };
    for (size_t i = 0; i < column_count_; ++i) {
        const Column& column = columns_[i];
        if (column.kind == TextValue::hex) continue;
        if (const size_t alike = find_alike(i); alike != i) {
            put_le(out, VALUES_OF_OTHER);
            put_varint(out, alike);
        } else {
            sequences_.put_values(column.values, by_text(column), out);
        }
        if (column.kind == TextValue::number && column.form == NUMBER_OWN_DIGITS)
            sequences_.put_values(column.others, by_text(column), out);
    }
    clear();
}

void TextWriter::clear() {
    texts_.clear();
    found_.clear();
    places_.clear();
    fixed_.clear();
    words_.clear();
    word_texts_.clear();
    std::fill(place_slots_.begin(), place_slots_.end(), 0);
    std::fill(fixed_slots_.begin(), fixed_slots_.end(), 0);
}

}  // namespace belfry::store
