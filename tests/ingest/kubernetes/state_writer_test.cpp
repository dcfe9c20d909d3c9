#include "ingest/kubernetes/state_writer.h"

#include "ingest/kubernetes/field_path.h"
#include "ingest/kubernetes/object_state.h"
#include "support/kubernetes_objects.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::ingest::kubernetes;

namespace {

constexpr std::string_view PULLING_POD = R"([{"metadata": {"name": "a", "namespace": "shop", "uid": "1"},
    "status": {"containerStatuses": [{"name": "app", "state": {"waiting": {"reason": "ErrImagePull", "message": "no tag"}}}]}}])";

/// A StateWriter with a store of the series that are not stale.
struct StateRig {
    std::set<std::string> live;
    bool fails = false;
    StateWriter writer{[this](const ingest::WireBatch& batch) { return store(batch); },
                       [this](std::string_view metric, bool has_instance, const auto& visit) {
                           for (const std::string& bytes : live)
                               if (const model::LabelsView labels(bytes);
                                   labels.metric_name() == metric && labels.get("instance").empty() != has_instance)
                                   visit(labels);
                           return Status();
                       }};

    Result<ingest::WriteOutcome> store(const ingest::WireBatch& batch) {
        if (fails) return make_error(Code::unavailable, "the disk is full");
        for (size_t i = 0; i < batch.series.size(); ++i) {
            CHECK(model::Labels::is_canonical(batch.series[i].wire));
            if (model::is_stale(batch.samples[i].value))
                live.erase(std::string(batch.series[i].wire));
            else
                live.emplace(batch.series[i].wire);
        }
        return ingest::WriteOutcome();
    }
    bool write(std::string_view pods, int64_t now_ms = 1'000'000) {
        return writer.write({{Kind::pod, tests::kubernetes_objects(Kind::pod, pods, read_state)}}, now_ms).ok();
    }
    void add_foreign_pod(std::string_view uid, model::Label origin) {
        const model::Labels labels{{"__name__", "kube_pod_info"},
                                   {"job", STATE_JOB},
                                   {"namespace", "shop"},
                                   {"pod", "a"},
                                   {"uid", uid},
                                   origin};
        live.insert(labels.bytes());
    }
    ptrdiff_t count(std::string_view metric) const {
        return std::count_if(live.begin(), live.end(), [&](const std::string& bytes) {
            return model::LabelsView(bytes).metric_name() == metric;
        });
    }
};

}  // namespace

TEST_CASE("Kubernetes quantities have decimal, binary and exponent suffixes") {
    CHECK(parse_quantity("350m") == 0.35);
    CHECK(parse_quantity("1.5Gi") == 1610612736.0);
    CHECK(parse_quantity("12E6") == 12e6);
    CHECK(parse_quantity("2E") == 2e18);
    for (const char* text : {"", "Mi", "1MB", "nan"})
        CHECK_FALSE(parse_quantity(text).has_value());
}

TEST_CASE("staleness markers of object state survive a failed write") {
    StateRig rig;
    REQUIRE(rig.write(PULLING_POD));
    CHECK(rig.count("kube_pod_container_status_waiting_reason") == 1);
    rig.fails = true;
    CHECK_FALSE(rig.write("[]"));
    rig.fails = false;
    REQUIRE(rig.write("[]"));
    CHECK(rig.live.empty());
}

TEST_CASE("a pod that is recreated under its name ends the series of its predecessor") {
    StateRig rig;
    REQUIRE(rig.write(PULLING_POD));
    REQUIRE(rig.write(R"([{"metadata": {"name": "a", "namespace": "shop", "uid": "2"}}])"));
    CHECK(rig.count("kube_pod_info") == 1);
    for (const std::string& bytes : rig.live)
        CHECK(model::LabelsView(bytes).get("uid") == "2");
}

TEST_CASE("object state of other clusters is neither ended nor mistaken for this cluster's") {
    StateRig rig;
    rig.add_foreign_pod("8", {"cluster", "east"});
    rig.add_foreign_pod("9", {"instance", "west:8080"});
    REQUIRE(rig.write(PULLING_POD));
    CHECK(rig.count("kube_pod_info") == 3);
}

TEST_CASE("an exporter's objects keep only their status messages, and others wait for it") {
    StateRig rig;
    REQUIRE(rig.write(PULLING_POD));
    rig.add_foreign_pod("1", {"instance", "exporter:8080"});
    REQUIRE(rig.write(PULLING_POD));
    CHECK(rig.live.size() == 2);
    CHECK(rig.count("belfry_kube_status_message") == 1);
    const std::string two = R"([{"metadata": {"name": "b", "creationTimestamp": "1970-01-01T01:00:00Z"}},)" +
                            std::string(PULLING_POD.substr(1));
    REQUIRE(rig.write(two, 3'600'000));
    CHECK(rig.count("kube_pod_info") == 1);
    REQUIRE(rig.write(two, 3'600'000 + StateWriter::EXPORTER_DELAY_MS));
    CHECK(rig.count("kube_pod_info") == 2);
}

TEST_CASE("an exporter that is scraped without honor_labels is not duplicated") {
    StateRig rig;
    const model::Labels scraped{{"__name__", "kube_pod_info"},
                                {"exported_namespace", "shop"},
                                {"exported_pod", "a"},
                                {"instance", "exporter:8080"},
                                {"namespace", "monitoring"},
                                {"pod", "exporter"},
                                {"uid", "1"}};
    rig.live.insert(scraped.bytes());
    REQUIRE(rig.write(PULLING_POD));
    CHECK(rig.count("kube_pod_info") == 1);
}
