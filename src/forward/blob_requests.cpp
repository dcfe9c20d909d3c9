#include "forward/blob_requests.h"

#include "codec/blob_record.h"
#include "codec/protobuf.h"

namespace belfry::forward {
namespace {

Result<std::string> blob_message(const codec::BlobRecord& blob) {
    std::string out;
    codec::ProtoWriter writer(out);
    writer.bytes(1, blob.key);
    for (const auto& [key, value] : blob.metadata) {
        std::string pair;
        codec::ProtoWriter(pair).bytes(1, key);
        codec::ProtoWriter(pair).bytes(2, value);
        writer.bytes(2, pair);
    }
    writer.bytes(3, TRY(codec::blob_content(blob)));
    writer.bytes(16, std::string(blob.trace_id.begin(), blob.trace_id.end()));
    writer.bytes(17, std::string(blob.span_id.begin(), blob.span_id.end()));
    return out;
}

}  // namespace

bool BlobRequestBuilder::add(const queue::Record& record, const Emit& emit) {
    if (!codec::is_blob_record(record.payload)) return true;
    const Result<codec::BlobRecord> blob = codec::read_blob_record(record.payload);
    if (blob.ok() && !config_.takes_tenant(blob->tenant)) return true;
    Result<std::string> message = blob.ok() ? blob_message(*blob) : Result<std::string>(blob.error());
    if (!message.ok()) {
        ++damaged_;
        return true;
    }
    return switch_tenant(blob->tenant, emit) && emit(*std::move(message), 1);
}

void BlobRequestBuilder::take_left_out(const LeftOut& tell) {
    if (damaged_ > 0) tell("damaged", std::exchange(damaged_, 0));
}

}  // namespace belfry::forward
