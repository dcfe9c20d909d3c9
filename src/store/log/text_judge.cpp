#include "store/log/text_reader.h"

namespace belfry::store {

/// One line after another, whose values are read when someone looks at them.
class TextReader::Parts final : public model::LineParts {
  public:
    explicit Parts(TextReader& reader) : reader_(reader) {
        for (const Column& column : reader.columns_)
            places_.push_back({column.choices.empty() ? nullptr : column.choices.data(), column.count, 0,
                               static_cast<uint32_t>(column.fixed.data() - reader.fixed_.data())});
    }

    [[nodiscard]] Status next(int64_t time_ns) {
        time_ns_ = time_ns;
        texts_.clear();
        values_.clear();
        for (size_t place = 0;;) {
            Place& from = places_[place];
            const size_t i = from.next++;
            if (i >= from.count) return make_error(Code::damaged, "text columns: invalid values");
            if (place != 0) values_.push_back({&reader_.columns_[place], i});
            const uint32_t text = from.first_text + (from.choices ? static_cast<uint32_t>(from.choices[i]) : 0);
            texts_.push_back(text);
            place = reader_.fixed_[text].next;
            if (place == 0) return {};
        }
    }

    [[nodiscard]] uint64_t number(size_t i) override {
        Value& value = values_[i];
        return is_read(*value.column) ? static_cast<uint64_t>(value.column->values[value.number]) : 0;
    }
    void append_value(size_t i, std::string& out) override {
        constexpr size_t NUMBER_BYTES_MAX = 80;
        Value& value = values_[i];
        if (!is_read(*value.column)) return;
        if (value.column->kind == TextValue::word) {
            out += reader_.words_[static_cast<size_t>(value.column->values[value.number])];
            return;
        }
        const size_t before = out.size();
        out.resize(before + NUMBER_BYTES_MAX);
        const char* const end =
            reader_.put_value(*value.column, value.number, time_ns_, out.data() + before, out.data() + out.size());
        out.resize(static_cast<size_t>(end - out.data()));
    }
    /// Whether a word of the line is one of those that `marked` has 1 for.
    [[nodiscard]] bool has_word(std::span<const uint8_t> marked) {
        return std::any_of(values_.begin(), values_.end(), [&](const Value& value) {
            return value.column->kind == TextValue::word && is_read(*value.column) &&
                   marked[static_cast<size_t>(value.column->values[value.number])] != 0;
        });
    }
    [[nodiscard]] Status& status() { return status_; }

  private:
    /// What is needed of a column to go on from it, close together.
    struct Place {
        const int64_t* choices = nullptr;
        size_t count = 0;
        size_t next = 0;
        uint32_t first_text = 0;
    };
    struct Value {
        Column* column = nullptr;
        size_t number = 0;
    };
    [[nodiscard]] bool is_read(Column& column) {
        if (status_.ok()) status_ = reader_.ask_for(column);
        return status_.ok();
    }

    TextReader& reader_;
    std::vector<Place> places_;  // as columns_
    std::vector<Value> values_;  // of the line
    int64_t time_ns_ = 0;
    Status status_;
};

Result<bool> TextReader::judge(model::LineJudge::ByParts& judge,
                               model::LabelsView stream,
                               std::span<const std::string_view> names,
                               std::span<const int64_t> times_ns,
                               std::span<model::LineJudge::Verdict> out) {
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
    if (!judge.begin(stream, names, texts)) return false;
    if (const auto all = judge.of_all()) {
        std::fill(out.begin(), out.end(), *all);
        return true;
    }
    Parts parts(*this);
    for (size_t i = 0; i < out.size(); ++i) {
        TRY(parts.next(times_ns[i]));
        if (has_special && parts.has_word(special))
            out[i] = {model::LineJudge::Verdict::unknown};
        else
            out[i] = judge.judge(parts);
        if (!parts.status()) return std::move(parts.status()).error();
    }
    return true;
}

}  // namespace belfry::store
