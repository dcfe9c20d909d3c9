#include "datapath/store_component.h"

#include "base/ascii.h"
#include "base/byte_size.h"
#include "base/disk_reserve.h"
#include "base/duration.h"
#include "base/log.h"
#include "base/plural.h"
#include "datapath/missing_data.h"

namespace belfry::datapath {
namespace {

constexpr int64_t STOP_WAIT_MS = 10'000;  // for the consumer to apply what is in the WAL
constexpr int64_t DELETION_WAIT_MS = 60'000;
constexpr uint64_t REPORTED_ATTEMPTS = 3;  // fewer failures may be transient

std::string_view name_of_work(std::string_view work) {
    return work == "seal" ? "flush" : work == "fold" ? "compaction" : work;
}

/// Every tenant can read the sentence, so it names no file.
api::ProblemFacts problem_of(const store::StoreTrouble& trouble, std::string_view store_name) {
    std::string_view cause = trouble.error;
    if (const size_t colon = cause.rfind(": "); colon != std::string_view::npos) cause.remove_prefix(colon + 2);
    if (cause.find('/') != std::string_view::npos) cause = "see the server log";
    const bool is_flush = trouble.work == "seal";
    return {is_flush,
            fmt::format("The {}'s {} keeps failing ({}){}.", store_name, name_of_work(trouble.work), cause,
                        is_flush ? "; its new data remains in the WAL" : ""),
            reports_no_space(trouble.error) ? model::HealthCheck::disk : model::HealthCheck::storage,
            fmt::format("{} {}", store_name, name_of_work(trouble.work))};
}

std::string describe_troubles(const store::StoreStatus& status) {
    std::string out;
    for (const store::StoreTrouble& t : status.troubles)
        out += fmt::format("{}{} failed {}, retrying: {}", out.empty() ? "" : "; ", name_of_work(t.work),
                           plural(t.attempts, "time"), t.error);
    return out;
}

std::string describe_corruption(const store::StoreStatus& status) {
    if (status.corrupt_files.empty()) return "";
    const size_t others = status.corrupt_files.size() - 1;
    return fmt::format(", {} in {}{}", plural(status.corrupt_blocks, "corrupt block"), status.corrupt_files.front(),
                       others == 0 ? "" : " and " + plural(others, "more file"));
}

}  // namespace

Status StoreComponent::open() {
    const Layout& data = environment_.data;
    TRY(check_not_lost(environment_.files, data, entry(), wal_));
    const Freshness freshness = TRY(check_manifest_is_current(environment_.files, data, entry(), wal_));
    TRY(open_writer());
    base_ = TRY(open_store(data.path_of(entry())));
    update_disk_pressure();
    if (freshness == Freshness::has_gap) TRY(base_->record_gap());
    TRY(mark_created(environment_.files, data, entry(), wal_, base_->covered_offset()));
    if (description_.has_exceptions && environment_.event_collector != nullptr && environment_.shard_name.empty())
        exception_hold_.begin_replay(wal_, entry().topic, base_->covered_offset());
    consumer_ =
        std::make_unique<consumer::TopicConsumer>(wal_, static_cast<uint32_t>(entry().topic), description_.decoder);
    consumer_->add_stage(*this);
    TRY(consumer_->start().context("start the consumer of the {}", description_.store));
    is_running_ = true;
    return {};
}

bool StoreComponent::update_disk_pressure() {
    if (environment_.origin != nullptr) return false;  // the files are a cache, and eviction frees their space
    const Result<DiskSpace> disk = environment_.files.space(environment_.data.path_of(entry()));
    if (!disk.ok()) return false;
    const uint64_t reserve_bytes = queue::required_free_bytes(environment_.config.queue, *disk);
    const bool is_full = disk->free_bytes <= reserve_bytes;
    base_->set_disk_pressure(reserve_bytes, is_full);
    return is_full;
}

Status StoreComponent::prepare_deletion() {
    if (!update_disk_pressure()) return {};
    const std::string directory = environment_.data.path_of(entry());
    const auto has_space = [&] { return flush().ok() && !is_disk_exhausted(directory); };
    settle();
    if (has_space()) return {};
    DiskReserve(environment_.data.path()).release(DiskReserve::BALLAST);
    if (has_space()) return {};
    return make_error(Code::try_again,
                      "{}, and a deletion needs space to flush the {} first: free some space or shorten retention",
                      queue::DISK_FULL_ERROR, description_.store);
}

uint64_t StoreComponent::disk_budget_bytes() const {
    const auto& live = environment_.config.server.live_retention;
    return live ? live->bytes_max.load() : 0;
}

void StoreComponent::maintain() {
    base_->set_disk_budget(disk_budget_bytes());
    update_disk_pressure();
    if (Status done = base_->maintain(); !done.ok())
        log_warn("app", fmt::format("{} maintenance failed; will retry", description_.store),
                 {{"error", done.error().message}});
    after_maintenance();
}

void StoreComponent::scrub_if_due() {
    if (!scrub_schedule_.begin_if_due()) return;
    const auto throttle = [this](uint64_t bytes) { scrub_schedule_.throttle(bytes); };
    if (Status done = base_->scrub(throttle); !done.ok())
        log_warn("app", fmt::format("cannot scrub all files of the {}", description_.store),
                 {{"error", done.error().message}});
}

void StoreComponent::cancel() {
    if (base_ != nullptr) base_->stop();
}

void StoreComponent::stop() {
    cancel();
    if (!std::exchange(is_running_, false)) return;
    consumer_->settle(STOP_WAIT_MS);  // does not wait for a deletion whose rewrite was canceled
    exception_hold_.release();
    if (Status done = consumer_->flush(); !done.ok())
        log_warn("app", fmt::format("cannot flush the {}; its data remains in the WAL", description_.store),
                 {{"error", done.error().message}});
    consumer_->stop();
}

Status StoreComponent::snapshot(const Layout& target, bool with_head) {
    return base_->snapshot(target.path_of(entry()), with_head).context("snapshot of the {}", description_.store);
}

Status StoreComponent::wait_for_deletion(uint64_t offset) const {
    if (consumer_->wait_applied(offset + 1, DELETION_WAIT_MS)) return {};
    for (const consumer::StageStatus& stage : consumer_->status())
        if (stage.state == consumer::StageState::retrying)
            return make_error(Code::try_again, "the deletion is recorded, but {} is blocked: {}", stage.name,
                              stage.error);
    return make_error(Code::timeout, "the deletion is recorded and will be applied, but did not finish within {} ms",
                      DELETION_WAIT_MS);
}

void StoreComponent::add_store_status(const store::StoreStatus& status,
                                      const Usage& usage,
                                      api::StatusFacts& out) const {
    const std::string section(description_.section);
    std::string kept = format_duration_ms(usage.retention_ms);
    if (usage.retention_bytes > 0) kept += " or " + format_size(static_cast<double>(usage.retention_bytes));
    std::string detail = plural(usage.head_items, description_.item) + " in memory";
    if (usage.retention_rules > 0) detail += ", " + plural(usage.retention_rules, section + ".retention rule");
    if (status.files_past_retention > 0)
        detail += fmt::format(", {} deleted", plural(status.files_past_retention, "expired file"));
    if (status.bytes_past_size > 0)
        detail += fmt::format(", {} bytes deleted by {}.retention_bytes", status.bytes_past_size, section);
    out.stores.push_back(
        {.id = section,
         .title = std::string(description_.title),
         .bytes = status.disk_bytes,
         .bytes_per_day = status.bytes_per_day > 0 ? std::optional(status.bytes_per_day) : std::nullopt,
         .kept = std::move(kept),
         .files = status.files.size(),
         .series = usage.series,
         .samples = usage.stored_items + usage.head_items,
         .detail = detail + usage.detail + describe_corruption(status),
         .damaged = status.quarantined_files + status.corrupt_blocks});
    for (api::ConsumerFacts& reader : out.consumers)
        if (reader.id == name()) reader.error = describe_troubles(status);
    for (const store::StoreTrouble& trouble : status.troubles) {
        api::ProblemFacts problem = problem_of(trouble, description_.store);
        problem.alerts = true;
        // The status reports a shortage of disk space itself.
        const bool is_explained =
            problem.is_error ? out.disk.guard == api::DiskGuard::full : out.disk.guard != api::DiskGuard::ok;
        if (trouble.attempts >= REPORTED_ATTEMPTS && !is_explained) out.problems.push_back(std::move(problem));
    }
    if (status.stall)
        out.problems.push_back(
            {true,
             fmt::format("The {}'s {} has made no progress for {} s; its disk may have stalled.", description_.store,
                         status.stall->is_flush ? "flush" : "compaction", status.stall->duration_ms / 1000),
             model::HealthCheck::storage, std::string(description_.store)});
    if (!status.work.empty())
        out.work.push_back({.title = status.work, .done_ratio = status.work_done_ratio, .left_ms = std::nullopt});
    out.memory.parts.push_back({.title = lower(description_.title) + ": not yet flushed", .bytes = usage.head_bytes});
    if (usage.retention_bytes > 0)
        add_limit(out, section + ".retention_bytes", usage.retention_bytes, status.disk_bytes, "bytes");
    add_limit(out, section + ".head_bytes_max", usage.head_bytes_max, usage.head_bytes, "bytes");
}

void StoreComponent::add_offender(api::StatusFacts& out,
                                  const std::string& subject,
                                  std::string_view effect,
                                  const std::optional<CardinalityOffender>& offender) const {
    if (!offender) return;
    const std::string size =
        format_size(static_cast<double>(environment_.config.server.cardinality_budget->bytes_max()));
    const auto tell = [&](std::string_view tenant, std::string_view cause) {
        out.problems.push_back({.sentence = fmt::format("{} to stay within the memory budget of {} ({}): {}.", effect,
                                                        size, CardinalityBudget::KEY, cause),
                                .check = model::HealthCheck::cardinality,
                                .subject = subject,
                                .tenant = std::string(tenant),
                                .alerts = true});
    };
    // Only the offending tenant sees its names. The operators learn which tenant it is.
    const std::string_view tenant = offender->tenant.empty() ? model::DEFAULT_TENANT : offender->tenant;
    tell(tenant, offender->description);
    if (tenant != model::DEFAULT_TENANT) tell(model::DEFAULT_TENANT, fmt::format("tenant {} uses the most", tenant));
}

void StoreComponent::add_limit(
    api::StatusFacts& out, std::string key, uint64_t value, uint64_t used, std::string unit) {
    out.limits.push_back({.key = std::move(key),
                          .value = static_cast<double>(value),
                          .used = static_cast<double>(used),
                          .unit = std::move(unit)});
}

}  // namespace belfry::datapath
