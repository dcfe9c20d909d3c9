#pragma once

#include "capture/process/host_files.h"
#include "capture/profile/text_symbols.h"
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

/// Turns sampled addresses into folded stacks. Symbol tables and memory maps share one LRU cache. No file stays open
/// between calls. One thread at a time.
class Symbolizer {
  public:
    explicit Symbolizer(HostPaths paths = {}, size_t cache_bytes_max = 24 << 20)
        : paths_(std::move(paths)), cache_bytes_max_(cache_bytes_max) {}

    /// Starts a batch of stacks. Memory maps and perf maps are read once per batch.
    void begin_batch();
    /// The frames from the root, separated by semicolons. Kernel frames start with "[k] ". A frame without a symbol is
    /// `file+0xOFFSET`, or `[unknown]` outside of files.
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
        std::unordered_map<uint32_t, std::string> names;  // by offset; those that have been sampled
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
        uint64_t batch = 0;  // in which the maps were read
        bool running = false;
        uint32_t thread = 0;          // whose directory in /proc has its maps
        std::vector<Region> regions;  // ascending
        Source perf_map;
    };
    using Opener = std::function<std::optional<ForeignFile>()>;

    [[nodiscard]] Process& find_process(const table::Uint128& upid);
    void read_maps(Process& process);
    [[nodiscard]] std::string user_frame(Process& process, uint64_t address);
    [[nodiscard]] std::string kernel_frame(uint64_t address);
    [[nodiscard]] std::string elf_name(const Process& process, Region& region, uint64_t file_offset);
    [[nodiscard]] std::string jit_name(Process& process, uint64_t address);
    [[nodiscard]] std::string name_in(const Source& source, uint64_t address, const Opener& open);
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
    size_t batch_loaded_bytes_ = 0;
    bool limit_reached_ = false;  // in this batch
};

}  // namespace belfry::capture
