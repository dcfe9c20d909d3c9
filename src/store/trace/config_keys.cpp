#include "store/trace/config_keys.h"

#include "store/trace/trace_store_config.h"

namespace belfry::store {

using namespace schema;

namespace {

Result<TraceRetentionRule> read_retention(const RawTable& table) {
    TraceRetentionRule rule;
    for (const auto& [name, value] : table) {
        if (name == "service") {
            rule.service = value;
        } else if (name == "tenant") {
            rule.tenant = value;
        } else if (name == "keep") {
            rule.keep_ms = TRY(as_duration_ms(RawValue(value), 0, 1000 * YEAR).context("keep"));
        } else {
            return make_error(Code::invalid, "unknown field in a rule: {}", name);
        }
    }
    if (rule.service.empty()) return make_error(Code::invalid, "a rule in trace.retention needs a service");
    if (rule.keep_ms < HOUR) return make_error(Code::invalid, "a rule in trace.retention needs keep, at least 1h");
    return rule;
}

RawTable write_retention(const TraceRetentionRule& rule) {
    std::string keep = print_duration(rule.keep_ms);
    std::erase(keep, '"');
    RawTable out = {{"service", rule.service}, {"keep", keep}};
    if (!rule.tenant.empty()) out.emplace_back("tenant", rule.tenant);
    return out;
}

}  // namespace

Keys<TraceStoreConfig> trace_store_keys() {
    return {
        bytes_key("trace.retention_bytes", {0, 1ULL << 50}, &TraceStoreConfig::retention_bytes,
                  "Maximum disk space for traces. Beyond it, the oldest files are deleted, but never the newest. 0 "
                  "disables the limit."),
        tables_key("trace.retention", "rules {service, keep, tenant}", &TraceStoreConfig::retention_rules,
                   read_retention, write_retention,
                   "Retention rules for traces, shorter than server.retention. A rule matches traces by root service, "
                   "and optionally by tenant (default: all)."),
        ratio_key("trace.keep_ratio", {0, 1}, &TraceStoreConfig::keep_ratio,
                  "Tail sampling: the fraction of ordinary traces to keep. Traces with errors, the "
                  "slowest 1% and rare traces are always kept. 1 keeps all."),
        count_key("trace.keep_least", "traces", {1, 1'000'000}, &TraceStoreConfig::keep_least,
                  "Minimum number of ordinary traces that tail sampling keeps per service and operation in each "
                  "trace.seal_interval."),
        duration_key("trace.seal_interval", {100, DAY}, &TraceStoreConfig::seal_interval_ms,
                     "How often new spans are flushed to a file. The WAL retains them until then."),
        count_key("trace.seal_spans_max", "spans", {1'000, 100'000'000}, &TraceStoreConfig::seal_spans_max,
                  "Spans are flushed early when the head holds more than this many. Bounds WAL replay after a crash."),
        bytes_key("trace.head_bytes_max", {MIB, 1024 * GIB}, &TraceStoreConfig::head_bytes_max,
                  "Spans are flushed early when they use more memory than this. The default is capped at 1/16 of the "
                  "available memory."),
        duration_key("trace.fold_interval", {100, 7 * DAY}, &TraceStoreConfig::fold_interval_ms,
                     "How often flushed files are compacted into daily parts."),
        count_key("trace.fold_spans_max", "spans", {1'000, 10'000'000'000}, &TraceStoreConfig::fold_spans_max,
                  "Flushed files are compacted early when they hold more than this many spans in total."),
    };
}

}  // namespace belfry::store
