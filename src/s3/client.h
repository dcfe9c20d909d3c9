#pragma once

#include "base/clock.h"
#include "base/file.h"
#include "base/result.h"
#include "http/fetch.h"
#include "s3/listing.h"
#include "s3/options.h"
#include "s3/signature.h"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace belfry::s3 {

/// The seam at which tests stand.
struct Transport {
    std::function<Result<http::FetchResponse>(const http::FetchRequest&)> send;
    /// The backoff between two attempts; false if it was canceled.
    std::function<bool(int64_t ms)> pause;
};
/// One kept connection. As soon as `cancel_fd` can be read, a request or a backoff gives up (-1: never).
[[nodiscard]] Transport connect_to(const Options& options, Clock& clock, int cancel_fd = -1);

struct PutOptions {
    std::string content_type = "application/octet-stream";
    std::string if_match;    // write only over the object with this ETag, as the client has returned it
    bool if_absent = false;  // write only if the key does not exist (If-None-Match: *)

    [[nodiscard]] bool is_conditional() const { return if_absent || !if_match.empty(); }
};

struct ByteRange {
    uint64_t offset = 0;
    std::optional<uint64_t> bytes;  // at least 1; to the end of the object if absent or too long
};

struct Object {
    std::string content;
    std::string etag;
};

/// The objects below one prefix of an S3-compatible bucket; keys are relative to that prefix. Transient failures are
/// retried with exponential backoff, and diagnosis.h lists the error codes. On Google Cloud Storage, whose writes ignore `If-Match`,
/// an object's generation stands in for its ETag. Blocks. One thread at a time.
class Client {
  public:
    Client(Options options, Clock& clock, Transport transport)
        : options_(std::move(options)), clock_(clock), transport_(std::move(transport)) {}

    /// Returns the new ETag. `conflict` if a condition fails; a retry that fails only on the write whose response was lost is
    /// a success. After any other error, the object may or may not have been written.
    [[nodiscard]] Result<std::string> put(std::string_view key, std::string_view content, const PutOptions& how = {});
    /// The same, streamed from a file that does not change. A file larger than `part_bytes` is a multipart upload.
    [[nodiscard]] Result<std::string> put_file(std::string_view key, const File& file, const PutOptions& how = {});

    /// Proves on a scratch object, which it leaves behind, that wrong conditions fail and a right one succeeds. It also learns
    /// whether this client must omit the quotes of ETags, as some releases of Ceph require.
    [[nodiscard]] Status verify_conditional_writes(std::string_view key);

    /// Streams an object and returns its ETag. A broken download resumes, so `receive` gets each byte once; it is a `conflict`
    /// if the object was replaced in between.
    [[nodiscard]] Result<std::string> get(std::string_view key,
                                          const ByteRange& range,
                                          const std::function<Status(std::string_view)>& receive);
    /// A whole object; `too_large` beyond `bytes_max`.
    [[nodiscard]] Result<Object> read(std::string_view key, uint64_t bytes_max);
    /// Succeeds if the object does not exist.
    [[nodiscard]] Status remove(std::string_view key);
    /// Visits the objects whose key starts with `prefix`, one page in memory at a time.
    [[nodiscard]] Status list(std::string_view prefix, const std::function<void(const ListedObject&)>& visit);

    [[nodiscard]] const Options& options() const { return options_; }
    /// The HTTP status of the last attempt; 0 if it got no response.
    [[nodiscard]] int last_status() const { return last_status_; }
    [[nodiscard]] bool was_throttled() const { return was_throttled_; }

    static constexpr uint64_t PARTS_MAX = 10'000;  // of one multipart upload, by S3's rules

  private:
    /// A request body: `content`, or else a range of `file`.
    struct Payload {
        std::string_view content;
        const File* file = nullptr;
        uint64_t offset = 0;
        uint64_t bytes = 0;
    };
    struct Request {
        std::string method;
        std::optional<std::string_view> key;  // absent for a request to the bucket
        Pairs query;
        Pairs headers;
        Payload payload;
        /// The status is 200 before the outcome is known, so the body may be an error.
        bool may_fail_late = false;
        std::function<Status(const http::FetchResponse&)> check_head;
        std::function<Status(std::string_view)> receive;
        bool is_google = false;
    };

    [[nodiscard]] static Result<std::string> hash_of(const Payload& payload);
    [[nodiscard]] Result<http::FetchResponse> send_once(const Request& request, const std::string& payload_sha256);
    /// `before_attempt` may adjust the request.
    [[nodiscard]] Result<http::FetchResponse> send(Request request,
                                                   const std::function<void(Request&)>& before_attempt = nullptr);
    /// Empty if the response has none.
    [[nodiscard]] static std::string version_of(const http::FetchResponse& response);
    [[nodiscard]] Result<std::string> written_version(const http::FetchResponse& response) const;
    void add_conditions(const PutOptions& how, Pairs& headers) const;
    [[nodiscard]] Result<std::string> put_whole(std::string_view key, const Payload& payload, const PutOptions& how);
    [[nodiscard]] Result<std::string> put_multipart(std::string_view key, const Payload& whole, const PutOptions& how);
    /// Returns the body of the request that completes the upload.
    [[nodiscard]] Result<std::string> put_parts(std::string_view key,
                                                const Payload& whole,
                                                const std::string& upload_id);
    /// The ETag if the object has `write_id`, which means that an earlier attempt succeeded; otherwise `error`.
    [[nodiscard]] Result<std::string> recover_lost_response(std::string_view key,
                                                            const std::string& write_id,
                                                            const PutOptions& how,
                                                            Error error);

    const Options options_;
    Clock& clock_;  // outlives this
    const Transport transport_;
    int last_status_ = 0;
    bool was_throttled_ = false;
    bool is_google_ = false;  // a response has shown it
    bool omits_etag_quotes_ = false;
    bool failed_locally_ = false;  // the last attempt failed in its file or its receiver, which no retry helps
};

}  // namespace belfry::s3
