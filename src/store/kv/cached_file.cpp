#include "store/kv/cached_file.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "store/kv/format.h"
#include "store/kv/prefetch.h"

#include <bit>

namespace belfry::kv {
namespace {

constexpr uint64_t READ_AHEAD_PAGES_MIN = 16;
constexpr uint64_t READ_AHEAD_PAGES_MAX = 1024;  // at 100 MB/s, twice the latency of a request to S3

std::atomic<uint64_t> use_counter{0};
thread_local int cached_only_scopes = 0;

}  // namespace

CachedPagesOnly::CachedPagesOnly() {
    ++cached_only_scopes;
}

CachedPagesOnly::~CachedPagesOnly() {
    --cached_only_scopes;
}

Status CachedPagesOnly::check() {
    if (cached_only_scopes > 0) return make_error(Code::try_again, "the data is not cached");
    return {};
}

Result<std::shared_ptr<CachedFile>> CachedFile::open(const std::string& path, Origin& origin) {
    std::shared_ptr<CachedFile> out(new CachedFile(path, origin));
    out->mapping_.emplace(TRY(Mapping::open(path)));
    const Footer footer = TRY(read_footer(out->mapping_->bytes()).context("{}", path));
    if (footer.pages == 0) return std::shared_ptr<CachedFile>();
    out->file_ = TRY(real_file_system().open(path, OpenMode::write));
    out->page_crcs_ = footer.page_crcs;
    out->is_in_stub_.resize(out->page_count());
    out->is_present_ = std::vector<std::atomic<bool>>(out->page_count());
    ByteReader in(footer.index_pages);  // `read_footer` has validated the list
    uint64_t count = 0;
    (void)in.varint(&count);
    for (uint64_t page = 0, delta = 0; count > 0 && in.varint(&delta); --count) {
        page += delta;
        TRY(out->load(page * PAGE_BYTES, PAGE_BYTES));
    }
    return out;
}

// Uses pread, because reading a hole through a mapping allocates it on some file systems.
bool CachedFile::check_page(uint64_t page) {
    if (is_present_[page]) return true;
    std::array<char, PAGE_BYTES> bytes{};
    const bool is_intact =
        read_exactly(*file_, bytes.data(), bytes.size(), page * PAGE_BYTES).ok() &&
        crc32c({bytes.data(), bytes.size()}) == get_le<uint32_t>(page_crcs_.data() + page * sizeof(uint32_t));
    if (is_intact) is_present_[page] = true;
    return is_intact;
}

bool CachedFile::is_requested(uint64_t page) const {
    const auto next = requested_.upper_bound(page);
    return next != requested_.begin() && std::prev(next)->second > page;
}

// The read-ahead grows with what was fetched, so a lookup stays small and a scan in either direction needs few requests.
Status CachedFile::fetch_pages(uint64_t first, uint64_t end) {
    std::unique_lock lock(fetch_mutex_);
    if (is_requested(first)) {
        lock.unlock();
        TRY(origin_.check_available());
        lock.lock();
        request_ended_.wait(lock, [&] { return !is_requested(first); });
    }
    if (is_present_[first]) return {};
    is_stub_ = false;
    const uint64_t window = std::bit_floor(std::clamp(fetched_pages_ / 2, READ_AHEAD_PAGES_MIN, READ_AHEAD_PAGES_MAX));
    const auto later = requested_.upper_bound(first);
    const uint64_t limit = later == requested_.end() ? page_count() : later->first;
    end = std::min({end, first + READ_AHEAD_PAGES_MAX, limit});
    while (first % window != 0 && !is_requested(first - 1) && !check_page(first - 1))
        --first;
    while (end % window != 0 && end < limit && !check_page(end))
        ++end;
    requested_[first] = end;
    lock.unlock();
    const Result<std::string> bytes = origin_.read(path_, first * PAGE_BYTES, (end - first) * PAGE_BYTES);
    Status stored = bytes.ok() ? store_pages(first, end, *bytes) : bytes.error();
    lock.lock();
    if (stored.ok()) fetched_pages_ += end - first;
    requested_.erase(first);
    request_ended_.notify_all();
    return stored;
}

Status CachedFile::store_pages(uint64_t first, uint64_t end, std::string_view bytes) {
    for (uint64_t page = first; page < end; ++page) {
        if (!bytes.empty() && !check_page(page)) {
            TRY(write_all(*file_, bytes.substr((page - first) * PAGE_BYTES, PAGE_BYTES), page * PAGE_BYTES));
            if (!check_page(page)) origin_.note_corruption(path_);
        }
        is_present_[page] = true;
    }
    return {};
}

Status CachedFile::load(uint64_t offset, uint64_t bytes) {
    last_use_.store(use_counter.fetch_add(1, std::memory_order_relaxed), std::memory_order_relaxed);
    const uint64_t end = std::min((offset + bytes + PAGE_BYTES - 1) / PAGE_BYTES, page_count());
    for (uint64_t page = offset / PAGE_BYTES; page < end; ++page) {
        if (is_opening_) is_in_stub_[page] = true;
        if (check_page(page)) continue;
        TRY(CachedPagesOnly::check());
        if (!is_opening_) MissHandler::notify();
        TRY(fetch_pages(page, end));
    }
    return {};
}

void CachedFile::finish_opening() {
    is_opening_ = false;
    const auto other_pages = static_cast<uint64_t>(std::count(is_in_stub_.begin(), is_in_stub_.end(), false));
    stub_bytes_ = mapping_->bytes().size() - other_pages * PAGE_BYTES;
}

Status CachedFile::read_stub(const VisitRange& visit) const {
    const std::string_view file = mapping_->bytes();
    for (uint64_t page = 0; page < page_count(); ++page)
        if (is_in_stub_[page]) TRY(visit(page * PAGE_BYTES, file.substr(page * PAGE_BYTES, PAGE_BYTES)));
    return visit(page_count() * PAGE_BYTES, file.substr(page_count() * PAGE_BYTES));
}

Status CachedFile::write_stub(const std::string& target) const {
    const auto out = TRY(real_file_system().open(target, OpenMode::create_empty));
    uint64_t written = 0;
    return read_stub([&](uint64_t offset, std::string_view bytes) {
        std::string range;
        put_le(range, offset);
        put_le(range, uint64_t{bytes.size()});
        range += bytes;
        return write_all(*out, range, std::exchange(written, written + range.size()));
    });
}

Status CachedFile::replace_with_stub() const {
    const std::string temporary = path_ + ".tmp";
    const auto out = TRY(real_file_system().open(temporary, OpenMode::create_empty));
    TRY(read_stub([&](uint64_t offset, std::string_view bytes) { return write_all(*out, bytes, offset); }));
    return real_file_system().rename(temporary, path_);
}

Status expand_stub(const std::string& stub, const std::string& target) {
    const Mapping mapping = TRY(Mapping::open(stub));
    const auto out = TRY(real_file_system().open(target, OpenMode::create_empty));
    for (ByteReader in(mapping.bytes()); !in.done();) {
        uint64_t offset = 0;
        uint64_t size = 0;
        std::string_view bytes;
        if (!in.le(&offset) || !in.le(&size) || !in.bytes(size, &bytes))
            return make_error(Code::damaged, "{} is truncated", stub);
        TRY(write_all(*out, bytes, offset));
    }
    return {};
}

Status fetch_missing_pages(const std::string& path, Origin& origin, const Pace& pace) {
    constexpr uint64_t STEP_BYTES = READ_AHEAD_PAGES_MAX * PAGE_BYTES;
    Result<std::shared_ptr<CachedFile>> opened = CachedFile::open(path, origin);
    if (!opened.ok() && (opened.error().code == Code::damaged || opened.error().code == Code::not_found)) return {};
    const std::shared_ptr<CachedFile> file = TRY(std::move(opened));
    for (uint64_t offset = 0; file && offset < file->file_bytes(); offset += STEP_BYTES) {
        if (pace) TRY(pace(STEP_BYTES));
        TRY(file->load(offset, STEP_BYTES));
    }
    return {};
}

}  // namespace belfry::kv
