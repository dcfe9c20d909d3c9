#include "query/logql/label_name.h"

#include "base/ascii.h"
#include "base/utf8.h"
#include "query/json_cursor.h"

namespace belfry::logql {

void append_label_name(std::string& out, std::string_view name) {
    name = trim_blanks(name);
    if (out.empty() && !name.empty() && name[0] >= '0' && name[0] <= '9') out += '_';
    const auto is_plain = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
    };
    if (std::all_of(name.begin(), name.end(), is_plain)) {
        out += name;
        return;
    }
    for (size_t i = 0; i < name.size();) {
        const char c = name[i];
        out += is_plain(c) ? c : '_';
        i += std::max<size_t>(utf8_length(name.substr(i)), 1);
    }
}

void append_member_name(std::string& name, std::string_view key) {
    if (!name.empty() && key.find_first_not_of(' ') != std::string_view::npos) name += '_';
    if (key.find('\\') == std::string_view::npos)
        append_label_name(name, key);
    else
        append_label_name(name, query::unescape_json(key));
}

}  // namespace belfry::logql
