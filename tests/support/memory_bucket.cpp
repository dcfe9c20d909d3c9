#include "support/memory_bucket.h"

#include "base/time.h"
#include "http/url.h"
#include "s3/digest.h"

namespace belfry::tests {
namespace {

constexpr const char* BUCKET_WRITE_ID = "x-amz-meta-belfry-write-id";

std::string request_header(const http::FetchRequest& request, std::string_view name) {
    for (const auto& [key, value] : request.headers)
        if (key == name) return value;
    return "";
}

std::optional<std::string> query_parameter(const std::string& target, const std::string& name) {
    const size_t at = std::min(target.find("?" + name + "="), target.find("&" + name + "="));
    if (at == std::string::npos) return std::nullopt;
    const size_t begin = at + name.size() + 2;
    return http::percent_decode(target.substr(begin, target.find('&', begin) - begin), false).value();
}

std::string etag_for(std::string_view content) {
    return fmt::format("\"{}\"", s3::sha256_hex(content).substr(0, 8));
}

}  // namespace

s3::Options MemoryBucket::options() {
    s3::Options out{
        .bucket = "bucket", .bucket_url = http::parse_url("http://127.0.0.1:1/bucket").value(), .region = "us-east-1"};
    out.credentials.from_environment = s3::Credentials{"hush-id", "hush-secret", "hush-token"};
    return out;
}

s3::Client MemoryBucket::client(const s3::Options& with) {
    const auto send = [this](const http::FetchRequest& request) -> Result<http::FetchResponse> {
        const std::lock_guard lock(mutex_);
        requests.push_back(request.method + " " + request.target);
        if (const auto response = fault ? fault(request) : std::nullopt) return *response;
        Result<http::FetchResponse> handled = handle(request);
        if (loses_response && loses_response(request)) return Error(Code::unavailable, "the connection closed");
        return handled;
    };
    const auto pause = [this](int64_t ms) {
        const std::lock_guard lock(mutex_);
        pauses_ms.push_back(ms);
        return true;
    };
    return {with, clock, {.send = send, .pause = pause}};
}

http::FetchResponse MemoryBucket::error(int status, std::string_view code, std::string_view more_xml) {
    return {.status = status, .body = fmt::format("<Error><Code>{}</Code>{}</Error>", code, more_xml)};
}

size_t MemoryBucket::count(std::string_view prefix) const {
    return static_cast<size_t>(
        std::count_if(objects.begin(), objects.end(), [&](const auto& row) { return row.first.starts_with(prefix); }));
}

http::FetchResponse MemoryBucket::list(const std::string& prefix, const std::string& after) const {
    std::string rows;
    size_t listed = 0;
    auto next = after.empty() ? objects.lower_bound(prefix) : objects.upper_bound(after);
    const auto has_more = [&] { return next != objects.end() && next->first.starts_with(prefix); };
    for (; has_more() && listed < page_keys; ++next, ++listed) {
        const DateTime at = date_time_at(next->second.modified_ms);
        rows += fmt::format(
            "<Contents><Key>{}</Key><Size>{}</Size><LastModified>{}-{:02}-{:02}T{:02}:{:02}:{:02}Z</LastModified></"
            "Contents>",
            http::percent_encode(next->first), next->second.content.size(), at.year, at.month, at.day, at.hour,
            at.minute, at.second);
    }
    if (has_more())
        rows += fmt::format("<NextContinuationToken><![CDATA[{}]]></NextContinuationToken>", std::prev(next)->first);
    return {.status = 200,
            .body = fmt::format("<ListBucketResult><IsTruncated>{}</IsTruncated><EncodingType>url</EncodingType>{}"
                                "</ListBucketResult>",
                                has_more(), rows)};
}

http::FetchResponse MemoryBucket::store(const http::FetchRequest& request, const std::string& key, Stored object) {
    const std::string wanted = request_header(request, "If-Match");
    const bool exists = objects.contains(key);
    if (!wanted.empty() && !exists) return error(404, "NoSuchKey");
    if (!wanted.empty() && (wants_unquoted_etags ? '"' + wanted + '"' : wanted) != etag_for(objects[key].content))
        return error(412, "PreconditionFailed");
    if (exists && request_header(request, "If-None-Match") == "*") return error(412, "PreconditionFailed");
    const std::string etag = etag_for(object.content);
    object.modified_ms = clock.now_ms();
    objects[key] = std::move(object);
    return {.status = 200, .headers = {{"etag", etag}}, .body = fmt::format("<Done><ETag>{}</ETag></Done>", etag)};
}

Result<http::FetchResponse> MemoryBucket::download(const http::FetchRequest& request, const std::string& key) const {
    if (!objects.contains(key)) return error(404, "NoSuchKey");
    const Stored& object = objects.at(key);
    http::FetchResponse out{.status = 200,
                            .headers = {{"etag", etag_for(object.content)}, {BUCKET_WRITE_ID, object.write_id}}};
    if (request.method == "HEAD") return out;
    const std::string wanted = request_header(request, "If-Match");
    if (!wanted.empty() && wanted != out.header("etag")) return error(412, "PreconditionFailed");
    std::string_view content = object.content;
    if (const std::string range = request_header(request, "Range"); !range.empty()) {
        const size_t first = std::stoul(range.substr(range.find('=') + 1));
        if (first >= content.size()) return error(416, "InvalidRange");
        if (!range.ends_with('-')) content = content.substr(0, std::stoul(range.substr(range.find('-') + 1)) + 1);
        out.status = 206;
        out.headers.emplace_back("content-range", fmt::format("bytes {}-{}/*", first, content.size() - 1));
        content.remove_prefix(first);
    }
    TRY(request.check_head(out));
    if (!request.receive(content.substr(0, download_bytes_max)) || content.size() > download_bytes_max)
        return Error(Code::unavailable, "the connection closed");
    return out;
}

Result<http::FetchResponse> MemoryBucket::handle(const http::FetchRequest& request) {
    const std::string& target = request.target;
    if (const auto prefix = query_parameter(target, "prefix"))
        return list(*prefix, query_parameter(target, "continuation-token").value_or(""));
    const std::string key =
        http::percent_decode(target.substr(0, target.find('?')), false)->substr(std::strlen("/bucket/"));
    if (request.method == "GET" || request.method == "HEAD") return download(request, key);
    Stored sent{.write_id = request_header(request, BUCKET_WRITE_ID)};
    while (sent.content.size() < request.streamed_bytes)
        sent.content += TRY(request.read_body(sent.content.size()));
    if (s3::sha256_hex(sent.content) != request_header(request, "x-amz-content-sha256")) return error(400, "BadDigest");

    if (query_parameter(target, "uploads")) {
        const std::string id = std::to_string(requests.size());
        uploads[id] = sent;
        return http::FetchResponse{.status = 200, .body = fmt::format("<R><UploadId>{}</UploadId></R>", id)};
    }
    const std::optional<std::string> upload = query_parameter(target, "uploadId");
    if (upload && !uploads.contains(*upload)) return error(404, "NoSuchUpload");
    if (request.method == "DELETE") {
        if (upload)
            uploads.erase(*upload);
        else
            objects.erase(key);
        return http::FetchResponse{.status = 204};
    }
    if (!upload) return store(request, key, sent);
    if (request.method == "PUT") {
        uploads[*upload].content += sent.content;  // parts arrive in order
        return http::FetchResponse{.status = 200, .headers = {{"etag", etag_for(sent.content)}}};
    }
    const http::FetchResponse completed = store(request, key, uploads[*upload]);
    if (completed.status == 200) uploads.erase(*upload);
    return completed;
}

}  // namespace belfry::tests
