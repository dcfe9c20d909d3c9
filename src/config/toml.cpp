// The only room of toml++: it takes seconds to compile.
#include "config/toml.h"

#include "base/ascii.h"
#include "base/number.h"

#define TOML_EXCEPTIONS 0
#define TOML_HEADER_ONLY 1
#define TOML_ENABLE_FORMATTERS 0
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wold-style-cast"
#pragma GCC diagnostic ignored "-Wconversion"
#pragma GCC diagnostic ignored "-Wshadow"
#include <toml++/toml.h>
#pragma GCC diagnostic pop

namespace belfry::config {

using schema::RawTable;
using schema::RawValue;

namespace {

int line_of(const toml::node& node) {
    return static_cast<int>(node.source().begin.line);
}

/// Members of tables in lists are text; a number or a switch may stand there without quotes.
std::optional<std::string> text_of(const toml::node& node) {
    if (const auto* v = node.as_string()) return v->get();
    if (const auto* v = node.as_integer()) return std::to_string(v->get());
    if (const auto* v = node.as_floating_point()) return fmt::format("{}", v->get());
    if (const auto* v = node.as_boolean()) return v->get() ? "true" : "false";
    return std::nullopt;
}

/// The members of a nested table get dotted names.
Status flatten_table(const toml::table& table, const std::string& prefix, RawTable& out) {
    for (const auto& [key, value] : table) {
        const std::string name = prefix + std::string(key.str());
        if (const toml::table* inner = value.as_table())
            TRY(flatten_table(*inner, name + ".", out));
        else if (std::optional<std::string> text = text_of(value))
            out.emplace_back(name, *std::move(text));
        else
            return make_error(Code::invalid, "{}: tables in lists may contain only strings and numbers", name);
    }
    return {};
}

Result<RawValue> value_of(const toml::node& node) {
    if (const auto* v = node.as_boolean()) return RawValue(v->get());
    if (const auto* v = node.as_integer()) return RawValue(v->get());
    if (const auto* v = node.as_floating_point()) return RawValue(v->get());
    if (const auto* v = node.as_string()) return RawValue(v->get());
    if (const auto* array = node.as_array(); array != nullptr && !array->empty() && array->front().is_table()) {
        std::vector<RawTable> tables;
        for (const toml::node& item : *array) {
            const auto* table = item.as_table();
            if (table == nullptr)
                return make_error(Code::invalid, "a list must contain either tables or strings, not both");
            TRY(flatten_table(*table, "", tables.emplace_back()));
        }
        return RawValue(std::move(tables));
    }
    if (const auto* array = node.as_array()) {
        std::vector<std::string> list;
        for (const toml::node& item : *array) {
            const auto* text = item.as_string();
            if (text == nullptr) return make_error(Code::invalid, "lists may contain only strings");
            list.push_back(text->get());
        }
        return RawValue(std::move(list));
    }
    return make_error(Code::invalid, "dates are not supported");
}

Status collect(const toml::table& table,
               const std::string& prefix,
               std::string_view origin,
               std::vector<TomlEntry>& out) {
    for (const auto& [key, node] : table) {
        std::string name = prefix + std::string(key.str());
        if (const toml::table* inner = node.as_table()) {
            if (auto done = collect(*inner, name + ".", origin, out); !done.ok()) return done;
            continue;
        }
        auto value = value_of(node);
        if (!value.ok()) return std::move(value).error().context("{}:{}: {}", origin, line_of(node), name);
        out.push_back({.name = std::move(name), .value = std::move(value).value(), .line = line_of(node)});
    }
    return {};
}

/// What is wrong with `name = value`, where the library only says what it met.
std::string cause_of(std::string_view text, size_t line_number, std::string_view said) {
    for (size_t i = 1; i < line_number && !text.empty(); i++)
        text.remove_prefix(std::min(text.find('\n'), text.size() - 1) + 1);
    std::string_view line = text.substr(0, text.find('\n'));
    if (line.ends_with('\r')) line.remove_suffix(1);
    if (line.find("\u00A0") != std::string_view::npos)
        return "found a no-break space; replace it with an ordinary space";
    const size_t equals = line.find('=');
    if (equals == std::string_view::npos) {
        const std::string_view colon = trim_blanks(line);
        return colon.find(':') == std::string_view::npos
                   ? fmt::format("{:?} is neither [section] nor key = value", colon.substr(0, 60))
                   : fmt::format("{:?}: = is missing between the key and its value", colon.substr(0, 60));
    }
    const std::string_view name = trim_blanks(line.substr(0, equals));
    std::string_view value = trim_blanks(line.substr(equals + 1));
    if (value.empty()) return fmt::format("{} has no value", name);
    if (value.starts_with("\u201C") || value.starts_with("\u201E") || value.starts_with("\u2018"))
        return fmt::format("{}: typographic quotes are not allowed; write \"...\"", name);
    if (value.find_first_of("\"'[{#") == value.npos && value.find_first_of("=@") != value.npos)
        value = "...";  // it may have a password
    if (value.find_first_of("\"'[{#") == std::string_view::npos)
        return read_number(value).ok() ? fmt::format("{} is not a number; use a decimal point and no separators", value)
                                       : fmt::format("a string needs quotes: {} = \"{}\"", name, value);
    if (said.starts_with("Error while parsing ")) said.remove_prefix(std::string_view("Error while parsing ").size());
    return std::string(said);
}

}  // namespace

RawValue written_value(const std::string& text) {
    const std::string_view trimmed = trim_blanks(text);
    if (trimmed.empty() || std::string_view("[{\"'").find(trimmed.front()) == std::string_view::npos) return text;
    auto parsed = parse_toml(fmt::format("value = {}", trimmed), "");
    if (!parsed.ok() || parsed->size() != 1) return text;  // [::1]:2353 begins like a list
    return std::move(parsed->front().value);
}

Result<std::vector<TomlEntry>> parse_toml(std::string_view text, std::string_view origin) {
    const toml::parse_result parsed = toml::parse(text, origin);
    if (!parsed) {
        const toml::parse_error& error = parsed.error();
        const size_t line = error.source().begin.line;
        return make_error(Code::invalid, "{}:{}: {}", origin, line, cause_of(text, line, error.description()));
    }
    std::vector<TomlEntry> out;
    if (auto done = collect(parsed.table(), "", origin, out); !done.ok()) return done.error();
    std::stable_sort(out.begin(), out.end(), [](const TomlEntry& a, const TomlEntry& b) { return a.line < b.line; });
    return out;
}

}  // namespace belfry::config
