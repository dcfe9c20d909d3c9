#include "cluster/brokers.h"

namespace belfry::cluster {
namespace {

constexpr int64_t CHANGE_MS = 10'000;

}  // namespace

Result<std::string> forward_topic_change(const NodeContext& context, const std::string& change) {
    const NodeId leader = context.topics().leadership().leader;
    if (leader == 0 || leader == context.self())
        return make_error(Code::unavailable, "the topics have no leader at the moment");
    return context.links().call(leader, Call::topics, change, CHANGE_MS);
}

kafka::Brokers kafka_brokers(const NodeContext& context) {
    const ClusterNode& node = context.node;
    const LeaderState now = node.parts->topics->leadership();
    kafka::Brokers out{.nodes = {}, .leader = -1, .epoch = static_cast<int32_t>(now.term)};
    const auto add = [&](NodeId id, const std::string& address, bool open) {
        const size_t colon = address.rfind(':');
        const bool there = open && colon != std::string::npos;
        kafka::Brokers::Node one{.id = static_cast<int32_t>(id), .host = address.substr(0, colon), .there = there};
        if (colon != std::string::npos) one.port = std::atoi(address.c_str() + colon + 1);
        if (there && id == now.leader) out.leader = one.id;
        out.nodes.push_back(std::move(one));
    };
    const std::string self = greeting_of(node, context.config).kafka;
    add(node.file.node, self.empty() ? context.config.kafka.listen : self, true);
    for (const LinkState& link : node.parts->links->states()) {
        add(link.node, link.greeting.kafka, link.open);
        out.renew = out.renew && link.greeting.transactions >= kafka::TRANSACTION_VERSION;  // 1 of one not heard of yet
    }
    std::ranges::sort(out.nodes, {}, &kafka::Brokers::Node::id);
    return out;
}

}  // namespace belfry::cluster
