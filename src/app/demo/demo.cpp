#include "app/demo/demo.h"

#include "app/demo/definitions.h"
#include "app/demo/shop_logs.h"
#include "app/demo/shop_traces.h"
#include "app/demo/shop_trends.h"
#include "base/json.h"
#include "base/log.h"
#include "model/entity.h"

namespace belfry::app {
namespace {

constexpr const char* SETTING = "demo";
constexpr const char* LOG_ENVIRONMENT_LABEL = "deployment_environment_name";
constexpr int64_t BODIES_MS = 10 * 60'000;  // older payments have no bodies, for each is a write of its own
constexpr int64_t FILL_STEPS = 12;          // steps of one batch: two minutes, about 20,000 samples

std::string setting_json(int64_t since_ms, bool filled) {
    JsonWriter json;
    json.begin_object().field("since_ms", since_ms).field("filled", filled).end_object();
    return json.take();
}

/// Users' data can have the label demo="true" too, so only the reserved environment identifies the demo's.
Result<model::Matchers> of_demo(const char* environment_label) {
    using model::Matcher;
    model::Matchers out;
    out.push_back(TRY(Matcher::make(Matcher::Op::equal, "demo", "true")));
    out.push_back(TRY(Matcher::make(Matcher::Op::equal, environment_label, std::string(model::DEMO_ENVIRONMENT))));
    return out;
}

/// The first step at or after `time_ms`.
int64_t step_at(int64_t time_ms) {
    return (time_ms + Fleet::STEP_MS - 1) / Fleet::STEP_MS * Fleet::STEP_MS;
}

}  // namespace

struct Demo::Run {
    Run(int64_t since, const Parts& parts)
        : since_ms(since), fleet(since), traces(since), logs(since), trends(parts.write) {}
    const int64_t since_ms;
    const Fleet fleet;
    const ShopTraces traces;
    const ShopLogs logs;
    ShopTrends trends;    // of the thread
    bool filled = false;  // of the thread
    bool stopping = false;
    std::condition_variable wake;
    std::thread thread;
};

Demo::Demo(Parts parts) : parts_(std::move(parts)) {}

Demo::~Demo() {
    stop();
}

bool Demo::is_on(const catalog::Catalog& catalog) {
    return catalog.snapshot()->settings.contains(SETTING);
}

void Demo::resume() {
    const std::lock_guard control(control_mutex_);
    const auto snapshot = parts_.catalog.snapshot();
    const auto found = snapshot->settings.find(SETTING);
    if (found == snapshot->settings.end()) return;
    auto json = JsonView::parse(found->second);
    const int64_t since_ms = json.ok() ? json->int_or("since_ms", 0) : 0;
    if (since_ms <= 0) {
        log_error("app", "cannot read the demo setting", {{"value", found->second}});
        return;
    }
    launch(since_ms, json->bool_or("filled", false));
    if (!parts_.define) return;
    if (Status defined = parts_.define("demo"); !defined.ok())
        log_warn("app", "some demo definitions are missing", {{"error", defined.error().message}});
}

void Demo::stop() {
    const std::lock_guard control(control_mutex_);
    static_cast<void>(halt());
}

api::DemoState Demo::state() const {
    const std::lock_guard lock(mutex_);
    if (run_ == nullptr) return {};
    return {.running = true, .series = run_->fleet.series().size(), .since_ms = run_->since_ms};
}

Status Demo::start(std::string_view by) {
    const std::lock_guard control(control_mutex_);
    if (state().running) return {};
    const int64_t since_ms = parts_.clock.now_ms() / Fleet::STEP_MS * Fleet::STEP_MS;
    {
        Run first(since_ms, parts_);
        if (auto written = write(first, since_ms, since_ms + 1, Metadata::yes); !written.ok()) {
            // some may have been stored
            if (auto erased = erase(); !erased.ok())
                log_warn("app", "cannot remove demo samples", {{"error", erased.error().message}});
            return std::move(written).context("write the initial demo samples");
        }
    }
    auto noted = parts_.changes.make(catalog::Setting{.name = SETTING, .json = setting_json(since_ms, false)}, by);
    if (!noted.ok()) return noted;
    launch(since_ms, false);
    return parts_.define ? parts_.define(by) : Status();
}

Status Demo::remove(std::string_view by) {
    const std::lock_guard control(control_mutex_);
    const std::shared_ptr<Run> run = halt();
    // Definitions that write samples go first. After an error the demo runs on, so that it can be removed again.
    Status removed = parts_.undefine ? parts_.undefine(by) : Status();
    if (removed.ok()) removed = erase();
    if (!removed.ok()) {
        if (run != nullptr) launch(run->since_ms, run->filled);
        if (run != nullptr && parts_.define) (void)parts_.define(by);
        return std::move(removed).context("remove the demo's samples");
    }
    if (parts_.tidy) TRY(parts_.tidy(by));
    if (!parts_.catalog.snapshot()->settings.contains(SETTING)) return {};
    return parts_.changes.make(catalog::RemoveSetting{SETTING}, by);
}

std::optional<std::string> Demo::exposition(std::string_view exporter) const {
    return state().running ? demo_exposition(exporter, parts_.clock.now_ms()) : std::nullopt;
}

Status Demo::erase() {
    if (parts_.erase_spans) TRY(parts_.erase_spans());
    TRY(erase_lines());
    // The service graph has the environments of both ends, and log metrics have the labels of their streams.
    for (const char* label : {"environment", "client_environment", "server_environment", LOG_ENVIRONMENT_LABEL})
        TRY(parts_.erase(TRY(of_demo(label))));
    return {};
}

Status Demo::erase_lines() {
    return parts_.erase_lines ? parts_.erase_lines(TRY(of_demo(LOG_ENVIRONMENT_LABEL))) : Status();
}

void Demo::launch(int64_t since_ms, bool filled) {
    auto run = std::make_shared<Run>(since_ms, parts_);
    run->filled = filled;
    run->thread = std::thread([this, run] { feed(*run); });
    const std::lock_guard lock(mutex_);
    run_ = std::move(run);
}

std::shared_ptr<Demo::Run> Demo::halt() {
    std::shared_ptr<Run> run;
    {
        const std::lock_guard lock(mutex_);
        run = std::move(run_);
        run_ = nullptr;
        if (run == nullptr) return nullptr;
        run->stopping = true;
    }
    run->wake.notify_all();
    run->thread.join();
    return run;
}

bool Demo::wait(Run& run, int64_t ms) {
    std::unique_lock lock(mutex_);
    run.wake.wait_for(lock, std::chrono::milliseconds(ms), [&] { return run.stopping; });
    return !run.stopping;
}

void Demo::feed(Run& run) {
    if (!run.filled) {
        if (!fill_history(run)) return;
        run.filled = true;
    }
    int64_t next_ms = step_at(parts_.clock.now_ms());
    LogLimiter limiter;
    while (wait(run, std::clamp<int64_t>(next_ms - parts_.clock.now_ms(), 0, Fleet::STEP_MS))) {
        const int64_t now_ms = parts_.clock.now_ms();
        if (now_ms < next_ms) continue;
        if (auto written = write(run, next_ms, next_ms + 1, Metadata::no); !written.ok()) {
            uint64_t held_back = 0;
            if (limiter.allow(&held_back))
                log_warn("app", "cannot write demo samples", {{"error", written.error().message}});
        }
        // steps that were missed while the machine was suspended are left out
        next_ms = std::max(next_ms + Fleet::STEP_MS, step_at(now_ms));
    }
}

bool Demo::fill_history(Run& run) {
    // unlike samples and spans, lines that are written again stand there twice
    if (Status gone = erase_lines(); !gone.ok())
        log_warn("app", "some demo log lines may be duplicated", {{"error", gone.error().message}});
    const int64_t span_ms = FILL_STEPS * Fleet::STEP_MS;
    // up to now: an earlier start may have been interrupted
    for (int64_t from_ms = step_at(run.since_ms - Fleet::HISTORY_MS); from_ms < parts_.clock.now_ms();
         from_ms += span_ms) {
        while (true) {
            if (!wait(run, 0)) return false;
            auto written = write(run, from_ms, std::min(from_ms + span_ms, parts_.clock.now_ms() + 1), Metadata::no);
            if (written.ok()) break;
            const bool again = written.error().code == Code::exhausted || may_pass(written.error().code);
            log_warn("app", again ? "demo backfill failed; will retry" : "demo backfill is incomplete",
                     {{"error", written.error().message}});
            if (!again) break;
            if (!wait(run, RETRY_MS)) return false;
        }
    }
    auto noted =
        parts_.changes.make(catalog::Setting{.name = SETTING, .json = setting_json(run.since_ms, true)}, "demo");
    if (!noted.ok())
        log_warn("app", "demo backfill will run again after a restart", {{"error", noted.error().message}});
    log_info("app", "demo backfill is complete", {{"series", run.fleet.series().size()}, {"ms", Fleet::HISTORY_MS}});
    return true;
}

Status Demo::write(Run& run, int64_t from_ms, int64_t to_ms, Metadata metadata) {
    const std::string spans =
        parts_.write_spans ? TRY(write_traces(run, from_ms, to_ms, metadata == Metadata::no)) : std::string();
    ingest::WireBatch batch;
    batch.decoder = &ingest::canonical_label_decoder();
    for (const Fleet::Series& series : run.fleet.series()) {
        bool added = false;
        for (int64_t time_ms = step_at(from_ms); time_ms < to_ms; time_ms += Fleet::STEP_MS) {
            const auto value = run.fleet.value(series, time_ms);
            if (!value) break;
            if (!added) batch.add_series(series.labels.bytes());
            added = true;
            batch.add_sample(time_ms, *value);
        }
    }
    if (metadata == Metadata::yes) batch.metadata = run.fleet.metadata();
    const auto outcome = TRY(parts_.write(batch));
    if (outcome.rejected_samples > 0)
        return make_error(Code::exhausted, "{} of {} samples rejected: {}", outcome.rejected_samples,
                          batch.samples.size(), outcome.first_message);
    // last: after an error all of it is written again
    return write_lines(run, from_ms, to_ms, spans);
}

Status Demo::write_lines(const Run& run, int64_t from_ms, int64_t to_ms, std::string_view spans) {
    if (parts_.lines == nullptr) return {};
    ingest::LineBuilder lines = parts_.lines->begin(model::DEFAULT_TENANT);
    run.logs.add(from_ms, to_ms, spans, lines);
    TRY(parts_.lines->write(std::move(lines)));
    return {};
}

Result<std::string> Demo::write_traces(Run& run, int64_t from_ms, int64_t to_ms, bool counting) {
    std::vector<std::pair<int64_t, std::string>> steps;
    std::string spans;  // messages of one type one after the other are one message with the fields of all
    std::vector<model::Blob> bodies;
    for (int64_t time_ms = step_at(from_ms); time_ms < to_ms; time_ms += Fleet::STEP_MS) {
        const bool has_bodies = parts_.write_blob && time_ms > parts_.clock.now_ms() - BODIES_MS;
        const int64_t begin_ms = time_ms - Fleet::STEP_MS;
        spans +=
            steps.emplace_back(time_ms, run.traces.between(begin_ms, time_ms, has_bodies ? &bodies : nullptr)).second;
    }
    TRY(parts_.write_spans(spans));
    for (model::Blob& body : bodies)
        TRY(parts_.write_blob(std::move(body)));
    for (const auto& [time_ms, step] : steps)
        if (counting) run.trends.count(step, time_ms);
    return spans;
}

}  // namespace belfry::app
