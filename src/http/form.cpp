#include "http/form.h"

#include "base/ascii.h"
#include "http/url.h"

namespace belfry::http {
namespace {

/// The value of `name` among `; name=value; name="value"`; "" when there is none.
std::string parameter(std::string_view text, std::string_view name) {
    for (size_t at = text.find(';'); at != std::string_view::npos;) {
        text.remove_prefix(at + 1);
        const size_t equals = std::min(text.find('='), text.size());
        const std::string_view found = trim_blanks(text.substr(0, equals));
        std::string_view rest = text.substr(std::min(equals + 1, text.size()));
        rest.remove_prefix(std::min(rest.find_first_not_of(" \t"), rest.size()));
        std::string value;
        if (rest.starts_with('"')) {
            size_t i = 1;
            for (; i < rest.size() && rest[i] != '"'; i++) {
                // browsers write a quote as %22, curl with a backslash
                if (rest[i] == '\\' && i + 1 < rest.size() && (rest[i + 1] == '"' || rest[i + 1] == '\\')) i++;
                value += rest[i];
            }
            rest.remove_prefix(std::min(i, rest.size()));
        } else {
            value = trim_blanks(rest.substr(0, rest.find(';')));
        }
        if (equals_ignoring_case(found, name)) return value;
        text = rest;
        at = text.find(';');
    }
    return "";
}

/// RFC 7578: parts between lines of `--boundary`, each with a head that names it.
Status parse_multipart(std::string_view body, const std::string& boundary, size_t pairs_max, Params* out) {
    if (boundary.empty() || boundary.size() > 70)
        return make_error(Code::invalid, "the multipart body has no boundary parameter");
    const std::string line = "\r\n--" + boundary;
    // the first boundary stands at the very beginning, or behind a preamble that says nothing
    if (body.starts_with(std::string_view(line).substr(2))) {
        body.remove_prefix(line.size() - 2);
    } else {
        const size_t first = body.find(line);
        if (first == std::string_view::npos)
            return make_error(Code::invalid, "boundary not found in the multipart body");
        body.remove_prefix(first + line.size());
    }
    for (size_t pairs = 0; !body.starts_with("--"); pairs++) {
        if (pairs == pairs_max) return make_error(Code::exhausted, "more than {} parameters", pairs_max);
        const size_t end = body.find(line);
        if (end == std::string_view::npos) return make_error(Code::invalid, "the multipart body is truncated");
        std::string_view part = body.substr(0, end);
        body.remove_prefix(end + line.size());
        part.remove_prefix(std::min(part.find("\r\n"), part.size()));  // blanks behind the boundary
        const size_t head_end = part.find("\r\n\r\n");
        if (head_end == std::string_view::npos)
            return make_error(Code::invalid, "a part of the multipart body has no headers");
        std::string_view head = part.substr(0, head_end);
        std::string name;
        while (!head.empty()) {
            head.remove_prefix(2);
            const std::string_view field = head.substr(0, head.find("\r\n"));
            head.remove_prefix(field.size());
            const size_t colon = std::min(field.find(':'), field.size());
            if (equals_ignoring_case(field.substr(0, colon), "content-disposition"))
                name = parameter(field.substr(colon), "name");
        }
        if (name.empty()) return make_error(Code::invalid, "a part of the multipart body has no name");
        out->add(std::move(name), std::string(part.substr(head_end + 4)));
    }
    return {};
}

}  // namespace

Status parse_form_body(std::string_view content_type, std::string_view body, size_t pairs_max, Params* out) {
    const std::string_view type = trim_blanks(content_type.substr(0, content_type.find(';')));
    if (equals_ignoring_case(type, "application/x-www-form-urlencoded")) return parse_form(body, pairs_max, out);
    if (equals_ignoring_case(type, "multipart/form-data"))
        return parse_multipart(body, parameter(content_type, "boundary"), pairs_max, out);
    return {};
}

}  // namespace belfry::http
