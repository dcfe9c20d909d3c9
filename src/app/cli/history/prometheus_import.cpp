#include "app/cli/history/prometheus_import.h"

#include "app/cli/history/handover.h"
#include "app/cli/history/import_session.h"
#include "app/cli/history/prometheus_client.h"
#include "app/cli/history/retry.h"
#include "app/cli/history/time_windows.h"
#include "base/duration.h"
#include "base/plural.h"
#include "codec/prometheus_chunk_reader.h"
#include "codec/prometheus_message.h"
#include "codec/protobuf.h"
#include "http/url.h"
#include "query/promql/engine.h"
#include "query/promql/parser.h"

#include <set>
#include <thread>

namespace belfry::app {
namespace {

using MatchOp = model::Matcher::Op;

constexpr int64_t READ_WINDOW_MS = 7'200'000;  // Prometheus's chunks do not cross these boundaries
constexpr size_t WRITE_BATCH_BYTES = 1 << 20;
/// For so long after its last sample, the alarm "Host is down" takes a host for one that reports: its window plus `alarms.delay`.
constexpr int64_t HOST_ALARM_WINDOW_MS = 150'000;

struct ImportQuery {
    model::Matchers matchers;
    std::set<std::string, std::less<>> added_labels = {};  // external labels that its series do not have in storage
};

class PrometheusImport {
  public:
    PrometheusImport(const config::CommandLine& line,
                     const PrometheusClient& source,
                     const Remote& remote,
                     Progress& progress)
        : line_(line), source_(source), remote_(remote), progress_(progress), session_(line, remote, progress) {}

    Outcome run() {
        const Status copied = copy_all();
        return session_.finish(copied, samples_, "sample");
    }

  private:
    Status copy_all() {
        model::TimeRange range = TRY(range_flags(line_));
        for (const std::string& selector :
             line_.selectors.empty() ? std::vector<std::string>{R"({__name__!=""})"} : line_.selectors)
            queries_.emplace_back().matchers = TRY(promql::parse_selector(selector).context("--match {}", selector));
        TRY(session_.resume(source_.url()));
        const auto get = [&](const std::string& path) { return source_.get(path); };
        const TimeWindows windows = TRY(TimeWindows::find(get, range, READ_WINDOW_MS));
        range.from_ms = std::max(range.from_ms, session_.position("time_ms"));
        TRY(check_retention(range));
        const int64_t now_ms = system_clock().now_ms();
        const Handover::Servers servers{get, [&](const std::string& path) { return remote_.call("GET", path); }};
        find_handover(servers, TRY(choose_external_labels(servers)), now_ms);
        if (handover_.has_unmonitored_hosts()) range.to_ms = std::min(range.to_ms, now_ms + 1);
        while (range.from_ms < range.to_ms) {
            model::TimeRange window = windows.starting_at(range.from_ms);
            window.to_ms = std::min(window.to_ms, range.to_ms);
            if (handover_.has_unmonitored_hosts()) wait_until_hosts_are_history(window);
            position_ = windows.describe(window.from_ms);
            const uint64_t samples_before = samples_;
            const auto attempt = [&] {
                samples_ = samples_before;
                return copy_window(window);
            };
            TRY(retry_transient(progress_, attempt).context("import stopped at {}", position_));
            range.from_ms = window.to_ms;
            if (range.from_ms < range.to_ms) session_.save("time_ms", range.from_ms);
        }
        const auto metadata = source_.get("/api/v1/metadata");
        if (metadata.ok()) return session_.write_metadata(metadata->get("data"));
        progress_.note("metric types and help texts were not imported: " + metadata.error().message);
        return {};
    }

    /// Fails early. An ingest key cannot read the retention, so its import reports the rejections instead.
    Status check_retention(model::TimeRange range) const {
        const http::ClientResponse response = TRY(remote_.send({.path = "/api/v1/status/runtimeinfo"}));
        const auto json = JsonView::parse(response.body);
        const std::string retention = json.ok() ? json->get("data").string_or("storageRetention", "") : "";
        const int64_t retention_ms = parse_duration_ms(retention).value_or(0);
        range.to_ms = std::min(range.to_ms, system_clock().now_ms() - retention_ms);
        if (retention_ms == 0 || range.from_ms >= range.to_ms) return {};
        if (TRY(source_.get("/api/v1/labels?" + selection_params(range, line_.selectors))).get("data").size() == 0)
            return {};
        const int64_t margin_ms = std::min<int64_t>(3'600'000, retention_ms / 10);
        return make_error(Code::exhausted,
                          "Prometheus has samples older than Belfry's retention of {}; raise server.retention, or skip "
                          "them with --start now-{}",
                          retention, format_duration_ms(retention_ms - margin_ms));
    }

    /// A label that Belfry receives by remote write is kept, so that the history joins those series.
    Result<Handover::ExternalLabels> choose_external_labels(const Handover::Servers& servers) {
        auto found = source_.external_labels();
        if (line_.keep_external_labels) {
            const auto all = found.ok() ? *found : ingest::scrape::TextPairs();
            return Handover::ExternalLabels{all, all};
        }
        Handover::ExternalLabels out{TRY(
            std::move(found).context("cannot find the external labels to remove (--keep-external-labels skips this)"))};
        for (const auto& [name, value] : out.all) {
            if (const auto is_received = Handover::receives_label(servers, {name, value});
                is_received.ok() && *is_received) {
                progress_.note(
                    fmt::format("keeping the external label {}={:?}, which Belfry's series have", name, value));
                out.kept.emplace_back(name, value);
            } else {
                TRY(remove_external_label({name, value}));
            }
        }
        return out;
    }

    void find_handover(const Handover::Servers& servers, const Handover::ExternalLabels& labels, int64_t now_ms) {
        auto found = Handover::find(servers, labels, now_ms);
        if (!found.ok())  // as with an ingest key
            return progress_.note("cannot check whether Belfry collects the same targets: " + found.error().message);
        handover_ = *std::move(found);
        if (const std::string targets = handover_.describe_targets(); !targets.empty() && line_.end.empty())
            progress_.note(
                fmt::format("Belfry collects {} under other labels, so their history ends where its own "
                            "data begins; --end now imports the overlap too",
                            targets));
    }

    void wait_until_hosts_are_history(model::TimeRange window) {
        const int64_t wait_ms = window.to_ms + HOST_ALARM_WINDOW_MS - system_clock().now_ms();
        if (wait_ms <= 0) return;
        progress_.note(fmt::format("waiting {} s, so that the hosts that Belfry does not monitor raise no alarm",
                                   (wait_ms + 999) / 1000));
        std::this_thread::sleep_for(std::chrono::milliseconds(wait_ms));
    }

    /// Remote read adds the label to series that lack it. Those that have it in storage must keep it, even with the same value,
    /// so they get queries of their own.
    Status remove_external_label(model::Label label) {
        const std::string name(label.name);
        const bool is_stored =
            TRY(source_.get(fmt::format("/api/v1/label/{}/values", http::percent_encode(name)))).get("data").size() > 0;
        for (ImportQuery& query : std::exchange(queries_, {})) {
            // Remote read would turn this matcher into name="".
            for (model::Matcher& matcher : query.matchers)
                if (matcher.op() == MatchOp::equal && matcher.name() == name && matcher.value() == label.value)
                    matcher = TRY(model::Matcher::make(MatchOp::regex, name, fmt::format("\\Q{}\\E", label.value)));
            if (is_stored) {
                queries_.emplace_back(query).matchers.push_back(
                    TRY(model::Matcher::make(MatchOp::not_equal, name, "")));
                query.matchers.push_back(TRY(model::Matcher::make(MatchOp::equal, name, "")));
            }
            query.added_labels.insert(name);
            queries_.push_back(std::move(query));
        }
        progress_.note(
            fmt::format("omitting the external label {}={:?}; --keep-external-labels adds it", name, label.value));
        return {};
    }

    Status copy_window(model::TimeRange window) {
        batch_.clear();
        for (const ImportQuery& query : queries_)
            TRY(source_.read(query.matchers, window,
                             [&](const codec::ChunkedSeries& series) { return add_series(series, query, window); }));
        return flush();
    }

    Status add_series(const codec::ChunkedSeries& series, const ImportQuery& query, model::TimeRange window) {
        std::vector<model::Label> stored = series.labels;
        std::erase_if(stored, [&](const model::Label& label) { return query.added_labels.contains(label.name); });
        const model::Labels labels = model::Labels::from(std::move(stored));
        std::string message;  // prometheus.TimeSeries
        codec::append_prometheus_labels(message, 1, labels);
        const size_t label_bytes = message.size();
        const auto end_message = [&]() -> Status {
            if (message.size() > label_bytes) codec::ProtoWriter(batch_).bytes(1, message);
            message.resize(label_bytes);
            return batch_.size() < WRITE_BATCH_BYTES ? Status() : flush();
        };
        const int64_t handover_ms =
            line_.end.empty() ? handover_.time_of(labels.view()).value_or(INT64_MAX) : INT64_MAX;
        bool has_ended = false;
        const codec::VisitChunkSample add = [&](model::Sample sample, const model::Histogram* histogram) -> Status {
            if (!window.contains(sample.time_ms)) return {};
            if (sample.time_ms >= handover_ms) {
                if (std::exchange(has_ended, true) || sample.time_ms - handover_ms > promql::LOOKBACK_MS_DEFAULT)
                    return {};
                sample = {handover_ms, model::stale_nan()};
                histogram = nullptr;
            }
            ++samples_;
            if (histogram != nullptr)
                codec::append_prometheus_histogram(message, 4, sample.time_ms, *histogram);
            else
                codec::append_prometheus_sample(message, 2, sample.time_ms, sample.value);
            return message.size() - label_bytes < WRITE_BATCH_BYTES ? Status() : end_message();
        };
        for (const codec::ChunkedSeries::Chunk& chunk : series.chunks) {
            Status read = codec::read_prometheus_chunk(chunk.encoding, chunk.bytes, add);
            if (!read.ok()) return std::move(read).context("series {}", labels.to_string());
        }
        return end_message();
    }

    Status flush() {
        TRY(session_.remote_write(batch_));
        batch_.clear();
        progress_.update(fmt::format("{}, {}", position_, plural(samples_, "sample")));
        return {};
    }

    // These four outlive this.
    const config::CommandLine& line_;
    const PrometheusClient& source_;
    const Remote& remote_;
    Progress& progress_;
    ImportSession session_;
    Handover handover_;
    std::vector<ImportQuery> queries_;
    std::string batch_;  // prometheus.WriteRequest
    std::string position_;
    uint64_t samples_ = 0;
};

}  // namespace

Outcome import_prometheus(const config::CommandLine& line, const Remote& remote, Progress& progress) {
    const auto source = PrometheusClient::open(line.file, line.http_config_file, progress);
    if (!source.ok()) return failed(source.error());
    return PrometheusImport(line, *source, remote, progress).run();
}

}  // namespace belfry::app
