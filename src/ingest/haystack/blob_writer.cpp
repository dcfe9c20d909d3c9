#include "ingest/haystack/blob_writer.h"

#include "base/utf8.h"
#include "codec/blob_record.h"

namespace belfry::ingest::haystack {

Status BlobWriter::check(const model::Blob& blob) const {
    if (blob.key.empty() || blob.key.size() > KEY_BYTES_MAX || !is_utf8(blob.key))
        return make_error(Code::invalid, "a blob needs a key, a string of up to {} bytes", KEY_BYTES_MAX);
    size_t metadata_bytes = 0;
    for (const auto& [key, value] : blob.metadata) {
        metadata_bytes += key.size() + value.size();
        if (!is_utf8(key) || !is_utf8(value)) return make_error(Code::invalid, "blob metadata values must be strings");
    }
    if (metadata_bytes > METADATA_BYTES_MAX)
        return make_error(Code::too_large, "{} bytes of metadata, limit {}", metadata_bytes, METADATA_BYTES_MAX);
    if (blob.content.size() > content_bytes_max_)
        return make_error(Code::too_large, "blob has {} bytes, limit {}", blob.content.size(), content_bytes_max_);
    return {};
}

Status BlobWriter::write(std::string_view tenant, model::Blob blob) const {
    TRY(check(blob));
    TRY(queue_.accepting());
    if (is_utf8(blob.content)) blob.content = secrets_.scrub(std::move(blob.content));
    blob.time_ms = clock_.now_ms();
    const queue::Ticket ticket = TRY(queue_.append(queue::Topic::spans, codec::encode_blob_record(tenant, blob)));
    TRY(ticket.wait());
    return {};
}

}  // namespace belfry::ingest::haystack
