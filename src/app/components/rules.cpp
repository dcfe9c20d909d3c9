#include "app/components/rules.h"

#include "api/prometheus/rules.h"
#include "app/configuration/file_report.h"
#include "app/delegated_rules.h"
#include "app/rule_sink.h"
#include "base/log.h"
#include "cluster/startup.h"
#include "resource/service.h"

#include <algorithm>

namespace belfry::app {
namespace {

constexpr int64_t SWEEP_TURNS = 30;  // between two looks for alarms that are to go

/// Ids of all alerting rules; nothing when files could not be read, for then nobody knows.
std::optional<std::set<std::string>> rule_definitions(const alarm::RuleBook& rules) {
    if (rules.is_incomplete() || !rules.last_load().ok) return std::nullopt;
    std::set<std::string> out;
    for (const auto& view : rules.groups())
        for (const auto& rule : view->group->rules)
            if (rule->alerting)
                out.insert(alarm::RuleAlarms::definition_id(view->group->file, view->group->name, rule->name));
    return out;
}

}  // namespace

Status RuleComponent::open() {
    if (!shared_.leadership.alone())
        files_ = std::make_unique<SharedFiles>("rule_file", shared_.cluster->file.node, catalog_.catalog(),
                                               catalog_.changes());
    const std::string& own_path = shared_.config.scrape.config_file;
    const std::string path_in_use = config_files_ ? config_files_->path("scrape.config_file", own_path) : own_path;
    prometheus_.emplace(path_in_use);
    loki_ = std::make_unique<api::LokiRules>(catalog_.catalog(), catalog_.changes(), shared_.config.rules);
    alarms_ = std::make_unique<alarm::RuleAlarms>(schedule_.add_outbox("rules"), shared_.clock,
                                                  shared_.config.query_alarms.forget_ms);
    book_ = std::make_unique<alarm::RuleBook>(
        alarm::RuleParts{
            .engine = queries_.engine(),
            .source = queries_.source(),
            .clock = shared_.clock,
            .config = shared_.config.rules,
            .limits = queries_.own_limits(),
            .write = rule_sink(metrics_, "rules"),
            .changed = [this](const std::vector<alarm::Transition>& all) { alarms_->changed(all); },
            .settled = [this](
                           const std::string& tenant, const alarm::RuleGroup& group,
                           const std::vector<alarm::Transition>& firing) { alarms_->settled(tenant, group, firing); },
            .external_url = schedule_.external_url(),
            .lines = &queries_.lines(),
            .took_over = shared_.leadership.took_over(),
            .gaps = shared_.data_gaps.get(),
            .delegate = rule_delegate(shared_)},
        schedule_.schedule(),
        [this, is_own = path_in_use == own_path] {
            // The rule files of another node's prometheus.yml are replicated under their own paths.
            std::vector<std::string> more = is_own ? prometheus_->current().rule_files : std::vector<std::string>();
            if (std::string demo = shared_.data.demo_rules(); shared_.files.exists(demo))
                more.push_back(std::move(demo));
            if (files_)
                for (std::string& path : files_->elsewhere())
                    more.push_back(std::move(path));
            for (std::string& path : loki_->paths())
                more.push_back(std::move(path));
            for (std::string& path : kubernetes_rules_.paths())
                more.push_back(std::move(path));
            return more;
        },
        [this](const std::string& path) {
            if (path.starts_with(alarm::KUBERNETES_PATH)) return kubernetes_rules_.read(path);
            Result<std::string> text = loki_->read(path);
            return text.ok() || !files_ ? text : files_->read(path);
        },
        [this] {
            const ingest::scrape::ScrapeFile file = prometheus_->current();
            return alarm::RuleDefaults{file.evaluation_interval_ms, file.rule_query_offset_ms, file.external_labels};
        });
    book_->set_incomplete(shared_.config.scrape.kubernetes_rules);
    (void)book_->load();  // what is wrong is logged and shown on the page; the rest runs
    notifications_.take_texts_from(model::AlarmSource::rule,
                                   [this](model::Alarm& alarm) { book_->refresh_texts(alarm); });
    schedule_.each_second([this](int64_t turn) {
        alarms_->review_held(std::bind_front(&alarm::Causes::cause_of_alert, &keeper_.causes()));
        if (turn % SWEEP_TURNS != 0) return;
        if (files_) share_files();
        alarms_->sweep(rule_definitions(*book_));
    });
    return {};
}

void RuleComponent::share_files() {
    std::vector<std::string> files = book_->last_load().files;
    std::erase(files, shared_.data.demo_rules());  // each leader writes it for itself
    if (Status done = files_->share(files, shared_.config.rules.file_bytes_max); !done.ok())
        log_warn("alarm", "cannot replicate the rule files to the other nodes yet", {{"error", done.error().message}});
}

std::optional<catalog::AlarmDefinition> RuleComponent::definition_of(const model::Alarm& alarm) const {
    if (alarm.source != model::AlarmSource::rule) return std::nullopt;
    for (const auto& view : book_->groups()) {
        const alarm::RuleGroup& group = *view->group;
        for (const auto& rule : group.rules) {
            if (!rule->alerting || view->tenant != alarm.tenant ||
                alarm::RuleAlarms::definition_id(group.file, group.name, rule->name) != alarm.definition_id)
                continue;
            catalog::AlarmDefinition out;
            out.tenant = alarm.tenant;
            out.name = rule->name;
            out.language = group.language;
            out.expression = rule->expr_text;
            for (const auto& label : alarm.labels) {
                const bool added =
                    label.first == "alertname" || std::any_of(rule->labels.begin(), rule->labels.end(),
                                                              [&](const auto& l) { return l.first == label.first; });
                if (added || std::ranges::count(group.defaults.external_labels, label) > 0) out.labels.push_back(label);
            }
            return out;
        }
    }
    return std::nullopt;
}

void RuleComponent::visit_pending(std::string_view tenant, const PendingVisitor& visit) const {
    for (alarm::RuleAlarms::Held& held : alarms_->held()) {
        alarm::Transition& transition = held.transition;
        if (!tenant.empty() && transition.tenant != tenant) continue;
        transition.at_ms = transition.alert.active_at_ms;
        model::Alarm record = alarms_->alarm_of(transition);
        record.state = model::AlarmState::ok;
        visit(std::move(record), transition.alert.fired_at_ms - transition.alert.active_at_ms, held.cause_id);
    }
    for (const auto& view : book_->groups()) {
        if (!tenant.empty() && view->tenant != tenant) continue;
        for (const alarm::RuleView& evaluated : view->rules) {
            for (const alarm::Alert& alert : evaluated.alerts) {
                if (alert.state != alarm::AlertState::pending) continue;
                model::Alarm record = alarms_->alarm_of({.tenant = view->tenant,
                                                         .file = view->group->file,
                                                         .group = view->group->name,
                                                         .rule = evaluated.rule->name,
                                                         .expression = evaluated.rule->expr_text,
                                                         .from = alarm::AlertState::pending,
                                                         .to = alarm::AlertState::firing,
                                                         .at_ms = alert.active_at_ms,
                                                         .alert = alert,
                                                         .external_labels = view->group->defaults.external_labels});
                record.state = model::AlarmState::ok;
                visit(std::move(record), evaluated.rule->for_ms, "");
            }
        }
    }
}

void RuleComponent::add_routes(http::Router& router) {
    api::add_rule_routes(router, *book_, shared_.clock);
    catalog_.resources().add(loki_->resource_kind(*book_));
    loki_->add_routes(router, *book_);
}

// What was saved just before the last stop is known only now.
void RuleComponent::start() {
    if (!loki_->paths().empty()) (void)book_->load();
    if (shared_.config.scrape.kubernetes_rules) watch_kubernetes();
}

void RuleComponent::watch_kubernetes() {
    const auto& config = shared_.config.scrape;
    const auto objects = std::make_shared<ObjectWatch>(
        shared_.clock, ObjectWatch::Options{.kubeconfig = config.kubeconfig,
                                            .kind = ingest::kubernetes::Kind::prometheus_rule,
                                            .namespaces = config.monitor_namespaces,
                                            .label_selectors = {config.monitor_selector}});
    kubernetes_poller_.emplace("kube-rules", ObjectWatch::POLL_MS, [this, objects] {
        if (!objects->poll()) return;
        const ObjectWatch::Snapshot snapshot = objects->snapshot();
        kubernetes_rules_.update(snapshot, shared_.config.rules);
        (void)book_->load();  // reported by `add_status`
        book_->set_incomplete(!snapshot.is_complete);
    });
}

Status RuleComponent::listen() {
    if (const int64_t watch_ms = shared_.config.rules.watch_ms; watch_ms > 0)
        watch_.emplace("rule-watch", watch_ms, [this] { book_->load_if_changed(); });
    return {};
}

void RuleComponent::add_status(api::StatusFacts& out) const {
    for (const auto& group : book_->groups())
        for (const alarm::RuleView& rule : group->rules)
            if (rule.health == alarm::Health::bad && rule.last_error.find(queue::DISK_FULL_ERROR) == std::string::npos)
                out.problems.push_back(
                    {.sentence = fmt::format("The rule \"{}\" in the group \"{}\" cannot be evaluated: {}.",
                                             rule.rule->name, group->group->name, rule.last_error),
                     .check = model::HealthCheck::evaluation,
                     .subject = "rules",
                     .tenant = group->tenant,
                     .alerts = true});
    for (const FileFinding& finding : kubernetes_rules_.findings())
        add_file_problem(finding, out.problems);
    if (book_->is_valid()) return;
    const alarm::LoadView load = book_->last_load();
    for (const auto& [path, error] : load.rejections)
        add_file_problem(
            {.path = path,
             .cause = error,
             .consequence = load.keeps_previous
                                ? "The rules loaded earlier stay in effect, and changes to other rule files wait."
                                : "Its rules are not evaluated."},
            out.problems);
}

}  // namespace belfry::app
