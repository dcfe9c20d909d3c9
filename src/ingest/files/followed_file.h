#pragma once

#include "base/result.h"
#include "ingest/files/compressed_text.h"
#include "ingest/files/decode.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace belfry::ingest::files {

/// Which file it is, whatever it is called.
struct FileId {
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
    uint64_t names = 0;  // 0: deleted
};
/// `not_found` when there is none.
[[nodiscard]] Result<FileLook> look_at(const std::string& path);

/// How far a file was read, and how it begins: a number of a file is given to another one when it is deleted.
struct FilePosition {
    uint64_t offset = 0;
    uint64_t begin_bytes = 0;
    uint64_t begin_hash = 0;
    std::string path;  // when it was read last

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

    [[nodiscard]] const FileId& id() const { return id_; }
    [[nodiscard]] const RecordCutter::Form& form() const { return form_; }
    /// Goes on where it was read up to, if it is the same file still, or a copy of it.
    [[nodiscard]] bool resume(const FilePosition& position);
    /// Nothing of it was read, by nobody.
    [[nodiscard]] bool is_new() const { return is_new_; }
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

    /// What can be read now: bytes from the position on, and what can be said of their end. Empty: nothing new.
    struct Piece {
        std::string bytes;
        End end = End::goes_on;
        bool is_old = false;  // it was there when the file was opened
    };
    [[nodiscard]] Result<Piece> read(int64_t now_ms);
    /// How far it was read when the first so many bytes of the piece are taken.
    [[nodiscard]] FilePosition position_after(size_t bytes) const;
    void advance(const FilePosition& to);
    /// Nothing of the piece was taken: it holds no whole record.
    void wait_for_more();

    [[nodiscard]] bool is_compressed() const { return unpacked_ != nullptr; }
    /// Why a compressed file ends before its end; told once.
    [[nodiscard]] std::optional<Error> take_damage() { return unpacked_ ? unpacked_->take_damage() : std::nullopt; }

    /// Nothing is left to read, as far as it can be read.
    [[nodiscard]] bool is_read() const { return has_failed_ || position_.offset >= size_; }
    /// The same, and nothing was written for so long.
    [[nodiscard]] bool rests_for(int64_t ms, int64_t now_ms) const { return is_read() && now_ms - grew_ms_ >= ms; }
    [[nodiscard]] uint64_t size() const { return size_; }
    [[nodiscard]] const FilePosition& position() const { return position_; }
    [[nodiscard]] bool is_deleted() const { return names_ == 0; }
    [[nodiscard]] int64_t changed_ms() const { return changed_ms_; }

    std::string path;             // its newest name
    std::string service;          // of its lines
    int64_t last_time_ns = 0;     // that a line told
    bool is_listed = true;        // its name is one that is followed
    std::optional<FileId> after;  // is read first: the lines before those of this file

    static constexpr int64_t RECORD_REST_MS = 500;  // then whole lines are a whole record
    static constexpr int64_t LINE_REST_MS = 5'000;  // then a line without an end is a line
    static constexpr size_t PIECE_BYTES = 1 << 20;
    static constexpr size_t LONG_PIECE_BYTES = 16 << 20;  // for a line that is longer
    static constexpr size_t BEGIN_BYTES = 256;

  private:
    explicit FollowedFile(int fd) : fd_(fd) {}
    [[nodiscard]] Result<std::string> bytes_at(uint64_t offset, size_t count) const;
    /// Gives back the memory that decompression takes.
    void rest();
    void find_charset();

    const int fd_;
    std::unique_ptr<CompressedText> unpacked_;  // null: the file is its text
    bool has_failed_ = false;                   // the last time it was read
    FileId id_;
    RecordCutter::Form form_;
    FilePosition position_;
    std::optional<FilePosition> emptied_;
    bool is_new_ = true;
    uint64_t size_ = 0;
    uint64_t old_size_ = 0;  // when it was opened
    uint64_t names_ = 1;
    int64_t changed_ms_ = 0;  // as the file system has it
    int64_t grew_ms_ = 0;     // as far as it was seen
    bool is_at_end_ = false;  // the last piece was all there is
    bool is_stuck_ = false;   // the last piece had no whole record, although the file goes on
};

}  // namespace belfry::ingest::files
