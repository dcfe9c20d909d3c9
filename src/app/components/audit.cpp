#include "app/components/audit.h"

#include "app/components/cluster.h"
#include "audit/changes.h"
#include "audit/routes.h"
#include "audit/search.h"
#include "base/log.h"
#include "base/number.h"
#include "cluster/forwarding/forwarded_records.h"
#include "cluster/links/links.h"

#include <chrono>
#include <utility>

namespace belfry::app {
namespace {

constexpr int64_t AUDIT_WRITE_TIMEOUT_MS = 2'000;

}  // namespace

AuditComponent::AuditComponent(Shared& shared, queue::Queue& wal, CatalogComponent& catalog)
    : shared_(shared),
      wal_(wal),
      catalog_(catalog),
      table_(catalog.catalog()),
      log_(
          shared.config.audit,
          shared.clock,
          [this](std::string entries) { return write(std::move(entries)); },
          [this](const std::string& id) {
              const auto snapshot = catalog_.catalog().snapshot();
              const auto found = snapshot->keys.find(id);
              return found != snapshot->keys.end() ? found->second.name : std::string();
          }) {}

Status AuditComponent::open() {
    shared_.audit_log = &log_;
    catalog_.changes().set_auditor([this](const catalog::Change& change) {
        return audit::entries_of_change(change, *catalog_.catalog().snapshot(), catalog_.resources(), log_);
    });
    return {};
}

void AuditComponent::add_routes(http::Router& router) {
    audit::add_audit_routes(router, {.config = shared_.config.audit, .table = table_, .log = log_});
}

Result<uint64_t> AuditComponent::append(std::string record) {
    if (shared_.cluster == nullptr || shared_.leadership.may_act()) {
        queue::Append own;  // not admitted as metadata, so that anonymous clients cannot use up the disk reserve
        own.topic = static_cast<uint32_t>(queue::Topic::definitions);
        own.payload = std::move(record);
        own.expected_epoch = shared_.leadership.fence();
        return TRY(wal_.append(std::move(own))).wait();
    }
    const cluster::NodeContext node = node_context(shared_);
    const auto leader = TRY(node.other_leader());
    const std::string message = cluster::encode_record({.topic = queue::Topic::definitions, .payload = record});
    const std::string offset = TRY(node.links().call(leader, cluster::Call::record, message, AUDIT_WRITE_TIMEOUT_MS));
    return parse_uint(offset).value_or(0);
}

Status AuditComponent::write(std::string entries) {
    const uint64_t offset = TRY(append(catalog::AuditTable::record_of(std::move(entries))));
    (void)catalog_.catalog().wait_applied(offset, AUDIT_WRITE_TIMEOUT_MS);  // durable in either case
    return {};
}

void AuditComponent::every_second() {
    if (flush_.valid()) {
        if (flush_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) return;
        const Status flushed = flush_.get();
        if (!std::exchange(is_failing_, !flushed.ok()) && !flushed.ok())
            log_warn("audit", "cannot write to the audit log; retrying", {{"error", flushed.error().message}});
    }
    if (log_.needs_flush()) flush_ = std::async(std::launch::async, [this] { return log_.flush(); });
}

void AuditComponent::every_minute() {
    const Status done = audit::enforce_retention(table_, shared_.config.audit, shared_.clock.settled_ms());
    if (!done.ok()) log_warn("audit", "retention failed", {{"error", done.error().message}});
}

void AuditComponent::stop() {
    if (flush_.valid()) flush_.wait();
    log_.close_window();
    if (const Status flushed = log_.flush(); !flushed.ok())
        log_warn("audit", "pending entries were lost at shutdown", {{"error", flushed.error().message}});
    catalog_.changes().set_auditor(nullptr);
}

}  // namespace belfry::app
