#include "base/text.h"

#include "base/ascii.h"
#include "base/utf8.h"

#include <array>

namespace belfry {
namespace {

enum class Encoding { utf8, utf16_le, utf16_be, windows_1252 };

struct CharsetName {
    std::string_view name;
    Encoding encoding;
};
// WHATWG's Encoding Standard reads ASCII and ISO-8859-1 as windows-1252, and so do browsers and spreadsheets.
constexpr CharsetName CHARSETS[] = {
    {"utf-8", Encoding::utf8},           {"utf8", Encoding::utf8},
    {"us-ascii", Encoding::utf8},        {"ascii", Encoding::utf8},
    {"utf-16", Encoding::utf16_le},      {"utf-16le", Encoding::utf16_le},
    {"utf-16be", Encoding::utf16_be},    {"windows-1252", Encoding::windows_1252},
    {"cp1252", Encoding::windows_1252},  {"iso-8859-1", Encoding::windows_1252},
    {"latin1", Encoding::windows_1252},  {"iso8859-1", Encoding::windows_1252},
    {"latin-1", Encoding::windows_1252},
};

constexpr std::pair<std::string_view, Encoding> MARKS[] = {
    {"\xEF\xBB\xBF", Encoding::utf8}, {"\xFF\xFE", Encoding::utf16_le}, {"\xFE\xFF", Encoding::utf16_be}};

// 0x80 to 0x9F of windows-1252; 0 where it has nothing. What follows is as in Unicode.
constexpr std::array<uint16_t, 32> WINDOWS_1252 = {0x20AC, 0,      0x201A, 0x0192, 0x201E, 0x2026, 0x2020, 0x2021,
                                                   0x02C6, 0x2030, 0x0160, 0x2039, 0x0152, 0,      0x017D, 0,
                                                   0,      0x2018, 0x2019, 0x201C, 0x201D, 0x2022, 0x2013, 0x2014,
                                                   0x02DC, 0x2122, 0x0161, 0x203A, 0x0153, 0,      0x017E, 0x0178};

// A bit for each byte from 0x80 on that windows-1250 and windows-1252 read alike (degree, umlauts, acute accents).
constexpr std::array<uint64_t, 2> READ_ALIKE = {0x09F37BD14EFE4EF5, 0x34D86A96B4D86A96};
constexpr size_t FOREIGN_RUN = 3;  // so many bytes beyond ASCII in a row are a word of another alphabet

bool is_high(char c) {
    return static_cast<unsigned char>(c) >= 0x80;
}

bool reads_alike(char c) {
    const unsigned at = static_cast<unsigned char>(c) - 0x80U;
    return (READ_ALIKE[at / 64] >> (at % 64) & 1) != 0;
}

/// Of a text that is no UTF-8.
bool only_reads_as_windows_1252(std::string_view bytes) {
    size_t run = 0;
    for (size_t i = 0; i < bytes.size(); i++) {
        if (!is_high(bytes[i])) {
            run = 0;
            continue;
        }
        if (!reads_alike(bytes[i]) || utf8_length(bytes.substr(i, 4)) > 0 || ++run >= FOREIGN_RUN) return false;
    }
    return true;
}

std::string from_windows_1252(std::string_view bytes) {
    std::string out;
    out.reserve(bytes.size() + bytes.size() / 16);
    for (const char c : bytes) {
        const auto byte = static_cast<unsigned char>(c);
        const uint32_t known = byte >= 0x80 && byte < 0xA0 ? WINDOWS_1252[byte - 0x80U] : byte;
        append_utf8(out, known == 0 ? 0xFFFD : known);
    }
    return out;
}

Result<std::string> from_utf16(std::string_view bytes, bool big_endian) {
    if (bytes.size() % 2 != 0) return make_error(Code::invalid, "the UTF-16 text ends in the middle of a character");
    const auto unit = [&](size_t i) {
        const auto first = static_cast<unsigned char>(bytes[i]);
        const auto second = static_cast<unsigned char>(bytes[i + 1]);
        return static_cast<uint32_t>(big_endian ? first << 8 | second : second << 8 | first);
    };
    std::string out;
    out.reserve(bytes.size() / 2 + bytes.size() / 16);
    for (size_t i = 0; i < bytes.size(); i += 2) {
        uint32_t c = unit(i);
        if (c >= 0xD800 && c <= 0xDFFF) {  // a pair of surrogates is one character
            const uint32_t low = c < 0xDC00 && i + 3 < bytes.size() ? unit(i + 2) : 0;
            if (low < 0xDC00 || low > 0xDFFF) {
                c = 0xFFFD;
            } else {
                c = 0x10000 + ((c - 0xD800) << 10) + (low - 0xDC00);
                i += 2;
            }
        }
        append_utf8(out, c);
    }
    return out;
}

/// The encoding that a byte-order mark tells, which is taken away.
std::optional<Encoding> take_mark(std::string_view& bytes) {
    for (const auto& [mark, encoding] : MARKS) {
        if (!bytes.starts_with(mark)) continue;
        bytes.remove_prefix(mark.size());
        return encoding;
    }
    return std::nullopt;
}

/// UTF-16 without a mark: two characters of ASCII begin every text that is read here.
std::optional<Encoding> guess_utf16(std::string_view bytes) {
    if (bytes.size() < 4) return std::nullopt;
    if (bytes[0] != 0 && bytes[1] == 0 && bytes[2] != 0 && bytes[3] == 0) return Encoding::utf16_le;
    if (bytes[0] == 0 && bytes[1] != 0 && bytes[2] == 0 && bytes[3] != 0) return Encoding::utf16_be;
    return std::nullopt;
}

Result<std::optional<Encoding>> declared(std::string_view charset) {
    if (charset.empty()) return std::optional<Encoding>();
    for (const auto& [name, encoding] : CHARSETS)
        if (equals_ignoring_case(charset, name)) return std::optional(encoding);
    return make_error(Code::invalid, "charset {} is not supported; send UTF-8, UTF-16 or windows-1252",
                      charset.substr(0, 40));
}

Error not_text(std::string_view bytes, size_t at) {
    return make_error(
        Code::invalid,
        "line {}: byte 0x{:02X} is not valid UTF-8, and the encoding cannot be detected; save the file as UTF-8",
        1 + std::count(bytes.begin(), bytes.begin() + static_cast<std::ptrdiff_t>(at), '\n'),
        static_cast<unsigned char>(bytes[at]));
}

Result<std::string> decode_bytes(std::string bytes, std::string_view charset, OddBytes odd) {
    std::string_view rest = bytes;
    std::optional<Encoding> encoding = take_mark(rest);
    if (!encoding) encoding = TRY(declared(charset));
    if (!encoding || encoding == Encoding::utf8)
        if (const auto wide = guess_utf16(rest)) encoding = wide;
    if (encoding == Encoding::utf16_le || encoding == Encoding::utf16_be)
        return from_utf16(rest, encoding == Encoding::utf16_be);
    if (encoding == Encoding::windows_1252) return from_windows_1252(rest);
    const size_t good = utf8_prefix(rest);
    if (good < rest.size()) {
        if (only_reads_as_windows_1252(rest)) return from_windows_1252(rest);
        if (odd == OddBytes::refuse) return not_text(rest, good);
    }
    bytes.erase(0, bytes.size() - rest.size());
    return bytes;
}

}  // namespace

std::string_view utf16_name(std::string_view begin) {
    std::optional<Encoding> encoding = take_mark(begin);
    if (!encoding) encoding = guess_utf16(begin);
    if (encoding == Encoding::utf16_le) return UTF16_LE;
    return encoding == Encoding::utf16_be ? "utf-16be" : "";
}

Result<std::string> decode_text(std::string bytes, std::string_view charset, OddBytes odd) {
    std::string text = TRY(decode_bytes(std::move(bytes), charset, odd));
    // spreadsheets of a Mac may end lines with CR alone
    if (text.find('\r') != std::string::npos && text.find('\n') == std::string::npos)
        std::replace(text.begin(), text.end(), '\r', '\n');
    return text;
}

Result<std::string> read_text(const std::string& path, uint64_t bytes_max) {
    const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(path.c_str(), "rbe"), &std::fclose);
    if (file == nullptr) return errno_error("open " + path, errno);
    return read_text(file.get(), path, bytes_max);
}

Result<std::string> read_text(std::FILE* input, std::string_view name, uint64_t bytes_max) {
    std::string bytes;
    std::string part(64 << 10, '\0');
    while (const size_t count = std::fread(part.data(), 1, part.size(), input)) {
        bytes.append(part, 0, count);
        if (bytes.size() > bytes_max) return make_error(Code::too_large, "{} has more than {} bytes", name, bytes_max);
    }
    if (std::ferror(input) != 0) return errno_error(fmt::format("read {}", name), errno);
    return decode_text(std::move(bytes), "", OddBytes::refuse).context("{}", name);
}

std::string expand_environment(std::string_view text) {
    std::string out;
    for (size_t i = 0; i < text.size(); i++) {
        if (text[i] != '$' || i + 1 == text.size()) {
            out += text[i];
            continue;
        }
        if (text[i + 1] == '$') {
            out += '$';
            i++;
            continue;
        }
        const bool braces = text[i + 1] == '{';
        const size_t begin = i + (braces ? 2 : 1);
        const size_t end = std::min(
            braces ? text.find('}', begin)
                   : text.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_", begin),
            text.size());
        if (const char* value = std::getenv(std::string(text.substr(begin, end - begin)).c_str())) out += value;
        i = braces ? end : end - 1;
    }
    return out;
}

std::string plain_content_type(std::string_view header) {
    std::string out = lower(trim_blanks(header.substr(0, header.find(';'))));
    for (size_t at = header.find(';'); at != std::string_view::npos;) {
        const size_t next = header.find(';', at + 1);
        const std::string_view parameter = trim_blanks(header.substr(at + 1, next - at - 1));
        at = next;
        if (parameter.empty()) continue;
        const size_t equals = std::min(parameter.find('='), parameter.size());
        std::string_view value = trim_blanks(parameter.substr(equals));
        if (value.starts_with('=')) value = trim_blanks(value.substr(1));
        if (value.size() >= 2 && value.front() == '"' && value.back() == '"') value = value.substr(1, value.size() - 2);
        out += "; " + lower(trim_blanks(parameter.substr(0, equals)));
        if (equals < parameter.size()) out.append("=").append(value);
    }
    return out;
}

std::string_view content_type_parameter(std::string_view plain, std::string_view name) {
    for (size_t at = plain.find("; "); at != std::string_view::npos; at = plain.find("; ", at + 1)) {
        const std::string_view parameter = plain.substr(at + 2, plain.find("; ", at + 1) - at - 2);
        if (parameter.starts_with(name) && parameter.substr(name.size()).starts_with('='))
            return parameter.substr(name.size() + 1);
    }
    return {};
}

size_t edit_distance(std::string_view a, std::string_view b) {
    // one row of the usual table (Wagner and Fischer 1974)
    std::vector<size_t> row(b.size() + 1);
    for (size_t j = 0; j <= b.size(); ++j)
        row[j] = j;
    for (size_t i = 1; i <= a.size(); ++i) {
        size_t diagonal = row[0];
        row[0] = i;
        for (size_t j = 1; j <= b.size(); ++j) {
            const size_t replaced = diagonal + (a[i - 1] == b[j - 1] ? 0 : 1);
            diagonal = row[j];
            row[j] = std::min({replaced, row[j] + 1, row[j - 1] + 1});
        }
    }
    return row[b.size()];
}

}  // namespace belfry
