#pragma once

#include "base/clock.h"
#include "base/yaml.h"
#include "ingest/agent/device_filter.h"
#include "ingest/agent/measurement.h"

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::ingest::agent {

/// One check of one thing. Runs on a thread of its own, again and again; ends by its own timeout wherever it waits for
/// others.
class Check {
  public:
    virtual ~Check() = default;
    /// Appends what it found. A thing that does not answer is a finding; an error says that nothing could be found out.
    [[nodiscard]] virtual Status run(Measurements& out) = 0;
};

/// One entry of `instances`, with what `init_config` says for all.
struct CheckInstance {
    std::string plugin;  // "http_check"
    std::string place;   // "checks.yaml:12", for messages
    int64_t period_ms = 0;
    YamlNode init_config;
    YamlNode fields;
};

struct CheckContext {
    Clock& clock;  // outlives the checks
    std::string hostname;
    int64_t period_ms = 30'000;  // without collect_period
    uint64_t files_max = 100'000;
};

struct ScheduledCheck {
    std::string plugin;
    std::string place;
    int64_t period_ms = 0;
    std::unique_ptr<Check> check;
};

/// What a file asks for. It was written for another agent: what Belfry does not know is no error.
struct CheckFile {
    std::vector<CheckInstance> checks;
    std::set<std::string> system;       // "cpu", "disk", "load", "memory", "network": of the host's own readings
    std::vector<std::string> warnings;  // what is not done, with its place
    DeviceFilter excluded = {};
};

/// A file of checks in the form of monasca-agent's conf.d: `init_config` and `instances` of the plugin that the file is
/// named after, or, in one file for all, a map of plugin -> these two. An error when it is no such file at all.
[[nodiscard]] Result<CheckFile> parse_checks(std::string_view text,
                                             std::string_view file_name,
                                             const CheckContext& context);
/// The plugin is about the machine that it runs on; the others look at something else, and one node of a cluster is enough.
[[nodiscard]] bool looks_at_itself(std::string_view plugin);
/// `invalid` when a needed field is missing or of a wrong kind. Fields that say nothing here go to `warnings`.
[[nodiscard]] Result<ScheduledCheck> make_check(const CheckInstance& instance,
                                                const CheckContext& context,
                                                std::vector<std::string>& warnings);

/// Reads fields of an instance; errors name their place. Numbers and truth values may stand in quotes, as
/// monasca-setup writes them.
class Fields {
  public:
    Fields(const CheckInstance& instance, const CheckContext& context) : instance_(instance), context_(context) {}
    [[nodiscard]] Result<std::string> needed(std::string_view name) const;
    [[nodiscard]] Result<std::string> text(std::string_view name, std::string_view fallback) const;
    [[nodiscard]] Result<bool> flag(std::string_view name, bool fallback) const;
    /// Seconds with a fraction, > 0, at most an hour; of the instance, else of init_config.
    [[nodiscard]] Result<int64_t> timeout_ms(std::string_view name, int64_t fallback_ms) const;
    [[nodiscard]] Result<int64_t> integer(std::string_view name, int64_t fallback) const;
    [[nodiscard]] Result<std::vector<std::string>> list(std::string_view name) const;
    [[nodiscard]] Result<Dimensions> map(std::string_view name) const;
    /// hostname, `dimensions` of the instance, and what the check adds.
    [[nodiscard]] Result<Dimensions> dimensions(Dimensions own = {}) const;
    [[nodiscard]] Error wrong(std::string_view name, std::string_view what) const;
    [[nodiscard]] const CheckContext& context() const { return context_; }
    /// The instance's fields that nobody asked for.
    [[nodiscard]] std::vector<std::string> unused() const;

  private:
    [[nodiscard]] const YamlNode* find(std::string_view name) const;
    const CheckInstance& instance_;
    const CheckContext& context_;
    mutable std::set<std::string, std::less<>> asked_;  // what a check asks for is what it knows
};

// By what they look at, one file each.
[[nodiscard]] Result<std::unique_ptr<Check>> make_http_check(const Fields& fields);
[[nodiscard]] Result<std::unique_ptr<Check>> make_prometheus_check(const Fields& fields);
[[nodiscard]] Result<std::unique_ptr<Check>> make_cert_check(const Fields& fields);
[[nodiscard]] Result<std::unique_ptr<Check>> make_tcp_check(const Fields& fields);
[[nodiscard]] Result<std::unique_ptr<Check>> make_host_alive(const Fields& fields);
[[nodiscard]] Result<std::unique_ptr<Check>> make_ntp_check(const Fields& fields);
[[nodiscard]] Result<std::unique_ptr<Check>> make_process_check(const Fields& fields);
[[nodiscard]] Result<std::unique_ptr<Check>> make_directory_check(const Fields& fields);
[[nodiscard]] Result<std::unique_ptr<Check>> make_file_size_check(const Fields& fields);

}  // namespace belfry::ingest::agent
