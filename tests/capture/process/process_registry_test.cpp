#include "capture/process/process_registry.h"

#include "capture/process/node_identity.h"
#include "support/emulation.h"
#include "support/heap_bytes.h"
#include "support/proc_tree.h"

#include <doctest/doctest.h>

namespace belfry::capture {
namespace {

using tests::ProcTree;

ProcessEvent seen_event(const ProcTree& host,
                        const table::Uint128& upid,
                        std::string_view name,
                        uint64_t cgroup_id = 0) {
    return {.time_ns = host.clock.now_ns(), .upid = upid, .cgroup_id = cgroup_id, .name = name};
}

ProcessEvent exit_event(const ProcTree& host, const table::Uint128& upid, std::string_view name) {
    return {.kind = ProcessEvent::Kind::exit, .time_ns = host.clock.now_ns(), .upid = upid, .name = name};
}

table::Workload workload_in(const ProcessRegistry& registry, const table::Uint128& upid) {
    return *registry.snapshot()->processes.at(upid)->workload;
}

TEST_CASE("cgroup paths map to a pod and a service") {
    const std::string id = "0123456789ab" + std::string(52, 'c');
    const std::vector<std::array<std::string, 3>> cases = {
        {"/system.slice/nginx.service", "system/nginx", "system/nginx"},
        {"/system.slice/systemd-udevd.service/udev", "system/systemd-udevd", "system/systemd-udevd"},
        {"/system.slice/system-postgresql.slice/postgresql@15-main.service", "system/postgresql@15-main",
         "system/postgresql"},
        {"/user.slice/user-1000.slice/session-3.scope", "user/app", "user/app"},
        {"/user.slice/user-1000.slice/user@1000.service/app.slice/vte-spawn-1.scope", "user/app", "user/app"},
        {"/user.slice/user-1000.slice/user@1000.service/app.slice/sync.service", "user/sync", "user/sync"},
        {"/init.scope", "system/app", "system/app"},
        {"/", "host/app", "host/app"},
        {"/../../other", "host/app", "host/app"},
        {"/machine.slice/libpod-conmon-" + id + ".scope", "machine/app", "machine/app"},
        {"/system.slice/docker-" + id + ".scope", "docker/0123456789ab", "docker/0123456789ab"},
        {"/docker/" + id + "/system.slice/cron.service", "docker/0123456789ab", "docker/0123456789ab"},
        {"/machine.slice/libpod-" + id + ".scope/container", "podman/0123456789ab", "podman/0123456789ab"},
        {"/kubepods.slice/kubepods-pod1.slice/crio-" + id + ".scope", "crio/0123456789ab", "crio/0123456789ab"},
        {"/kubepods.slice/cri-containerd-" + id + ".scope", "containerd/0123456789ab", "containerd/0123456789ab"},
        {"/system.slice/containerd.service/kubepods-pod1.slice:cri-containerd:" + id, "containerd/0123456789ab",
         "containerd/0123456789ab"},
        {"/kubepods/burstable/pod1/" + id, "containerd/0123456789ab", "containerd/0123456789ab"},
    };
    ProcTree host;
    ProcessRegistry registry(host.clock, host.tables, host.options());
    for (const auto& [cgroup, pod, service] : cases) {
        const table::Uint128 upid = host.add({.pid = 10, .name = "app", .cgroup = cgroup});
        registry.on_event(seen_event(host, upid, "app"));
        const table::Workload workload = workload_in(registry, upid);
        CHECK(workload.pod_name == pod);
        CHECK(workload.service_name == service);
        CHECK(workload.namespace_name == pod.substr(0, pod.find('/')));
        CHECK(workload.node_name == "web1");
        CHECK((workload.container_id == id) == pod.ends_with("89ab"));
        CHECK(registry.snapshot()->workloads.size() == 1);
    }
    CHECK(cgroup_path_of("4:memory:/a\n1:name=systemd:/system.slice/a.service\n0::/\n") == "/system.slice/a.service");
}

TEST_CASE("a process has the service that it declares to OpenTelemetry") {
    ProcTree host;
    const std::string unit = "/system.slice/pm2.service";
    const std::string container = "/docker/" + std::string(64, 'a');
    const table::Uint128 cart = host.add({.pid = 10, .name = "node", .cgroup = unit});
    const table::Uint128 java =
        host.add({.pid = 11, .name = "java", .arguments = "java|-Dotel.service.name=pay", .cgroup = unit});
    const table::Uint128 redis = host.add({.pid = 12, .name = "redis-server"});
    (void)host.add({.pid = 13, .name = "node", .cgroup = container});
    const table::Uint128 shell = host.add({.pid = 14, .name = "sh", .cgroup = container});
    for (const int pid : {10, 11, 12, 13})
        host.write(
            fmt::format("proc/{}/environ", pid),
            std::string("OTEL_SERVICE_NAME=cart") + '\0' +
                "OTEL_RESOURCE_ATTRIBUTES=service.name=x, service.namespace = my%20shop,,deployment.environment=prod");
    ProcessRegistry registry(host.clock, host.tables, host.options());
    registry.scan();
    CHECK(workload_in(registry, cart).service_name == "system/cart");
    CHECK(workload_in(registry, cart).service_namespace == "my shop");
    CHECK(workload_in(registry, cart).environment == "prod");
    CHECK(workload_in(registry, java).service_name == "system/pay");
    CHECK(workload_in(registry, redis).service_name == "host/redis-server");
    CHECK(workload_in(registry, redis).dependency == "redis");
    CHECK(workload_in(registry, shell).service_name == "docker/cart");
}

TEST_CASE("without arguments, a command line keeps only the program and its version") {
    ProcTree host;
    const table::Uint128 java =
        host.add({.pid = 10, .name = "java", .arguments = "java|-jar|stock-1.4.jar|--user=ann"});
    const table::Uint128 cart = host.add({.pid = 11, .name = "cart", .arguments = "cart|ann"});
    host.write("proc/11/environ", "OTEL_RESOURCE_ATTRIBUTES=service.version=2.1");
    ProcessRegistryOptions options = host.options();
    options.keeps_arguments = false;
    ProcessRegistry registry(host.clock, host.tables, options);
    registry.scan();
    CHECK(registry.snapshot()->processes.at(java)->command_line == "java stock-1.4.jar");
    CHECK(registry.snapshot()->processes.at(cart)->command_line == "cart 2.1");
    CHECK(registry.snapshot()->processes.at(cart)->is_metadata_only);
}

TEST_CASE("containers get their names from the files of their runtime") {
    const std::string docker(64, 'a');
    const std::string podman(64, 'b');
    const std::string containerd(64, 'c');
    ProcTree host;
    host.write("var/lib/docker/containers/" + docker + "/config.v2.json", R"({"Name":"/shop"})");
    host.write("var/lib/containers/storage/overlay-containers/containers.json",
               R"([{"id":"x","names":["other"]},{"id":")" + podman + R"(","names":["db"]}])");
    host.write("run/containerd/io.containerd.runtime.v2.task/k8s.io/" + containerd + "/config.json",
               R"({"annotations":{"io.kubernetes.cri.container-name":"cart"}})");
    const table::Uint128 first = host.add({.pid = 10, .name = "a", .cgroup = "/docker/" + docker});
    const table::Uint128 second = host.add({.pid = 11, .name = "a", .cgroup = "/libpod_parent/libpod-" + podman});
    const table::Uint128 third = host.add({.pid = 12, .name = "a", .cgroup = "/k8s.io/" + containerd});
    ProcessRegistry registry(host.clock, host.tables, host.options());
    registry.scan();
    CHECK(workload_in(registry, first).pod_name == "docker/shop");
    CHECK(workload_in(registry, second).container_name == "db");
    CHECK(workload_in(registry, third).service_name == "containerd/cart");
}

TEST_CASE("the cgroups of both kubelet drivers name the pod") {
    const std::string id(64, 'a');
    const std::string uid = "0f3c1a2b-1111-2222-3333-444455556666";
    const std::string slice = "kubepods-burstable-pod0f3c1a2b_1111_2222_3333_444455556666.slice";
    CHECK(parse_cgroup_path("/../../" + slice + "/crio-" + id + ".scope").pod_uid == uid);
    CHECK(parse_cgroup_path("/system.slice/" + slice + ":cri-containerd:" + id).pod_uid == uid);
    CHECK(parse_cgroup_path("/docker/" + id + "/kubepods/pod" + uid + "/" + id).pod_uid == uid);
    CHECK(parse_cgroup_path("/kubepods/pod" + std::string(32, 'f') + "/" + id).pod_uid == std::string(32, 'f'));
    CHECK(parse_cgroup_path("/machine.slice/libpod-" + id + ".scope").pod_uid.empty());
}

TEST_CASE("the containers of a pod get its context as soon as the API server reports it") {
    const std::string uid(32, 'f');
    const std::string web(64, 'a');
    const std::string proxy(64, 'b');
    ProcTree host;
    std::shared_ptr<const ingest::kubernetes::PodIndex> pods;
    ProcessRegistryOptions options = host.options();
    options.pods = [&] { return pods; };
    ProcessRegistry registry(host.clock, host.tables, options);
    const table::Uint128 first = host.add({.pid = 10, .name = "a", .cgroup = "/kubepods/pod" + uid + "/" + web});
    const table::Uint128 second = host.add({.pid = 11, .name = "b", .cgroup = "/kubepods/pod" + uid + "/" + proxy});
    registry.scan();
    CHECK(workload_in(registry, first).namespace_name == "containerd");

    ingest::kubernetes::PodContext pod{uid, "shop", "cart-1", "Deployment", "cart"};
    const auto report = [&] {
        pods = std::make_shared<const ingest::kubernetes::PodIndex>(ingest::kubernetes::PodIndex{{uid, pod}});
        registry.scan();
    };
    report();
    CHECK(workload_in(registry, first).pod_name == "shop/cart-1");
    CHECK(workload_in(registry, first).service_name == "shop/cart");
    CHECK(workload_in(registry, first).unit == "Deployment/cart");
    pod.service = "checkout";
    pod.containers = {{web, "web"}, {proxy, "proxy"}};
    report();
    CHECK(workload_in(registry, first).container_name == "web");
    CHECK(workload_in(registry, second).container_name == "proxy");
    CHECK(workload_in(registry, second).service_name == "shop/checkout");
    CHECK(workload_in(registry, second).pod_id == uid);
    CHECK(registry.snapshot()->workloads.size() == 2);
    pod.cluster_ips = {{"10.96.0.7", "checkout"}};
    report();
    CHECK(registry.snapshot()->by_address.at("10.96.0.7")->service_id == workload_in(registry, first).service_id);
    CHECK(registry.snapshot()->by_address.at("10.96.0.7")->pod_id.empty());
}

TEST_CASE("interpreters outside a unit are grouped by their script") {
    const std::vector<std::pair<std::string, std::string>> cases = {
        {"/usr/bin/python3.11|-u|-W|ignore|/srv/shop.py|8000", "host/shop.py"},
        {"python3|-m|http.server", "host/http.server"},
        {"python3|-c|print(1)|x", "host/comm"},
        {"python3", "host/comm"},
        {"node|--require|tracing.js|--inspect|server.js", "host/server.js"},
        {"java|-Xmx1g|-cp|a.jar:b.jar|com.shop.Main", "host/com.shop.Main"},
        {"java|-jar|/opt/shop.jar", "host/shop.jar"},
        {"dotnet|exec|Shop.dll", "host/Shop.dll"},
        {"bash|-ec|sleep 1", "host/comm"},
        {"curl|http://example.com/a", "host/comm"},
    };
    ProcTree host;
    ProcessRegistry registry(host.clock, host.tables, host.options());
    for (const auto& [arguments, pod] : cases) {
        const table::Uint128 upid = host.add({.pid = 10, .name = "comm", .arguments = arguments});
        registry.on_event(seen_event(host, upid, "comm"));
        CHECK(workload_in(registry, upid).pod_name == pod);
    }
}

TEST_CASE("applications with a generic entry point are named after their package, and JAR files lose their version") {
    ProcTree host;
    host.write("proc/10/root/srv/cart/package.json", R"({"name": "@shop/cart"})");
    host.write("proc/10/root/srv/cart/dist/package.json", R"({"type": "module"})");
    host.write("proc/10/root/srv/odd/package.json", R"({"name": "two words"})");
    host.write("proc/10/root/srv/cache/package.json", R"({"name": "redis"})");
    host.write("proc/10/cwd/package.json", R"({"name": "billing"})");
    host.write("proc/10/cwd/pyproject.toml", "[tool.x]\nname = 'x'\n[project]\nnames = 'y'\nname = \"stock\" # a\n");
    const std::vector<std::pair<std::string, std::string>> cases = {
        {"node|/srv/cart/dist/index.js", "host/cart"},
        {"node|server.js", "host/billing"},
        {"node|worker.js", "host/worker.js"},
        {"node|/srv/odd/index.js", "host/index.js"},
        {"node|/srv/cache/index.js", "host/index.js"},
        {"node|/missing/index.js", "host/index.js"},
        {"python3|/usr/bin/gunicorn|app:app", "host/stock"},
        {"python3|manage.py|runserver", "host/stock"},
        {"java|-jar|stock-1.4.2.jar", "host/stock.jar"},
        {"java|-jar|shop-2-api-10.0-SNAPSHOT.jar", "host/shop-2-api.jar"},
        {"java|-jar|shard-2.jar", "host/shard-2.jar"},
    };
    ProcessRegistry registry(host.clock, host.tables, host.options());
    const auto service_of = [&](const std::string& arguments, const std::string& cgroup) {
        const table::Uint128 upid = host.add({.pid = 10, .name = "comm", .arguments = arguments, .cgroup = cgroup});
        registry.on_event(seen_event(host, upid, "comm"));
        return workload_in(registry, upid).service_name;
    };
    for (const auto& [arguments, service] : cases)
        CHECK(service_of(arguments, "/") == service);
    CHECK(service_of("node|server.js", "/system.slice/web.service") == "system/web");
    host.write("proc/10/environ", "OTEL_SERVICE_NAME=pay");
    CHECK(service_of("node|server.js", "/") == "host/pay");
}

TEST_CASE("command lines are redacted, printable and bounded, and a secret does not become a name") {
    ProcTree host;
    ProcessRegistryOptions options = host.options();
    options.redact = [](std::string_view text) {
        std::string out(text);
        const size_t position = out.find("hunter2");
        return position == std::string::npos ? out : out.replace(position, 7, "***");
    };
    ProcessRegistry registry(host.clock, host.tables, options);
    const table::Uint128 secret = host.add({.pid = 10, .name = "node", .arguments = "node|--phrase|hunter2|\x1b\xff"});
    const table::Uint128 large = host.add({.pid = 11, .name = "a/b", .arguments = std::string(20'000, 'x')});
    registry.scan();
    CHECK(registry.find(secret)->command_line == "node --phrase ***  ?");
    CHECK(workload_in(registry, secret).pod_name == "host/node");
    CHECK(registry.find(large)->command_line == std::string(1024, 'x') + "...");
    CHECK(workload_in(registry, large).pod_name == "host/a_b");
}

TEST_CASE("trap 18: a process that is gone from /proc is mapped by its cgroup ID") {
    ProcTree host;
    const uint64_t backup = host.add_cgroup("/system.slice/backup.service");
    ProcessRegistry registry(host.clock, host.tables, host.options());
    const auto pod_of_curl = [&](uint32_t pid, uint64_t cgroup_id) {
        const table::Uint128 upid = table::make_upid(ProcTree::ASID, pid, 9);
        registry.on_event(seen_event(host, upid, "curl", cgroup_id));
        return workload_in(registry, upid).pod_name;
    };
    CHECK(pod_of_curl(10, backup) == "system/backup");
    CHECK(pod_of_curl(11, 1) == "host/curl");

    host.add({.pid = 12, .name = "reused", .cgroup = "/system.slice/other.service"});
    CHECK(pod_of_curl(12, backup) == "system/backup");

    // A deleted cgroup is known from an earlier process in it.
    const uint64_t job = host.add_cgroup("/system.slice/job.service");
    registry.on_event(
        seen_event(host, host.add({.pid = 13, .name = "sh", .cgroup = "/system.slice/job.service"}), "sh", job));
    real_file_system().remove(host.path("cgroup/system.slice/job.service")).value();
    CHECK(pod_of_curl(14, job) == "system/job");
}

TEST_CASE("an exited process keeps its metadata until retention ends") {
    ProcTree host;
    ProcessRegistryOptions options = host.options();
    options.retention_ms = 60'000;
    ProcessRegistry registry(host.clock, host.tables, options);
    const table::Uint128 upid = host.add({.pid = 10, .name = "nginx", .cgroup = "/system.slice/nginx.service"});
    registry.scan();
    const std::shared_ptr<const table::Metadata> running = registry.snapshot();
    CHECK(workload_in(registry, upid).start_ns == (ProcTree::BOOT_S + 5) * 1'000'000'000);
    host.clock.advance_ms(40'000);
    registry.scan();
    CHECK(registry.snapshot() == running);

    host.remove(10);
    registry.scan();
    CHECK(workload_in(registry, upid).stop_ns == host.clock.now_ns());
    CHECK(running->processes.at(upid)->workload->stop_ns == 0);
    host.clock.advance_ms(60'000);
    registry.scan();
    CHECK(workload_in(registry, upid).unit == "nginx.service");
    host.clock.advance_ms(1);
    registry.scan();
    CHECK(registry.snapshot()->processes.empty());
    CHECK(registry.snapshot()->workloads.empty());
}

TEST_CASE("a scan skips zombies and processes outside the scope, and an unset scope matches nothing") {
    ProcTree host;
    host.add({.pid = 10, .name = "inside"});
    host.add({.pid = 11, .name = "outside"});
    host.add({.pid = 12, .name = "zombie"});
    host.write("proc/12/stat", "12 (zombie) Z 1 1 1 0 -1 0 0 0 0 0 0 0 0 0 20 0 1 0 500 0 0 0\n");
    ProcessRegistryOptions options = host.options();
    options.in_scope = [](uint32_t pid) { return pid != 11; };
    ProcessRegistry registry(host.clock, host.tables, options);
    CHECK(registry.scan().size() == 1);
    CHECK(registry.snapshot()->processes.size() == 1);
    options.in_scope = nullptr;
    CHECK(ProcessRegistry(host.clock, host.tables, options).scan().empty());
}

TEST_CASE("only abnormal exits are written to proc_exit_events") {
    ProcTree host;
    ProcessRegistry registry(host.clock, host.tables, host.options());
    registry.on_event(exit_event(host, table::make_upid(ProcTree::ASID, 10, 1), "true"));
    ProcessEvent killed = exit_event(host, table::make_upid(ProcTree::ASID, 11, 1), "worker");
    killed.signal = 9;
    registry.on_event(killed);
    CHECK(host.rows(table::TableId::proc_exit_events) == "11 0 9 worker\n");
    CHECK(workload_in(registry, killed.upid).pod_name == "host/worker");
    CHECK(workload_in(registry, killed.upid).stop_ns == killed.time_ns);
}

TEST_CASE("a fork storm stays within the memory limit and does not displace long-lived processes") {
    ProcTree host;
    ProcessRegistryOptions options = host.options();
    options.bytes_max = 100'000;
    ProcessRegistry registry(host.clock, host.tables, options);
    const table::Uint128 running = host.add({.pid = 10, .name = "nginx"});
    const table::Uint128 stopped = host.add({.pid = 11, .name = "postgres"});
    registry.scan();
    host.clock.advance_ms(60'000);
    registry.on_event(exit_event(host, stopped, "postgres"));
    const uint64_t before = tests::heap_bytes();
    table::Uint128 upid;
    for (uint32_t pid = 100; pid < 1100; ++pid) {
        upid = table::make_upid(ProcTree::ASID, pid, pid);
        const std::string name = pid % 2 == 0 ? "curl" : fmt::format("job{}", pid);
        host.clock.advance_ms(1);
        registry.on_event(seen_event(host, upid, name));
        registry.on_event(exit_event(host, upid, name));
    }
    const std::shared_ptr<const table::Metadata> metadata = registry.snapshot();
    CHECK(tests::heap_bytes() - before < options.bytes_max * 12 / 10);
    for (const table::Uint128& kept : {running, stopped, upid})
        CHECK(metadata->processes.contains(kept));
}

TEST_CASE("only the address of a workload with its own network namespace identifies it") {
    ProcTree host;
    const table::Uint128 first = host.add({.pid = 10, .name = "a"});
    host.add({.pid = 11, .name = "b"});
    host.add({.pid = 12, .name = "shop", .network_namespace = 2000});
    host.write("proc/10/net/fib_trie", "  |-- 10.0.0.5\n     /32 host LOCAL\n");
    host.write(
        "proc/12/net/fib_trie",
        "Main:\n  +-- 0.0.0.0/0 3 0 5\n  |-- 127.0.0.1\n     /32 host LOCAL\n  |-- 172.17.0.0\n     /16 link UNICAST\n"
        "  |-- 172.17.0.2\n     /32 host LOCAL\n");
    host.write("proc/12/net/if_inet6",
               "00000000000000000000000000000001 01 80 10 80 lo\nfd000000000000000000000000000002 02 40 00 80 eth0\n");
    ProcessRegistry registry(host.clock, host.tables, host.options());
    registry.scan();
    CHECK(workload_in(registry, first).ip == "10.0.0.5");
    const std::shared_ptr<const table::Metadata> metadata = registry.snapshot();
    CHECK(metadata->by_address.size() == 2);
    CHECK(metadata->by_address.at("172.17.0.2")->pod_name == "host/shop");
    CHECK(metadata->by_address.at("fd00::2")->ip == "172.17.0.2");
}

TEST_CASE("host names from DNS responses are bounded, and a repeated response keeps the snapshot") {
    ProcTree host;
    ProcessRegistry registry(host.clock, host.tables, host.options());
    registry.on_dns_answer("10.0.0.1", "db.example.com");
    const std::shared_ptr<const table::Metadata> first = registry.snapshot();
    CHECK(first->host_names.at("10.0.0.1") == "db.example.com");
    registry.on_dns_answer("10.0.0.1", "db.example.com");
    CHECK(registry.snapshot() == first);
    for (size_t index = 0; index < ProcessRegistry::HOST_NAMES_MAX; ++index)
        registry.on_dns_answer(fmt::format("fd00::{:x}", index), "a");
    CHECK(registry.snapshot()->host_names.size() == ProcessRegistry::HOST_NAMES_MAX);
    CHECK_FALSE(registry.snapshot()->host_names.contains("10.0.0.1"));
}

TEST_CASE("the ASID depends only on the machine ID and the node name") {
    const ProcTree host;
    const HostPaths paths = host.options().paths;
    host.write("etc/machine-id", "1111\n");
    const uint32_t asid = node_asid(paths, "web1");
    CHECK(node_asid(paths, "web1") == asid);
    CHECK(node_asid(paths, "web2") != asid);
    host.write("etc/machine-id", "2222\n");
    CHECK(node_asid(paths, "web1") != asid);
}

TEST_CASE("the registry finds the test's own process in the real /proc") {
    if (belfry::tests::skips_without_real_kernel()) return;
    ProcTree host;
    const auto self = static_cast<uint32_t>(::getpid());
    ProcessRegistry registry(system_clock(), host.tables, {.in_scope = [&](uint32_t pid) { return pid == self; }});
    const std::vector<RunningProcess> found = registry.scan();
    REQUIRE(found.size() == 1);
    CHECK(found[0].stat.virtual_bytes > found[0].stat.rss_pages);
    CHECK(found[0].network_namespace != 0);
    CHECK(registry.find(found[0].upid)->command_line.find("unit-tests") != std::string::npos);
}

TEST_CASE("a worker of Python's multiprocessing belongs to its application, unless that may be out of scope") {
    ProcTree host;
    ProcessRegistry registry(host.clock, host.tables, host.options());
    host.add({.pid = 1, .name = "init"});
    host.write("proc/1/exe", "");
    host.add({.pid = 10, .name = "python3", .arguments = "python3|shop.py"});
    const auto service_of_worker = [&](uint32_t pid, uint32_t parent) {
        const table::Uint128 upid = host.add(
            {.pid = pid, .name = "python3", .arguments = "python3|-c|from multiprocessing.forkserver import main"});
        host.write(fmt::format("proc/{}/status", pid), fmt::format("PPid:\t{}\n", parent));
        registry.on_event({.kind = ProcessEvent::Kind::seen, .upid = upid});
        return registry.find(upid)->workload->service_name;
    };
    CHECK(service_of_worker(11, 10) == "host/shop.py");
    CHECK(service_of_worker(12, 11) == "host/shop.py");
    CHECK(service_of_worker(13, 1) == "host/python3");
    host.write("proc/10/ns/net", "");
    CHECK(service_of_worker(14, 10) == "host/python3");
}

TEST_CASE("a fork belongs to its parent although a scan has met it while it was exiting") {
    ProcTree host;
    ProcessRegistry registry(host.clock, host.tables, host.options());
    const table::Uint128 parent = host.add({.pid = 10, .name = "python3", .arguments = "python3|shop.py"});
    const table::Uint128 child = host.add({.pid = 11, .name = "python3"});
    host.write("proc/11/cmdline", "");
    REQUIRE(registry.scan().size() == 2);
    REQUIRE(registry.find(child)->workload->service_name == "host/python3");
    registry.on_event({.kind = ProcessEvent::Kind::seen, .upid = child, .name = "python3", .forked_from = parent});
    CHECK(registry.find(child)->workload->service_name == "host/shop.py");
}

}  // namespace
}  // namespace belfry::capture
