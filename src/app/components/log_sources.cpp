#include "app/components/log_sources.h"

#include "app/kubernetes_node.h"
#include "base/file_copy.h"
#include "base/log.h"
#include "ingest/kubernetes/node_pods.h"

namespace belfry::app {

Status LogSourceComponent::open() {
    const config::Config& config = shared_.config;
    ingest::LogWriter& sink = logs_.writer();
    if (shared_.cluster != nullptr)
        marks_ = TRY(ingest::SourceMarks::open(wal_, shared_.files, shared_.data.read_marks()));
    positions_ = TRY(ingest::SourcePositions::open(wal_, shared_.files, shared_.data.read_positions(), marks_.get()));
    if (marks_) marks_->start();
    ingest::ReceiverStats& journal = shared_.receivers.add("journald", "systemd journal", "off");
    if (ingest::journald::JournalReader::can_read(config.journald))
        journal_ = std::make_unique<ingest::journald::JournalReader>(
            config.journald, ingest::journald::JournalReader::Parts{
                                 .clock = shared_.clock, .sink = sink, .positions = *positions_, .stats = journal});
    // The UI links a log line to the host's metrics by this name.
    const std::string& host = config.host.instance.empty() ? shared_.server.node : config.host.instance;
    files_ = TRY(ingest::files::FileFollower::open(config.files, {.clock = shared_.clock,
                                                                  .sink = sink,
                                                                  .positions = *positions_,
                                                                  .stats = shared_.receivers.add("files", "Files", ""),
                                                                  .host = host,
                                                                  .journal_is_read = journal_ != nullptr,
                                                                  .pods = node_pod_source(shared_)}));
    if (!config.host.container_logs) return {};
    using ingest::containers::LogFollower;
    LogFollower::Options options{.history_ms = config.host.container_log_history_ms,
                                 .journal_is_read = journal_ != nullptr,
                                 .file_roots = {"", config.host.root}};
    options.tailed_files = TRY(ingest::files::read_patterns(config.files));
    const auto sockets = ingest::machine::container_sockets(config.host);
    if (sockets.empty()) return {};
    const ingest::containers::LogBuffer::Parts parts{
        sink, *positions_, shared_.receivers.add("containers", "Container logs", "off"), host};
    for (const ingest::machine::ContainerSocket& socket : sockets) {
        options.socket = socket;
        containers_.push_back(std::make_unique<LogFollower>(options, parts));
    }
    return {};
}

void LogSourceComponent::every_minute() {
    if (!reads_) return;
    for (const auto& follower : containers_)
        follower->start();
}

void LogSourceComponent::ready() {
    if (shared_.cluster == nullptr) begin_reading();
}

void LogSourceComponent::begin_reading() {
    if (const Status known = positions_->catch_up(); !known.ok())
        log_error("app", "cannot recover read positions; lines from files and the systemd journal may be duplicated",
                  {{"error", known.error().message}});
    if (journal_) journal_->start();
    for (const auto& follower : containers_)
        follower->start();
    files_->start();
    reads_ = true;
}

// A backup has no WAL to complete its read positions from, so it needs a current checkpoint.
Status LogSourceComponent::copy_to(const SnapshotRequest& request) {
    const std::string copy = datapath::Layout(request.directory).read_positions();
    if (shared_.cluster != nullptr || !shared_.files.exists(copy)) return {};
    TRY(positions_->save());
    TRY(shared_.files.remove(copy));
    return link_or_copy(shared_.files, shared_.data.read_positions(), copy);
}

void LogSourceComponent::add_status(api::StatusFacts& out) const {
    if (const std::string error = shared_.node_pods ? shared_.node_pods->error() : ""; !error.empty())
        out.problems.push_back({.sentence = fmt::format("Kubernetes metadata is not being updated: {}", error),
                                .check = model::HealthCheck::collection,
                                .alerts = true});
    for (const auto& follower : containers_)
        if (const std::string problem = follower->problem(); !problem.empty())
            out.problems.push_back({.sentence = fmt::format("Cannot read the log of container {}", problem),
                                    .check = model::HealthCheck::collection,
                                    .subject = "containers",
                                    .alerts = true});
}

void LogSourceComponent::stop() {
    if (journal_) journal_->stop();
    if (files_) files_->stop();
    for (const auto& follower : containers_)
        follower->stop();
    if (marks_) marks_->stop();
    if (!positions_) return;
    if (const Status saved = positions_->save(); !saved.ok())
        log_warn("app", "cannot save file read positions; they remain in the WAL", {{"error", saved.error().message}});
}

}  // namespace belfry::app
