#include "http/fetch.h"
#include "http/openssl.h"
#include "http/trust.h"

namespace belfry::http {
namespace {

int version_of(int short_version) {
    switch (short_version) {
        case 10: return TLS1_VERSION;
        case 11: return TLS1_1_VERSION;
        case 13: return TLS1_3_VERSION;
        default: return TLS1_2_VERSION;
    }
}

/// OpenSSL would otherwise prompt on the terminal for an encrypted key.
int no_passphrase(char*, int, int, void*) {
    return 0;
}

Bio memory(const std::string& text) {
    return Bio(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}

Status trust(SSL_CTX* context, const TlsOptions& options) {
    if (!options.ca_text.empty()) {
        const Bio bio = memory(options.ca_text);
        size_t count = 0;
        while (Certificate certificate{PEM_read_bio_X509(bio.get(), nullptr, nullptr, nullptr)}) {
            X509_STORE_add_cert(SSL_CTX_get_cert_store(context), certificate.get());
            count++;
        }
        ERR_clear_error();
        return count > 0 ? Status() : make_error(Code::invalid, "ca contains no certificate");
    }
    if (!options.ca_file.empty()) {
        if (SSL_CTX_load_verify_locations(context, options.ca_file.c_str(), nullptr) != 1)
            return tls_error("ca_file " + options.ca_file);
        return {};
    }
    return options.skip_verify ? Status() : trust_machine(context, options.adds_system_cas);
}

Status show_certificate(SSL_CTX* context, const TlsOptions& options) {
    if (!options.certificate_text.empty()) {
        const Bio bio = memory(options.certificate_text);
        const Certificate certificate(PEM_read_bio_X509(bio.get(), nullptr, nullptr, nullptr));
        if (!certificate || SSL_CTX_use_certificate(context, certificate.get()) != 1) return tls_error("cert");
        while (X509* next = PEM_read_bio_X509(bio.get(), nullptr, nullptr, nullptr))
            SSL_CTX_add_extra_chain_cert(context, next);  // takes it
        ERR_clear_error();
    } else if (!options.certificate_file.empty()) {
        if (SSL_CTX_use_certificate_chain_file(context, options.certificate_file.c_str()) != 1)
            return tls_error("cert_file " + options.certificate_file);
    }
    if (!options.key_text.empty()) {
        const Bio bio = memory(options.key_text);
        const PrivateKey key(PEM_read_bio_PrivateKey(bio.get(), nullptr, no_passphrase, nullptr));
        if (!key || SSL_CTX_use_PrivateKey(context, key.get()) != 1) return tls_error("key");
    } else if (!options.key_file.empty()) {
        if (SSL_CTX_use_PrivateKey_file(context, options.key_file.c_str(), SSL_FILETYPE_PEM) != 1)
            return tls_error("key_file " + options.key_file);
    }
    return {};
}

}  // namespace

Result<std::shared_ptr<ssl_ctx_st>> TlsClient::context(int64_t monotonic_ms) {
    const std::lock_guard lock(mutex_);
    if (context_ && monotonic_ms - made_ms_ < REREAD_MS) return context_;
    std::shared_ptr<ssl_ctx_st> made(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
    if (!made) return tls_error("TLS");
    SSL_CTX_set_default_passwd_cb(made.get(), no_passphrase);
    SSL_CTX_set_min_proto_version(made.get(), version_of(options_.min_version));
    if (options_.max_version != 0) SSL_CTX_set_max_proto_version(made.get(), version_of(options_.max_version));
    SSL_CTX_set_verify(made.get(), options_.skip_verify ? SSL_VERIFY_NONE : SSL_VERIFY_PEER, nullptr);
    // Many servers of metrics end the connection without a word. Of an answer that tells its length nothing can be cut off
    // unseen: exchange() checks it.
    SSL_CTX_set_options(made.get(), SSL_OP_IGNORE_UNEXPECTED_EOF);
    SSL_CTX_set_mode(made.get(),
                     SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_RELEASE_BUFFERS);
    if (Status status = trust(made.get(), options_); !status.ok()) return std::move(status).error();
    if (Status status = show_certificate(made.get(), options_); !status.ok()) return std::move(status).error();
    context_ = made;
    made_ms_ = monotonic_ms;
    return made;
}

}  // namespace belfry::http
