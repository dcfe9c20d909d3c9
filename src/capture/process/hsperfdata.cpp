#include "capture/process/hsperfdata.h"

#include "base/bytes.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cmath>
#include <map>

namespace belfry::capture {
namespace {

// The layout is that of OpenJDK's perfMemory.hpp.
//
//   prologue  magic CA FE C0 C0 | u8 byte order (1: little-endian) | u8 major | u8 minor | u8 accessible | 16 bytes
//             | u32 offset of the first entry | u32 entry count
//   entry     u32 size | u32 offset of the name | u32 vector length | u8 type ('J': 64-bit) | 3 bytes | u32 offset of the value
constexpr std::string_view HSPERF_SIGNATURE = "\xca\xfe\xc0\xc0\x01\x02";
constexpr size_t HSPERF_PROLOGUE_BYTES = 32;
constexpr size_t HSPERF_ENTRY_HEADER_BYTES = 20;
constexpr off_t HSPERF_FILE_BYTES_MAX = 2 << 20;  // the largest -XX:PerfDataMemorySize

using JvmCounters = std::map<std::string_view, double>;

std::optional<JvmCounters> parse_jvm_counters(std::string_view bytes) {
    if (bytes.size() < HSPERF_PROLOGUE_BYTES || !bytes.starts_with(HSPERF_SIGNATURE) || bytes[7] == 0)
        return std::nullopt;
    const auto count = get_le<uint32_t>(bytes.data() + 28);
    bytes.remove_prefix(std::min<size_t>(get_le<uint32_t>(bytes.data() + 24), bytes.size()));
    JvmCounters out;
    for (uint32_t index = 0; index < count; ++index) {
        if (bytes.size() < HSPERF_ENTRY_HEADER_BYTES) return std::nullopt;
        const size_t size = get_le<uint32_t>(bytes.data());
        const size_t name_offset = get_le<uint32_t>(bytes.data() + 4);
        const size_t value_offset = get_le<uint32_t>(bytes.data() + 16);
        if (size < HSPERF_ENTRY_HEADER_BYTES || size > bytes.size() || name_offset >= size) return std::nullopt;
        const std::string_view name = bytes.substr(name_offset, size - name_offset);
        if (bytes[12] == 'J' && get_le<uint32_t>(bytes.data() + 8) == 0 && value_offset + sizeof(int64_t) <= size)
            out[name.substr(0, name.find('\0'))] = static_cast<double>(get_le<int64_t>(bytes.data() + value_offset));
        bytes.remove_prefix(size);
    }
    return out;
}

int64_t clamp_jvm_value(double value) {
    return static_cast<int64_t>(std::clamp(value, 0.0, 9e18));
}

/// The observed process controls the path, so this follows no link and accepts only a regular file of that process's user.
std::string read_owned_file(const std::string& tmp,
                            const std::string& directory,
                            const std::string& name,
                            uid_t owner) {
    int fd = ::open(tmp.c_str(), O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    for (const std::string* part : {&directory, &name}) {
        if (fd < 0) return {};
        const int parent = fd;
        fd = ::openat(parent, part->c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC);
        ::close(parent);
    }
    if (fd < 0) return {};
    struct stat status {};
    std::string out;
    if (::fstat(fd, &status) == 0 && S_ISREG(status.st_mode) && status.st_uid == owner &&
        status.st_size <= HSPERF_FILE_BYTES_MAX) {
        // An O_PATH descriptor cannot be read, but opening it had no effect on a device or a FIFO.
        const int readable = ::open(fmt::format("/proc/self/fd/{}", fd).c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC);
        if (readable >= 0) {
            out.resize(static_cast<size_t>(status.st_size));
            out.resize(static_cast<size_t>(std::max<ssize_t>(::read(readable, out.data(), out.size()), 0)));
            ::close(readable);
        }
    }
    ::close(fd);
    return out;
}

}  // namespace

std::optional<JvmStatistics> parse_hsperfdata(std::string_view bytes) {
    std::optional<JvmCounters> parsed = parse_jvm_counters(bytes);
    if (!parsed) return std::nullopt;
    JvmCounters& counters = *parsed;
    const double ticks_per_second = counters["sun.os.hrt.frequency"];
    if (ticks_per_second <= 0) return std::nullopt;
    double used = 0;
    double total = 0;
    for (const auto& [name, value] : counters) {
        // Generation 2 is the permanent generation of Java 7, which is not part of the heap.
        if (!name.starts_with("sun.gc.generation.0.space.") && !name.starts_with("sun.gc.generation.1.space."))
            continue;
        if (name.ends_with(".used")) used += value;
        if (name.ends_with(".capacity")) total += value;
    }
    // In G1, eden and the old generation can each grow to the whole heap, and report that as their maximum.
    const double young_max = counters["sun.gc.generation.0.maxCapacity"];
    const double old_max = counters["sun.gc.generation.1.maxCapacity"];
    const double eden_max = counters["sun.gc.generation.0.space.0.maxCapacity"];
    constexpr double G1_PADDING_BYTES_MAX = 64;  // G1 adds a few words to each capacity
    const bool shared_heap =
        std::max(std::abs(young_max - old_max), std::abs(eden_max - old_max)) <= G1_PADDING_BYTES_MAX;
    const double tick_ns = 1e9 / ticks_per_second;
    return JvmStatistics{.young_gc_ns = clamp_jvm_value(counters["sun.gc.collector.0.time"] * tick_ns),
                         .full_gc_ns = clamp_jvm_value(counters["sun.gc.collector.1.time"] * tick_ns),
                         .used_heap_bytes = clamp_jvm_value(used),
                         .total_heap_bytes = clamp_jvm_value(total),
                         .max_heap_bytes = clamp_jvm_value(shared_heap ? old_max : young_max + old_max)};
}

std::string read_hsperfdata(const HostPaths& paths, uint32_t pid) {
    const std::string status = paths.read_process_file(pid, "status");
    const uint64_t inner_pid = proc_field(status, "NSpid:");
    const auto owner = static_cast<uid_t>(proc_field(status, "Uid:"));  // the last is the file system UID
    const std::string tmp = paths.process_file(pid, "root/tmp");
    for (const DirectoryEntry& directory : list_subdirectories(tmp)) {
        if (!directory.name.starts_with("hsperfdata_")) continue;
        std::string bytes =
            read_owned_file(tmp, directory.name, std::to_string(inner_pid != 0 ? inner_pid : pid), owner);
        if (!bytes.empty()) return bytes;
    }
    return {};
}

}  // namespace belfry::capture
