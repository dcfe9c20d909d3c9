#include "ingest/files/followed_file.h"

#include "base/hash.h"
#include "base/number.h"
#include "base/text.h"
#include "ingest/files/padding.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace belfry::ingest::files {
namespace {

constexpr size_t BINARY_LOOK_BYTES = 1'024;
// The limits of `FilePosition::line_hashes`.
constexpr size_t HASHED_LINES_MAX = 64;
constexpr size_t HASHED_BYTES_MAX = 16 << 10;

FileLook look_of(const struct stat& found) {
    return {.id = {found.st_dev, found.st_ino},
            .is_regular = S_ISREG(found.st_mode),
            .size = static_cast<uint64_t>(found.st_size),
            .changed_ms = found.st_mtim.tv_sec * 1'000 + found.st_mtim.tv_nsec / 1'000'000,
            .names = found.st_nlink,
            .status_changed_ns = found.st_ctim.tv_sec * 1'000'000'000 + found.st_ctim.tv_nsec};
}

/// Zeros, and next to them no lines or many control characters. A crash of the machine leaves zeros in texts, too, and a program
/// that goes on writing after its file was emptied.
bool is_binary(std::string_view begin) {
    size_t zeros = 0;
    size_t controls = 0;
    for (const char c : begin) {
        if (c == '\0') ++zeros;
        if (c > '\0' && c < ' ' && std::string_view("\t\n\r\x1b").find(c) == std::string_view::npos) ++controls;
    }
    const size_t text = begin.find_first_not_of('\0');
    if (text == std::string_view::npos || begin.find('\0', text) == std::string_view::npos) return false;
    const bool has_lines = begin.find('\n') != std::string_view::npos;
    return (!has_lines || controls * 20 > begin.size() - zeros) && utf16_name(begin).empty();
}

std::string line_hashes_of(std::string_view text) {
    text = text.substr(0, text.find('\0'));  // a writer may still fill in padding
    std::string out;
    size_t begin = FollowedFile::BEGIN_BYTES;
    for (size_t lines = 0; lines < HASHED_LINES_MAX; ++lines) {
        const size_t end = text.find('\n', begin);
        if (end == std::string_view::npos) break;
        out += fmt::format("{:04x}", hash64(text.substr(begin, end - begin)) & 0xffff);
        begin = end + 1;
    }
    return out;
}

/// Short files can have the same banner, size and last line. A long file is not read again because one line was edited.
bool depends_on_first_lines(const FilePosition& position) {
    return !position.line_hashes.empty() && position.offset <= HASHED_BYTES_MAX;
}

/// Tells apart compressed files with the same header and size, by their last `count` bytes.
uint64_t trailer_hash(int fd, uint64_t size, uint64_t count) {
    if (count == 0 || count > size) return size;
    std::string bytes(count, '\0');
    const ssize_t got = ::pread(fd, bytes.data(), count, static_cast<off_t>(size - count));
    return got == static_cast<ssize_t>(count) ? hash64(bytes, size) : size;
}

}  // namespace

Result<FileLook> look_at(const std::string& path) {
    struct stat found {};
    if (::stat(path.c_str(), &found) != 0) return errno_error("stat " + path, errno);
    return look_of(found);
}

std::optional<int64_t> creation_time_ms(const std::string& path) {
    struct statx found {};
    if (::statx(AT_FDCWD, path.c_str(), 0, STATX_BTIME, &found) != 0 || (found.stx_mask & STATX_BTIME) == 0)
        return std::nullopt;
    return found.stx_btime.tv_sec * 1'000 + found.stx_btime.tv_nsec / 1'000'000;
}

std::string FilePosition::to_string() const {
    return fmt::format("{} {} {} {}\n{} {}", offset, begin_bytes, begin_hash, path, end_bytes, end_hash);
}

Result<FilePosition> FilePosition::parse(std::string_view text) {
    FilePosition out;
    for (uint64_t* number : {&out.offset, &out.begin_bytes, &out.begin_hash}) {
        const size_t end = std::min(text.find(' '), text.size());
        const std::optional<uint64_t> value = parse_uint(text.substr(0, end));
        if (!value) return make_error(Code::corrupt, "invalid file position: {}", text);
        *number = *value;
        text.remove_prefix(std::min(end + 1, text.size()));
    }
    const size_t feed = text.rfind('\n');
    if (const size_t blank = text.find(' ', feed); blank != std::string_view::npos) {
        const std::optional<uint64_t> bytes = parse_uint(text.substr(feed + 1, blank - feed - 1));
        const std::optional<uint64_t> hash = parse_uint(text.substr(blank + 1));
        if (bytes && hash) {
            out.end_bytes = *bytes;
            out.end_hash = *hash;
            text = text.substr(0, feed);
        }
    }
    if (out.begin_bytes > FollowedFile::BEGIN_BYTES ||
        out.end_bytes > std::min<uint64_t>(out.offset, FollowedFile::BEGIN_BYTES))
        return make_error(Code::corrupt, "invalid file position");
    out.path = text;
    return out;
}

Result<std::unique_ptr<FollowedFile>> FollowedFile::open(const std::string& path, RecordCutter::Form form) {
    // a pipe must not hold up everything
    const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    if (fd < 0) return errno_error("open " + path, errno);
    std::unique_ptr<FollowedFile> out(new FollowedFile(fd));
    out->set_path(path);
    out->form_ = std::move(form);
    TRY(out->look(INT64_MAX));
    out->old_size_ = out->size_;
    if (const codec::Coding coding = TRY(CompressedText::coding_of(fd)); coding != codec::Coding::identity) {
        out->unpacked_ = std::make_unique<CompressedText>(fd, coding);
        out->old_size_ = UINT64_MAX;
        out->position_ = {.path = path};  // the fingerprint is that of the text
        out->size_ = out->unpacked_->size();
        out->extend_fingerprint();
        out->hash_first_lines();
    }
    if (is_binary(TRY(out->first_bytes(BINARY_LOOK_BYTES))))
        return make_error(Code::invalid, "{} is not a text file", path);
    out->rest();
    return out;
}

FollowedFile::~FollowedFile() {
    ::close(fd_);
}

Status FollowedFile::look(int64_t now_ms) {
    struct stat found {};
    if (::fstat(fd_, &found) != 0) return errno_error("stat " + path(), errno);
    const FileLook now = look_of(found);
    if (!now.is_regular) return make_error(Code::invalid, "{} is not a regular file", path());
    const bool was_padded = is_padded();
    const FileLook before = std::exchange(look_, now);
    const bool may_have_changed = before != now || was_padded;
    const bool is_rewritten = !unpacked_ && (now.size < position_.offset || (may_have_changed && !is_unchanged()));
    uint64_t size = unpacked_ ? unpacked_->size() : size_;
    if (!unpacked_ && may_have_changed) size = written_size(was_padded && before.size == now.size && !is_rewritten);
    // a write to a mapped page that is already dirty does not update the modification time
    const int64_t written_ms = was_padded ? now_ms : now.changed_ms;
    if (is_rewritten) {
        grew_ms_ = written_ms;
        emptied_ = std::exchange(position_, {.path = path()});
        old_size_ = 0;
        is_stuck_ = false;
        is_syslog.reset();
    }
    // one that was there before rests since it was written last
    if (size != size_) {
        grew_ms_ = written_ms;
        is_buffered_ = (size < size_ ? size : size - size_) % BUFFER_BYTES == 0;
        is_stalled_ = false;
    }
    grew_ms_ = std::min(grew_ms_, now_ms);  // the clock may have been set back
    const bool has_new_first_lines = is_rewritten || (size != size_ && size_ < HASHED_BYTES_MAX);
    size_ = size;
    if (!unpacked_) extend_fingerprint();
    if (!unpacked_ && has_new_first_lines) hash_first_lines();
    return {};
}

uint64_t FollowedFile::written_size(bool is_same_extent) {
    const uint64_t size = is_same_extent ? follow_padding(fd_, size_, look_.size) : find_padding(fd_, look_.size);
    if (size == look_.size || size % 2 == 0) return size;
    find_charset();
    return form_.charset.starts_with("utf-16") ? size + 1 : size;  // that NUL is half of a character
}

Result<std::string> FollowedFile::first_bytes(size_t count) const {
    return bytes_at(0, unpacked_ ? count : std::min<uint64_t>(count, size_));
}

void FollowedFile::extend_fingerprint() {
    if (position_.begin_bytes >= BEGIN_BYTES || (!unpacked_ && position_.begin_bytes >= size_)) return;
    const Result<std::string> begin = first_bytes(BEGIN_BYTES);
    if (!begin.ok() || begin->size() <= position_.begin_bytes) return;
    // a file that was truncated just now keeps the old hash, so that the next look notices
    if (position_.begin_bytes > 0 &&
        hash64(std::string_view(*begin).substr(0, position_.begin_bytes)) != position_.begin_hash)
        return;
    position_.begin_bytes = begin->size();
    position_.begin_hash = hash64(*begin);
    is_container_log_ = looks_like_container_log(*begin);
}

void FollowedFile::hash_first_lines() {
    if (position_.begin_bytes < BEGIN_BYTES) return;
    const Result<std::string> text = first_bytes(HASHED_BYTES_MAX);
    // a file that was truncated just now keeps the old hashes for its copy
    if (!text.ok() || (!unpacked_ && !is_unchanged())) return;
    position_.line_hashes = line_hashes_of(*text);
}

Result<std::string> FollowedFile::bytes_at(uint64_t offset, size_t count) const {
    if (unpacked_) return unpacked_->at(offset, count);
    std::string out(count, '\0');
    size_t got = 0;
    while (got < count) {
        const ssize_t n = ::pread(fd_, out.data() + got, count - got, static_cast<off_t>(offset + got));
        if (n < 0 && errno == EINTR) continue;
        if (n < 0) return errno_error("read " + path(), errno);
        if (n == 0) break;
        got += static_cast<size_t>(n);
    }
    out.resize(got);
    return out;
}

void FollowedFile::rest() {
    if (!unpacked_) return;
    unpacked_->rest();
    size_ = unpacked_->size();
}

bool FollowedFile::begins_with(const FilePosition& position) const {
    if (position.begin_bytes == 0) return true;
    const Result<std::string> begin = bytes_at(0, position.begin_bytes);
    return begin.ok() && begin->size() == position.begin_bytes && hash64(*begin) == position.begin_hash;
}

bool FollowedFile::matches_end_of(const FilePosition& position) const {
    const uint64_t count = std::max<uint64_t>(position.end_bytes, 1);
    // Reading one more byte shows whether a compressed file continues.
    const Result<std::string> last = bytes_at(position.offset - count, count + 1);
    if (!last.ok() || last->size() < count) return false;
    return position.end_bytes == 0 || hash64(std::string_view(*last).substr(0, count)) == position.end_hash;
}

bool FollowedFile::is_unchanged() const {
    if (!begins_with(position_)) return false;
    if (depends_on_first_lines(position_)) {
        const Result<std::string> text = bytes_at(0, HASHED_BYTES_MAX);
        if (text.ok() && position_.has_other_lines(line_hashes_of(*text))) return false;
    }
    return position_.end_bytes == 0 || matches_end_of(position_);
}

FilePosition FollowedFile::fingerprint() const {
    const Result<std::string> begin = first_bytes(BEGIN_BYTES);
    if (!begin.ok()) return {};
    return {.begin_bytes = begin->size(), .begin_hash = hash64(*begin), .path = {}};
}

bool FollowedFile::holds(const FollowedFile& copy) const {
    if (position_.has_other_lines(copy.position_.line_hashes)) return false;
    const size_t count = std::min<uint64_t>(BEGIN_BYTES, copy.size_);
    for (const uint64_t offset : {uint64_t{0}, copy.size_ - count}) {
        const Result<std::string> here = bytes_at(offset, count);
        const Result<std::string> there = copy.bytes_at(offset, count);
        if (!here.ok() || !there.ok() || *here != *there) return false;
    }
    return true;
}

bool FollowedFile::resume(const FilePosition& position) {
    if (!begins_with(position)) return false;
    if (depends_on_first_lines(position) && position.has_other_lines(position_.line_hashes)) return false;
    if (position.is_complete()) {
        if (!unpacked_ || position.end_hash != trailer_hash(fd_, look_.size, position.end_bytes)) return false;
    } else if (position.offset > 0) {
        const bool matches = matches_end_of(position);
        if (unpacked_) size_ = unpacked_->size();
        if (!matches) return false;
    }
    std::string line_hashes = position_.line_hashes;  // the file may have grown since `position`
    position_ = position;
    position_.line_hashes = std::move(line_hashes);
    extend_fingerprint();
    find_charset();
    rest();
    return true;
}

void FollowedFile::begin_near_end(uint64_t bytes) {
    if (size_ <= bytes) return;
    find_charset();
    const bool is_utf16 = form_.charset.starts_with("utf-16");
    uint64_t offset = size_ - bytes;
    if (is_utf16) offset &= ~uint64_t{1};
    const Result<std::string> there = bytes_at(offset, PIECE_BYTES);
    const size_t feed = there.ok() ? there->find_first_of(is_utf16 ? "\n" : "\r\n") : std::string::npos;
    if (feed != std::string::npos) offset += feed + 1;
    if (is_utf16) offset += offset & 1;
    position_.offset = offset;
}

void FollowedFile::skip_all() {
    if (unpacked_) {
        position_.offset = FilePosition::COMPLETE;
        position_.end_bytes = std::min<uint64_t>(look_.size, BEGIN_BYTES);
        position_.end_hash = trailer_hash(fd_, look_.size, position_.end_bytes);
        return;
    }
    const uint64_t count = std::min<uint64_t>(size_, BEGIN_BYTES);
    position_.offset = size_ - count;
    if (const Result<std::string> last = bytes_at(position_.offset, count); last.ok())
        position_ = position_after(*last);
}

void FollowedFile::find_charset() {
    constexpr size_t LOOK_BYTES = 4;
    if (!form_.charset.empty()) return;
    if (const Result<std::string> begin = bytes_at(0, LOOK_BYTES); begin.ok()) form_.charset = utf16_name(*begin);
}

int64_t FollowedFile::line_rest_ms(std::string_view unread) const {
    const bool has_lines = position_.offset > 0 || unread.find('\n') != std::string_view::npos;
    // The rest of a partial line may be in the log's next file, which only a scan finds.
    if (is_container_log_ && !is_listed && !is_deleted() && unread.ends_with('\n')) return ACTIVE_LINE_REST_MS;
    if (!is_listed || is_deleted() || unpacked_ || !has_lines || unread.size() >= PIECE_BYTES) return LINE_REST_MS;
    return is_buffered_ ? BUFFERED_LINE_REST_MS : ACTIVE_LINE_REST_MS;
}

Result<FollowedFile::Piece> FollowedFile::read(int64_t now_ms) {
    TRY(look(now_ms));
    Piece out;
    saw_end_ = true;
    is_stalled_ = false;
    if (position_.offset >= size_) return out;
    if (position_.offset == 0) find_charset();
    const size_t most = is_stuck_ ? LONG_PIECE_BYTES : PIECE_BYTES;
    Result<std::string> bytes =
        bytes_at(position_.offset, unpacked_ ? most : std::min<uint64_t>(size_ - position_.offset, most));
    has_failed_ = !bytes.ok();
    out.bytes = TRY(std::move(bytes));
    // truncated and rewritten since the look: the bytes are from the middle of the new content
    if (!unpacked_ && !is_unchanged()) return Piece();
    if (unpacked_) size_ = unpacked_->size();  // known once the end was read
    saw_end_ = position_.offset + out.bytes.size() >= size_;
    if (form_.charset.starts_with("utf-16")) out.bytes.resize(out.bytes.size() & ~size_t{1});
    out.is_old = position_.offset < old_size_;
    const int64_t rest_ms = now_ms - grew_ms_;
    if (saw_end_)
        out.end = rest_ms >= line_rest_ms(out.bytes) ? End::final
                  : rest_ms >= RECORD_REST_MS        ? End::resting
                                                     : End::goes_on;
    else if (is_stuck_)
        out.end = End::final;  // in parts
    is_overdue_ = out.end == End::resting && rest_ms >= LINE_REST_MS;
    return out;
}

FilePosition FollowedFile::position_after(std::string_view taken) const {
    FilePosition out = position_;
    out.offset += taken.size();
    out.end_bytes = std::min(taken.size(), BEGIN_BYTES);
    out.end_hash = hash64(taken.substr(taken.size() - out.end_bytes));
    return out;
}

void FollowedFile::advance(const FilePosition& to) {
    position_ = to;
    is_stuck_ = false;
    if (is_read()) rest();
}

void FollowedFile::wait_for_more() {
    is_stuck_ = !saw_end_;
    is_stalled_ = is_overdue_;
}

}  // namespace belfry::ingest::files
