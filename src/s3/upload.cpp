// The client's writes: single and multipart uploads, with conditions.
#include "s3/client.h"
#include "s3/digest.h"
#include "s3/xml.h"

namespace belfry::s3 {
namespace {

/// Object metadata with a random ID per write. It tells a writer's own object from another writer's identical one.
constexpr std::string_view WRITE_ID_HEADER = "x-amz-meta-belfry-write-id";
constexpr std::string_view GOOGLE_WRITE_ID_HEADER = "x-goog-meta-belfry-write-id";
constexpr size_t WRITE_ID_BYTES = 16;

Pairs metadata_headers(const Options& options, const PutOptions& how, const std::string& write_id) {
    Pairs out{{"Content-Type", how.content_type}, {std::string(WRITE_ID_HEADER), write_id}};
    if (!options.kms_key_id.empty())
        out.insert(out.end(), {{"x-amz-server-side-encryption", "aws:kms"},
                               {"x-amz-server-side-encryption-aws-kms-key-id", options.kms_key_id}});
    return out;
}

/// Every S3 server confirms a write with an ETag. A proxy's login page does not.
Result<std::string> etag_of(const http::FetchResponse& response, const Options& options) {
    if (const std::string_view etag = response.header("etag"); !etag.empty()) return std::string(etag);
    return make_error(Code::invalid, "{} did not respond like an S3 server (no ETag): check {}",
                      options.bucket_url.authority(), options.names.endpoint);
}

Result<std::string> field_of(const http::FetchResponse& response, std::string_view name) {
    const XmlElement root = TRY(parse_xml(response.body));
    if (root.text_of(name).empty()) return make_error(Code::corrupt, "the response has no {}", name);
    return std::string(root.text_of(name));
}

}  // namespace

Result<std::string> Client::written_version(const http::FetchResponse& response) const {
    (void)TRY(etag_of(response, options_));
    return version_of(response);
}

Result<std::string> Client::put(std::string_view key, std::string_view content, const PutOptions& how) {
    return put_whole(key, {.content = content}, how).context("upload {}", options_.url_of(key));
}

Result<std::string> Client::put_file(std::string_view key, const File& file, const PutOptions& how) {
    const uint64_t bytes = TRY(file.size());
    const Payload whole{.file = &file, .bytes = bytes};
    return (bytes > options_.part_bytes ? put_multipart(key, whole, how) : put_whole(key, whole, how))
        .context("upload {}", options_.url_of(key));
}

Status Client::verify_conditional_writes(std::string_view key) {
    constexpr std::string_view CONTENT = "Belfry tests conditional writes on this object.\n";
    const auto write = [&](const PutOptions& condition) {
        constexpr int64_t GOOGLE_WRITE_INTERVAL_MS = 1'100;  // its limit for one object
        Result<std::string> written = put(key, CONTENT, condition);
        const bool is_too_early = !written.ok() && last_status_ == 429 && transport_.pause(GOOGLE_WRITE_INTERVAL_MS);
        return is_too_early ? put(key, CONTENT, condition) : written;
    };
    const PutOptions right{.if_match = TRY(write({}))};
    const auto is_accepted = [&](const PutOptions& condition) -> Result<bool> {
        Result<std::string> written = write(condition);
        if (!written.ok() && written.error().code != Code::conflict) return written.take_error();
        return written.ok();
    };
    omits_etag_quotes_ = false;
    omits_etag_quotes_ = !TRY(is_accepted(right));
    if (omits_etag_quotes_ && !TRY(is_accepted(right)))
        return make_error(Code::invalid, "the server rejects a correct If-Match, so no checkpoint could be written");
    for (const PutOptions& wrong : {PutOptions{.if_absent = true},
                                    PutOptions{.if_match = is_google_ ? "1" : "\"00000000000000000000000000000000\""}})
        if (TRY(is_accepted(wrong)))
            return make_error(Code::invalid, "the server ignores {}, so it cannot fence a shard's previous owner",
                              wrong.if_absent ? "If-None-Match" : "If-Match");
    return {};
}

void Client::add_conditions(const PutOptions& how, Pairs& headers) const {
    std::string etag = how.if_match;
    if (omits_etag_quotes_) std::erase(etag, '"');
    if (!how.if_match.empty()) headers.emplace_back("If-Match", etag);
    if (how.if_absent) headers.emplace_back("If-None-Match", "*");
}

Result<std::string> Client::put_whole(std::string_view key, const Payload& payload, const PutOptions& how) {
    const std::string write_id = random_hex(WRITE_ID_BYTES);
    Request request{.method = "PUT", .key = key, .payload = payload, .is_google = is_google_ && how.is_conditional()};
    if (request.is_google) {
        request.headers = {{"Content-Type", how.content_type},
                           {std::string(GOOGLE_WRITE_ID_HEADER), write_id},
                           {"x-goog-if-generation-match", how.if_absent ? "0" : how.if_match}};
    } else {
        request.headers = metadata_headers(options_, how, write_id);
        add_conditions(how, request.headers);
    }
    Result<http::FetchResponse> response = send(std::move(request));
    if (!response.ok()) return recover_lost_response(key, write_id, how, std::move(response).error());
    return written_version(*response);
}

Result<std::string> Client::put_parts(std::string_view key, const Payload& whole, const std::string& upload_id) {
    const uint64_t part_bytes = std::max(options_.part_bytes, (whole.bytes + PARTS_MAX - 1) / PARTS_MAX);
    std::string parts;
    for (uint64_t offset = 0; offset < whole.bytes; offset += part_bytes) {
        const std::string number = std::to_string(offset / part_bytes + 1);
        Request request{.method = "PUT", .key = key, .query = {{"partNumber", number}, {"uploadId", upload_id}}};
        request.payload = {.file = whole.file, .offset = offset, .bytes = std::min(part_bytes, whole.bytes - offset)};
        const http::FetchResponse response = TRY(send(std::move(request)).context("part {}", number));
        const std::string etag = TRY(etag_of(response, options_));
        parts += fmt::format("<Part><PartNumber>{}</PartNumber><ETag>{}</ETag></Part>", number, escape_xml(etag));
    }
    return fmt::format(
        R"(<CompleteMultipartUpload xmlns="http://s3.amazonaws.com/doc/2006-03-01/">{}</CompleteMultipartUpload>)",
        parts);
}

Result<std::string> Client::put_multipart(std::string_view key, const Payload& whole, const PutOptions& how) {
    if (is_google_ && how.is_conditional())
        return put_whole(key, whole, how);  // its multipart uploads have no conditions
    const std::string write_id = random_hex(WRITE_ID_BYTES);
    Request create{
        .method = "POST", .key = key, .query = {{"uploads", ""}}, .headers = metadata_headers(options_, how, write_id)};
    const http::FetchResponse created = TRY(send(std::move(create)));
    const std::string upload_id = TRY(field_of(created, "UploadId"));
    const auto upload = [&]() -> Result<std::string> {
        const std::string parts = TRY(put_parts(key, whole, upload_id));
        Request complete{.method = "POST",
                         .key = key,
                         .query = {{"uploadId", upload_id}},
                         .headers = {{"Content-Type", "application/xml"}},
                         .payload = {.content = parts},
                         .may_fail_late = true};
        add_conditions(how, complete.headers);
        Result<http::FetchResponse> response = send(std::move(complete));
        if (!response.ok()) return recover_lost_response(key, write_id, how, std::move(response).error());
        return field_of(*response, "ETag");
    };
    Result<std::string> etag = upload();
    // The parts of an unfinished upload are billed. If this fails too, only a lifecycle rule of the bucket removes them.
    if (!etag.ok())
        (void)send_once({.method = "DELETE", .key = key, .query = {{"uploadId", upload_id}}}, sha256_hex(""));
    return etag;
}

Result<std::string> Client::recover_lost_response(std::string_view key,
                                                  const std::string& write_id,
                                                  const PutOptions& how,
                                                  Error error) {
    if (failed_locally_ || (error.code != Code::conflict && error.code != Code::not_found)) return error;
    const Result<http::FetchResponse> head = send({.method = "HEAD", .key = key});
    if (head.ok() && (head->header(WRITE_ID_HEADER) == write_id || head->header(GOOGLE_WRITE_ID_HEADER) == write_id))
        return written_version(*head);
    if (!head.ok() && may_pass(head.error().code)) return head.error();
    // S3 responds to If-Match on a missing key with 404.
    if (how.is_conditional()) error.code = Code::conflict;
    return error;
}

}  // namespace belfry::s3
