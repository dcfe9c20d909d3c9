#include "api/oidc/signature.h"

#include "base/base64.h"
#include "http/openssl.h"

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>

#include <algorithm>
#include <memory>
#include <string>

namespace belfry::api {
namespace {

using BigNumber = std::unique_ptr<BIGNUM, http::Freed<BN_free>>;
using KeyBuilder = std::unique_ptr<OSSL_PARAM_BLD, http::Freed<OSSL_PARAM_BLD_free>>;
using VerificationKey = std::unique_ptr<EVP_PKEY, http::Freed<EVP_PKEY_free>>;

constexpr int RSA_BITS_MIN = 2048;  // RFC 7518, section 3.3

struct JwsAlgorithm {
    std::string_view name;
    std::string_view key_type;
    const char* digest;
    const char* curve = "";
    size_t coordinate_bytes = 0;
};

constexpr JwsAlgorithm JWS_ALGORITHMS[] = {
    {"RS256", "RSA", "SHA256"},
    {"RS384", "RSA", "SHA384"},
    {"RS512", "RSA", "SHA512"},
    {"PS256", "RSA", "SHA256"},
    {"PS384", "RSA", "SHA384"},
    {"PS512", "RSA", "SHA512"},
    {"ES256", "EC", "SHA256", "P-256", 32},
    {"ES384", "EC", "SHA384", "P-384", 48},
    {"ES512", "EC", "SHA512", "P-521", 66},
    {"EdDSA", "OKP", nullptr, "Ed25519"},
    {"Ed25519", "OKP", nullptr, "Ed25519"},
};

const unsigned char* octets_of(std::string_view bytes) {
    return reinterpret_cast<const unsigned char*>(bytes.data());
}

std::string jwk_bytes(const JsonView& jwk, std::string_view name) {
    return decode_base64(jwk.string_or(name, ""), {.standard = true, .url = true}).value_or("");
}

BigNumber big_number(std::string_view bytes) {
    return BigNumber(BN_bin2bn(octets_of(bytes), static_cast<int>(bytes.size()), nullptr));
}

VerificationKey build_public_key(const char* type, const KeyBuilder& builder) {
    const std::unique_ptr<OSSL_PARAM, http::Freed<OSSL_PARAM_free>> params(OSSL_PARAM_BLD_to_param(builder.get()));
    const std::unique_ptr<EVP_PKEY_CTX, http::Freed<EVP_PKEY_CTX_free>> context(
        EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr));
    EVP_PKEY* key = nullptr;
    const bool is_built = params && context && EVP_PKEY_fromdata_init(context.get()) == 1 &&
                          EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, params.get()) == 1;
    VerificationKey owned(key);
    if (!is_built) owned.reset();
    return owned;
}

VerificationKey read_public_key(const JwsAlgorithm& algorithm, const JsonView& jwk) {
    const KeyBuilder builder(OSSL_PARAM_BLD_new());
    if (!builder) return nullptr;
    if (algorithm.key_type == "RSA") {
        const BigNumber modulus = big_number(jwk_bytes(jwk, "n"));
        const BigNumber exponent = big_number(jwk_bytes(jwk, "e"));
        const bool is_set = modulus && exponent && BN_num_bits(modulus.get()) >= RSA_BITS_MIN &&
                            OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, modulus.get()) == 1 &&
                            OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, exponent.get()) == 1;
        return is_set ? build_public_key("RSA", builder) : nullptr;
    }
    if (jwk.string_or("crv", "") != algorithm.curve) return nullptr;
    const std::string x = jwk_bytes(jwk, "x");
    if (algorithm.key_type == "OKP")
        return VerificationKey(EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, octets_of(x), x.size()));
    const std::string point = "\x04" + x + jwk_bytes(jwk, "y");  // uncompressed
    const bool is_set =
        OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, algorithm.curve, 0) == 1 &&
        OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size()) == 1;
    return is_set ? build_public_key("EC", builder) : nullptr;
}

/// JWS concatenates R and S, whereas OpenSSL expects DER. Empty if the signature is malformed.
std::string ecdsa_der(std::string_view signature, size_t coordinate_bytes) {
    if (signature.size() != 2 * coordinate_bytes) return "";
    const std::unique_ptr<ECDSA_SIG, http::Freed<ECDSA_SIG_free>> pair(ECDSA_SIG_new());
    BigNumber r = big_number(signature.substr(0, coordinate_bytes));
    BigNumber s = big_number(signature.substr(coordinate_bytes));
    if (!pair || !r || !s || ECDSA_SIG_set0(pair.get(), r.release(), s.release()) != 1) return "";
    const int size = i2d_ECDSA_SIG(pair.get(), nullptr);
    if (size <= 0) return "";
    std::string out(static_cast<size_t>(size), '\0');
    auto* cursor = reinterpret_cast<unsigned char*>(out.data());
    return i2d_ECDSA_SIG(pair.get(), &cursor) == size ? out : "";
}

bool verify_with_key(const JwsAlgorithm& algorithm, const SignedText& message, EVP_PKEY* key) {
    const std::unique_ptr<EVP_MD_CTX, http::Freed<EVP_MD_CTX_free>> context(EVP_MD_CTX_new());
    EVP_PKEY_CTX* options = nullptr;  // owned by `context`
    if (!context ||
        EVP_DigestVerifyInit_ex(context.get(), &options, algorithm.digest, nullptr, nullptr, key, nullptr) != 1)
        return false;
    if (algorithm.name.starts_with("PS") && (EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING) != 1 ||
                                             EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST) != 1))
        return false;
    const std::string signature = algorithm.key_type == "EC" ? ecdsa_der(message.signature, algorithm.coordinate_bytes)
                                                             : std::string(message.signature);
    return EVP_DigestVerify(context.get(), octets_of(signature), signature.size(), octets_of(message.text),
                            message.text.size()) == 1;
}

}  // namespace

bool is_signature_algorithm(std::string_view name) {
    return std::ranges::count(JWS_ALGORITHMS, name, &JwsAlgorithm::name) > 0;
}

bool verify_signature(const SignedText& message, const JsonView& jwk) {
    const auto* const algorithm = std::ranges::find(JWS_ALGORITHMS, message.algorithm, &JwsAlgorithm::name);
    if (algorithm == std::end(JWS_ALGORITHMS) || jwk.string_or("kty", "") != algorithm->key_type ||
        jwk.string_or("use", "sig") != "sig" || jwk.string_or("alg", algorithm->name) != algorithm->name)
        return false;
    const VerificationKey key = read_public_key(*algorithm, jwk);
    const bool is_valid = key && verify_with_key(*algorithm, message, key.get());
    ERR_clear_error();  // this thread's next TLS call would report them as its own
    return is_valid;
}

}  // namespace belfry::api
