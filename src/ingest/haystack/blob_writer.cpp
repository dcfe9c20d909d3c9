#include "ingest/haystack/blob_writer.h"

#include "base/text.h"
#include "base/utf8.h"
#include "codec/blob_record.h"
#include "http/content_encoding.h"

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

Status BlobWriter::redact(model::Blob& blob) const {
    Result<std::string> plain = http::decode_content("", blob.content, {content_bytes_max_, content_bytes_max_});
    if (!plain.ok() && plain.error().code == Code::too_large) return std::move(plain).error();
    std::string text = plain.ok() ? *std::move(plain) : blob.content;
    std::string_view type;
    for (const auto& [name, value] : blob.metadata)
        if (name == "content-type") type = value;
    if (!http::is_binary(type, text)) {
        Result<std::string> converted = decode_text(text, content_type_parameter(type, "charset"), OddBytes::keep);
        if (!converted.ok()) converted = decode_text(text, "", OddBytes::keep);  // an unsupported charset
        if (converted.ok()) text = *std::move(converted);
    }
    if (!is_utf8(text)) return {};
    if (std::string redacted = secrets_.scrub(text); redacted != text) blob.content = std::move(redacted);
    return {};
}

Status BlobWriter::write(std::string_view tenant, model::Blob blob) const {
    TRY(check(blob));
    TRY(records_.accepting());
    if (secrets_.is_enabled()) TRY(redact(blob));
    blob.time_ms = clock_.now_ms();
    TRY(records_.write(
        {.topic = static_cast<uint32_t>(queue::Topic::spans), .payload = codec::encode_blob_record(tenant, blob)}));
    return {};
}

}  // namespace belfry::ingest::haystack
