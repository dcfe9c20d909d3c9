#pragma once

#include "capture/protocol/parser.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace belfry::capture {

/// RFC 1035, 4.1.1.
struct DnsHeader {
    static constexpr size_t BYTES = 12;

    uint16_t id = 0;
    uint16_t flags = 0;
    uint16_t questions = 0;
    uint16_t answers = 0;
    uint16_t authorities = 0;
    uint16_t additionals = 0;
    uint8_t extended_rcode = 0;  // the upper bits, from `dns_extended_rcode`

    /// Missing bytes are taken as zeros.
    [[nodiscard]] static DnsHeader parse(std::string_view message);
    [[nodiscard]] bool is_response() const { return (flags & 0x8000) != 0; }
    [[nodiscard]] int opcode() const { return flags >> 11 & 15; }
    [[nodiscard]] int rcode() const { return extended_rcode << 4 | (flags & 15); }
    [[nodiscard]] std::string json() const;
};

struct DnsQuestion {
    std::string name;
    uint16_t type = 0;
    uint16_t record_class = 0;
    size_t end = 0;  // in the message

    /// The first question. Nothing if it is malformed or truncated.
    [[nodiscard]] static std::optional<DnsQuestion> parse(std::string_view message);
    [[nodiscard]] std::string json() const;
};

/// From the OPT record (RFC 6891, 6.1.3), or 0. `records_at` is the end of the question section.
[[nodiscard]] uint8_t dns_extended_rcode(std::string_view message, const DnsHeader& header, size_t records_at);

/// The mnemonic of a record type, or "OTHER".
[[nodiscard]] std::string_view dns_type_name(uint16_t type);

/// The answer section as JSON, as far as it was captured. Reports each address to `sink`, with the question's name.
[[nodiscard]] std::string dns_answers_json(std::string_view message, const DnsQuestion& question, ExchangeSink& sink);

}  // namespace belfry::capture
