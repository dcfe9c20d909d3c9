#pragma once

#include "base/bytes.h"
#include "base/result.h"
#include "model/line_predicate.h"
#include "store/log/text_values.h"

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::store {

/// Reads one lot of texts in columns (text_columns.h). One thread.
class TextReader {
  public:
    explicit TextReader(size_t text_bytes) : text_bytes_(text_bytes) {}

    [[nodiscard]] Status read(ByteReader& reader, size_t texts);
    /// Puts the texts together. Those for which `selected` has 0 stay empty; an empty `selected` stands for all.
    [[nodiscard]] Status join(std::string& out,
                              std::span<model::LogLines::Line> lines,
                              std::span<const uint8_t> selected);

    /// Enough for `search` and `evaluate`: values are read when they are asked for. `reader` outlives this.
    [[nodiscard]] Status read_lazily(ByteReader& reader, size_t texts);
    /// Sets to 0 what stands for texts without `wanted`. False: putting them together is faster.
    [[nodiscard]] Result<bool> search(std::string_view wanted,
                                      std::span<const int64_t> times_ns,
                                      std::span<uint8_t> found,
                                      bool ignores_case = false);
    /// The same for texts without any of `alternatives`. It may leave such texts marked.
    [[nodiscard]] Status search_in_any_case(std::span<const std::string> alternatives,
                                            std::span<const int64_t> times_ns,
                                            std::span<uint8_t> found);
    /// Fills in the timestamps of the lines. Called at most once, and only if a value depends on them.
    using ReadTimes = std::function<Status(std::vector<int64_t>& times_ns)>;
    /// False: it has to see whole lines. `names`: labels that lines have beside those of their stream.
    [[nodiscard]] Result<bool> evaluate(model::LinePredicate::ByParts& predicate,
                                        model::LabelsView stream,
                                        std::span<const std::string_view> names,
                                        const ReadTimes& read_times,
                                        std::span<model::LinePredicate::Verdict> out);

  private:
    static constexpr size_t VALUE_BYTES_MAX = 80;  // of all but words
    class Parts;                                   // text_predicate.cpp
    struct Fixed {
        const char* text = nullptr;
        uint32_t size = 0;
        uint32_t next = 0;  // 0: the text ends, else 1 + column
    };
    /// A column, or the beginnings of texts.
    struct Column {
        TextValue::Kind kind = TextValue::number;
        uint8_t form = 0;
        size_t count = 0;
        size_t next = 0;
        size_t to_skip = 0;  // during `skip_texts`
        std::span<const Fixed> fixed;
        std::vector<int64_t> choices;  // empty: there is but one
        std::vector<int64_t> values;
        std::vector<int64_t> digits;
        const char* hex = nullptr;
        std::string_view unread;  // its values and what comes behind them, until they are asked for
    };
    [[nodiscard]] Status read_shape(ByteReader& reader, size_t texts);
    [[nodiscard]] Status read_words(ByteReader& reader);
    [[nodiscard]] Status read_hex(ByteReader& reader);
    [[nodiscard]] Status read_choices(ByteReader& reader);
    [[nodiscard]] Status read_values(ByteReader& reader, Column& column) const;
    [[nodiscard]] Status copy_values(ByteReader& reader, Column& column) const;
    [[nodiscard]] static bool is_decoded(const Column& column) {
        return column.kind == TextValue::hex ? column.hex != nullptr : column.unread.empty();
    }
    /// Reads the values of a column, unless they are.
    [[nodiscard]] Status ask_for(Column& column);
    /// `out` has room for a value that is no word. Null: does not fit.
    [[nodiscard]] char* put_value(const Column& column, size_t i, int64_t time_ns, char* out, const char* end) const;
    /// Walks the next text from the column `place` to its end, and calls `visit(column, row, fixed)` for each value and the fixed
    /// text that follows it. Column 0 has no values. False if a column is exhausted or `visit` returns false.
    template <typename Visit>
    [[nodiscard]] bool walk_text(uint32_t place, const Visit& visit) {
        do {
            Column& column = columns_[place];
            const size_t row = column.next++;
            if (row >= column.count) return false;
            const Fixed& fixed = column.fixed[column.choices.empty() ? 0 : static_cast<size_t>(column.choices[row])];
            if (!visit(column, row, fixed)) return false;
            place = fixed.next;
        } while (place != 0);
        return true;
    }
    [[nodiscard]] bool skip_texts(size_t count);

    const size_t text_bytes_;
    std::vector<Column> columns_;  // the first one: beginnings
    std::vector<Fixed> fixed_;
    std::string fixed_texts_;
    std::string word_texts_;
    std::string hex_;
    std::string_view unread_hex_;
    std::vector<std::string_view> words_;
    std::vector<uint32_t> skipping_;  // the queue of `skip_texts`: columns
};

}  // namespace belfry::store
