#pragma once

#include "base/result.h"
#include "codec/zstd_frames.h"
#include "model/line_predicate.h"
#include "store/log/text_columns.h"
#include "store/log/words.h"

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace belfry::store {

// A block: lines of one stream by time.
//
//   u32 CRC-32C of what follows | varint lines | varint bytes of the texts | varint bytes of the metadata |
//   u8 power p, and 16 where texts and metadata are in columns
//   times     sized: integers (codec/integer_column.h), in 10^p ns
//   sizes     sized: integers, of each text; left out where they are in columns
//   levels    sized: a zstd frame of a byte a line, or one byte that counts for all (LogLevel)
//   texts     sized: a zstd frame, or columns (text_columns.h)
//   metadata  sized: a zstd frame of: varint names x (name sized) | for each line: varint count x (varint name, value sized)
//             in columns: if there is any, the names and then the columns of the other parts, one text a line
//
// The label detected_level stands in the levels and not in the metadata.

/// Of detected_level, in the order of these bytes. 0: a line has none of them.
inline constexpr std::array<std::string_view, 7> LOG_LEVELS = {"", "trace", "debug", "info", "warn", "error", "fatal"};

/// A block is closed with so many bytes of text, or lines.
inline constexpr size_t BLOCK_TEXT_BYTES = 256 * 1024;
inline constexpr size_t LARGE_BLOCK_TEXT_BYTES = 1024 * 1024;
inline constexpr size_t BLOCK_LINES = 32 * 1024;
/// What the next block of a stream is closed with, after one that took so much. Where little is left of a text, most of it is what
/// lines have in common, and more lines have more in common.
[[nodiscard]] constexpr size_t next_text_bytes(uint64_t text_bytes, uint64_t block_bytes) {
    return block_bytes * 10 < text_bytes ? LARGE_BLOCK_TEXT_BYTES : BLOCK_TEXT_BYTES;
}

/// What is known of a block without reading it.
struct LineBlockSummary {
    int64_t begin_ns = 0;  // of its first and last line
    int64_t end_ns = 0;
    uint64_t lines = 0;
    uint64_t text_bytes = 0;
    std::array<uint32_t, LOG_LEVELS.size()> levels{};  // lines of each
    std::string_view counts;                           // block_counts.h; "": not known. Of who made the summary
};

/// Makes blocks, one after another with the same memory. One thread.
class LineBlockWriter {
  public:
    /// `in_columns` takes a part of the bytes and twice the time.
    LineBlockWriter(int level, bool in_columns) : zstd_(level), columns_(zstd_), in_columns_(in_columns) {}

    struct Line {
        const model::LogLines* of = nullptr;
        const model::LogLines::Line* line = nullptr;
    };
    struct Output {
        LineBlockSummary summary;
        std::string counts;  // of the summary
        std::string bytes;
        BlockWords words;
    };
    /// Parts of `lines` for a block each.
    [[nodiscard]] static std::vector<std::span<const Line>> split(std::span<const Line> lines,
                                                                  size_t text_bytes = BLOCK_TEXT_BYTES);
    /// `lines` by time. Replaces `out`.
    void write(std::span<const Line> lines, Output& out);

  private:
    /// Fills `metadata_` and where that of each line ends.
    void collect_metadata(std::span<const Line> lines);
    void put_frame(std::string_view bytes, std::string& out);
    /// Fills `text_columns_`. False: the texts are better one frame.
    [[nodiscard]] bool try_columns(std::span<const Line> lines);
    void put_metadata_columns(std::string& out);

    codec::ZstdWriter zstd_;
    TextWriter columns_;
    const bool in_columns_;
    WordSet words_;
    std::vector<int64_t> integers_;
    std::string levels_;
    std::string texts_;
    std::string metadata_;
    std::vector<size_t> metadata_ends_;  // of the names, then of each line
    std::string text_columns_;
    std::string metadata_columns_;
    std::string frame_;
};

/// What is said of each line by its parts; nothing when whole lines have to be seen.
[[nodiscard]] Result<std::vector<model::LinePredicate::Verdict>> evaluate_lines(
    std::string_view bytes, model::LabelsView stream, model::LinePredicate::ByParts& predicate);
/// Leaves out the rows where `kept` has 0.
void keep_rows(std::span<const uint8_t> kept, model::LogColumns& out);
/// Replaces `out`, which gets one stream without labels. `bytes` are those behind the CRC.
[[nodiscard]] Status read_line_block(std::string_view bytes, model::LogLines& out, TextSelection selection = {});
/// Whether lines may have these runs of letters, read from what is alike in them.
[[nodiscard]] Result<bool> may_have_letters(std::string_view bytes, std::span<const WantedWords::Letters> wanted);
[[nodiscard]] bool contains_all(std::string_view text, std::span<const std::string> wanted);
/// What can be said of lines without giving their texts, of those that have all texts of `wanted.contained` in them; of the
/// columns only those that `wanted` names are sure to be filled.
[[nodiscard]] Status read_line_columns(std::string_view bytes, const model::LogScan& wanted, model::LogColumns& out);

}  // namespace belfry::store
