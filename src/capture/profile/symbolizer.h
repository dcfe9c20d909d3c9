#pragma once

#include "capture/process/host_files.h"
#include "capture/profile/runtimes.h"
#include "capture/profile/text_symbols.h"
#include "capture/profile/unwinder.h"
#include "table/types.h"

#include <compare>
#include <map>
#include <span>
#include <unordered_map>

namespace belfry::capture {

/// Instruction addresses, leaf first.
struct StackAddresses {
    std::span<const uint64_t> user;
    std::span<const uint64_t> kernel;
};

/// Turns sampled addresses into folded stacks. Symbol tables, unwind tables and memory maps share one LRU cache.
/// No file stays open between calls. One thread at a time.
class Symbolizer {
  public:
    explicit Symbolizer(HostPaths paths = {}, size_t cache_bytes_max = 24 << 20)
        : paths_(std::move(paths)), cache_bytes_max_(cache_bytes_max) {}

    /// Starts a batch of stacks. Memory maps are read once per batch.
    void begin_batch();
    /// Starts a part of a batch. Perf maps are read once per round, and so are memory maps that lack an address, up to a
    /// limit.
    void begin_round() { ++round_; }
    /// Reads the memory maps again if the process has run exec since the last call.
    void follow_exec(const table::Uint128& upid, uint32_t exec_id);

    [[nodiscard]] CodeLocation locate(const table::Uint128& upid, uint64_t address);
    [[nodiscard]] std::string name_at(const table::Uint128& upid, uint64_t address);
    /// Valid until the next call of any method.
    [[nodiscard]] const ProcessRuntime& runtime_of(const table::Uint128& upid);
    /// Whether the address is in anonymous executable memory.
    [[nodiscard]] bool is_jit_code(const table::Uint128& upid, uint64_t address);
    /// Whether `name_at` or `fold` has found one in this batch.
    [[nodiscard]] bool has_perf_map(const table::Uint128& upid);

    /// The frames from the root, separated by semicolons. Kernel frames start with "[k] ". A frame without a symbol is
    /// `file+0xOFFSET`, with the offset of its function if that is known, or `[unknown]` outside of files.
    [[nodiscard]] std::string fold(const table::Uint128& upid, const StackAddresses& stack);

    [[nodiscard]] size_t memory_bytes() const { return cache_bytes_; }
    /// Why names are missing; empty if no reason is known.
    [[nodiscard]] std::string_view problem() const;

  private:
    struct FileKey {
        uint64_t device = 0;
        uint64_t inode = 0;
        int64_t version = 0;  // the change time of an ELF file, or the start time of a perf map's process
        auto operator<=>(const FileKey&) const = default;
    };
    struct CacheEntry {
        uint64_t last_use = 0;
        size_t bytes = 0;
    };
    struct FileSymbols : CacheEntry {
        SymbolIndex index;
        uint64_t parsed_bytes = 0;                        // of a perf map
        std::string parsed_tail;                          // the last of those bytes
        std::unordered_map<uint32_t, std::string> names;  // by offset; those that have been sampled
        EhFrame eh_frame;
        std::unordered_map<uint64_t, std::vector<UnwindRow>> unwind_rows;  // likewise
        std::optional<PythonImage> python;
    };
    /// Where the symbols of a mapping or of a process's JIT code are.
    struct Source {
        bool searched = false;  // in this batch
        std::optional<FileKey> file;
    };
    struct Region {
        CodeMapping mapping;
        Source source;
    };
    struct Process : CacheEntry {
        table::Uint128 upid;
        uint64_t batch = 0;    // in which the maps were read
        uint64_t round = 0;    // likewise
        uint32_t rereads = 0;  // of the maps in this batch
        uint32_t exec_id = 0;
        bool running = false;
        uint32_t thread = 0;          // whose directory in /proc has its maps
        std::vector<Region> regions;  // ascending
        Source perf_map;
        uint64_t perf_map_round = 0;
        std::optional<ProcessRuntime> runtime;  // detected on demand
    };
    using Opener = std::function<std::optional<ForeignFile>()>;

    [[nodiscard]] Process& find_process(const table::Uint128& upid);
    void read_maps(Process& process);
    [[nodiscard]] std::string user_frame(Process& process, uint64_t address);
    [[nodiscard]] std::string kernel_frame(uint64_t address);
    [[nodiscard]] static Region* find_region(Process& process, uint64_t address);
    [[nodiscard]] FileSymbols* elf_file(const Process& process, Region& region);
    void follow_perf_map(Process& process);
    [[nodiscard]] FileSymbols* cached_file(const Source& source);
    [[nodiscard]] std::string jit_name(Process& process, uint64_t address);
    [[nodiscard]] std::string name_in(FileSymbols* symbols, uint64_t address, const Opener& open);
    [[nodiscard]] std::optional<ForeignFile> open_mapped_file(const Process& process, const CodeMapping& mapping) const;
    [[nodiscard]] std::optional<ForeignFile> open_perf_map(const Process& process) const;
    void set_size(CacheEntry& entry, size_t bytes);
    void evict();

    const HostPaths paths_;
    const size_t cache_bytes_max_;
    std::map<table::Uint128, Process> processes_;
    std::map<FileKey, FileSymbols> files_;
    std::optional<KernelSymbols> kernel_;  // loaded for the first kernel frame
    size_t cache_bytes_ = 0;
    uint64_t uses_ = 0;
    uint64_t batch_ = 1;
    uint64_t round_ = 1;
    size_t batch_loaded_bytes_ = 0;
    bool limit_reached_ = false;  // in this batch
};

}  // namespace belfry::capture
