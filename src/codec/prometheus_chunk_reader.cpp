// Integers are unsigned here, so that sums of malformed deltas wrap around instead of overflowing.
#include "codec/prometheus_chunk_reader.h"

#include "codec/prometheus_chunk_bits.h"

namespace belfry::codec {
namespace {

/// The inverse of `ChunkBits`. After an error, it returns zeros.
class ChunkBitReader {
  public:
    explicit ChunkBitReader(std::string_view bytes) : bytes_(bytes) {}

    uint64_t get(unsigned width) {
        if (width > left()) return fail();
        uint64_t out = 0;
        while (width > 0) {
            const auto available = static_cast<unsigned>(8 - position_ % 8);
            const unsigned taken = std::min(width, available);
            const unsigned byte = static_cast<uint8_t>(bytes_[position_ / 8]);
            out = out << taken | (byte >> (available - taken) & ((1U << taken) - 1));
            position_ += taken;
            width -= taken;
        }
        return out;
    }
    /// The range is (-2^(width-1), 2^(width-1)], unlike in two's complement.
    uint64_t get_signed(unsigned width) {
        const uint64_t value = get(width);
        return width % 64 != 0 && value > uint64_t{1} << (width - 1) ? value - (uint64_t{1} << width) : value;
    }
    /// The ones before the next zero, up to `count_max`.
    unsigned ones(unsigned count_max) {
        unsigned count = 0;
        while (count < count_max && get(1) == 1)
            ++count;
        return count;
    }
    double get_float() { return std::bit_cast<double>(get(64)); }
    uint64_t varbit() { return get_signed(varbit_width()); }
    uint64_t varbit_unsigned() { return get(varbit_width()); }
    uint64_t varint() {
        uint64_t out = 0;
        for (unsigned shift = 0; shift < 64; shift += 7) {
            const uint64_t byte = get(8);
            out |= (byte & 127) << shift;
            if (byte < 128) return out;
        }
        return fail();
    }
    /// The size of a list that follows, whose elements take at least a bit each.
    size_t list_size(uint64_t size) { return size <= std::min(left(), LIST_SIZE_MAX) ? size : fail(); }

    uint64_t fail() {
        ok_ = false;
        position_ = bytes_.size() * 8;
        return 0;
    }
    [[nodiscard]] bool ok() const { return ok_; }

  private:
    static constexpr uint64_t LIST_SIZE_MAX = 1 << 20;  // the finest schema has half as many buckets

    [[nodiscard]] uint64_t left() const { return bytes_.size() * 8 - position_; }
    unsigned varbit_width() {
        const unsigned range = ones(ChunkBits::VARBIT_RANGES + 1);
        if (range == 0) return 0;
        return range > ChunkBits::VARBIT_RANGES ? 64 : ChunkBits::VARBIT_WIDTHS[range - 1];
    }

    std::string_view bytes_;
    uint64_t position_ = 0;
    bool ok_ = true;
};

/// One field of consecutive samples, read either as floats or as integers.
class ChunkColumn {
  public:
    double next_float(ChunkBitReader& bits) {
        if (std::exchange(is_first_, false)) {
            value_ = bits.get(64);
        } else if (const unsigned control = bits.ones(2); control > 0) {
            if (control == 2) {
                leading_ = static_cast<unsigned>(bits.get(5));
                width_ = static_cast<unsigned>((bits.get(6) + 63) % 64 + 1);  // 0 means 64
            }
            value_ ^= leading_ + width_ > 64 ? bits.fail() : bits.get(width_) << (64 - leading_ - width_);
        }
        return std::bit_cast<double>(value_);
    }
    uint64_t next_integer(ChunkBitReader& bits, bool is_unsigned) {
        if (std::exchange(is_first_, false)) return value_ = is_unsigned ? bits.varbit_unsigned() : bits.varbit();
        delta_ += bits.varbit();
        return value_ += delta_;
    }

  private:
    uint64_t value_ = 0;
    uint64_t delta_ = 0;
    unsigned leading_ = 0;
    unsigned width_ = 64;
    bool is_first_ = true;
};

Status read_float_samples(ChunkBitReader& bits, uint64_t count, const VisitChunkSample& visit) {
    constexpr unsigned DELTA_WIDTHS[] = {0, 14, 17, 20, 64};
    auto time_ms = static_cast<uint64_t>(unzigzag(bits.varint()));
    uint64_t delta_ms = 0;
    ChunkColumn values;
    for (uint64_t i = 0; i < count; ++i) {
        if (i > 0) delta_ms += i == 1 ? bits.varint() : bits.get_signed(DELTA_WIDTHS[bits.ones(4)]);
        time_ms += delta_ms;
        const double value = values.next_float(bits);
        if (!bits.ok()) break;
        TRY(visit({static_cast<int64_t>(time_ms), value}, nullptr));
    }
    return {};
}

/// Returns the number of buckets.
size_t read_bucket_spans(ChunkBitReader& bits, std::vector<model::Histogram::Span>& spans) {
    spans.resize(bits.list_size(bits.varbit_unsigned()));
    uint64_t buckets = 0;
    for (model::Histogram::Span& span : spans) {
        span.length = static_cast<uint32_t>(bits.list_size(bits.varbit_unsigned()));
        span.offset = static_cast<int32_t>(bits.varbit());
        buckets += span.length;
    }
    return bits.list_size(buckets);
}

model::Histogram read_histogram_layout(ChunkBitReader& bits) {
    model::Histogram out;
    // The other flags describe a counter reset since the previous chunk, which may be missing. Queries detect resets.
    if (bits.get(8) >> 6 == 0b11) out.reset_hint = model::Histogram::ResetHint::gauge;
    if (const auto threshold = static_cast<int>(bits.get(8)); threshold != 0)
        out.zero_threshold = threshold == 255 ? bits.get_float() : std::ldexp(0.5, threshold - 243);
    out.schema = static_cast<int8_t>(bits.varbit());
    out.positive_buckets.resize(read_bucket_spans(bits, out.positive_spans));
    out.negative_buckets.resize(read_bucket_spans(bits, out.negative_spans));
    if (out.schema == model::Histogram::CUSTOM_BOUNDS) out.custom_bounds.resize(bits.list_size(bits.varbit_unsigned()));
    for (double& bound : out.custom_bounds) {
        const uint64_t code = bits.varbit_unsigned();
        bound = code == 0 ? bits.get_float() : static_cast<double>(code - 1) / 1000;
    }
    return out;
}

Status read_histogram_samples(ChunkBitReader& bits, uint64_t count, bool has_floats, const VisitChunkSample& visit) {
    model::Histogram histogram = read_histogram_layout(bits);
    std::vector<ChunkColumn> columns(4 + histogram.bucket_count());
    for (uint64_t i = 0; i < count; ++i) {
        auto column = columns.begin();
        const auto time_ms = static_cast<int64_t>(column++->next_integer(bits, false));
        for (double* field : {&histogram.count, &histogram.zero_count})
            *field = has_floats ? column++->next_float(bits) : static_cast<double>(column++->next_integer(bits, true));
        histogram.sum = column++->next_float(bits);
        const bool is_stale = model::is_stale(histogram.sum);
        for (std::vector<double>* buckets : {&histogram.positive_buckets, &histogram.negative_buckets}) {
            if (is_stale && i > 0) break;  // such a marker has no buckets
            uint64_t previous = 0;         // integer buckets are differences from their neighbor
            for (double& bucket : *buckets)
                bucket = has_floats ? column++->next_float(bits)
                                    : static_cast<double>(previous += column++->next_integer(bits, false));
        }
        if (!bits.ok()) break;
        TRY(visit({time_ms, histogram.sum}, is_stale ? nullptr : &histogram));
    }
    return {};
}

}  // namespace

Status read_prometheus_chunk(uint64_t encoding, std::string_view bytes, const VisitChunkSample& visit) {
    if (encoding == 0 || encoding > static_cast<uint64_t>(PrometheusChunkType::float_histogram))
        return make_error(Code::corrupt, "chunk encoding {} is not supported", encoding);
    const auto type = static_cast<PrometheusChunkType>(encoding);
    ChunkBitReader bits(bytes);
    if (const uint64_t count = bits.get(16); count > 0)
        TRY(type == PrometheusChunkType::float_xor
                ? read_float_samples(bits, count, visit)
                : read_histogram_samples(bits, count, type == PrometheusChunkType::float_histogram, visit));
    return bits.ok() ? Status() : make_error(Code::corrupt, "malformed chunk");
}

}  // namespace belfry::codec
