#pragma once

#include "store/log/line_scan.h"
#include "store/log/log_epoch.h"
#include "store/log/log_file.h"
#include "store/log/log_store.h"
#include "store/shelf/lifecycle.h"

#include <atomic>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace belfry::store {

/// Of zstd: what is written for a few hours, and often.
inline constexpr int SEAL_LEVEL = 1;

class LogStoreImpl final : public Lifecycle<LogStore, LogView, LogEpoch> {
  public:
    LogStoreImpl(FileSystem& files, Clock& clock, Options options);

    model::DataChanges changes_since(const model::Revision& known) const override;
    Status apply(std::shared_ptr<const model::LogLines> lines, uint64_t offset) override;
    Status erase(std::string_view tenant,
                 const model::LogScan& scan,
                 uint64_t offset,
                 const codec::LogTextFilters& filters) override;
    Status scan(std::string_view tenant,
                const model::LogScan& scan,
                model::LogOrder order,
                const Meter& meter,
                const Visit& visit,
                const ReadContext& context) const override;
    Status measure(std::string_view tenant,
                   const model::LogScan& scan,
                   const Meter& meter,
                   const VisitExtent& visit,
                   const ReadContext& context) const override;
    std::vector<Volume> volumes(std::string_view tenant,
                                const model::LogScan& scan,
                                const ReadContext& context) const override;
    LogStoreStatus status() const override;

  private:
    class PartWriter;  // fold.cpp

    std::shared_ptr<LogEpoch> new_head() override { return std::make_shared<LogEpoch>(); }
    HeadLoad load_of(const LogEpoch& head) const override;
    bool is_flush_due(const LogEpoch& head, int64_t /*since_flush_ms*/) const override {
        return head.taken_bytes > options_.config.head_bytes_max;
    }
    Result<FileEntry> write_head(const LogEpoch& head, uint64_t seq, LogView& next) override;

    // fold.cpp
    Status merge(bool everything) override;
    Status rewrite(bool all) override;
    /// One of the files that have erased lines.
    [[nodiscard]] Status rewrite_erased(const LogView& view);
    [[nodiscard]] Status merge_files(const std::set<std::string>& names, std::string_view work);
    [[nodiscard]] Status write_parts(const LogView& view, Compaction& job);
    [[nodiscard]] uint64_t rules_due(int32_t last_day) const;

    [[nodiscard]] Status read(std::string_view tenant,
                              const model::LogScan& scan,
                              const Meter& meter,
                              const ReadContext& caller,
                              const std::function<Status(LineScan& lines)>& use) const;
    [[nodiscard]] int64_t kept_from_ns(std::string_view tenant, model::LabelsView stream, int64_t now_ms) const;

    const Options options_;
    LineBlockWriter blocks_{SEAL_LEVEL, true};  // under write_mutex_
    std::atomic<uint64_t> applied_lines_{0};
};

}  // namespace belfry::store
