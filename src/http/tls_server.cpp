#include "http/tls_server.h"

#include "base/log.h"
#include "http/openssl.h"
#include "http/stats.h"
#include "http/tls_session.h"

#include <sys/stat.h>

#include <cerrno>
#include <cstring>
#include <ctime>

namespace belfry::http {
namespace {

/// Of what the client offers, in our order.
int choose_protocol(SSL*,
                    const unsigned char** chosen,
                    unsigned char* chosen_bytes,
                    const unsigned char* offered,
                    unsigned int offered_bytes,
                    void*) {
    static constexpr unsigned char OURS[] = "\x02h2\x08http/1.1";
    unsigned char* out = nullptr;
    if (SSL_select_next_proto(&out, chosen_bytes, OURS, sizeof OURS - 1, offered, offered_bytes) !=
        OPENSSL_NPN_NEGOTIATED)
        return SSL_TLSEXT_ERR_NOACK;
    *chosen = out;
    return SSL_TLSEXT_ERR_OK;
}

Status readable(const std::string& path) {
    const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(path.c_str(), "rbe"), &std::fclose);
    return file ? Status() : errno_error("open " + path, errno);
}

}  // namespace

Result<std::shared_ptr<ssl_ctx_st>> TlsServer::load() const {
    const std::string& key = files_.key.empty() ? files_.certificate : files_.key;
    TRY(readable(files_.certificate));
    TRY(readable(key));
    std::shared_ptr<SSL_CTX> made(SSL_CTX_new(TLS_server_method()), SSL_CTX_free);
    if (!made) return tls_error("TLS");
    SSL_CTX_set_min_proto_version(made.get(), TLS1_2_VERSION);
    SSL_CTX_set_options(made.get(), SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION);
    SSL_CTX_set_mode(made.get(), SSL_MODE_RELEASE_BUFFERS);
    SSL_CTX_set_session_cache_mode(made.get(), SSL_SESS_CACHE_OFF);  // clients keep theirs, in tickets
    SSL_CTX_set_alpn_select_cb(made.get(), choose_protocol, nullptr);
    if (SSL_CTX_use_certificate_chain_file(made.get(), files_.certificate.c_str()) != 1)
        return tls_error("no certificate in " + files_.certificate);
    if (SSL_CTX_use_PrivateKey_file(made.get(), key.c_str(), SSL_FILETYPE_PEM) != 1)
        return tls_error("no private key in " + key + " that matches " + files_.certificate);
    std::tm end{};
    if (ASN1_TIME_to_tm(X509_get0_notAfter(SSL_CTX_get0_certificate(made.get())), &end) == 1) {
        const auto end_s = static_cast<int64_t>(::timegm(&end));
        tls_certificate_end.set(static_cast<double>(end_s));
        if (end_s * 1'000 <= clock_.now_ms())
            log_warn("http", "the certificate has expired; clients will reject it", {{"file", files_.certificate}});
    }
    return made;
}

/// What changes when a file is written or replaced, also behind a symbolic link.
std::string TlsServer::stamp() const {
    std::string out;
    for (const std::string* path : {&files_.certificate, &files_.key}) {
        struct stat found {};
        if (!path->empty() && ::stat(path->c_str(), &found) == 0)
            out += fmt::format("{}:{}:{}:{}.{} ", found.st_dev, found.st_ino, found.st_size, found.st_mtim.tv_sec,
                               found.st_mtim.tv_nsec);
    }
    return out;
}

Result<std::unique_ptr<TlsServer>> TlsServer::open(Files files, Clock& clock) {
    std::unique_ptr<TlsServer> out(new TlsServer(std::move(files), clock));
    out->stamp_ = out->stamp();
    out->looked_ms_ = clock.monotonic_ms();
    out->context_ = TRY(out->load());
    return out;
}

void TlsServer::look() {
    const int64_t now_ms = clock_.monotonic_ms();
    if (now_ms - looked_ms_ < LOOK_MS) return;
    looked_ms_ = now_ms;
    if (files_.is_self_signed)
        if (const auto renewed = renew_if_expired(files_, clock_); !renewed.ok())
            log_warn("http", "cannot renew the self-signed certificate", {{"error", renewed.error().message}});
    std::string fresh = stamp();
    if (fresh == stamp_) return;
    stamp_ = std::move(fresh);
    auto made = load();
    if (!made.ok())
        return log_warn("http", "the new certificate cannot be used; keeping the previous one",
                        {{"error", made.error().message}});
    context_ = *std::move(made);
    log_info("http", "reloaded the certificate", {{"file", files_.certificate}});
}

std::unique_ptr<net::StreamCodec> TlsServer::accept() {
    look();
    return std::make_unique<TlsSession>(context_, TlsSession::Side::server);
}

}  // namespace belfry::http
