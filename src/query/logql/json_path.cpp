#include "query/logql/json_path.h"

#include "base/number.h"
#include "query/literal.h"

namespace belfry::logql {

Result<JsonPath> JsonPath::make(std::string_view text) {
    const auto refuse = [&] { return make_error(Code::invalid, "cannot parse expression [{}]", text); };
    JsonPath out;
    for (std::string_view rest = text; !rest.empty();) {
        if (rest[0] == '[') {
            const bool quoted = rest.size() > 1 && rest[1] == '"';
            const size_t end = quoted ? rest.find("\"]", 2) : rest.find(']');
            if (end == std::string_view::npos) return refuse();
            if (quoted) {
                auto name = query::unquote(rest.substr(1, end));
                if (!name) return refuse();
                out.parts_.emplace_back(std::move(*name));
            } else {
                const auto index = parse_uint(rest.substr(1, end - 1));
                if (!index) return refuse();
                out.parts_.emplace_back(static_cast<size_t>(*index));
            }
            rest.remove_prefix(end + (quoted ? 2 : 1));
            continue;
        }
        if (rest[0] == '.' && !out.parts_.empty()) rest.remove_prefix(1);
        const size_t end = std::min(rest.find_first_of(".["), rest.size());
        const std::string_view name = rest.substr(0, end);
        if (name.empty() || name.find_first_of(" ]\"") != std::string_view::npos) return refuse();
        out.parts_.emplace_back(std::string(name));
        rest.remove_prefix(end);
    }
    if (out.parts_.empty()) return refuse();
    return out;
}

// Moves the cursor before the value that the part names.
bool JsonPath::step(query::JsonCursor& cursor, const Part& part) {
    const auto kind = cursor.next_kind();
    const auto* name = std::get_if<std::string>(&part);
    if (kind != (name ? query::JsonCursor::Kind::object : query::JsonCursor::Kind::array)) return false;
    cursor.enter();
    for (size_t i = 0; cursor.next_member(i == 0); ++i) {
        if (name) {
            const auto key = cursor.key();
            if (!key) return false;
            if (*key == *name || query::unescape_json(*key) == *name) return true;
        } else if (i == std::get<size_t>(part)) {
            return true;
        }
        if (!cursor.value()) return false;
    }
    return false;
}

std::optional<std::string> JsonPath::find(std::string_view json, bool& broken) const {
    query::JsonCursor cursor(json);
    const bool found = std::all_of(parts_.begin(), parts_.end(), [&](const Part& part) { return step(cursor, part); });
    const auto kind = found ? cursor.next_kind() : std::nullopt;
    const auto value = found ? cursor.value() : std::nullopt;
    broken = cursor.error_at() != 0;
    if (!value) return std::nullopt;
    if (kind == query::JsonCursor::Kind::null) return std::string();
    return kind == query::JsonCursor::Kind::text ? query::unescape_json(*value) : std::string(*value);
}

}  // namespace belfry::logql
