#include "store/blob/config_keys.h"

#include "store/blob/blob_store_config.h"

namespace belfry::store {

using namespace schema;

Keys<BlobStoreConfig> blob_store_keys() {
    return {
        bytes_key("blob.bytes_max", {KIB, 32 * MIB}, &BlobStoreConfig::blob_bytes_max,
                  "Maximum size of a blob (a request or response body attached to a span). Larger blobs are rejected."),
        duration_key("blob.retention", {HOUR, 1000 * YEAR}, &BlobStoreConfig::retention_ms,
                     "Retention period for blobs."),
        bytes_key("blob.retention_bytes", {0, 1ULL << 50}, &BlobStoreConfig::retention_bytes,
                  "Maximum disk space for blobs. Beyond it, the oldest files are deleted, but never the newest. 0 "
                  "disables the limit."),
        bytes_key("blob.head_bytes_max", {MIB, 1024 * GIB}, &BlobStoreConfig::head_bytes_max,
                  "Blobs are flushed early when they use more memory than this. The default is capped at 1/64 of the "
                  "available memory."),
        duration_key("blob.seal_interval", {100, DAY}, &BlobStoreConfig::seal_interval_ms,
                     "How often new blobs are flushed to a file. The WAL retains them until then."),
    };
}

}  // namespace belfry::store
