#include "store/kv/read_file.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "store/kv/cached_file.h"
#include "store/kv/footer.h"
#include "store/kv/format.h"

#include <lmdb.h>

namespace belfry::kv {
namespace {

constexpr size_t POOL_MAX = 64;  // idle transactions kept a file

// The footer has shown that LMDB's own pages are as they were written.
Error read_error(std::string_view what, int code) {
    return code > 0 ? errno_error(what, code) : make_error(Code::corrupt, "{}: {}", what, mdb_strerror(code));
}

std::string_view view_of(const MDB_val& v) {
    return {static_cast<const char*>(v.mv_data), v.mv_size};
}

// LMDB does not tell where it maps the file. A key lies in a leaf page, which is verified and starts with its own number.
Result<const char*> start_of_map(MDB_txn* txn, const std::string& path) {
    MDB_dbi names = 0;
    MDB_cursor* cursor = nullptr;
    MDB_val key{};
    MDB_val value{};
    int rc = mdb_dbi_open(txn, nullptr, 0, &names);
    if (rc == 0) rc = mdb_cursor_open(txn, names, &cursor);
    if (rc == 0) rc = mdb_cursor_get(cursor, &key, &value, MDB_FIRST);
    if (cursor != nullptr) mdb_cursor_close(cursor);
    if (rc != 0) return read_error("list the tables of " + path, rc);
    const char* const page =
        static_cast<const char*>(key.mv_data) - reinterpret_cast<uintptr_t>(key.mv_data) % PAGE_BYTES;
    return page - get_le<uint64_t>(page) * PAGE_BYTES;
}

}  // namespace

Result<std::shared_ptr<const ReadFile>> ReadFile::open(const std::string& path,
                                                       const std::vector<std::string>& tables,
                                                       size_t required,
                                                       Origin* origin) {
    std::shared_ptr<ReadFile> file(new ReadFile);
    file->path_ = path;
    if (origin != nullptr) file->cached_ = TRY(CachedFile::open(path, *origin));
    uint64_t page_crcs_offset = 0;
    {
        const Mapping mapping = TRY(Mapping::open(path));
        const Footer footer = TRY(read_footer(mapping.bytes()).context("{}", path));
        TRY(check_name(path, footer).context("{}", path));
        TRY(check_index_pages(mapping.bytes(), footer).context("{}", path));
        file->file_bytes_ = mapping.bytes().size();
        if (footer.pages > 0)
            page_crcs_offset = static_cast<uint64_t>(footer.page_crcs.data() - mapping.bytes().data());
    }
    MDB_env* env = nullptr;
    if (const int rc = mdb_env_create(&env); rc != 0) return read_error("create environment", rc);
    file->env_ = env;
    mdb_env_set_mapsize(env, file->file_bytes_);
    mdb_env_set_maxdbs(env, static_cast<MDB_dbi>(tables.size()));
    constexpr unsigned FLAGS = MDB_NOSUBDIR | MDB_RDONLY | MDB_NOLOCK | MDB_NOTLS;
    if (const int rc = mdb_env_open(env, path.c_str(), FLAGS, 0644); rc != 0) return read_error("open " + path, rc);

    MDB_txn* txn = nullptr;
    if (const int rc = mdb_txn_begin(env, nullptr, MDB_RDONLY, &txn); rc != 0)
        return read_error("begin in " + path, rc);
    for (const std::string& name : tables) {
        MDB_dbi dbi = 0;
        const int rc = mdb_dbi_open(txn, name.c_str(), 0, &dbi);
        if (rc == MDB_NOTFOUND && file->tables_.size() >= required) {
            file->tables_.push_back(NO_TABLE);
            continue;
        }
        if (rc != 0) {
            mdb_txn_abort(txn);
            return read_error("table " + name + " in " + path, rc);
        }
        file->tables_.push_back(dbi);
    }
    Result<const char*> map = start_of_map(txn, path);
    // Handles opened here serve other transactions once this one is committed.
    if (const int rc = mdb_txn_commit(txn); rc != 0) return read_error("open tables of " + path, rc);
    file->map_ = TRY(std::move(map));
    if (page_crcs_offset != 0) file->page_crcs_ = file->map_ + page_crcs_offset;
    file->seen_ = std::make_unique<std::atomic<uint64_t>[]>(file->seen_words());
    return std::shared_ptr<const ReadFile>(std::move(file));
}

ReadFile::~ReadFile() {
    for (void* txn : pool_)
        mdb_txn_abort(static_cast<MDB_txn*>(txn));
    if (env_ != nullptr) mdb_env_close(static_cast<MDB_env*>(env_));
}

Result<void*> ReadFile::acquire() const {
    {
        const std::lock_guard lock(mutex_);
        if (!pool_.empty()) {
            void* txn = pool_.back();
            pool_.pop_back();
            return txn;
        }
    }
    MDB_txn* txn = nullptr;
    if (const int rc = mdb_txn_begin(static_cast<MDB_env*>(env_), nullptr, MDB_RDONLY, &txn); rc != 0) {
        return read_error("begin in " + path_, rc);
    }
    return static_cast<void*>(txn);
}

void ReadFile::release(void* transaction) const {
    {
        const std::lock_guard lock(mutex_);
        if (pool_.size() < POOL_MAX) {
            pool_.push_back(transaction);
            return;
        }
    }
    mdb_txn_abort(static_cast<MDB_txn*>(transaction));
}

Result<ReadFile::Cursor> ReadFile::cursor(size_t table) const {
    void* const txn = TRY(acquire());
    MDB_cursor* cursor = nullptr;
    if (const int rc = mdb_cursor_open(static_cast<MDB_txn*>(txn), tables_[table], &cursor); rc != 0) {
        release(txn);
        return read_error("cursor in " + path_, rc);
    }
    return Cursor(*this, txn, cursor);
}

Result<std::optional<std::string_view>> ReadFile::get(size_t table, std::string_view key) const {
    void* const txn = TRY(acquire());
    MDB_val k{key.size(), const_cast<char*>(key.data())};
    MDB_val v{};
    const int rc = mdb_get(static_cast<MDB_txn*>(txn), tables_[table], &k, &v);
    release(txn);
    if (rc == MDB_NOTFOUND) return std::optional<std::string_view>();
    if (rc != 0) return read_error("read " + path_, rc);
    if (cached_) TRY(load(view_of(v)));
    return std::optional<std::string_view>(view_of(v));
}

// LMDB finds a large value without touching its pages.
Status ReadFile::load(std::string_view value) const {
    return cached_->load(static_cast<uint64_t>(value.data() - map_), value.size());
}

size_t ReadFile::seen_words() const {
    return file_bytes_ / PAGE_BYTES / 64 + 1;
}

bool ReadFile::is_seen(uint64_t page) const {
    return (seen_[page / 64].load(std::memory_order_relaxed) >> (page % 64) & 1) != 0;
}

void ReadFile::set_seen(uint64_t page) const {
    seen_[page / 64].fetch_or(1ULL << (page % 64), std::memory_order_relaxed);
}

void ReadFile::forget_checks() const {
    for (size_t i = 0; i < seen_words(); ++i)
        seen_[i].store(0, std::memory_order_relaxed);
}

uint64_t ReadFile::page_of(std::string_view value) const {
    return static_cast<uint64_t>(value.data() - map_) / PAGE_BYTES;
}

Result<std::string_view> ReadFile::checked(std::string_view value) const {
    if (value.size() < 4) return make_error(Code::damaged, "{}: value too short", path_);
    const std::string_view body = value.substr(4);
    const bool is_large = value.size() > LEAF_VALUE_BYTES_MAX;
    if (is_large && is_seen(page_of(value))) return body;
    if (crc32c(body) != get_le<uint32_t>(value.data()))
        return make_error(Code::damaged, "{}: block CRC mismatch at page {}", path_, page_of(value));
    if (is_large) set_seen(page_of(value));
    return body;
}

Status ReadFile::check_pages(std::string_view value) const {
    if (page_crcs_ == nullptr || value.empty()) return {};
    const uint64_t last = page_of(value.substr(value.size() - 1));
    for (uint64_t page = page_of(value); page <= last; ++page) {
        if (is_seen(page)) continue;
        if (crc32c({map_ + page * PAGE_BYTES, PAGE_BYTES}) != get_le<uint32_t>(page_crcs_ + page * sizeof(uint32_t)))
            return make_error(Code::damaged, "{}: CRC mismatch at page {}", path_, page);
        set_seen(page);
    }
    return {};
}

// ---------------------------------------------------------------- cursor

ReadFile::Cursor::Cursor(Cursor&& other) noexcept
    : file_(other.file_),
      transaction_(std::exchange(other.transaction_, nullptr)),
      cursor_(std::exchange(other.cursor_, nullptr)) {}

ReadFile::Cursor::~Cursor() {
    if (cursor_ != nullptr) mdb_cursor_close(static_cast<MDB_cursor*>(cursor_));
    if (transaction_ != nullptr) file_->release(transaction_);
}

Result<std::optional<ReadFile::Entry>> ReadFile::Cursor::move(int operation, std::string_view key) {
    MDB_val k{key.size(), const_cast<char*>(key.data())};
    MDB_val v{};
    const int rc = mdb_cursor_get(static_cast<MDB_cursor*>(cursor_), &k, &v, static_cast<MDB_cursor_op>(operation));
    if (rc == MDB_NOTFOUND) return std::optional<Entry>();
    if (rc != 0) return read_error("read " + file_->path_, rc);
    if (file_->cached_) TRY(file_->load(view_of(v)));
    return std::optional<Entry>(Entry{view_of(k), view_of(v)});
}

Result<std::optional<ReadFile::Entry>> ReadFile::Cursor::seek(std::string_view key) {
    return move(MDB_SET_RANGE, key);
}
Result<std::optional<ReadFile::Entry>> ReadFile::Cursor::first() {
    return move(MDB_FIRST, {});
}
Result<std::optional<ReadFile::Entry>> ReadFile::Cursor::last() {
    return move(MDB_LAST, {});
}
Result<std::optional<ReadFile::Entry>> ReadFile::Cursor::next() {
    return move(MDB_NEXT, {});
}
Result<std::optional<ReadFile::Entry>> ReadFile::Cursor::previous() {
    return move(MDB_PREV, {});
}

Result<std::optional<ReadFile::Entry>> ReadFile::Cursor::seek_at_or_below(std::string_view key) {
    const auto at = TRY(seek(key));
    if (!at) return last();
    if (at->key == key) return at;
    return previous();
}

}  // namespace belfry::kv
