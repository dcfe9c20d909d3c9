#include "shard/merge_starts.h"

#include "base/json.h"
#include "model/labels.h"

namespace belfry::shard {
namespace {

constexpr std::string_view MERGE_STARTS_KIND = "shard_merge_starts";  // a document's ID is the tenant

void restore_starts(ThresholdMetrics::Merged& metrics, std::string_view saved, int64_t now_ms) {
    const Result<JsonView> json = JsonView::parse(saved);
    if (!json.ok()) return;
    for (auto& [name, since_ms] : metrics)
        since_ms = std::min(json->int_or(name, since_ms), now_ms);
}

std::string encode_starts(const ThresholdMetrics::Merged& metrics) {
    JsonWriter json;
    json.begin_object();
    for (const auto& [name, since_ms] : metrics)
        json.field(name, since_ms);
    return json.end_object().take();
}

}  // namespace

Status sync_merge_starts(ThresholdMetrics::MergedByTenant& wanted,
                         const catalog::Catalog& catalog,
                         catalog::Changes& changes,
                         int64_t now_ms) {
    const auto saved = catalog.snapshot()->documents(MERGE_STARTS_KIND);
    std::vector<catalog::Document> changed;
    for (auto& [tenant, metrics] : wanted) {
        const auto found = saved->find(tenant);
        if (found != saved->end()) restore_starts(metrics, found->second->json, now_ms);
        std::string json = encode_starts(metrics);
        if (found != saved->end() && found->second->json == json) continue;
        changed.push_back({.kind = std::string(MERGE_STARTS_KIND),
                           .id = tenant,
                           .tenant = std::string(model::DEFAULT_TENANT),
                           .json = std::move(json)});
    }
    for (const auto& [tenant, document] : *saved)
        if (!wanted.contains(tenant))
            TRY(changes.remove_document(MERGE_STARTS_KIND, tenant, model::DEFAULT_TENANT, "belfry"));
    for (catalog::Document& document : changed)
        TRY(changes.save_document(std::move(document), "belfry"));
    return {};
}

}  // namespace belfry::shard
