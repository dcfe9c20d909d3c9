#include "store/log/config_keys.h"

#include "store/log/log_store_config.h"

namespace belfry::store {

using namespace schema;

namespace {

constexpr std::string_view TENANT = "tenant";
constexpr std::string_view KEEP = "keep";

/// {app = "shop", keep = "3d"}: all members but two are labels.
Result<LogRetentionRule> read_retention(const RawTable& table) {
    LogRetentionRule rule;
    for (const auto& [name, value] : table) {
        if (name == TENANT)
            rule.tenant = value;
        else if (name == KEEP)
            rule.keep_ms = TRY(as_duration_ms(RawValue(value), 0, 1000 * YEAR).context("keep"));
        else
            rule.streams.push_back(TRY(model::Matcher::make(model::Matcher::Op::regex, name, value)));
    }
    if (rule.streams.empty()) return make_error(Code::invalid, "a rule in logs.retention needs a label");
    if (rule.keep_ms < HOUR) return make_error(Code::invalid, "a rule in logs.retention needs keep, at least 1h");
    return rule;
}

RawTable write_retention(const LogRetentionRule& rule) {
    RawTable out;
    for (const model::Matcher& matcher : rule.streams)
        out.emplace_back(matcher.name(), matcher.value());
    std::string keep = print_duration(rule.keep_ms);
    std::erase(keep, '"');
    out.emplace_back(KEEP, keep);
    if (!rule.tenant.empty()) out.emplace_back(TENANT, rule.tenant);
    return out;
}

}  // namespace

Keys<LogStoreConfig> log_store_keys() {
    return {
        bytes_key("logs.retention_bytes", {0, 1ULL << 50}, &LogStoreConfig::retention_bytes,
                  "Maximum disk space for logs. Beyond it, the oldest files are deleted, but never the newest. 0 "
                  "disables the limit."),
        tables_key("logs.retention", "rules {label, keep, tenant}", &LogStoreConfig::retention_rules, read_retention,
                   write_retention,
                   "Retention rules for logs, shorter than server.retention. {app = \"debug-.*\", keep = \"3d\"} "
                   "matches stream labels by regular expression, and optionally a tenant (default: all)."),
        duration_key("logs.seal_interval", {100, DAY}, &LogStoreConfig::seal_interval_ms,
                     "How often new log lines are flushed to a file. The WAL retains them until then."),
        bytes_key(
            "logs.head_bytes_max", {MIB, 1024 * GIB}, &LogStoreConfig::head_bytes_max,
            "Log lines are flushed early when they use more memory than this. Also bounds WAL replay after a crash."),
        duration_key("logs.fold_interval", {100, 7 * DAY}, &LogStoreConfig::fold_interval_ms,
                     "How often flushed files are compacted into daily parts."),
    };
}

}  // namespace belfry::store
