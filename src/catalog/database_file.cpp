#include "catalog/database_file.h"

#include "base/file.h"
#include "catalog/page_checksum.h"
#include "catalog/sqlite_wal.h"

#include <sqlite3.h>

namespace belfry::catalog {
namespace {

constexpr size_t PAGE_COUNT_AT = 28;
constexpr uint64_t LOCK_BYTE_PAGE = (1ULL << 30) / SQLITE_PAGE_BYTES + 1;  // SQLite never writes it

/// Reads through SQLite, because closing any other descriptor of the file would release this process's POSIX locks on it.
/// It takes no locks and ignores the -wal file.
class PageReader {
  public:
    static Result<PageReader> open(const std::string& path) {
        std::string uri = path.starts_with('/') ? "file://" : "file:";
        for (const char c : path)
            uri += c == '%' || c == '?' || c == '#' ? fmt::format("%{:02x}", static_cast<int>(c)) : std::string(1, c);
        sqlite3* db = nullptr;
        const int opened =
            sqlite3_open_v2((uri + "?immutable=1").c_str(), &db, SQLITE_OPEN_READONLY | SQLITE_OPEN_URI, nullptr);
        PageReader out(db);
        if (opened != SQLITE_OK || sqlite3_file_control(db, "main", SQLITE_FCNTL_FILE_POINTER, &out.file_) != SQLITE_OK)
            return make_error(Code::try_again, "open {}: {}", path, sqlite3_errmsg(db));
        return out;
    }

    /// Counts a partial page at the end.
    [[nodiscard]] Result<uint64_t> page_count() const {
        sqlite3_int64 bytes = 0;
        if (file_->pMethods->xFileSize(file_, &bytes) != SQLITE_OK)
            return make_error(Code::try_again, "cannot get the file size");
        return (static_cast<uint64_t>(bytes) + SQLITE_PAGE_BYTES - 1) / SQLITE_PAGE_BYTES;
    }

    /// What is missing or unreadable reads as zeros. Valid until the next call.
    [[nodiscard]] const char* read(uint64_t number) {
        const uint64_t offset = (number - 1) * SQLITE_PAGE_BYTES;
        const int result = file_->pMethods->xRead(file_, page_.data(), static_cast<int>(page_.size()),
                                                  static_cast<sqlite3_int64>(offset));
        if (result != SQLITE_OK && result != SQLITE_IOERR_SHORT_READ) page_.assign(page_.size(), '\0');
        return page_.data();
    }

    [[nodiscard]] Status check_structure() const {
        std::string finding;
        const auto keep = [](void* out, int, char** values, char**) {
            *static_cast<std::string*>(out) = values[0] == nullptr ? "" : values[0];
            return 0;
        };
        if (sqlite3_exec(db_.get(), "PRAGMA quick_check(1)", keep, &finding, nullptr) != SQLITE_OK)
            finding = sqlite3_errmsg(db_.get());
        std::ranges::replace(finding, '\n', ' ');
        return finding == "ok" ? Status() : make_error(Code::damaged, "{}", finding);
    }

  private:
    explicit PageReader(sqlite3* db) : db_(db, sqlite3_close_v2) {}

    std::unique_ptr<sqlite3, int (*)(sqlite3*)> db_;
    sqlite3_file* file_ = nullptr;  // belongs to db_
    std::string page_ = std::string(SQLITE_PAGE_BYTES, '\0');
};

}  // namespace

Result<bool> needs_checksums(const std::string& path) {
    return real_file_system().exists(path) && lacks_checksums(TRY(PageReader::open(path)).read(1));
}

Status write_checksums(const std::string& path) {
    const auto file = TRY(real_file_system().open(path, OpenMode::write));
    const uint64_t pages = TRY(file->size()) / SQLITE_PAGE_BYTES;
    std::string page(SQLITE_PAGE_BYTES, '\0');
    for (uint64_t number = 1; number <= pages; ++number) {
        TRY(read_exactly(*file, page.data(), page.size(), (number - 1) * SQLITE_PAGE_BYTES));
        set_page_checksum(page.data(), number);
        TRY(write_all(*file, page, (number - 1) * SQLITE_PAGE_BYTES));
    }
    return file->sync_data();
}

Status verify_database(const std::string& path, const ReadPace& pace) {
    PageReader file = TRY(PageReader::open(path));
    // A checkpoint that is running or was interrupted may have written these pages partly. A corrupt -wal file has its own check.
    const Result<WalContents> wal = scan_wal(real_file_system(), path + "-wal");
    const std::set<uint64_t> replaced = wal.ok() ? wal->pages : std::set<uint64_t>();
    uint64_t pages = TRY(file.page_count());
    if (pages == 0) return make_error(Code::damaged, "the file is empty");
    const char* const first = file.read(1);
    if (lacks_checksums(first)) return replaced.empty() ? file.check_structure() : Status();
    if (has_valid_checksum(first, 1)) pages = std::max<uint64_t>(pages, read_big_endian(first + PAGE_COUNT_AT));
    for (uint64_t number = 1; number <= pages; ++number) {
        if (pace) TRY(pace(SQLITE_PAGE_BYTES));
        if (number != LOCK_BYTE_PAGE && !replaced.contains(number) && !has_valid_checksum(file.read(number), number))
            return make_error(Code::damaged, "checksum mismatch in page {}", number);
    }
    return {};
}

}  // namespace belfry::catalog
