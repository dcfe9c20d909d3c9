#pragma once

#include "base/result.h"
#include "codec/zstd_frames.h"
#include "model/log_lines.h"
#include "store/log/sequence.h"
#include "store/log/text_values.h"
#include "store/log/words.h"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::store {

// Many texts as columns. A text is fixed text and values (text_values.h) in turn: `took=`, 12, `ms id=`, 3eba1abd. Values behind
// alike fixed text are a column, and each column knows the fixed texts that came behind its values.
//
//   varint columns
//   shape    packed: for each column: u8 kind | u8 form | varint values
//                    for the beginning of a text, then for each column: varint fixed texts that follow x
//                      (varint 0: the text ends with it, else 1 + the column of the value behind it | varint bytes)
//   fixed    packed: those texts
//   words    packed: the distinct values of kind `word`, each with a \n behind it
//   hex      packed: all values of the first column of kind `hex`, then of the next
//   choices  for the beginning and each column: a sequence (sequence.h), one of those that follow for each text or value; left
//              out where there is only one
//   values   for each column but those of kind `hex`: a sequence, or u8 10 | varint column: the values of that one, which comes
//            before it and has the same kind. Numbers of form 255 have a second sequence, of their digits.
//
// packed: varint bytes | sized: a zstd frame of them, if there are any
// Fixed texts behind the same column stand by their bytes: those that begin alike are told from each other in a few bytes.
// A time of day with bit 7 in its form counts from that of its line's timestamp.

inline constexpr uint8_t NUMBER_OWN_DIGITS = 255;
inline constexpr uint8_t TIME_OF_LINE = 0x80;
inline constexpr uint8_t VALUES_OF_OTHER = 10;

/// Writes such texts, one lot after another with the same memory. One thread.
class TextWriter {
  public:
    /// `zstd` outlives this.
    explicit TextWriter(codec::ZstdWriter& zstd) : zstd_(zstd), dictionary_zstd_(DICTIONARY_LEVEL), sequences_(zstd) {}

    /// `text` stays valid until `finish`.
    void add(std::string_view text, int64_t time_ns);
    /// Appends the texts since the last call. `words`, if not null, gets all that are in them: most stand in fixed texts, and
    /// are looked at once.
    void finish(std::string& out, WordSet* words);
    /// Bytes of fixed text that `finish` wrote; much means that the texts have little in common.
    [[nodiscard]] size_t fixed_bytes() const { return fixed_texts_.size(); }

  private:
    static constexpr int DICTIONARY_LEVEL = 6;  // of zstd; from 7 on it takes longer and saves nothing

    /// Values behind alike text, before it is known whether they become a column.
    struct Place {
        uint64_t hash = 0;
        uint64_t seen = 0;  // a bit for each value's hash
        uint32_t values = 0;
        uint32_t column = 0;   // 1 + its number; 0: its values are fixed text
        uint32_t next = 0;     // where a value came after one of here
        uint8_t distinct = 0;  // bits in `seen`
        TextValue::Kind kind = TextValue::number;
        uint8_t form = 0;
    };
    struct Found {
        const char* begin = nullptr;
        uint32_t size = 0;
        uint32_t place = 0;
    };
    struct Text {
        std::string_view text;
        int64_t time_ns = 0;
        size_t values_end = 0;  // in found_
    };
    struct Column {
        TextValue::Kind kind = TextValue::number;
        uint8_t form = 0;
        size_t count = 0;
        std::vector<int64_t> values;
        std::vector<int64_t> others;  // digits of numbers; times from those of their lines
        std::string hex;
    };
    struct Fixed {
        std::string_view text;
        uint64_t hash = 0;
        uint32_t from = 0;  // 0: the beginning of a text, else 1 + column
        uint32_t next = 0;
        uint32_t rank = 0;  // among those behind the same column
    };
    [[nodiscard]] uint32_t place_of(uint64_t context, const TextValue& value, uint32_t expected);
    void choose_columns();
    [[nodiscard]] uint32_t fixed_of(std::string_view text, uint32_t from, uint32_t next);
    void put_value(const Found& found, const Text& line);
    void split(const Text& line, size_t first_value, WordSet* words);
    /// Decides how the values of a column are written.
    void choose_form(Column& column);
    /// The column before this one that has the same values; itself: none has.
    [[nodiscard]] size_t find_alike(size_t column) const;
    [[nodiscard]] std::vector<uint32_t> put_fixed(std::string& shape);
    void put_packed(codec::ZstdWriter& zstd, std::string_view bytes, std::string& out);
    void clear();

    codec::ZstdWriter& zstd_;
    codec::ZstdWriter dictionary_zstd_;  // for texts and words: they are few, and a good part of what a block takes
    SequenceWriter sequences_;
    std::vector<Text> texts_;
    std::vector<Found> found_;
    std::vector<Place> places_;
    std::vector<uint32_t> place_slots_ = std::vector<uint32_t>(1'024);  // 1 + number, by open addressing
    std::vector<Column> columns_;
    size_t column_count_ = 0;  // in use
    std::vector<Fixed> fixed_;
    std::vector<uint32_t> fixed_slots_ = std::vector<uint32_t>(1'024);
    std::vector<uint32_t> last_fixed_;           // by `from`: 1 + the one that came last, which mostly comes again
    std::vector<std::vector<int64_t>> choices_;  // by `from`: in fixed_
    std::unordered_map<std::string_view, int64_t> words_;
    std::string fixed_texts_;
    std::string word_texts_;
    std::string frame_;
};

/// The lines whose texts a reader needs. The texts of other lines may stay empty.
struct TextSelection {
    std::span<const std::string> contained;
    std::span<const std::vector<std::string>> contained_in_any_case;  // as in model::LogScan
    std::vector<uint8_t> lines;                                       // 0 for those that are not needed; empty: all are
};
/// Fills `texts` with `text_bytes` bytes, and in the text of each of `lines`, whose times are known.
[[nodiscard]] Status read_texts(ByteReader& reader,
                                size_t text_bytes,
                                std::string& texts,
                                std::span<model::LogLines::Line> lines,
                                TextSelection selection = {});
/// Appends the fixed texts and the words, between which all values are left out.
[[nodiscard]] Status read_dictionary(ByteReader reader, size_t text_bytes, std::string& out);
/// Sets to 0 what stands for texts in which one of `wanted` is missing. False: that cannot be said without reading them.
[[nodiscard]] Result<bool> search_texts(ByteReader reader,
                                        size_t text_bytes,
                                        std::span<const std::string> wanted,
                                        std::span<const int64_t> times_ns,
                                        std::span<uint8_t> found);

}  // namespace belfry::store
