#include "ingest/files/container_path.h"

#include "support/tailed_files.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::ingest;

TEST_CASE("a kubelet's log paths name the namespace, pod and container") {
    for (const std::string& path : {std::string("/host/var/log/pods/shop_cart-1_12-34/my-web/0.log.20260101-101010"),
                                    "/var/log/containers/cart-1_shop_my-web-" + std::string(64, 'a') + ".log"}) {
        const files::PodLogPath log = files::parse_pod_log_path(path).value_or(files::PodLogPath());
        CHECK(fmt::format("{} {} {}", log.name_space, log.pod, log.container) == "shop cart-1 my-web");
    }
    for (const char* path : {"", "0.log", "/srv/pods/a/b/0.log", "/srv/containers/a_b_c-d.log", "/var/log/syslog"})
        CHECK_FALSE(files::parse_pod_log_path(path));
}

TEST_CASE("pod logs wait for the list of pods, and take their service from the workload") {
    tests::TailedFiles f;
    std::shared_ptr<const kubernetes::PodIndex> pods;
    f.config.paths = {f.directory.file("pods/*/*/*.log")};
    f.follower = files::FileFollower::open(f.config, {.clock = f.clock,
                                                      .sink = *f.writer,
                                                      .positions = *f.positions,
                                                      .stats = f.stats,
                                                      .host = "here",
                                                      .pods = [&] { return pods; }})
                     .value();
    std::filesystem::create_directories(f.directory.file("pods/shop_cart-1_u/web"));
    f.append("pods/shop_cart-1_u/web/0.log", "plain\n{\"msg\":\"structured\"}\n");
    f.read_all();
    CHECK(f.lines().empty());
    pods = std::make_shared<const kubernetes::PodIndex>(
        kubernetes::PodIndex{{"u", {.name_space = "shop", .name = "cart-1", .workload = "cart"}}});
    f.read_all();
    REQUIRE(f.lines().size() == 2);
    for (const auto& line : f.lines())
        for (const char* label :
             {R"(namespace="shop")", R"(pod="cart-1")", R"(container="web")", R"(service_name="cart")"})
            CHECK_MESSAGE(line.first.find(label) != std::string::npos, line.first);
}

TEST_CASE("a Docker json-file log is named after its container") {
    tests::TailedFiles f;
    const std::string id(64, 'a');
    f.config.paths = {f.directory.file("*/*.log")};
    f.kill();
    std::filesystem::create_directory(f.directory.file(id));
    f.write(id + "/config.v2.json", R"({"Name":"/shop"})");
    f.append(id + "/" + id + "-json.log", "{\"log\":\"hello\\n\",\"stream\":\"stdout\"}\n");
    f.read_all();
    CHECK(f.lines().at(0).first.find(R"(service_name="shop")") != std::string::npos);
}
