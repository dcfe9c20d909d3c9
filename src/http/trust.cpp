#include "http/trust.h"

#include "base/ascii.h"
#include "base/clock.h"
#include "base/hex.h"
#include "http/openssl.h"

#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <mutex>

namespace belfry::http {
namespace {

constexpr int64_t REREAD_MS = 60'000;

constexpr const char* KNOWN_FILES[] = {
    "/etc/ssl/certs/ca-certificates.crt",                 // Debian, Ubuntu, Arch, Gentoo, Alpine
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // Fedora, RHEL and its kin
    "/etc/pki/tls/certs/ca-bundle.crt",                   // older ones of them
    "/etc/ssl/ca-bundle.pem",                             // SUSE
    "/var/lib/ca-certificates/ca-bundle.pem",             // SUSE
    "/etc/pki/tls/cacert.pem",                            // OpenELEC
    "/etc/ssl/cert.pem",                                  // Alpine without the package
};
constexpr const char* KNOWN_DIRECTORIES[] = {"/etc/ssl/certs", "/etc/pki/tls/certs"};

constexpr std::string_view PIN_PREFIX = "sha256:";

struct Loaded {
    std::shared_ptr<X509_STORE> store;
    int64_t made_ms = 0;
};

struct Shared {
    std::mutex mutex;  // guards what follows
    std::string ca_file;
    Loaded own;
    Loaded with_system;
    std::string pinned_authority;
    std::vector<std::string> pins;
};

Shared& shared() {
    static Shared* const instance = new Shared;  // never destroyed: connections may begin while the process ends
    return *instance;
}

bool is_readable(const std::string& path) {
    return ::access(path.c_str(), R_OK) == 0;
}

}  // namespace

TrustPlaces machine_places() {
    TrustPlaces out;
    if (const char* file = std::getenv("SSL_CERT_FILE"); file != nullptr && is_readable(file)) out.files = {file};
    if (const char* list = std::getenv("SSL_CERT_DIR"); list != nullptr) {
        std::string_view rest = list;
        while (!rest.empty()) {
            const size_t end = std::min(rest.find(':'), rest.size());
            if (std::string one(rest.substr(0, end)); is_readable(one)) out.directories.push_back(std::move(one));
            rest.remove_prefix(std::min(end + 1, rest.size()));
        }
    }
    if (!out.files.empty() || !out.directories.empty()) return out;
    return {.files = {std::begin(KNOWN_FILES), std::end(KNOWN_FILES)},
            .directories = {std::begin(KNOWN_DIRECTORIES), std::end(KNOWN_DIRECTORIES)}};
}

Result<std::shared_ptr<x509_store_st>> load_trust(const TrustPlaces& places) {
    std::shared_ptr<X509_STORE> store(X509_STORE_new(), X509_STORE_free);
    bool any = false;
    for (const std::string& file : places.files) {
        if (!is_readable(file)) continue;
        if (X509_STORE_load_file(store.get(), file.c_str()) != 1) return tls_error("no CA certificate in " + file);
        any = true;
        break;
    }
    for (const std::string& directory : places.directories)
        any = (is_readable(directory) && X509_STORE_load_path(store.get(), directory.c_str()) == 1) || any;
    ERR_clear_error();
    if (any) return store;
    return make_error(Code::not_found,
                      "no system CA certificates found: install the ca-certificates package, or specify a file "
                      "(server.ca_file, --ca-file, SSL_CERT_FILE)");
}

void set_ca_file(std::string path) {
    Shared& all = shared();
    const std::lock_guard lock(all.mutex);
    all.ca_file = std::move(path);
    all.own = all.with_system = {};
}

Status trust_machine(ssl_ctx_st* context, bool adds_system_cas) {
    Shared& all = shared();
    const std::lock_guard lock(all.mutex);
    const int64_t now_ms = system_clock().monotonic_ms();
    const bool combines = adds_system_cas && !all.ca_file.empty();
    Loaded& loaded = combines ? all.with_system : all.own;
    if (!loaded.store || now_ms - loaded.made_ms >= REREAD_MS) {
        if (!all.ca_file.empty() && !is_readable(all.ca_file))
            return errno_error("open the CA file " + all.ca_file, errno);
        const auto system = combines ? load_trust(machine_places()) : Error(Code::not_found, "");
        if (system.ok() && X509_STORE_load_file(system->get(), all.ca_file.c_str()) == 1)
            loaded.store = *system;
        else
            loaded.store = TRY(load_trust(all.ca_file.empty() ? machine_places() : TrustPlaces{{all.ca_file}, {}}));
        loaded.made_ms = now_ms;
    }
    SSL_CTX_set1_cert_store(context, loaded.store.get());
    return {};
}

std::string public_key_pin(x509_st* certificate) {
    const int size = certificate == nullptr ? 0 : i2d_X509_PUBKEY(X509_get_X509_PUBKEY(certificate), nullptr);
    if (size <= 0) return {};
    std::vector<unsigned char> encoded(static_cast<size_t>(size));
    unsigned char* end = encoded.data();
    i2d_X509_PUBKEY(X509_get_X509_PUBKEY(certificate), &end);
    std::array<unsigned char, SHA256_DIGEST_LENGTH> hash{};
    if (EVP_Digest(encoded.data(), encoded.size(), hash.data(), nullptr, EVP_sha256(), nullptr) != 1) return {};
    return std::string(PIN_PREFIX) + hex_encode(hash);
}

std::string public_key_pin_in(const std::string& certificate_file) {
    const Bio file(BIO_new_file(certificate_file.c_str(), "r"));
    const Certificate certificate(file ? PEM_read_bio_X509(file.get(), nullptr, nullptr, nullptr) : nullptr);
    ERR_clear_error();
    return public_key_pin(certificate.get());
}

Status set_pins(std::string authority, const std::vector<std::string>& pins) {
    std::vector<std::string> checked;
    for (const std::string& given : pins) {
        const std::string& pin = checked.emplace_back(lower(given));
        if (!pin.starts_with(PIN_PREFIX) || pin.size() != PIN_PREFIX.size() + size_t{2} * SHA256_DIGEST_LENGTH ||
            pin.find_first_not_of("0123456789abcdef", PIN_PREFIX.size()) != std::string::npos)
            return make_error(Code::invalid, "a pin is sha256: followed by 64 hexadecimal digits, not '{:.100}'",
                              given);
    }
    Shared& all = shared();
    const std::lock_guard lock(all.mutex);
    all.pinned_authority = std::move(authority);
    all.pins = std::move(checked);
    return {};
}

std::vector<std::string> pins_of(std::string_view authority) {
    Shared& all = shared();
    const std::lock_guard lock(all.mutex);
    return authority == all.pinned_authority ? all.pins : std::vector<std::string>();
}

}  // namespace belfry::http
