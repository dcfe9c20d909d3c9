#include "datapath/agent_directory.h"

#include "base/bytes.h"
#include "base/checksummed_file.h"
#include "base/hash.h"
#include "base/log.h"
#include "base/scope_exit.h"
#include "codec/standalone_samples.h"
#include "datapath/metrics.h"
#include "datapath/missing_data.h"

#include <algorithm>
#include <mutex>

namespace belfry::datapath {
namespace {

std::string series_path(const Layout& data) {
    return data.forward() + "/series";
}

Status read_head_series(Metrics& metrics, model::MetricBatch& out) {
    constexpr int64_t REPLAY_CHECK_MS = 1'000;
    const ScopeExit stop([&] { metrics.stop(); });
    TRY(metrics.open());
    while (!metrics.topic_consumer().catch_up(REPLAY_CHECK_MS)) {
        for (const consumer::StageStatus& stage : metrics.topic_consumer().status())
            if (stage.state == consumer::StageState::retrying) return Error(Code::unavailable, stage.error);
        metrics.maintain();
    }
    metrics.store().for_each_head_series(
        [&](model::HeadId id, model::LabelsView labels, int32_t) { out.add_series(id, labels.bytes()); });
    std::ranges::sort(out.series, {}, &model::MetricBatch::Series::id);
    return {};
}

Status load_series(FileSystem& files, const std::string& path, model::MetricBatch& out) {
    const std::string bytes = TRY(read_file(files, path, 1ULL << 30));
    TRY(check_trailing_crc(bytes));
    return codec::decode_any_metric_record(std::string_view(bytes).substr(0, bytes.size() - sizeof(uint32_t)), out);
}

}  // namespace

bool is_agent_directory(FileSystem& files, const Layout& data) {
    return files.exists(series_path(data));
}

Status prepare_agent_directory(const Environment& with, queue::Queue& wal, const store::MetricStoreConfig& config) {
    if (is_agent_directory(with.files, with.data)) return {};
    model::MetricBatch series;
    if (has_essential_file(with.files, with.data, entry::METRICS)) {
        Metrics metrics(with, wal, config);
        TRY(read_head_series(metrics, series).context("read the series of the backlog"));
        log_info("app",
                 "this agent no longer uses the directories metrics, logs, traces and blobs; they can be deleted",
                 {{"data", with.data.path()}});
    }
    std::string bytes = codec::encode_standalone_samples(series);
    put_le(bytes, crc32c(bytes));
    TRY(with.files.make_dirs(with.data.forward()));
    TRY(write_file_atomically(with.files, series_path(with.data), bytes));
    return with.files.sync_dir(with.data.path());
}

forward::SeriesNames saved_series_names(FileSystem& files, const Layout& data) {
    struct Saved {
        std::once_flag once;
        model::MetricBatch batch;
    };
    const auto labels_of = [&files, path = series_path(data), saved = std::make_shared<Saved>()](auto ids,
                                                                                                 const auto& visit) {
        model::MetricBatch& batch = saved->batch;
        std::call_once(saved->once, [&] {
            const Status loaded = load_series(files, path, batch);
            if (loaded.ok()) return;
            batch.clear();
            log_error("forward", "cannot read the series of the backlog",
                      {{"file", path}, {"error", loaded.error().message}});
        });
        for (size_t i = 0; i < ids.size(); ++i) {
            const auto found = std::ranges::lower_bound(batch.series, ids[i], {}, &model::MetricBatch::Series::id);
            visit(i, found != batch.series.end() && found->id == ids[i] ? batch.labels(*found).bytes() : "");
        }
    };
    return {.labels_of = labels_of, .wait_applied = [](uint64_t) {}};
}

}  // namespace belfry::datapath
