#include "capture/protocol/dns_message.h"

#include "base/json.h"
#include "capture/endpoint.h"
#include "capture/protocol/field_reader.h"

#include <sys/socket.h>

namespace belfry::capture {
namespace {

constexpr size_t NAME_BYTES_MAX = 255;
constexpr int NAME_POINTERS_MAX = 32;
/// Further answers are left out. The header still has their number.
constexpr size_t ANSWERS_JSON_BYTES_MAX = 4096;

struct RecordType {
    uint16_t code;
    std::string_view name;
    std::string_view member = {};  // of the JSON, for the address or name in the record's data
    size_t name_offset = 0;
};
constexpr RecordType RECORD_TYPES[] = {{1, "A", "addr"},
                                       {2, "NS", "target"},
                                       {5, "CNAME", "cname"},
                                       {6, "SOA", "target"},
                                       {12, "PTR", "target"},
                                       {15, "MX", "target", 2},
                                       {16, "TXT"},
                                       {28, "AAAA", "addr"},
                                       {33, "SRV", "target", 6},
                                       {35, "NAPTR"},
                                       {43, "DS"},
                                       {46, "RRSIG"},
                                       {48, "DNSKEY"},
                                       {64, "SVCB"},
                                       {65, "HTTPS"},
                                       {251, "IXFR"},
                                       {252, "AXFR"},
                                       {255, "ANY"},
                                       {257, "CAA"}};

RecordType record_type(uint16_t code) {
    for (const RecordType& type : RECORD_TYPES)
        if (type.code == code) return type;
    return {code, "OTHER"};
}

/// Reads a name at the reader's position, which may be compressed (RFC 1035, 4.1.4). An invalid name fails the reader.
std::string read_name(FieldReader& reader, std::string_view message) {
    std::string name;
    FieldReader pointed({});
    FieldReader* labels = &reader;
    for (int pointers = 0; labels->ok() && pointers <= NAME_POINTERS_MAX && name.size() <= NAME_BYTES_MAX;) {
        const uint8_t size = labels->u8();
        if (size == 0 && labels->ok()) return name.empty() ? "." : name;
        if (size >= 0xc0) {
            const size_t offset = (size & 0x3fU) << 8 | labels->u8();
            pointed = FieldReader(message.substr(std::min(offset, message.size())));
            labels = &pointed;
            ++pointers;
        } else if (size < 0x40) {
            if (!name.empty()) name += '.';
            name += labels->bytes(size);
        } else {
            break;
        }
    }
    reader.fail();
    return {};
}

std::optional<Endpoint> address_in(const RecordType& type, std::string_view record) {
    const bool is_ipv4 = type.name == "A";
    if (type.member != "addr" || record.size() != (is_ipv4 ? 4U : 16U)) return std::nullopt;
    Endpoint endpoint{.family = static_cast<uint16_t>(is_ipv4 ? AF_INET : AF_INET6)};
    std::copy(record.begin(), record.end(), endpoint.address.begin());
    return endpoint;
}

}  // namespace

DnsHeader DnsHeader::parse(std::string_view message) {
    FieldReader reader(message);
    const auto next = [&] { return static_cast<uint16_t>(reader.be(2)); };
    return {next(), next(), next(), next(), next(), next()};
}

std::string DnsHeader::json() const {
    return fmt::format(R"({{"txid":{},"qr":{},"opcode":{},"aa":{},"tc":{},"rd":{},"ra":{},"ad":{},"cd":{},"rcode":{},)"
                       R"("num_queries":{},"num_answers":{},"num_auth":{},"num_addl":{}}})",
                       id, flags >> 15, opcode(), flags >> 10 & 1, flags >> 9 & 1, flags >> 8 & 1, flags >> 7 & 1,
                       flags >> 5 & 1, flags >> 4 & 1, rcode(), questions, answers, authorities, additionals);
}

std::optional<DnsQuestion> DnsQuestion::parse(std::string_view message) {
    FieldReader reader(message);
    reader.bytes(DnsHeader::BYTES);
    DnsQuestion out{.name = read_name(reader, message),
                    .type = static_cast<uint16_t>(reader.be(2)),
                    .record_class = static_cast<uint16_t>(reader.be(2)),
                    .end = message.size() - reader.rest().size()};
    if (!reader.ok()) return std::nullopt;
    return out;
}

std::string DnsQuestion::json() const {
    JsonWriter out;
    out.begin_object().key("queries").begin_array();
    out.begin_object().field("name", name).field("type", dns_type_name(type)).end_object();
    return out.end_array().end_object().take();
}

uint8_t dns_extended_rcode(std::string_view message, const DnsHeader& header, size_t records_at) {
    constexpr uint16_t TYPE_OPT = 41;
    if (header.answers > 0 || header.additionals == 0) return 0;  // an error has no answers
    FieldReader reader(message);
    reader.bytes(records_at);
    for (int left = header.authorities + header.additionals; left > 0 && reader.ok(); --left) {
        read_name(reader, message);
        const bool is_opt = reader.be(2) == TYPE_OPT;
        reader.bytes(2);  // class
        const uint64_t ttl = reader.be(4);
        if (is_opt && reader.ok()) return static_cast<uint8_t>(ttl >> 24);
        reader.bytes(reader.be(2));
    }
    return 0;
}

std::string_view dns_type_name(uint16_t type) {
    return record_type(type).name;
}

std::string dns_answers_json(std::string_view message, const DnsQuestion& question, ExchangeSink& sink) {
    JsonWriter out;
    out.begin_object().key("answers").begin_array();
    FieldReader reader(message);
    reader.bytes(question.end);
    for (int left = DnsHeader::parse(message).answers; left > 0 && out.text().size() < ANSWERS_JSON_BYTES_MAX; --left) {
        const std::string name = read_name(reader, message);
        const RecordType type = record_type(static_cast<uint16_t>(reader.be(2)));
        reader.bytes(6);  // class and TTL
        FieldReader record(reader.bytes(reader.be(2)));
        if (!reader.ok()) break;
        out.begin_object().field("name", name).field("type", type.name);
        if (const std::optional<Endpoint> address = address_in(type, record.rest())) {
            out.field(type.member, address_text(*address));
            sink.resolved(*address, question.name);
        } else if (!type.member.empty() && type.member != "addr") {
            FieldReader numbers(record.bytes(type.name_offset));
            if (type.name == "SRV")
                for (const char* member : {"priority", "weight", "port"})
                    out.field(member, numbers.be(2));
            out.field(type.member, read_name(record, message));
        }
        out.end_object();
    }
    return out.end_array().end_object().take();
}

}  // namespace belfry::capture
