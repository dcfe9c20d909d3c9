#include "app/components/catalog.h"

#include "api/belfry/kinds.h"
#include "app/exposure.h"
#include "base/log.h"
#include "cluster/startup.h"
#include "consumer/decode_or_wait.h"
#include "datapath/missing_data.h"
#include "resource/service.h"

namespace belfry::app {
namespace {

/// The catalog takes bytes, and passes over what it cannot read.
Result<std::shared_ptr<const void>> check_change(std::string_view payload) {
    TRY(catalog::decode_batch(payload));
    return std::shared_ptr<const void>();
}

/// A node that cannot decode a batch would stop applying definitions, including revocations of keys.
Status check_peers_read_batches(const cluster::ClusterNode* node) {
    if (node == nullptr) return {};
    for (const cluster::LinkState& link : node->parts->links->states())
        if (link.greeting.node != 0 && !link.greeting.reads_batches)
            return make_error(
                Code::conflict,
                "node {} runs an older version that cannot apply several changes atomically; upgrade it first",
                link.node);
    return {};
}

}  // namespace

Status CatalogComponent::open() {
    const std::string path = shared_.data.catalog();
    TRY(datapath::check_not_lost(shared_.files, shared_.data, datapath::entry::CATALOG, wal_));
    catalog_ = TRY(catalog::Catalog::open(path, shared_.config.catalog, shared_.clock).context("open the catalog"));
    stage_ = std::make_unique<consumer::CatalogStage>(*catalog_);
    TRY(datapath::check_not_behind(shared_.files, shared_.data, datapath::entry::CATALOG, wal_, stage_->stored_offset(),
                                   shared_.cluster != nullptr));
    consumer_ = std::make_unique<consumer::TopicConsumer>(
        wal_, static_cast<uint32_t>(queue::Topic::definitions),
        shared_.leadership.alone() ? nullptr : consumer::decode_or_wait<check_change>);
    consumer_->add_stage(*stage_);
    change_log_ = std::make_unique<QueueChanges>(wal_, shared_.leadership,
                                                 [this] { return check_peers_read_batches(shared_.cluster); });
    changes_ = std::make_unique<catalog::Changes>(*change_log_, *catalog_, shared_.clock);
    resources_ = std::make_shared<resource::Service>(*changes_, access_policy(shared_.config));
    resources_->add(api::dashboard_kind());
    sessions_ = TRY(catalog::Sessions::open(*catalog_, shared_.leadership.alone() ? nullptr : changes_.get())
                        .context("open the sessions"));
    return consumer_->start().context("start the catalog consumer");
}

void CatalogComponent::add_status(api::StatusFacts& out) const {
    out.limits.push_back({.key = "catalog.dashboards_max",
                          .value = static_cast<double>(shared_.config.catalog.dashboards_max),
                          .used = static_cast<double>(catalog_->snapshot()->dashboards.size()),
                          .unit = "dashboards"});
}

void CatalogComponent::every_minute() {
    for (const Status& done :
         {shared_.leadership.leads() ? sessions_->renew() : Status(), sessions_->flush(), catalog_->flush_key_uses()})
        if (!done.ok()) log_warn("app", "catalog maintenance failed", {{"error", done.error().message}});
}

Status CatalogComponent::copy_to(const SnapshotRequest& request) {
    const std::string path = datapath::Layout(request.directory).catalog();
    TRY(catalog_->copy_to(path));
    return TRY(shared_.files.open(path, OpenMode::write))->sync_data();
}

void CatalogComponent::stop() {
    consumer_->stop();
    (void)sessions_->flush();
    (void)catalog_->flush_key_uses();
}

bool CatalogComponent::has_keys() const {
    const api::AuthConfig& auth = shared_.config.auth;
    if (!auth.admin_key_file.empty() || !auth.ingest_key_file.empty()) return true;
    const auto known = catalog_->snapshot();
    return !known->keys.empty() || !known->documents(catalog::ACCOUNT)->empty();
}

}  // namespace belfry::app
