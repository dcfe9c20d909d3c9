#include "store/log/text_columns.h"
#include "store/log/text_reader.h"

namespace belfry::store {

/// One line after another, whose values are read when someone looks at them.
class TextReader::Parts final : public model::LineParts {
  public:
    /// Both outlive this.
    Parts(TextReader& reader, const ReadTimes& read_times)
        : reader_(reader), read_times_(read_times), numbers_after_(reader.fixed_.size()) {
        for (Column& column : reader.columns_)
            column.next = 0;
        find_prefix();
    }

    /// 1 for each line that `filter` rejects; empty if it does not apply to this block.
    [[nodiscard]] std::vector<uint8_t> rejected_by(model::LinePredicate::ByParts& filter) {
        std::vector<model::TextRange> texts;
        for (const uint32_t place : prefix_) {
            const uint32_t first = first_text(reader_.columns_[place]);
            texts.push_back({first, first + static_cast<uint32_t>(reader_.columns_[place].fixed.size())});
        }
        const std::optional<size_t> position = filter.find_number(texts);
        if (!position) return {};
        Column& column = reader_.columns_[prefix_[*position + 1]];
        if (!is_read(column)) return {};
        std::vector<uint8_t> out(column.count);
        filter.reject(column.values, out);
        return out;
    }

    /// Lines ascend. False: the columns are corrupt.
    [[nodiscard]] bool move_to(size_t line) {
        if (line != next_line_ && !skip_to(line)) return false;
        line_ = line;
        next_line_ = line + 1;
        for (const Choice& choice : prefix_choices_)
            numbers_[choice.position] = choice.first_text + static_cast<uint32_t>(choice.choices[line]);
        size_t count = prefix_size_;
        const Fixed* const first = reader_.fixed_.data();
        const auto record = [&](const Column&, size_t row, const Fixed& fixed) {
            if (count == numbers_.size()) [[unlikely]]
                grow();
            rows_[count] = static_cast<uint32_t>(row);
            numbers_[count++] = static_cast<uint32_t>(&fixed - first);
            return true;
        };
        const uint32_t place = first[numbers_[count - 1]].next;
        if (place != 0 && !reader_.walk_text(place, record)) return false;
        texts_ = {numbers_.data(), count};
        return true;
    }

    [[nodiscard]] uint64_t number(size_t i) override {
        const int64_t*& values = numbers_after_[texts_[i]];
        if (values == nullptr) [[unlikely]] {
            Column& column = column_after(i);
            if (!is_read(column)) return 0;
            values = column.values.data();
        }
        return static_cast<uint64_t>(values[row_after(i)]);
    }
    void append_value(size_t i, std::string& out) override {
        Column& column = column_after(i);
        if (!is_read(column)) return;
        if (column.kind == TextValue::word) {
            out += reader_.words_[static_cast<size_t>(column.values[row_after(i)])];
            return;
        }
        const bool needs_time = column.kind == TextValue::time && (column.form & TIME_OF_LINE) != 0;
        std::array<char, VALUE_BYTES_MAX> value;
        const char* const end = reader_.put_value(column, row_after(i), needs_time ? time_ns() : 0, value.data(),
                                                  value.data() + value.size());
        out.append(value.data(), static_cast<size_t>(end - value.data()));
    }
    /// Whether a word of the line is one of those that `marked` has 1 for.
    [[nodiscard]] bool has_word(std::span<const uint8_t> marked) {
        for (size_t i = 0; i + 1 < texts_.size(); ++i)
            if (Column& column = column_after(i); column.kind == TextValue::word && is_read(column) &&
                                                  marked[static_cast<size_t>(column.values[row_after(i)])] != 0)
                return true;
        return false;
    }
    [[nodiscard]] Status& status() { return status_; }

  private:
    /// A column of the prefix with several fixed texts behind it.
    struct Choice {
        const int64_t* choices = nullptr;
        uint32_t first_text = 0;
        uint32_t position = 0;  // in `numbers_`
    };

    /// The prefix is the columns that all lines begin with, and that no line comes back to. A line's row in them is its number.
    void find_prefix() {
        const size_t lines = reader_.columns_[0].count;
        std::vector<bool> is_in_prefix(reader_.columns_.size());
        for (uint32_t place = 0;;) {
            const Column& from = reader_.columns_[place];
            is_in_prefix[place] = true;
            if (!from.choices.empty())
                prefix_choices_.push_back(
                    {from.choices.data(), first_text(from), static_cast<uint32_t>(numbers_.size())});
            numbers_.push_back(first_text(from));
            prefix_.push_back(place);
            const std::span<const Fixed> fixed = from.fixed;
            place = lines == 0 ? 0 : fixed[0].next;
            const bool all_go_there = std::ranges::all_of(fixed, [&](const Fixed& one) { return one.next == place; });
            if (place == 0 || !all_go_there || reader_.columns_[place].count != lines || is_in_prefix[place]) break;
        }
        prefix_size_ = numbers_.size();
        grow();
    }
    [[nodiscard]] uint32_t first_text(const Column& column) const {
        return static_cast<uint32_t>(column.fixed.data() - reader_.fixed_.data());
    }
    [[nodiscard]] bool skip_to(size_t line) {
        for (const uint32_t place : prefix_)
            reader_.columns_[place].next = next_line_;
        return reader_.skip_texts(line - next_line_);
    }
    [[nodiscard]] size_t row_after(size_t i) const { return i + 1 < prefix_size_ ? line_ : rows_[i + 1]; }
    [[nodiscard]] int64_t time_ns() {
        if (times_ns_.empty()) status_ = read_times_(times_ns_);
        return status_.ok() ? times_ns_[line_] : 0;
    }
    void grow() {
        numbers_.resize(2 * numbers_.size() + 32);
        rows_.resize(numbers_.size());
    }
    [[nodiscard]] Column& column_after(size_t i) { return reader_.columns_[reader_.fixed_[texts_[i]].next]; }
    [[nodiscard]] bool is_read(Column& column) {
        if (status_.ok() && !is_decoded(column)) status_ = reader_.ask_for(column);
        return status_.ok();
    }

    TextReader& reader_;
    const ReadTimes& read_times_;
    std::vector<uint32_t> numbers_;              // of the line's fixed texts, with room to spare
    std::vector<uint32_t> rows_;                 // for each of them: the row of the value before it, in its column
    std::vector<const int64_t*> numbers_after_;  // by fixed text: the values of its column, once they are read
    std::vector<uint32_t> prefix_;               // places
    std::vector<Choice> prefix_choices_;
    size_t prefix_size_ = 0;  // in fixed texts
    size_t line_ = 0;
    size_t next_line_ = 0;
    std::vector<int64_t> times_ns_;  // empty until a value needs them
    Status status_;
};

Result<bool> TextReader::evaluate(model::LinePredicate::ByParts& predicate,
                                  model::LabelsView stream,
                                  std::span<const std::string_view> names,
                                  const ReadTimes& read_times,
                                  std::span<model::LinePredicate::Verdict> out) {
    // what a value cannot have in it; all others are digits and what stands between them
    const auto is_special = [](char c) { return static_cast<unsigned char>(c) <= ' ' || c == '\\'; };
    std::vector<uint8_t> special(words_.size());
    for (size_t i = 0; i < words_.size(); ++i)
        special[i] = std::any_of(words_[i].begin(), words_[i].end(), is_special) ? 1 : 0;
    const bool has_special = std::find(special.begin(), special.end(), 1) != special.end();
    using Next = model::FixedText::Next;
    std::vector<model::FixedText> texts;
    for (const Fixed& fixed : fixed_) {
        const Next next = fixed.next == 0                                  ? Next::end
                          : columns_[fixed.next].kind == TextValue::number ? Next::number
                                                                           : Next::other_value;
        texts.push_back({{fixed.text, fixed.size}, next});
    }
    if (!predicate.begin(stream, names, texts)) return false;
    if (const auto all = predicate.of_all()) {
        std::fill(out.begin(), out.end(), *all);
        return true;
    }
    using Verdict = model::LinePredicate::Verdict;
    Parts parts(*this, read_times);
    const std::vector<uint8_t> rejected =
        has_special || out.empty() ? std::vector<uint8_t>() : parts.rejected_by(predicate);
    for (size_t i = 0; i < out.size(); ++i) {
        if (!rejected.empty() && rejected[i] != 0) {
            out[i].kind = Verdict::unwanted;
            continue;
        }
        if (!parts.move_to(i)) return make_error(Code::damaged, "text columns: invalid values");
        if (has_special && parts.has_word(special)) {
            out[i].kind = Verdict::unknown;
            continue;
        }
        // field by field: a wider copy would stall on the narrow stores that made the verdict
        const Verdict verdict = predicate.evaluate(parts);
        out[i].kind = verdict.kind;
        if (verdict.kind != Verdict::wanted) continue;
        out[i].group = verdict.group;
        out[i].value = verdict.value;
        out[i].series = verdict.series;
    }
    TRY(std::move(parts.status()));
    return true;
}

}  // namespace belfry::store
