#include "ingest/logs/line_builder.h"

#include "base/ascii.h"
#include "base/time.h"
#include "base/utf8.h"
#include "ingest/logs/level.h"

namespace belfry::ingest {
namespace {

/// Where the name of a service is looked for, the best first.
constexpr std::string_view SERVICE_LABELS[] = {"service",
                                               "app",
                                               "application",
                                               "app_name",
                                               "app_kubernetes_io_name",
                                               "container",
                                               "container_name",
                                               "k8s_container_name",
                                               "component",
                                               "workload",
                                               "job",
                                               "tag"};
constexpr std::string_view LEVEL_LABELS[] = {"level",     "severity",  "severity_text",  "lvl",
                                             "log_level", "levelname", "detected_level", "_l"};
constexpr int64_t MS_NS = 1'000'000;
constexpr int64_t MINUTE_NS = 60'000'000'000;

bool is_plain(char c, bool first) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || (!first && c >= '0' && c <= '9');
}

bool is_level_label(std::string_view name) {
    return std::any_of(std::begin(LEVEL_LABELS), std::end(LEVEL_LABELS), [&](std::string_view known) {
        return known.size() == name.size() && equals_ignoring_case(known, name);
    });
}

/// Of a word, or of a number as pino and bunyan have them.
std::string_view level_of_value(std::string_view value) {
    constexpr std::string_view LEVELS[] = {"trace", "debug", "info", "warn", "error", "fatal"};
    const bool is_number = value.size() == 2 && value[0] >= '1' && value[0] <= '6' && value[1] == '0';
    return is_number ? LEVELS[value[0] - '1'] : level_of_word(value);
}

std::string_view service_of(const std::vector<model::Label>& labels) {
    for (const std::string_view name : SERVICE_LABELS)
        for (const model::Label& label : labels)
            if (label.name == name && !label.value.empty()) return label.value;
    return UNKNOWN_SERVICE;
}

}  // namespace

std::string_view to_string(LineRefusal refusal) {
    static constexpr std::string_view WORDS[] = {"too_old", "too_far_ahead", "bad_labels"};
    return WORDS[static_cast<size_t>(refusal)];
}

LineBuilder::LineBuilder(std::string_view tenant, const LogConfig& config, const Times& times)
    : config_(config), times_(times), lines_(std::make_shared<model::LogLines>()) {
    lines_->tenant = tenant;
}

void LineBuilder::refuse(LineRefusal reason, std::string message, std::string_view line) {
    ++outcome_.refused;
    ++outcome_.by_reason[static_cast<size_t>(reason)];
    if (outcome_.first_reason) return;
    outcome_.first_reason = reason;
    outcome_.first_message = std::move(message);
    constexpr size_t SHOWN = 200;
    outcome_.first_line = line.substr(0, SHOWN);
}

void LineBuilder::begin_stream(std::vector<model::Label> labels) {
    end_line();
    stream_is_bad_ = false;
    stream_level_.clear();
    bool has_service = false;
    for (model::Label& label : labels) {
        const bool plain = !label.name.empty() && is_plain(label.name[0], true) &&
                           std::all_of(label.name.begin(), label.name.end(), [](char c) { return is_plain(c, false); });
        if (!plain) {
            std::string name;
            for (const char c : label.name)
                name += is_plain(c, false) ? c : '_';
            if (name.empty() || !is_plain(name[0], true)) name.insert(name.begin(), '_');
            label.name = keep(std::move(name));
        }
        has_service = has_service || label.name == SERVICE_LABEL;
        if (is_level_label(label.name)) stream_level_ = level_of_value(label.value);
    }
    if (!has_service) labels.push_back({SERVICE_LABEL, service_of(labels)});
    const auto too_long = std::find_if(labels.begin(), labels.end(), [&](const model::Label& label) {
        return label.name.size() > config_.label_bytes_max || label.value.size() > config_.label_bytes_max;
    });
    if (labels.size() > config_.labels_max + 1 || too_long != labels.end()) {
        stream_is_bad_ = true;
        return;
    }
    const std::string bytes = model::Labels::from(std::move(labels)).bytes();
    const auto known = streams_.find(bytes);
    if (known != streams_.end()) {
        stream_ = known->second;
        return;
    }
    stream_ = static_cast<uint32_t>(lines_->streams.size());
    lines_->streams.push_back({keep(bytes), 0, 0});
    streams_.emplace(lines_->streams.back().labels, stream_);
}

void LineBuilder::add(int64_t time_ns, std::string_view text) {
    end_line();
    if (time_ns == 0) time_ns = times_.now_ns;
    if (stream_is_bad_)
        return refuse(LineRefusal::bad_labels,
                      fmt::format("stream has more than {} labels, or a label longer than {} bytes (logs.labels_max, "
                                  "logs.label_bytes_max)",
                                  config_.labels_max, config_.label_bytes_max),
                      text);
    if (time_ns < times_.oldest_ns) {
        const DateTime at = date_time_at(time_ns / MS_NS);
        return refuse(
            LineRefusal::too_old,
            fmt::format("timestamp {:04}-{:02}-{:02} is older than server.retention", at.year, at.month, at.day), text);
    }
    if (time_ns > times_.newest_ns)
        return refuse(LineRefusal::too_far_ahead,
                      fmt::format("timestamp is {} minutes in the future (logs.future_max)",
                                  (time_ns - times_.now_ns) / MINUTE_NS),
                      text);
    const size_t original_bytes = text.size();
    if (text.size() > config_.line_bytes_max) {
        text = text.substr(0, config_.line_bytes_max);
        text = text.substr(0, std::max(utf8_prefix(text), text.size() - std::min<size_t>(text.size(), 3)));
        ++outcome_.cut;
    }
    model::LogLines::Line& line = lines_->lines.emplace_back();
    line.time_ns = time_ns;
    line.text = text;
    line.metadata_begin = static_cast<uint32_t>(lines_->metadata.size());
    stream_of_.push_back(stream_);
    is_open_ = true;
    if (text.size() < original_bytes) add_label("original_bytes", keep(std::to_string(original_bytes)));
}

void LineBuilder::add_label(std::string_view name, std::string_view value) {
    if (is_open_ && !value.empty()) lines_->metadata.push_back({name, value});
}

// The level is said by the line's labels, by those of its stream, or by its text. All ask for it by the same six words.
void LineBuilder::end_line() {
    if (!is_open_) return;
    is_open_ = false;
    model::LogLines::Line& line = lines_->lines.back();
    std::vector<model::Label>& all = lines_->metadata;
    const auto begin = all.begin() + line.metadata_begin;
    std::string_view level;
    const auto said =
        std::find_if(begin, all.end(), [](const model::Label& one) { return one.name == model::LEVEL_LABEL; });
    if (said != all.end()) {
        level = level_of_value(said->value);
        all.erase(said);
    }
    for (auto label = begin; level.empty() && label != all.end(); ++label)
        if (is_level_label(label->name)) level = level_of_value(label->value);
    if (level.empty()) level = level_of_word(stream_level_);
    if (level.empty()) level = detect_level(line.text);
    if (!level.empty()) all.push_back({model::LEVEL_LABEL, level});
    line.metadata_count = static_cast<uint32_t>(all.size()) - line.metadata_begin;
}

std::shared_ptr<model::LogLines> LineBuilder::finish() {
    end_line();
    outcome_.accepted = lines_->lines.size();
    if (!std::is_sorted(stream_of_.begin(), stream_of_.end())) {
        std::vector<uint32_t> order(stream_of_.size());
        for (uint32_t i = 0; i < order.size(); ++i)
            order[i] = i;
        std::stable_sort(order.begin(), order.end(),
                         [&](uint32_t a, uint32_t b) { return stream_of_[a] < stream_of_[b]; });
        std::vector<model::LogLines::Line> lines;
        lines.reserve(order.size());
        for (const uint32_t i : order)
            lines.push_back(lines_->lines[i]);
        lines_->lines = std::move(lines);
    }
    for (const uint32_t stream : stream_of_)
        ++lines_->streams[stream].line_count;
    uint32_t begin = 0;
    for (model::LogLines::Stream& stream : lines_->streams) {
        stream.line_begin = begin;
        begin += stream.line_count;
    }
    return std::move(lines_);
}

}  // namespace belfry::ingest
