#include "store/log/sequence.h"

#include "codec/integer_column.h"

namespace belfry::store {
namespace {

enum Coder : uint8_t { INTEGERS = 0, PLANES_MAX = 2, PERIODIC = 3, REPEATED = 9 };

constexpr size_t SHORT_BYTES = 16;  // nothing takes less than such a column by much
constexpr size_t SAMPLE = 64;       // so many values tell whether they repeat

Error damaged(std::string_view what) {
    return make_error(Code::damaged, "sequence: {}", what);
}

uint64_t mix(int64_t value) {
    const uint64_t product = static_cast<uint64_t>(value) * 0x9E3779B97F4A7C15;
    return product ^ product >> 32;
}

Status read_integers(ByteReader& reader, std::span<int64_t> out) {
    std::string_view column;
    if (!reader.sized(&column)) return damaged("truncated");
    if (Status done = codec::decode_integers(column, out); !done) return damaged(done.error().message);
    return {};
}

Status read_planes(ByteReader& reader, size_t planes, std::span<int64_t> out) {
    std::string_view frame;
    if (!reader.sized(&frame)) return damaged("truncated");
    std::string bytes;
    if (Status done = codec::read_zstd_frames(frame, out.size() * planes, bytes); !done)
        return damaged(done.error().message);
    std::transform(bytes.data(), bytes.data() + out.size(), out.begin(),
                   [](char byte) { return static_cast<unsigned char>(byte); });
    for (size_t i = 0; planes == 2 && i < out.size(); ++i)
        out[i] |= int64_t{static_cast<unsigned char>(bytes[out.size() + i])} << 8;
    return {};
}

/// What stands behind the coder.
Status read_one_by_one(ByteReader& reader, uint8_t coder, std::span<int64_t> out) {
    if (coder == INTEGERS) return read_integers(reader, out);
    if (coder <= PLANES_MAX) return read_planes(reader, coder, out);
    uint64_t count = 0;
    if (coder != REPEATED || !reader.varint(&count) || count > out.size()) return damaged("invalid encoding");
    std::vector<int64_t> distinct(count);
    TRY(read_integers(reader, distinct));
    if (!reader.le(&coder) || coder > PLANES_MAX) return damaged("invalid encoding");
    TRY(coder == INTEGERS ? read_integers(reader, out) : read_planes(reader, coder, out));
    for (int64_t& value : out) {
        if (value < 0 || static_cast<uint64_t>(value) >= count) return damaged("invalid numbers");
        value = distinct[static_cast<size_t>(value)];
    }
    return {};
}

}  // namespace

bool SequenceWriter::number(std::span<const int64_t> values) {
    const size_t distinct_max = values.size() / 2;
    size_t size = 64;
    while (size < values.size())
        size *= 2;
    slots_.assign(size, 0);
    distinct_.clear();
    numbers_.clear();
    for (const int64_t value : values) {
        size_t i = mix(value) & (size - 1);
        while (slots_[i] != 0 && distinct_[slots_[i] - 1] != value)
            i = (i + 1) & (size - 1);
        if (slots_[i] == 0) {
            if (distinct_.size() == distinct_max || (numbers_.size() == SAMPLE && distinct_.size() > SAMPLE * 7 / 8))
                return false;
            distinct_.push_back(value);
            slots_[i] = static_cast<uint32_t>(distinct_.size());
        }
        numbers_.push_back(slots_[i] - 1);
    }
    return true;
}

void SequenceWriter::put_choices(std::span<const int64_t> choices, std::string& out) {
    integers_.clear();
    codec::encode_integers(choices, integers_);
    const int64_t largest = choices.empty() ? 0 : *std::max_element(choices.begin(), choices.end());
    const size_t planes = largest < 256 ? 1 : 2;
    if (integers_.size() > SHORT_BYTES && largest < 65'536) {
        bytes_.resize(choices.size() * planes);
        for (size_t i = 0; i < choices.size(); ++i)
            bytes_[i] = static_cast<char>(choices[i]);
        for (size_t i = 0; planes == 2 && i < choices.size(); ++i)
            bytes_[choices.size() + i] = static_cast<char>(choices[i] >> 8);
        frame_.clear();
        zstd_.append(bytes_, frame_);
        if (frame_.size() < integers_.size()) {
            out.push_back(static_cast<char>(planes));
            put_sized(out, frame_);
            return;
        }
    }
    out.push_back(INTEGERS);
    put_sized(out, integers_);
}

void SequenceWriter::put_values(std::span<const int64_t> values, size_t period, std::string& out) {
    const size_t before = out.size();
    put_one_by_one(values, out);
    if (period < 2 || values.size() < 2 * period || out.size() - before <= SHORT_BYTES) return;
    differences_.assign(values.begin(), values.end());
    for (size_t i = period; i < values.size(); ++i)
        differences_[i] =
            static_cast<int64_t>(static_cast<uint64_t>(values[i]) - static_cast<uint64_t>(values[i - period]));
    periodic_.assign(1, static_cast<char>(PERIODIC));
    put_varint(periodic_, period);
    put_one_by_one(differences_, periodic_);
    if (periodic_.size() < out.size() - before) out.replace(before, std::string::npos, periodic_);
}

void SequenceWriter::put_one_by_one(std::span<const int64_t> values, std::string& out) {
    direct_.clear();
    codec::encode_integers(values, direct_);
    if (direct_.size() > SHORT_BYTES && number(values)) {
        repeated_.assign(1, static_cast<char>(REPEATED));
        put_varint(repeated_, distinct_.size());
        integers_.clear();
        codec::encode_integers(distinct_, integers_);
        put_sized(repeated_, integers_);
        put_choices(numbers_, repeated_);
        if (repeated_.size() < direct_.size()) {
            out += repeated_;
            return;
        }
    }
    out.push_back(INTEGERS);
    put_sized(out, direct_);
}

Status read_sequence(ByteReader& reader, std::span<int64_t> out) {
    uint8_t coder = 0;
    if (!reader.le(&coder)) return damaged("truncated");
    if (coder != PERIODIC) return read_one_by_one(reader, coder, out);
    uint64_t period = 0;
    if (!reader.varint(&period) || period == 0 || !reader.le(&coder)) return damaged("invalid period");
    TRY(read_one_by_one(reader, coder, out));
    for (size_t i = period; i < out.size(); ++i)
        out[i] = static_cast<int64_t>(static_cast<uint64_t>(out[i]) + static_cast<uint64_t>(out[i - period]));
    return {};
}

Status skip_sequence(ByteReader& reader) {
    uint8_t coder = 0;
    std::string_view bytes;
    uint64_t count = 0;
    if (!reader.le(&coder)) return damaged("truncated");
    if (coder == PERIODIC && (!reader.varint(&count) || !reader.le(&coder))) return damaged("truncated");
    if (coder == REPEATED) {
        if (!reader.varint(&count) || !reader.sized(&bytes) || !reader.le(&coder)) return damaged("truncated");
    }
    return reader.sized(&bytes) ? Status() : damaged("truncated");
}

}  // namespace belfry::store
