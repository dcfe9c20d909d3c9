#include "store/log/text_reader.h"

#include "codec/zstd_frames.h"
#include "store/log/text_columns.h"

namespace belfry::store {
namespace {

constexpr size_t SLACK = 80;  // fixed text is copied in steps of 16, and no value but a word is longer

Error damaged(std::string_view what) {
    return make_error(Code::damaged, "text columns: {}", what);
}

Status skip_packed(ByteReader& reader) {
    uint64_t size = 0;
    std::string_view frame;
    return reader.varint(&size) && reader.sized(&frame) ? Status() : damaged("truncated");
}

Status read_packed(ByteReader& reader, size_t bytes_max, std::string& out) {
    uint64_t size = 0;
    std::string_view frame;
    if (!reader.varint(&size) || size > bytes_max || !reader.sized(&frame)) return damaged("truncated");
    out.clear();
    if (size == 0) return {};
    if (Status done = codec::read_zstd_frames(frame, size, out); !done) return damaged(done.error().message);
    return {};
}

/// Whether a column has the values of another one, whose number comes next.
bool take_other(ByteReader& reader) {
    ByteReader ahead = reader;
    uint8_t coder = 0;
    if (!ahead.le(&coder) || coder != VALUES_OF_OTHER) return false;
    reader = ahead;
    return true;
}

Status skip_values(ByteReader& reader) {
    uint64_t other = 0;
    if (!take_other(reader)) return skip_sequence(reader);
    return reader.varint(&other) ? Status() : damaged("truncated");
}

// ---------------------------------------------------------------- writing values as text

constexpr auto TWO_DIGITS = [] {
    std::array<char, 200> out{};
    for (size_t i = 0; i < 100; ++i) {
        out[2 * i] = static_cast<char>('0' + i / 10);
        out[2 * i + 1] = static_cast<char>('0' + i % 10);
    }
    return out;
}();
constexpr auto TWO_HEX_DIGITS = [] {
    std::array<char, 1'024> out{};
    for (size_t i = 0; i < 256; ++i) {
        out[2 * i] = "0123456789abcdef"[i / 16];
        out[2 * i + 1] = "0123456789abcdef"[i % 16];
        out[512 + 2 * i] = "0123456789ABCDEF"[i / 16];
        out[512 + 2 * i + 1] = "0123456789ABCDEF"[i % 16];
    }
    return out;
}();

void put_two(uint64_t value, char* out) {
    std::memcpy(out, TWO_DIGITS.data() + 2 * value, 2);
}

/// With zeros in front, or without the digits in front.
char* put_digits(uint64_t value, size_t digits, char* out) {
    char* p = out + digits;
    for (; p - out >= 2; value /= 100)
        put_two(value % 100, p -= 2);
    if (p != out) *out = static_cast<char>('0' + value % 10);
    return out + digits;
}

char* put_number(uint64_t value, char* out) {
    if (value < 10) {
        *out = static_cast<char>('0' + value);
        return out + 1;
    }
    size_t digits = 2;
    for (uint64_t rest = value / 100; rest != 0; rest /= 10)
        ++digits;
    return put_digits(value, digits, out);
}

char* put_time(TimeForm form, uint64_t value, char* out) {
    uint64_t fraction = 0;
    if (form.digits > 0) {
        const auto second = static_cast<uint64_t>(form.units_a_day() / 86'400);
        fraction = value % second;
        value /= second;
    }
    put_two(value / 3'600 % 100, out);
    out[2] = form.between;
    put_two(value / 60 % 60, out + 3);
    out[5] = form.between;
    put_two(value % 60, out + 6);
    out += 8;
    if (form.digits == 0) return out;
    *out++ = form.before_fraction;
    return put_digits(fraction, form.digits, out);
}

char* put_date(char between, uint64_t value, char* out) {
    put_digits(value / 10'000, 4, out);
    out[4] = between;
    put_two(value / 100 % 100, out + 5);
    out[7] = between;
    put_two(value % 100, out + 8);
    return out + 10;
}

char* put_address(uint64_t value, char* out) {
    for (int shift = 24; shift >= 0; shift -= 8) {
        out = put_number(value >> shift & 255, out);
        *out++ = '.';
    }
    return out - 1;
}

char* put_hex(uint8_t form, const char* bytes, char* out) {
    const char* const digits = TWO_HEX_DIGITS.data() + ((form & HEX_UPPER) != 0 ? 512 : 0);
    const size_t count = hex_bytes(form);
    char* const begin = out;
    for (size_t i = 0; i < count; ++i, out += 2) {
        std::memcpy(out, digits + 2 * size_t{static_cast<unsigned char>(bytes[i])}, 2);
        if (form == 0 && (i == 3 || i == 5 || i == 7 || i == 9)) *(out++ + 2) = '-';
    }
    return form == 0 ? out : begin + (form & ~HEX_UPPER);
}

}  // namespace

// ---------------------------------------------------------------- reading

Status TextReader::read_shape(ByteReader& reader, size_t texts) {
    uint64_t columns = 0;
    std::string shape;
    if (!reader.varint(&columns) || columns > text_bytes_) return damaged("invalid columns");
    TRY(read_packed(reader, 32 * (text_bytes_ + 1), shape));
    TRY(read_packed(reader, text_bytes_, fixed_texts_));
    const size_t fixed_bytes = fixed_texts_.size();
    fixed_texts_.append(SLACK, '\0');
    ByteReader entries(shape);
    if (columns > entries.left()) return damaged("invalid columns");
    columns_.resize(columns + 1);
    columns_[0].count = texts;
    size_t values = 0;
    for (Column& column : std::span(columns_).subspan(1)) {
        uint8_t kind = 0;
        uint64_t count = 0;
        if (!entries.le(&kind) || kind >= VALUE_KINDS || !entries.le(&column.form) || !entries.varint(&count) ||
            count > text_bytes_ - values)
            return damaged("invalid columns");
        column.kind = static_cast<TextValue::Kind>(kind);
        column.count = count;
        values += count;
    }
    std::vector<size_t> ends;
    size_t text_begin = 0;
    for (size_t i = 0; i < columns_.size(); ++i) {
        uint64_t count = 0;
        if (!entries.varint(&count) || count > entries.left()) return damaged("invalid fixed strings");
        for (; count > 0; --count) {
            uint64_t next = 0;
            uint64_t size = 0;
            if (!entries.varint(&next) || next > columns || !entries.varint(&size) || size > fixed_bytes - text_begin)
                return damaged("invalid fixed strings");
            fixed_.push_back(
                {fixed_texts_.data() + text_begin, static_cast<uint32_t>(size), static_cast<uint32_t>(next)});
            text_begin += size;
        }
        ends.push_back(fixed_.size());
    }
    for (size_t i = 0, begin = 0; i < columns_.size(); begin = ends[i++])
        columns_[i].fixed = std::span(fixed_).subspan(begin, ends[i] - begin);
    const bool all_go_on =
        std::all_of(columns_.begin(), columns_.end(), [](const Column& c) { return c.count == 0 || !c.fixed.empty(); });
    return all_go_on ? Status() : damaged("invalid fixed strings");
}

Status TextReader::read_words(ByteReader& reader) {
    TRY(read_packed(reader, 2 * text_bytes_, word_texts_));
    for (std::string_view rest = word_texts_; !rest.empty();) {
        const size_t end = rest.find('\n');
        if (end == std::string_view::npos) return damaged("invalid words");
        words_.push_back(rest.substr(0, end));
        rest.remove_prefix(end + 1);
    }
    return {};
}

Status TextReader::copy_values(ByteReader& reader, Column& column) const {
    uint64_t number = 0;
    if (!reader.varint(&number) || number >= static_cast<size_t>(&column - columns_.data()) - 1)
        return damaged("invalid columns");
    const Column& other = columns_[number + 1];
    if (other.kind != column.kind || other.values.size() != column.count) return damaged("invalid columns");
    column.values = other.values;
    return {};
}

Status TextReader::read_values(ByteReader& reader, Column& column) const {
    column.values.resize(column.count);
    TRY(take_other(reader) ? copy_values(reader, column) : read_sequence(reader, column.values));
    const auto are_in = [&](const std::vector<int64_t>& values, int64_t least, size_t end) {
        return std::all_of(values.begin(), values.end(),
                           [&](int64_t value) { return value >= least && static_cast<uint64_t>(value) < end; });
    };
    if (column.kind == TextValue::word && !are_in(column.values, 0, words_.size())) return damaged("invalid words");
    if (column.kind == TextValue::time && TimeForm::of(column.form).digits > 9) return damaged("invalid times");
    if (column.kind != TextValue::number || column.form <= NUMBER_DIGITS_MAX) return {};
    if (column.form != NUMBER_OWN_DIGITS) return damaged("invalid numbers");
    column.digits.resize(column.count);
    TRY(read_sequence(reader, column.digits));
    return are_in(column.digits, 1, NUMBER_DIGITS_MAX + 1) ? Status() : damaged("invalid numbers");
}

Status TextReader::read_hex(ByteReader& reader) {
    TRY(read_packed(reader, text_bytes_, hex_));
    size_t hex_begin = 0;
    for (Column& column : columns_) {
        if (column.kind != TextValue::hex) continue;
        const size_t bytes = hex_bytes(column.form);
        if (bytes > hex_bytes(HEX_DIGITS_MAX) || column.count > (hex_.size() - hex_begin) / bytes)
            return damaged("invalid hexadecimal numbers");
        column.hex = hex_.data() + hex_begin;
        hex_begin += column.count * bytes;
    }
    return {};
}

Status TextReader::read(ByteReader& reader, size_t texts) {
    TRY(read_shape(reader, texts));
    TRY(read_words(reader));
    TRY(read_hex(reader));
    TRY(read_choices(reader));
    for (Column& column : std::span(columns_).subspan(1))
        if (column.kind != TextValue::hex) TRY(read_values(reader, column));
    return {};
}

Status TextReader::read_choices(ByteReader& reader) {
    for (Column& column : columns_) {
        if (column.fixed.size() < 2) continue;
        column.choices.resize(column.count);
        TRY(read_sequence(reader, column.choices));
        const bool are_there = std::all_of(column.choices.begin(), column.choices.end(), [&](int64_t choice) {
            return static_cast<uint64_t>(choice) < column.fixed.size();
        });
        if (!are_there) return damaged("invalid choices");
    }
    return {};
}

Status TextReader::read_lazily(ByteReader& reader, size_t texts) {
    TRY(read_shape(reader, texts));
    TRY(read_words(reader));
    unread_hex_ = {reader.position(), reader.left()};
    TRY(skip_packed(reader));
    TRY(read_choices(reader));
    for (Column& column : std::span(columns_).subspan(1)) {
        if (column.kind == TextValue::hex) continue;
        column.unread = {reader.position(), reader.left()};
        TRY(skip_values(reader));
        if (column.kind == TextValue::number && column.form == NUMBER_OWN_DIGITS) TRY(skip_sequence(reader));
    }
    return {};
}

Status TextReader::ask_for(Column& column) {
    if (is_decoded(column)) return {};
    if (column.kind == TextValue::hex) {
        ByteReader reader(unread_hex_);
        return read_hex(reader);
    }
    ByteReader reader(column.unread);
    column.unread = {};
    ByteReader ahead = reader;
    uint64_t other = 0;
    if (take_other(ahead) && ahead.varint(&other) && other < static_cast<size_t>(&column - columns_.data()) - 1) {
        ByteReader of_other(columns_[other + 1].unread);
        if (take_other(of_other)) return damaged("invalid columns");  // the first of them has the values
        TRY(ask_for(columns_[other + 1]));
    }
    return read_values(reader, column);
}

char* TextReader::put_value(const Column& column, size_t i, int64_t time_ns, char* out, const char* end) const {
    if (column.kind == TextValue::hex) return put_hex(column.form, column.hex + i * hex_bytes(column.form), out);
    const auto value = static_cast<uint64_t>(column.values[i]);
    switch (column.kind) {
        case TextValue::number:
            if (column.form == 0) return put_number(value, out);
            return put_digits(value, column.digits.empty() ? column.form : static_cast<size_t>(column.digits[i]), out);
        case TextValue::time: {
            const TimeForm form = TimeForm::of(column.form);
            const bool is_of_line = (column.form & TIME_OF_LINE) != 0;
            return put_time(form, value + static_cast<uint64_t>(is_of_line ? form.of_timestamp(time_ns) : 0), out);
        }
        case TextValue::date: return put_date(static_cast<char>(column.form), value, out);
        case TextValue::address: return put_address(value, out);
        default: break;
    }
    const std::string_view word = words_[value];
    if (word.size() > static_cast<size_t>(end - out)) return nullptr;
    std::memcpy(out, word.data(), word.size());
    return out + word.size();
}

// Each column's choices are used in order, whichever text uses them. So the positions after many texts do not depend on the
// order of the steps, and a column can advance for all texts at once.
bool TextReader::skip_texts(size_t count) {
    constexpr size_t BULK_MIN = 8;
    if (count < BULK_MIN) {
        for (; count > 0; --count)
            if (!walk_text(0, [](const Column&, size_t, const Fixed&) { return true; })) return false;
        return true;
    }
    const auto pass_on = [this](uint32_t place, size_t texts) {
        if (columns_[place].to_skip == 0) skipping_.push_back(place);
        columns_[place].to_skip += texts;
    };
    skipping_.assign(1, 0);
    columns_[0].to_skip = count;  // stays above 0, so that the ends of texts do not queue the beginnings again
    for (size_t at = 0; at < skipping_.size(); ++at) {
        Column& column = columns_[skipping_[at]];
        const size_t texts = at == 0 ? count : std::exchange(column.to_skip, 0);
        if (texts > column.count - column.next) return false;
        if (column.choices.empty())
            pass_on(column.fixed[0].next, texts);
        else
            for (const int64_t choice : std::span(column.choices).subspan(column.next, texts))
                pass_on(column.fixed[static_cast<size_t>(choice)].next, 1);
        column.next += texts;
    }
    return true;
}

Status TextReader::join(std::string& out, std::span<model::LogLines::Line> lines, std::span<const uint8_t> selected) {
    constexpr size_t STEP = 16;
    if (!selected.empty() && std::ranges::count(selected, 0) == std::ssize(selected)) return {};
    for (Column& column : columns_)
        column.next = 0;
    out.resize(text_bytes_ + SLACK);
    char* p = out.data();
    const char* const end = p + text_bytes_;
    const Column* const beginnings = columns_.data();
    size_t skipped = 0;
    for (model::LogLines::Line& line : lines) {
        if (!selected.empty() && selected[static_cast<size_t>(&line - lines.data())] == 0) {
            ++skipped;
            continue;
        }
        if (skipped > 0 && !skip_texts(std::exchange(skipped, 0))) return damaged("invalid values");
        const char* const begin = p;
        const auto append = [&](const Column& column, size_t row, const Fixed& fixed) {
            if (&column != beginnings) {
                p = put_value(column, row, line.time_ns, p, end);
                if (p == nullptr || p > end) return false;
            }
            if (fixed.size > static_cast<size_t>(end - p)) return false;
            if (fixed.size <= 2 * STEP) {
                std::memcpy(p, fixed.text, STEP);
                if (fixed.size > STEP) std::memcpy(p + STEP, fixed.text + STEP, STEP);
            } else {
                std::memcpy(p, fixed.text, fixed.size);
            }
            p += fixed.size;
            return true;
        };
        if (!walk_text(0, append)) return damaged("invalid values or size");
        line.text = {begin, static_cast<size_t>(p - begin)};
    }
    if (selected.empty() && p != end) return damaged("invalid size");
    out.resize(text_bytes_);
    return {};
}

Status read_dictionary(ByteReader reader, size_t text_bytes, std::string& out) {
    uint64_t columns = 0;
    std::string part;
    if (!reader.varint(&columns)) return damaged("truncated");
    TRY(skip_packed(reader));
    TRY(read_packed(reader, text_bytes, part));
    out += part;
    TRY(read_packed(reader, 2 * text_bytes, part));
    out += part;
    return {};
}

Status read_texts(ByteReader& reader,
                  size_t text_bytes,
                  std::string& texts,
                  std::span<model::LogLines::Line> lines,
                  TextSelection selection) {
    TextReader columns(text_bytes);
    TRY(columns.read(reader, lines.size()));
    if (!selection.contained.empty() || !selection.contained_in_any_case.empty()) {
        selection.lines.resize(lines.size(), 1);
        std::vector<int64_t> times_ns;
        for (const model::LogLines::Line& line : lines)
            times_ns.push_back(line.time_ns);
        for (const std::string& one : selection.contained)
            (void)TRY(columns.search(one, times_ns, selection.lines));
        for (const std::vector<std::string>& alternatives : selection.contained_in_any_case)
            TRY(columns.search_in_any_case(alternatives, times_ns, selection.lines));
    }
    return columns.join(texts, lines, selection.lines);
}

Result<bool> search_texts(ByteReader reader,
                          size_t text_bytes,
                          std::span<const std::string> wanted,
                          std::span<const int64_t> times_ns,
                          std::span<uint8_t> found) {
    TextReader columns(text_bytes);
    TRY(columns.read_lazily(reader, found.size()));
    for (const std::string& one : wanted)
        if (!TRY(columns.search(one, times_ns, found))) return false;
    return true;
}

}  // namespace belfry::store
