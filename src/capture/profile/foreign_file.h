#pragma once

#include <sys/stat.h>

#include <cstdint>
#include <cstring>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace belfry::capture {

/// Returns up to `count` bytes at `offset`: fewer at the end of the file or after an error.
using ReadAt = std::function<std::string(uint64_t offset, size_t count)>;

/// A regular file that another program controls. It is read and never mapped, so truncation cannot raise SIGBUS.
class ForeignFile {
  public:
    /// Nothing for any other type of file. A FIFO or a device is never opened.
    [[nodiscard]] static std::optional<ForeignFile> open(const std::string& path);
    /// The same, but neither the last part of `directory` nor `name` may be a symbolic link.
    [[nodiscard]] static std::optional<ForeignFile> open_in(const std::string& directory, const std::string& name);

    ForeignFile(ForeignFile&& other) noexcept : fd_(std::exchange(other.fd_, -1)), status_(other.status_) {}
    ForeignFile& operator=(ForeignFile&&) = delete;
    ~ForeignFile();

    [[nodiscard]] const struct stat& status() const { return status_; }
    /// Valid as long as this file.
    [[nodiscard]] ReadAt reader() const;

  private:
    ForeignFile(int fd, const struct stat& status) : fd_(fd), status_(status) {}
    [[nodiscard]] static std::optional<ForeignFile> reopen(int path_fd);

    int fd_;
    struct stat status_;
};

/// Buffers small reads at mostly ascending offsets.
class RecordReader {
  public:
    explicit RecordReader(ReadAt read) : read_(std::move(read)) {}

    template <typename T>
    [[nodiscard]] std::optional<T> at(uint64_t offset) {
        const std::string_view found = bytes(offset, sizeof(T));
        if (found.size() < sizeof(T)) return std::nullopt;
        T value;
        std::memcpy(&value, found.data(), sizeof(T));
        return value;
    }
    /// Up to `count` bytes, which is at most BUFFER_BYTES. Valid until the next call.
    [[nodiscard]] std::string_view bytes(uint64_t offset, size_t count);

    static constexpr size_t BUFFER_BYTES = 4096;

  private:
    ReadAt read_;
    uint64_t buffer_offset_ = 0;
    std::string buffer_;
};

/// Visits the complete lines that start in [from, to), with their offsets, and returns the offset after the last one.
/// A line over 64 KiB is skipped.
uint64_t for_each_line(const ReadAt& read,
                       uint64_t from,
                       uint64_t to,
                       const std::function<void(std::string_view line, uint64_t offset)>& visit);

}  // namespace belfry::capture
