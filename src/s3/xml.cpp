#include "s3/xml.h"

#include "base/utf8.h"

namespace belfry::s3 {
namespace {

constexpr std::string_view XML_SPACE = " \t\r\n";
constexpr std::pair<std::string_view, char> ENTITIES[] = {
    {"amp", '&'}, {"lt", '<'}, {"gt", '>'}, {"quot", '"'}, {"apos", '\''}};

Error malformed(std::string_view why) {
    return make_error(Code::corrupt, "malformed XML: {}", why);
}

/// `name` is what stands between '&' and ';'.
Status append_reference(std::string& out, std::string_view name) {
    for (const auto& [entity, character] : ENTITIES) {
        if (name != entity) continue;
        out += character;
        return {};
    }
    if (!name.starts_with('#')) return malformed("unknown entity");
    const bool is_hex = name.starts_with("#x");
    name.remove_prefix(is_hex ? 2 : 1);
    uint32_t code_point = 0;
    const auto parsed = std::from_chars(name.data(), name.data() + name.size(), code_point, is_hex ? 16 : 10);
    const bool is_surrogate = code_point >= 0xd800 && code_point < 0xe000;
    if (parsed.ec != std::errc() || parsed.ptr != name.data() + name.size() || code_point >= 0x110000 || is_surrogate)
        return malformed("invalid character reference");
    append_utf8(out, code_point);
    return {};
}

class XmlParser {
  public:
    explicit XmlParser(std::string_view text) : rest_(text) {}

    Result<XmlElement> read_document() {
        skip("\xef\xbb\xbf");
        TRY(skip_space_and_comments());
        if (!skip("<")) return malformed("no root element");
        XmlElement root;
        TRY(read_element(root, 1));
        TRY(skip_space_and_comments());
        if (!rest_.empty()) return malformed("content after the root element");
        return root;
    }

  private:
    bool skip(std::string_view token) {
        if (!rest_.starts_with(token)) return false;
        rest_.remove_prefix(token.size());
        return true;
    }

    /// The text before the next of `characters`, or all that is left.
    std::string_view take_before(std::string_view characters) {
        const std::string_view out = rest_.substr(0, rest_.find_first_of(characters));
        rest_.remove_prefix(out.size());
        return out;
    }

    /// The text before `terminator`, which is consumed too.
    Result<std::string_view> take_through(std::string_view terminator) {
        const size_t end = rest_.find(terminator);
        if (end == std::string_view::npos) return malformed("unexpected end");
        const std::string_view out = rest_.substr(0, end);
        rest_.remove_prefix(end + terminator.size());
        return out;
    }

    /// Skips a comment or a processing instruction; false if there is none.
    Result<bool> skip_comment() {
        const std::string_view terminator = skip("<!--") ? "-->" : skip("<?") ? "?>" : "";
        if (terminator.empty()) return false;
        TRY(take_through(terminator));
        return true;
    }

    Status skip_space_and_comments() {
        for (bool skipped = true; skipped;) {
            rest_.remove_prefix(std::min(rest_.find_first_not_of(XML_SPACE), rest_.size()));
            skipped = TRY(skip_comment());
        }
        return {};
    }

    /// Through the end of a start tag. False if the tag also ends the element.
    Result<bool> skip_attributes() {
        while (true) {
            take_before("\"'/>");
            if (skip(">")) return true;
            if (skip("/>")) return false;
            const std::string_view quote = skip("\"") ? "\"" : skip("'") ? "'" : "";
            if (quote.empty()) return malformed("invalid start tag");
            TRY(take_through(quote));
        }
    }

    /// Starts after the '<'.
    Status read_element(XmlElement& out, size_t depth) {
        if (depth > XML_DEPTH_MAX || ++elements_ > XML_ELEMENTS_MAX) return malformed("too many elements");
        const std::string_view name = take_before(" \t\r\n/>!<&");
        if (name.empty()) return malformed("invalid element name");
        out.name = name.substr(name.find(':') + 1);
        if (!TRY(skip_attributes())) return {};
        while (!skip("</")) {
            if (rest_.empty()) return malformed("unexpected end");
            if (TRY(skip_comment())) continue;
            if (skip("<![CDATA[")) {
                out.text += TRY(take_through("]]>"));
            } else if (skip("<")) {
                TRY(read_element(out.children.emplace_back(), depth + 1));
            } else if (skip("&")) {
                const std::string_view reference = TRY(take_through(";"));
                TRY(append_reference(out.text, reference));
            } else {
                out.text += take_before("<&");
            }
        }
        const std::string_view end_tag = TRY(take_through(">"));
        if (end_tag.substr(0, end_tag.find_last_not_of(XML_SPACE) + 1) != name) return malformed("mismatched end tag");
        return {};
    }

    std::string_view rest_;
    size_t elements_ = 0;
};

}  // namespace

std::string_view XmlElement::text_of(std::string_view child_name) const {
    for (const XmlElement& child : children)
        if (child.name == child_name) return child.text;
    return {};
}

Result<XmlElement> parse_xml(std::string_view text) {
    return XmlParser(text).read_document();
}

std::string escape_xml(std::string_view text) {
    std::string out;
    for (const char c : text) {
        const auto* const entity =
            std::find_if(std::begin(ENTITIES), std::end(ENTITIES), [c](const auto& row) { return row.second == c; });
        if (entity == std::end(ENTITIES))
            out += c;
        else
            out += fmt::format("&{};", entity->first);
    }
    return out;
}

}  // namespace belfry::s3
