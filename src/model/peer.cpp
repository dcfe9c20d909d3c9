#include "model/peer.h"

#include "model/peer_attributes.h"

#include <array>
#include <bit>

namespace belfry::model {
namespace {

constexpr size_t FIRST_QUEUE = 2;
constexpr size_t FIRST_ADDRESS = 4;
constexpr size_t MESSAGING_SYSTEM = 10;
constexpr size_t FIRST_DATABASE = 11;  // from there on they say that it is one
constexpr size_t FIRST_DATABASE_SYSTEM = 13;

/// The names of each length, a bit each: spans have some twenty attributes, and hardly one of them names anybody.
constexpr size_t LENGTH_MAX = 31;
constexpr auto BY_LENGTH = [] {
    std::array<uint32_t, LENGTH_MAX + 1> out{};
    for (size_t i = 0; i < std::size(PEER_ATTRIBUTES); ++i)
        out[PEER_ATTRIBUTES[i].size()] |= 1U << i;
    return out;
}();

/// Where the key stands in PEER_ATTRIBUTES; its end for others.
size_t place_of(std::string_view key) {
    uint32_t places = key.size() <= LENGTH_MAX ? BY_LENGTH[key.size()] : 0;
    for (; places != 0; places &= places - 1) {
        const auto place = static_cast<size_t>(std::countr_zero(places));
        if (PEER_ATTRIBUTES[place] == key) return place;
    }
    return std::size(PEER_ATTRIBUTES);
}

/// The values of PEER_ATTRIBUTES's attributes; "" for those that the span lacks.
using Names = std::array<std::string_view, std::size(PEER_ATTRIBUTES)>;

Names names_of(const SpanBatch& batch, const Span& span) {
    Names out;
    for (const Attribute& attribute : batch.attributes_of(span.attributes)) {
        if (attribute.value.kind != ValueKind::text) continue;
        if (const size_t place = place_of(attribute.key); place < out.size()) out[place] = attribute.value.text;
    }
    return out;
}

std::string_view first_of(const Names& names, size_t from, size_t to = std::size(PEER_ATTRIBUTES)) {
    for (; from < to; ++from)
        if (!names[from].empty()) return names[from];
    return {};
}

bool is_loopback(std::string_view address) {
    return address == "localhost" || address == "::1" || address == "[::1]" || address.starts_with("127.");
}

/// "" for a relative URL.
std::string_view host_of(std::string_view url) {
    const size_t scheme = url.find_first_of(":/?#");
    if (scheme == url.npos || !url.substr(scheme).starts_with("://")) return {};
    url.remove_prefix(scheme + 3);
    url = url.substr(0, url.find_first_of("/?#"));
    if (const size_t at = url.rfind('@'); at != url.npos) url.remove_prefix(at + 1);
    return url.starts_with('[') ? url.substr(1, url.find(']') - 1) : url.substr(0, url.find(':'));
}

/// Some HTTP instrumentation, such as that of Python's `requests`, reports only the URL.
Peer peer_of_url(const SpanBatch& batch, const Span& span) {
    for (const Attribute& attribute : batch.attributes_of(span.attributes)) {
        if (attribute.value.kind != ValueKind::text) continue;
        if (attribute.key != "url.full" && attribute.key != "http.url") continue;
        if (const std::string_view host = host_of(attribute.value.text); !host.empty())
            return {Peer::Kind::service, host};
    }
    return {};
}

}  // namespace

Peer peer_of_call(const SpanBatch& batch, const Span& span) {
    const Names names = names_of(batch, span);
    const std::string_view name = first_of(names, 0);
    if (name.empty()) return peer_of_url(batch, span);
    if (first_of(names, FIRST_DATABASE).empty()) return {Peer::Kind::service, name};
    const std::string_view system = first_of(names, FIRST_DATABASE_SYSTEM);  // a host may run several
    return {Peer::Kind::database, is_loopback(name) && !system.empty() ? system : name, system};
}

Peer peer_of_answer(const SpanBatch& batch, const Span& span) {
    const Names names = names_of(batch, span);
    const bool consumes = span.kind == SpanKind::consumer;
    const bool names_queue =
        consumes && (!first_of(names, FIRST_QUEUE, FIRST_ADDRESS).empty() || !names[MESSAGING_SYSTEM].empty());
    const std::string_view name = first_of(names, 0, names_queue ? FIRST_DATABASE : FIRST_QUEUE);
    return {name.empty() ? Peer::Kind::unknown : Peer::Kind::service, name};
}

}  // namespace belfry::model
