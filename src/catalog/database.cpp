#include "catalog/database.h"

#include "base/corruption.h"
#include "base/file.h"
#include "base/log.h"
#include "catalog/checksum_vfs.h"
#include "catalog/database_file.h"
#include "catalog/sqlite_wal.h"

#include <sqlite3.h>

namespace belfry::catalog {
namespace {

struct Finalize {
    void operator()(sqlite3_stmt* statement) const { sqlite3_finalize(statement); }
};
using Statement = std::unique_ptr<sqlite3_stmt, Finalize>;

constexpr int BUSY_MS = 5'000;  // another program reads or copies the file: wait so long for it

Code code_of(int result) {
    if (result == SQLITE_IOERR_DATA) return Code::damaged;
    switch (result & 0xff) {  // the rest is a detail
        case SQLITE_FULL:
        case SQLITE_BUSY:
        case SQLITE_LOCKED:
        case SQLITE_NOMEM:
        case SQLITE_IOERR:
        case SQLITE_CANTOPEN:
        case SQLITE_READONLY: return Code::try_again;
        case SQLITE_TOOBIG: return Code::too_large;
        case SQLITE_CORRUPT:
        case SQLITE_NOTADB: return Code::damaged;
        default: return Code::internal;
    }
}

/// The connection's last error. Corruption names the file, and is also reported.
Error last_error(sqlite3* db, const std::string& path, std::string_view what) {
    const int result = sqlite3_extended_errcode(db);
    const char* const message = result == SQLITE_IOERR_DATA ? "page checksum mismatch" : sqlite3_errmsg(db);
    if (code_of(result) != Code::damaged) return make_error(code_of(result), "{}: {}", what, message);
    report_corruption(path, message);
    return make_error(Code::damaged, "{}: {}", path.substr(path.rfind('/') + 1), message);
}

/// SQLite would silently drop the transactions from a corrupt frame on.
Status check_wal(const std::string& path) {
    const Result<WalContents> wal = scan_wal(real_file_system(), path);
    if (!wal.ok() && wal.error().code == Code::damaged) report_corruption(path, wal.error().message);
    if (!wal.ok()) return Error(wal.error()).context("{}", path);
    if (wal->has_torn_commit)
        log_warn("catalog", "discarding an incomplete or corrupt last transaction", {{"file", path}});
    return {};
}

int bind(sqlite3_stmt* statement, int index, const SqlValue& value) {
    if (const auto* v = std::get_if<int64_t>(&value)) return sqlite3_bind_int64(statement, index, *v);
    // the values outlive the statement: no copy (a null destructor is SQLITE_STATIC)
    if (const auto* v = std::get_if<std::string>(&value))
        return sqlite3_bind_text64(statement, index, v->data(), v->size(), nullptr, SQLITE_UTF8);
    if (const auto* v = std::get_if<Digest>(&value))
        return sqlite3_bind_blob64(statement, index, v->data(), v->size(), nullptr);
    return sqlite3_bind_null(statement, index);
}

}  // namespace

int64_t Row::integer(int column) const {
    return sqlite3_column_int64(statement_, column);
}

std::optional<int64_t> Row::maybe_integer(int column) const {
    if (sqlite3_column_type(statement_, column) == SQLITE_NULL) return std::nullopt;
    return integer(column);
}

std::string Row::text(int column) const {
    const unsigned char* text = sqlite3_column_text(statement_, column);
    if (text == nullptr) return {};
    return {reinterpret_cast<const char*>(text), static_cast<size_t>(sqlite3_column_bytes(statement_, column))};
}

bool Row::digest(int column, Digest* out) const {
    const void* bytes = sqlite3_column_blob(statement_, column);
    if (bytes == nullptr || static_cast<size_t>(sqlite3_column_bytes(statement_, column)) != out->size()) return false;
    std::memcpy(out->data(), bytes, out->size());
    return true;
}

void Database::Close::operator()(sqlite3* db) const {
    sqlite3_close_v2(db);
}

Error Database::error(std::string_view what) const {
    return last_error(db_.get(), path_, what);
}

Result<Database> Database::connect(const std::string& path, const char* vfs) {
    Database database;
    database.path_ = path;
    sqlite3* raw = nullptr;
    const int rc =
        sqlite3_open_v2(path.c_str(), &raw, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX, vfs);
    database.db_.reset(raw);
    if (rc != SQLITE_OK) return database.error(fmt::format("open {}", path));
    sqlite3_busy_timeout(raw, BUSY_MS);
    reserve_checksum_bytes(raw);
    return database;
}

// A rebuilt copy replaces the file, so a crash leaves either the old or the new database.
Status Database::add_checksums(const std::string& path) {
    FileSystem& files = real_file_system();
    const std::string copy = path + ".tmp";
    const auto rebuild = [&]() -> Status {
        Database old = TRY(connect(path, nullptr));
        // Leaving WAL mode empties and deletes the -wal file. It fails while another connection is open.
        TRY(old.execute("PRAGMA synchronous=EXTRA; PRAGMA journal_mode=DELETE;"));
        TRY(old.execute("VACUUM INTO ?", {copy}));
        TRY(write_checksums(copy));
        return files.rename(copy, path);
    };
    const auto remove_copy = [&] {
        for (const std::string& name : {copy, copy + "-journal"})
            (void)files.remove(name).ok();  // usually missing
    };
    remove_copy();
    const Status rebuilt = rebuild();
    remove_copy();
    return rebuilt;
}

Result<Database> Database::open(const std::string& path) {
    TRY(check_wal(path + "-wal"));
    const char* vfs = checksum_vfs();
    if (TRY(needs_checksums(path))) {
        if (const Status added = add_checksums(path); added.ok()) {
            TRY(real_file_system().sync_dir(parent_dir(path)));
            log_info("catalog", "added page checksums", {{"file", path}});
        } else if (added.error().code == Code::try_again) {
            log_warn("catalog", "cannot add page checksums; will retry at the next start",
                     {{"file", path}, {"error", added.error().message}});
            vfs = nullptr;
        } else {
            return Error(added.error()).context("add page checksums to {}", path);
        }
    }
    Database database = TRY(connect(path, vfs));
    if (vfs != nullptr) keep_disk_headroom(database.db_.get());
    // A transaction may hold 32 MiB of dirty pages. Pages that spill earlier are written and read several times.
    // SQLite also reads the low byte of that page count as a boolean, so it must not be a multiple of 256.
    auto set = database.execute(
        "PRAGMA journal_mode=WAL; PRAGMA synchronous=FULL; PRAGMA foreign_keys=ON; PRAGMA trusted_schema=OFF; "
        "PRAGMA cache_spill=8191;");
    if (!set.ok()) return std::move(set).error().context("open {}", path);
    return database;
}

Status Database::execute(const std::string& sql) {
    if (sqlite3_exec(db_.get(), sql.c_str(), nullptr, nullptr, nullptr) != SQLITE_OK) return error("catalog");
    return {};
}

Status Database::execute(std::string_view sql, const std::vector<SqlValue>& values) {
    return query(sql, values, [](const Row&) {});
}

Status Database::query(std::string_view sql,
                       const std::vector<SqlValue>& values,
                       const std::function<void(const Row&)>& each) {
    sqlite3_stmt* raw = nullptr;
    if (sqlite3_prepare_v2(db_.get(), sql.data(), static_cast<int>(sql.size()), &raw, nullptr) != SQLITE_OK)
        return error("catalog");
    const Statement statement(raw);
    for (size_t i = 0; i < values.size(); ++i) {
        if (bind(raw, static_cast<int>(i) + 1, values[i]) != SQLITE_OK) return error("catalog");
    }
    while (true) {
        const int rc = sqlite3_step(raw);
        if (rc == SQLITE_DONE) return {};
        if (rc != SQLITE_ROW) return error("catalog");
        each(Row(raw));
    }
}

Result<Prepared> Database::prepare(std::string_view sql) {
    sqlite3_stmt* raw = nullptr;
    if (sqlite3_prepare_v3(db_.get(), sql.data(), static_cast<int>(sql.size()), SQLITE_PREPARE_PERSISTENT, &raw,
                           nullptr) != SQLITE_OK)
        return error("catalog");
    return Prepared(raw, path_);
}

void Prepared::Finalize::operator()(sqlite3_stmt* statement) const {
    sqlite3_finalize(statement);
}

Prepared& Prepared::bind(int index, int64_t value) {
    INVARIANT(sqlite3_bind_int64(statement_.get(), index, value) == SQLITE_OK, "the statement has this parameter");
    return *this;
}

Prepared& Prepared::bind(int index, std::string_view text) {
    // of a null pointer SQLite would make NULL
    const char* begin = text.empty() ? "" : text.data();
    INVARIANT(sqlite3_bind_text64(statement_.get(), index, begin, text.size(), nullptr, SQLITE_UTF8) == SQLITE_OK,
              "the statement has this parameter and the text is below SQLite's limit");
    return *this;
}

Status Prepared::run() {
    const int rc = sqlite3_step(statement_.get());
    Status done;
    if (rc != SQLITE_DONE && rc != SQLITE_ROW) {
        done = last_error(sqlite3_db_handle(statement_.get()), path_, "catalog");
    }
    sqlite3_reset(statement_.get());
    sqlite3_clear_bindings(statement_.get());
    return done;
}

bool Database::in_transaction() const {
    return sqlite3_get_autocommit(db_.get()) == 0;
}

int Database::changes() const {
    return sqlite3_changes(db_.get());
}

Result<Transaction> Transaction::begin(Database& db) {
    if (auto begun = db.execute("BEGIN IMMEDIATE"); !begun.ok()) return begun.error();
    return Transaction(&db);
}

Transaction::~Transaction() {
    if (db_ == nullptr || !db_->in_transaction()) return;  // after some errors SQLite has rolled back by itself
    if (auto undone = db_->execute("ROLLBACK"); !undone.ok())
        log_error("catalog", "rollback failed", {{"error", undone.error().message}});
}

Status Transaction::commit() {
    if (auto done = db_->execute("COMMIT"); !done.ok()) return done;
    db_ = nullptr;
    return {};
}

}  // namespace belfry::catalog
