#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

struct evp_md_ctx_st;

namespace belfry::s3 {

/// SHA-256 of bytes that arrive in parts. One thread.
class Sha256 {
  public:
    Sha256();
    void add(std::string_view bytes);
    /// 64 lower-case hex digits. Call it once.
    [[nodiscard]] std::string finish_hex();

  private:
    std::unique_ptr<evp_md_ctx_st, void (*)(evp_md_ctx_st*)> context_;
};

[[nodiscard]] std::string sha256_hex(std::string_view bytes);
/// The 32 raw bytes of HMAC-SHA256 (RFC 2104).
[[nodiscard]] std::string hmac_sha256(std::string_view key, std::string_view message);
/// `bytes` random bytes as hex digits.
[[nodiscard]] std::string random_hex(size_t bytes);

}  // namespace belfry::s3
