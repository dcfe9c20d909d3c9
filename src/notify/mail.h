#pragma once

#include "http/fetch.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::notify {

struct MailServer {
    std::string host;
    int port = 25;
    std::string security;  // starttls, tls, none
    std::string user;      // "" asks without
    std::string password;
    std::string token;  // an access token, goes before the password
    std::string ca_file;
    std::string hello;                    // of EHLO; "" takes the machine's name or address
    int64_t connect_timeout_ms = 30'000;  // of the resolver and of all addresses together
    int64_t timeout_ms = 300'000;         // of each answer (RFC 5321, 4.5.3.2)
    int64_t data_timeout_ms = 600'000;    // of the answer to the whole mail
    int64_t test_timeout_ms = INT64_MAX;  // of all together, when somebody waits for them
    http::TlsOptions tls = {};            // its CA overrides `ca_file`
};

struct Mail {
    std::string from;
    std::vector<std::string> to;
    std::string subject;
    std::string text;
    std::string html;  // "" sends the text alone
    std::string id;    // unique; of header Message-ID
    int64_t at_ms = 0;
};

/// A recipient that the server did not take.
struct Refusal {
    std::string to;      // as it stands in Mail::to
    int code = 0;        // 4xx may pass, 5xx will not
    std::string answer;  // for people
};

/// `Jane Doe <jane@example.org>`, `"Doe, Jane" <jane@example.org>` or the address alone.
struct Mailbox {
    std::string name;
    std::string address;
};
[[nodiscard]] Mailbox parse_mailbox(std::string_view text);

/// The mail as SMTP carries it between DATA and the dot: headers as MIME wants them (RFC 2047), the text in UTF-8 and
/// quoted-printable (RFC 2045), lines end in CRLF, no line begins with a dot.
[[nodiscard]] std::string render_mail(const Mail& mail);
/// "a@b, c@d" -> its parts without blanks; commas between quotes belong to a name.
[[nodiscard]] std::vector<std::string> split_addresses(std::string_view text);

}  // namespace belfry::notify
