#pragma once

#include "base/result.h"

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

struct ssl_ctx_st;
struct x509_st;
struct x509_store_st;

namespace belfry::http {

/// Where certificates of CAs are looked for, the first readable file and all directories that are there.
struct TrustPlaces {
    std::vector<std::string> files;
    std::vector<std::string> directories;  // with a file for each CA, named by its hash
};

/// Of this machine: SSL_CERT_FILE and SSL_CERT_DIR when they name something, else where the distributions keep them. The
/// library's own default is the place of the system on which the program was built.
[[nodiscard]] TrustPlaces machine_places();
/// `not_found` when no place holds a CA.
[[nodiscard]] Result<std::shared_ptr<x509_store_st>> load_trust(const TrustPlaces& places);

/// Whom every outgoing connection trusts that names no CAs of its own (server.ca_file, --ca-file); "" is the machine's.
/// Once, before the first of them: it is the one setting of the process that every caller of others would have to carry.
void set_ca_file(std::string path);
/// Lets `context` trust them. All contexts share what was read; it is read again when it is older than a minute.
[[nodiscard]] Status trust_machine(ssl_ctx_st* context, bool adds_system_cas = false);

/// "sha256:" and the hexadecimal hash of the certificate's SubjectPublicKeyInfo. Empty if it has no key.
[[nodiscard]] std::string public_key_pin(x509_st* certificate);
/// The same for the first certificate in a PEM file.
[[nodiscard]] std::string public_key_pin_in(const std::string& certificate_file);
/// Trusts these public keys at one server (`Url::authority`), whatever its certificate says. Other servers are not affected.
[[nodiscard]] Status set_pins(std::string authority, const std::vector<std::string>& pins);
[[nodiscard]] std::vector<std::string> pins_of(std::string_view authority);

}  // namespace belfry::http
