#include "api/loki/handlers.h"
#include "api/loki/log_params.h"
#include "api/prometheus/render.h"
#include "api/query_context.h"
#include "base/json.h"
#include "query/logql/parser.h"

#include <map>

namespace belfry::loki {
namespace {

constexpr uint64_t SERIES_DEFAULT = 100;
constexpr uint64_t SERIES_MAX = 10'000;

/// `context` is that of the request, however many ranges it asks for.
Result<std::vector<query::LogVolume>> volumes_of(const LokiParts& parts,
                                                 const http::Request& request,
                                                 const RangeNs& range,
                                                 query::Context& context) {
    model::Matchers streams = TRY(selector_of(request));
    const query::LogScan scan{range.from_ns, range.to_ns, std::move(streams), {}};
    return parts.source.volumes(context, scan);
}

/// The labels by which volumes are summed up: `targetLabels`, else those that the selector names.
struct Target {
    std::vector<std::string> labels;
    bool by_name = false;  // aggregateBy=labels: a sum for each name, whatever its value
};
Result<Target> target_of(const http::Request& request) {
    Target out;
    const std::string by = request.param("aggregateBy").value_or("");
    if (!by.empty() && by != "series" && by != "labels")
        return make_error(Code::invalid, "invalid aggregateBy '{}', expected one of series, labels", by);
    out.by_name = by == "labels";
    const std::string text = request.param("targetLabels").value_or("");
    for (size_t begin = 0; begin < text.size();) {
        const size_t end = std::min(text.find(',', begin), text.size());
        out.labels.push_back(text.substr(begin, end - begin));
        begin = end + 1;
    }
    if (out.labels.empty())
        for (const model::Matcher& matcher : TRY(selector_of(request)))
            out.labels.push_back(matcher.name());
    return out;
}

/// Bytes by the labels that are wanted.
std::map<std::string, uint64_t> sum_up(const std::vector<query::LogVolume>& volumes, const Target& target) {
    std::map<std::string, uint64_t> out;
    for (const query::LogVolume& volume : volumes) {
        std::vector<model::Label> labels;
        for (const model::Label& label : volume.stream.view()) {
            const bool wanted =
                std::find(target.labels.begin(), target.labels.end(), label.name) != target.labels.end();
            if (target.by_name && (wanted || target.labels.empty()))
                out[model::Labels{{label.name, "*"}}.bytes()] += volume.bytes;
            else if (!target.by_name && (wanted || target.labels.empty()))
                labels.push_back(label);
        }
        if (!target.by_name) out[model::Labels::from(std::move(labels)).bytes()] += volume.bytes;
    }
    return out;
}

void append_metric(std::string& out, const std::string& labels, bool by_name) {
    const model::LabelsView view(labels);
    if (!by_name) return api::append_labels(out, view);
    append_json_string(out += '{', (*view.begin()).name);
    out += ":\"\"}";
}

}  // namespace

Answer index_stats(const LokiParts& parts, const http::Request& request) {
    const RangeNs range = TRY(range_of(request, parts.clock));
    query::Context context = api::query_context(request, parts.limits, parts.clock);
    const std::vector<query::LogVolume> volumes = TRY(volumes_of(parts, request, range, context));
    uint64_t lines = 0;
    uint64_t bytes = 0;
    uint64_t blocks = 0;
    for (const query::LogVolume& volume : volumes) {
        lines += volume.lines;
        bytes += volume.bytes;
        blocks += volume.blocks;
    }
    JsonWriter json;
    json.begin_object()
        .field("streams", volumes.size())
        .field("chunks", blocks)
        .field("entries", lines)
        .field("bytes", bytes)
        .end_object();
    return http::json_response(json.take());
}

Answer volume(const LokiParts& parts, const http::Request& request) {
    const RangeNs range = TRY(range_of(request, parts.clock));
    const Target target = TRY(target_of(request));
    const uint64_t limit = TRY(limit_of(request, SERIES_DEFAULT, SERIES_MAX));
    std::vector<std::pair<uint64_t, std::string>> sorted;
    query::Context context = api::query_context(request, parts.limits, parts.clock);
    for (const auto& [labels, bytes] : sum_up(TRY(volumes_of(parts, request, range, context)), target))
        if (!labels.empty()) sorted.emplace_back(bytes, labels);
    std::stable_sort(sorted.begin(), sorted.end(), [](const auto& a, const auto& b) { return a.first > b.first; });
    sorted.resize(std::min<size_t>(sorted.size(), limit));
    std::string out = R"({"resultType":"vector","result":[)";
    for (const auto& [bytes, labels] : sorted) {
        if (&labels != &sorted.front().second) out += ',';
        append_metric(out += "{\"metric\":", labels, target.by_name);
        out += fmt::format(",\"value\":[{:.3f},\"{}\"]}}", static_cast<double>(range.to_ns) / 1e9, bytes);
    }
    return success(out += "]}");
}

Answer volume_range(const LokiParts& parts, const http::Request& request) {
    const RangeNs range = TRY(range_of(request, parts.clock));
    const query::Grid grid = TRY(grid_of(request, range));
    const Target target = TRY(target_of(request));
    const uint64_t limit = TRY(limit_of(request, SERIES_DEFAULT, SERIES_MAX));
    constexpr int64_t MS_NS = 1'000'000;
    std::map<std::string, std::vector<std::pair<int64_t, uint64_t>>> all;
    std::map<std::string, uint64_t> totals;
    query::Context context = api::query_context(request, parts.limits, parts.clock);
    for (size_t i = 0; i < grid.count; ++i) {
        const RangeNs step{grid.at(i) * MS_NS, std::min((grid.at(i) + grid.step_ms) * MS_NS, range.to_ns)};
        if (step.from_ns >= step.to_ns) continue;
        const std::vector<query::LogVolume> volumes = TRY(volumes_of(parts, request, step, context));
        for (const auto& [labels, bytes] : sum_up(volumes, target)) {
            if (labels.empty()) continue;
            all[labels].emplace_back(grid.at(i), bytes);
            totals[labels] += bytes;
        }
        context.release_memory(query::memory_bytes_of(volumes));
    }
    std::vector<std::pair<uint64_t, std::string>> sorted;
    for (const auto& [labels, bytes] : totals)
        sorted.emplace_back(bytes, labels);
    std::stable_sort(sorted.begin(), sorted.end(), [](const auto& a, const auto& b) { return a.first > b.first; });
    sorted.resize(std::min<size_t>(sorted.size(), limit));
    std::string out = R"({"resultType":"matrix","result":[)";
    for (const auto& [total, labels] : sorted) {
        if (&labels != &sorted.front().second) out += ',';
        append_metric(out += "{\"metric\":", labels, target.by_name);
        out += ",\"values\":[";
        for (const auto& [time_ms, bytes] : all[labels]) {
            if (out.back() != '[') out += ',';
            api::append_time(out += '[', time_ms);
            out += fmt::format(",\"{}\"]", bytes);
        }
        out += "]}";
    }
    return success(out += "]}");
}

}  // namespace belfry::loki
