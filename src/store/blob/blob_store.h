#pragma once

#include "base/clock.h"
#include "base/file.h"
#include "base/result.h"
#include "codec/blob_record.h"
#include "store/blob/blob_store_config.h"
#include "store/shelf/store.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace belfry::store {

struct BlobStoreStatus : StoreStatus {
    uint64_t head_blobs = 0;  // not yet in a file
    uint64_t head_bytes = 0;
    uint64_t stored_blobs = 0;  // in files
};

/// Bodies of requests and responses by key: head in memory, then files that are written once; see
/// docs/internals/trace-store.md. Writes come from one thread (`apply`), housekeeping from another, reads from any.
class BlobStore : public Store {
  public:
    struct Options {
        std::string directory;  // created when missing
        BlobStoreConfig config;
        CrashPoint crash_point;        // may be empty
        kv::Origin* origin = nullptr;  // see `Store::cached_files`; outlives the store
    };
    [[nodiscard]] static Result<std::unique_ptr<BlobStore>> open(FileSystem& files, Clock& clock, Options options);

    // Each record of topic `spans` is given by one of these, with its offset. What is below `applied_offset()` was seen already
    // and is skipped.

    /// Takes a blob (codec/blob_record.h). `corrupt` when it is none; `try_again` when memory is full of blobs that cannot be
    /// written to files now.
    [[nodiscard]] virtual Status apply(std::string_view record, uint64_t offset) = 0;
    /// Removes the tenant's blobs that have this pair among their metadata, of those that were applied before.
    [[nodiscard]] virtual Status erase(std::string_view tenant,
                                       std::string_view key,
                                       std::string_view value,
                                       uint64_t offset) = 0;
    /// A record without blobs.
    virtual void pass(uint64_t offset) = 0;

    /// The blob is valid until `visit` returns; its error is the caller's.
    using Visit = std::function<Status(const codec::BlobRecord& blob)>;
    /// The one that came last under that key; `not_found` when there is none, and `damaged` when it is corrupt.
    [[nodiscard]] virtual Status find(std::string_view tenant,
                                      std::string_view key,
                                      const Visit& visit,
                                      const ReadContext& context = {}) const = 0;
    /// Those that came with the trace's id, each once, in no order.
    [[nodiscard]] virtual Status of_trace(std::string_view tenant,
                                          const model::TraceId& trace_id,
                                          const Visit& visit,
                                          const ReadContext& context = {}) const = 0;

    [[nodiscard]] virtual BlobStoreStatus status() const = 0;
    [[nodiscard]] StoreStatus store_status() const final { return status(); }  // NOLINT(cppcoreguidelines-slicing)
};

}  // namespace belfry::store
