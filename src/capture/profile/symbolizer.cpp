#include "capture/profile/symbolizer.h"

#include "capture/probe/procfs.h"
#include "capture/profile/elf_symbols.h"
#include "capture/profile/frame_name.h"
#include "capture/profile/vdso.h"
#include "ingest/host/decode.h"

#include <fmt/format.h>

#include <algorithm>

namespace belfry::capture {
namespace {

constexpr std::string_view KERNEL_FRAME_PREFIX = "[k] ";
constexpr size_t CACHE_NODE_BYTES = 96;             // the overhead of a map node and its allocations
constexpr size_t PROCESS_MAPS_BYTES_MAX = 1 << 20;  // about 5,000 executable mappings
constexpr uint32_t MAPS_REREADS_MAX = 3;            // per batch; an invalid return address also causes one
constexpr uint64_t PERF_MAP_TAIL_BYTES = 256;

std::string bytes_before(const ReadAt& read, uint64_t end) {
    const uint64_t count = std::min(end, PERF_MAP_TAIL_BYTES);
    return read(end - count, count);
}

}  // namespace

void Symbolizer::begin_batch() {
    ++batch_;
    begin_round();
    batch_loaded_bytes_ = 0;
    limit_reached_ = false;
}

void Symbolizer::follow_exec(const table::Uint128& upid, uint32_t exec_id) {
    Process& process = processes_[upid];
    if (std::exchange(process.exec_id, exec_id) != exec_id) process.batch = 0;
}

CodeLocation Symbolizer::locate(const table::Uint128& upid, uint64_t address) {
    Process& process = find_process(upid);
    Region* region = find_region(process, address);
    if (region == nullptr && process.running && process.round != round_ && process.rereads++ < MAPS_REREADS_MAX) {
        read_maps(process);
        region = find_region(process, address);
    }
    if (region == nullptr) return {};
    FileSymbols* symbols = elf_file(process, *region);
    const uint64_t file_offset = address - region->mapping.start + region->mapping.file_offset;
    if (region->mapping.path == "[vdso]") return {.is_code = true, .rule = vdso_unwind_rule(file_offset)};
    const auto function = symbols != nullptr ? symbols->eh_frame.functions().symbol_at(file_offset) : std::nullopt;
    if (!function) return {.is_code = true};
    auto rows = symbols->unwind_rows.find(function->name_offset);
    if (rows == symbols->unwind_rows.end()) {
        const std::optional<ForeignFile> file = open_mapped_file(process, region->mapping);
        if (!file) return {.is_code = true};
        std::vector<UnwindRow> read = symbols->eh_frame.read_rows(file->reader(), function->name_offset);
        set_size(*symbols, symbols->bytes + CACHE_NODE_BYTES + read.size() * sizeof(UnwindRow));
        rows = symbols->unwind_rows.emplace(function->name_offset, std::move(read)).first;
    }
    return {.is_code = true, .rule = find_unwind_rule(rows->second, file_offset - function->start)};
}

std::string Symbolizer::name_at(const table::Uint128& upid, uint64_t address) {
    return user_frame(find_process(upid), address);
}

const ProcessRuntime& Symbolizer::runtime_of(const table::Uint128& upid) {
    Process& process = find_process(upid);
    if (process.runtime) return *process.runtime;
    ProcessRuntime runtime;
    for (Region& region : process.regions) {
        runtime.detect_jit(region.mapping, paths_, process.thread);
        const FileSymbols* file = may_be_python(region.mapping) ? elf_file(process, region) : nullptr;
        if (file != nullptr && file->python) runtime.detect_python(*file->python, region.mapping);
    }
    return process.runtime.emplace(std::move(runtime));
}

bool Symbolizer::is_jit_code(const table::Uint128& upid, uint64_t address) {
    const Region* region = find_region(find_process(upid), address);
    return region != nullptr && region->mapping.is_anonymous();
}

bool Symbolizer::has_perf_map(const table::Uint128& upid) {
    return find_process(upid).perf_map.file.has_value();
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
    if (std::exchange(process.batch, batch_) != batch_) {
        process.rereads = 0;
        read_maps(process);
    }
    return process;
}

/// A process that has exited keeps the maps of its last batch.
void Symbolizer::read_maps(Process& process) {
    process.round = round_;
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
    process.runtime.reset();
    set_size(process, bytes);
}

Symbolizer::Region* Symbolizer::find_region(Process& process, uint64_t address) {
    const auto region = std::partition_point(process.regions.begin(), process.regions.end(),
                                             [address](const Region& r) { return r.mapping.end <= address; });
    return region == process.regions.end() || address < region->mapping.start ? nullptr : &*region;
}

std::string Symbolizer::user_frame(Process& process, uint64_t address) {
    Region* region = find_region(process, address);
    if (region == nullptr) return std::string(UNKNOWN_FRAME);
    const CodeMapping& mapping = region->mapping;
    const uint64_t file_offset = address - mapping.start + mapping.file_offset;
    FileSymbols* symbols = elf_file(process, *region);
    std::string name = name_in(symbols, file_offset, [&] { return open_mapped_file(process, mapping); });
    if (name.empty()) name = jit_name(process, address);  // JIT code can also be in a memfd
    if (!name.empty()) return name;
    if (mapping.inode == 0) return mapping.is_anonymous() ? std::string(UNKNOWN_FRAME) : frame_name(mapping.path);
    const auto function = symbols != nullptr ? symbols->eh_frame.functions().symbol_at(file_offset) : std::nullopt;
    return frame_name(fmt::format("{}+{:#x}", mapping.file_name(), function ? function->start : file_offset));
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

/// Null if the region has no readable file.
Symbolizer::FileSymbols* Symbolizer::elf_file(const Process& process, Region& region) {
    if (region.mapping.inode == 0 || std::exchange(region.source.searched, true)) return cached_file(region.source);
    const std::optional<ForeignFile> file = open_mapped_file(process, region.mapping);
    if (!file) return nullptr;
    const struct stat& status = file->status();
    const FileKey key{status.st_dev, status.st_ino, status.st_ctim.tv_sec * 1'000'000'000 + status.st_ctim.tv_nsec};
    region.source.file = key;
    // A working set larger than the cache would otherwise be parsed again without bound.
    if (!files_.contains(key) && batch_loaded_bytes_ < cache_bytes_max_) {
        FileSymbols& symbols = files_[key];
        symbols.index = read_elf_symbols(file->reader());
        symbols.eh_frame = EhFrame(file->reader());
        if (may_be_python(region.mapping))
            symbols.python = read_python_image(file->reader(), region.mapping.file_name());
        set_size(symbols, sizeof(FileSymbols) + CACHE_NODE_BYTES + symbols.index.memory_bytes() +
                              symbols.eh_frame.functions().memory_bytes());
        batch_loaded_bytes_ += symbols.bytes;
    }
    return cached_file(region.source);
}

std::string Symbolizer::jit_name(Process& process, uint64_t address) {
    const bool is_new_round = std::exchange(process.perf_map_round, round_) != round_;
    const bool expects_file = process.perf_map.file || (process.runtime && process.runtime->has_jit());
    if (!std::exchange(process.perf_map.searched, true) || (is_new_round && expects_file)) follow_perf_map(process);
    return name_in(cached_file(process.perf_map), address, [&] { return open_perf_map(process); });
}

void Symbolizer::follow_perf_map(Process& process) {
    const std::optional<ForeignFile> file = open_perf_map(process);
    if (!file) return;
    const struct stat& status = file->status();
    const FileKey key{status.st_dev, status.st_ino, static_cast<int64_t>(process.upid.low)};
    // A perf map larger than the cache would otherwise be parsed again in every round.
    if (process.perf_map.file == key && !files_.contains(key)) return;
    process.perf_map.file = key;
    FileSymbols& symbols = files_[key];
    // Node.js appends to the file, but the JVM rewrites it.
    if (symbols.bytes == 0 || bytes_before(file->reader(), symbols.parsed_bytes) != symbols.parsed_tail) {
        set_size(symbols, 0);
        symbols = {};
        set_size(symbols, sizeof(FileSymbols) + CACHE_NODE_BYTES + PERF_MAP_TAIL_BYTES);
    }
    if (static_cast<uint64_t>(status.st_size) <= symbols.parsed_bytes) return;
    const size_t other_bytes = symbols.bytes - symbols.index.memory_bytes();
    symbols.parsed_bytes = read_perf_map(file->reader(), symbols.parsed_bytes, symbols.index);
    symbols.parsed_tail = bytes_before(file->reader(), symbols.parsed_bytes);
    set_size(symbols, other_bytes + symbols.index.memory_bytes());
}

Symbolizer::FileSymbols* Symbolizer::cached_file(const Source& source) {
    if (!source.file) return nullptr;
    const auto found = files_.find(*source.file);
    if (found == files_.end() || found->second.index.truncated() || found->second.eh_frame.functions().truncated())
        limit_reached_ = true;
    if (found == files_.end()) return nullptr;
    found->second.last_use = ++uses_;
    return &found->second;
}

std::string Symbolizer::name_in(FileSymbols* symbols, uint64_t address, const Opener& open) {
    const std::optional<uint32_t> offset = symbols != nullptr ? symbols->index.find(address) : std::nullopt;
    if (!offset) return "";
    if (const auto known = symbols->names.find(*offset); known != symbols->names.end()) return known->second;
    const std::optional<ForeignFile> file = open();
    if (!file) return "";
    const std::string text = file->reader()(*offset, SYMBOL_BYTES_MAX);
    std::string name = frame_name(text.substr(0, text.find_first_of(std::string_view("\0\n", 2))));
    set_size(*symbols, symbols->bytes + CACHE_NODE_BYTES + name.size());
    symbols->names.emplace(*offset, name);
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
