#pragma once

#include "base/result.h"

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::store {

/// Days since the epoch (UTC) of a time, rounded down.
inline constexpr int64_t DAY_MS = 86'400'000;
[[nodiscard]] inline int32_t day_of(int64_t time_ms) {
    return static_cast<int32_t>(time_ms / DAY_MS - (time_ms % DAY_MS < 0 ? 1 : 0));
}

/// What a file of a store is. The numbers stand in manifests and in files.
enum class FileKind : uint8_t {
    seal,     // what the head took between two seals
    part,     // a span of days, with an index of its own
    late,     // a span of days, too: what came after its part was written
    series,   // what the head must know again after a restart, beside its seals
    records,  // a span of days in a coarser form
};
[[nodiscard]] std::string_view to_string(FileKind kind);

/// Does a file of this kind hold a span of days?
[[nodiscard]] constexpr bool is_in_span(FileKind kind) {
    return kind == FileKind::part || kind == FileKind::late || kind == FileKind::records;
}

/// "seal-0000000007.mdb"; "part-20700-0000000009.mdb" where the kind has a span.
[[nodiscard]] std::string file_name(FileKind kind, int32_t first_day, uint64_t seq);
/// Is this a name that a store gives to its files, finished or not?
[[nodiscard]] bool is_store_file(std::string_view name);
/// Whether this is the name of a flushed head.
[[nodiscard]] bool is_flushed(std::string_view name);
[[nodiscard]] bool has_seq(std::string_view name, uint64_t seq);
[[nodiscard]] bool has_lower_seq(std::string_view name, std::string_view other);

struct FileEntry {
    std::string name;
    FileKind kind = FileKind::part;
    uint64_t seq = 0;       // later files win where they contradict
    int32_t first_day = 0;  // the span of days, inclusive; spans are equal or disjoint
    int32_t last_day = 0;
    int64_t min_ms = 0;  // of its items, inclusive
    int64_t max_ms = 0;
    uint64_t series = 0;  // or streams, or traces
    uint64_t items = 0;   // samples, lines or spans
    uint64_t bytes = 0;
    int64_t resolution_ms = 0;  // of records; 0: as received
    uint64_t rules = 0;         // fingerprint of the keeping rules that were applied to its span
    friend bool operator==(const FileEntry&, const FileEntry&) = default;
};

/// Data that corruption has destroyed. Queries of these times carry a warning until retention has passed them.
struct Loss {
    static constexpr std::string_view OUTDATED = "outdated";  // as `file`: the whole store was older than the WAL

    std::string file;    // where the data was
    int64_t min_ms = 0;  // inclusive
    int64_t max_ms = 0;
    friend bool operator==(const Loss&, const Loss&) = default;
};

/// The list of a store's living files and the log position that they cover. Replacing the file `manifest` is the only way in
/// which anything of a store becomes visible or disappears; a file that it does not name is garbage. A store that has more
/// to say derives its own, whose `encode` and `decode` hide these.
struct Manifest {
    static constexpr std::string_view NAME = "manifest";  // in the store's directory
    static constexpr uint64_t BYTES_MAX = 64ULL << 20;    // a file takes about 60 bytes

    uint64_t covered_offset = 0;
    uint64_t next_seq = 1;
    uint64_t next_head_id = 1;     // the next number that the head gives to a series
    std::vector<FileEntry> files;  // by seq
    std::vector<Loss> losses;

    /// Null if there is no such file.
    [[nodiscard]] const FileEntry* find(std::string_view name) const;
    void leave_out(const std::set<std::string>& gone);
    /// Records that some or all of a file is lost, before it is left out.
    void add_loss(std::string_view name, int64_t now_ms);
    /// The files and losses in the manifest of any store.
    [[nodiscard]] static Result<Manifest> decode_shared(std::string_view bytes);

    [[nodiscard]] std::string encode() const { return encode_with({}); }
    [[nodiscard]] static Result<Manifest> decode(std::string_view bytes);

  protected:
    /// `more`: what the store adds.
    [[nodiscard]] std::string encode_with(std::string_view more) const;
    struct Rest {
        int version = 0;
        std::string_view more;  // of the bytes that were given
    };
    /// Replaces this by what the bytes say, and gives what the store has added.
    [[nodiscard]] Result<Rest> decode_general(std::string_view bytes);
    [[nodiscard]] static Error bad_manifest() { return make_error(Code::damaged, "bad manifest"); }
};

}  // namespace belfry::store
