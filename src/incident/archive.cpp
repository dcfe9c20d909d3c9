#include "incident/archive.h"

#include "base/number.h"
#include "base/time_units.h"
#include "incident/stats.h"
#include "insight/analyzer.h"
#include "notify/notice.h"

#include <set>

namespace belfry::incident {
namespace {

constexpr const char* REPORT_RECORD = "alarm_report";
constexpr const char* FIRING_RECORD = "alarm_firing";
constexpr const char* INCIDENT_RECORD = "incident";
constexpr size_t UNSAVED_REPORT_BYTES_MAX = 32 << 20;
constexpr size_t ARCHIVE_RECORD_BYTES = 256 << 10;  // well below Kafka's default limit, for sharded mode

std::string_view take_tab_field(std::string_view& line) {
    const std::string_view out = line.substr(0, line.find('\t'));
    line.remove_prefix(std::min(line.size(), out.size() + 1));
    return out;
}

}  // namespace

std::string Archive::add_report(const Firing& firing, int64_t at_ms, insight::Report report) {
    report.scope.reset();
    JsonWriter json;
    insight::write_report(json, report);
    const std::string& environment = firing.about.environment;
    std::string id = notify::fingerprint({{firing.tenant, environment}, {std::to_string(at_ms), json.text()}});
    const Line line{REPORT_RECORD, firing.tenant, environment, at_ms, id + '\t' + json.text()};
    const std::lock_guard lock(mutex_);
    if (unsaved_bytes_ >= UNSAVED_REPORT_BYTES_MAX)
        reports_dropped_total.add();
    else if (unsaved_.emplace(id, line).second)
        unsaved_bytes_ += line.text.size();
    return id;
}

bool Archive::has_unsaved() const {
    const std::lock_guard lock(mutex_);
    return !unsaved_.empty();
}

Status Archive::write_lines(const std::vector<Line>& lines) const {
    for (auto line = lines.begin(); line != lines.end();) {
        events::EventLogBatch batch;
        for (size_t bytes = 0; line != lines.end() && bytes < ARCHIVE_RECORD_BYTES; ++line) {
            batch.add_line(line->kind, line->tenant, {.environment = line->environment}, ns_of_ms(line->time_ms),
                           line->text);
            bytes += line->text.size();
        }
        TRY(write_(batch));
    }
    return {};
}

Status Archive::flush(const std::vector<Incident>& closed, int64_t now_ms) {
    std::vector<Line> lines;
    std::vector<std::string> report_ids;
    std::unique_lock lock(mutex_);
    for (const auto& [id, line] : unsaved_) {
        report_ids.push_back(id);
        lines.push_back(line);
    }
    lock.unlock();
    for (const Incident& incident : closed) {
        const std::string environment = incident.environment();
        for (const FiringPtr& firing : incident.firings())
            lines.push_back({FIRING_RECORD, incident.tenant(), environment, now_ms, encode_firing(*firing)});
        lines.push_back({INCIDENT_RECORD, incident.tenant(), environment, now_ms,
                         fmt::format("{}\t{}\t{}\t{}\t{}", incident.id(), incident.started_ms(), incident.alarm_count(),
                                     incident_json(incident), environment)});
    }
    TRY(write_lines(lines));
    lock.lock();
    for (const std::string& id : report_ids)
        if (const auto saved = unsaved_.extract(id)) unsaved_bytes_ -= saved.mapped().text.size();
    return {};
}

Status Archive::scan(query::Context& context,
                     const char* kind,
                     const events::EventLogQuery& selection,
                     const std::string& text,
                     const std::function<bool(std::string_view)>& visit) const {
    model::LogScan lines = TRY(events::internal_scan(kind, selection));
    if (!text.empty()) lines.contained.push_back(text);
    return logs_.scan(context, lines, model::LogOrder::newest_first, [&](const model::LogLine& line) {
        return line.text.find(text) == std::string_view::npos || visit(line.text);
    });
}

Result<insight::Report> Archive::report(query::Context& context, const Firing& firing, const Analysis& analysis) const {
    std::string text;
    const auto read = [&](std::string_view line) {
        if (take_tab_field(line) == analysis.report_id) text = line;
        return text.empty();
    };
    std::unique_lock lock(mutex_);
    if (const auto found = unsaved_.find(analysis.report_id); found != unsaved_.end()) read(found->second.text);
    lock.unlock();
    const events::EventLogQuery selection{.tenant = firing.tenant, .range = {analysis.at_ms, analysis.at_ms + 1}};
    if (text.empty()) TRY(scan(context, REPORT_RECORD, selection, analysis.report_id, read));
    insight::Report out{.windows = insight::windows_of(analysis.start_ms, analysis.end_ms)};
    if (text.empty()) {
        if (analysis.cause) out.causes.push_back(*analysis.cause);
        out.not_examined.push_back({.signal = "logs", .reason = "The full report is no longer in the log store"});
    } else {
        out = insight::read_report(TRY(JsonView::parse(text)));
    }
    out.scope = firing.subject();
    return out;
}

Result<std::vector<FiringPtr>> Archive::firings_by(query::Context& context,
                                                   const std::string& tenant,
                                                   std::string Firing::*field,
                                                   const std::string& value,
                                                   size_t limit) const {
    std::vector<FiringPtr> out;
    std::set<std::string> seen;
    const auto read = [&](std::string_view line) {
        if (Result<Firing> firing = decode_firing(line);
            firing.ok() && (*firing).*field == value && seen.insert(firing->id).second)
            out.push_back(std::make_shared<const Firing>(*std::move(firing)));
        return out.size() < limit;
    };
    const events::EventLogQuery selection{.tenant = tenant, .range = model::ALL_TIMES};
    TRY(scan(context, FIRING_RECORD, selection, '"' + value + '"', read));
    return out;
}

Result<std::vector<FiringPtr>> Archive::firings_of(query::Context& context,
                                                   const std::string& tenant,
                                                   const std::string& alarm_id,
                                                   size_t limit) const {
    return firings_by(context, tenant, &Firing::alarm_id, alarm_id, limit);
}

Result<std::optional<Incident>> Archive::find(query::Context& context,
                                              const std::string& tenant,
                                              const std::string& id) const {
    std::vector<FiringPtr> firings = TRY(firings_by(context, tenant, &Firing::id, id, 1));
    if (!firings.empty())
        firings = TRY(firings_by(context, tenant, &Firing::incident_id, firings.front()->incident_id, SIZE_MAX));
    if (firings.empty()) return std::optional<Incident>();
    return std::optional(Incident(std::move(firings)));
}

Status Archive::list(query::Context& context,
                     const std::string& tenant,
                     const std::function<void(const IncidentRow&, std::string_view json)>& visit) const {
    return scan(context, INCIDENT_RECORD, {.tenant = tenant, .range = model::ALL_TIMES}, "",
                [&](std::string_view line) {
                    IncidentRow row{.id = std::string(take_tab_field(line))};
                    row.started_ms = static_cast<int64_t>(parse_uint(take_tab_field(line)).value_or(0));
                    row.alarm_count = parse_uint(take_tab_field(line)).value_or(0);
                    const std::string_view json = take_tab_field(line);
                    row.environment = line;
                    visit(row, json);
                    return true;
                });
}

}  // namespace belfry::incident
