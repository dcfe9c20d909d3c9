#include "app/delegated_scrapes.h"

#include "base/hash.h"
#include "cluster/forwarding/forwarded_samples.h"
#include "shard/wire.h"

namespace belfry::shard {

/// What processing a response needs of its job and target. No credentials.
struct ScrapeRecipe {
    ingest::scrape::JobConfig job;
    std::vector<model::RelabelRule> relabel;
    ingest::scrape::TargetPlan plan;
};

void fields(auto& wire, model::RelabelRule& v) {
    wire(v.action, v.source_labels, v.separator, v.regex, v.target_label, v.replacement, v.modulus);
}

void fields(auto& wire, ScrapeRecipe& v) {
    ingest::scrape::JobLimits& limits = v.job.limits;
    wire(v.job.name, v.job.honor_labels, v.job.honor_timestamps, v.job.track_timestamps_staleness,
         v.job.native_histograms, v.job.classic_histograms, v.job.fallback_protocol, limits.body_bytes, limits.samples,
         limits.labels, limits.label_name_bytes, limits.label_value_bytes, limits.native_buckets, v.relabel,
         v.plan.labels, v.plan.interval_ms, v.plan.timeout_ms);
}

void fields(auto& wire, model::MetricMetadata& v) {
    wire(v.name, v.type, v.unit, v.help);
}

}  // namespace belfry::shard

namespace belfry::app {
namespace {

using ingest::scrape::Download;
using ingest::scrape::StoredScrape;
using ingest::scrape::Target;

enum class ScrapeStep : uint8_t { store, end_series };

void put_error(shard::WireWriter& out, const std::optional<Error>& error) {
    out(error.has_value());
    if (error) out(error->code, error->message);
}

Result<std::optional<Error>> read_error(shard::WireReader& in) {
    bool has_error = false;
    Code code = Code::internal;
    std::string message;
    TRY(in.read(has_error));
    if (has_error) TRY(in.read(code, message));
    return has_error ? std::optional(Error(code, message)) : std::nullopt;
}

std::string recipe_of(const Target& target) {
    const ingest::scrape::JobConfig& job = *target.job;
    shard::ScrapeRecipe out{.job = {.name = job.name,
                                    .honor_labels = job.honor_labels,
                                    .honor_timestamps = job.honor_timestamps,
                                    .track_timestamps_staleness = job.track_timestamps_staleness,
                                    .native_histograms = job.native_histograms,
                                    .classic_histograms = job.classic_histograms,
                                    .fallback_protocol = job.fallback_protocol,
                                    .limits = job.limits},
                            .plan = {.labels = target.plan.labels,
                                     .interval_ms = target.plan.interval_ms,
                                     .timeout_ms = target.plan.timeout_ms}};
    std::ranges::transform(job.metric_relabel, std::back_inserter(out.relabel), &model::Relabel::rule);
    return shard::to_wire(out);
}

/// Targets with the same labels may differ in their URL.
std::string scrape_request(ScrapeStep step, const Target& target, int64_t time_ms) {
    return shard::to_wire(step, hash64(target.plan.key()), recipe_of(target), time_ms);
}

Status open_target(std::string_view recipe_bytes, std::optional<Target>& out) {
    shard::ScrapeRecipe recipe;
    TRY(shard::WireReader(recipe_bytes).read(recipe));
    for (model::RelabelRule& rule : recipe.relabel)
        recipe.job.metric_relabel.push_back(TRY(model::Relabel::make(std::move(rule))));
    out.emplace(std::make_shared<const ingest::scrape::JobConfig>(std::move(recipe.job)), std::move(recipe.plan));
    return {};
}

Result<Download> read_download(shard::WireReader& in, int64_t time_ms, const Clock& clock) {
    int64_t elapsed_ns = 0;
    TRY(in.read(elapsed_ns));
    Download out{.time_ms = time_ms, .start_ns = clock.monotonic_ns() - elapsed_ns};
    if (std::optional<Error> error = TRY(read_error(in))) {
        out.response = *std::move(error);
        return out;
    }
    http::FetchResponse response{.status = 200, .headers = {{"content-type", ""}, {"content-encoding", ""}}};
    TRY(in.read(response.headers[0].second, response.headers[1].second, response.body));
    out.response = std::move(response);
    return out;
}

}  // namespace

std::optional<StoredScrape> ScrapeSender::store(Target& target, const Download& download) {
    target.worker = tasks_.choose(hash64(target.plan.key()));
    if (target.worker == 0) return std::nullopt;
    std::string request = scrape_request(ScrapeStep::store, target, download.time_ms);
    shard::WireWriter out(request);
    out(target.metadata_hash, download.elapsed_ns);
    put_error(out, download.response.ok() ? std::nullopt : std::optional(download.response.error()));
    if (const Result<http::FetchResponse>& response = download.response; response.ok())
        out(response->header("content-type"), response->header("content-encoding"), response->body);
    const auto run = [&]() -> Result<StoredScrape> {
        const std::string bytes =
            TRY(tasks_.run(target.worker, shard::LeaderTask::scrape, request, [] { return Status(); }));
        shard::WireReader in(bytes);
        StoredScrape stored{.error = TRY(read_error(in))};
        std::string_view outcome;
        uint64_t hash = 0;
        std::vector<model::MetricMetadata> metadata;
        TRY(in.read(outcome, stored.exposed, stored.series, stored.body_bytes, stored.duration_s, hash, metadata));
        stored.written = TRY(cluster::decode_outcome(outcome));
        if (std::exchange(target.metadata_hash, hash) == hash) return stored;
        auto list = std::make_shared<ingest::scrape::MetadataList>();
        for (model::MetricMetadata& one : metadata)
            list->push_back(metadata_.share(std::move(one)));
        const std::lock_guard lock(target.mutex);
        target.metadata = std::move(list);
        return stored;
    };
    Result<StoredScrape> stored = run();
    if (stored.ok()) return *std::move(stored);
    target.worker = 0;
    target.metadata_hash = 0;
    return std::nullopt;
}

bool ScrapeSender::end_series(Target& target, int64_t time_ms) {
    return tasks_
        .run(target.worker, shard::LeaderTask::scrape, scrape_request(ScrapeStep::end_series, target, time_ms),
             [] { return Status(); })
        .ok();
}

ScrapeWorker::ScrapeWorker(Clock& clock, const ingest::scrape::ScraperConfig& config, ingest::MetricSink sink)
    : clock_(clock),
      scraper_({.clock = clock, .config = config, .sink = std::move(sink), .stats = uncounted_.add("scrape", "", "")}) {
}

Result<std::string> ScrapeWorker::serve(std::string_view request) {
    constexpr int64_t IDLE_INTERVALS = 5;  // the series of a removed target end after three
    shard::WireReader in(request);
    ScrapeStep step = ScrapeStep::store;
    uint64_t key = 0;
    std::string_view recipe;
    int64_t time_ms = 0;
    TRY(in.read(step, key, recipe, time_ms));
    std::unique_lock lookup(mutex_);
    std::shared_ptr<Entry>& place = entries_[hash64(recipe, key)];
    const std::shared_ptr<Entry> entry = place ? place : (place = std::make_shared<Entry>());
    lookup.unlock();
    const std::lock_guard lock(entry->mutex);
    if (!entry->target) {
        entry->expires_ms = 0;
        TRY(open_target(recipe, entry->target));
    }
    Target& target = *entry->target;
    entry->expires_ms = clock_.monotonic_ms() + IDLE_INTERVALS * target.plan.interval_ms;
    if (step == ScrapeStep::end_series) {
        if (scraper_.end_series(target, time_ms)) return std::string();
        return make_error(Code::unavailable, "cannot write the staleness markers");
    }
    uint64_t known_hash = 0;
    TRY(in.read(known_hash));
    StoredScrape stored = scraper_.store(target, TRY(read_download(in, time_ms, clock_)));
    const ingest::WriteOutcome outcome = TRY(std::move(stored.written));
    std::vector<model::MetricMetadata> metadata;
    const bool has_changed = std::exchange(entry->hashed_metadata, target.metadata) != target.metadata;
    if (has_changed || known_hash != entry->metadata_hash) {
        for (const auto& one : *target.metadata)
            metadata.push_back(*one);
        entry->metadata_hash = hash64(shard::to_wire(metadata));
    }
    std::string response;
    shard::WireWriter out(response);
    put_error(out, stored.error);
    out(cluster::encode_outcome(outcome), stored.exposed, stored.series, stored.body_bytes, stored.duration_s,
        entry->metadata_hash, metadata);
    return response;
}

void ScrapeWorker::forget_idle_targets() {
    const std::lock_guard lock(mutex_);
    std::erase_if(entries_, [this](const auto& entry) { return entry.second->expires_ms < clock_.monotonic_ms(); });
}

}  // namespace belfry::app
