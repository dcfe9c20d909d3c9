#include "app/tls.h"

namespace belfry::app {

Result<http::TlsServer::Files> tls_files(const Shared& shared) {
    const config::ServerConfig& server = shared.config.server;
    if (server.tls_certificate.empty() && !server.tls_key.empty())
        return make_error(Code::invalid, "server.tls_key requires server.tls_certificate");
    if (server.tls_certificate != "self-signed")
        return http::TlsServer::Files{.certificate = server.tls_certificate, .key = server.tls_key};
    return http::self_signed(shared.data.certificates(), shared.clock).context("server.tls_certificate");
}

}  // namespace belfry::app
