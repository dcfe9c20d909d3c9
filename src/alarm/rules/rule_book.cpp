#include "alarm/rules/rule_book.h"

#include "alarm/rules/rule_alarms.h"
#include "alarm/rules/stats.h"
#include "base/file_signature.h"
#include "base/log.h"

#include <algorithm>

namespace belfry::alarm {
RuleBook::RuleBook(RuleParts parts,
                   Schedule& schedule,
                   std::function<std::vector<std::string>()> more_files,
                   ReadElsewhere read_elsewhere,
                   std::function<RuleDefaults()> global)
    : parts_(std::move(parts)),
      schedule_(schedule),
      more_files_(std::move(more_files)),
      read_elsewhere_(std::move(read_elsewhere)),
      global_(std::move(global)) {}

RuleBook::~RuleBook() {
    for (const auto& [key, run] : runs_)
        schedule_.remove(*run);
}

std::vector<std::string> RuleBook::files() const {
    std::vector<std::string> patterns = parts_.config.files;
    if (more_files_) {
        const std::vector<std::string> more = more_files_();
        patterns.insert(patterns.end(), more.begin(), more.end());
    }
    return rule_paths(patterns);
}

std::vector<std::string> rule_paths(const std::vector<std::string>& patterns) {
    std::vector<std::string> out;
    for (const std::string& pattern : patterns) {
        if (pattern.starts_with(LOKI_PATH)) {
            out.push_back(pattern);
            continue;
        }
        const std::vector<std::string> found = expand_pattern(pattern);
        out.insert(out.end(), found.begin(), found.end());
    }
    std::sort(out.begin(), out.end());
    out.erase(std::unique(out.begin(), out.end()), out.end());
    return out;
}

Result<std::string> RuleBook::read(const std::string& path) const {
    const bool is_virtual = path.starts_with(LOKI_PATH) || path.starts_with(KUBERNETES_PATH);
    Result<std::string> text = is_virtual ? make_error(Code::not_found, "{} is not a file", path)
                                          : read_text_file(path, parts_.config.file_bytes_max);
    if (!text.ok() && read_elsewhere_)
        if (Result<std::string> theirs = read_elsewhere_(path); theirs.ok()) return theirs;
    return text;
}

RuleDefaults rule_defaults(const RulesConfig& config, RuleDefaults global) {
    if (global.interval_ms == 0 || config.interval_ms != RulesConfig().interval_ms)
        global.interval_ms = config.interval_ms;
    if (config.query_offset_ms != 0) global.query_offset_ms = config.query_offset_ms;
    std::erase_if(global.external_labels,
                  [](const auto& label) { return label.first.empty() || label.second.empty(); });
    std::ranges::sort(global.external_labels);
    return global;
}

RuleDefaults RuleBook::defaults() const {
    return rule_defaults(parts_.config, global_ ? global_() : RuleDefaults());
}

std::vector<RuleGroup> read_rule_files(const RulesConfig& config,
                                       const std::function<Result<std::string>(const std::string& path)>& read,
                                       LoadView& view) {
    std::vector<RuleGroup> groups;
    size_t rules = 0;
    for (const std::string& path : view.files) {
        const Result<std::string> text = read(path);
        if (!text.ok()) {
            view.rejections.emplace_back(path, text.error().message);
            continue;
        }
        RuleFile file = parse_rule_file(
            *text, path,
            {.file_bytes_max = config.file_bytes_max, .rules_max = config.rules_max, .rules_before = rules},
            path.starts_with(LOKI_PATH) ? catalog::AlarmLanguage::logql : catalog::AlarmLanguage::promql);
        view.warnings.insert(view.warnings.end(), file.warnings.begin(), file.warnings.end());
        if (!file.errors.empty()) {
            for (const std::string& error : file.errors)
                view.rejections.emplace_back(path, error);
            continue;
        }
        rules += file.rule_count();
        std::move(file.groups.begin(), file.groups.end(), std::back_inserter(groups));
    }
    for (const auto& [path, error] : view.rejections)
        view.errors.push_back(error);
    view.ok = view.errors.empty();
    return groups;
}

Status RuleBook::load() {
    const std::lock_guard one(load_mutex_);
    reloads.add();
    LoadView view;
    view.at_ms = parts_.clock.now_ms();
    view.files = files();
    signature_ = signature_of_files(view.files);
    defaults_ = defaults();
    std::vector<RuleGroup> groups = read_rule_files(
        parts_.config, [this](const std::string& path) { return read(path); }, view);
    size_t rules = 0;
    for (RuleGroup& group : groups) {
        rules += group.rules.size();
        if (group.file.starts_with(LOKI_PATH)) continue;
        group.defaults = defaults_;
        if (group.interval_ms == 0) group.interval_ms = defaults_.interval_ms;
        if (!group.query_offset_ms) group.query_offset_ms = defaults_.query_offset_ms;
    }
    for (const std::string& warning : view.warnings)  // valid rules, often upstream's, which need no attention on Home
        log_info("alarm", "suspicious rule", {{"what", warning}});
    for (const std::string& error : view.errors)
        log_error("alarm", "invalid rule file", {{"error", error}});
    const bool take = view.ok || !loaded_ || (is_incomplete_ && restores_);  // the first load is still in progress
    loaded_ = true;
    view.keeps_previous = !take;
    if (!view.ok) reload_failures.add();
    if (take) replace(std::move(groups));
    if (view.ok) restores_ = false;
    if (view.ok && !view.files.empty())
        log_info("alarm", "loaded the rules", {{"files", view.files.size()}, {"rules", rules}});
    const std::lock_guard lock(mutex_);
    last_load_ = std::move(view);
    if (last_load_.ok) return {};
    return make_error(Code::invalid, "{}{}", last_load_.errors.front(),
                      last_load_.errors.size() > 1 ? fmt::format(" (and {} more)", last_load_.errors.size() - 1) : "");
}

void RuleBook::load_if_changed() {
    {
        const std::lock_guard one(load_mutex_);
        if (!loaded_ || (signature_of_files(files()) == signature_ && defaults() == defaults_)) return;
    }
    (void)load();  // logged and shown there
}

void RuleBook::replace(std::vector<RuleGroup> groups) {
    std::map<std::string, std::shared_ptr<GroupRun>> before;
    {
        const std::lock_guard lock(mutex_);
        before = runs_;
    }
    std::map<std::string, std::shared_ptr<GroupRun>> now;
    for (RuleGroup& group : groups) {
        const std::string key = group.key();
        const auto known = before.find(key);
        if (known != before.end() && known->second->group().content == group.content &&
            known->second->group().defaults == group.defaults) {
            now.emplace(key, known->second);
            before.erase(known);
            continue;
        }
        auto run = std::make_shared<GroupRun>(parts_, std::make_shared<const RuleGroup>(std::move(group)),
                                              restores_ || is_incomplete_);
        if (known != before.end()) {
            schedule_.remove(*known->second);
            const std::lock_guard turn(known->second->turn);
            run->take_over(*known->second);
            before.erase(known);
        }
        now.emplace(key, std::move(run));
    }
    const int64_t now_ms = parts_.clock.now_ms();
    for (const auto& [key, gone] : before) {
        schedule_.remove(*gone);
        const std::lock_guard turn(gone->turn);
        gone->end_series(now_ms);
    }
    for (const auto& [key, run] : now)
        schedule_.put(run);
    const std::lock_guard lock(mutex_);
    runs_ = std::move(now);
    groups_now.set(static_cast<double>(runs_.size()));
}

LoadView RuleBook::last_load() const {
    const std::lock_guard lock(mutex_);
    return last_load_;
}

bool RuleBook::is_valid() const {
    const std::lock_guard lock(mutex_);
    return last_load_.ok;
}

void RuleBook::refresh_texts(model::Alarm& alarm) const {
    const size_t rule_at = alarm.definition_id.rfind(';');
    if (rule_at == std::string::npos) return;
    std::shared_ptr<const GroupView> group;
    {
        const std::lock_guard lock(mutex_);
        const auto found = runs_.find(alarm.definition_id.substr(0, rule_at));
        if (found != runs_.end()) group = found->second->view();
    }
    if (!group) return;
    const auto same_labels = [&](const Alert& alert) {
        // Its other labels are external ones, which are not part of the ID.
        for (const model::Label& label : alert.labels.view())
            if (std::ranges::none_of(alarm.labels, [&](const auto& own) {
                    return own.first == label.name && own.second == label.value;
                }))
                return false;
        return alarm.id ==
               stable_uuid({alarm.tenant, group->group->file, group->group->name, alarm.name, alert.labels.bytes()});
    };
    for (const RuleView& rule : group->rules) {
        if (!rule.rule->alerting || rule.rule->name != alarm.name) continue;
        const auto alert = std::find_if(rule.alerts.begin(), rule.alerts.end(), same_labels);
        if (alert == rule.alerts.end()) continue;
        if (alert->annotations.size() < rule.rule->annotations.size()) return;  // restored, and not seen since
        alarm.annotations = alert->annotations;
        alarm.value = alert->value;
        return;
    }
}

std::vector<std::shared_ptr<const GroupView>> RuleBook::groups() const {
    std::vector<std::shared_ptr<const GroupView>> out;
    const std::lock_guard lock(mutex_);
    for (const auto& [key, run] : runs_)
        out.push_back(run->view());
    return out;
}

}  // namespace belfry::alarm
