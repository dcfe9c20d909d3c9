#include "capture/profile/symbolizer.h"

#include "capture/probe/procfs.h"
#include "capture/profile/elf_symbols.h"
#include "capture/profile/frame_name.h"
#include "ingest/host/decode.h"

#include <fmt/format.h>

#include <algorithm>

namespace belfry::capture {
namespace {

constexpr std::string_view UNKNOWN_FRAME = "[unknown]";
constexpr std::string_view KERNEL_FRAME_PREFIX = "[k] ";
constexpr size_t CACHE_NODE_BYTES = 96;             // the overhead of a map node and its allocations
constexpr size_t PROCESS_MAPS_BYTES_MAX = 1 << 20;  // about 5,000 executable mappings

/// A caller's frame holds the return address, which can already belong to the next function.
uint64_t instruction_address(std::span<const uint64_t> frames, size_t index) {
    return index == 0 ? frames[index] : frames[index] - 1;
}

}  // namespace

void Symbolizer::begin_batch() {
    ++batch_;
    batch_loaded_bytes_ = 0;
    limit_reached_ = false;
}

std::string Symbolizer::fold(const table::Uint128& upid, const StackAddresses& stack) {
    std::string folded;
    std::string previous;
    const auto append = [&](std::string frame) {
        if (frame == previous && frame.ends_with(UNKNOWN_FRAME)) return;
        if (!folded.empty()) folded += ';';
        folded += frame;
        previous = std::move(frame);
    };
    Process& process = find_process(upid);
    for (size_t i = stack.user.size(); i-- > 0;)
        append(user_frame(process, instruction_address(stack.user, i)));
    for (size_t i = stack.kernel.size(); i-- > 0;)
        append(kernel_frame(instruction_address(stack.kernel, i)));
    evict();
    return folded;
}

std::string_view Symbolizer::problem() const {
    if (limit_reached_) return "some frames have no names, because a limit of the symbol cache was reached";
    if (kernel_ && kernel_->empty())
        return "kernel frames have no names, because /proc/kallsyms needs CAP_SYSLOG and kernel.kptr_restrict below 2";
    return "";
}

Symbolizer::Process& Symbolizer::find_process(const table::Uint128& upid) {
    Process& process = processes_[upid];
    process.upid = upid;
    process.last_use = ++uses_;
    if (std::exchange(process.batch, batch_) != batch_) read_maps(process);
    return process;
}

/// A process that has exited keeps the maps of its last batch.
void Symbolizer::read_maps(Process& process) {
    const uint32_t pid = table::pid_of(process.upid);
    const auto stat = ingest::host::parse_process_stat(paths_.read_process_file(pid, "stat"));
    process.running = stat && stat->start_ticks == process.upid.low;
    process.thread = process.running && stat->state == 'Z' ? other_thread_of(pid, paths_.proc) : pid;
    std::vector<Region> regions;
    size_t bytes = sizeof(Process) + CACHE_NODE_BYTES;
    const auto add = [&](std::string_view line, uint64_t) {
        std::optional<CodeMapping> mapping = parse_code_mapping(line);
        if (!mapping) return;
        if (bytes > PROCESS_MAPS_BYTES_MAX) {
            limit_reached_ = true;
            return;
        }
        bytes += sizeof(Region) + mapping->path.size();
        regions.push_back({.mapping = std::move(*mapping)});
    };
    if (process.running)
        if (const auto maps = ForeignFile::open(paths_.process_file(process.thread, "maps")))
            for_each_line(maps->reader(), 0, UINT64_MAX, add);
    if (regions.empty() && !process.regions.empty()) return;
    process.regions = std::move(regions);
    process.perf_map = {};
    set_size(process, bytes);
}

std::string Symbolizer::user_frame(Process& process, uint64_t address) {
    const auto region = std::partition_point(process.regions.begin(), process.regions.end(),
                                             [address](const Region& r) { return r.mapping.end <= address; });
    if (region == process.regions.end() || address < region->mapping.start) return std::string(UNKNOWN_FRAME);
    const CodeMapping& mapping = region->mapping;
    const uint64_t file_offset = address - mapping.start + mapping.file_offset;
    std::string name = mapping.inode != 0 ? elf_name(process, *region, file_offset) : "";
    if (name.empty()) name = jit_name(process, address);  // JIT code can also be in a memfd
    if (!name.empty()) return name;
    if (mapping.inode == 0) return mapping.path.empty() ? std::string(UNKNOWN_FRAME) : frame_name(mapping.path);
    return frame_name(fmt::format("{}+{:#x}", mapping.path.substr(mapping.path.rfind('/') + 1), file_offset));
}

/// Never an address, which would reveal the kernel's randomized layout.
std::string Symbolizer::kernel_frame(uint64_t address) {
    if (!kernel_) {
        const auto file = ForeignFile::open(paths_.proc + "/kallsyms");
        cache_bytes_ += kernel_.emplace(file ? KernelSymbols(file->reader()) : KernelSymbols()).memory_bytes();
    }
    const std::string_view name = kernel_->find(address);
    return std::string(KERNEL_FRAME_PREFIX) + frame_name(name.empty() ? UNKNOWN_FRAME : name);
}

std::string Symbolizer::elf_name(const Process& process, Region& region, uint64_t file_offset) {
    const Opener open = [&] { return open_mapped_file(process, region.mapping); };
    if (std::exchange(region.source.searched, true)) return name_in(region.source, file_offset, open);
    const std::optional<ForeignFile> file = open();
    if (!file) return "";
    const struct stat& status = file->status();
    const FileKey key{status.st_dev, status.st_ino, status.st_ctim.tv_sec * 1'000'000'000 + status.st_ctim.tv_nsec};
    region.source.file = key;
    // A working set larger than the cache would otherwise be parsed again without bound.
    if (!files_.contains(key) && batch_loaded_bytes_ < cache_bytes_max_) {
        FileSymbols& symbols = files_[key];
        symbols.index = read_elf_symbols(file->reader());
        set_size(symbols, sizeof(FileSymbols) + CACHE_NODE_BYTES + symbols.index.memory_bytes());
        batch_loaded_bytes_ += symbols.bytes;
    }
    return name_in(region.source, file_offset, open);
}

std::string Symbolizer::jit_name(Process& process, uint64_t address) {
    const Opener open = [&] { return open_perf_map(process); };
    if (std::exchange(process.perf_map.searched, true)) return name_in(process.perf_map, address, open);
    const std::optional<ForeignFile> file = open();
    if (!file) return "";
    const struct stat& status = file->status();
    const FileKey key{status.st_dev, status.st_ino, static_cast<int64_t>(process.upid.low)};
    process.perf_map.file = key;
    FileSymbols& symbols = files_[key];
    // The names are read again, and so is the index if the file was rewritten instead of appended to.
    symbols.names.clear();
    if (static_cast<uint64_t>(status.st_size) < symbols.parsed_bytes) {
        symbols.index = {};
        symbols.parsed_bytes = 0;
    }
    if (static_cast<uint64_t>(status.st_size) > symbols.parsed_bytes)
        symbols.parsed_bytes = read_perf_map(file->reader(), symbols.parsed_bytes, symbols.index);
    set_size(symbols, sizeof(FileSymbols) + CACHE_NODE_BYTES + symbols.index.memory_bytes());
    return name_in(process.perf_map, address, open);
}

std::string Symbolizer::name_in(const Source& source, uint64_t address, const Opener& open) {
    if (!source.file) return "";
    const auto found = files_.find(*source.file);
    if (found == files_.end() || found->second.index.truncated()) limit_reached_ = true;
    if (found == files_.end()) return "";
    FileSymbols& symbols = found->second;
    symbols.last_use = ++uses_;
    const std::optional<uint32_t> offset = symbols.index.find(address);
    if (!offset) return "";
    if (const auto known = symbols.names.find(*offset); known != symbols.names.end()) return known->second;
    const std::optional<ForeignFile> file = open();
    if (!file) return "";
    const std::string text = file->reader()(*offset, SYMBOL_BYTES_MAX);
    std::string name = frame_name(text.substr(0, text.find_first_of(std::string_view("\0\n", 2))));
    set_size(symbols, symbols.bytes + CACHE_NODE_BYTES + name.size());
    symbols.names.emplace(*offset, name);
    return name;
}

std::optional<ForeignFile> Symbolizer::open_mapped_file(const Process& process, const CodeMapping& mapping) const {
    if (!process.running) return std::nullopt;
    // This also finds a deleted library, but needs CAP_SYS_ADMIN or CAP_CHECKPOINT_RESTORE.
    const std::string link = fmt::format("map_files/{:x}-{:x}", mapping.start, mapping.end);
    if (auto file = ForeignFile::open(paths_.process_file(process.thread, link))) return file;
    for (const std::string& name : {"root" + mapping.path, std::string("exe")}) {
        auto file = ForeignFile::open(paths_.process_file(process.thread, name));
        if (file && file->status().st_ino == mapping.inode) return file;
    }
    return std::nullopt;
}

/// The file is in the process's own /tmp, under the PID of its own namespace. Other users can create files there.
std::optional<ForeignFile> Symbolizer::open_perf_map(const Process& process) const {
    if (!process.running) return std::nullopt;
    const uint32_t pid = table::pid_of(process.upid);
    const std::string status = paths_.read_process_file(pid, "status");
    const uint64_t inner_pid = proc_field(status, "NSpid:");
    auto file = ForeignFile::open_in(paths_.process_file(process.thread, "root/tmp"),
                                     fmt::format("perf-{}.map", inner_pid != 0 ? inner_pid : pid));
    if (!file || (file->status().st_uid != 0 && file->status().st_uid != proc_field(status, "Uid:")))
        return std::nullopt;
    return file;
}

void Symbolizer::set_size(CacheEntry& entry, size_t bytes) {
    cache_bytes_ = cache_bytes_ - entry.bytes + bytes;
    entry.bytes = bytes;
}

/// Frees an eighth of the cache beyond the excess, so that the entries are rarely sorted.
void Symbolizer::evict() {
    if (cache_bytes_ <= cache_bytes_max_) return;
    std::map<uint64_t, size_t> bytes_by_use;
    for (const auto& [upid, process] : processes_)
        bytes_by_use[process.last_use] += process.bytes;
    for (const auto& [key, symbols] : files_)
        bytes_by_use[symbols.last_use] += symbols.bytes;
    uint64_t last_evicted = 0;
    for (const auto& [use, bytes] : bytes_by_use) {
        if (cache_bytes_ <= cache_bytes_max_ - cache_bytes_max_ / 8) break;
        cache_bytes_ -= bytes;
        last_evicted = use;
    }
    const auto is_evicted = [last_evicted](const auto& entry) { return entry.second.last_use <= last_evicted; };
    std::erase_if(processes_, is_evicted);
    std::erase_if(files_, is_evicted);
}

}  // namespace belfry::capture
