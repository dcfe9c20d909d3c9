#include "store/table/table_persistence.h"

#include "base/corruption.h"
#include "base/log.h"
#include "base/number.h"
#include "base/time_units.h"
#include "store/shelf/manifest.h"
#include "store/table/stats.h"

#include <sys/stat.h>

#include <algorithm>

namespace belfry::store {
namespace {

// Files are deleted whole, so each holds a small part of the budget and of the retention period.
constexpr uint64_t TABLE_FILES_PER_BUDGET = 32;
constexpr int64_t TABLE_FILES_PER_RETENTION = 24;
constexpr uint64_t DISK_BUDGET_DIVISOR = 4;
// A smaller file is rewritten with the next batches. Otherwise a slow table would add a file of mostly overhead every minute.
constexpr uint64_t APPENDABLE_FILE_BYTES_MAX = 256ULL << 10;

using ProcessesByUpid = std::map<table::Uint128, PersistedProcess>;

/// Records the UPIDs of a batch and the time range of each.
Status collect_upids(const SealedBatch& batch, size_t upid_column, ProcessesByUpid& out) {
    const table::Column times = TRY(batch.column(0, table::Type::time64ns));
    const table::Column upids = TRY(batch.column(upid_column, table::Type::uint128));
    std::vector<PersistedProcess*> by_code;
    for (const table::Uint128& upid : upids.dictionary ? upids.dictionary->uint128s : upids.uint128s)
        by_code.push_back(&out[upid]);
    for (size_t row = 0; row < batch.extent.rows; ++row) {
        PersistedProcess& entry = *by_code[upids.dictionary ? upids.codes[row] : row];
        entry.first_ns = std::min(entry.first_ns, times.integers[row]);
        entry.last_ns = std::max(entry.last_ns, times.integers[row]);
    }
    return {};
}

/// How many of the first batches go into one file: at least one.
size_t batches_per_file(std::span<const NumberedBatch> batches, uint64_t bytes_max) {
    size_t count = 0;
    for (uint64_t bytes = 0; count < batches.size() && bytes <= bytes_max; ++count)
        bytes += batches[count].batch->bytes.size();
    return count;
}

Result<TableFile> read_or_repair_table_file(const std::string& path) {
    Result<TableFile> content = read_table_file(path);
    if (content.ok() || content.error().code != Code::damaged) return content;
    const Result<kv::Findings> findings = kv::verify_and_repair(path, check_table_file_values, {});
    if (!findings.ok() || !findings->clean()) return content;
    return read_table_file(path);
}

}  // namespace

uint64_t TablePersistence::TableFiles::bytes() const {
    uint64_t out = 0;
    for (const StoredFile& file : files)
        out += file.bytes;
    return out;
}

uint64_t TablePersistence::disk_bytes() const {
    uint64_t out = 0;
    for (const auto& [id, stored] : stored_)
        out += stored.bytes();
    return out;
}

int64_t TablePersistence::expired_before_ns(int64_t now_ns) const {
    return now_ns - ns_of_ms(tables_.options().retention_ms);
}

void TablePersistence::load(int64_t now_ns) {
    flushed_ns_ = now_ns;
    if (const Status loaded = load_directory(now_ns); !loaded)
        log_error("capture", "could not load captured tables", {{"error", loaded.error().message}});
    delete_obsolete(now_ns);
}

Status TablePersistence::load_directory(int64_t now_ns) {
    if (!files_.exists(options_.directory)) return {};
    for (const std::string& name : TRY(files_.list(options_.directory))) {  // sorted, so oldest first
        if (!is_store_file(name)) continue;
        if (name.ends_with(".tmp")) {
            delete_file(name);
            continue;
        }
        const size_t digits = name.rfind('-') + 1;
        next_sequence_ =
            std::max(next_sequence_, parse_uint(name.substr(digits, name.rfind('.') - digits)).value_or(0) + 1);
        const Status loaded = load_file(name, now_ns);
        if (loaded) continue;
        table_stats::unreadable_files.add();
        tables_.set_lost_before(now_ns);
        log_error("capture", "skipping an unreadable file of captured rows",
                  {{"file", name}, {"error", loaded.error().message}});
        // In quarantine, captured bodies would outlive the retention period.
        const Code code = loaded.error().code;
        if (code == Code::damaged || code == Code::corrupt || code == Code::invalid) delete_file(name);
    }
    return {};
}

Status TablePersistence::load_file(const std::string& name, int64_t now_ns) {
    const uint64_t bytes = TRY(TRY(files_.open(path_of(name), OpenMode::read))->size());
    const TableFile content = TRY(read_or_repair_table_file(path_of(name)));
    TableFiles& stored = stored_[content.id];
    if (stored.files.empty() && content.previous_row_ns >= expired_before_ns(now_ns))
        tables_.restore_eviction(content.id, content.previous_row_ns);
    if (content.last_drop_ns >= expired_before_ns(now_ns))
        tables_.set_last_drop(std::max(tables_.last_drop_ns(), content.last_drop_ns));
    StoredFile file{.name = name, .first_row = stored.next_row, .bytes = bytes};
    for (const std::shared_ptr<const SealedBatch>& batch : content.batches) {
        if (batch->extent.max_ns < expired_before_ns(now_ns)) continue;
        stored.next_row = tables_.restore(content.id, batch);
        file.max_ns = std::max(file.max_ns, batch->extent.max_ns);
    }
    file.end_row = stored.next_row;
    stored.files.push_back(std::move(file));
    for (const PersistedProcess& entry : content.processes)
        if (entry.last_ns >= expired_before_ns(now_ns)) options_.restore_process(entry);
    return {};
}

Status TablePersistence::maintain(int64_t now_ns) {
    if (now_ns >= flushed_ns_ && now_ns - flushed_ns_ < FLUSH_INTERVAL_NS) return {};
    tables_.seal_all();
    return flush(now_ns);
}

Status TablePersistence::flush(int64_t now_ns) {
    flushed_ns_ = now_ns;
    delete_obsolete(now_ns);  // first, because the disk may be full
    for (const table::Schema& schema : table::schemas())
        TRY(flush_table(schema.id, now_ns).context("persist table {}", schema.name));
    return {};
}

Status TablePersistence::flush_table(table::TableId id, int64_t now_ns) {
    TableFiles& stored = stored_[id];
    bool appending = !stored.files.empty() && stored.files.back().bytes < APPENDABLE_FILE_BYTES_MAX &&
                     now_ns < stored.files.back().appendable_until_ns;
    const std::vector<NumberedBatch> batches =
        tables_.sealed_batches(id, appending ? stored.files.back().first_row : stored.next_row);
    if (batches.empty() || batches.back().end_row() <= stored.next_row) return {};

    const TableStoreOptions& limits = tables_.options();
    for (std::span rest(batches); !rest.empty(); appending = false) {
        const size_t count =
            batches_per_file(rest, std::min(limits.bytes_max, disk_budget_share()) / TABLE_FILES_PER_BUDGET);
        StoredFile file =
            appending
                ? stored.files.back()
                : StoredFile{.name = file_name(FileKind::seal, 0, next_sequence_),
                             .appendable_until_ns = now_ns + ns_of_ms(limits.retention_ms) / TABLE_FILES_PER_RETENTION};
        TRY(write(id, rest.first(count), file));
        // A failed write keeps its name, so that the retry replaces whatever it left.
        if (appending)
            stored.files.pop_back();
        else
            ++next_sequence_;
        stored.next_row = file.end_row;
        stored.files.push_back(std::move(file));
        rest = rest.subspan(count);
        enforce_budget();
    }
    return {};
}

Status TablePersistence::write(table::TableId id, std::span<const NumberedBatch> batches, StoredFile& file) {
    const std::optional<size_t> upid_column = table::find_field(table::schema_of(id).relation, "upid");
    TableFile content{
        .id = id, .previous_row_ns = tables_.statistics(id).last_evicted_ns, .last_drop_ns = tables_.last_drop_ns()};
    for (const StoredFile& earlier : stored_[id].files)
        if (earlier.name != file.name) content.previous_row_ns = std::max(content.previous_row_ns, earlier.max_ns);
    ProcessesByUpid processes;
    for (const NumberedBatch& sealed : batches) {
        content.batches.push_back(sealed.batch);
        file.max_ns = std::max(file.max_ns, sealed.batch->extent.max_ns);
        if (upid_column) TRY(collect_upids(*sealed.batch, *upid_column, processes));
    }
    for (auto& [upid, entry] : processes) {
        entry.upid = upid;
        entry.process = options_.find_process(upid);
        if (entry.process) content.processes.push_back(entry);
    }
    TRY(files_.make_dirs(options_.directory));
    // Captured rows are other users' traffic, and an existing data directory may be readable by everyone.
    if (::chmod(options_.directory.c_str(), 0700) != 0) return errno_error("restrict " + options_.directory, errno);
    file.bytes = TRY(write_table_file(path_of(file.name), content));
    forget_corruption(path_of(file.name));
    file.first_row = batches.front().first_row;
    file.end_row = batches.back().end_row();
    return {};
}

void TablePersistence::delete_obsolete(int64_t now_ns) {
    for (auto& [id, stored] : stored_) {
        const uint64_t first_row = tables_.statistics(id).first_row;
        const auto obsolete = [&](const StoredFile& file) {
            return file.end_row <= first_row || file.max_ns < expired_before_ns(now_ns);
        };
        for (const StoredFile& file : stored.files)
            if (obsolete(file)) delete_file(file.name);
        std::erase_if(stored.files, obsolete);
    }
    enforce_budget();
}

uint64_t TablePersistence::disk_budget_share() const {
    const uint64_t budget_bytes = options_.live_retention ? options_.live_retention->bytes_max.load() : 0;
    return budget_bytes > 0 ? budget_bytes / DISK_BUDGET_DIVISOR : UINT64_MAX;
}

void TablePersistence::enforce_budget() {
    const uint64_t bytes_max =
        std::min(std::max(tables_.options().bytes_max, options_.budget_bytes_min), disk_budget_share());
    const auto smaller = [](const auto& a, const auto& b) { return a.second.bytes() < b.second.bytes(); };
    while (disk_bytes() > bytes_max) {
        std::deque<StoredFile>& largest = std::max_element(stored_.begin(), stored_.end(), smaller)->second.files;
        delete_file(largest.front().name);
        largest.pop_front();
    }
    table_stats::disk_bytes.set(static_cast<double>(disk_bytes()));
    if (options_.live_retention) options_.live_retention->captured_bytes = disk_bytes();
}

void TablePersistence::delete_file(const std::string& name) {
    const Status removed = files_.remove(path_of(name));
    if (removed || removed.error().code == Code::not_found)
        forget_corruption(path_of(name));
    else
        log_warn("capture", "could not delete an obsolete file", {{"file", name}, {"error", removed.error().message}});
}

bool expire_table_files(FileSystem& files, const std::string& directory, int64_t before_ms) {
    const Result<std::vector<std::string>> names = files.list(directory);
    if (!names.ok()) return false;
    bool has_files = false;
    for (const std::string& name : *names) {
        const std::string path = fmt::format("{}/{}", directory, name);
        struct stat found {};
        if (!is_store_file(name) || ::stat(path.c_str(), &found) != 0) continue;
        if (found.st_mtim.tv_sec * 1'000 < before_ms && files.remove(path).ok())
            forget_corruption(path);
        else
            has_files = true;
    }
    return has_files;
}

}  // namespace belfry::store
