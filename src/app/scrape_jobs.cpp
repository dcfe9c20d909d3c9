#include "app/scrape_jobs.h"

#include "base/json.h"
#include "base/log.h"

namespace belfry::app {
namespace {

constexpr int64_t INTERVAL_MS_MIN = 1'000;
constexpr int64_t TIMEOUT_MS = 10'000;

/// The job as a scrape configuration, so that one reader checks both. JSON is YAML, too.
std::string configuration_of(const catalog::ScrapeJob& job) {
    JsonWriter json;
    json.begin_object().key("scrape_configs").begin_array().begin_object();
    json.field("job_name", job.name)
        .field("scheme", job.scheme)
        .field("metrics_path", job.path.substr(0, job.path.find('?')));
    json.field("scrape_interval", fmt::format("{}ms", job.interval_ms));
    json.field("scrape_timeout", fmt::format("{}ms", std::min(TIMEOUT_MS, job.interval_ms)));
    if (!job.username.empty())
        json.key("basic_auth")
            .begin_object()
            .field("username", job.username)
            .field("password", job.password)
            .end_object();
    if (!job.token.empty()) json.key("authorization").begin_object().field("credentials", job.token).end_object();
    if (job.any_certificate) json.key("tls_config").begin_object().field("insecure_skip_verify", true).end_object();
    json.key("static_configs").begin_array().begin_object().key("targets").begin_array();
    for (const std::string& target : job.targets)
        json.string(target);
    json.end_array().key("labels").begin_object();
    for (const auto& [name, value] : job.labels)
        json.field(name, value);
    json.end_object().end_object().end_array().end_object().end_array().end_object();
    return json.take();
}

}  // namespace

Result<std::shared_ptr<const ingest::scrape::JobConfig>> ScrapeJobs::config_of(const catalog::ScrapeJob& job) {
    const ingest::scrape::ScrapeFile file = TRY(ingest::scrape::read_scrape_config(configuration_of(job), ""));
    if (file.jobs.size() != 1) return make_error(Code::invalid, "job {} must define exactly one scrape job", job.name);
    const size_t query = job.path.find('?');
    if (query == std::string::npos) return file.jobs.front();
    auto out = std::make_shared<ingest::scrape::JobConfig>(*file.jobs.front());
    out->query = job.path.substr(query + 1);
    out->fingerprint += out->query;
    return std::shared_ptr<const ingest::scrape::JobConfig>(std::move(out));
}

Status ScrapeJobs::check(const catalog::ScrapeJob& job) const {
    if (job.interval_ms < INTERVAL_MS_MIN) return make_error(Code::invalid, "interval_ms must be at least 1000");
    for (const std::string& target : job.targets) {
        if (target.empty()) return make_error(Code::invalid, "a target must be host:port and cannot be empty");
    }
    const auto config = config_of(job);
    if (!config.ok()) return config.error();
    const std::lock_guard lock(mutex_);
    for (const ingest::scrape::PoolView& pool : manager_.pools()) {
        const bool added = std::any_of(given_.begin(), given_.end(), [&](const auto& given) {
            return given->name == pool.job->name && given->fingerprint == pool.job->fingerprint;
        });
        if (pool.job->name == job.name && !added)
            return make_error(Code::conflict, "the configuration already has a job {}: choose another name", job.name);
    }
    return {};
}

void ScrapeJobs::sync(ingest::scrape::ScrapeManager::Markers markers) {
    const std::lock_guard lock(mutex_);
    const auto snapshot = catalog_.snapshot();
    std::shared_ptr<const catalog::Documents> now = snapshot->documents(catalog::SCRAPE_JOB);
    if (now == seen_) return;
    std::vector<std::shared_ptr<const ingest::scrape::JobConfig>> jobs;
    for (const auto& [id, document] : *now) {
        const auto job = catalog::read_scrape_job(*document);
        auto config =
            job.ok() ? config_of(*job) : Result<std::shared_ptr<const ingest::scrape::JobConfig>>(job.error());
        if (config.ok())
            jobs.push_back(*std::move(config));
        else
            log_warn("scrape", "skipped an invalid scrape job that was added through the API",
                     {{"job", document->name}, {"error", config.error().message}});
    }
    given_ = jobs;
    manager_.set_more_jobs(std::move(jobs), markers);
    seen_ = std::move(now);
}

}  // namespace belfry::app
