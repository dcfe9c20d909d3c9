#include "catalog/secret.h"

#include "base/hex.h"
#include "base/result.h"

#include <openssl/crypto.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>
#include <openssl/sha.h>

namespace belfry::catalog {
namespace {

const unsigned char* octets(std::string_view text) {
    return reinterpret_cast<const unsigned char*>(text.data());
}

}  // namespace

Digest digest(std::string_view secret) {
    Digest out;
    SHA256(octets(secret), secret.size(), out.data());
    return out;
}

std::string keyed_digest_hex(std::string_view secret, std::string_view text) {
    Digest out;
    unsigned int size = 0;
    const unsigned char* done = HMAC(EVP_sha256(), secret.data(), static_cast<int>(secret.size()), octets(text),
                                     text.size(), out.data(), &size);
    INVARIANT(done != nullptr && size == out.size(), "HMAC-SHA-256 of bytes in memory cannot fail");
    return hex_encode(out);
}

std::string random_text(size_t letters) {
    static constexpr char LETTERS[] = "abcdefghijklmnopqrstuvwxyz234567";
    std::string out(letters, '\0');
    if (RAND_bytes(reinterpret_cast<unsigned char*>(out.data()), static_cast<int>(letters)) != 1) {
        fatal(make_error(Code::internal, "cannot get random numbers from the operating system"));
    }
    for (char& c : out)
        c = LETTERS[static_cast<unsigned char>(c) & 31];
    return out;
}

bool secrets_equal(std::string_view a, std::string_view b) {
    return !a.empty() && a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

bool digests_equal(const Digest& a, const Digest& b) {
    return CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

std::string to_hex(const Digest& value) {
    return hex_encode(value);
}

bool from_hex(std::string_view text, Digest* out) {
    return text.size() == out->size() * 2 && hex_decode(text, reinterpret_cast<char*>(out->data()));
}

}  // namespace belfry::catalog
