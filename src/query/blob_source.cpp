#include "query/blob_source.h"

#include "query/store_reads.h"
#include "store/blob/blob_store.h"

namespace belfry::query {
namespace {

BlobSource::Visit charging(const store::ReadContext& reading, const BlobSource::Visit& visit) {
    return [&reading, &visit](const codec::BlobRecord& blob) -> Status {
        store::HeldMemory memory(reading);
        TRY(memory.grow_to(blob.content_bytes));
        return visit(blob);
    };
}

}  // namespace

BlobSource blob_source_of(const store::BlobStore& blobs, const std::function<void()>& catch_up) {
    BlobSource out;
    out.find = [&blobs, catch_up](Context& context, std::string_view key, const BlobSource::Visit& visit) -> Status {
        TRY(context.check());
        context.once(catch_up);
        const store::ReadContext reading = read_context(context);
        return blobs.find(context.tenant(), key, charging(reading, visit), reading);
    };
    out.of_trace = [&blobs, catch_up](Context& context, const model::TraceId& id,
                                      const BlobSource::Visit& visit) -> Status {
        TRY(context.check());
        context.once(catch_up);
        const store::ReadContext reading = read_context(context);
        return blobs.of_trace(context.tenant(), id, charging(reading, visit), reading);
    };
    return out;
}

}  // namespace belfry::query
