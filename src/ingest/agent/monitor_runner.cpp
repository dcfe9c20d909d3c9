#include "ingest/agent/monitor_runner.h"

#include "fleet/json_fields.h"
#include "http/url_parts.h"

#include <algorithm>

namespace belfry::ingest::agent {

struct MonitorRunner::Latest {
    std::mutex mutex;  // guards both below
    std::optional<fleet::CheckResult> result;
    int64_t at_ms = 0;  // monotonic
};

namespace {

using fleet::Monitor;

constexpr int64_t MONITOR_STOP_MS = 200;

std::string literal_pattern(std::string_view text) {
    std::string out;
    for (const char c : text) {
        if (std::ispunct(static_cast<unsigned char>(c)) != 0) out += '\\';
        out += c;
    }
    return out;
}

/// The monitor as an instance of a Monasca check. JSON is YAML.
Result<CheckInstance> instance_of(const Monitor& monitor) {
    const double timeout_s = static_cast<double>(monitor.timeout_ms) / 1e3;
    CheckInstance out{.place = monitor.name};
    JsonWriter json;
    json.begin_object().field("name", monitor.id).field("timeout", timeout_s);
    if (monitor.type == Monitor::Type::tcp) {
        const http::Url url = TRY(http::parse_url("http://" + monitor.target));
        out.plugin = "tcp_check";
        json.field("host", url.host).field("port", url.port);
    } else if (monitor.type == Monitor::Type::ping) {
        out.plugin = "host_alive";
        json.field("alive_test", "ping").field("host_name", monitor.target).field("ping_timeout", timeout_s);
    } else {
        out.plugin = monitor.type == Monitor::Type::http ? "http_check" : "cert_check";
        json.field("url", monitor.target).field("disable_ssl_validation", !monitor.verify_tls);
        json.field("match_pattern", literal_pattern(monitor.keyword))
            .field("follow_redirects", monitor.follow_redirects);
    }
    out.fields = TRY(parse_yaml_document(json.end_object().text()));
    return out;
}

/// Is called more often than the monitor's interval, so that it can confirm a failure early.
class MonitorCheck final : public Check {
  public:
    MonitorCheck(const Clock& clock,
                 Monitor monitor,
                 ScheduledCheck inner,
                 std::shared_ptr<MonitorRunner::Latest> latest)
        : clock_(clock), monitor_(std::move(monitor)), inner_(std::move(inner)), latest_(std::move(latest)) {}

    Status run(Measurements& /*out*/) override {
        const int64_t began_ns = clock_.monotonic_ns();
        const int64_t began_ms = began_ns / 1'000'000;
        if (failures_ != 1 && began_ms < due_ms_) return {};
        due_ms_ = began_ms + monitor_.interval_ms - inner_.period_ms / 2;
        fleet::CheckResult result{.monitor = monitor_.id, .revision = monitor_.revision};
        const bool has_verdict = check_once(result);
        result.duration_us = (clock_.monotonic_ns() - began_ns) / 1'000;
        failures_ = has_verdict && !result.error.empty() ? failures_ + 1 : 0;
        if (failures_ != 1) up_ = has_verdict ? std::optional(failures_ == 0) : std::nullopt;
        result.up = up_;
        const std::lock_guard lock(latest_->mutex);
        latest_->result = std::move(result);
        latest_->at_ms = clock_.monotonic_ms();
        return {};
    }

  private:
    /// False if this location cannot run the check.
    bool check_once(fleet::CheckResult& result) const {
        Measurements found;
        const Status ran = inner_.check->run(found);
        std::string error = !ran.ok() ? ran.error().message : found.back().error;
        if (ran.ok() && monitor_.type == Monitor::Type::certificate) {
            const auto days = static_cast<int64_t>(found.back().value);
            result.certificate_days = days;
            if (days < monitor_.certificate_days)
                error =
                    days < 0 ? "the certificate has expired" : fmt::format("the certificate expires in {} days", days);
        }
        if (error.ends_with("match_pattern"))
            error = fmt::format("the response does not contain \"{}\"", monitor_.keyword);
        result.error = fleet::shortened(error, fleet::MESSAGE_BYTES_MAX);
        return ran.ok() || monitor_.type != Monitor::Type::ping;
    }

    const Clock& clock_;
    const Monitor monitor_;
    const ScheduledCheck inner_;
    const std::shared_ptr<MonitorRunner::Latest> latest_;
    int64_t due_ms_ = 0;  // monotonic
    uint64_t failures_ = 0;
    std::optional<bool> up_;
};

Result<ScheduledCheck> make_monitor_check(Clock& clock,
                                          const Monitor& monitor,
                                          const std::shared_ptr<MonitorRunner::Latest>& latest) {
    CheckInstance instance = TRY(instance_of(monitor));
    // The longest period that divides the interval.
    instance.period_ms =
        monitor.interval_ms / ((monitor.interval_ms + MonitorRunner::CONFIRM_MS - 1) / MonitorRunner::CONFIRM_MS);
    std::vector<std::string> ignored;
    ScheduledCheck inner = TRY(make_check(instance, {.clock = clock}, ignored));
    return ScheduledCheck{"monitor", monitor.name, instance.period_ms,
                          std::make_unique<MonitorCheck>(clock, monitor, std::move(inner), latest)};
}

}  // namespace

MonitorRunner::~MonitorRunner() {
    const int64_t deadline_ms = clock_.monotonic_ms() + MONITOR_STOP_MS;
    for (auto& [id, running] : running_)
        running.runner->abandon(std::max<int64_t>(deadline_ms - clock_.monotonic_ms(), 0));
}

MonitorRunner::Running MonitorRunner::start(const Monitor& monitor) {
    Running out{.revision = monitor.revision, .latest = std::make_shared<Latest>()};
    std::vector<ScheduledCheck> checks;
    if (Result<ScheduledCheck> check = make_monitor_check(clock_, monitor, out.latest); check.ok()) {
        checks.push_back(*std::move(check));
    } else {
        out.latest->result = {.monitor = monitor.id, .revision = monitor.revision, .error = check.error().message};
        out.latest->at_ms = INT64_MAX;  // it stays current
    }
    out.runner = std::make_unique<CheckRunner>(clock_, std::move(checks), nullptr);
    out.runner->start();
    return out;
}

void MonitorRunner::assign(const std::vector<Monitor>& monitors) {
    const std::lock_guard lock(mutex_);
    std::map<std::string, Running> before = std::exchange(running_, {});
    for (const Monitor& monitor : monitors) {
        if (monitor.type == Monitor::Type::heartbeat || running_.contains(monitor.id)) continue;
        const auto known = before.find(monitor.id);
        if (known != before.end() && known->second.revision == monitor.revision)
            running_.insert(before.extract(known));
        else
            running_.emplace(monitor.id, start(monitor));
    }
    for (auto& [id, running] : before)
        running.runner->abandon(0);
}

std::vector<fleet::CheckResult> MonitorRunner::results() const {
    std::vector<fleet::CheckResult> out;
    const std::lock_guard lock(mutex_);
    for (const auto& [id, running] : running_) {
        Latest& latest = *running.latest;
        const std::lock_guard result_lock(latest.mutex);
        if (!latest.result) continue;
        out.push_back(*latest.result);
        out.back().age_ms = std::max<int64_t>(clock_.monotonic_ms() - latest.at_ms, 0);
    }
    return out;
}

}  // namespace belfry::ingest::agent
