#include "s3/digest.h"

#include "base/hex.h"
#include "base/result.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

namespace belfry::s3 {
namespace {

constexpr size_t SHA256_BYTES = 32;

unsigned char* writable_bytes(std::string& text) {
    return reinterpret_cast<unsigned char*>(text.data());
}

}  // namespace

Sha256::Sha256() : context_(EVP_MD_CTX_new(), EVP_MD_CTX_free) {
    INVARIANT(context_ && EVP_DigestInit_ex(context_.get(), EVP_sha256(), nullptr) == 1, "OpenSSL has SHA-256");
}

void Sha256::add(std::string_view bytes) {
    EVP_DigestUpdate(context_.get(), bytes.data(), bytes.size());
}

std::string Sha256::finish_hex() {
    std::string digest(SHA256_BYTES, '\0');
    EVP_DigestFinal_ex(context_.get(), writable_bytes(digest), nullptr);
    return hex_encode(digest);
}

std::string sha256_hex(std::string_view bytes) {
    Sha256 hash;
    hash.add(bytes);
    return hash.finish_hex();
}

std::string hmac_sha256(std::string_view key, std::string_view message) {
    std::string out(SHA256_BYTES, '\0');
    const unsigned char* const done =
        HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
             reinterpret_cast<const unsigned char*>(message.data()), message.size(), writable_bytes(out), nullptr);
    INVARIANT(done != nullptr, "OpenSSL has HMAC-SHA256");
    return out;
}

std::string random_hex(size_t bytes) {
    std::string random(bytes, '\0');
    INVARIANT(RAND_bytes(writable_bytes(random), static_cast<int>(bytes)) == 1, "the system provides random bytes");
    return hex_encode(random);
}

}  // namespace belfry::s3
