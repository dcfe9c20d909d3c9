#include "cluster/forwarding/forwarded_samples.h"

#include "base/bytes.h"
#include "codec/histogram.h"
#include "model/labels.h"

#include <utility>

namespace belfry::cluster {
namespace {

/// As `canonical_label_decoder` reads them.
Result<std::string> canonical(const ingest::WireBatch& batch, std::string_view wire) {
    std::vector<model::Label> labels;
    std::vector<std::string> arena;
    TRY(batch.decoder->decode(wire, labels, arena));
    return std::string(model::Labels::from(std::move(labels)).bytes());
}

Error unreadable() {
    return make_error(Code::corrupt, "cannot decode forwarded samples");
}

/// Calls `put` for each row of a sparse column.
template <typename Put>
void put_column(std::string& out, const std::vector<uint32_t>& rows, const Put& put) {
    put_varint(out, rows.size());
    uint32_t before = 0;
    for (size_t i = 0; i < rows.size(); ++i) {
        put_varint(out, rows[i] - std::exchange(before, rows[i]));
        put(i);
    }
}

/// `get` reads what stands at a row; false: it cannot be read. All rows are below `end`.
template <typename Get>
bool get_column(ByteReader& in, std::vector<uint32_t>& rows, size_t end, const Get& get) {
    uint64_t left = 0;
    uint64_t row = 0;
    if (!in.varint(&left)) return false;
    for (; left > 0; --left) {
        uint64_t distance = 0;
        if (!in.varint(&distance) || distance >= end || (row += distance) >= end) return false;
        rows.push_back(static_cast<uint32_t>(row));
        if (!get(rows.back())) return false;
    }
    return true;
}

void put_samples(const ingest::WireBatch& batch, size_t series, std::string& out) {
    static_assert(sizeof(model::Sample) == 16 && offsetof(model::Sample, time_ms) == 0);
    const size_t first = batch.samples_begin(series);
    const size_t count = batch.series[series].samples_end - first;
    put_varint(out, count);
    out.append(reinterpret_cast<const char*>(batch.samples.data() + first), count * sizeof(model::Sample));
}

void put_columns(const ingest::WireBatch& batch, std::string& out) {
    put_column(out, batch.histogram_rows, [&](size_t i) {
        put_le(out, static_cast<uint8_t>(batch.histogram_counts[i]));
        codec::put_histogram(*batch.histograms[i], out);
    });
    put_column(out, batch.start_rows, [&](size_t i) { put_zigzag(out, batch.start_times_ms[i]); });
    put_column(out, batch.exemplar_rows, [&](size_t i) {
        const model::Exemplar& exemplar = batch.exemplars[i];
        put_zigzag(out, exemplar.time_ms);
        put_le(out, exemplar.value);
        put_sized(out, exemplar.labels.bytes());
    });
    put_varint(out, batch.metadata.size());
    for (const model::MetricMetadata& metric : batch.metadata) {
        put_le(out, static_cast<uint8_t>(metric.type));
        for (const std::string* text : {&metric.name, &metric.unit, &metric.help})
            put_sized(out, *text);
    }
}

bool get_metadata(ByteReader& in, std::vector<model::MetricMetadata>& out) {
    uint64_t left = 0;
    if (!in.varint(&left)) return false;
    for (; left > 0; --left) {
        model::MetricMetadata& metric = out.emplace_back();
        uint8_t type = 0;
        if (!in.le(&type) || type > static_cast<uint8_t>(model::MetricType::stateset)) return false;
        metric.type = static_cast<model::MetricType>(type);
        for (std::string* text : {&metric.name, &metric.unit, &metric.help}) {
            std::string_view view;
            if (!in.sized(&view)) return false;
            *text = view;
        }
    }
    return true;
}

bool get_columns(ByteReader& in, ingest::WireBatch& batch) {
    const auto histogram = [&](uint32_t row) {
        uint8_t counts = 0;
        auto out = std::make_shared<model::Histogram>();
        out->sum = batch.samples[row].value;
        if (!in.le(&counts) || counts > static_cast<uint8_t>(ingest::WireBatch::Counts::integer)) return false;
        if (!codec::get_histogram(in, *out)) return false;
        batch.histogram_counts.push_back(static_cast<ingest::WireBatch::Counts>(counts));
        batch.histograms.push_back(std::move(out));
        return true;
    };
    const auto exemplar = [&](uint32_t) {
        model::Exemplar& out = batch.exemplars.emplace_back();
        std::string_view labels;
        if (!in.zigzag64(&out.time_ms) || !in.le(&out.value) || !in.sized(&labels)) return false;
        if (!model::Labels::is_canonical(labels)) return false;
        out.labels = model::Labels(model::LabelsView(labels));
        return true;
    };
    return get_column(in, batch.histogram_rows, batch.samples.size(), histogram) &&
           get_column(in, batch.start_rows, batch.samples.size(),
                      [&](uint32_t) { return in.zigzag64(&batch.start_times_ms.emplace_back()); }) &&
           get_column(in, batch.exemplar_rows, batch.series.size(), exemplar) && get_metadata(in, batch.metadata);
}

}  // namespace

Result<std::string> encode_samples(const ingest::WireBatch& batch,
                                   std::string_view receiver,
                                   SampleParts parts,
                                   SampleLabels labels) {
    std::string out;
    size_t bytes = batch.samples.size() * sizeof(model::Sample) + receiver.size() + batch.tenant.size() + 16;
    for (const ingest::WireBatch::Series& series : batch.series)
        bytes += series.wire.size() + 4;
    out.reserve(bytes);
    put_sized(out, receiver);
    put_sized(out, batch.tenant);
    put_varint(out, batch.series.size());
    uint32_t row = 0;
    for (const ingest::WireBatch::Series& series : batch.series) {
        if (labels == SampleLabels::validated)
            put_sized(out, series.wire);
        else
            put_sized(out, TRY(canonical(batch, series.wire)));
        put_samples(batch, row++, out);
    }
    if (parts == SampleParts::all) put_columns(batch, out);
    return out;
}

[[gnu::flatten]] void append_sample_values(const ingest::WireBatch& batch,
                                           std::span<const ingest::ValidRows::Series* const> series,
                                           std::string_view receiver,
                                           std::string& out) {
    put_sized(out, receiver);
    put_sized(out, batch.tenant);
    put_varint(out, series.size());
    for (const ingest::ValidRows::Series* one : series) {
        put_sized(out, one->labels.bytes());
        put_samples(batch, one->row, out);
    }
}

[[gnu::flatten]] Result<ForwardedSamples> decode_samples(std::string_view bytes, SampleLabels trust) {
    ByteReader reader(bytes);
    std::string_view receiver;
    std::string_view tenant;
    uint64_t series_left = 0;
    if (!reader.sized(&receiver) || !reader.sized(&tenant) || !reader.varint(&series_left)) return unreadable();
    ForwardedSamples out{.receiver = std::string(receiver), .tenant = std::string(tenant), .batch = {}};
    out.batch.decoder = &ingest::canonical_label_decoder();
    const size_t expected = std::min<uint64_t>(series_left, bytes.size() / sizeof(model::Sample));
    out.batch.series.reserve(expected);
    out.batch.samples.reserve(expected);
    for (; series_left > 0; --series_left) {
        std::string_view labels;
        uint64_t samples_left = 0;
        if (!reader.sized(&labels) || !reader.varint(&samples_left)) return unreadable();
        if (trust == SampleLabels::unchecked && !model::Labels::is_canonical(labels)) return unreadable();
        out.batch.add_series(labels);
        for (; samples_left > 0; --samples_left) {
            int64_t time_ms = 0;
            double value = 0;
            if (!reader.le(&time_ms) || !reader.le(&value)) return unreadable();
            out.batch.add_sample(time_ms, value);
        }
    }
    if (!reader.done() && !get_columns(reader, out.batch)) return unreadable();
    if (!reader.done()) return unreadable();
    return out;
}

std::string encode_outcome(const ingest::WriteOutcome& outcome) {
    std::string out;
    for (const uint64_t count :
         {outcome.accepted_samples, outcome.rejected_samples, outcome.new_series, outcome.offset})
        put_varint(out, count);
    for (const uint64_t count : outcome.rejected)
        put_varint(out, count);
    put_varint(out, outcome.first_reason ? static_cast<uint64_t>(*outcome.first_reason) + 1 : 0);
    put_sized(out, outcome.first_message);
    put_sized(out, outcome.first_series);
    return out;
}

Result<ingest::WriteOutcome> decode_outcome(std::string_view bytes) {
    ByteReader reader(bytes);
    ingest::WriteOutcome out;
    bool good = true;
    for (uint64_t* count : {&out.accepted_samples, &out.rejected_samples, &out.new_series, &out.offset})
        good = good && reader.varint(count);
    for (uint64_t& count : out.rejected)
        good = good && reader.varint(&count);
    uint64_t reason = 0;
    std::string_view message;
    std::string_view series;
    if (!good || !reader.varint(&reason) || reason > ingest::REFUSAL_COUNT || !reader.sized(&message) ||
        !reader.sized(&series) || !reader.done())
        return unreadable();
    if (reason > 0) out.first_reason = static_cast<ingest::Refusal>(reason - 1);
    out.first_message = message;
    out.first_series = series;
    return out;
}

}  // namespace belfry::cluster
