#include "store/log/text_reader.h"

namespace belfry::store {

/// One line after another, whose values are read when someone looks at them.
class TextReader::Parts final : public model::LineParts {
  public:
    explicit Parts(TextReader& reader) : reader_(reader) {
        for (const Column& column : reader.columns_)
            places_.push_back({column.choices.empty() ? nullptr : column.choices.data(),
                               static_cast<uint32_t>(column.count), 0,
                               static_cast<uint32_t>(column.fixed.data() - reader.fixed_.data())});
        for (const Fixed& fixed : reader.fixed_)
            place_after_.push_back(fixed.next);
    }

    /// False: the columns are corrupt.
    [[nodiscard]] bool next(int64_t time_ns) {
        time_ns_ = time_ns;
        Place* const places = places_.data();
        const uint32_t* const place_after = place_after_.data();
        uint32_t place = 0;
        for (size_t count = 0;; grow()) {
            uint32_t* const texts = numbers_.data();
            uint32_t* const rows = rows_.data();
            for (const size_t room = numbers_.size(); count < room;) {
                Place& from = places[place];
                const uint32_t i = from.next++;
                if (i >= from.count) return false;
                const uint32_t text = from.first_text + (from.choices ? static_cast<uint32_t>(from.choices[i]) : 0);
                rows[count] = i;
                texts[count++] = text;
                place = place_after[text];
                if (place != 0) continue;
                texts_ = {texts, count};
                return true;
            }
        }
    }

    [[nodiscard]] uint64_t number(size_t i) override {
        Column& column = column_after(i);
        return is_read(column) ? static_cast<uint64_t>(column.values[rows_[i + 1]]) : 0;
    }
    void append_value(size_t i, std::string& out) override {
        Column& column = column_after(i);
        if (!is_read(column)) return;
        if (column.kind == TextValue::word) {
            out += reader_.words_[static_cast<size_t>(column.values[rows_[i + 1]])];
            return;
        }
        std::array<char, VALUE_BYTES_MAX> value;
        const char* const end =
            reader_.put_value(column, rows_[i + 1], time_ns_, value.data(), value.data() + value.size());
        out.append(value.data(), static_cast<size_t>(end - value.data()));
    }
    /// Whether a word of the line is one of those that `marked` has 1 for.
    [[nodiscard]] bool has_word(std::span<const uint8_t> marked) {
        for (size_t i = 0; i + 1 < texts_.size(); ++i)
            if (Column& column = column_after(i); column.kind == TextValue::word && is_read(column) &&
                                                  marked[static_cast<size_t>(column.values[rows_[i + 1]])] != 0)
                return true;
        return false;
    }
    [[nodiscard]] Status& status() { return status_; }

  private:
    /// What is needed of a column to go on from it, close together.
    struct Place {
        const int64_t* choices = nullptr;
        uint32_t count = 0;
        uint32_t next = 0;
        uint32_t first_text = 0;
    };
    void grow() {
        numbers_.resize(2 * numbers_.size() + 32);
        rows_.resize(numbers_.size());
    }
    [[nodiscard]] Column& column_after(size_t i) { return reader_.columns_[place_after_[texts_[i]]]; }
    [[nodiscard]] bool is_read(Column& column) {
        if (status_.ok() && !is_decoded(column)) status_ = reader_.ask_for(column);
        return status_.ok();
    }

    TextReader& reader_;
    std::vector<Place> places_;          // as columns_
    std::vector<uint32_t> place_after_;  // by fixed text
    std::vector<uint32_t> numbers_;      // of the line's fixed texts, with room to spare
    std::vector<uint32_t> rows_;         // for each of them: the row of the value before it, in its column
    int64_t time_ns_ = 0;
    Status status_;
};

Result<bool> TextReader::evaluate(model::LinePredicate::ByParts& predicate,
                                  model::LabelsView stream,
                                  std::span<const std::string_view> names,
                                  std::span<const int64_t> times_ns,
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
    Parts parts(*this);
    for (size_t i = 0; i < out.size(); ++i) {
        if (!parts.next(times_ns[i])) return make_error(Code::damaged, "text columns: invalid values");
        if (has_special && parts.has_word(special))
            out[i] = {model::LinePredicate::Verdict::unknown};
        else
            out[i] = predicate.evaluate(parts);
        if (!parts.status()) return std::move(parts.status()).error();
    }
    return true;
}

}  // namespace belfry::store
