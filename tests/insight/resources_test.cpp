#include "insight/ranking.h"
#include "support/metric_findings.h"

#include <doctest/doctest.h>

namespace belfry::insight {
namespace {

struct ResourceFindings : test::MetricFindings {
    std::string changes() { return collect(collect_resources); }
    void add_busy_host() {
        add("node_load1{instance='web-1:9100'}", 1, 9);
        add("node_cpu_seconds_total{instance='web-1:9100', cpu='0', mode='idle'}", 0.9, 0);
        add("node_cpu_seconds_total{instance='web-1:9100', cpu='1', mode='idle'}", 0.7, 0.04);
    }
};

TEST_CASE_FIXTURE(ResourceFindings, "a resource is paired with its limit by name") {
    struct Pair {
        std::string value, limit;
        bool is_free;
        std::string subject;
    };
    for (const Pair& pair : std::vector<Pair>{
             {"node_filesystem_avail_bytes", "node_filesystem_size_bytes", true, "Disk space usage of a"},
             {"node_filesystem_files_free", "node_filesystem_files", true, "Inode usage of a"},
             {"windows_logical_disk_free_bytes", "windows_logical_disk_size_bytes", true, "Disk space usage of a"},
             {"node_memory_MemAvailable_bytes", "node_memory_MemTotal_bytes", true, "Memory utilization of a"},
             {"jvm_memory_used_bytes", "jvm_memory_max_bytes", false, "Memory utilization of api"},
             {"process_open_fds", "process_max_fds", false, "File descriptor usage of api"},
             {"hikaricp_connections_active", "hikaricp_connections_max", false, "Connection usage of api"},
             {"tomcat_threads_busy_threads", "tomcat_threads_config_max_threads", false, "Pool usage of api"},
             {"acme.workers.in_use", "acme.workers.capacity", false, "Pool usage of api"},
         }) {
        metrics.clear();
        add("{job='api', instance='a:1', __name__='" + pair.value + "'}", 25, pair.is_free ? 0 : 50);
        add("{job='api', instance='a:1', __name__='" + pair.limit + "'}", 50, 50);
        REQUIRE(changes() == pair.subject + " is 100 %, up from 50 %");
        CHECK(evidence() == 1);
    }
}

TEST_CASE_FIXTURE(ResourceFindings, "a disk counts when it becomes full, however slowly") {
    add("node_filesystem_size_bytes{instance='db', mountpoint='/data'}", 1000, 1000);
    add("node_filesystem_avail_bytes{instance='db', mountpoint='/data'}",
        [](int64_t at_s) { return at_s < 500 ? 4 : 0; });
    add("node_filesystem_size_bytes{instance='old', mountpoint='/'}", 1000, 1000);
    add("node_filesystem_avail_bytes{instance='old', mountpoint='/'}", 0, 0);
    CHECK(changes() == "Disk space usage of /data on db is 100 %, up from 99.6 %");
}

TEST_CASE_FIXTURE(ResourceFindings, "ordinary resource metrics are no findings") {
    add("process_cpu_seconds_total{job='tiny'}", 0.0001, 0.02);
    add("process_cpu_seconds_total{job='spike'}", [](int64_t at_s) { return at_s == 60 ? 4 : 0.2; });
    add("process_cpu_seconds_total{job='periodic'}", [](int64_t at_s) { return (at_s + 1200) % 600 < 300 ? 2 : 0.1; });
    add("process_cpu_seconds_total{job='newly scraped', instance='b'}", ABSENT, 3);
    add("node_memory_MemFree_bytes{instance='a'}", 50, 0);
    add("node_memory_MemTotal_bytes{instance='a'}", 100, 100);
    add("container_memory_working_set_bytes{name='unlimited'}", 100, 100);
    add("container_spec_memory_limit_bytes{name='unlimited'}", 0, 0);
    add("instance:node_cpu_utilization_ratio{instance='a'}", 0.1, 1);
    add("belfry_process_cpu_ratio{instance='a', name='backup'}", 0, 1);
    add("up{job='missed once'}", [](int64_t at_s) { return at_s == 60 ? 0 : 1; });
    add("up{job='flapping'}", [](int64_t at_s) { return at_s % 60 == 0 ? 0 : 1; });
    add("up{job='never up'}", 0, 0);
    add("node_load1{instance='late'}", [](int64_t at_s) { return at_s > 540 ? ABSENT : 1; });
    add("node_load1{instance='retired'}", [](int64_t at_s) { return at_s > -900 ? ABSENT : 1; });
    const std::string sentences = changes();
    CHECK_MESSAGE(sentences.empty(), sentences);
}

TEST_CASE_FIXTURE(ResourceFindings, "a busy host names the process that keeps it busy") {
    add_busy_host();
    add("belfry_process_cpu_ratio{instance='web-1:9100', name='java'}", 0.4, 0.3);
    add("belfry_process_cpu_ratio{instance='web-1:9100', name='ffmpeg'}",
        [](int64_t at_s) { return at_s < -60 ? ABSENT : 1.6; });
    REQUIRE(changes() == "CPU utilization of web-1 is 98 %, up from 20 %, and process ffmpeg uses 1.6 cores");
    CHECK(evidence() == 0.98);
    CHECK(evidence(0, 1) == 1.6);
}

TEST_CASE_FIXTURE(ResourceFindings, "a new container that saturates its host is the cause") {
    add_busy_host();
    add("container_cpu_usage_seconds_total{instance='web-1:8080', name='api'}", 0.4, 0.3);
    add("container_cpu_usage_seconds_total{instance='web-1:8080', name='batch'}", ABSENT, 1.6);
    CHECK(changes().ends_with("CPU usage of container batch is 1.6 cores"));
    CHECK(rank(found, std::nullopt).causes.at(0).entity.name == "batch");
}

TEST_CASE_FIXTURE(ResourceFindings, "a new pod is compared with the pods that it replaces") {
    add("container_cpu_usage_seconds_total{pod='api-1', container='api'}", 0.5, ABSENT);
    add("container_cpu_usage_seconds_total{pod='api-2', container='api'}", ABSENT, 0.5);
    add("container_cpu_usage_seconds_total{pod='api-3', container='api'}", ABSENT, 3);
    CHECK(changes() ==
          "CPU usage of container api in pod api-3 is 3 cores, compared with 0.5 cores for earlier instances");
}

TEST_CASE_FIXTURE(ResourceFindings, "containers are measured against their limits") {
    add("container_cpu_cfs_periods_total{pod='p', container='c'}", 10, 10);
    add("container_cpu_cfs_throttled_periods_total{pod='p', container='c'}", 0, 7);
    add("container_memory_working_set_bytes{job='kubelet', pod='p', container='c'}", 60, 99);
    add("kube_pod_container_resource_limits{job='ksm', pod='p', container='c', resource='memory'}", 100, 100);
    REQUIRE(changes() ==
            "CPU throttling of container c in pod p is 70 %, up from 0 %\n"
            "Memory utilization of container c in pod p is 99 %, up from 60 %");
    CHECK(evidence(0) == 0.7);
    CHECK(evidence(1) == 0.99);
}

TEST_CASE_FIXTURE(ResourceFindings, "percentages and queues are recognized by their names") {
    add("celery_queue_length{job='worker', queue='mail'}", 2, 900);
    add("mem_used_percent{host='db'}", 40, 99);
    REQUIRE(changes() ==
            "Queue length of mail in worker is 900, up from 2\nMemory utilization of db is 99 %, up from 40 %");
    CHECK(evidence(1) == 0.99);
}

TEST_CASE_FIXTURE(ResourceFindings, "silent hosts are down, unless all are silent") {
    add("node_load1{instance='a'}", 1, ABSENT);
    add("node_load1{instance='b'}", [](int64_t at_s) { return at_s > 60 && at_s < 360 ? ABSENT : 1; });
    REQUIRE(changes() == "Host a has stopped sending metrics\nHost b sent no metrics for 5m");
    CHECK(evidence(0) == 0);
    CHECK(evidence(1) == 1);
    add("node_load1{instance='c'}", 1, ABSENT);
    CHECK(changes().empty());
    CHECK(found.not_examined.at(0).reason.starts_with("The metrics of all hosts"));
}

TEST_CASE_FIXTURE(ResourceFindings, "a failed health flag is attributed to what it describes") {
    add("traces_service_graph_request_total{client='api', server='postgresql', connection_type='database'}", 1, 1);
    add("pg_up{job='exporter'}", 1, 0);
    add("up{job='api', instance='10.0.0.7:80'}", 1, 0);
    add("up{job='node', instance='a:9100'}", 1, 0);
    add("node_load1{job='node', instance='a:9100'}", [](int64_t at_s) {
        return at_s > 30 ? ABSENT : at_s > 0 ? model::stale_nan() : 1;
    });
    add("node_filesystem_readonly{instance='b', mountpoint='/'}", 0, 1);
    CHECK(changes() ==
          "Scrape target 10.0.0.7:80 of api is down\nThe exporter of postgresql reports that it is down\n"
          "Host a does not respond to scrapes\nFile system / on b became read-only");
}

}  // namespace
}  // namespace belfry::insight
