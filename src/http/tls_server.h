#pragma once

#include "base/clock.h"
#include "base/result.h"
#include "net/connection.h"

#include <cstdint>
#include <memory>
#include <string>

struct ssl_ctx_st;

namespace belfry::http {

/// The server's side of TLS 1.2 and 1.3 with HTTP/2 and HTTP/1.1 (ALPN). Certificate and key are read again when a file
/// changes; a pair that is not usable is passed over with a warning and the one before goes on. Loop thread, but for
/// `open`.
class TlsServer {
  public:
    struct Files {
        std::string certificate;      // PEM, with its chain
        std::string key;              // PEM; "": in the same file
        bool is_self_signed = false;  // by `self_signed`
    };
    [[nodiscard]] static Result<std::unique_ptr<TlsServer>> open(Files files, Clock& clock);

    /// For a new connection.
    [[nodiscard]] std::unique_ptr<net::StreamCodec> accept();

    static constexpr int64_t LOOK_MS = 5'000;  // between two looks at the files

  private:
    TlsServer(Files files, Clock& clock) : files_(std::move(files)), clock_(clock) {}
    [[nodiscard]] Result<std::shared_ptr<ssl_ctx_st>> load() const;
    [[nodiscard]] std::string stamp() const;
    void look();

    const Files files_;
    Clock& clock_;  // outlives this
    std::shared_ptr<ssl_ctx_st> context_;
    std::string stamp_;  // of the files as they were read last
    int64_t looked_ms_ = 0;
};

/// Makes a key and a certificate for this machine's names and addresses in `directory`, unless there is one that is good
/// for a month: `certificate.pem`, which others may have, and `key.pem`.
[[nodiscard]] Result<TlsServer::Files> self_signed(const std::string& directory, Clock& clock);
/// For a running server, whose clock may have been set since. Not earlier, because clients may trust a copy of the certificate.
[[nodiscard]] Status renew_if_expired(const TlsServer::Files& files, Clock& clock);
/// SHA-256 of the first certificate in a file, as browsers show it: "AB:CD:...".
[[nodiscard]] Result<std::string> fingerprint(const std::string& certificate_file);

}  // namespace belfry::http
