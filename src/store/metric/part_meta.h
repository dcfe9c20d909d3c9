#pragma once

#include "base/result.h"
#include "store/metric/format.h"
#include "store/shelf/manifest.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::store {

/// Table meta of any file of the store; fields that a kind does not have are empty.
struct PartMeta {
    uint32_t version = FORMAT_VERSION;
    FileKind kind = FileKind::part;
    uint64_t seq = 0;
    int64_t min_ms = 0;
    int64_t max_ms = 0;
    uint64_t series = 0;
    uint64_t samples = 0;
    uint64_t resolution_ms = 0;  // 0: as received; reserved for down-sampling
    uint64_t tombstones = 0;     // number of the newest deletion that was applied; reserved
    struct Name {
        std::string name;
        uint32_t values = 0;
    };
    std::vector<Name> names;                     // ascending
    std::vector<std::vector<uint32_t>> schemas;  // numbers of names, ascending

    [[nodiscard]] std::string encode() const;
    [[nodiscard]] static Result<PartMeta> decode(std::string_view bytes);
};

}  // namespace belfry::store
