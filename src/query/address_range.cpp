#include "query/address_range.h"

#include "base/ascii.h"
#include "base/number.h"

#include <arpa/inet.h>

#include <cctype>

namespace belfry::query {
namespace {

bool is_digit(char c) {
    return c >= '0' && c <= '9';
}
bool is_part(char c) {
    return is_digit(c) || (c >= 'a' && c <= 'f') || (c >= 'A' && c <= 'F') || c == ':' || c == '.';
}

}  // namespace

bool AddressRange::read(std::string_view text, Bytes& out) {
    constexpr size_t LONGEST = 45;
    if (text.size() > LONGEST) return false;
    const std::string address(text);
    if (::inet_pton(AF_INET6, address.c_str(), out.data()) == 1) return true;
    out = {};
    out[10] = out[11] = 0xFF;
    return ::inet_pton(AF_INET, address.c_str(), out.data() + 12) == 1;
}

Result<AddressRange> AddressRange::make(const std::string& text) {
    AddressRange out = TRY(parse(text));
    if (text.find(':') != std::string::npos) return out;
    for (size_t i = 12; i < out.first_.size() && out.first_[i] == out.last_[i]; ++i)
        out.prefix_ += std::to_string(out.first_[i]) + (i + 1 < out.first_.size() ? "." : "");
    return out;
}

Result<AddressRange> AddressRange::parse(const std::string& text) {
    const auto refuse = [&] { return make_error(Code::invalid, "ip: invalid pattern: {:?}", text); };
    AddressRange out;
    const size_t slash = text.find('/');
    const size_t dash = text.find('-');
    if (slash == std::string::npos) {
        const std::string_view first = trim_blanks(std::string_view(text).substr(0, dash));
        const std::string_view last = dash == std::string::npos ? first : std::string_view(text).substr(dash + 1);
        if (!read(first, out.first_) || !read(trim_blanks(last), out.last_) || out.last_ < out.first_) return refuse();
        return out;
    }
    if (!read(std::string_view(text).substr(0, slash), out.first_)) return refuse();
    const auto length = parse_uint(std::string_view(text).substr(slash + 1));
    const uint64_t before = text.find(':') == std::string::npos ? 96 : 0;  // bits in front of an IPv4 address
    if (!length || *length + before > 128) return refuse();
    out.last_ = out.first_;
    for (size_t bit = *length + before; bit < 128; ++bit) {
        const auto mask = static_cast<unsigned char>(0x80U >> (bit % 8));
        out.first_[bit / 8] = static_cast<unsigned char>(out.first_[bit / 8] & ~mask);
        out.last_[bit / 8] = static_cast<unsigned char>(out.last_[bit / 8] | mask);
    }
    return out;
}

bool AddressRange::includes(std::string_view address) const {
    Bytes bytes;
    return read(address, bytes) && first_ <= bytes && bytes <= last_;
}

bool AddressRange::has_ipv4(std::string_view run) const {
    for (size_t at = 0; at < run.size(); ++at) {
        const size_t begin = at;
        size_t groups = 0;
        size_t end = at;
        while (at < run.size() && is_digit(run[at])) {
            while (at < run.size() && is_digit(run[at]))
                ++at;
            if (++groups == 4) end = at;
            if (at + 1 < run.size() && run[at] == '.' && is_digit(run[at + 1])) ++at;
        }
        // tcpdump writes the port as a fifth group.
        if ((groups == 4 || groups == 5) && includes(run.substr(begin, end - begin))) return true;
    }
    return false;
}

bool AddressRange::has_ipv6(std::string_view run) const {
    if (std::ranges::count(run, ':') < 2) return false;
    run.remove_prefix(run.find_first_not_of('.'));
    run = run.substr(0, run.find_last_not_of('.') + 1);
    Bytes bytes;
    // What is not an address may be one with a port or a colon after it.
    return includes(read(run, bytes) ? run : run.substr(0, run.find_last_of(":.")));
}

bool AddressRange::found_in(std::string_view text) const {
    if (text.find(prefix_) == std::string_view::npos) return false;
    for (size_t at = 0; at < text.size();) {
        size_t end = at;
        while (end < text.size() && is_part(text[end]))
            ++end;
        const std::string_view run = text.substr(at, end - at);
        // In `src:2001:db8::7`, the run begins within the key.
        const bool has_key =
            (at > 0 && std::isalpha(static_cast<unsigned char>(text[at - 1])) != 0) || run.starts_with(':');
        if (has_ipv4(run) || has_ipv6(run) || (has_key && has_ipv6(run.substr(run.find(':') + 1)))) return true;
        at = end + 1;
    }
    return false;
}

}  // namespace belfry::query
