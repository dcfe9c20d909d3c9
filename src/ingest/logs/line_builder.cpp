#include "ingest/logs/line_builder.h"

#include "base/ascii.h"
#include "base/request_budget.h"
#include "base/time.h"
#include "base/utf8.h"
#include "ingest/logs/level.h"
#include "ingest/logs/recent_requests.h"
#include "model/field_name.h"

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
constexpr std::string_view LEVEL_LABELS[] = {"level",     "severity",   "severity_text",  "lvl",
                                             "log_level", "levelname",  "detected_level", "_l",
                                             "loglevel",  "level_name", "severitytext",   "_level"};
constexpr int64_t MS_NS = 1'000'000;
constexpr int64_t MINUTE_NS = 60'000'000'000;

bool is_plain(char c, bool first) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || (!first && c >= '0' && c <= '9');
}

bool is_plain_name(std::string_view name) {
    return !name.empty() && is_plain(name[0], true) &&
           std::all_of(name.begin(), name.end(), [](char c) { return is_plain(c, false); });
}

bool is_level_label(std::string_view name) {
    return std::any_of(std::begin(LEVEL_LABELS), std::end(LEVEL_LABELS), [&](std::string_view known) {
        return known.size() == name.size() && equals_ignoring_case(known, name);
    });
}

std::string_view service_of(const std::vector<model::Label>& labels) {
    for (const std::string_view name : SERVICE_LABELS)
        for (const model::Label& label : labels)
            if (label.name == name && !label.value.empty()) return label.value;
    return UNKNOWN_SERVICE;
}

template <typename T>
void reorder(std::vector<T>& items, const std::vector<uint32_t>& order) {
    std::vector<T> out;
    out.reserve(order.size());
    for (const uint32_t i : order)
        out.push_back(items[i]);
    items = std::move(out);
}

}  // namespace

std::string field_name(std::string_view name) {
    std::string out = name.empty() || (name[0] >= '0' && name[0] <= '9') ? "_" : "";
    while (!name.empty()) {
        const size_t length = model::field_name_character(name);
        out += length == 0 ? "_" : name.substr(0, length);
        name.remove_prefix(std::max<size_t>(utf8_length(name), 1));
    }
    return out;
}

bool is_service_label(std::string_view name) {
    return name == SERVICE_LABEL ||
           std::find(std::begin(SERVICE_LABELS), std::end(SERVICE_LABELS), name) != std::end(SERVICE_LABELS);
}

std::string_view to_string(LineRefusal refusal) {
    static constexpr std::string_view WORDS[] = {"too_old", "too_far_ahead", "bad_labels"};
    return WORDS[static_cast<size_t>(refusal)];
}

LineBuilder::LineBuilder(std::string_view tenant, const LogConfig& config, const Times& times, RecentRequests* recent)
    : config_(config), times_(times), lines_(std::make_shared<model::LogLines>()), recent_(recent) {
    lines_->tenant = tenant;
}

void LineBuilder::refuse(LineRefusal reason, std::string message, std::string_view line) {
    ++outcome_.refused;
    ++outcome_.by_reason[static_cast<size_t>(reason)];
    if (outcome_.first_reason) return;
    outcome_.first_reason = reason;
    outcome_.first_message = std::move(message);
    outcome_.first_line = truncated(line);
}

void LineBuilder::begin_stream(std::vector<model::Label> labels) {
    begin_stream(std::move(labels), false);
}

void LineBuilder::begin_inferred_stream(std::vector<model::Label> labels) {
    begin_stream(std::move(labels), true);
}

std::string_view LineBuilder::stored_name(std::string_view original) {
    if (const auto known = stored_names_.find(original); known != stored_names_.end()) return known->second;
    const RenamedField field{.original = keep(std::string(original)), .stored = keep(field_name(original))};
    stored_names_.emplace(field.original, field.stored);
    return renamed_.emplace_back(field).stored;
}

void LineBuilder::demote(model::Label& label) {
    stream_fields_.push_back({keep(std::string(label.name)), keep(std::string(label.value))});
    label.value = {};
}

void LineBuilder::begin_stream(std::vector<model::Label> labels, bool is_inferred) {
    end_line();
    stream_level_.clear();
    stream_fields_.clear();
    if (!has_request_memory()) return;
    const auto is_too_long = [this](const model::Label& label) {
        return label.name.size() > config_.label_bytes_max || label.value.size() > config_.label_bytes_max;
    };
    std::vector<std::string_view> renamed;
    size_t kept = 0;
    for (model::Label label : labels) {
        if (!has_request_memory()) return;
        if (!is_plain_name(label.name)) label.name = renamed.emplace_back(stored_name(label.name));
        if (is_level_label(label.name)) stream_level_ = level_of_value(label.value);
        if (is_inferred && (is_too_long(label) || (kept >= config_.labels_max && label.name != SERVICE_LABEL)))
            demote(label);
        else
            labels[kept++] = label;
    }
    labels.resize(kept);
    if (std::none_of(labels.begin(), labels.end(), [](const model::Label& one) { return one.name == SERVICE_LABEL; }))
        labels.push_back({SERVICE_LABEL, service_of(labels)});
    stream_is_bad_ = !is_inferred &&
                     (labels.size() > config_.labels_max + 1 || std::any_of(labels.begin(), labels.end(), is_too_long));
    if (stream_is_bad_) return;
    for (auto label = labels.begin(); label != labels.end(); ++label) {
        const auto replaces = [&](const model::Label& later) {
            return later.name == label->name && later.value != label->value;
        };
        if (std::find(renamed.begin(), renamed.end(), label->name) != renamed.end() &&
            std::any_of(label + 1, labels.end(), replaces))
            demote(*label);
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

void LineBuilder::set_default_time(int64_t time_ms) {
    if (time_ms <= 0 || time_ms <= times_.oldest_ns / MS_NS || time_ms >= times_.newest_ns / MS_NS)
        default_ns_ = 0;
    else if (default_ns_ / MS_NS != time_ms)  // else the nanoseconds continue, which keeps the order of the lines
        default_ns_ = time_ms * MS_NS;
}

void LineBuilder::add(int64_t time_ns, std::string_view text) {
    end_line();
    if (!has_request_memory()) return;  // LogWriter rejects the request
    const int64_t sent_ns = time_ns;
    const bool is_replaced = tolerates_wrong_clocks_ && time_ns != 0 && !takes(time_ns) &&
                             (time_ns < YEAR_2001_NS || time_ns > times_.newest_ns);
    if (time_ns == 0 || is_replaced) {
        time_ns = default_ns_ == 0 ? times_.now_ns : default_ns_++;
        has_arrival_times_ = true;
    }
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
                      fmt::format("timestamp is {} minutes in the future (logs.future_max){}",
                                  (time_ns - times_.now_ns) / MINUTE_NS,
                                  times_.is_clock_behind ? "; the server's clock appears to be behind" : ""),
                      text);
    has_unique_times_ = has_unique_times_ || time_ns % MS_NS != 0 ||
                        (!lines_->lines.empty() && lines_->lines.back().time_ns != time_ns);
    model::LogLines::Line& line = lines_->lines.emplace_back();
    line.time_ns = time_ns;
    line.text = truncated(text);
    line.metadata_begin = static_cast<uint32_t>(lines_->metadata.size());
    if (retry_groups_.keys.size() > 1) retry_groups_.of_line.push_back(retry_group_);
    stream_of_.push_back(stream_);
    is_open_ = true;
    name_bits_ = 0;
    may_repeat_name_ = false;
    if (text.size() > config_.line_bytes_max) {
        ++outcome_.cut;
        add_label("original_bytes", keep(std::to_string(text.size())));
    }
    if (!is_replaced) return;
    const DateTime at = date_time_at(sent_ns / MS_NS);
    add_label("timestamp", keep(fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z", at.year, at.month, at.day,
                                            at.hour, at.minute, at.second, at.ms)));
}

std::string_view LineBuilder::truncated(std::string_view text) const {
    if (text.size() <= config_.line_bytes_max || defers_truncation_) return text;
    text = text.substr(0, config_.line_bytes_max);
    return text.substr(0, std::max(utf8_prefix(text), text.size() - std::min<size_t>(text.size(), 3)));
}

void LineBuilder::truncate(model::LogLines& lines) {
    if (!std::exchange(defers_truncation_, false) || outcome_.cut == 0) return;
    const auto marks_cut = [](const model::Label& label) {
        return label.name.find("original_bytes") != std::string_view::npos;
    };
    for (model::LogLines::Line& line : lines.lines) {
        if (std::ranges::none_of(lines.metadata_of(line), marks_cut)) continue;
        line.text = truncated(line.text);
        for (model::Label& field : std::span(lines.metadata).subspan(line.metadata_begin, line.metadata_count))
            field.value = truncated(field.value);
    }
}

void LineBuilder::add_label(std::string_view name, std::string_view value) {
    if (!is_open_ || value.empty() || !has_request_memory()) return;
    const std::string_view original = name;
    if (!is_plain_name(name)) name = stored_name(name);
    const size_t hash = name.size() * 7 + static_cast<size_t>(name.front() & 0x7f) * 3 + (name.back() & 0x7f);
    const uint64_t bit = uint64_t{1} << hash % 64;
    may_repeat_name_ = may_repeat_name_ || (name_bits_ & bit) != 0;
    name_bits_ |= bit;
    lines_->metadata.push_back({name, truncated(value)});
    if (value.size() <= config_.line_bytes_max) return;
    ++outcome_.cut;
    // the space is stored as `_`, and lets redaction see where the original name ends
    add_label(fmt::format("{} original_bytes", original), keep(std::to_string(value.size())));
}

void LineBuilder::add_priority(uint32_t priority, std::string_view name) {
    constexpr uint32_t ERR = 3;
    constexpr uint32_t INFO = 6;
    add_label("severity", name);
    if (is_open_ && (priority % 8 == ERR || priority % 8 == INFO))
        add_label(model::LEVEL_LABEL, stated_level(lines_->lines.back().text));
}

void LineBuilder::rename_duplicates(std::vector<model::Label>& labels, size_t begin) {
    constexpr size_t PAIRWISE_MAX = 32;  // comparing so few names is cheaper than hashing them
    const std::span<const model::Label> own = std::span(labels).subspan(begin);
    bool may_repeat = own.size() > PAIRWISE_MAX;
    for (size_t i = 1; i < own.size() && !may_repeat; ++i)
        for (size_t k = 0; k < i; ++k)
            may_repeat = may_repeat || own[k].name == own[i].name;
    if (!may_repeat) return;
    struct First {
        const model::Label* label = nullptr;
        size_t count = 1;
    };
    std::unordered_map<std::string_view, First> firsts;
    for (const model::Label& label : own)
        firsts.try_emplace(label.name, First{&label});
    for (size_t i = begin; i < labels.size(); ++i) {
        model::Label& label = labels[i];
        First& first = firsts.at(label.name);
        if (first.label == &label) continue;
        if (first.label->value == label.value) {
            label.value = {};
            continue;
        }
        std::string name;
        do {
            name = fmt::format("{}_{}", label.name, ++first.count);
        } while (firsts.contains(name));
        label.name =
            renamed_.emplace_back(RenamedField{.original = label.name, .stored = keep(std::move(name))}).stored;
    }
    const auto is_dropped = [](const model::Label& label) { return label.value.empty(); };
    labels.erase(std::remove_if(labels.begin() + static_cast<ptrdiff_t>(begin), labels.end(), is_dropped),
                 labels.end());
}

std::optional<uint64_t> LineBuilder::retriable_part() const {
    // a line without a timestamp is a new line each time it arrives
    const bool is_unique = retries_ == Retries::by_key || (retries_ == Retries::by_timestamps && has_unique_times_);
    const bool is_retriable = is_unique && !has_arrival_times_;
    return is_retriable ? std::optional(part_) : std::nullopt;
}

bool LineBuilder::begin_unique_message(const Hash128& key) {
    if (recent_ != nullptr && (recent_->contains(lines_->tenant, key) || !message_keys_.insert(key).second))
        return false;
    if (retry_groups_.keys.empty()) return true;
    retry_groups_.of_line.resize(stream_of_.size());
    retry_group_ = static_cast<uint32_t>(retry_groups_.keys.size());
    retry_groups_.keys.push_back(key);
    return true;
}

// The level is said by the line's labels, by those of its stream, or by its text. All ask for it by the same six words.
void LineBuilder::end_line() {
    if (!is_open_) return;
    for (const model::Label& field : stream_fields_)
        add_label(field.name, field.value);
    is_open_ = false;
    model::LogLines::Line& line = lines_->lines.back();
    std::vector<model::Label>& all = lines_->metadata;
    std::string_view level;
    const auto is_said = [&level](const model::Label& one) {
        if (one.name == model::LEVEL_LABEL && level.empty()) level = level_of_value(one.value);
        return one.name == model::LEVEL_LABEL;
    };
    all.erase(std::remove_if(all.begin() + line.metadata_begin, all.end(), is_said), all.end());
    if (may_repeat_name_) rename_duplicates(all, line.metadata_begin);
    const auto begin = all.begin() + line.metadata_begin;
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
        reorder(lines_->lines, order);
        if (!retry_groups_.of_line.empty()) reorder(retry_groups_.of_line, order);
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
