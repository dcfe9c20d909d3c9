#pragma once

#include "alarm/rules/group_run.h"
#include "alarm/rules/rule_file.h"
#include "alarm/rules/schedule.h"
#include "model/alarm.h"

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace belfry::alarm {

/// How the last reading of the rule files went.
struct LoadView {
    bool ok = true;
    int64_t at_ms = 0;
    std::vector<std::string> files;
    std::vector<std::string> errors;  // the rules before stay in force
    std::vector<std::string> warnings;
    std::vector<std::pair<std::string, std::string>> rejections = {};  // `errors`, each after its file
    bool keeps_previous = false;                                       // no file of this load is in effect
};

/// What paths begin with that are no files: groups in LogQL, which Loki's API keeps.
inline constexpr std::string_view LOKI_PATH = "loki:";
/// Likewise for PrometheusRule objects.
inline constexpr std::string_view KUBERNETES_PATH = "kubernetes:";

/// The files that the patterns name, sorted and unique.
[[nodiscard]] std::vector<std::string> rule_paths(const std::vector<std::string>& patterns);
/// The groups of the valid ones among `view.files`. Errors and warnings go to `view`.
[[nodiscard]] std::vector<RuleGroup> read_rule_files(
    const RulesConfig& config, const std::function<Result<std::string>(const std::string& path)>& read, LoadView& view);
/// `global`, except where `config` differs from its own defaults.
[[nodiscard]] RuleDefaults rule_defaults(const RulesConfig& config, RuleDefaults global);

/// All rule groups: reads their files, gives them to the schedule, takes changed files over while it runs. Any thread
/// may call everything.
class RuleBook {
  public:
    /// The text of a file that is not on this disk; `not_found`: nobody has it.
    using ReadElsewhere = std::function<Result<std::string>(const std::string& path)>;
    /// `more_files` are asked for at each load, beside the configured ones; both functions may be empty. `schedule`
    /// outlives this.
    RuleBook(RuleParts parts,
             Schedule& schedule,
             std::function<std::vector<std::string>()> more_files,
             ReadElsewhere read_elsewhere = {},
             std::function<RuleDefaults()> global = {});
    ~RuleBook();
    RuleBook(const RuleBook&) = delete;
    RuleBook& operator=(const RuleBook&) = delete;

    /// Reads the files. Groups that did not change go on untouched, changed ones keep what they can. With an error
    /// anywhere the rules before stay; at the first load the files without errors are taken.
    [[nodiscard]] Status load();
    /// While true, files from before the restart are still to come, and new groups restore their alert state.
    void set_incomplete(bool value) { is_incomplete_ = value; }
    [[nodiscard]] bool is_incomplete() const { return is_incomplete_; }
    /// `load` when a file came, went or was written since the last time.
    void load_if_changed();
    [[nodiscard]] LoadView last_load() const;
    [[nodiscard]] bool is_valid() const;

    /// Gives a firing alarm of a rule the annotations and value of the last evaluation.
    void refresh_texts(model::Alarm& alarm) const;
    /// By file and name.
    [[nodiscard]] std::vector<std::shared_ptr<const GroupView>> groups() const;

  private:
    [[nodiscard]] std::vector<std::string> files() const;
    [[nodiscard]] Result<std::string> read(const std::string& path) const;
    [[nodiscard]] RuleDefaults defaults() const;
    void replace(std::vector<RuleGroup> groups);

    const RuleParts parts_;
    Schedule& schedule_;  // outlives this
    const std::function<std::vector<std::string>()> more_files_;
    const ReadElsewhere read_elsewhere_;
    const std::function<RuleDefaults()> global_;

    std::mutex load_mutex_;  // one load at a time; guards signature_, defaults_ and loaded_
    std::string signature_;
    RuleDefaults defaults_;
    bool loaded_ = false;
    std::atomic<bool> is_incomplete_ = false;
    bool restores_ = true;  // until all files were valid once, a new group may have alerts from before the restart

    mutable std::mutex mutex_;                               // guards what follows
    std::map<std::string, std::shared_ptr<GroupRun>> runs_;  // by group key
    LoadView last_load_;
};

}  // namespace belfry::alarm
