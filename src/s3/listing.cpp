#include "s3/listing.h"

#include "base/number.h"
#include "base/rfc3339.h"
#include "http/url.h"
#include "s3/xml.h"

namespace belfry::s3 {

Result<ListPage> parse_list_page(std::string_view xml) {
    const XmlElement root = TRY(parse_xml(xml));
    const std::string_view is_truncated = root.text_of("IsTruncated");
    if (root.name != "ListBucketResult" || (is_truncated != "true" && is_truncated != "false"))
        return make_error(Code::corrupt, "the response is not an object listing");
    ListPage out;
    if (is_truncated == "true") {
        out.continuation_token = root.text_of("NextContinuationToken");
        if (out.continuation_token.empty())
            return make_error(Code::corrupt,
                              "a truncated listing has no continuation token; ListObjectsV2 is required");
    }
    const bool is_encoded = root.text_of("EncodingType") == "url";
    for (const XmlElement& entry : root.children) {
        if (entry.name != "Contents") continue;
        Result<std::string> key = std::string(entry.text_of("Key"));
        if (is_encoded) key = http::percent_decode(entry.text_of("Key"), true);
        const std::optional<uint64_t> bytes = parse_uint(entry.text_of("Size"));
        const std::optional<int64_t> modified_ms = parse_rfc3339_ms(entry.text_of("LastModified"));
        if (!key.ok() || key->empty() || !bytes || !modified_ms)
            return make_error(Code::corrupt, "a listed object has no valid key, size or modification time");
        out.objects.push_back({.key = *std::move(key), .bytes = *bytes, .modified_ms = *modified_ms});
    }
    return out;
}

}  // namespace belfry::s3
