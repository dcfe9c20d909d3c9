#include "alarm/desk/ready_made.h"

#include "alarm/rules/indicators.h"
#include "base/json.h"
#include "base/log.h"
#include "catalog/document_json.h"
#include "model/labels.h"

#include <set>

namespace belfry::alarm {
namespace {

constexpr const char* SETTING = "alarms.ready_made";
constexpr std::string_view BY = "belfry";
// The health check `storage` covers these.
constexpr std::string_view SUPERSEDED[] = {"Belfry: files of samples cannot be written",
                                           "Belfry: log or trace files cannot be written"};

std::set<std::string> made_before(const catalog::Catalog& catalog, std::string_view setting_name) {
    const auto snapshot = catalog.snapshot();
    const auto setting = snapshot->settings.find(setting_name);
    if (setting == snapshot->settings.end()) return {};
    const auto json = JsonView::parse(setting->second);
    if (!json.ok()) return {};
    const auto keys = catalog::read_texts(json->get("made"));
    return {keys.begin(), keys.end()};
}

}  // namespace

const ReadyMade* find_ready_made(const catalog::AlarmDefinition& definition) {
    const auto all = ready_made();
    const auto found = std::ranges::find(all, definition.name, &ReadyMade::name);
    return definition.ready_made && found != all.end() ? &*found : nullptr;
}

std::vector<std::string_view> split_at_spaces(std::string_view list) {
    std::vector<std::string_view> out;
    for (size_t at = 0; at < list.size(); at += out.back().size() + 1)
        out.push_back(list.substr(at, list.find(' ', at) - at));
    return out;
}

std::vector<std::string_view> causes_of(const ReadyMade& entry) {
    return split_at_spaces(entry.covered_by);
}

catalog::AlarmDefinition to_definition(const ReadyMade& entry) {
    catalog::AlarmDefinition out{.name = std::string(entry.name),
                                 .language = catalog::AlarmLanguage::promql,
                                 .expression = std::string(entry.expression),
                                 .severity = entry.severity};
    out.for_ms = entry.for_ms;
    out.no_data = entry.no_data;
    out.interval_ms = entry.interval_ms;
    out.keep_firing_for_ms = entry.keep_firing_for_ms;
    // The summary states the value. Only a ratio is worth repeating beside its threshold.
    std::string_view unit = entry.summary.find("humanizePercentage") != std::string_view::npos ? "ratio" : "none";
    if (const Indicator* indicator = find_indicator(entry.indicator)) {
        out.indicator = indicator->key;
        out.threshold = indicator->threshold;
        unit = indicator->unit;
    }
    for (const auto& [name, text] : {std::pair("description", entry.details),
                                     {"page", entry.page},
                                     {"summary", entry.summary},
                                     {"unit", unit},
                                     {"what_to_do", entry.what_to_do}})
        if (!text.empty()) out.annotations.emplace_back(name, text);
    out.ready_made = true;
    return out;
}

Status upgrade_ready_made(Definitions& definitions, const catalog::Catalog& catalog) {
    for (const auto documents = catalog.snapshot()->documents(catalog::ALARM_DEFINITION);
         const auto& [id, document] : *documents) {
        if (document->updated_by != BY) continue;
        const auto stored = catalog::read_alarm_definition(*document);
        if (!stored.ok() || !stored->ready_made || !stored->alarm_actions.empty()) continue;
        if (std::ranges::count(SUPERSEDED, stored->name) > 0) TRY(definitions.remove(stored->tenant, id, BY));
        const ReadyMade* entry = find_ready_made(*stored);
        if (entry == nullptr) continue;
        catalog::AlarmDefinition current = to_definition(*entry);
        current.id = id;
        current.tenant = stored->tenant;
        if (catalog::to_document(current).json != catalog::to_document(*stored).json)
            TRY(definitions.update(std::move(current), ChangeRules::free, BY));
    }
    return {};
}

namespace {

Result<size_t> make_missing(const std::string& tenant,
                            const std::string& setting_name,
                            Definitions& definitions,
                            const catalog::Catalog& catalog,
                            catalog::Changes& changes,
                            const std::function<bool(Watches)>& wanted) {
    std::set<std::string> made = made_before(catalog, setting_name);
    size_t count = 0;
    bool learnt = false;
    for (const ReadyMade& entry : ready_made()) {
        if (!wanted(entry.watches) || made.contains(std::string(entry.key))) continue;
        catalog::AlarmDefinition definition = to_definition(entry);
        definition.tenant = tenant;
        const auto done = definitions.create(std::move(definition), BY);
        // a user's own of that name stands in its place
        if (!done.ok() && done.error().code != Code::conflict) return done.error();
        count += done.ok() ? 1 : 0;
        made.insert(std::string(entry.key));
        learnt = true;
    }
    if (!learnt) return count;
    JsonWriter json;
    json.begin_object();
    catalog::write_texts(json, "made", {made.begin(), made.end()});
    json.end_object();
    TRY(changes.make(catalog::Setting{.name = setting_name, .json = json.take()}, BY));
    return count;
}

}  // namespace

Result<size_t> make_ready_made(Definitions& definitions,
                               const catalog::Catalog& catalog,
                               catalog::Changes& changes,
                               const std::function<bool(Watches)>& wanted) {
    return make_missing(std::string(model::DEFAULT_TENANT), SETTING, definitions, catalog, changes, wanted);
}

Result<size_t> make_ready_made_in(const std::string& tenant,
                                  Watches what,
                                  Definitions& definitions,
                                  const catalog::Catalog& catalog,
                                  catalog::Changes& changes) {
    const auto wanted = [what](Watches other) { return other == what; };
    // The default tenant records these three kinds as the other tenants do, and the rest in SETTING.
    const bool is_fleet = what == Watches::agents || what == Watches::monitors || what == Watches::schedules;
    if (tenant == model::DEFAULT_TENANT && !is_fleet) return make_ready_made(definitions, catalog, changes, wanted);
    return make_missing(tenant, fmt::format("{}.fleet.{}", SETTING, tenant), definitions, catalog, changes, wanted);
}

}  // namespace belfry::alarm
