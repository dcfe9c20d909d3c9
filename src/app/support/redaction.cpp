#include "app/support/redaction.h"

#include "base/file.h"
#include "base/number.h"
#include "base/time.h"

#include <elf.h>

#include <algorithm>
#include <cstring>
#include <span>

namespace belfry::app {
namespace {

constexpr std::string_view REDACTED_MARK = "[redacted]";
constexpr size_t NUMBER_DIGITS_MAX = 12;     // sizes and offsets, but no card numbers
constexpr size_t CONSTANT_BYTES_MAX = 2000;  // a longer one is an embedded file
constexpr size_t NOT_FOUND = std::string_view::npos;

constexpr std::string_view NUMBER_UNITS[] = {"", "ms", "s", "m", "h", "d", "w", "y", "B", "KiB", "MiB", "GiB", "TiB"};
// Their values are users' data, even if they consist of allowed words.
constexpr std::string_view PRIVATE_LOG_FIELDS[] = {"alarm",  "by",      "first", "group", "rule",
                                                   "series", "session", "text",  "user",  "value"};
// Examples of rejected data, and what the bundle has in other files.
constexpr std::string_view OMITTED_MEMBERS[] = {"sample", "message", "own_log", "config", "what_to_do"};
constexpr std::string_view IDENTIFYING_MEMBERS[] = {"version", "server_version", "commit", "name", "address"};

bool is_listed(std::span<const std::string_view> list, std::string_view name) {
    return std::ranges::find(list, name) != list.end();
}

bool is_word_byte(char byte) {
    const auto code = static_cast<unsigned char>(byte);
    return code >= 0x80 || code == '_' || std::isalnum(code) != 0;
}

/// Removes the first word from `text` and returns it. Empty at the end.
std::string_view take_word(std::string_view& text) {
    const auto* const begin = std::ranges::find_if(text, is_word_byte);
    const auto* const end = std::find_if_not(begin, text.end(), is_word_byte);
    text = {end, text.end()};
    return {begin, end};
}

bool is_short_number(std::string_view word) {
    const size_t digits = std::min(word.find_first_not_of("0123456789"), word.size());
    const size_t zeros = std::min(word.find_first_not_of('0'), digits);
    return digits > 0 && digits - zeros <= NUMBER_DIGITS_MAX && is_listed(NUMBER_UNITS, word.substr(digits));
}

/// The words of 2027-01-05T03:55:49Z that are not numbers.
bool is_time_word(std::string_view word) {
    if (word.size() < 3 || !is_short_number(word.substr(0, 2))) return false;
    return word.substr(2) == "Z" || (word.size() == 5 && word[2] == 'T' && is_short_number(word.substr(3)));
}

/// Replaces each nonempty run of bytes between `separators`.
template <typename Replace>
std::string replace_segments(std::string_view text, std::string_view separators, const Replace& replace) {
    std::string out;
    while (!text.empty()) {
        const size_t end = std::min(text.find_first_of(separators), text.size());
        if (end > 0) out += replace(text.substr(0, end));
        out += text.substr(end, 1);
        text.remove_prefix(std::min(end + 1, text.size()));
    }
    return out;
}

std::string redact_address(std::string_view address) {
    const size_t scheme_end = address.find("://");
    std::string out(address.substr(0, scheme_end == NOT_FOUND ? 0 : scheme_end + 3));
    address.remove_prefix(out.size());
    const bool has_host = scheme_end != NOT_FOUND || address.find(':') < address.find('/');  // unlike a file's path
    const size_t end = std::min(address.find_first_of(has_host ? "/?#" : "?#"), address.size());
    const size_t at = address.rfind('@');
    if (at != NOT_FOUND && at > end) return out.append(REDACTED_MARK);  // either side could be the secret
    const size_t host = at == NOT_FOUND ? 0 : at;
    if (at != NOT_FOUND) out += REDACTED_MARK;
    out += address.substr(host, end - host);
    out += address.substr(end, 1);
    return end + 1 < address.size() ? out.append(REDACTED_MARK) : out;
}

/// Quoted data can contain unescaped quotes, so a quotation extends to the last closing mark, or to the end.
std::string redact_quotations(std::string_view text) {
    std::string out;
    for (size_t i = 0; i < text.size(); ++i) {
        const bool is_apostrophe = i > 0 && is_word_byte(text[i - 1]);
        if (text[i] != '"' && text[i] != '{' && (text[i] != '\'' || is_apostrophe)) {
            out += text[i];
            continue;
        }
        const size_t last = text.find_last_of("\"'}");
        const bool is_closed = last != NOT_FOUND && last > i && text[last] == (text[i] == '{' ? '}' : text[i]) &&
                               (text[i] == '{' || std::count(text.begin() + i, text.end(), text[i]) % 2 == 0);
        out += REDACTED_MARK;
        i = is_closed ? last : text.size();
    }
    return out;
}

template <typename Header>
Result<Header> read_elf_header(const File& file, uint64_t offset) {
    Header out{};
    TRY(read_exactly(file, reinterpret_cast<char*>(&out), sizeof out, offset));
    return out;
}

Result<std::string> read_own_constants() {
    const auto file = TRY(real_file_system().open("/proc/self/exe", OpenMode::read));
    const auto elf = TRY(read_elf_header<Elf64_Ehdr>(*file, 0));
    const auto section_at = [&](size_t index) {
        return read_elf_header<Elf64_Shdr>(*file, elf.e_shoff + index * sizeof(Elf64_Shdr));
    };
    const auto content_of = [&](const Elf64_Shdr& section) -> Result<std::string> {
        std::string bytes(section.sh_size, '\0');
        TRY(read_exactly(*file, bytes.data(), bytes.size(), section.sh_offset));
        return bytes;
    };
    const Elf64_Shdr name_table = TRY(section_at(elf.e_shstrndx));
    const std::string names = TRY(content_of(name_table));
    std::string out;
    for (size_t i = 0; i < elf.e_shnum; ++i) {
        const Elf64_Shdr section = TRY(section_at(i));
        if (names.compare(std::min<size_t>(section.sh_name, names.size()), 7, ".rodata") == 0)
            out += TRY(content_of(section));
    }
    return out;
}

}  // namespace

std::string redact_urls(std::string_view text) {
    return replace_segments(text, " \t\r\n\"", redact_address);
}

std::string redact_config_value(std::string_view key, std::string_view value) {
    const bool is_text = value.starts_with('"') || value.starts_with('[');
    if (is_text && key.find("secret") != NOT_FOUND && !key.ends_with("_file")) return "(hidden)";
    return redact_urls(value);
}

Result<Redactor> Redactor::for_this_program() {
    const std::string constants = TRY(read_own_constants().context("read the messages of this program"));
    Redactor out(REDACTED_MARK);
    // A constant is a run of printable bytes before a null byte.
    size_t begin = 0;
    for (size_t i = 0; i < constants.size(); ++i) {
        const auto code = static_cast<unsigned char>(constants[i]);
        if ((code >= ' ' && code <= '~') || code == '\n') continue;
        if (code == 0 && i > begin && i - begin <= CONSTANT_BYTES_MAX) out.learn({&constants[begin], i - begin});
        begin = i + 1;
    }
    for (int error = 1; error <= EHWPOISON; ++error)
        out.learn(errno_error("", error).message);
    return out;
}

void Redactor::learn(std::string_view constant) {
    for (std::string_view word = take_word(constant); !word.empty(); word = take_word(constant))
        words_.emplace(word);
}

bool Redactor::allows(std::string_view segment) const {
    if (std::ranges::count_if(segment, [](char byte) { return byte >= '0' && byte <= '9'; }) >
            static_cast<std::ptrdiff_t>(NUMBER_DIGITS_MAX) &&
        !segment.starts_with('0'))
        return false;
    for (std::string_view word = take_word(segment); !word.empty(); word = take_word(segment))
        if (!is_short_number(word) && !is_time_word(word) && !words_.contains(std::string(word))) return false;
    return true;
}

std::string Redactor::text(std::string_view message) const {
    return replace_segments(redact_urls(redact_quotations(message)), " \t\r\n/:;,()",
                            [this](std::string_view segment) { return allows(segment) ? segment : REDACTED_MARK; });
}

std::string Redactor::log(std::string_view tail) const {
    const auto to_logfmt = [this](std::string_view text_line) {
        const Result<JsonView> line = JsonView::parse(text_line);
        if (!line.ok() || !line->has("msg")) return std::string();
        const DateTime at = date_time_at(line->int_or("ms", 0));
        std::string out = fmt::format("time={}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z level={} folder={} msg=", at.year,
                                      at.month, at.day, at.hour, at.minute, at.second, at.ms,
                                      line->string_or("level", ""), line->string_or("folder", ""));
        append_json_string(out, text(line->string_or("msg", "")));
        const JsonView fields = line->get("fields");
        for (const std::string& key : fields.keys()) {
            const std::string value = fields.string_or(key, "");
            out += " " + key + "=";
            if (is_listed(PRIVATE_LOG_FIELDS, key))
                out += REDACTED_MARK;
            else if (parse_int(value))
                out += value;
            else
                append_json_string(out, text(value));
        }
        return out;
    };
    const std::string lines = replace_segments(tail, "\n", to_logfmt);
    return lines.substr(std::min(lines.find_first_not_of('\n'), lines.size()));
}

void Redactor::write(const JsonView& value, JsonWriter& out) const {
    if (value.is_object()) {
        out.begin_object();
        for (const std::string& key : value.keys()) {
            if (is_listed(OMITTED_MEMBERS, key)) continue;
            if (is_listed(IDENTIFYING_MEMBERS, key))
                out.field(key, redact_urls(value.string_or(key, "")));
            else
                write(value.get(key), out.key(key));
        }
        out.end_object();
    } else if (value.is_array()) {
        out.begin_array();
        for (size_t i = 0; i < value.size(); ++i)
            write(value.at(i), out);
        out.end_array();
    } else if (const std::optional<std::string> message = value.as_string()) {
        out.string(text(*message));
    } else {
        out.raw(value.dump());
    }
}

std::string Redactor::json(const JsonView& response) const {
    JsonWriter out;
    write(response, out);
    return out.take() + "\n";
}

}  // namespace belfry::app
