#include "query/address_range.h"

#include "base/ascii.h"
#include "base/number.h"

#include <arpa/inet.h>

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

bool AddressRange::found_in(std::string_view text) const {
    if (text.find(prefix_) == std::string_view::npos) return false;
    for (size_t at = 0; at < text.size();) {
        size_t end = at;
        while (end < text.size() && is_part(text[end]))
            ++end;
        std::string_view run = text.substr(at, end - at);
        at = end + 1;
        if (run.find_first_of(".:") == std::string_view::npos) continue;
        const size_t digits = std::min(run.find_first_not_of("0123456789."), run.size());  // 10.0.0.1:8080
        while (run.ends_with('.'))
            run.remove_suffix(1);
        Bytes address;
        if ((read(run, address) || read(run.substr(0, digits), address)) && first_ <= address && address <= last_)
            return true;
    }
    return false;
}

}  // namespace belfry::query
