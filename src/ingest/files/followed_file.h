#pragma once

#include "base/result.h"
#include "ingest/files/compressed_text.h"
#include "ingest/files/decode.h"
#include "ingest/files/files_config.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace belfry::ingest::files {

/// Which file it is, whatever it is called.
struct FileId {
    static constexpr uint64_t NO_DEVICE = UINT64_MAX;  // in the ID of a position whose file is gone

    uint64_t device = 0;
    uint64_t inode = 0;
    [[nodiscard]] std::string to_string() const { return fmt::format("file {}:{}", device, inode); }
    friend auto operator<=>(const FileId&, const FileId&) = default;
};
struct FileLook {
    FileId id;
    bool is_regular = false;
    uint64_t size = 0;
    int64_t changed_ms = 0;
    uint64_t names = 0;             // 0: deleted
    int64_t status_changed_ns = 0;  // ctime, which no program can set back
    friend bool operator==(const FileLook&, const FileLook&) = default;
};
/// `not_found` when there is none.
[[nodiscard]] Result<FileLook> look_at(const std::string& path);
/// When the file was created. Empty if the file system does not record it.
[[nodiscard]] std::optional<int64_t> creation_time_ms(const std::string& path);

/// How far a file was read, with hashes of its first bytes and of the last bytes read. They identify the content, whatever
/// inode it has. As text:
///
///     OFFSET BEGIN_BYTES BEGIN_HASH PATH [line feed END_BYTES END_HASH]
struct FilePosition {
    /// The offset of a compressed file that was read completely. `end_hash` then covers its size and its last
    /// `end_bytes` on disk. With 0 `end_bytes`, as earlier versions wrote it, it is the size.
    static constexpr uint64_t COMPLETE = UINT64_MAX;

    uint64_t offset = 0;
    uint64_t begin_bytes = 0;
    uint64_t begin_hash = 0;
    std::string path;  // of its log
    uint64_t end_bytes = 0;
    uint64_t end_hash = 0;
    /// Four hex digits for each of the first lines that end after `begin_bytes`, read or not. They distinguish files with the
    /// same banner, whatever their sizes. Recorded separately, because they soon stop changing; empty if unknown.
    std::string line_hashes{};

    [[nodiscard]] bool is_complete() const { return offset == COMPLETE; }
    /// Whether a copy of the file can be recognized and resumed.
    [[nodiscard]] bool can_be_adopted() const { return begin_bytes > 0 && !is_complete(); }
    /// Whether another file's `line_hashes` differ in a line that both files have.
    [[nodiscard]] bool has_other_lines(std::string_view hashes) const {
        return !hashes.starts_with(line_hashes) && !line_hashes.starts_with(hashes);
    }
    friend bool operator==(const FilePosition&, const FilePosition&) = default;
    [[nodiscard]] std::string to_string() const;
    [[nodiscard]] static Result<FilePosition> parse(std::string_view text);
};

/// A file that others write to. It stays open when it gets another name, and begins anew when it is emptied. Of one that was
/// compressed when it was rotated positions and sizes are those of its text. One thread.
class FollowedFile {
  public:
    [[nodiscard]] static Result<std::unique_ptr<FollowedFile>> open(const std::string& path, RecordCutter::Form form);
    ~FollowedFile();
    FollowedFile(const FollowedFile&) = delete;
    FollowedFile& operator=(const FollowedFile&) = delete;

    [[nodiscard]] const FileId& id() const { return look_.id; }
    [[nodiscard]] int fd() const { return fd_; }
    [[nodiscard]] const RecordCutter::Form& form() const { return form_; }
    /// Goes on where it was read up to, if it is the same file still, or a copy of it.
    [[nodiscard]] bool resume(const FilePosition& position);
    /// Sees what has happened to the file.
    [[nodiscard]] Status look(int64_t now_ms);
    /// How far it was read when somebody emptied it; told once.
    [[nodiscard]] std::optional<FilePosition> take_emptied() { return std::exchange(emptied_, std::nullopt); }
    /// Whether all of `copy` stands at the begin of this file, as far as its two ends tell.
    [[nodiscard]] bool holds(const FollowedFile& copy) const;
    /// Identifies the first bytes, read or not; `begin_bytes` is 0 for an empty file.
    [[nodiscard]] FilePosition fingerprint() const;
    [[nodiscard]] bool begins_with(const FilePosition& position) const;
    /// Leaves out all but the newest lines.
    void begin_near_end(uint64_t bytes);
    /// Moves the position to the current end.
    void skip_all();
    [[nodiscard]] Result<std::string> bytes_at(uint64_t offset, size_t count) const;

    /// What can be read now: bytes from the position on, and what can be said of their end. Empty: nothing new.
    struct Piece {
        std::string bytes;
        End end = End::goes_on;
        bool is_old = false;  // it was there when the file was opened
    };
    [[nodiscard]] Result<Piece> read(int64_t now_ms);
    /// The position after `taken`, which is the start of the last piece.
    [[nodiscard]] FilePosition position_after(std::string_view taken) const;
    void advance(const FilePosition& to);
    /// Nothing of the piece was taken: it holds no whole record.
    void wait_for_more();

    [[nodiscard]] bool is_compressed() const { return unpacked_ != nullptr; }
    [[nodiscard]] bool is_container_log() const { return is_container_log_; }
    /// Why a compressed file ends before its end; told once.
    [[nodiscard]] std::optional<Error> take_damage() { return unpacked_ ? unpacked_->take_damage() : std::nullopt; }

    [[nodiscard]] bool is_at_end() const { return position_.offset >= size_; }
    [[nodiscard]] bool has_failed() const { return has_failed_; }
    /// Some of what the file had when it was opened is unread.
    [[nodiscard]] bool has_backlog() const { return !is_read() && !is_stalled_ && position_.offset < old_size_; }
    /// All that is left is the start of a line, and its end is overdue.
    [[nodiscard]] bool is_stalled() const { return is_stalled_; }
    /// Nothing is left to read, as far as it can be read.
    [[nodiscard]] bool is_read() const { return has_failed_ || is_at_end(); }
    /// The same, and nothing was written for so long.
    [[nodiscard]] bool rests_for(int64_t ms, int64_t now_ms) const { return is_read() && now_ms - grew_ms_ >= ms; }
    /// It ends in NUL bytes that its writer may overwrite, without changing its size or modification time.
    [[nodiscard]] bool is_padded() const { return !unpacked_ && size_ < look_.size; }
    /// Without the padding.
    [[nodiscard]] uint64_t size() const { return size_; }
    [[nodiscard]] const FilePosition& position() const { return position_; }
    [[nodiscard]] bool is_deleted() const { return look_.names == 0; }
    [[nodiscard]] int64_t changed_ms() const { return look_.changed_ms; }
    [[nodiscard]] const FileLook& last_look() const { return look_; }
    /// The path of its log, which a rotated file keeps.
    [[nodiscard]] const std::string& path() const { return position_.path; }
    void set_path(std::string path) { position_.path = std::move(path); }

    std::string service;  // of its lines
    CustomLabels labels;
    int64_t last_time_ns = 0;       // that a line told
    std::optional<bool> is_syslog;  // known once enough of the file was seen
    bool is_listed = false;         // its path matches a pattern, so more lines are expected
    std::optional<FileId> after;    // is read first: the lines before those of this file

    static constexpr int64_t RECORD_REST_MS = 500;  // then whole lines are a whole record
    static constexpr int64_t LINE_REST_MS = 5'000;  // then a line without an end is a line
    /// The same in a file that is still in use and has complete lines, whose writer will probably finish this one too.
    static constexpr int64_t ACTIVE_LINE_REST_MS = 60'000;
    /// The same if the last write was a multiple of BUFFER_BYTES: the rest is in the writer's buffer until that is full again.
    static constexpr int64_t BUFFERED_LINE_REST_MS = 3'600'000;
    static constexpr uint64_t BUFFER_BYTES = 4'096;
    static constexpr size_t PIECE_BYTES = 1 << 20;
    static constexpr size_t LONG_PIECE_BYTES = 16 << 20;  // for a line that is longer
    static constexpr size_t BEGIN_BYTES = 256;

  private:
    explicit FollowedFile(int fd) : fd_(fd) {}
    /// Whether both ends of what was read are still there. The start alone can be a repeated header, or zeros.
    [[nodiscard]] bool is_unchanged() const;
    /// Whether the file has the bytes that precede `position`, whose offset is above 0.
    [[nodiscard]] bool matches_end_of(const FilePosition& position) const;
    /// The size without padding. `is_same_extent`: the file was neither resized nor rewritten since the last look.
    [[nodiscard]] uint64_t written_size(bool is_same_extent);
    /// Up to `count` bytes from the start, without padding.
    [[nodiscard]] Result<std::string> first_bytes(size_t count) const;
    /// Makes the position's hash cover as much of the first BEGIN_BYTES as exists.
    void extend_fingerprint();
    void hash_first_lines();
    /// Gives back the memory that decompression takes.
    void rest();
    void find_charset();
    /// How long to wait for the end of the last line of `unread`.
    [[nodiscard]] int64_t line_rest_ms(std::string_view unread) const;

    const int fd_;
    std::unique_ptr<CompressedText> unpacked_;  // null: the file is its text
    bool has_failed_ = false;                   // the last time it was read
    FileLook look_;
    RecordCutter::Form form_;
    FilePosition position_;
    std::optional<FilePosition> emptied_;
    uint64_t size_ = 0;
    uint64_t old_size_ = 0;    // when it was opened
    int64_t grew_ms_ = 0;      // as far as it was seen
    bool saw_end_ = false;     // the last piece was all there is
    bool is_overdue_ = false;  // the last piece has been idle for LINE_REST_MS, but is not final
    bool is_stalled_ = false;
    bool is_container_log_ = false;
    bool is_buffered_ = false;  // it last grew by a multiple of BUFFER_BYTES
    bool is_stuck_ = false;     // the last piece had no whole record, although the file goes on
};

}  // namespace belfry::ingest::files
