#include "app/components/demo_topic.h"

#include "app/demo/demo.h"
#include "base/log.h"

#include <algorithm>

namespace belfry::app {
namespace {

constexpr const char* TOPIC = "belfry.demo.orders";
constexpr const char* GROUP = "belfry.demo.billing";
// An offset in this group, which no tenant sees, marks the topic as the demo's. A user's topic of that name is left alone.
constexpr const char* OWNER = "demo";
constexpr uint32_t PARTITIONS = 3;
constexpr uint64_t FIRST_ORDERS = 100;  // this and the next two: per partition
constexpr uint64_t STEP_ORDERS = 5;
constexpr uint64_t COMMIT_ORDERS = 60;  // the group commits in such steps, so its lag is a sawtooth

}  // namespace

void DemoTopicComponent::every_second() {
    const kafka::Broker& broker = kafka_.broker();
    if (!broker.leads()) return;
    const bool is_on = Demo::is_on(catalog_.catalog());
    const kafka::TopicPtr topic = broker.find(model::DEFAULT_TENANT, TOPIC);
    if (topic && !broker.offsets_of({"", OWNER}).contains({topic->info.id, 0})) return;
    Status done;
    if (is_on && !topic)
        done = create();
    else if (is_on && shared_.clock.monotonic_ms() >= next_feed_ms_)
        done = feed(*topic, STEP_ORDERS);
    else if (!is_on && topic)
        done = remove(*topic);
    if (!done.ok() && !may_pass(done.error().code))
        log_warn("app", "cannot update the demo topic", {{"error", done.error().message}});
}

Status DemoTopicComponent::create() {
    kafka::Broker& broker = kafka_.broker();
    const kafka::TopicPtr topic = TRY(broker.make_topic({.tenant = std::string(model::DEFAULT_TENANT),
                                                         .name = TOPIC,
                                                         .partitions = PARTITIONS,
                                                         .settings = {{"retention.ms", "86400000"}}}));
    TRY(broker.save_offsets({"", OWNER}, {{{topic->info.id, 0}, {.offset = 0, .metadata = ""}}}));
    return feed(*topic, FIRST_ORDERS);
}

Status DemoTopicComponent::feed(const kafka::Topic& topic, uint64_t orders) {
    next_feed_ms_ = shared_.clock.monotonic_ms() + Fleet::STEP_MS;
    const int64_t now_ms = shared_.clock.now_ms();
    kafka::Broker::Offsets committed;
    for (uint32_t i = 0; i < PARTITIONS; ++i) {
        kafka::Partition& partition = *topic.partitions[i];
        const uint64_t end = partition.end();
        std::vector<std::pair<std::string, std::string>> texts;
        for (uint64_t offset = end; offset < end + orders; ++offset) {
            const uint64_t order = 1000 + offset * PARTITIONS + i;
            texts.emplace_back(fmt::format("order-{}", order),
                               fmt::format(R"({{"order":{},"items":{},"total_cents":{},"paid":{}}})", order,
                                           1 + order % 4, 499 + order * 37 % 9000, order % 17 != 0));
        }
        std::vector<kafka::BatchRecord> records;
        records.reserve(texts.size());
        for (const auto& [key, value] : texts)
            records.push_back({.timestamp_ms = now_ms, .key = key, .value = value, .headers = {}});
        const std::string batch = kafka::make_batch(records);
        kafka::Sent sent = partition.append(batch, kafka::read_batch_header(batch), now_ms);
        sent.wait();
        if (sent.fault != kafka::Fault::none) return make_error(Code::try_again, "{}", sent.reason);
        const uint64_t read = (end + orders - 1) / COMMIT_ORDERS * COMMIT_ORDERS;
        committed[{topic.info.id, i}] = {.offset = static_cast<int64_t>(read), .metadata = "", .time_ms = now_ms};
    }
    return kafka_.broker().save_offsets({topic.info.tenant, GROUP}, committed);
}

Status DemoTopicComponent::remove(const kafka::Topic& topic) {
    kafka::Broker& broker = kafka_.broker();
    const kafka::GroupKey group{std::string(model::DEFAULT_TENANT), GROUP};
    const auto is_of_topic = [&](const auto& offset) { return offset.first.topic == topic.info.id; };
    if (std::ranges::all_of(broker.offsets_of(group), is_of_topic)) TRY(broker.forget_group(group));
    TRY(broker.remove_topic(model::DEFAULT_TENANT, TOPIC));
    // The kafka_* series about both.
    for (const auto& [label, value] : {std::pair("topic", TOPIC), std::pair("consumergroup", GROUP)}) {
        model::Matchers matchers;
        matchers.push_back(TRY(model::Matcher::make(model::Matcher::Op::equal, "instance", "kafka")));
        matchers.push_back(TRY(model::Matcher::make(model::Matcher::Op::equal, label, value)));
        TRY(metrics_.erase(model::DEFAULT_TENANT, matchers, model::ALL_TIMES));
    }
    return {};
}

}  // namespace belfry::app
