#include "app/components/kafka_metrics.h"

#include "kafka/group_admin.h"

#include <array>

namespace belfry::app {
namespace {

struct KafkaFamily {
    std::string_view name;
    std::string_view help;
};
constexpr KafkaFamily PARTITIONS{"kafka_topic_partitions", "Number of partitions of a topic."};
constexpr KafkaFamily END_OFFSET{"kafka_topic_partition_current_offset", "End offset of a partition."};
constexpr KafkaFamily START_OFFSET{"kafka_topic_partition_oldest_offset", "Start offset of a partition."};
constexpr KafkaFamily MEMBERS{"kafka_consumergroup_members", "Number of members of a consumer group."};
constexpr KafkaFamily COMMITTED{"kafka_consumergroup_current_offset", "Committed offset of a group in a partition."};
constexpr KafkaFamily COMMITTED_SUM{"kafka_consumergroup_current_offset_sum", "Sum of a group's offsets in a topic."};
constexpr KafkaFamily LAG{"kafka_consumergroup_lag", "Consumer lag of a group in a partition, in records."};
constexpr KafkaFamily LAG_SUM{"kafka_consumergroup_lag_sum", "Consumer lag of a group in a topic, in records."};
constexpr std::array FAMILIES{PARTITIONS, END_OFFSET, START_OFFSET, MEMBERS, COMMITTED, COMMITTED_SUM, LAG, LAG_SUM};
constexpr int64_t LOOKBACK_MS = 5LL * 60'000;  // queries return a series for this long after its last sample

/// Values by encoded labels. A value that is added twice is summed.
class KafkaSamples {
  public:
    template <typename Number>
    void add(const KafkaFamily& family, std::vector<model::Label> labels, Number value) {
        labels.push_back({model::METRIC_NAME, family.name});
        labels.push_back({"job", "belfry"});
        labels.push_back({"instance", "kafka"});
        values_[std::string(model::Labels::from(std::move(labels)).bytes())] += static_cast<double>(value);
    }
    [[nodiscard]] const std::map<std::string, double>& values() const { return values_; }

  private:
    std::map<std::string, double> values_;
};

void add_topic(const kafka::Topic& topic, KafkaSamples& out) {
    out.add(PARTITIONS, {{"topic", topic.info.name}}, topic.partitions.size());
    for (size_t i = 0; i < topic.partitions.size(); ++i) {
        const std::string number = std::to_string(i);
        const std::vector<model::Label> labels = {{"topic", topic.info.name}, {"partition", number}};
        out.add(END_OFFSET, labels, topic.partitions[i]->end());
        out.add(START_OFFSET, labels, topic.partitions[i]->begin());
    }
}

void add_lag(const std::string& group, const kafka::PartitionLag& one, KafkaSamples& out) {
    std::vector<model::Label> labels = {{"consumergroup", group}, {"topic", one.topic->info.name}};
    out.add(COMMITTED_SUM, labels, one.committed.offset);
    out.add(LAG_SUM, labels, one.lag);
    const std::string number = std::to_string(one.partition);
    labels.push_back({"partition", number});
    out.add(COMMITTED, labels, one.committed.offset);
    out.add(LAG, labels, one.lag);
}

KafkaSamples sample_tenant(const kafka::Broker& broker,
                           const std::vector<kafka::Groups::GroupInfo>& groups,
                           const std::string& tenant) {
    KafkaSamples out;
    const std::vector<kafka::TopicPtr> topics = broker.topics(tenant);
    std::set<uint32_t> consumed;
    for (const kafka::Groups::GroupInfo& group : groups) {
        out.add(MEMBERS, {{"consumergroup", group.name}}, group.members.size());
        for (const kafka::PartitionLag& one :
             kafka::lag_of(topics, group.name, broker.offsets_of({tenant, group.name}))) {
            add_lag(group.name, one, out);
            consumed.insert(one.topic->info.id);
        }
    }
    // Every tenant has the built-in topics, and an installation that does not use the queue gets no series.
    for (const kafka::TopicPtr& topic : topics)
        if (!topic->is_own || consumed.contains(topic->info.id)) add_topic(*topic, out);
    return out;
}

/// The series that an earlier process or leader has written and not marked as stale.
Result<GaugeValues> stored_series(const store::MetricStore& store, const std::string& tenant, int64_t now_ms) {
    const auto equal = [](std::string_view name, std::string_view value) {
        return model::Matcher::make(model::Matcher::Op::equal, std::string(name), std::string(value)).value();
    };
    const model::TimeRange range{now_ms - LOOKBACK_MS, now_ms};
    GaugeValues out;
    model::SampleColumns newest;
    store::ReadCounts counts;
    for (const KafkaFamily& family : FAMILIES) {
        const model::Matchers matchers = {equal(model::METRIC_NAME, family.name), equal("job", "belfry"),
                                          equal("instance", "kafka")};
        const auto selection = TRY(store.select(tenant, matchers, range, 0));
        for (size_t i = 0; i < selection->series().size(); ++i) {
            TRY(selection->read_newest(i, range, false, newest, counts));
            if (!newest.empty() && !model::is_stale(newest.values.back()))
                out.emplace(selection->series()[i].bytes(), newest.values.back());
        }
    }
    return out;
}

/// Includes the tenants that no longer have a topic or a consumer group.
std::set<std::string> tenants_with_series(const store::MetricStore& store) {
    std::set<std::string> out;
    store.for_each_head_series([&](model::HeadId, model::LabelsView labels, int32_t) {
        if (labels.get("instance") == "kafka" && labels.get("job") == "belfry") out.emplace(labels.tenant());
    });
    return out;
}

}  // namespace

Status KafkaMetrics::write_tenant(const std::string& tenant) {
    const KafkaSamples samples = sample_tenant(broker_, subscribers_.list_groups(groups_, tenant), tenant);
    if (!broker_.leads()) return {};  // a failover may have cleared the state meanwhile
    const int64_t now_ms = broker_.clock().now_ms();
    const bool is_first = !written_.contains(tenant);
    GaugeValues& written = written_[tenant];
    // If the store cannot be read, the series of deleted groups and topics end with the lookback period.
    if (is_first)
        if (auto stored = stored_series(store_, tenant, now_ms); stored.ok()) written = *std::move(stored);
    ingest::WireBatch batch = gauge_batch(tenant, samples.values(), written, now_ms);
    if (batch.series.empty()) return {};
    if (is_first || written.empty())
        for (const KafkaFamily& family : FAMILIES)
            batch.metadata.push_back({.tenant = "",
                                      .name = std::string(family.name),
                                      .type = model::MetricType::gauge,
                                      .unit = "",
                                      .help = std::string(family.help)});
    TRY(sink_(batch));
    written = samples.values();
    return {};
}

Status KafkaMetrics::collect() {
    if (!broker_.leads()) {
        written_.clear();  // the new leader continues these series
        return {};
    }
    std::set<std::string> tenants = kafka::tenants_of(broker_, groups_);
    if (written_.empty()) tenants.merge(tenants_with_series(store_));  // after a restart or failover
    for (const auto& [tenant, series] : written_)
        if (!series.empty()) tenants.insert(tenant);
    Status out;
    for (const std::string& tenant : tenants)
        if (Status done = write_tenant(tenant); !done.ok()) out = std::move(done);
    return out;
}

}  // namespace belfry::app
