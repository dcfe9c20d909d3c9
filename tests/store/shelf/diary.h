#pragma once

#include "base/bytes.h"
#include "store/kv/builder.h"
#include "store/kv/read_file.h"
#include "store/shelf/file_view.h"
#include "store/shelf/lifecycle.h"

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

namespace belfry::tests {

/// A line of text and where it stands in its log.
struct DiaryLine {
    int64_t time_ms = 0;
    uint64_t offset = 0;
    std::string text;
    friend auto operator<=>(const DiaryLine&, const DiaryLine&) = default;
};

struct DiaryHead {
    mutable std::mutex mutex;  // guards lines
    std::vector<DiaryLine> lines;
};

class DiaryFile {
  public:
    static inline const std::vector<std::string> TABLES = {"lines"};

    static Result<std::shared_ptr<const DiaryFile>> open(const std::string& directory,
                                                         const std::string& name,
                                                         kv::Origin* /*origin*/) {
        auto out = std::make_shared<DiaryFile>();
        out->name_ = name;
        out->file_ = TRY(kv::ReadFile::open(directory + "/" + name, TABLES));
        return std::shared_ptr<const DiaryFile>(std::move(out));
    }
    [[nodiscard]] const std::string& name() const { return name_; }
    [[nodiscard]] const kv::ReadFile& kv() const { return *file_; }
    [[nodiscard]] Status read(std::vector<DiaryLine>& out) const {
        auto cursor = TRY(file_->cursor(0));
        for (auto entry = TRY(cursor.first()); entry; entry = TRY(cursor.next()))
            out.push_back({static_cast<int64_t>(get_be64(entry->key.data())), get_be64(entry->key.data() + 8),
                           std::string(entry->value)});
        return {};
    }

  private:
    std::string name_;
    std::shared_ptr<const kv::ReadFile> file_;
};

using DiaryView = store::FileView<DiaryHead, DiaryFile>;

inline store::ShelfStats diary_stats{
    .files_bytes = {"test_diary_files_bytes", "Bytes of all files"},
    .work_failing = {"test_diary_work_failing", "Kinds of housekeeping that fail"},
    .files_past_retention = {"test_diary_files_past_retention_total", "Files removed for their age"},
    .bytes_past_size = {"test_diary_bytes_past_size_total", "Bytes removed because there were too many"},
    .corrupt_reads = {"test_diary_corrupt_reads_total", "Reads that met a damaged file"},
    .corrupt_blocks = {"test_diary_corrupt_blocks", "Known corrupt blocks"},
    .quarantined_files = {"test_diary_quarantined_files", "Quarantined files"},
    .scrubbed_bytes = {"test_diary_scrubbed_bytes_total", "Bytes verified"},
    .head_bytes = {"test_diary_head_bytes", "Memory of the head"},
    .bytes_written = {"test_diary_written_bytes_total", "Bytes written"},
    .seal_seconds = {"test_diary_seal_seconds", "Duration of flushes"},
    .fold_seconds = {"test_diary_fold_seconds", "Duration of compactions"}};

/// Lines of text by day: the smallest store that stands on a shelf. A seal takes the lines in memory, a fold makes one part a
/// day of seals and parts.
class Diary final : public store::Lifecycle<store::Store, DiaryView, DiaryHead> {
  public:
    struct Options {
        std::string directory;
        store::RetentionLimits keep;
        int64_t seal_interval_ms = 0;
        uint64_t head_bytes_max = 0;
        store::CrashPoint crash_point;
    };

    static Result<std::unique_ptr<Diary>> open(FileSystem& files, Clock& clock, const Options& options) {
        TRY(files.make_dirs(options.directory));
        auto diary = std::make_unique<Diary>(files, clock, options);
        TRY(diary->recover());
        return diary;
    }
    Diary(FileSystem& files, Clock& clock, const Options& options)
        : Lifecycle(files,
                    clock,
                    diary_stats,
                    {.folder = {options.directory, "lines", options.crash_point},
                     .retention = options.keep,
                     .flush_interval_ms = options.seal_interval_ms,
                     .compaction_interval_ms = 3'600'000,
                     .head_bytes_max = options.head_bytes_max}) {}

    [[nodiscard]] Status apply(const DiaryLine& line) {
        if (line.offset < applied_offset()) return {};
        const auto lock = TRY(begin_write());
        const std::lock_guard head_lock(live_->mutex);
        live_->lines.push_back(line);
        set_applied(line.offset);
        return {};
    }
    /// Everything, in order of time.
    [[nodiscard]] Result<std::vector<DiaryLine>> read(const store::ReadContext& context = {}) const {
        const auto seen = shelf_.view();
        TRY(context.report_losses(seen->manifest, INT64_MIN, INT64_MAX));
        std::vector<DiaryLine> out;
        for (const auto& head : seen->epochs) {
            const std::lock_guard lock(head->mutex);
            out.insert(out.end(), head->lines.begin(), head->lines.end());
        }
        for (const auto& file : seen->files)
            TRY(file->read(out));
        std::sort(out.begin(), out.end());
        return out;
    }
    store::StoreStatus store_status() const override {
        store::StoreStatus out;
        add_status(out, *shelf_.view());
        return out;
    }

  private:
    std::shared_ptr<DiaryHead> new_head() override { return std::make_shared<DiaryHead>(); }
    store::HeadLoad load_of(const DiaryHead& head) const override {
        const std::lock_guard lock(head.mutex);
        store::HeadLoad out{head.lines.empty(), head.lines.size() * sizeof(DiaryLine)};
        for (const DiaryLine& line : head.lines)
            out.newest_ms = std::max(out.newest_ms, line.time_ms);
        return out;
    }
    Result<store::FileEntry> write_head(const DiaryHead& head, uint64_t seq, DiaryView& /*next*/) override {
        return write(store::FileKind::seal, head.lines, seq);
    }
    Status merge(bool /*everything*/) override {
        return replace_files("fold", [&](store::Compaction& job) -> Status {
            const auto seen = shelf_.view();
            TRY(job.take(seen->manifest.files));
            std::vector<DiaryLine> lines;
            for (const auto& file : seen->files)
                TRY(file->read(lines));
            std::map<int32_t, std::vector<DiaryLine>> days;
            for (DiaryLine& line : lines)
                days[store::day_of(line.time_ms)].push_back(std::move(line));
            for (auto& [day, of_day] : days)
                job.add(TRY(write(store::FileKind::part, std::move(of_day), job.new_seq())));
            return {};
        });
    }
    Status rewrite(bool /*all*/) override { return {}; }

    Result<store::FileEntry> write(store::FileKind kind, std::vector<DiaryLine> lines, uint64_t seq) {
        std::sort(lines.begin(), lines.end());
        store::FileEntry entry;
        entry.kind = kind;
        entry.seq = seq;
        entry.min_ms = lines.front().time_ms;
        entry.max_ms = lines.back().time_ms;
        entry.first_day = store::is_in_span(kind) ? store::day_of(entry.min_ms) : 0;
        entry.last_day = entry.first_day;
        entry.items = lines.size();
        entry.name = store::file_name(kind, entry.first_day, entry.seq);
        kv::Builder builder = TRY(kv::Builder::create(shelf_.path(entry.name), DiaryFile::TABLES));
        for (const DiaryLine& line : lines) {
            std::string key;
            put_be64(key, static_cast<uint64_t>(line.time_ms));
            put_be64(key, line.offset);
            TRY(builder.append(0, key, line.text));
        }
        shelf_.crash_point("file.before_sync");
        entry.bytes = TRY(builder.finish());
        shelf_.crash_point("file.written");
        return entry;
    }
};

}  // namespace belfry::tests
