#include "s3/client.h"

#include "base/jitter.h"
#include "base/number.h"
#include "s3/diagnosis.h"
#include "s3/digest.h"
#include "s3/xml.h"

#include <poll.h>

namespace belfry::s3 {
namespace {

constexpr uint64_t BLOCK_BYTES = 256 << 10;       // of a request body, read and sent at a time
constexpr uint64_t RESPONSE_BYTES_MAX = 8 << 20;  // 1,000 keys of 1,024 bytes, percent-encoded, take 3 MiB
constexpr int64_t CONNECT_TIMEOUT_MS = 10'000;

bool is_error_document(std::string_view body) {
    const Result<XmlElement> root = parse_xml(body);
    return root.ok() && root->name == "Error";
}

}  // namespace

Transport connect_to(const Options& options, Clock& clock, int cancel_fd) {
    auto connection = std::make_shared<http::FetchConnection>(
        clock, options.bucket_url, http::ConnectionOptions{options.tls, options.proxy}, cancel_fd);
    return {.send = [connection](const http::FetchRequest& request) { return connection->send(request); },
            .pause =
                [cancel_fd](int64_t ms) {
                    pollfd canceled{cancel_fd, POLLIN, 0};  // a negative descriptor is ignored
                    return ::poll(&canceled, 1, static_cast<int>(ms)) <= 0;
                }};
}

std::string Client::version_of(const http::FetchResponse& response) {
    const std::string_view generation = response.header("x-goog-generation");
    return std::string(generation.empty() ? response.header("etag") : generation);
}

Result<std::string> Client::hash_of(const Payload& payload) {
    if (payload.file == nullptr) return sha256_hex(payload.content);
    Sha256 hash;
    std::string block;
    for (uint64_t at = 0; at < payload.bytes; at += block.size()) {
        block.resize(std::min(BLOCK_BYTES, payload.bytes - at));
        TRY(read_exactly(*payload.file, block.data(), block.size(), payload.offset + at));
        hash.add(block);
    }
    return hash.finish_hex();
}

Result<http::FetchResponse> Client::send_once(const Request& request, const std::string& payload_sha256) {
    last_status_ = 0;
    was_throttled_ = false;
    failed_locally_ = false;
    const Credentials credentials = TRY(options_.credentials.load());
    std::string path = options_.bucket_url.path;
    if (request.key) path += "/" + encode_path(options_.prefix + std::string(*request.key));
    const UnsignedRequest plain{.method = request.method,
                                .host = options_.bucket_url.authority(),
                                .path = path.empty() ? "/" : path,
                                .query = encode_query(request.query),
                                .headers = request.headers,
                                .payload_sha256 = payload_sha256,
                                .is_google = request.is_google};
    http::FetchRequest fetch{.method = request.method,
                             .target = plain.query.empty() ? plain.path : plain.path + "?" + plain.query,
                             .headers = sign(plain, credentials, options_.region, clock_.now_ms()),
                             .timeout_ms = options_.timeout_ms,
                             .connect_timeout_ms = CONNECT_TIMEOUT_MS,
                             .body_bytes_max = RESPONSE_BYTES_MAX};
    fetch.headers.emplace_back("User-Agent", "belfry");

    Status local;
    std::string block;
    const Payload& payload = request.payload;
    fetch.streamed_bytes = payload.file == nullptr ? payload.content.size() : payload.bytes;
    fetch.read_body = [&](uint64_t at) -> Result<std::string_view> {
        if (payload.file == nullptr) return payload.content.substr(at, BLOCK_BYTES);
        block.resize(std::min(BLOCK_BYTES, payload.bytes - at));
        local = read_exactly(*payload.file, block.data(), block.size(), payload.offset + at);
        if (!local.ok()) return local.error();
        return std::string_view(block);
    };
    if (request.receive) {
        fetch.check_head = [&](const http::FetchResponse& head) { return local = request.check_head(head); };
        fetch.receive = [&](std::string_view part) { return (local = request.receive(part)).ok(); };
    }

    Result<http::FetchResponse> response = transport_.send(fetch);
    failed_locally_ = !local.ok();
    if (failed_locally_) return local.error();
    if (!response.ok()) return diagnose_connection(response.error(), options_);
    last_status_ = response->status;
    is_google_ = is_google_ || !response->header("x-goog-generation").empty();
    if (response->status / 100 == 2 && !(request.may_fail_late && is_error_document(response->body))) return response;
    was_throttled_ = is_throttling(*response);
    return diagnose_response(*response, options_, credentials, clock_.now_ms());
}

Result<http::FetchResponse> Client::send(Request request, const std::function<void(Request&)>& before_attempt) {
    const std::string payload_sha256 = TRY(hash_of(request.payload));
    int64_t backoff_ms = options_.min_backoff_ms;
    for (uint64_t attempt = 1;; ++attempt) {
        if (before_attempt) before_attempt(request);
        Result<http::FetchResponse> response = send_once(request, payload_sha256);
        if (response.ok() || failed_locally_ || !may_pass(response.error().code)) return response;
        if (attempt >= options_.attempts_max || !transport_.pause(with_jitter(backoff_ms))) {
            if (attempt == 1) return response;
            return std::move(response).context("failed after {} attempts", attempt);
        }
        backoff_ms = std::min(2 * backoff_ms, options_.max_backoff_ms);
    }
}

Result<std::string> Client::get(std::string_view key,
                                const ByteRange& range,
                                const std::function<Status(std::string_view)>& receive) {
    INVARIANT(range.bytes.value_or(1) > 0, "HTTP cannot express an empty range");
    uint64_t position = range.offset;
    std::string etag;
    std::string version;
    bool is_ranged = false;
    const auto resume = [&](Request& next) {
        next.headers.clear();
        is_ranged = position > 0 || range.bytes;
        const std::string last = range.bytes ? std::to_string(range.offset + *range.bytes - 1) : "";
        if (is_ranged) next.headers.emplace_back("Range", fmt::format("bytes={}-{}", position, last));
        if (position > range.offset && !etag.empty()) next.headers.emplace_back("If-Match", etag);
    };
    Request request{.method = "GET", .key = key};
    request.check_head = [&](const http::FetchResponse& head) -> Status {
        if (is_ranged && !head.header("content-range").starts_with(fmt::format("bytes {}-", position)))
            return make_error(Code::corrupt, "the server ignored the Range header");
        if (position > range.offset && head.header("etag") != etag)
            return make_error(Code::conflict, "the object was replaced during the download");
        etag = head.header("etag");
        version = version_of(head);
        return {};
    };
    request.receive = [&](std::string_view part) {
        position += part.size();
        return receive(part);
    };
    TRY(send(std::move(request), resume).context("download {}", options_.url_of(key)));
    return version;
}

Result<Object> Client::read(std::string_view key, uint64_t bytes_max) {
    Object out;
    const auto append = [&](std::string_view part) -> Status {
        if (out.content.size() + part.size() > bytes_max)
            return make_error(Code::too_large, "the object is larger than {} bytes", bytes_max);
        out.content += part;
        return {};
    };
    out.etag = TRY(get(key, {}, append));
    return out;
}

Status Client::remove(std::string_view key) {
    Result<http::FetchResponse> response = send({.method = "DELETE", .key = key});
    if (response.ok() || response.error().code == Code::not_found) return {};
    return std::move(response).error().context("delete {}", options_.url_of(key));
}

Status Client::list(std::string_view prefix, const std::function<void(const ListedObject&)>& visit) {
    const std::string full_prefix = options_.prefix + std::string(prefix);
    const auto visit_page = [&](const std::string& token) -> Result<std::string> {
        Request request{.method = "GET"};
        request.query = {{"list-type", "2"}, {"encoding-type", "url"}, {"prefix", full_prefix}};
        if (!token.empty()) request.query.emplace_back("continuation-token", token);
        const http::FetchResponse response = TRY(send(std::move(request)));
        ListPage page = TRY(parse_list_page(response.body)
                                .context("check {} and {}", options_.names.endpoint, options_.names.addressing));
        if (!token.empty() && page.continuation_token == token)
            return make_error(Code::corrupt, "the server repeats a page");
        for (ListedObject& object : page.objects) {
            if (!object.key.starts_with(full_prefix))
                return make_error(Code::corrupt, "the server listed a key outside the prefix");
            object.key.erase(0, options_.prefix.size());
            visit(object);
        }
        return page.continuation_token;
    };
    std::string next;
    do {
        next = TRY(visit_page(next).context("list {}", options_.url_of(prefix)));
    } while (!next.empty());
    return {};
}

}  // namespace belfry::s3
