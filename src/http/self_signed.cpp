#include "base/checksummed_file.h"
#include "base/log.h"
#include "http/openssl.h"
#include "http/tls_server.h"

#include <openssl/x509v3.h>

#include <arpa/inet.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <netinet/in.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <set>

namespace belfry::http {
namespace {

constexpr int64_t DAY_S = 86'400;
constexpr int64_t LIFE_S = 820 * DAY_S;  // Apple's systems refuse certificates that live longer than 825 days
constexpr int64_t RENEW_S = 30 * DAY_S;

/// "DNS:localhost,DNS:tower,IP:192.168.1.5,...": all by which others may call this machine.
std::string names_here() {
    std::set<std::string> out = {"DNS:localhost", "IP:127.0.0.1", "IP:::1"};
    char name[256] = "";
    if (::gethostname(name, sizeof name - 1) == 0 && *name != '\0') {
        const std::string host = name;
        const bool plain = std::all_of(host.begin(), host.end(), [](char c) {
            return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '.';
        });
        if (plain) out.insert({"DNS:" + host, "DNS:" + host.substr(0, host.find('.')) + ".local"});
    }
    ifaddrs* list = nullptr;
    if (::getifaddrs(&list) == 0) {
        for (const ifaddrs* one = list; one != nullptr; one = one->ifa_next) {
            if (one->ifa_addr == nullptr) continue;
            const int family = one->ifa_addr->sa_family;
            if (family != AF_INET && family != AF_INET6) continue;
            out.insert("IP:" + net::Address::of(one->ifa_addr).host);
        }
        ::freeifaddrs(list);
    }
    std::string text;
    for (const std::string& one : out)
        text += (text.empty() ? "" : ",") + one;
    return text;
}

Certificate read_certificate(const std::string& path) {
    const Bio file(BIO_new_file(path.c_str(), "r"));
    Certificate out(file ? PEM_read_bio_X509(file.get(), nullptr, nullptr, nullptr) : nullptr);
    ERR_clear_error();
    return out;
}

bool is_good_for_a_while(const std::string& path, int64_t now_s) {
    const Certificate found = read_certificate(path);
    std::tm end{};
    return found && ASN1_TIME_to_tm(X509_get0_notAfter(found.get()), &end) == 1 && ::timegm(&end) > now_s + RENEW_S;
}

Status add_extension(X509* certificate, int id, const std::string& value) {
    X509V3_CTX context;
    X509V3_set_ctx_nodb(&context);
    X509V3_set_ctx(&context, certificate, certificate, nullptr, nullptr, 0);
    const std::unique_ptr<X509_EXTENSION, Freed<X509_EXTENSION_free>> made(
        X509V3_EXT_conf_nid(nullptr, &context, id, value.c_str()));
    if (!made || X509_add_ext(certificate, made.get(), -1) != 1) return tls_error("create a certificate for " + value);
    return {};
}

Result<Certificate> make_certificate(EVP_PKEY* key, int64_t now_s) {
    Certificate out(X509_new());
    unsigned char serial[16];
    FILE* random = std::fopen("/dev/urandom", "rbe");
    const bool read = random != nullptr && std::fread(serial, 1, sizeof serial, random) == sizeof serial;
    if (random != nullptr) std::fclose(random);
    if (!read) return make_error(Code::unavailable, "cannot generate random numbers for a certificate");
    serial[0] &= 0x7f;  // a serial number is positive
    const std::unique_ptr<BIGNUM, Freed<BN_free>> number(BN_bin2bn(serial, sizeof serial, nullptr));
    BN_to_ASN1_INTEGER(number.get(), X509_get_serialNumber(out.get()));
    X509_set_version(out.get(), X509_VERSION_3);
    ASN1_TIME_set(X509_getm_notBefore(out.get()), now_s - DAY_S);  // clocks of others may be behind
    ASN1_TIME_set(X509_getm_notAfter(out.get()), now_s - DAY_S + LIFE_S);
    X509_set_pubkey(out.get(), key);
    X509_NAME* name = X509_get_subject_name(out.get());
    const auto* title = reinterpret_cast<const unsigned char*>("Belfry on this machine");
    X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC, title, -1, -1, 0);
    X509_set_issuer_name(out.get(), name);
    TRY(add_extension(out.get(), NID_basic_constraints, "critical,CA:FALSE"));
    TRY(add_extension(out.get(), NID_key_usage, "critical,digitalSignature"));
    TRY(add_extension(out.get(), NID_ext_key_usage, "serverAuth"));
    TRY(add_extension(out.get(), NID_subject_alt_name, names_here()));
    if (X509_sign(out.get(), key, EVP_sha256()) == 0) return tls_error("sign the certificate");
    return out;
}

/// False if the file is unreadable or its checksum is wrong.
bool is_intact(const std::string& path) {
    constexpr uint64_t PEM_BYTES_MAX = 1 << 20;
    const auto pem = read_checksummed_file(real_file_system(), path, PEM_BYTES_MAX, TextFormat::text);
    if (!pem.ok() && pem.error().code == Code::damaged)
        log_warn("http", "replacing the corrupt self-signed certificate", {{"file", path}});
    return pem.ok();
}

/// Whole or not at all, and never readable by others than `mode` says. PEM readers ignore the checksum line.
template <typename Write>
Status write_file(const std::string& path, mode_t mode, Write write) {
    const Bio memory(BIO_new(BIO_s_mem()));
    if (!memory || write(memory.get()) != 1) return tls_error("encode " + path);
    BUF_MEM* pem = nullptr;
    BIO_ctrl(memory.get(), BIO_C_GET_BUF_MEM_PTR, 0, static_cast<void*>(&pem));
    const std::string text = add_checksum({pem->data, pem->length}, TextFormat::text);
    const std::string fresh = path + ".new";
    ::unlink(fresh.c_str());
    const int fd = ::open(fresh.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    if (fd < 0) return errno_error("create " + fresh, errno);
    std::FILE* file = ::fdopen(fd, "wb");
    const bool written = std::fwrite(text.data(), 1, text.size(), file) == text.size();
    if (std::fclose(file) != 0 || !written) return make_error(Code::unavailable, "write {}: incomplete write", fresh);
    if (::rename(fresh.c_str(), path.c_str()) != 0) return errno_error("rename " + fresh, errno);
    return {};
}

}  // namespace

Result<TlsServer::Files> self_signed(const std::string& directory, Clock& clock) {
    const TlsServer::Files files{
        .certificate = directory + "/certificate.pem", .key = directory + "/key.pem", .is_self_signed = true};
    static std::mutex renewal;  // the HTTP and syslog ports share the files
    const std::lock_guard lock(renewal);
    const int64_t now_s = clock.now_ms() / 1'000;
    const bool has_key = is_intact(files.key);
    if (has_key && is_intact(files.certificate) && is_good_for_a_while(files.certificate, now_s)) return files;
    if (::mkdir(directory.c_str(), 0700) != 0 && errno != EEXIST) return errno_error("create " + directory, errno);
    // Agents pin the key, so a renewal keeps it.
    const Bio stored(has_key ? BIO_new_file(files.key.c_str(), "r") : nullptr);
    PrivateKey key(stored ? PEM_read_bio_PrivateKey(stored.get(), nullptr, nullptr, nullptr) : nullptr);
    if (!key) key.reset(EVP_EC_gen("P-256"));
    if (!key) return tls_error("generate a key");
    const Certificate certificate = TRY(make_certificate(key.get(), now_s));
    TRY(write_file(files.key, 0600, [&](BIO* out) {
        return PEM_write_bio_PrivateKey(out, key.get(), nullptr, nullptr, 0, nullptr, nullptr);
    }));
    TRY(write_file(files.certificate, 0644, [&](BIO* out) { return PEM_write_bio_X509(out, certificate.get()); }));
    return files;
}

Status renew_if_expired(const TlsServer::Files& files, Clock& clock) {
    if (is_good_for_a_while(files.certificate, clock.now_ms() / 1'000 - RENEW_S)) return {};
    if (!read_certificate(files.certificate)) return {};  // the loaded one stays in use
    TRY(self_signed(parent_dir(files.certificate), clock));
    return {};
}

Result<std::string> fingerprint(const std::string& certificate_file) {
    const Certificate certificate = read_certificate(certificate_file);
    unsigned char bytes[EVP_MAX_MD_SIZE];
    unsigned int count = 0;
    if (!certificate || X509_digest(certificate.get(), EVP_sha256(), bytes, &count) != 1)
        return make_error(Code::invalid, "no certificate in {}", certificate_file);
    std::string out;
    for (unsigned int i = 0; i < count; i++)
        out += fmt::format("{}{:02X}", i == 0 ? "" : ":", bytes[i]);
    return out;
}

}  // namespace belfry::http
