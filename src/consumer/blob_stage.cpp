#include "consumer/blob_stage.h"

#include "base/log.h"
#include "codec/span_record.h"
#include "consumer/stats.h"

namespace belfry::consumer {

Status BlobStage::apply(const queue::Record& record, const void* /*decoded*/) {
    if (codec::is_blob_record(record.payload)) {
        Status done = store_.apply(record.payload, record.offset);
        if (done.ok() || done.error().code != Code::corrupt) return done;
        undecodable_records.add();
        log_error("consumer", "skipping a blob that cannot be decoded",
                  {{"offset", record.offset}, {"error", done.error().message}});
    } else if (codec::is_span_deletion(record.payload)) {
        codec::DecodedSpans spans;
        if (codec::decode_span_record(record.payload, spans).ok() && spans.deletion)
            return store_.erase(spans.tenant, spans.deletion->key, spans.deletion->value, record.offset);
    }
    store_.pass(record.offset);
    return {};
}

}  // namespace belfry::consumer
