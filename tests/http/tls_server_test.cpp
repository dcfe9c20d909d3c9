#include "http/tls_server.h"

#include "http/trust.h"

#include "base/corruption.h"
#include "base/file.h"
#include "http/client.h"
#include "http/openssl.h"
#include "http/refusal.h"
#include "support/http_fixture.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <thread>

using namespace belfry;
using namespace belfry::tests;

namespace {

struct TlsFixture : HttpFixture {
    TempDir dir;
    ManualClock clock{system_clock().now_ms()};
    http::TlsServer::Files files = std::move(http::self_signed(dir.file("tls"), clock)).value();
    std::unique_ptr<http::TlsServer> certificate = std::move(http::TlsServer::open(files, clock)).value();

    TlsFixture() {
        tls = certificate.get();
        router.add("GET", "/big", http::Access::open, [](const http::Request&) {
            http::Response out = http::json_response(std::string(3'000'000, 'x'));
            out.body += "end";
            return out;
        });
        router.add("POST", "/echo", http::Access::ingest, [](const http::Request& r) {
            return http::json_response(
                fmt::format("{} {}", r.header("x-forwarded-proto") == "https" ? "encrypted" : "plain", r.body.size()));
        });
        start();
    }
    ~TlsFixture() { stop(); }
    Result<http::ClientResponse> ask(const std::string& method,
                                     const std::string& path,
                                     const std::string& body = "",
                                     http::TlsOptions options = {}) const {
        if (options.ca_file.empty()) options.ca_file = files.certificate;
        return http::send({.base_url = fmt::format("https://127.0.0.1:{}", port()), .tls = options},
                          {.method = method, .path = path, .content_type = "text/plain", .body = body});
    }
};

/// A client that shows what was agreed on.
struct Handshake {
    std::string version, protocol;
    std::string print;  // of the certificate that was shown
    Handshake(uint16_t port, std::string_view offered, int version_max = TLS1_3_VERSION) {
        const std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
        SSL_CTX_set_security_level(context.get(), 0);
        SSL_CTX_set_min_proto_version(context.get(), TLS1_VERSION);
        SSL_CTX_set_max_proto_version(context.get(), version_max);
        RawClient client(port);
        const std::unique_ptr<SSL, http::Freed<SSL_free>> ssl(SSL_new(context.get()));
        SSL_set_alpn_protos(ssl.get(), reinterpret_cast<const unsigned char*>(offered.data()),
                            static_cast<unsigned>(offered.size()));
        SSL_set_fd(ssl.get(), client.fd());
        if (SSL_connect(ssl.get()) != 1) return;
        version = SSL_get_version(ssl.get());
        const unsigned char* chosen = nullptr;
        unsigned int bytes = 0;
        SSL_get0_alpn_selected(ssl.get(), &chosen, &bytes);
        protocol.assign(reinterpret_cast<const char*>(chosen), bytes);
        const http::Certificate shown(SSL_get1_peer_certificate(ssl.get()));
        std::array<unsigned char, 32> digest{};
        X509_digest(shown.get(), EVP_sha256(), digest.data(), nullptr);
        print.assign(digest.begin(), digest.end());
    }
};

}  // namespace

TEST_CASE("a port speaks TLS to who begins with it, and goes on without for programs of this machine") {
    const TlsFixture f;
    const auto answer = f.ask("POST", "/echo", std::string(1'000'000, 'a'));
    REQUIRE(answer.ok());
    CHECK(answer->body == "encrypted 1000000");
    CHECK(f.post("/echo", "abc").body == "plain 3");
    const auto big = f.ask("GET", "/big");
    REQUIRE(big.ok());
    CHECK(big->body.size() == 3'000'003);
    CHECK(big->body.ends_with("xend"));
}

TEST_CASE("TLS 1.2 and 1.3 are spoken, HTTP/2 for who offers it, nothing older") {
    const TlsFixture f;
    CHECK(Handshake(f.port(), "\x02h2\x08http/1.1").protocol == "h2");
    CHECK(Handshake(f.port(), "\x02h2").version == "TLSv1.3");
    CHECK(Handshake(f.port(), "\x08http/1.1").protocol == "http/1.1");
    CHECK(Handshake(f.port(), "\x07unknown").protocol.empty());
    CHECK(Handshake(f.port(), "\x02h2", TLS1_2_VERSION).version == "TLSv1.2");
    CHECK(Handshake(f.port(), "\x02h2", TLS1_1_VERSION).version.empty());
}

TEST_CASE("who does not know the certificate does not trust it") {
    const TlsFixture f;
    const TempDir other;
    ManualClock clock(system_clock().now_ms());
    const auto stranger = http::self_signed(other.file("tls"), clock);
    const auto answer = f.ask("GET", "/big", "", {.ca_file = stranger->certificate});
    REQUIRE_FALSE(answer.ok());
    CHECK(answer.error().message.find("certificate") != std::string::npos);
}

TEST_CASE("a certificate is read again when its file changes, and a broken one changes nothing") {
    TlsFixture f;
    const std::string first = Handshake(f.port(), "\x02h2").print;
    REQUIRE_FALSE(first.empty());
    std::ofstream(f.files.certificate) << "no certificate";
    f.clock.advance_ms(http::TlsServer::LOOK_MS);
    CHECK(Handshake(f.port(), "\x02h2").print == first);
    std::filesystem::remove_all(f.dir.file("tls"));
    REQUIRE(http::self_signed(f.dir.file("tls"), f.clock).ok());
    CHECK(Handshake(f.port(), "\x02h2").print == first);  // not looked at yet
    f.clock.advance_ms(http::TlsServer::LOOK_MS);
    const std::string second = Handshake(f.port(), "\x02h2").print;
    CHECK_FALSE(second.empty());
    CHECK(second != first);
}

TEST_CASE("a corrupt self-signed certificate or key is replaced") {
    const TempDir dir;
    ManualClock clock(system_clock().now_ms());
    const auto files = http::self_signed(dir.file("tls"), clock).value();
    for (const std::string& path : {files.certificate, files.key}) {
        const std::string before = http::fingerprint(files.certificate).value();
        std::string pem = read_file(real_file_system(), path, 1 << 20).value();
        char& letter = pem[pem.rfind("\n-----END") - 6];
        letter = letter == 'A' ? 'B' : 'A';
        REQUIRE(write_file_atomically(real_file_system(), path, pem).ok());
        REQUIRE(http::self_signed(dir.file("tls"), clock).ok());
        CHECK(http::fingerprint(files.certificate).value() != before);
    }
    forget_corruption_below(dir.path());
}

TEST_CASE("a certificate that is made here is kept until it ends, and its key is for its owner") {
    const TempDir dir;
    ManualClock clock(system_clock().now_ms());
    const auto files = http::self_signed(dir.file("tls"), clock);
    REQUIRE(files.ok());
    struct stat key {};
    REQUIRE(::stat(files->key.c_str(), &key) == 0);
    CHECK((key.st_mode & 0777) == 0600);
    const auto print = http::fingerprint(files->certificate);
    REQUIRE(print.ok());
    CHECK(print->size() == 95);
    clock.advance_ms(700 * 86'400'000LL);
    REQUIRE(http::self_signed(dir.file("tls"), clock).ok());
    CHECK(*http::fingerprint(files->certificate) == *print);
    const std::string pin = http::public_key_pin_in(files->certificate);
    CHECK(pin.size() == 71);
    clock.advance_ms(100 * 86'400'000LL);
    REQUIRE(http::self_signed(dir.file("tls"), clock).ok());
    CHECK(*http::fingerprint(files->certificate) != *print);
    CHECK(http::public_key_pin_in(files->certificate) == pin);
}

TEST_CASE("a wrong pair of files is refused with the name of the file") {
    const TempDir dir;
    ManualClock clock(system_clock().now_ms());
    const auto one = http::self_signed(dir.file("one"), clock);
    const auto two = http::self_signed(dir.file("two"), clock);
    const auto error = [&](const http::TlsServer::Files& files) {
        return http::TlsServer::open(files, clock).error().message;
    };
    CHECK(error({.certificate = one->certificate, .key = two->key}).find(two->key) != std::string::npos);
    CHECK(error({.certificate = one->certificate, .key = ""}).find("private key") != std::string::npos);
    CHECK(error({.certificate = dir.file("none"), .key = ""}).find(dir.file("none")) != std::string::npos);
}

TEST_CASE("a TLS answer without a length may end without a goodbye, one with a length may not be short") {
    const TempDir dir;
    ManualClock clock(system_clock().now_ms());
    const auto files = http::self_signed(dir.file("tls"), clock);
    const std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_server_method()), SSL_CTX_free);
    REQUIRE(SSL_CTX_use_certificate_chain_file(context.get(), files->certificate.c_str()) == 1);
    REQUIRE(SSL_CTX_use_PrivateKey_file(context.get(), files->key.c_str(), SSL_FILETYPE_PEM) == 1);
    const auto ask = [&](const std::string& answer) {
        const int listener = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
        sockaddr_in address{};
        address.sin_family = AF_INET;
        address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        socklen_t bytes = sizeof address;
        REQUIRE(::bind(listener, reinterpret_cast<sockaddr*>(&address), bytes) == 0);
        REQUIRE(::listen(listener, 1) == 0);
        REQUIRE(::getsockname(listener, reinterpret_cast<sockaddr*>(&address), &bytes) == 0);
        std::thread server([&] {
            const int fd = ::accept(listener, nullptr, nullptr);
            const std::unique_ptr<SSL, http::Freed<SSL_free>> ssl(SSL_new(context.get()));
            SSL_set_fd(ssl.get(), fd);
            char request[4096];
            if (SSL_accept(ssl.get()) == 1 && SSL_read(ssl.get(), request, sizeof request) > 0)
                SSL_write(ssl.get(), answer.data(), static_cast<int>(answer.size()));
            ::close(fd);  // without close_notify
        });
        const auto got = http::send({.base_url = fmt::format("https://127.0.0.1:{}", ntohs(address.sin_port)),
                                     .tls = {.ca_file = files->certificate}},
                                    {.path = "/metrics"});
        server.join();
        ::close(listener);
        return got.ok() ? got->body : "error";
    };
    CHECK(ask("HTTP/1.1 200 OK\r\n\r\nup 1\n") == "up 1\n");
    CHECK(ask("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nup 1\n") == "error");
}

TEST_CASE("without TLS other machines are sent to it") {
    CHECK(http::redirect_bytes("https://tower:2353/x").head.find("Location: https://tower:2353/x\r\n") !=
          std::string::npos);
    const std::string goodbye = http::http2_refusal_bytes("use TLS").head;
    CHECK(goodbye.size() == 9 + 9 + 8 + 7);
    CHECK(goodbye[9 + 2] == 8 + 7);       // the length of GOAWAY
    CHECK(goodbye[9 + 3] == 7);           // its type
    CHECK(goodbye[9 + 9 + 7] == '\x0c');  // INADEQUATE_SECURITY
    CHECK(goodbye.ends_with("use TLS"));
}
