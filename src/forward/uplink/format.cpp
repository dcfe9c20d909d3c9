#include "forward/uplink/format.h"

#include "base/hash.h"
#include "base/request_budget.h"
#include "codec/prometheus_message.h"
#include "codec/protobuf.h"
#include "model/sample.h"

#include <algorithm>
#include <cmath>
#include <unordered_map>

namespace belfry::forward {
namespace {

constexpr uint32_t SERIES_FIELD = 1;  // of WriteRequest
constexpr uint32_t LABEL_FIELD = 1;   // of TimeSeries
constexpr uint32_t SAMPLE_FIELD = 2;
constexpr uint64_t FLOAT_MARK = 1;

struct PlainSeries {
    std::string_view labels;
    std::vector<model::Sample> samples;
};

int64_t wrapping_add(int64_t a, int64_t b) {
    return static_cast<int64_t>(static_cast<uint64_t>(a) + static_cast<uint64_t>(b));
}

int64_t wrapping_subtract(int64_t a, int64_t b) {
    return static_cast<int64_t>(static_cast<uint64_t>(a) - static_cast<uint64_t>(b));
}

/// False unless the TimeSeries has only labels, followed by float samples.
bool read_plain_series(std::string_view message, PlainSeries& out) {
    out.labels = {};
    out.samples.clear();
    for (codec::ProtoReader series(message); series.next();) {
        if (series.field() == LABEL_FIELD && out.samples.empty()) {
            out.labels = {message.data(), series.position()};
            continue;
        }
        if (series.field() != SAMPLE_FIELD) return false;
        model::Sample sample{0, 0};
        for (codec::ProtoReader fields(series.bytes()); fields.next();) {
            if (fields.field() == 1) sample.value = fields.float64();
            if (fields.field() == 2) sample.time_ms = fields.int64();
        }
        out.samples.push_back(sample);
    }
    return !out.samples.empty();
}

void put_column_value(std::string& out, double value, int64_t& previous) {
    const int64_t integer = std::abs(value) < 0x1p53 ? static_cast<int64_t>(value) : 0;
    if (std::bit_cast<uint64_t>(static_cast<double>(integer)) == std::bit_cast<uint64_t>(value))
        return put_varint(out, zigzag(integer - std::exchange(previous, integer)) << 1);
    put_varint(out, FLOAT_MARK);
    put_le(out, value);
}

bool get_column_value(ByteReader& in, double& value, int64_t& previous) {
    uint64_t code = 0;
    if (!in.varint(&code)) return false;
    if (code == FLOAT_MARK) return in.le(&value);
    previous = wrapping_add(previous, unzigzag(code >> 1));
    value = static_cast<double>(previous);
    return true;
}

}  // namespace

std::string encode_envelope(const Envelope& envelope) {
    std::string out;
    put_le(out, UPLINK_VERSION);
    put_le(out, envelope.protocol);
    put_le(out, envelope.dictionary_id);
    put_le(out, envelope.stream_id);
    put_sized(out, envelope.key);
    out += envelope.frame;
    return out;
}

Result<Envelope> decode_envelope(std::string_view bytes) {
    ByteReader in(bytes);
    Envelope out;
    uint8_t version = 0;
    if (!in.le(&version) || version != UPLINK_VERSION)
        return make_error(Code::invalid, "unknown version {} of the agent protocol", version);
    if (!in.le(&out.protocol) || !in.le(&out.dictionary_id) || !in.le(&out.stream_id) || !in.sized(&out.key))
        return make_error(Code::invalid, "the request is truncated");
    out.frame = {in.position(), in.left()};
    return out;
}

std::string to_columns(std::string_view write_request) {
    std::vector<PlainSeries> all;
    std::unordered_map<std::string_view, size_t> by_labels;
    std::string rest;
    PlainSeries one;
    for (codec::ProtoReader request(write_request); request.next();) {
        if (request.field() != SERIES_FIELD || !read_plain_series(request.bytes(), one)) {
            codec::ProtoWriter(rest).bytes(request.field(), request.bytes());
            continue;
        }
        const auto [entry, is_new] = by_labels.try_emplace(one.labels, all.size());
        if (is_new) all.push_back({one.labels, {}});
        std::vector<model::Sample>& samples = all[entry->second].samples;
        samples.insert(samples.end(), one.samples.begin(), one.samples.end());
    }
    std::string labels;
    std::string times;
    std::string values;
    std::string_view previous;
    int64_t first_ms = 0;
    for (const PlainSeries& series : all) {
        const auto shared = static_cast<size_t>(std::ranges::mismatch(previous, series.labels).in1 - previous.begin());
        put_varint(labels, shared);
        put_sized(labels, series.labels.substr(shared));
        previous = series.labels;
        put_varint(times, series.samples.size());
        int64_t time_ms = std::exchange(first_ms, series.samples.front().time_ms);
        int64_t integer = 0;
        for (const model::Sample& sample : series.samples) {
            put_zigzag(times, wrapping_subtract(sample.time_ms, std::exchange(time_ms, sample.time_ms)));
            put_column_value(values, sample.value, integer);
        }
    }
    std::string out;
    for (const std::string* column : {&labels, &times, &values})
        put_sized(out, *column);
    out += rest;
    return out;
}

Result<std::string> from_columns(std::string_view columns, uint64_t bytes_max) {
    const auto malformed = [] { return make_error(Code::invalid, "the sample columns are malformed"); };
    ByteReader in(columns);
    std::string_view parts[3];
    for (std::string_view& part : parts)
        if (!in.sized(&part)) return malformed();
    ByteReader labels(parts[0]);
    ByteReader times(parts[1]);
    ByteReader values(parts[2]);
    std::string out;
    std::string series;
    size_t label_bytes = 0;
    int64_t first_ms = 0;
    while (!labels.done()) {
        uint64_t shared = 0;
        uint64_t count = 0;
        std::string_view suffix;
        if (!labels.varint(&shared) || shared > label_bytes || !labels.sized(&suffix) || !times.varint(&count) ||
            count == 0)
            return malformed();
        series.resize(shared);
        label_bytes = series.append(suffix).size();
        int64_t time_ms = first_ms;
        int64_t integer = 0;
        for (uint64_t i = 0; i < count; ++i) {
            if (!has_request_memory()) TRY(check_request_memory());
            int64_t delta_ms = 0;
            double value = 0;
            if (!times.zigzag64(&delta_ms) || !get_column_value(values, value, integer)) return malformed();
            time_ms = wrapping_add(time_ms, delta_ms);
            if (i == 0) first_ms = time_ms;
            codec::append_prometheus_sample(series, SAMPLE_FIELD, time_ms, value);
            if (out.size() + series.size() + in.left() > bytes_max)
                return make_error(Code::too_large, "the decompressed body exceeds {} bytes", bytes_max);
        }
        codec::ProtoWriter(out).bytes(SERIES_FIELD, series);
    }
    if (!times.done() || !values.done()) return malformed();
    out.append(in.position(), in.left());
    return out;
}

uint64_t dictionary_id_of(std::string_view dictionary) {
    return dictionary.empty() ? 0 : hash64(dictionary) | 1;
}

void extend_dictionary(std::string& dictionary, std::string_view columns) {
    columns = columns.substr(0, DICTIONARY_BYTES);  // the labels, which come first, are what recurs
    dictionary.erase(0, dictionary.size() - std::min(dictionary.size(), DICTIONARY_BYTES - columns.size()));
    dictionary += columns;
}

}  // namespace belfry::forward
