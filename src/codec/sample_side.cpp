#include "codec/sample_side.h"

#include "base/bytes.h"
#include "codec/histogram.h"
#include "codec/histogram_chunk.h"
#include "codec/time_column.h"

namespace belfry::codec {
namespace {

enum StartForm : uint8_t { RUNS = 0, TIMES = 1 };

Error bad(const char* what) {
    return make_error(Code::corrupt, "side columns: {}", what);
}

void encode_starts(std::span<const int64_t> starts, std::string& out) {
    size_t runs = 1;
    for (size_t i = 1; i < starts.size(); i++)
        runs += starts[i] != starts[i - 1];
    if (runs > 1 + starts.size() / 4) {  // a start of its own for nearly each: delta counters
        out.push_back(static_cast<char>(TIMES));
        encode_times(starts, out);
        return;
    }
    out.push_back(static_cast<char>(RUNS));
    uint64_t before = 0;
    for (size_t i = 0; i < starts.size();) {
        size_t run = 1;
        while (i + run < starts.size() && starts[i + run] == starts[i])
            run++;
        put_zigzag(out, static_cast<int64_t>(static_cast<uint64_t>(starts[i]) - before));
        put_varint(out, run - 1);
        before = static_cast<uint64_t>(starts[i]);
        i += run;
    }
}

Status decode_starts(std::string_view bytes, std::vector<int64_t>& starts) {
    ByteReader in(bytes);
    uint8_t form = 0;
    if (!in.le(&form) || form > TIMES) return bad("invalid start time encoding");
    if (form == TIMES) return decode_times({in.position(), in.left()}, starts);
    uint64_t value = 0;
    for (size_t i = 0; i < starts.size();) {
        int64_t delta = 0;
        uint64_t more = 0;
        if (!in.zigzag64(&delta) || !in.varint(&more) || more >= starts.size() - i) return bad("invalid start times");
        value += static_cast<uint64_t>(delta);
        for (const size_t end = i + more + 1; i < end; i++)
            starts[i] = static_cast<int64_t>(value);
    }
    return in.done() ? Status() : bad("trailing bytes after the start times");
}

struct HistogramPiece {
    size_t begin;
    size_t count;
};

/// A long run of one layout is a piece. Adjacent short runs share one.
std::vector<HistogramPiece> split_into_pieces(std::span<const HistogramPtr> column) {
    std::vector<HistogramPiece> pieces;
    bool is_open = false;  // the last piece has short runs, and nothing follows it
    for (size_t begin = 0, run = 0; begin < column.size(); begin += run) {
        run = 1;
        if (column[begin] == nullptr) {
            is_open = false;
            continue;
        }
        while (run < HISTOGRAM_CHUNK_MAX && begin + run < column.size() && column[begin + run] != nullptr &&
               same_layout(*column[begin + run], *column[begin]))
            run++;
        const bool is_short = run < HISTOGRAM_COLUMNS_FROM;
        if (is_open && is_short && pieces.back().count + run <= HISTOGRAM_CHUNK_MAX)
            pieces.back().count += run;
        else
            pieces.push_back({begin, run});
        is_open = is_short;
    }
    return pieces;
}

}  // namespace

bool has_side(const model::SampleColumns& samples, size_t begin, size_t count) {
    if (!samples.histograms.empty()) {
        const auto from = samples.histograms.begin() + static_cast<ptrdiff_t>(begin);
        if (std::any_of(from, from + static_cast<ptrdiff_t>(count), [](const auto& h) { return h != nullptr; }))
            return true;
    }
    if (samples.start_times_ms.empty()) return false;
    const auto from = samples.start_times_ms.begin() + static_cast<ptrdiff_t>(begin);
    return std::any_of(from, from + static_cast<ptrdiff_t>(count), [](int64_t start) { return start != 0; });
}

void encode_side(const model::SampleColumns& samples, size_t begin, size_t count, std::string& out) {
    std::string starts;
    if (!samples.start_times_ms.empty()) {
        const auto column = std::span(samples.start_times_ms).subspan(begin, count);
        if (std::any_of(column.begin(), column.end(), [](int64_t start) { return start != 0; }))
            encode_starts(column, starts);
    }
    put_sized(out, starts);
    const auto column = samples.histograms.empty() ? std::span<const HistogramPtr>()
                                                   : std::span(samples.histograms).subspan(begin, count);
    const std::vector<HistogramPiece> pieces = split_into_pieces(column);
    put_varint(out, pieces.size());
    std::string bytes;
    size_t next = 0;
    for (const HistogramPiece& piece : pieces) {
        const size_t before = bytes.size();
        encode_histograms(column.subspan(piece.begin, piece.count), bytes);
        put_varint(out, piece.begin - next);
        put_varint(out, piece.count - 1);
        put_varint(out, bytes.size() - before);
        next = piece.begin + piece.count;
    }
    out.append(bytes);
}

bool side_has_histograms(std::string_view bytes) {
    ByteReader in(bytes);
    std::string_view starts;
    uint64_t pieces = 0;
    return !in.sized(&starts) || !in.varint(&pieces) || pieces > 0;
}

Status decode_side(
    std::string_view bytes, size_t count, size_t low, size_t high, model::SampleColumns& out, size_t at) {
    INVARIANT(low <= high && high <= count && at + (high - low) <= out.size(), "the rows are there");
    ByteReader in(bytes);
    std::string_view starts;
    if (!in.sized(&starts)) return bad("truncated start times");
    if (!starts.empty()) {
        std::vector<int64_t> column(count);
        TRY(decode_starts(starts, column));
        out.start_times_ms.resize(out.size());
        std::copy(column.begin() + static_cast<ptrdiff_t>(low), column.begin() + static_cast<ptrdiff_t>(high),
                  out.start_times_ms.begin() + static_cast<ptrdiff_t>(at));
    }
    uint64_t pieces = 0;
    if (!in.varint(&pieces) || pieces > count) return bad("pieces");
    if (pieces == 0) return in.done() ? Status() : bad("trailing bytes");
    out.histograms.resize(out.size());
    struct Piece {
        size_t begin;
        size_t count;
        size_t bytes;
    };
    std::vector<Piece> list;
    size_t next = 0;
    for (uint64_t i = 0; i < pieces; i++) {
        uint64_t gap = 0;
        uint64_t more = 0;
        uint64_t size = 0;
        if (!in.varint(&gap) || !in.varint(&more) || !in.varint(&size) || gap > count || more >= HISTOGRAM_CHUNK_MAX)
            return bad("invalid piece header");
        list.push_back({next + gap, more + 1, size});
        next += gap + more + 1;
        if (next > count) return bad("invalid piece rows");
    }
    for (const Piece& piece : list) {
        std::string_view chunk;
        if (!in.bytes(piece.bytes, &chunk)) return bad("truncated piece");
        const size_t from = std::max(low, piece.begin);
        const size_t to = std::min(high, piece.begin + piece.count);
        if (from >= to) continue;
        const size_t row = at + (from - low);
        TRY(decode_histograms(chunk, piece.count, from - piece.begin, to - piece.begin,
                              std::span<const double>(out.values).subspan(row, to - from),
                              std::span(out.histograms).subspan(row, to - from)));
    }
    return in.done() ? Status() : bad("trailing bytes after the pieces");
}

}  // namespace belfry::codec
