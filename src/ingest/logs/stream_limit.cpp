#include "ingest/logs/stream_limit.h"

#include "base/hash.h"
#include "ingest/logs/line_builder.h"

namespace belfry::ingest {
namespace {

constexpr int64_t DAY_NS = 86'400'000'000'000;
constexpr uint64_t SERVICES_MORE = 1'000;                // whose lines may come after the limit
constexpr std::string_view SERVICE_OF_LINE = "service";  // where that is too many, too

void add_labels(const std::vector<model::Label>& labels,
                const model::LogLines::Stream& stream,
                model::LogLines& lines) {
    for (uint32_t i = stream.line_begin; i < stream.line_begin + stream.line_count; ++i) {
        model::LogLines::Line& line = lines.lines[i];
        const auto begin = static_cast<uint32_t>(lines.metadata.size());
        for (uint32_t k = 0; k < line.metadata_count; ++k) {
            const model::Label label = lines.metadata[line.metadata_begin + k];
            lines.metadata.push_back(label);
        }
        lines.metadata.insert(lines.metadata.end(), labels.begin(), labels.end());
        line.metadata_begin = begin;
        line.metadata_count += static_cast<uint32_t>(labels.size());
    }
}

}  // namespace

uint64_t StreamLimit::apply(model::LogLines& lines, int64_t now_ns, int64_t retention_ms) {
    {
        const std::lock_guard lock(mutex_);
        constexpr int64_t FILES_MAX = 128;  // with a longer retention, days share a file
        retained_files_ = static_cast<uint64_t>(std::min(retention_ms / 86'400'000, FILES_MAX));
        if (std::exchange(day_, now_ns / DAY_NS) != now_ns / DAY_NS) {
            previous_ = std::exchange(streams_, {});
            tenants_.clear();
            total_ = {};
            services_.clear();
            account_.set(0);
        }
    }
    uint64_t changed = 0;
    const int64_t now_ms = now_ns / 1'000'000;
    for (model::LogLines::Stream& stream : lines.streams) {
        if (takes(lines.tenant, stream.labels, as_sent, now_ms)) continue;
        std::vector<model::Label> of_lines;
        std::string_view service;
        for (const model::Label& label : model::LabelsView(stream.labels))
            if (label.name == SERVICE_LABEL)
                service = label.value;
            else
                of_lines.push_back(label);
        std::string kept = model::Labels{{SERVICE_LABEL, service}}.bytes();
        if (!takes(lines.tenant, kept, service_only, now_ms)) {
            of_lines.push_back({SERVICE_OF_LINE, service});
            kept = model::Labels{{SERVICE_LABEL, UNKNOWN_SERVICE}}.bytes();
        }
        add_labels(of_lines, stream, lines);
        stream.labels = lines.texts.emplace_back(std::move(kept));
        changed += stream.line_count;
    }
    return changed;
}

uint64_t StreamLimit::used() const {
    const std::lock_guard lock(mutex_);
    return streams_.size();
}

std::optional<CardinalityOffender> StreamLimit::offender(int64_t now_ms) const {
    const std::lock_guard lock(mutex_);
    if (!account_.has_rejected_recently(now_ms) || services_.empty()) return std::nullopt;
    const auto& [key, usage] =
        *std::ranges::max_element(services_, {}, [](const auto& one) { return one.second.bytes; });
    const auto services = static_cast<uint64_t>(
        std::ranges::count(services_, key.first, [](const auto& one) { return one.first.first; }));
    const std::string name = quote_offender(key.second);
    return CardinalityOffender{
        key.first, services > usage.streams ? fmt::format("{} services have streams today, such as {}", services, name)
                                            : fmt::format("service {} has {} streams today", name, usage.streams)};
}

bool StreamLimit::charge(std::string_view tenant, std::string_view labels, bool may_reject, int64_t now_ms) {
    // A compaction or a query holds the labels of a day's streams several times.
    constexpr uint64_t STREAM_BYTES = 512;
    constexpr uint64_t LABEL_COPIES = 4;
    // Every stored file lists its streams in memory, so today's number must fit when it recurs on each retained day.
    constexpr uint64_t LISTED_BYTES = 160;
    const uint64_t bytes =
        STREAM_BYTES + LABEL_COPIES * labels.size() + retained_files_ * (LISTED_BYTES + labels.size());
    std::pair<std::string, std::string> key(tenant, model::LabelsView(labels).get(SERVICE_LABEL));
    const auto known = services_.find(key);
    // A rejected stream loses no line, so streams as a whole also leave room for series.
    const uint64_t owner_bytes = account_.bytes() + (known == services_.end() ? 0 : known->second.bytes);
    // Selectors miss the lines of a rejected stream, so a small service is admitted like the series that alarms depend on.
    constexpr uint64_t SMALL_SERVICE_STREAMS = 8;
    const bool is_small = known == services_.end() || known->second.streams < SMALL_SERVICE_STREAMS;
    if (may_reject && !account_.admit({.bytes = bytes, .owner_bytes = owner_bytes, .now_ms = now_ms}) &&
        !(is_small && account_.admit({.bytes = bytes, .is_monitoring = true, .now_ms = now_ms})))
        return false;
    Usage& usage = services_[std::move(key)];
    ++usage.streams;
    usage.bytes += bytes;
    account_.set(account_.bytes() + bytes);
    return true;
}

bool StreamLimit::takes(std::string_view tenant, std::string_view labels, Kind kind, int64_t now_ms) {
    const uint64_t hash = hash64(labels, hash64(tenant));
    const std::lock_guard lock(mutex_);
    if (streams_.contains(hash)) return true;
    auto own = tenants_.find(tenant);
    const uint64_t limit = kind == as_sent ? streams_max_ : SERVICES_MORE;
    const bool is_new = own == tenants_.end();
    const uint64_t share = limit / (tenants_.size() + (is_new ? 1 : 0));
    if (total_[kind] >= limit && (is_new ? 0 : own->second[kind]) >= share) return false;
    if (!charge(tenant, labels, kind == as_sent && !previous_.contains(hash), now_ms)) return false;
    if (is_new) own = tenants_.emplace(tenant, Counts{}).first;
    ++own->second[kind];
    ++total_[kind];
    streams_.insert(hash);
    return true;
}

}  // namespace belfry::ingest
