#include "store/kv/builder.h"

#include "base/bytes.h"
#include "base/file.h"
#include "store/kv/footer.h"
#include "store/kv/format.h"

#include <fcntl.h>
#include <lmdb.h>
#include <sys/stat.h>
#include <unistd.h>

namespace belfry::kv {
namespace {

constexpr uint64_t ROOM_COMMITS = 4;  // free in the map when a transaction begins; LMDB's own pages are in it

Error kv_error(std::string_view what, int code) {
    if (code > 0) return errno_error(what, code);
    return make_error(Code::internal, "{}: {}", what, mdb_strerror(code));
}

/// The two pages with which LMDB's data format 1 begins (mdb.c: MDB_page, MDB_meta, MDB_db), of an empty environment. LMDB
/// would write the same, but for the size of pages.
std::string meta_pages() {
    constexpr uint16_t PAGE_IS_META = 0x08;
    constexpr uint32_t MAGIC = 0xBEEFC0DE;
    constexpr uint32_t DATA_VERSION = 1;
    constexpr uint16_t INTEGER_KEYS = 0x08;
    constexpr uint64_t NO_PAGE = ~0ULL;
    std::string out;
    for (uint64_t page = 0; page < 2; ++page) {
        put_le(out, page);
        put_le(out, uint16_t{0});
        put_le(out, PAGE_IS_META);
        put_le(out, uint32_t{0});
        put_le(out, MAGIC);
        put_le(out, DATA_VERSION);
        put_le(out, uint64_t{0});  // address: any
        put_le(out, uint64_t{0});  // size of the map: as it is opened
        for (const bool free_pages : {true, false}) {
            put_le(out, free_pages ? static_cast<uint32_t>(PAGE_BYTES) : 0);
            put_le(out, free_pages ? INTEGER_KEYS : uint16_t{0});
            put_le(out, uint16_t{0});
            for (int i = 0; i < 4; ++i)  // pages of three kinds, entries
                put_le(out, uint64_t{0});
            put_le(out, NO_PAGE);
        }
        put_le(out, uint64_t{1});  // last page
        put_le(out, uint64_t{0});  // transaction
        out.resize((page + 1) * PAGE_BYTES);
    }
    return out;
}

class Descriptor {
  public:
    explicit Descriptor(int fd) : fd_(fd) {}
    ~Descriptor() {
        if (fd_ >= 0) ::close(fd_);
    }
    Descriptor(const Descriptor&) = delete;
    Descriptor& operator=(const Descriptor&) = delete;
    [[nodiscard]] int get() const { return fd_; }

  private:
    int fd_;
};

Status write_at(int fd, std::string_view bytes, uint64_t offset) {
    while (!bytes.empty()) {
        const ssize_t n = ::pwrite(fd, bytes.data(), bytes.size(), static_cast<off_t>(offset));
        if (n < 0 && errno == EINTR) continue;
        if (n <= 0) return errno_error("write", n < 0 ? errno : EIO);
        bytes.remove_prefix(static_cast<size_t>(n));
        offset += static_cast<uint64_t>(n);
    }
    return {};
}

}  // namespace

struct Builder::Impl {
    std::string path;
    std::string temporary;
    MDB_env* env = nullptr;
    MDB_txn* txn = nullptr;
    std::vector<std::string> names;
    std::vector<MDB_dbi> tables;
    BuilderLimits limits;
    uint64_t map_bytes = 0;
    uint64_t value_bytes = 0;
    uint64_t uncommitted_bytes = 0;
    uint64_t file_bytes = 0;  // about, at the last commit
    bool finished = false;

    Impl() = default;
    Impl(const Impl&) = delete;
    Impl& operator=(const Impl&) = delete;
    ~Impl() {
        close();
        if (!finished && !temporary.empty()) ::unlink(temporary.c_str());
    }
    void close() {
        if (txn != nullptr) mdb_txn_abort(txn);
        txn = nullptr;
        if (env != nullptr) mdb_env_close(env);
        env = nullptr;
    }

    [[nodiscard]] uint64_t wanted_bytes() const { return file_bytes + ROOM_COMMITS * limits.commit_bytes; }

    /// Maps the file, with less than `map_bytes` if the address space has no room for it, and begins a transaction.
    Status open() {
        for (;; map_bytes /= 2) {
            if (const int rc = mdb_env_create(&env); rc != 0) return kv_error("create environment", rc);
            mdb_env_set_mapsize(env, map_bytes);
            mdb_env_set_maxdbs(env, static_cast<MDB_dbi>(names.size()));
            constexpr unsigned FLAGS = MDB_NOSUBDIR | MDB_NOSYNC | MDB_NOLOCK | MDB_NORDAHEAD;
            const int rc = mdb_env_open(env, temporary.c_str(), FLAGS, 0644);
            if (rc == 0) break;
            close();
            if (rc != ENOMEM) return kv_error("open " + temporary, rc);
            if (map_bytes / 2 < wanted_bytes())
                return make_error(Code::try_again,
                                  "open {}: cannot reserve {} MiB of address space: raise `ulimit -v` (LimitAS)",
                                  temporary, (wanted_bytes()) >> 20);
        }
        MDB_stat facts;
        mdb_env_stat(env, &facts);
        INVARIANT(facts.ms_psize == PAGE_BYTES, "LMDB takes the size of pages that the file says");
        return begin();
    }

    Status begin() {
        if (const int rc = mdb_txn_begin(env, nullptr, 0, &txn); rc != 0) return kv_error("begin", rc);
        if (!tables.empty()) return {};
        for (const std::string& name : names) {
            MDB_dbi dbi = 0;
            if (const int rc = mdb_dbi_open(txn, name.c_str(), MDB_CREATE, &dbi); rc != 0)
                return kv_error("create table " + name, rc);
            tables.push_back(dbi);
        }
        return {};
    }

    /// Between two transactions: a larger map when the next one, with a value of `value_size`, might not fit.
    Status commit(uint64_t value_size) {
        uncommitted_bytes = 0;
        if (const int rc = mdb_txn_commit(std::exchange(txn, nullptr)); rc != 0)
            return kv_error("commit " + temporary, rc);
        MDB_envinfo facts;
        mdb_env_info(env, &facts);
        file_bytes = (facts.me_last_pgno + 1) * PAGE_BYTES + value_size;
        if (wanted_bytes() <= map_bytes) return begin();
        while (map_bytes < wanted_bytes())
            map_bytes *= 2;
        tables.clear();  // handles end with the environment
        close();
        return open();
    }
};

Builder::Builder(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Builder::Builder(Builder&&) noexcept = default;
Builder& Builder::operator=(Builder&&) noexcept = default;
Builder::~Builder() = default;

Result<Builder> Builder::create(const std::string& path,
                                const std::vector<std::string>& tables,
                                const BuilderLimits& limits) {
    auto impl = std::make_unique<Impl>();
    impl->path = path;
    impl->temporary = path + ".tmp";
    if (::unlink(impl->temporary.c_str()) != 0 && errno != ENOENT)
        return errno_error("remove " + impl->temporary, errno);
    impl->names = tables;
    impl->limits = limits;
    impl->map_bytes = limits.map_bytes;
    {
        const Descriptor file(::open(impl->temporary.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0644));
        if (file.get() < 0) return errno_error("create " + impl->temporary, errno);
        TRY(write_at(file.get(), meta_pages(), 0).context("write {}", impl->temporary));
    }
    TRY(impl->open());
    return Builder(std::move(impl));
}

Status Builder::append(size_t table, std::string_view key, std::string_view value) {
    Impl& b = *impl_;
    INVARIANT(table < b.tables.size() && !key.empty() && key.size() <= 511,
              "a table of this file and a key LMDB takes");
    INVARIANT(b.txn != nullptr, "nothing is appended after an error");
    if (b.uncommitted_bytes > 0 && b.uncommitted_bytes + value.size() > b.limits.commit_bytes)
        TRY(b.commit(value.size()));
    MDB_val k{key.size(), const_cast<char*>(key.data())};
    MDB_val v{value.size(), const_cast<char*>(value.data())};
    const int rc = mdb_put(b.txn, b.tables[table], &k, &v, MDB_APPEND);
    INVARIANT(rc != MDB_KEYEXIST, "keys are appended in ascending order");
    if (rc != 0) return kv_error("append to " + b.temporary, rc);
    b.value_bytes += value.size();
    b.uncommitted_bytes += value.size() + key.size();
    return {};
}

uint64_t Builder::value_bytes() const {
    return impl_->value_bytes;
}

Result<uint64_t> Builder::finish() {
    Impl& b = *impl_;
    if (const int rc = mdb_txn_commit(std::exchange(b.txn, nullptr)); rc != 0)
        return kv_error("commit " + b.temporary, rc);
    MDB_envinfo facts;
    mdb_env_info(b.env, &facts);
    const uint64_t pages = facts.me_last_pgno + 1;
    b.close();

    const Descriptor file(::open(b.temporary.c_str(), O_RDWR | O_CLOEXEC));
    if (file.get() < 0) return errno_error("open " + b.temporary, errno);
    uint64_t size = pages * PAGE_BYTES;
    if (::ftruncate(file.get(), static_cast<off_t>(size)) != 0) return errno_error("size " + b.temporary, errno);
    const auto written = TRY(real_file_system().open(b.temporary, OpenMode::read));
    const std::string trailer = TRY(make_trailer(*written, pages, b.path));
    TRY(write_at(file.get(), trailer, size).context("write {}", b.temporary));
    size += trailer.size();
    if (::fdatasync(file.get()) != 0) return errno_error("sync " + b.temporary, errno);
    if (::rename(b.temporary.c_str(), b.path.c_str()) != 0) return errno_error("rename " + b.temporary, errno);
    b.finished = true;
    const Descriptor dir(::open(parent_dir(b.path).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (dir.get() < 0 || ::fsync(dir.get()) != 0) return errno_error("sync the directory of " + b.path, errno);
    return size;
}

}  // namespace belfry::kv
