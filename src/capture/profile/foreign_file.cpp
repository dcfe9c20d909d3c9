#include "capture/profile/foreign_file.h"

#include <fcntl.h>
#include <unistd.h>

namespace belfry::capture {

std::optional<ForeignFile> ForeignFile::open(const std::string& path) {
    return reopen(::open(path.c_str(), O_PATH | O_CLOEXEC));
}

std::optional<ForeignFile> ForeignFile::open_in(const std::string& directory, const std::string& name) {
    const int parent = ::open(directory.c_str(), O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (parent < 0) return std::nullopt;
    const int path_fd = ::openat(parent, name.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC);
    ::close(parent);
    return reopen(path_fd);
}

std::optional<ForeignFile> ForeignFile::reopen(int path_fd) {
    if (path_fd < 0) return std::nullopt;
    struct stat status {};
    const bool regular = ::fstat(path_fd, &status) == 0 && S_ISREG(status.st_mode);
    const std::string path = "/proc/self/fd/" + std::to_string(path_fd);
    const int fd = regular ? ::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC) : -1;
    ::close(path_fd);
    if (fd < 0) return std::nullopt;
    return ForeignFile(fd, status);
}

ForeignFile::~ForeignFile() {
    if (fd_ >= 0) ::close(fd_);
}

ReadAt ForeignFile::reader() const {
    return [fd = fd_](uint64_t offset, size_t count) {
        std::string bytes(count, '\0');
        const ssize_t received = ::pread(fd, bytes.data(), count, static_cast<off_t>(offset));
        bytes.resize(received > 0 ? static_cast<size_t>(received) : 0);
        return bytes;
    };
}

std::string_view RecordReader::bytes(uint64_t offset, size_t count) {
    const uint64_t skipped = offset - buffer_offset_;
    if (offset < buffer_offset_ || skipped > buffer_.size() || count > buffer_.size() - skipped) {
        buffer_ = read_(offset, BUFFER_BYTES);
        buffer_offset_ = offset;
    }
    return std::string_view(buffer_).substr(offset - buffer_offset_, count);
}

uint64_t for_each_line(const ReadAt& read,
                       uint64_t from,
                       uint64_t to,
                       const std::function<void(std::string_view line, uint64_t offset)>& visit) {
    constexpr size_t line_bytes_max = 64 << 10;
    std::string pending;  // starts at `from`; reads are sequential, because seeking in /proc files is slow
    bool overlong = false;
    while (from < to) {
        const std::string block = read(from + pending.size(), line_bytes_max - pending.size());
        if (block.empty()) break;
        pending += block;
        size_t begin = 0;
        for (size_t end = 0; from + begin < to && (end = pending.find('\n', begin)) != std::string::npos;) {
            if (!std::exchange(overlong, false))
                visit(std::string_view(pending).substr(begin, end - begin), from + begin);
            begin = end + 1;
        }
        if (begin == 0 && pending.size() == line_bytes_max) {
            overlong = true;
            begin = pending.size();
        }
        pending.erase(0, begin);
        from += begin;
    }
    return from;
}

}  // namespace belfry::capture
