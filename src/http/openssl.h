#pragma once

#include "base/result.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include <memory>
#include <string_view>
#include <system_error>

namespace belfry::http {

template <auto Free>
struct Freed {
    template <typename T>
    void operator()(T* p) const {
        Free(p);
    }
};
using Certificate = std::unique_ptr<X509, Freed<X509_free>>;
using PrivateKey = std::unique_ptr<EVP_PKEY, Freed<EVP_PKEY_free>>;
using Bio = std::unique_ptr<BIO, Freed<BIO_free_all>>;

/// The oldest error of the library, which is the cause of the others; the rest is forgotten.
[[nodiscard]] inline Error tls_error(std::string_view what) {
    const unsigned long code = ERR_get_error();
    ERR_clear_error();
    const char* reason = code == 0 ? nullptr : ERR_reason_error_string(code);
    if (ERR_GET_LIB(code) == ERR_LIB_SYS)
        return make_error(Code::invalid, "{}: {}", what, std::generic_category().message(ERR_GET_REASON(code)));
    return make_error(Code::invalid, "{}: {}", what, reason == nullptr ? "no reason given" : reason);
}

}  // namespace belfry::http
