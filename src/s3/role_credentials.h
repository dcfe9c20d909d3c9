#pragma once

#include "base/clock.h"
#include "http/fetch.h"
#include "s3/credentials.h"

#include <functional>
#include <memory>
#include <mutex>
#include <optional>

namespace belfry::s3 {

/// The temporary credentials of the IAM role that the platform gives this process. Any thread.
class RoleCredentials {
  public:
    using Environment = std::function<std::string(const char* name)>;
    /// `request.target` is already set.
    using Send = std::function<Result<http::FetchResponse>(
        const http::Url& server, const http::ConnectionOptions& how, const http::FetchRequest& request)>;
    struct Parts {
        Environment environment;  // only read by `find`
        std::string region;
        http::ConnectionOptions sts_connection = {};
        const Clock& clock = system_clock();  // outlives the result
        Send send = {};                       // null: over the network
    };
    /// Chooses by AWS's variables: a web identity, container credentials, or the instance metadata service. Null if that is
    /// disabled. Sends no request.
    [[nodiscard]] static Result<std::shared_ptr<RoleCredentials>> find(Parts parts);

    /// Renews them before they expire, and returns the previous ones while that fails.
    [[nodiscard]] Result<Credentials> load();
    [[nodiscard]] std::string describe() const;
    /// By the platform's variables. The instance role is only a fallback.
    [[nodiscard]] bool is_configured() const { return source_ != Source::instance; }

    static constexpr int64_t RENEWAL_MS = 240'000;  // before the expiry; EC2 has new ones five minutes before it
    static constexpr int64_t RETRY_MS = 2'000;

  private:
    enum class Source : uint8_t { web_identity, container, instance };
    struct Lease {
        Credentials credentials;
        int64_t expires_ms = 0;
    };
    explicit RoleCredentials(Parts parts) : parts_(std::move(parts)) {}
    [[nodiscard]] Status set_endpoint(const std::string& url, std::string_view variable);
    [[nodiscard]] Result<http::FetchResponse> send(http::FetchRequest request) const;
    [[nodiscard]] Result<Lease> fetch() const;
    [[nodiscard]] Result<Lease> assume_role() const;
    [[nodiscard]] Result<std::string> read_container_document() const;
    [[nodiscard]] Result<std::string> read_instance_document() const;

    Parts parts_;
    Source source_ = Source::instance;
    http::Url server_;
    std::string target_;
    std::string role_arn_;
    std::string session_name_;
    std::string token_;
    std::string token_file_;  // is read for each request, because it is rotated
    bool allows_imds_v1_ = true;

    std::mutex renewal_mutex_;  // held during a request; taken first
    std::mutex mutex_;          // guards what follows
    std::optional<Lease> lease_;
    std::optional<Error> error_;
    int64_t next_attempt_ms_ = INT64_MIN;  // monotonic
};

}  // namespace belfry::s3
