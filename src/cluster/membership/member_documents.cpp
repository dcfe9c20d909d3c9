#include "cluster/membership/member_documents.h"

#include "base/json.h"
#include "model/labels.h"

#include <set>

namespace belfry::cluster {
namespace {

std::string id_of(std::string_view cluster, NodeId node) {
    return fmt::format("{}-{}", cluster, node);
}

/// Of every document, also of nodes that have left.
std::vector<Member> all_in(const catalog::Catalog& catalog, std::string_view cluster, bool only_leaving = false) {
    std::vector<Member> out;
    const auto documents = catalog.snapshot()->documents(CLUSTER_MEMBER);
    for (const auto& [id, document] : *documents) {
        const auto json = JsonView::parse(document->json);
        const int64_t node = json.ok() ? json->int_or("node", 0) : 0;
        if (node <= 0 || node >= UINT32_MAX || json->string_or("cluster", "") != cluster) continue;
        if (only_leaving && !json->bool_or("leaving", false)) continue;
        out.push_back({static_cast<NodeId>(node), json->string_or("name", ""), json->string_or("address", "")});
    }
    std::sort(out.begin(), out.end(), [](const Member& a, const Member& b) { return a.node < b.node; });
    return out;
}

}  // namespace

std::vector<Member> members_in(const catalog::Catalog& catalog, std::string_view cluster) {
    std::vector<Member> out = all_in(catalog, cluster);
    std::erase_if(out, [](const Member& member) { return member.address.empty(); });
    return out;
}

std::vector<NodeId> leaving_in(const catalog::Catalog& catalog, std::string_view cluster) {
    std::vector<NodeId> out;
    for (const Member& member : all_in(catalog, cluster, true))
        out.push_back(member.node);
    return out;
}

std::vector<NodeId> removed_in(const catalog::Catalog& catalog, std::string_view cluster) {
    std::vector<NodeId> out;
    for (const Member& member : all_in(catalog, cluster))
        if (member.address.empty()) out.push_back(member.node);
    return out;
}

Status MemberChanges::save(const Member& member, std::string_view by) {
    return write(member, std::ranges::count(leaving_in(catalog_, cluster_), member.node) > 0, by);
}

Status MemberChanges::mark_leaving(const Member& member, std::string_view by) {
    return write(member, true, by);
}

Status MemberChanges::write(const Member& member, bool leaving, std::string_view by) {
    JsonWriter json;
    json.begin_object().field("cluster", cluster_).field("node", member.node);
    if (leaving) json.field("leaving", true);
    json.field("name", member.name).field("address", member.address).end_object();
    TRY(changes_.save_document({.kind = std::string(CLUSTER_MEMBER),
                                .id = id_of(cluster_, member.node),
                                .tenant = std::string(model::DEFAULT_TENANT),
                                .name = {},
                                .json = json.take()},
                               by));
    return {};
}

Result<Member> MemberChanges::add(std::string_view name, const std::string& address, std::string_view by) {
    Member out{.name = std::string(name), .address = address};
    std::set<std::string> names;
    for (const Member& member : all_in(catalog_, cluster_)) {
        if (member.address == address)
            return make_error(
                Code::conflict,
                "{} is the address of node {}: if that node is gone, remove it first (belfry cluster remove {})",
                address, member.node, member.node);
        out.node = std::max(out.node, member.node);
        names.insert(member.name);
    }
    out.node++;
    for (int i = 2; names.contains(out.name); ++i)
        out.name = fmt::format("{}-{}", name, i);
    TRY(save(out, by));
    return out;
}

Status MemberChanges::remove(NodeId node, std::string_view by) {
    return write({.node = node}, false, by);
}

}  // namespace belfry::cluster
