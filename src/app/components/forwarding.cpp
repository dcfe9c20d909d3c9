#include "app/components/forwarding.h"

#include "api/prometheus/bulk_api.h"
#include "base/log.h"
#include "datapath/agent_directory.h"
#include "forward/server_check.h"

#include <algorithm>

namespace belfry::app {
namespace {

constexpr std::string_view BUFFER_IS_KEPT =
    "The forwarding buffer is kept, and its disk space is freed when the destination accepts the data.";

/// Every tenant sees this, so the URL and the response body appear only in the consumer's error.
std::optional<api::ProblemFacts> problem_of(const forward::DestinationStatus& d, std::string_view title) {
    const bool is_discarding = d.rejection_status != 0 && d.delivery_error().empty();
    if (d.rejection_status != 0 && !is_discarding)
        return {{true,
                 fmt::format("Forwarding is blocked: the destination of \"{}\" responds with HTTP {}{}. Data is "
                             "buffered and retried.",
                             title, d.rejection_status, d.rejection_status < 300 ? forward::FOREIGN_RESPONSE_NOTE : ""),
                 model::HealthCheck::forwarding, d.consumer}};
    // `overflow_problem` covers all destinations.
    if (!d.has_recent_loss || (d.overflow_items > 0 && d.records_given_up == 0 && !is_discarding)) return std::nullopt;
    // An agent's server reports what it rejects, with the reason. Only an overflowing backlog is the agent's own loss.
    const bool is_rejection = d.backlog && d.records_given_up == 0;
    const model::HealthCheck check = !d.backlog     ? model::HealthCheck::data_loss
                                     : is_rejection ? model::HealthCheck::forwarding
                                                    : model::HealthCheck::backlog;
    if (is_discarding)
        return {{true,
                 fmt::format("Forwarded data is being discarded: the destination of \"{}\" responds with HTTP {}.",
                             title, d.rejection_status),
                 check, d.consumer}};
    return {{.is_error = d.records_given_up > 0 && !d.trouble.empty(),
             .sentence = fmt::format("Some data of \"{}\" was discarded in the last hour{}.", title,
                                     d.backlog && !is_rejection ? ", because the backlog exceeded forward.keep_bytes"
                                                                : "; see the server log"),
             .check = check,
             .subject = d.consumer,
             .alerts = !is_rejection}};
}

std::optional<api::ProblemFacts> overflow_problem(const std::vector<forward::DestinationStatus>& all) {
    std::string sentence = forward::describe_overflow(all, "forward.keep_bytes");
    if (sentence.empty()) return std::nullopt;
    const auto is_overflowing = [](const auto& d) { return d.overflow_items > 0 && !d.trouble.empty(); };
    return {{.is_error = std::ranges::any_of(all, is_overflowing),
             .sentence = std::move(sentence),
             .check = model::HealthCheck::backlog,
             .alerts = true}};
}

/// While current data is delivered, the age of an agent's backlog is not consumer lag, and raises no alarm.
void show_backlog(const forward::DestinationStatus::Backlog& backlog,
                  bool is_failing,
                  api::ConsumerFacts& consumer,
                  api::StatusFacts& out) {
    constexpr int64_t SHOWN_FROM_MS = 10'000;
    const bool is_behind = backlog.age_ms >= SHOWN_FROM_MS;
    consumer.position = consumer.end - std::min(consumer.end, backlog.records);
    consumer.lag_ms = is_failing ? backlog.age_ms : 0;
    consumer.state = is_behind ? api::ConsumerState::behind : api::ConsumerState::in_step;
    if (is_behind && !is_failing)
        out.problems.push_back({false,
                                fmt::format("\"{}\" is delivering a backlog of {} records; current data is sent first.",
                                            consumer.title, backlog.records),
                                model::HealthCheck::lag, consumer.id});
}

Status validate_destinations(const cluster::ConfigFiles& replicated) {
    for (const auto& [name, text] : replicated.files)
        (void)TRY(forward::decode_destinations(text, replicated.path));
    return {};
}

}  // namespace

/// A leader that was paused may not know yet that another one goes on in its place.
forward::Post ForwardComponent::post_while_leading(const forward::DestinationConfig& config,
                                                   Clock& clock,
                                                   int cancel_fd) const {
    forward::Post post = forward::post_to(config, clock, cancel_fd);
    if (shared_.leadership.alone()) return post;
    return [this, post = std::move(post)](const auto& headers, const std::string& body) -> Result<forward::PostAnswer> {
        if (!shared_.leadership.may_act()) return make_error(Code::unavailable, "this node is not the leader");
        return post(headers, body);
    };
}

void ForwardComponent::remember_destinations(Shared& shared) {
    if (shared.config.forward.file.empty()) return;
    Result<forward::Destinations> read = forward::load_destinations(shared.files, shared.config.forward.file);
    if (read.ok()) shared.startup_destinations = std::make_shared<const forward::Destinations>(*std::move(read));
}

Status ForwardComponent::open() {
    model::Labels external = TRY(api::parse_external_labels(shared_.config.bulk.external_labels));
    forward::ForwardConfig config = shared_.config.forward;
    config.file = files_.path("forward.file", config.file, validate_destinations);
    if (shared_.config.shards.is_enabled()) config = {};  // each shard forwards its own data
    Result<forward::Destinations> read =
        config.file.empty() ? forward::Destinations() : forward::load_destinations(shared_.files, config.file);
    if (!read.ok() && shared_.startup_destinations) {
        log_error("forward", "using the destinations that this node read at startup",
                  {{"error", read.error().message}});
        read = *shared_.startup_destinations;
    }
    forward::Destinations destinations = TRY(std::move(read));
    forward::SeriesNames names = {
        .labels_of = [this](auto ids, const auto& visit) { metrics_.store().head_labels(ids, visit); },
        .wait_applied = [this](uint64_t offset) { metrics_.wait_applied(offset); }};
    if (config.only) names = datapath::saved_series_names(shared_.files, shared_.data);
    forwarder_ = TRY(
        forward::Forwarder::open({.queue = wal_,
                                  .files = shared_.files,
                                  .clock = shared_.clock,
                                  .dir = shared_.data.forward(),
                                  .config = std::move(config),
                                  .external_labels = std::move(external),
                                  .names = std::move(names),
                                  .positions_in_log = !shared_.leadership.alone(),
                                  .post = [this](const auto& to, Clock& clock,
                                                 int cancel_fd) { return post_while_leading(to, clock, cancel_fd); },
                                  .destinations = std::move(destinations)}));
    return {};
}

ingest::MetricSink ForwardComponent::with_bypass(ingest::MetricSink buffer, bool is_host) const {
    if (!shared_.leadership.alone() || forwarder_->direct_sender() == nullptr) return buffer;
    return [this, is_host, buffer = std::move(buffer)](const ingest::WireBatch& batch) -> Result<ingest::WriteOutcome> {
        Result<ingest::WriteOutcome> buffered = buffer(batch);
        // A server with a full disk stores only host metrics, and the buffered ones wait behind a rejected request.
        const bool bypasses = forwarder_->is_server_disk_full() ? is_host : !buffered.ok();
        if (!bypasses) return buffered;
        std::vector<forward::DirectSender::Row> rows;
        for (size_t row = 0; row < batch.series.size(); ++row)
            for (size_t i = batch.samples_begin(row); i < batch.series[row].samples_end; ++i)
                rows.push_back({model::LabelsView(batch.series[row].wire), batch.samples[i]});
        if (!forwarder_->direct_sender()->send(rows) || buffered.ok()) return buffered;
        return ingest::WriteOutcome{.accepted_samples = rows.size()};
    };
}

void ForwardComponent::add_status(api::StatusFacts& out) const {
    const std::vector<forward::DestinationStatus> all = forwarder_->status();
    if (auto problem = overflow_problem(all)) out.problems.push_back(*std::move(problem));
    for (const forward::DestinationStatus& d : all) {
        std::string text = d.trouble.empty() ? "" : fmt::format("{}: {}", d.url, d.trouble);
        if (d.records_given_up > 0)
            text += fmt::format("{}{} records dropped (forward.keep_bytes, forward.keep)", text.empty() ? "" : "; ",
                                d.records_given_up);
        for (api::ConsumerFacts& consumer : out.consumers) {
            if (consumer.id != d.consumer) continue;
            consumer.error = text;
            if (d.backlog) show_backlog(*d.backlog, !d.delivery_error().empty(), consumer, out);
            if (auto problem = problem_of(d, consumer.title)) out.problems.push_back(*std::move(problem));
            if (out.disk.guard == api::DiskGuard::full && consumer.position < consumer.end && !d.trouble.empty())
                out.problems.push_back(
                    {true, std::string(BUFFER_IS_KEPT), model::HealthCheck::disk, "forwarding buffer"});
        }
    }
}

}  // namespace belfry::app
