#include "app/app.h"

#include "api/query_warnings.h"
#include "api/request_fields.h"
#include "app/agent_mode.h"
#include "app/components/all.h"
#include "app/components/cluster.h"
#include "app/components/known_time.h"
#include "app/components/retention.h"
#include "app/greeting.h"
#include "app/host_name.h"
#include "app/memory.h"
#include "app/stored_retention.h"
#include "app/support/diagnostics.h"
#include "base/corruption.h"
#include "base/log.h"
#include "base/number.h"
#include "base/version.h"
#include "cluster/copy/damage.h"
#include "cluster/membership/node_file.h"
#include "cluster/replicated_log.h"
#include "cluster/shared_settings.h"
#include "cluster/startup.h"
#include "config/report.h"
#include "consumer/topic_consumer.h"

#include <csignal>

namespace belfry::app {
namespace {

constexpr int64_t REPLAY_LOOK_MS = 100;    // between two checks whether a replay has failed or is to be stopped
constexpr int64_t LEAD_PAUSE_MS = 500;     // after an error at the beginning of a leadership
constexpr int64_t LONG_REPLAY_MS = 1'000;  // worth a line in the log
const std::string PART = "log";            // of `readiness`
constexpr const char* READING = "replaying the write-ahead log";

std::vector<api::ConfigRow> config_rows(const config::Loaded& loaded) {
    std::vector<api::ConfigRow> out;
    for (const config::Difference& d : config::differences(loaded))
        out.push_back({.key = d.key, .value = d.value, .default_value = d.default_value, .source = d.source});
    // Even at its default value, this key overrides the retention that is saved in the UI.
    for (const auto& [key, source] : loaded.sources) {
        if (key != "server.retention" || std::ranges::count(out, key, &api::ConfigRow::key) > 0) continue;
        const std::string value = format_duration_ms(loaded.config.server.retention_ms);
        out.push_back({.key = key, .value = value, .default_value = value, .source = source});
    }
    return out;
}

}  // namespace

bool stop_is_pending() {
    sigset_t pending;
    sigemptyset(&pending);
    ::sigpending(&pending);
    return sigismember(&pending, SIGINT) == 1 || sigismember(&pending, SIGTERM) == 1;
}

/// What the components share, and the thread that starts them.
struct App::Running {
    Running(const config::Loaded& l, Clock& machine, DataDir d, std::optional<cluster::ClusterNode> c)
        : loaded(l),
          data(std::move(d)),
          cluster(std::move(c)),
          clock(machine, read_known_time(real_file_system(), data), kernel_clock_synchronised),
          receivers(clock),
          server{.version = std::string(VERSION),
                 .node = cluster ? cluster->file.name : host_name(loaded.config),
                 .address = loaded.config.server.listen,
                 .start_ms = clock.now_ms(),
                 .config = config_rows(loaded)} {}

    /// Makes the log of a data directory that has stores alone, as a restored backup: it begins behind what they have. The
    /// first node of a cluster needs one, for its log cannot pass over anything.
    [[nodiscard]] static Status begin_log(config::Loaded loaded, Clock& clock, DataDir data);

    [[nodiscard]] Status open();
    void replay();
    /// False: the server was stopped before the consumer had caught up.
    [[nodiscard]] bool replay(consumer::TopicConsumer& consumer);
    /// What was committed before the election is in the stores; false: this node does not lead any more.
    [[nodiscard]] bool catch_up(uint64_t elected);
    /// In a cluster: makes what only the leader runs whenever this node is elected, and ends it afterwards.
    void follow_elections();
    void stop();

    const config::Loaded loaded;
    const DataDir data;
    const std::optional<cluster::ClusterNode> cluster;
    SettledClock clock;
    http::Readiness readiness;
    http::Router router;
    ingest::Receivers receivers;
    api::ServerFacts server;
    cluster::Leadership leadership;
    Shared shared{.config = loaded.config,
                  .data = data,
                  .files = real_file_system(),
                  .clock = clock,
                  .readiness = readiness,
                  .receivers = receivers,
                  .server = server,
                  .leadership = leadership,
                  .cluster = cluster ? &*cluster : nullptr,
                  .config_file = loaded.file};
    ComponentList components;
    FrontDoorComponent* front_door = nullptr;
    std::atomic<bool> stopping{false};
    std::thread replaying;
};

Status App::Running::begin_log(config::Loaded loaded, Clock& clock, DataDir data) {
    loaded.config.cluster = {};
    loaded.config.server.listen = "127.0.0.1:0";  // nothing is opened that others could reach
    Running alone(loaded, clock, std::move(data), std::nullopt);
    TRY(open_all(alone.components, alone.shared, alone.router, alone.clock));
    alone.stop();
    return {};
}

Result<std::unique_ptr<App>> App::start(const config::Loaded& configured, Clock& clock) {
    config::Loaded loaded = configured;
    const auto hold = [&] { return DataDir::hold(real_file_system(), loaded.config.server.data_dir); };
    std::optional<DataDir> data = TRY(hold());
    TRY(settle_retention(loaded, real_file_system(), *data));
    config::Loaded in_effect = loaded;
    TRY(settle_agent_mode(in_effect.config, real_file_system(), *data));
    const Status prepared =
        Diagnostics(real_file_system(), *data).begin_run(startup_json(clock.now_ms(), config_rows(loaded)));
    if (!prepared.ok()) log_warn("app", "cannot save diagnostics", {{"error", prepared.error().message}});
    const cluster::ClusterConfig& wanted = loaded.config.cluster;
    TRY(cluster::restore_lost_node_file(real_file_system(), *data));
    const bool is_member = real_file_system().exists(data->node_file());
    const bool founds = !wanted.secret_file.empty() && (wanted.join.empty() || !is_member);
    if (founds && real_file_system().exists(data->catalog()) && !real_file_system().exists(data->wal())) {
        data.reset();
        TRY(Running::begin_log(in_effect, clock, TRY(hold()))
                .context("create the write-ahead log for the restored stores"));
        data.emplace(TRY(hold()));
    }
    std::optional<cluster::ClusterNode> cluster = TRY(cluster::ClusterStart({.files = real_file_system(),
                                                                             .clock = clock,
                                                                             .config = loaded.config,
                                                                             .data = *data,
                                                                             .host_name = host_name(loaded.config),
                                                                             .stopped = stop_is_pending})
                                                          .prepare());
    forget_corruption_below(data->path());  // a repair may have replaced the files
    if (const Status saved = HostName::of(loaded.config).save(real_file_system()); !saved.ok())
        log_warn("app", "cannot save the host name", {{"error", saved.error().message}});
    if (cluster) TRY(cluster::use_agreed_settings(in_effect, cluster->file.settings));
    in_effect = fit_to_memory(std::move(in_effect), memory_limit_bytes());
    limit_allocator_retention(in_effect.config);
    shed_load_below(memory_limit_bytes());
    share_live_retention(in_effect.config);
    std::unique_ptr<App> app(new App);
    app->running_ = std::make_unique<Running>(std::move(in_effect), clock, *std::move(data), std::move(cluster));
    const Status opened = app->running_->open();
    if (!opened.ok() && opened.error().code == Code::damaged && app->running_->cluster) {
        const auto damaged = cluster::damaged_parts({.reported = corruption_below(app->running_->data.path())});
        TRY(cluster::request_resync(node_context(app->running_->shared), cluster::includes_topics(damaged)));
    }
    TRY(Status(opened));
    return app;
}

Status App::Running::open() {
    readiness.hold(PART, READING);
    front_door = TRY(open_all(components, shared, router, clock));
    components.add_routes(router);
    api::add_query_warnings(router);
    api::check_request_fields(router);
    if (!leadership.alone()) components.follow();  // it was opened for its routes, and so that mistakes show at once
    Status listens;
    components.for_each([&](Component& component) {
        if (listens.ok()) listens = component.listen();
    });
    TRY(std::move(listens));
    replaying = std::thread([this] { replay(); });
    return {};
}

bool App::Running::replay(consumer::TopicConsumer& consumer) {
    while (!consumer.catch_up(REPLAY_LOOK_MS)) {
        if (stopping) return false;
        // while a stage fails and is retried, /-/ready answers with its error
        std::string why(READING);
        for (const consumer::StageStatus& stage : consumer.status())
            if (stage.state == consumer::StageState::retrying)
                why = fmt::format("{} failed and is retrying: {}", stage.name, stage.error);
        readiness.hold(PART, why);
    }
    return true;
}

void App::Running::replay() {
    const int64_t start_ms = clock.monotonic_ms();
    bool replayed = true;
    components.for_each([&](Component& component) {
        for (const TopicReader& reader : component.readers())
            replayed = replayed && (!reader.answers_wait || replay(reader.consumer));
    });
    if (!replayed) return;
    components.start(leadership.alone(), stopping);
    if (stopping) return;
    const int64_t took_ms = clock.monotonic_ms() - start_ms;
    (took_ms >= LONG_REPLAY_MS ? log_info : log_debug)("app", "ready", {{"replay_ms", took_ms}});
    readiness.release(PART);
    components.for_each([&](Component& component) {
        if (!stopping) component.ready();
    });
    release_start_code();
    if (!leadership.alone()) follow_elections();
}

void App::Running::follow_elections() {
    uint64_t term = 0;
    while (!stopping) {
        const uint64_t elected = leadership.wait_for_other(term, stopping);
        if (term != 0) {
            // At a stop this node still leads: what its components have yet to write is taken, as long as others are there.
            if (elected != term) leadership.end();
            components.follow();
        }
        term = 0;
        if (stopping || elected == 0) continue;
        const int64_t start_ms = clock.monotonic_ms();
        if (!catch_up(elected)) continue;  // another election was faster
        leadership.begin(elected);
        if (Status leads = components.lead(); leads.ok()) {
            term = elected;
            log_info("app", "this node is now the leader",
                     {{"term", term}, {"took_ms", clock.monotonic_ms() - start_ms}});
        } else {
            leadership.end();
            log_error("app", "elected leader, but cannot take over yet; retrying", {{"error", leads.error().message}});
            std::this_thread::sleep_for(std::chrono::milliseconds(LEAD_PAUSE_MS));
        }
    }
}

bool App::Running::catch_up(uint64_t elected) {
    bool done = true;
    components.for_each([&](Component& component) {
        for (const TopicReader& reader : component.readers())
            while (done && !reader.consumer.catch_up(REPLAY_LOOK_MS))
                done = !stopping && leadership.elected() == elected;
    });
    return done;
}

void App::Running::stop() {
    stopping = true;
    if (cluster) cluster->parts->stopping = true;
    leadership.wake();
    if (replaying.joinable()) replaying.join();
    components.stop();
}

App::~App() {
    if (running_) running_->stop();
}

void App::stop() {
    running_->stop();
}

bool App::is_ready() const {
    return running_->readiness.reasons().empty();
}

Status App::reload() {
    return running_->components.reload();
}

std::vector<std::string> App::greeting() const {
    const Running& r = *running_;
    Greeting greeting{.version = std::string(VERSION),
                      .address = r.server.address,
                      .data = r.data.path(),
                      .url = r.front_door->local_url() + "/",
                      .link = r.front_door->login_link()};
    if (greeting.link.find('#') != std::string::npos)
        greeting.link_validity = fmt::format("single use, valid for {}; `belfry open` prints a new link",
                                             format_duration_ms(r.loaded.config.catalog.login_token_ms));
    else if (!r.front_door->is_authentication_off())
        greeting.link_validity = "`belfry open` prints a login link";
    r.components.for_each([&](const Component& component) {
        for (std::string& port : component.not_open())
            greeting.not_open.push_back(std::move(port));
    });
    return to_lines(greeting);
}

}  // namespace belfry::app
