#pragma once

#include "codec/blob_record.h"
#include "query/context.h"

#include <functional>
#include <string_view>

namespace belfry::store {
class BlobStore;
}

namespace belfry::query {

/// What APIs read request and response bodies from. See store/blob/blob_store.h for both functions. Any thread.
struct BlobSource {
    using Visit = std::function<Status(const codec::BlobRecord& blob)>;
    std::function<Status(Context& context, std::string_view key, const Visit& visit)> find;
    std::function<Status(Context& context, const model::TraceId& trace_id, const Visit& visit)> of_trace;
};

/// The uncompressed size of a blob is charged while it is visited. `catch_up` waits until the store has applied what was
/// acknowledged. `blobs` outlives the result.
[[nodiscard]] BlobSource blob_source_of(const store::BlobStore& blobs, const std::function<void()>& catch_up);

}  // namespace belfry::query
