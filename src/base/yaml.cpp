// The only file that includes libyaml. Its events build our tree, which has limits.
#include "base/yaml.h"

#include "base/json.h"
#include "base/number.h"
#include "base/request_budget.h"
#include "base/utf8.h"

#include <yaml.h>

#include <charconv>
#include <unordered_map>
#include <unordered_set>

namespace belfry {
namespace {

template <typename... Args>
Error refusal(Code code, int line, fmt::format_string<Args...> format, Args&&... args) {
    return make_error(code, "line {}: {}", line, fmt::format(format, std::forward<Args>(args)...));
}

std::string_view view_of(const yaml_char_t* text) {
    return text == nullptr ? std::string_view() : reinterpret_cast<const char*>(text);
}

bool is_null_word(std::string_view text) {
    return text.empty() || text == "~" || text == "null" || text == "Null" || text == "NULL";
}

constexpr size_t ALIASED_BYTES_MAX = 16 << 20;

/// What aliases add to all documents of a text.
struct AliasExpansion {
    size_t nodes = 0;
    size_t bytes = 0;
};

}  // namespace

/// Puts the nodes of one document together.
class YamlTreeBuilder {
  public:
    YamlTreeBuilder(const YamlLimits& limits, AliasExpansion& aliased) : limits_(limits), aliased_(aliased) {}

    /// Anything between the begin and the end of a document.
    [[nodiscard]] Status take_event(const yaml_event_t& event) {
        const int line = static_cast<int>(event.start_mark.line) + 1;
        switch (event.type) {
            case YAML_SCALAR_EVENT: return scalar(event, line);
            case YAML_ALIAS_EVENT: return alias(view_of(event.data.alias.anchor), line);
            case YAML_SEQUENCE_START_EVENT:
                return open(YamlNode::Kind::sequence, line, view_of(event.data.sequence_start.anchor));
            case YAML_MAPPING_START_EVENT:
                return open(YamlNode::Kind::map, line, view_of(event.data.mapping_start.anchor));
            case YAML_SEQUENCE_END_EVENT:
            case YAML_MAPPING_END_EVENT: return close();
            default: return {};
        }
    }
    [[nodiscard]] YamlNode take() { return std::move(root_); }

  private:
    /// A node, how many nodes a reader meets below it, itself included, and how many levels.
    struct Weighed {
        YamlNode node;
        size_t weight = 1;
        size_t height = 1;
        size_t bytes = 0;  // of the scalars that a reader meets
    };
    struct Open {
        YamlNode node;
        std::string anchor;
        std::vector<Weighed> children;  // of a map: key, value, key, value
        size_t weight = 1;
        size_t height = 0;  // of the highest child
        size_t bytes = 0;
    };

    Status scalar(const yaml_event_t& event, int line) {
        const auto& scalar = event.data.scalar;
        YamlNode node;
        node.line_ = line;
        node.plain_ = scalar.style == YAML_PLAIN_SCALAR_STYLE && scalar.tag == nullptr;
        node.text_.assign(reinterpret_cast<const char*>(scalar.value), scalar.length);
        if (node.plain_ && is_null_word(node.text_))
            node.text_.clear();
        else
            node.kind_ = YamlNode::Kind::scalar;
        return add({.node = std::move(node), .bytes = scalar.length}, view_of(scalar.anchor));
    }

    Status alias(std::string_view name, int line) {
        if (const auto found = anchors_.find(std::string(name)); found != anchors_.end())
            return expand(found->second, line);
        for (const Open& node : open_)
            if (node.anchor == name) return refusal(Code::invalid, line, "an alias within its own anchor");
        return refusal(Code::invalid, line, "an alias (*name) without an anchor (&name) above");
    }

    Status expand(const Weighed& anchored, int line) {
        aliased_.nodes += anchored.weight;
        aliased_.bytes += anchored.bytes;
        if (aliased_.nodes > limits_.nodes_max) return too_many_values(line);
        if (aliased_.bytes > ALIASED_BYTES_MAX)
            return refusal(Code::exhausted, line, "aliases expand to more than {} MiB", ALIASED_BYTES_MAX >> 20);
        return add(anchored, "");
    }

    [[nodiscard]] Error too_many_values(int line) const {
        return refusal(Code::exhausted, line, "more than {} values (aliases count as often as used)",
                       limits_.nodes_max);
    }

    Status open(YamlNode::Kind kind, int line, std::string_view anchor) {
        if (open_.size() >= static_cast<size_t>(limits_.depth_max))
            return refusal(Code::exhausted, line, "nested deeper than {} levels", limits_.depth_max);
        Open next;
        next.node.kind_ = kind;
        next.node.line_ = line;
        next.anchor = anchor;
        open_.push_back(std::move(next));
        return {};
    }

    Status close() {
        Open done = std::move(open_.back());
        open_.pop_back();
        if (done.node.is_map()) {
            TRY(close_map(done));
        } else {
            std::vector<YamlNode> elements;
            elements.reserve(done.children.size());
            for (Weighed& child : done.children)
                elements.push_back(std::move(child.node));
            done.node.elements_ = std::make_shared<const std::vector<YamlNode>>(std::move(elements));
        }
        return add({std::move(done.node), done.weight, done.height + 1, done.bytes}, done.anchor);
    }

    Status add(Weighed child, std::string_view anchor) {
        const int line = child.node.line_;
        if (!anchor.empty()) anchors_.insert_or_assign(std::string(anchor), child);
        if (open_.empty()) {
            root_ = std::move(child.node);
            return {};
        }
        Open& parent = open_.back();
        parent.weight += child.weight;
        parent.bytes += child.bytes;
        parent.height = std::max(parent.height, child.height);
        // What is open grows with the text; what an alias adds is checked before it can be multiplied.
        if (parent.weight > limits_.nodes_max) return too_many_values(line);
        if (open_.size() + child.height > static_cast<size_t>(limits_.depth_max) + 1)
            return refusal(Code::exhausted, line, "nested deeper than {} levels", limits_.depth_max);
        parent.children.push_back(std::move(child));
        return {};
    }

    static Status close_map(Open& done) {
        std::vector<YamlNode::Item> items;
        items.reserve(done.children.size() / 2);
        std::unordered_set<std::string> seen;
        std::vector<const Weighed*> merged;
        for (size_t i = 0; i + 1 < done.children.size(); i += 2) {
            const YamlNode& key = done.children[i].node;
            if (key.kind_ == YamlNode::Kind::null) return refusal(Code::invalid, key.line_, "a key is missing or null");
            if (key.kind_ == YamlNode::Kind::map)
                return refusal(Code::invalid, key.line_, "a key must be a string; quote a value that begins with {}",
                               "{{");
            if (key.kind_ != YamlNode::Kind::scalar) return refusal(Code::invalid, key.line_, "a key must be a string");
            if (key.plain_ && key.text_ == "<<") {
                merged.push_back(&done.children[i + 1]);
                continue;
            }
            if (!seen.insert(key.text_).second)
                return refusal(Code::invalid, key.line_, "duplicate key \"{}\" in this map", key.text_);
            items.emplace_back(key, done.children[i + 1].node);
        }
        for (const Weighed* source : merged)
            TRY(merge(source->node, done.node.line_, seen, items));
        done.node.items_ = std::make_shared<const std::vector<YamlNode::Item>>(std::move(items));
        return {};
    }

    /// `<<: *map` or `<<: [*map, *map]`: what stands in the map itself wins, then the earlier source.
    static Status merge(const YamlNode& source,
                        int line,
                        std::unordered_set<std::string>& seen,
                        std::vector<YamlNode::Item>& items) {
        if (source.is_sequence()) {
            for (size_t i = 0; i < source.size(); i++) {
                if (!source.at(i).is_map()) return refusal(Code::invalid, line, "<< needs a map or a list of maps");
                TRY(merge(source.at(i), line, seen, items));
            }
            return {};
        }
        if (!source.is_map()) return refusal(Code::invalid, line, "<< needs a map or a list of maps");
        for (const YamlNode::Item& item : source.items())
            if (seen.insert(item.first.text()).second) items.push_back(item);
        return {};
    }

    const YamlLimits& limits_;
    AliasExpansion& aliased_;
    std::vector<Open> open_;
    std::unordered_map<std::string, Weighed> anchors_;
    YamlNode root_;
};

namespace {

/// The library's words for the usual mistakes, as what to look for.
constexpr std::pair<std::string_view, std::string_view> CAUSES[] = {
    {"mapping values are not allowed in this context", "unexpected colon; a value with \": \" in it needs quotes"},
    {"mapping keys are not allowed in this context", "unexpected key; check the indentation"},
    {"block sequence entries are not allowed in this context", "unexpected list entry (- ); check the indentation"},
    {"could not find expected ':'", "a colon is missing after this key, or a quote is not closed"},
    {"did not find expected key", "the indentation matches no key above; all keys of a map start in the same column"},
    {"did not find expected '-' indicator",
     "the indentation matches no entry above; all entries of a list start in the same column"},
    {"did not find expected ',' or '}'", "a { is not closed, or a comma is missing after it"},
    {"did not find expected ',' or ']'", "a [ is not closed, or a comma is missing after it"},
    {"did not find expected node content", "unexpected character where a value should start"},
    {"found unexpected end of stream", "a quote is not closed"},
    {"found unexpected document indicator", "a quote is not closed"},
    {"found character that cannot start any token", "a value cannot start with this character (@ ` % need quotes)"},
    {"did not find expected hexdecimal number", "an escape needs hexadecimal digits, like \\u00e4"},
    {"did not find expected alphabetic or numeric character",
     "the name of an anchor or alias can have letters, digits, _ and - only"},
    {"did not find expected <document start>", "unexpected text after the end of the document"},
};

std::string cause_of(std::string_view text, size_t line, std::string_view said) {
    for (size_t i = 1; i < line && !text.empty(); i++)
        text.remove_prefix(std::min(text.find('\n'), text.size() - 1) + 1);
    const size_t begin = std::min(text.find_first_not_of(' '), text.size());
    if (text.substr(begin).starts_with('\t')) return "this line is indented by a tab; YAML allows spaces only";
    for (const auto& [theirs, cause] : CAUSES)
        if (said == theirs) return std::string(cause);
    return std::string(said);
}

struct Parser {
    explicit Parser(std::string_view text) {
        if (yaml_parser_initialize(&raw) == 0) throw std::bad_alloc();
        yaml_parser_set_encoding(&raw, YAML_UTF8_ENCODING);
        yaml_parser_set_input_string(&raw, reinterpret_cast<const unsigned char*>(text.data()), text.size());
    }
    ~Parser() { yaml_parser_delete(&raw); }
    Parser(const Parser&) = delete;
    Parser& operator=(const Parser&) = delete;
    yaml_parser_t raw{};
};

struct Event {
    Event() = default;
    ~Event() { yaml_event_delete(&raw); }
    Event(const Event&) = delete;
    Event& operator=(const Event&) = delete;
    yaml_event_t raw{};
};

/// The line in which a no-break space, as web pages have it, stands where only a blank counts: at its begin or behind
/// `key:`. The library would take it for a letter. 0 when there is none.
int line_of_odd_blank(std::string_view text) {
    constexpr std::string_view NO_BREAK = "\u00A0";
    for (size_t at = text.find(NO_BREAK); at != std::string_view::npos; at = text.find(NO_BREAK, at + 1)) {
        const size_t begin = at == 0 ? 0 : text.rfind('\n', at - 1) + 1;  // npos + 1 is 0
        std::string_view before = text.substr(begin, at - begin);
        before.remove_prefix(std::min(before.find_first_not_of(" -"), before.size()));
        const bool key = before.ends_with(':') && before.find_first_of(" \"'#{[") == std::string_view::npos;
        if (before.empty() || key)
            return 1 + static_cast<int>(std::count(text.begin(), text.begin() + static_cast<std::ptrdiff_t>(at), '\n'));
    }
    return 0;
}

/// JSON writes characters beyond U+FFFF as two escapes ("\ud83d\ude80"), which YAML's own rules do not put together.
std::string join_surrogates(std::string_view text) {
    const auto half = [&](size_t at, uint32_t from) -> uint32_t {  // 0: none
        uint32_t value = 0;
        if (at + 6 > text.size() || text[at] != '\\' || text[at + 1] != 'u') return 0;
        const char* end = text.data() + at + 6;
        const auto [stop, error] = std::from_chars(text.data() + at + 2, end, value, 16);
        return error == std::errc() && stop == end && value >= from && value < from + 0x400 ? value : 0;
    };
    std::string out;
    size_t copied = 0;
    for (size_t at = text.find('\\'); at != std::string_view::npos; at = text.find('\\', at)) {
        const uint32_t high = half(at, 0xD800);
        const uint32_t low = high == 0 ? 0 : half(at + 6, 0xDC00);
        if (low == 0) {
            at += 2;  // what it escapes, a backslash among others, begins nothing
            continue;
        }
        out.append(text.substr(copied, at - copied));
        append_utf8(out, 0x10000 + ((high - 0xD800) << 10) + (low - 0xDC00));
        copied = at += 12;
    }
    return out.append(text.substr(copied));
}

std::optional<int64_t> digits(std::string_view text, int base) {
    std::string plain;
    for (size_t i = 0; i < text.size(); i++) {
        if (text[i] == '_' && i > 0) continue;
        plain += text[i];
    }
    if (plain.empty() || plain.front() == '-') return std::nullopt;
    int64_t value = 0;
    const auto [end, error] = std::from_chars(plain.data(), plain.data() + plain.size(), value, base);
    if (error != std::errc() || end != plain.data() + plain.size()) return std::nullopt;
    return value;
}

}  // namespace

std::optional<bool> YamlNode::as_bool() const {
    if (kind_ != Kind::scalar || !plain_) return std::nullopt;
    for (const char* yes : {"true", "True", "TRUE", "yes", "Yes", "YES", "on", "On", "ON", "y", "Y"})
        if (text_ == yes) return true;
    for (const char* no : {"false", "False", "FALSE", "no", "No", "NO", "off", "Off", "OFF", "n", "N"})
        if (text_ == no) return false;
    return std::nullopt;
}

std::optional<int64_t> YamlNode::as_int() const {
    if (kind_ != Kind::scalar || !plain_ || text_.empty()) return std::nullopt;
    std::string_view rest = text_;
    const bool negative = rest.front() == '-';
    if (negative || rest.front() == '+') rest.remove_prefix(1);
    std::optional<int64_t> value;
    if (rest.starts_with("0x") || rest.starts_with("0X"))
        value = digits(rest.substr(2), 16);
    else if (rest.starts_with("0b"))
        value = digits(rest.substr(2), 2);
    else if (rest.starts_with("0o"))
        value = digits(rest.substr(2), 8);
    else
        value = digits(rest, 10);
    if (value && negative) value = -*value;
    return value;
}

std::optional<double> YamlNode::as_double() const {
    if (kind_ != Kind::scalar || !plain_) return std::nullopt;
    if (const auto integer = as_int()) return static_cast<double>(*integer);
    std::string_view rest = text_;
    if (rest == ".nan" || rest == ".NaN" || rest == ".NAN") return std::numeric_limits<double>::quiet_NaN();
    const bool negative = rest.starts_with('-');
    if (negative || rest.starts_with('+')) rest.remove_prefix(1);
    if (rest == ".inf" || rest == ".Inf" || rest == ".INF")
        return negative ? -std::numeric_limits<double>::infinity() : std::numeric_limits<double>::infinity();
    return parse_double(text_);
}

size_t YamlNode::size() const {
    if (kind_ == Kind::sequence) return elements_->size();
    if (kind_ == Kind::map) return items_->size();
    return 0;
}

const YamlNode& YamlNode::at(size_t index) const {
    static const YamlNode nothing;
    return kind_ == Kind::sequence && index < elements_->size() ? (*elements_)[index] : nothing;
}

const std::vector<YamlNode::Item>& YamlNode::items() const {
    static const std::vector<Item> none;
    return kind_ == Kind::map ? *items_ : none;
}

const YamlNode* YamlNode::find(std::string_view key) const {
    for (const Item& item : items())
        if (item.first.text_ == key) return &item.second;
    return nullptr;
}

Result<std::vector<YamlNode>> parse_yaml(std::string_view text, const YamlLimits& limits) {
    if (text.size() > limits.text_bytes_max)
        return make_error(Code::exhausted, "the YAML has {} bytes, the limit is {}", text.size(),
                          limits.text_bytes_max);
    if (const size_t good = utf8_prefix(text); good < text.size()) {
        const auto line = 1 + std::count(text.begin(), text.begin() + static_cast<std::ptrdiff_t>(good), '\n');
        return make_error(Code::invalid, "line {}: not UTF-8", line);
    }
    const auto control = std::find_if(text.begin(), text.end(), [](char c) {
        return static_cast<unsigned char>(c) < 0x20 && c != '\n' && c != '\r' && c != '\t';
    });
    if (control != text.end())
        return make_error(Code::invalid, "line {}: control characters are not allowed",
                          1 + std::count(text.begin(), control, '\n'));
    if (const int line = line_of_odd_blank(text); line > 0)
        return make_error(Code::invalid, "line {}: found a no-break space; replace it with an ordinary space", line);
    std::vector<YamlNode> documents;
    const std::string joined = join_surrogates(text);
    Parser parser(joined);
    AliasExpansion aliased;
    std::optional<YamlTreeBuilder> builder;
    while (true) {
        if (!has_request_memory()) TRY(check_request_memory());
        Event event;
        if (yaml_parser_parse(&parser.raw, &event.raw) == 0) {
            const std::string_view said = parser.raw.problem == nullptr ? "invalid YAML" : parser.raw.problem;
            // An open quote is known at the end of the text and meant where it begins.
            const bool quote = said.starts_with("found unexpected") && parser.raw.context != nullptr;
            const size_t line = (quote ? parser.raw.context_mark : parser.raw.problem_mark).line + 1;
            return make_error(Code::invalid, "line {}: {}", line, cause_of(text, line, said));
        }
        switch (event.raw.type) {
            case YAML_STREAM_END_EVENT: {
                // The tree shares what aliases repeat, but its readers copy it.
                constexpr uint64_t COPIED_NODE_BYTES = 128;
                constexpr uint64_t TEXT_COPIES = 4;
                if (aliased.nodes > 0)
                    TRY(check_request_memory(aliased.nodes * COPIED_NODE_BYTES + aliased.bytes * TEXT_COPIES));
                return documents;
            }
            case YAML_DOCUMENT_START_EVENT:
                if (documents.size() == limits.documents_max)
                    return make_error(Code::exhausted, "more than {} documents", limits.documents_max);
                builder.emplace(limits, aliased);
                break;
            case YAML_DOCUMENT_END_EVENT: documents.push_back(builder->take()); break;
            default:
                if (builder) TRY(builder->take_event(event.raw));
        }
    }
}

namespace {

void print_scalar(const YamlNode& node, std::string& out) {
    // What was read without quotes on one line means the same without quotes again, except where flow had other rules.
    if (node.is_plain() && node.text().find_first_of("\n#:{}[],&*!|>'\"%@`") == std::string::npos)
        out += node.text();
    else
        append_json_string(out, node.text());
}

void print_node(const YamlNode& node,
                const std::function<bool(std::string_view)>& secret,
                size_t indent,
                bool behind_dash,
                std::string& out) {
    bool first = true;
    const auto begin_line = [&] {
        if (!first || !behind_dash) out.append(indent, ' ');
        first = false;
    };
    const auto child = [&](const YamlNode& value, size_t deeper, bool dash) {
        if (value.is_scalar()) {
            if (!dash) out += ' ';
            print_scalar(value, out);
            out += '\n';
        } else if (value.size() == 0) {
            out += std::string(dash ? "" : " ") + (value.is_map() ? "{}\n" : value.is_sequence() ? "[]\n" : "null\n");
        } else {
            if (!dash) out += '\n';
            print_node(value, secret, deeper, dash, out);
        }
    };
    for (size_t i = 0; node.is_sequence() && i < node.size(); i++) {
        begin_line();
        out += "- ";
        child(node.at(i), indent + 2, true);
    }
    for (const YamlNode::Item& item : node.items()) {
        begin_line();
        print_scalar(item.first, out);
        out += ':';
        if (secret && secret(item.first.text()) && !item.second.is_null())
            out += " <secret>\n";
        else
            child(item.second, indent + (item.second.is_sequence() ? 0 : 2), false);
    }
}

}  // namespace

std::string print_yaml(const YamlNode& node, const std::function<bool(std::string_view)>& secret) {
    std::string out;
    if (node.is_scalar())
        print_scalar(node, out), out += '\n';
    else
        print_node(node, secret, 0, false, out);
    return out;
}

Result<YamlNode> parse_yaml_document(std::string_view text, const YamlLimits& limits) {
    std::vector<YamlNode> documents = TRY(parse_yaml(text, limits));
    if (documents.empty()) return YamlNode{};
    if (documents.size() > 1)
        return make_error(Code::invalid, "line {}: unexpected second document", documents[1].line());
    return std::move(documents.front());
}

}  // namespace belfry
