#include "api/belfry/service_map.h"

#include "model/entity.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace belfry::api {
namespace {

/// Of Tempo's connection_type.
std::string_view edge_type_of(std::string_view type) {
    if (type == "messaging_system") return "message";
    if (type == "database") return "database";
    return "call";
}

class ServiceMapBuilder {
  public:
    explicit ServiceMapBuilder(ServiceList list) : aliases_(std::move(list.aliases)) {
        for (auto& [key, count] : list.services)
            if (!key[0].empty()) add_node(key, "service").count = std::move(count);
    }

    /// `key` is that of `TrendReader::edges`. `is_untraced`: the service graph has the same calls as calls from `user`.
    void add_edge(const TrendReader::Key& key, const CallCount& count, bool is_untraced) {
        if (key[0].empty() || key[1].empty()) return;  // past the cardinality limit
        const std::string_view type = edge_type_of(key[2]);
        const std::string_view kind = type == "database" ? "database" : type == "message" ? "queue" : "outside";
        ServiceKey client = {key[0], key[4], key[5]};
        ServiceKey server = {key[1], key[6], key[7]};
        if (key[3] == "client") {
            server = service(server);
            client = peer(key[0], server, key[0] == "user" ? "user" : kind);
        } else {
            client = service(client);
            const bool is_peer =
                key[3] == "server" || type == "database" || (is_untraced && !map_.nodes.contains(server));
            server = is_peer ? peer(key[1], client, kind) : service(server);
        }
        if (ServiceMap::Node& node = map_.nodes.at(server); node.kind != "service") node.count += count;
        const auto next = map_.edges.lower_bound({client, server, ""});
        const bool is_known =
            next != map_.edges.end() && std::get<0>(next->first) == client && std::get<1>(next->first) == server;
        if (!is_known || count.calls > 0 || count.failed > 0) map_.edges[{client, server, type}] += count;
        if (is_untraced) subtract_from_user(server, count);
    }

    [[nodiscard]] ServiceMap take() {
        std::set<ServiceKey> callers;
        for (const auto& [key, count] : map_.edges)
            callers.insert(std::get<0>(key));
        std::erase_if(map_.nodes,
                      [&](const auto& node) { return node.second.kind == "user" && !callers.contains(node.first); });
        return std::move(map_);
    }

  private:
    ServiceMap::Node& add_node(const ServiceKey& key, std::string_view kind) {
        const auto [node, is_new] = map_.nodes.try_emplace(key, ServiceMap::Node{kind, {}});
        if (is_new) by_name_[std::string(model::canonical_dependency(key[0]))].push_back(key);
        return node->second;
    }

    ServiceKey service(const ServiceKey& stored) {
        ServiceKey key = aliases_.resolve(stored);
        add_node(key, "outside");  // unless it has requests
        return key;
    }

    /// The node that `other` means by `name`, if one fits better than all others. It is never in another environment.
    [[nodiscard]] std::optional<ServiceKey> find_peer(std::string_view name, const ServiceKey& other) const {
        const auto candidates = by_name_.find(model::canonical_dependency(name));
        if (candidates == by_name_.end()) return std::nullopt;
        std::optional<ServiceKey> best;
        int best_score = -1;
        for (const ServiceKey& key : candidates->second) {
            const bool has_demo = key[2] == model::DEMO_ENVIRONMENT || other[2] == model::DEMO_ENVIRONMENT;
            if (key[2] != other[2] && (has_demo || (!key[2].empty() && !other[2].empty()))) continue;
            if (key == other && key[0] != name) continue;
            const int score = (key[2] == other[2] ? 2 : 0) + (key[1] == other[1] ? 1 : 0);
            if (score == best_score) best.reset();
            if (score > best_score) best = key;
            best_score = std::max(best_score, score);
        }
        return best;
    }

    /// The end of an edge that is known only by the name that `other` gives it. Capture adds a port to that name.
    ServiceKey peer(const std::string& name, const ServiceKey& other, std::string_view kind) {
        for (const std::string_view candidate : {std::string_view(name), model::host_without_port(name)})
            if (auto found = find_peer(candidate, other)) return *found;
        ServiceKey key = {std::string(model::canonical_dependency(name)), "", other[2]};
        add_node(key, kind);
        return key;
    }

    void subtract_from_user(const ServiceKey& server, const CallCount& count) {
        const std::optional<ServiceKey> user = find_peer("user", server);
        const auto edge = user ? map_.edges.find({*user, server, "call"}) : map_.edges.end();
        if (edge == map_.edges.end()) return;
        CallCount& rest = edge->second;
        rest.calls -= count.calls;
        if (rest.calls < 1)
            map_.edges.erase(edge);
        else
            rest.failed = std::clamp(rest.failed - count.failed, 0.0, rest.calls);
    }

    const ServiceAliases aliases_;
    ServiceMap map_;
    std::map<std::string, std::vector<ServiceKey>, std::less<>> by_name_;  // canonical
};

/// Dependencies are created by the first edge that names them: preferably one with an environment and without a port.
int edge_order(const TrendReader::Key& key) {
    return (key[5].empty() && key[7].empty() ? 2 : 0) + (model::host_without_port(key[1]) != key[1] ? 1 : 0);
}

}  // namespace

Result<ServiceMap> read_service_map(const TrendReader& trends) {
    ServiceMapBuilder builder(TRY(read_services(trends)));
    const TrendReader::Counts edges = TRY(trends.edges());
    std::multimap<int, const TrendReader::Counts::value_type*> ordered;
    for (const auto& edge : edges)
        ordered.emplace(edge_order(edge.first), &edge);
    for (const auto& [order, edge] : ordered)
        builder.add_edge(edge->first, edge->second, false);
    for (const auto& [key, count] : TRY(trends.untraced_calls()))
        builder.add_edge(key, count, true);
    for (const auto& [key, count] : TRY(trends.unparsed_edges()))
        builder.add_edge(key, count, false);
    return builder.take();
}

}  // namespace belfry::api
