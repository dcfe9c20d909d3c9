#include "http/secret_tls.h"

#include "http/openssl.h"
#include "http/tls_session.h"

#include <ctime>

namespace belfry::http {
namespace {

constexpr std::string_view IDENTITY = "belfry-cluster";
constexpr std::string_view SALT = "belfry cluster link 1";
constexpr uint64_t SCRYPT_N = 1 << 14;
constexpr uint64_t SCRYPT_R = 8;
constexpr uint64_t SCRYPT_P = 1;
constexpr uint64_t SCRYPT_MEMORY_MAX = 64UL << 20;
constexpr size_t KEY_BYTES = 32;
constexpr unsigned char AES_128_GCM_SHA256[] = {0x13, 0x01};

/// The secret as OpenSSL wants it: a session that both sides seem to have had just now. One that is older than five minutes
/// it does not take.
SSL_SESSION* session_of(SSL* ssl) {
    SSL_SESSION* out = SSL_SESSION_dup(static_cast<SSL_SESSION*>(SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl))));
    if (out != nullptr) SSL_SESSION_set_time(out, ::time(nullptr));
    return out;
}

int offer_secret(SSL* ssl, const EVP_MD* digest, const unsigned char** identity, size_t* bytes, SSL_SESSION** session) {
    *session = nullptr;
    *identity = reinterpret_cast<const unsigned char*>(IDENTITY.data());
    *bytes = IDENTITY.size();
    // after a retry only secrets for the chosen digest may be offered
    if (digest != nullptr && EVP_MD_is_a(digest, "SHA256") != 1) return 1;
    *session = session_of(ssl);
    return *session != nullptr ? 1 : 0;
}

int find_secret(SSL* ssl, const unsigned char* identity, size_t bytes, SSL_SESSION** session) {
    *session = nullptr;
    if (std::string_view(reinterpret_cast<const char*>(identity), bytes) == IDENTITY) *session = session_of(ssl);
    return 1;
}

Result<std::shared_ptr<SSL_CTX>> context_of(const SSL_METHOD* method, std::string_view key) {
    std::shared_ptr<SSL_CTX> made(SSL_CTX_new(method), [](SSL_CTX* context) {
        SSL_SESSION_free(static_cast<SSL_SESSION*>(SSL_CTX_get_app_data(context)));
        SSL_CTX_free(context);
    });
    if (!made) return tls_error("TLS");
    SSL_CTX_set_min_proto_version(made.get(), TLS1_3_VERSION);
    SSL_CTX_set_num_tickets(made.get(), 0);
    SSL_CTX_set_session_cache_mode(made.get(), SSL_SESS_CACHE_OFF);
    if (SSL_CTX_set_ciphersuites(made.get(), "TLS_AES_128_GCM_SHA256") != 1) return tls_error("TLS");
    const std::unique_ptr<SSL, Freed<SSL_free>> ssl(SSL_new(made.get()));
    SSL_SESSION* session = SSL_SESSION_new();
    SSL_CTX_set_app_data(made.get(), session);
    if (!ssl || session == nullptr ||
        SSL_SESSION_set1_master_key(session, reinterpret_cast<const unsigned char*>(key.data()), key.size()) != 1 ||
        SSL_SESSION_set_cipher(session, SSL_CIPHER_find(ssl.get(), AES_128_GCM_SHA256)) != 1 ||
        SSL_SESSION_set_protocol_version(session, TLS1_3_VERSION) != 1)
        return tls_error("TLS with a shared secret");
    SSL_SESSION_set_time(session, 1);  // long ago at every start, so that the age of a process makes no difference
    return made;
}

}  // namespace

Result<std::unique_ptr<SecretTls>> SecretTls::open(std::string_view secret) {
    if (secret.size() < SECRET_BYTES_MIN)
        return make_error(Code::invalid, "the secret has {} characters; at least {} are required", secret.size(),
                          SECRET_BYTES_MIN);
    std::string key(KEY_BYTES, '\0');
    if (EVP_PBE_scrypt(secret.data(), secret.size(), reinterpret_cast<const unsigned char*>(SALT.data()), SALT.size(),
                       SCRYPT_N, SCRYPT_R, SCRYPT_P, SCRYPT_MEMORY_MAX, reinterpret_cast<unsigned char*>(key.data()),
                       key.size()) != 1)
        return tls_error("derive a key from the secret");
    auto out = std::make_unique<SecretTls>();
    out->server_ = TRY(context_of(TLS_server_method(), key));
    out->client_ = TRY(context_of(TLS_client_method(), key));
    SSL_CTX_set_psk_find_session_callback(out->server_.get(), find_secret);
    SSL_CTX_set_verify(out->client_.get(), SSL_VERIFY_PEER, nullptr);  // no certificate is ever trusted
    SSL_CTX_set_psk_use_session_callback(out->client_.get(), offer_secret);
    return out;
}

std::unique_ptr<net::StreamCodec> SecretTls::accept(std::string first) {
    return std::make_unique<TlsSession>(server_, TlsSession::Side::server,
                                        TlsSession::Options{.first = std::move(first), .by_secret = true});
}

std::unique_ptr<net::StreamCodec> SecretTls::connect(std::string first) {
    return std::make_unique<TlsSession>(client_, TlsSession::Side::client,
                                        TlsSession::Options{.first = std::move(first), .by_secret = true});
}

}  // namespace belfry::http
