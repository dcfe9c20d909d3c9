#include "alarm/desk/causes.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::alarm;

namespace {

constexpr int64_t ONE_MINUTE = 60'000;

/// One host, db-1 at 192.0.2.7, an hour after the server's start.
struct Fleet {
    Fleet() {
        for (const ReadyMade& entry : ready_made()) {
            auto& definition = definitions[entry.key] =
                std::make_shared<catalog::AlarmDefinition>(to_definition(entry));
            definition->id = entry.key;
            evidence.definitions.push_back(definition);
        }
        clock.advance_ms(60 * ONE_MINUTE);
        evidence.agents = {{"db-1", "192.0.2.7"}};
        host = add("host_down", {{"instance", "db-1"}});
        report();
    }
    std::shared_ptr<model::Alarm> add(const std::string& key, model::Dimensions labels) {
        auto alarm = std::make_shared<model::Alarm>(
            model::Alarm{.definition_id = key, .labels = std::move(labels), .state = model::AlarmState::ok});
        evidence.alarms.push_back(alarm);
        return alarm;
    }
    void set(model::Alarm& alarm, model::AlarmState state) const {
        alarm.state = state;
        alarm.state_updated_ms = clock.now_ms();
        if (state == model::AlarmState::alarm) alarm.started_ms = clock.now_ms();
    }
    void report() { evidence.last_sample_ms = {{{"db-1", clock.now_ms()}}}; }
    int64_t wait(int64_t minutes) {
        clock.advance_ms(minutes * ONE_MINUTE);
        return clock.now_ms();
    }
    Review review(std::string_view key, const model::Labels& labels, int64_t since_ms, bool was_firing = false) {
        clock.advance_ms(2'000);
        return causes.review(
            {*definitions.at(key), labels.view(), {}, was_firing, key != "host_down" && !was_firing, since_ms});
    }
    Review target(std::string_view instance, int64_t since_ms) {
        return review("scrape_target_down", {{"instance", instance}}, since_ms);
    }

    ManualClock clock{1'700'000'000'000};
    std::map<std::string_view, std::shared_ptr<catalog::AlarmDefinition>> definitions;
    TenantEvidence evidence;
    std::shared_ptr<model::Alarm> host;
    Causes causes{clock, [this](const std::string&) { return evidence; }};
};

}  // namespace

TEST_CASE("a target's host is found in addresses and URLs") {
    for (const char* target : {"db-1", "DB-1:9100", "https://db-1/a:b", "http://db-1:80?x=1"})
        CHECK(host_of_target(target) == "db-1");
    CHECK(host_of_target("[2001:db8::1]:9100") == "2001:db8::1");
    CHECK(host_of_target("2001:db8::1") == "2001:db8::1");
}

TEST_CASE("a failing target waits for its host's next sample") {
    Fleet fleet;
    const int64_t since_ms = fleet.wait(1);
    for (const char* instance : {"db-1:9187", "192.0.2.7:9187", "db-1.example.org:9187"})
        CHECK(fleet.target(instance, since_ms) == Review::hold);
    CHECK(fleet.target("db-2:9187", since_ms) == Review::proceed);
    SUBCASE("the host reports") {
        fleet.report();
    }
    SUBCASE("the host's alarm never fires") {
        fleet.wait(5);
    }
    SUBCASE("the samples cannot be read") {
        fleet.evidence.last_sample_ms.reset();
    }
    SUBCASE("the host's alarm notifies nobody") {
        fleet.definitions["host_down"]->actions_enabled = false;
    }
    SUBCASE("the target has a receiver of its own") {
        fleet.definitions["scrape_target_down"]->alarm_actions = {"dba"};
    }
    SUBCASE("another agent has the same address") {
        fleet.evidence.agents.push_back({"db-2", "192.0.2.7"});
    }
    CHECK(fleet.target("192.0.2.7:9187", since_ms) == Review::proceed);
}

TEST_CASE("a dead host covers what failed with it, until shortly after its return") {
    Fleet fleet;
    const int64_t since_ms = fleet.wait(1);
    fleet.wait(3);
    fleet.set(*fleet.host, model::AlarmState::alarm);
    const int64_t later_ms = fleet.wait(60);
    fleet.wait(5);
    CHECK(fleet.target("db-1:9187", since_ms) == Review::hold);
    CHECK(fleet.target("db-1:9121", later_ms) == Review::proceed);
    fleet.report();
    fleet.set(*fleet.host, model::AlarmState::ok);
    CHECK(fleet.target("db-1:9187", since_ms) == Review::hold);
    fleet.wait(3);
    CHECK(fleet.target("db-1:9187", since_ms) == Review::proceed);
}

TEST_CASE("an alarm that is routed to another receiver than its cause is not covered") {
    Fleet fleet;
    fleet.evidence.has_receivers_of = [](const model::Alarm&, const model::Alarm& effect) {
        return effect.labels != model::Dimensions{{"instance", "db-1:9187"}};
    };
    const int64_t since_ms = fleet.wait(1);
    fleet.set(*fleet.host, model::AlarmState::alarm);
    CHECK(fleet.target("db-1:9100", since_ms) == Review::hold);
    CHECK(fleet.target("db-1:9187", since_ms) == Review::proceed);
}

TEST_CASE("a full disk covers its own forecast only, and does not resolve while its host is silent") {
    Fleet fleet;
    const model::Labels var{{"instance", "db-1"}, {"mountpoint", "/var"}};
    fleet.set(*fleet.add("host_disk_space", {{"instance", "db-1"}, {"mountpoint", "/var"}}), model::AlarmState::alarm);
    const int64_t since_ms = fleet.wait(1);
    CHECK(fleet.review("host_disk_forecast", var, since_ms) == Review::hold);
    CHECK(fleet.review("host_disk_forecast", {{"instance", "db-1"}, {"mountpoint", "/"}}, since_ms) == Review::proceed);
    CHECK(fleet.review("host_disk_space", var, since_ms, true) == Review::hold);
    fleet.report();  // the disk was unmounted
    CHECK(fleet.review("host_disk_space", var, since_ms, true) == Review::proceed);
}

TEST_CASE("a host is not down while its agent runs, its data is rejected, or after it was retired") {
    Fleet fleet;
    const auto host_down = [&] { return fleet.review("host_down", {{"instance", "db-1"}}, fleet.clock.now_ms()); };
    CHECK(host_down() == Review::hold);
    fleet.evidence.agents.front().is_silent = true;
    CHECK(host_down() == Review::proceed);
    fleet.evidence.agents.clear();
    fleet.evidence.rejected_series = R"(node_load1{instance="db-10"})";
    CHECK(host_down() == Review::proceed);
    fleet.evidence.rejected_series = R"(node_load1{instance="db-1"})";
    CHECK(host_down() == Review::hold);
    fleet.causes.retire("other", "db-1");
    CHECK(host_down() == Review::hold);
    fleet.causes.retire("default", "db-1");
    CHECK(host_down() == Review::remove);
}

TEST_CASE("a silent host is reported as down if no other alarm reports it") {
    Fleet fleet;
    SUBCASE("its agent runs") {}
    SUBCASE("some writes are rejected") {
        fleet.evidence.agents.clear();
        fleet.evidence.rejects_writes = true;
    }
    const int64_t since_ms = fleet.wait(2);
    CHECK(fleet.review("host_down", {{"instance", "db-1:9100"}}, since_ms) == Review::hold);
    fleet.wait(5);
    CHECK(fleet.review("host_down", {{"instance", "db-1:9100"}}, since_ms) == Review::proceed);
}

TEST_CASE("a full disk that Belfry does not use covers none of its faults") {
    Fleet fleet;
    fleet.set(*fleet.add("host_disk_space", {{"instance", "db-1"}, {"mountpoint", "/boot"}}), model::AlarmState::alarm);
    CHECK(fleet.review("belfry_stopped", {{"host", "db-1"}}, fleet.wait(1)) == Review::proceed);
    fleet.add("belfry_disk", {{"host", "db-1"}});
    CHECK(fleet.review("belfry_stopped", {{"host", "db-1"}}, fleet.wait(1)) == Review::hold);
}

TEST_CASE("a device with several mount points has one alarm") {
    Fleet fleet;
    const auto root =
        fleet.add("host_disk_space", {{"device", "/dev/sda1"}, {"instance", "db-1"}, {"mountpoint", "/"}});
    const int64_t since_ms = fleet.wait(1);
    const auto mount = [&](std::string_view device, std::string_view path) {
        return fleet.review("host_disk_space", {{"device", device}, {"instance", "db-1"}, {"mountpoint", path}},
                            since_ms);
    };
    CHECK(mount("/dev/sda1", "/") == Review::proceed);
    CHECK(mount("/dev/sdb1", "/data") == Review::proceed);
    CHECK(mount("/dev/sda1", "/home") == Review::hold);
    fleet.wait(5);
    CHECK(mount("/dev/sda1", "/home") == Review::proceed);  // the other one has not fired
    fleet.set(*root, model::AlarmState::alarm);
    CHECK(mount("/dev/sda1", "/home") == Review::hold);
}

TEST_CASE("a service's alarm is covered by the failing service that it calls, and names it") {
    Fleet fleet;
    const auto production = [](const char* name) { return ServiceKey{name, "", "production"}; };
    std::map<ServiceKey, TenantEvidence::Service> services = {
        {production("web"), {.callees = {production("cart")}, .has_failed_calls = true}},
        {production("cart"),
         {.callers = {production("web")}, .callees = {production("stock")}, .has_failed_calls = true}},
        {production("stock"), {.callers = {production("cart")}}}};
    fleet.evidence.services = [&] { return services; };
    const auto stock = fleet.add("service_errors", {{"environment", "production"}, {"service", "stock"}});
    stock->id = "root";
    const int64_t since_ms = fleet.wait(1);
    fleet.wait(5);
    fleet.set(*stock, model::AlarmState::alarm);
    const auto cause_of = [&](std::string_view key, std::string_view service,
                              std::string_view environment = "production") {
        fleet.clock.advance_ms(2'000);
        const model::Labels labels{{"environment", environment}, {"service", service}};
        std::string id;
        const Review review =
            fleet.causes.review({*fleet.definitions.at(key), labels.view(), {}, false, true, since_ms, false, &id});
        CHECK((review == Review::hold) == !id.empty());
        return id;
    };
    CHECK(cause_of("service_errors", "cart") == "root");
    CHECK(cause_of("service_errors", "web") == "root");
    CHECK(cause_of("service_latency", "stock") == "root");
    CHECK(cause_of("service_errors", "cart", "staging").empty());
    CHECK(cause_of("service_errors", "mailer").empty());
    services[production("cart")].has_failed_calls = false;
    CHECK(cause_of("service_errors", "cart").empty());

    services[production("mailer")].hosts = {"db-1"};
    fleet.host->id = "host";
    fleet.set(*fleet.host, model::AlarmState::alarm);
    CHECK(cause_of("service_silent", "mailer") == "host");

    // The dead host ran a service of the same name, or only one of the replicas.
    services[ServiceKey{"search", "", "staging"}].hosts = {"db-1"};
    services[ServiceKey{"search", "blog", "production"}].hosts = {"db-1"};
    CHECK(cause_of("service_silent", "search", "staging") == "host");
    CHECK(cause_of("service_silent", "search").empty());
    services[production("mailer")].hosts.insert("db-2");
    CHECK(cause_of("service_silent", "mailer").empty());
}

TEST_CASE("a service's alarm waits only for a pending cause that would reach its receivers") {
    Fleet fleet;
    fleet.evidence.services = [] { return std::map<ServiceKey, TenantEvidence::Service>(); };
    fleet.add("service_errors", {{"service", "cart"}});
    const model::Labels cart{{"service", "cart"}};
    const int64_t since_ms = fleet.wait(1);
    CHECK(fleet.review("service_errors", cart, since_ms) == Review::proceed);
    CHECK(fleet.review("service_latency", cart, since_ms) == Review::hold);
    fleet.evidence.has_receivers_of = [](const model::Alarm&, const model::Alarm&) { return false; };
    CHECK(fleet.review("service_latency", cart, since_ms) == Review::proceed);
}

TEST_CASE("each side of a call has its own namespace and environment") {
    const model::Labels call{
        {"client", "web"}, {"client_environment", "staging"}, {"server", "cart"}, {"server_service_namespace", "shop"}};
    CHECK((service_key(call.view(), "client") == ServiceKey{"web", "", "staging"}));
    CHECK((service_key(call.view(), "server") == ServiceKey{"cart", "shop", ""}));
}

TEST_CASE("a fast burn and its service's error alarm cover each other") {
    Fleet fleet;
    const auto definition = std::make_shared<catalog::AlarmDefinition>();
    definition->id = "burn";
    definition->name = "SLO orders: fast burn";
    definition->expression = R"(requests{outcome="error"} > 0)";
    definition->labels = {{"environment", "production"}, {"service", "cart"}, {"slo", "orders"}};
    fleet.definitions["burn"] = definition;
    fleet.evidence.definitions.push_back(definition);
    bool has_same_receivers = true;
    fleet.evidence.notifies_receivers_of = [&](const model::Alarm&, const model::Alarm&) { return has_same_receivers; };
    const auto burn = fleet.add("burn", definition->labels);
    const auto errors = fleet.add("service_errors", {{"environment", "production"}, {"service", "cart"}});
    const model::Labels cart{{"environment", "production"}, {"service", "cart"}};
    const int64_t since_ms = fleet.wait(1);
    const auto burn_review = [&] { return fleet.review("burn", model::Labels(), since_ms); };
    CHECK(burn_review() == Review::proceed);
    SUBCASE("the burn is first") {
        fleet.set(*burn, model::AlarmState::alarm);
        CHECK(fleet.review("service_latency", cart, since_ms) == Review::proceed);
        CHECK(fleet.review("service_errors", cart, since_ms) == Review::hold);
        fleet.add("service_errors", {{"environment", "staging"}, {"service", "cart"}});
        const model::Labels staging{{"environment", "staging"}, {"service", "cart"}};
        CHECK(fleet.review("service_errors", staging, since_ms) == Review::proceed);
        has_same_receivers = false;
        CHECK(fleet.review("service_errors", cart, since_ms) == Review::proceed);
    }
    SUBCASE("the error alarm is first") {
        fleet.set(*errors, model::AlarmState::alarm);
        CHECK(burn_review() == Review::hold);
        fleet.set(*errors, model::AlarmState::ok);
        fleet.wait(25);
        CHECK(burn_review() == Review::hold);
        SUBCASE("another receiver") {
            has_same_receivers = false;
        }
        SUBCASE("the budget keeps burning") {
            fleet.wait(10);
        }
        CHECK(burn_review() == Review::proceed);
    }
}

TEST_CASE("a crash loop covers only the rollout and the targets of its workload") {
    Fleet fleet;
    KubernetesEvidence state{.has_state = true};
    state.pods[{"shop", "cart-1"}] = {"n1", "cart", false};
    fleet.evidence.kubernetes = [&] { return state; };
    const model::Labels cart = {{"namespace", "shop"}, {"workload", "cart"}};
    const model::Labels target = {{"instance", "10.0.0.9:80"}, {"namespace", "shop"}, {"pod", "cart-1"}};
    const int64_t since_ms = fleet.wait(1);
    CHECK(fleet.review("scrape_target_down", target, since_ms) == Review::hold);
    fleet.wait(7);
    CHECK(fleet.review("scrape_target_down", target, since_ms) == Review::proceed);
    fleet.set(*fleet.add("kube_crash_loop", {{"namespace", "shop"}, {"workload", "cart"}}), model::AlarmState::alarm);
    CHECK(fleet.review("scrape_target_down", target, since_ms) == Review::hold);
    CHECK(fleet.review("kube_rollout", cart, fleet.wait(30)) == Review::hold);
    CHECK(fleet.review("kube_rollout", {{"namespace", "test"}, {"workload", "cart"}}, since_ms) == Review::proceed);
    CHECK(fleet.review("kube_crash_loop", cart, since_ms, true) == Review::proceed);
    state.has_state = false;  // the API server is unreachable, which is no recovery
    CHECK(fleet.review("kube_crash_loop", cart, since_ms, true) == Review::hold);
}

TEST_CASE("built-in alarms cover the kube-prometheus alerts about the same failure") {
    Fleet fleet;
    KubernetesEvidence state{.has_state = true};
    state.pods[{"shop", "cart-1"}] = {"n1", "cart", false};
    state.pods[{"shop", "web-1"}] = {"n2", "web", false};
    state.nodes = {"n1", "n2"};
    state.unready_nodes = {"n2"};
    fleet.evidence.kubernetes = [&] { return state; };
    const auto fire = [&](const std::string& key, model::Dimensions labels) {
        const auto alarm = fleet.add(key, std::move(labels));
        alarm->id = key;
        fleet.set(*alarm, model::AlarmState::alarm);
        return alarm;
    };
    const int64_t since_ms = fleet.wait(1);
    const auto cause_of = [&](const std::string& name, model::Dimensions labels) {
        fleet.clock.advance_ms(2'000);
        const model::Alarm alert{.name = name, .labels = std::move(labels)};
        return fleet.causes.cause_of_alert(alert, since_ms).value_or("none");
    };
    const model::Dimensions volume = {{"namespace", "shop"}, {"persistentvolumeclaim", "db"}};
    fleet.add("kube_volume", volume);
    CHECK(cause_of("KubePersistentVolumeFillingUp", volume).empty());  // waits for the built-in alarm
    fire("kube_crash_loop", {{"namespace", "shop"}, {"workload", "cart"}});
    fire("kube_node", {{"node", "n2"}});
    fleet.add("scrape_target_down", {{"job", "pods"}, {"namespace", "shop"}, {"pod", "cart-1"}});
    const auto job = fire("kube_job", {{"namespace", "shop"}, {"workload", "backup"}});
    fleet.wait(5);
    fleet.set(*job, model::AlarmState::ok);
    fleet.wait(10);
    const model::Dimensions pod = {{"namespace", "shop"}, {"pod", "cart-1"}};
    CHECK(cause_of("KubePodCrashLooping", pod) == "kube_crash_loop");
    CHECK(cause_of("KubeDeploymentReplicasMismatch", {{"deployment", "cart"}, {"namespace", "shop"}, {"pod", "ksm"}}) ==
          "kube_crash_loop");
    CHECK(cause_of("TargetDown", {{"job", "pods"}, {"namespace", "shop"}}) == "kube_crash_loop");
    CHECK(cause_of("KubeNodeUnreachable", {{"node", "n2"}}) == "kube_node");
    CHECK(cause_of("KubePodNotReady", {{"namespace", "shop"}, {"pod", "web-1"}}) == "kube_node");
    CHECK(cause_of("KubeJobFailed", {{"job_name", "backup-29000000"}, {"namespace", "shop"}}) == "kube_job");
    CHECK(cause_of("KubePersistentVolumeFillingUp", volume) == "none");
    CHECK(cause_of("KubeNodeNotReady", {{"node", "n1"}}) == "none");
    CHECK(cause_of("KubeDeploymentReplicasMismatch", {{"deployment", "cart"}, {"namespace", "test"}}) == "none");
    CHECK(cause_of("CartIsSlow", pod) == "none");
    fleet.evidence.has_receivers_of = [](const model::Alarm&, const model::Alarm&) { return false; };
    CHECK(cause_of("KubePodCrashLooping", pod) == "none");
}

TEST_CASE("neither a dead node nor dropped samples hide another failure of the shards") {
    Fleet fleet;
    for (const char* key : {"cluster_node_down", "shard_rejected_samples"})
        fleet.set(*fleet.add(key, {{"host", "node-3"}}), model::AlarmState::alarm);
    const int64_t since_ms = fleet.wait(1);
    CHECK(fleet.review("shard_failing", {{"check", "shards"}}, since_ms) == Review::proceed);
    CHECK(fleet.review("shard_failing", {{"subject", "dropped_samples"}}, since_ms) == Review::hold);
}
