#pragma once

#include "base/number.h"
#include "store/shelf/subjects.h"
#include "store/trace/span_table.h"

namespace belfry::tests {

/// What every store can hold, as a sample, a span, a log line or a blob.
struct Item {
    int64_t time_ms = 0;
    uint64_t id = 0;    // unique, and not 0
    std::string group;  // what a deletion selects
    friend auto operator<=>(const Item&, const Item&) = default;
};

/// Translates items for one store. Most items have a series, a service or a stream of their own.
struct ItemStore {
    const char* name;
    std::unique_ptr<Subject> (*opener)(uint64_t seed);
    Status (*write)(store::Store& store, const std::vector<Item>& items, uint64_t offset);
    Status (*erase)(store::Store& store, const std::string& group, uint64_t offset);
    Status (*read)(const store::Store& store, std::multiset<Item>& out);
    size_t items_per_record_max;
};

namespace item_stores {

inline constexpr int64_t NS_PER_MS = 1'000'000;

inline bool is_long_lived(const Item& item) {
    return item.group == "a";
}

inline std::string source_of(const Item& item) {
    return is_long_lived(item) ? "stable" : fmt::format("pod-{}", item.id);
}

inline model::Matchers matchers_of(const std::string& group) {
    return {*model::Matcher::make(model::Matcher::Op::equal, "group", group)};
}

inline Status write_samples(store::Store& store, const std::vector<Item>& items, uint64_t offset) {
    model::MetricBatch batch;
    batch.series_day = store::day_of(std::ranges::max(items).time_ms);
    for (const Item& item : items) {
        const model::HeadId id = is_long_lived(item) ? 1 : 1 + item.id;
        if (std::ranges::count(batch.ids, id) == 0)
            batch.add_series(id,
                             model::Labels{{"__name__", "m"}, {"group", item.group}, {"pod", source_of(item)}}.bytes());
        batch.ids.push_back(id);
        batch.time_index.push_back(static_cast<uint32_t>(batch.times_ms.size()));
        batch.times_ms.push_back(item.time_ms);
        batch.values.push_back(static_cast<double>(item.id));
    }
    return dynamic_cast<store::MetricStore&>(store).apply(batch, offset);
}

inline Status erase_samples(store::Store& store, const std::string& group, uint64_t offset) {
    model::MetricBatch batch;
    batch.deletions.push_back({.tenant = "default", .matchers = matchers_of(group)});
    return dynamic_cast<store::MetricStore&>(store).apply(batch, offset);
}

inline Status read_samples(const store::Store& store, std::multiset<Item>& out) {
    const model::TimeRange all{0, INT64_MAX / 2};
    const auto selection = TRY(dynamic_cast<const store::MetricStore&>(store).select("default", {}, all, 0));
    model::SampleColumns samples;
    store::ReadCounts counts;
    for (size_t i = 0; i < selection->series().size(); ++i) {
        TRY(selection->read(i, all, samples, counts));
        for (size_t k = 0; k < samples.size(); ++k)
            out.insert({samples.times_ms[k], static_cast<uint64_t>(samples.values[k]),
                        std::string(selection->series()[i].get("group"))});
    }
    return {};
}

inline Status write_spans(store::Store& store, const std::vector<Item>& items, uint64_t offset) {
    OwnedSpans spans;
    model::SpanBatch& batch = spans.batch;
    for (const Item& item : items) {
        const auto row = static_cast<uint32_t>(batch.spans.size());
        batch.resources.emplace_back().attributes = {2 * row, 2};
        batch.attributes.push_back({"group", {.kind = model::ValueKind::text, .text = item.group}});
        batch.attributes.push_back(
            {store::SERVICE_NAME, {.kind = model::ValueKind::text, .text = spans.keep(source_of(item))}});
        batch.scopes.emplace_back().resource = row;
        model::Span& span = batch.spans.emplace_back();
        span.scope = row;
        span.span_id = std::bit_cast<model::SpanId>(item.id);
        std::ranges::copy(span.span_id, span.trace_id.begin());
        span.name = item.group;
        span.start_ns = span.end_ns = item.time_ms * NS_PER_MS;
    }
    return dynamic_cast<store::TraceStore&>(store).apply("default", batch, offset);
}

inline Status erase_spans(store::Store& store, const std::string& group, uint64_t offset) {
    return dynamic_cast<store::TraceStore&>(store).erase("default", "group", group, offset);
}

inline Status read_spans(const store::Store& store, std::multiset<Item>& out) {
    const auto add = [&](const model::SpanBatch& trace) {
        for (const model::Span& span : trace.spans)
            out.insert({span.start_ns / NS_PER_MS, std::bit_cast<uint64_t>(span.span_id), std::string(span.name)});
        return true;
    };
    return dynamic_cast<const store::TraceStore&>(store).scan("default", {.from_ns = 0, .to_ns = INT64_MAX}, nullptr,
                                                              add);
}

inline Status write_lines(store::Store& store, const std::vector<Item>& items, uint64_t offset) {
    const auto lines = std::make_shared<model::LogLines>();
    lines->tenant = "default";
    for (const Item& item : items) {
        const std::string& labels =
            lines->texts.emplace_back(model::Labels{{"group", item.group}, {"pod", source_of(item)}}.bytes());
        lines->streams.push_back({labels, static_cast<uint32_t>(lines->lines.size()), 1});
        lines->lines.push_back({item.time_ms * NS_PER_MS, lines->texts.emplace_back(std::to_string(item.id))});
    }
    return dynamic_cast<store::LogStore&>(store).apply(lines, offset);
}

inline Status erase_lines(store::Store& store, const std::string& group, uint64_t offset) {
    const model::LogScan scan{.from_ns = 0, .to_ns = INT64_MAX, .streams = matchers_of(group)};
    return dynamic_cast<store::LogStore&>(store).erase("default", scan, offset);
}

inline Status read_lines(const store::Store& store, std::multiset<Item>& out) {
    const auto add = [&](const model::LogLine& line) {
        out.insert(
            {line.time_ns / NS_PER_MS, parse_uint(line.text).value_or(0), std::string(line.stream.get("group"))});
        return true;
    };
    return dynamic_cast<const store::LogStore&>(store).scan("default", {.from_ns = 0, .to_ns = INT64_MAX},
                                                            model::LogOrder::any, nullptr, add);
}

inline Status write_blob(store::Store& store, const std::vector<Item>& items, uint64_t offset) {
    const Item& item = items.front();
    const model::Blob blob{.key = source_of(item) + std::to_string(item.id),
                           .metadata = {{"group", item.group}},
                           .trace_id = {1},
                           .time_ms = item.time_ms,
                           .content = std::to_string(item.id)};
    return dynamic_cast<store::BlobStore&>(store).apply(codec::encode_blob_record("default", blob), offset);
}

inline Status erase_blobs(store::Store& store, const std::string& group, uint64_t offset) {
    return dynamic_cast<store::BlobStore&>(store).erase("default", "group", group, offset);
}

inline Status read_blobs(const store::Store& store, std::multiset<Item>& out) {
    const auto add = [&](const codec::BlobRecord& blob) -> Status {
        const std::string content = TRY(codec::blob_content(blob));
        out.insert({blob.time_ms, parse_uint(content).value_or(0), std::string(blob.metadata_of("group"))});
        return {};
    };
    return dynamic_cast<const store::BlobStore&>(store).of_trace("default", {1}, add);
}

inline constexpr ItemStore ALL[] = {
    {"metrics", make_subject<MetricSubject>, write_samples, erase_samples, read_samples, SIZE_MAX},
    {"traces", make_subject<TraceSubject>, write_spans, erase_spans, read_spans, SIZE_MAX},
    {"logs", make_subject<LogSubject>, write_lines, erase_lines, read_lines, SIZE_MAX},
    {"blobs", make_subject<BlobSubject>, write_blob, erase_blobs, read_blobs, 1},
};

}  // namespace item_stores
}  // namespace belfry::tests
