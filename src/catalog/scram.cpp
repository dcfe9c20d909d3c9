#include "catalog/scram.h"

#include "base/base64.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

namespace belfry::catalog {
namespace {

constexpr uint32_t ITERATIONS = 16'384;  // the most that Kafka's own tools make
constexpr size_t SALT_BYTES = 16;
constexpr size_t NONCE_BYTES = 18;
constexpr size_t MESSAGE_BYTES_MAX = 4'096;

const EVP_MD* digest_of(ScramHash hash) {
    return hash == ScramHash::sha256 ? EVP_sha256() : EVP_sha512();
}

std::string random_bytes(size_t count) {
    std::string out(count, '\0');
    if (RAND_bytes(reinterpret_cast<unsigned char*>(out.data()), static_cast<int>(count)) != 1)
        fatal(make_error(Code::internal, "cannot get random numbers from the operating system"));
    return out;
}

std::string hmac(ScramHash hash, std::string_view key, std::string_view text) {
    std::string out(EVP_MAX_MD_SIZE, '\0');
    unsigned int size = 0;
    const auto* const made = HMAC(digest_of(hash), key.data(), static_cast<int>(key.size()),
                                  reinterpret_cast<const unsigned char*>(text.data()), text.size(),
                                  reinterpret_cast<unsigned char*>(out.data()), &size);
    INVARIANT(made != nullptr, "the library has these hashes");
    out.resize(size);
    return out;
}

std::string hash_of(ScramHash hash, std::string_view text) {
    std::string out(EVP_MAX_MD_SIZE, '\0');
    unsigned int size = 0;
    const int made = EVP_Digest(text.data(), text.size(), reinterpret_cast<unsigned char*>(out.data()), &size,
                                digest_of(hash), nullptr);
    INVARIANT(made == 1, "the library has these hashes");
    out.resize(size);
    return out;
}

ScramKey make_key(ScramHash hash, std::string_view password) {
    ScramKey out{.iterations = ITERATIONS, .salt = random_bytes(SALT_BYTES), .stored_key = "", .server_key = ""};
    std::string salted(static_cast<size_t>(EVP_MD_get_size(digest_of(hash))), '\0');
    const int made = PKCS5_PBKDF2_HMAC(
        password.data(), static_cast<int>(password.size()), reinterpret_cast<const unsigned char*>(out.salt.data()),
        static_cast<int>(out.salt.size()), static_cast<int>(ITERATIONS), digest_of(hash),
        static_cast<int>(salted.size()), reinterpret_cast<unsigned char*>(salted.data()));
    INVARIANT(made == 1, "the library has these hashes");
    out.stored_key = hash_of(hash, hmac(hash, salted, "Client Key"));
    out.server_key = hmac(hash, salted, "Server Key");
    return out;
}

/// Of a user who is not there: the same salt each time he is asked for, and a key that nothing fits.
ScramKey key_of_nobody(ScramHash hash, std::string_view user) {
    static const std::string SECRET = random_bytes(SALT_BYTES);
    return {.iterations = ITERATIONS,
            .salt = hmac(hash, SECRET, user).substr(0, SALT_BYTES),
            .stored_key = random_bytes(static_cast<size_t>(EVP_MD_get_size(digest_of(hash)))),
            .server_key = ""};
}

Error malformed() {
    return make_error(Code::invalid, "invalid SCRAM message");
}

/// Takes `name=value` and the comma behind it off the front.
std::optional<std::string_view> take_value(std::string_view& message, char name) {
    if (message.size() < 2 || message[0] != name || message[1] != '=') return std::nullopt;
    const size_t comma = std::min(message.find(','), message.size());
    const std::string_view out = message.substr(2, comma - 2);
    message.remove_prefix(std::min(comma + 1, message.size()));
    return out;
}

/// "=2C" is a comma and "=3D" an equals sign; nothing for any other '='.
std::optional<std::string> read_name(std::string_view text) {
    std::string out;
    for (size_t i = 0; i < text.size(); ++i) {
        if (text[i] != '=') {
            out += text[i];
            continue;
        }
        const std::string_view code = text.substr(i + 1, 2);
        if (code != "2C" && code != "3D") return std::nullopt;
        out += code == "2C" ? ',' : '=';
        i += 2;
    }
    return out;
}

}  // namespace

ScramKeys make_scram_keys(std::string_view password) {
    return {.sha256 = make_key(ScramHash::sha256, password), .sha512 = make_key(ScramHash::sha512, password)};
}

ScramServer::ScramServer(ScramHash hash, Find find, std::string nonce)
    : hash_(hash),
      find_(std::move(find)),
      nonce_(nonce.empty() ? encode_base64(random_bytes(NONCE_BYTES)) : std::move(nonce)) {}

Result<std::string> ScramServer::answer(std::string_view message) {
    const Stage stage = std::exchange(stage_, Stage::failed);
    if (message.size() > MESSAGE_BYTES_MAX) return malformed();
    if (stage == Stage::first) return answer_first(message);
    if (stage == Stage::final) return answer_final(message);
    return make_error(Code::invalid, "the SCRAM exchange has already ended");
}

// n,,n=user,r=nonce
Result<std::string> ScramServer::answer_first(std::string_view message) {
    const size_t first = message.find(',');
    const size_t second = first == std::string_view::npos ? first : message.find(',', first + 1);
    if (second == std::string_view::npos || (message[0] != 'n' && message[0] != 'y') || first != 1) return malformed();
    channel_ = message.substr(0, second + 1);
    std::string_view rest = message.substr(second + 1);
    messages_ = rest;
    const auto name = take_value(rest, 'n');
    const auto nonce = take_value(rest, 'r');
    const auto user = name ? read_name(*name) : std::nullopt;
    if (!user || user->empty() || !nonce || nonce->empty()) return malformed();
    user_ = *user;
    const std::optional<ScramKey> found = find_(user_);
    known_ = found && found->iterations > 0;
    key_ = known_ ? *found : key_of_nobody(hash_, user_);
    nonce_.insert(0, *nonce);
    const std::string out = fmt::format("r={},s={},i={}", nonce_, encode_base64(key_.salt), key_.iterations);
    messages_ += "," + out;
    stage_ = Stage::final;
    return out;
}

// c=biws,r=nonce,p=proof
Result<std::string> ScramServer::answer_final(std::string_view message) {
    const size_t proof_at = message.rfind(",p=");
    if (proof_at == std::string_view::npos) return malformed();
    const auto proof = decode_base64(message.substr(proof_at + 3));
    std::string_view rest = message.substr(0, proof_at);
    messages_ += ",";
    messages_ += rest;
    const auto channel = take_value(rest, 'c');
    const auto nonce = take_value(rest, 'r');
    // librdkafka before 2.4 repeats its part of the nonce in front, which Apache Kafka allows, too
    if (!proof || !channel || decode_base64(*channel) != channel_ || !nonce || !nonce->ends_with(nonce_))
        return malformed();
    std::string client_key = hmac(hash_, key_.stored_key, messages_);
    bool fits = proof->size() == client_key.size();
    for (size_t i = 0; fits && i < client_key.size(); ++i)
        client_key[i] = static_cast<char>(client_key[i] ^ (*proof)[i]);
    const std::string shown = hash_of(hash_, client_key);
    fits = fits && shown.size() == key_.stored_key.size() &&
           CRYPTO_memcmp(shown.data(), key_.stored_key.data(), shown.size()) == 0;
    if (!fits || !known_) return make_error(Code::invalid, "invalid user name or password");
    stage_ = Stage::done;
    return "v=" + encode_base64(hmac(hash_, key_.server_key, messages_));
}

}  // namespace belfry::catalog
