#include "events/stack_trace.h"

#include "base/ascii.h"

#include <algorithm>
#include <initializer_list>
#include <optional>
#include <span>

namespace belfry::events {
namespace {

using StackLines = std::span<const std::string_view>;
using Fragments = std::initializer_list<std::string_view>;
constexpr size_t NOT_FOUND = std::string_view::npos;
constexpr std::string_view DECIMAL_DIGITS = "0123456789";

bool contains_any(std::string_view text, Fragments parts) {
    return std::any_of(parts.begin(), parts.end(), [&](std::string_view part) { return text.find(part) != NOT_FOUND; });
}

bool starts_with_any(std::string_view text, Fragments parts) {
    return std::any_of(parts.begin(), parts.end(),
                       [&](std::string_view part) { return text.starts_with(part.front()) && text.starts_with(part); });
}

std::string_view text_after(std::string_view text, std::string_view marker) {
    const size_t at = text.find(marker);
    return at == NOT_FOUND ? std::string_view() : text.substr(at + marker.size());
}

bool is_name_byte(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '.' ||
           c == '$' || c == '<' || c == '>' || static_cast<unsigned char>(c) >= 0x80;
}

std::string_view leading_name(std::string_view text) {
    return {text.begin(), std::find_if_not(text.begin(), text.end(), is_name_byte)};
}

/// "Type", "Type: message", "Type [CODE]: message" or .NET's "SqlException (CODE): message".
bool read_exception_header(std::string_view line, StackTrace& out) {
    const std::string_view type = leading_name(line);
    const std::string_view rest = line.substr(type.size());
    if (type.empty() || DECIMAL_DIGITS.find(type.front()) != NOT_FOUND) return false;
    const bool has_code = type.ends_with("Exception") && rest.starts_with(" (") && contains_any(rest, {"): "});
    if (!rest.empty() && rest != ":" && !has_code && !starts_with_any(rest, {": ", " ["})) return false;
    out.type = type;
    out.message = text_after(rest, ": ");
    return true;
}

/// The header may follow a logger's prefix, and its message may have several lines.
void find_exception_header(StackLines lines, StackTrace& out) {
    const auto names_exception = [](std::string_view name) {
        return name.ends_with("Error") || name.ends_with("Exception");
    };
    for (size_t i = lines.size(); i-- > 0;) {
        if (!contains_any(lines[i], {"Error", "Exception"})) continue;
        for (std::string_view rest = lines[i]; !rest.empty();) {
            const std::string_view name = leading_name(rest);
            if (names_exception(name) && read_exception_header(rest, out)) {
                // console.error("Error:", error)
                if (name == "Error" && names_exception(leading_name(out.message)))
                    read_exception_header(out.message, out);
                out.is_cause = trim_blanks(lines[i]).starts_with("---> ");  // .NET's inner exception
                return;
            }
            rest.remove_prefix(std::max<size_t>(1, name.size()));
        }
    }
    if (!lines.empty()) read_exception_header(lines.back(), out);
}

/// Of chained exceptions, the last one is the one that was raised.
StackTrace parse_python_stack(StackLines lines) {
    StackTrace out{.syntax = StackSyntax::python};
    for (std::string_view line : lines) {
        if (trim_blanks(line).starts_with("| ")) line = text_after(line, "| ");  // in an exception group
        if (trim_blanks(line).starts_with("File \"")) {
            if (!out.type.empty()) out = {.syntax = StackSyntax::python};
            const std::string_view rest = text_after(line, "\"");
            const std::string_view file = rest.substr(0, rest.find('"'));
            out.frames.push_back(
                {text_after(rest, ", in "), file,
                 contains_any(file, {"-packages", "/lib/python", "/lib64/python", "\\Lib\\", "<frozen "})});
        } else if (!out.frames.empty() && out.type.empty()) {
            read_exception_header(line, out);
        }
    }
    std::reverse(out.frames.begin(), out.frames.end());
    return out;
}

/// What follows the indented "at " of Java and Node.js.
std::string_view call_site_of(std::string_view line) {
    const std::string_view text = trim_blanks(line);
    return text.starts_with("at ") && text.data() != line.data() ? text.substr(3) : std::string_view();
}

/// "app//shop.Cart.total(Cart.java:12)"
std::optional<StackFrame> read_java_frame(std::string_view site) {
    const size_t open = site.find('(');
    std::string_view name = site.substr(0, open);
    if (open == NOT_FOUND || name.find(' ') != NOT_FOUND || name.find('.') == NOT_FOUND) return std::nullopt;
    if (name.find('/') != NOT_FOUND) name.remove_prefix(name.rfind('/', name.find('$')) + 1);
    return StackFrame{
        name,
        {},
        contains_any(name, {"$$"}) ||
            starts_with_any(name,
                            {"System.", "Microsoft.", "Npgsql.", "PDO", "Illuminate.", "Symfony.", "Doctrine."}) ||
            starts_with_any(
                name, {"java.",          "javax.",         "jakarta.",        "jdk.",        "sun.",
                       "com.sun.",       "kotlin",         "scala.",          "org.apache.", "org.springframework.",
                       "org.eclipse.",   "org.hibernate.", "org.postgresql.", "com.mysql.",  "com.zaxxer.",
                       "com.fasterxml.", "com.google.",    "io.netty.",       "io.grpc.",    "io.opentelemetry.",
                       "okhttp3.",       "reactor."})};
}

/// "async total (/app/cart.js:12:5)" or "/app/cart.js:12:5"
std::optional<StackFrame> read_node_frame(std::string_view site) {
    if (site.starts_with("async ")) site = text_after(site, " ");
    if (site.ends_with(" {")) site.remove_suffix(2);  // the error's properties follow
    StackFrame out{.file = site};
    if (site.ends_with(')')) {
        out.function = site.substr(0, std::min(site.find(" ("), site.find(" [as ")));
        out.file = text_after(site.substr(0, site.size() - 1), " (");
    }
    const std::string_view located = out.file;
    out.file = located.substr(0, located.find_last_not_of("0123456789:") + 1);
    if (!located.substr(out.file.size()).starts_with(':') || out.file.find_first_of("./:[") == NOT_FOUND)
        return std::nullopt;
    out.is_library = contains_any(out.file, {"node_modules"}) || starts_with_any(out.file, {"node:", "internal/"});
    return out;
}

/// `first` is the line of the first frame. A cause omits the frames that it shares with its wrapper.
StackTrace parse_java_stack(StackLines lines, size_t first) {
    constexpr size_t CAUSES_MAX = 32;
    StackTrace out{.syntax = StackSyntax::java};
    find_exception_header(lines.first(first), out);
    std::vector<std::vector<StackFrame>> chain(1);
    chain.front().reserve(lines.size());
    bool is_suppressed = false;
    for (const std::string_view line : lines.subspan(first)) {
        if (line.starts_with("Caused by: ") && chain.size() < CAUSES_MAX) {
            out.is_cause |= read_exception_header(text_after(line, ": "), out);
            chain.emplace_back();
            is_suppressed = false;
        }
        is_suppressed |= trim_blanks(line).starts_with("Suppressed: ");
        if (const auto frame = read_java_frame(call_site_of(line)); frame && !is_suppressed)
            chain.back().push_back(*frame);
    }
    out.frames = std::move(chain.back());
    for (size_t i = chain.size() - 1; i-- > 0;)
        out.frames.insert(out.frames.end(), chain[i].begin(), chain[i].end());
    return out;
}

StackTrace parse_node_stack(StackLines lines, size_t first) {
    StackTrace out{.syntax = StackSyntax::node};
    while (first > 0 && !call_site_of(lines[first - 1]).empty())
        --first;  // native frames have no location
    find_exception_header(lines.first(first), out);
    for (const std::string_view line : lines.subspan(first)) {
        if (call_site_of(line).empty()) break;
        if (const auto frame = read_node_frame(call_site_of(line))) out.frames.push_back(*frame);
    }
    return out;
}

/// A frame is a function on one line and its indented file on the next. Only the first goroutine counts.
StackTrace parse_go_stack(StackLines lines, size_t first) {
    StackTrace out{.syntax = StackSyntax::go};
    for (const std::string_view line : lines.first(first)) {
        for (const std::string_view marker : {"panic", "fatal error"}) {
            const std::string_view rest = text_after(line, marker);
            if (!out.type.empty() || !starts_with_any(rest, {": ", " serving "})) continue;
            out.type = marker;
            out.message = text_after(rest.substr(0, rest.find(" [recovered")), ": ");
        }
    }
    out.is_report_site = out.type.empty();
    for (size_t i = first; i + 1 < lines.size() && lines[i + 1].starts_with('\t'); i += 2) {
        std::string_view name = lines[i];
        if (name.starts_with("created by ")) break;
        if (name.ends_with(')')) name = name.substr(0, name.rfind('('));
        if (name == "panic" || name == "runtime.gopanic") {
            out.frames.clear();  // those of the handler that recovered
            out.is_report_site = false;
            continue;
        }
        out.frames.push_back(
            {name,
             {},
             contains_any(lines[i + 1], {"@v", "/vendor/"}) ||
                 starts_with_any(name, {"runtime.", "runtime/", "net.", "net/", "reflect.", "sync.", "internal/",
                                        "database/sql", "encoding/", "go.opentelemetry.io/"})});
    }
    return out;
}

/// "from /app/cart.rb:12:in `total'", or "in 'Cart#total'" since Ruby 3.4
std::optional<StackFrame> read_ruby_frame(std::string_view line) {
    const std::string_view quoted = text_after(line, ":in ");
    if (!starts_with_any(quoted, {"`", "'"})) return std::nullopt;
    std::string_view file = line.substr(0, line.find(":in "));
    file = file.substr(0, file.rfind(':'));
    file.remove_prefix(file.find_last_of(" \t") + 1);
    // Rails prints a gem's frame as "rack (3.0.8) lib/rack.rb:1:in".
    const bool is_library =
        contains_any(file, {"/gems/", "/lib/ruby/", "<internal:"}) || contains_any(line, {") lib/"});
    return StackFrame{quoted.substr(1, quoted.find('\'', 1) - 1), file, is_library};
}

/// The first frame ends with ": message (Type)", as does that of a cause. Rails logs "Type (message):" above it instead.
StackTrace parse_ruby_stack(StackLines lines, size_t first) {
    StackTrace out{.syntax = StackSyntax::ruby};
    for (const std::string_view line : lines.first(first)) {
        const std::string_view rest = text_after(line, " (");
        if (!out.type.empty() || !rest.ends_with("):")) continue;
        out.type = line.substr(0, line.find(" ("));
        out.type.remove_prefix(out.type.rfind(' ') + 1);
        out.message = rest.substr(0, rest.size() - 2);
    }
    for (const std::string_view line : lines.subspan(first)) {
        const auto frame = read_ruby_frame(line);
        if (!frame) continue;
        const std::string_view header = text_after(text_after(line, ":in "), "': ");
        if (const size_t open = header.rfind(" ("); open != NOT_FOUND && header.ends_with(')')) {
            if (!out.frames.empty()) break;
            out.type = header.substr(open + 2, header.size() - open - 3);
            out.message = header.substr(0, open);
        }
        out.frames.push_back(*frame);
    }
    return out;
}

/// Without the extension and a bundler's hash. Frameworks prescribe some file names, which keep their directory.
std::string module_of_file(std::string_view path) {
    constexpr size_t HASH_LENGTH_MIN = 8;
    const size_t slash = path.find_last_of("/\\");
    std::string_view name = path.substr(slash + 1);
    name = name.substr(0, name.find('.'));
    // Only a hash of the minimum length, as Vite's, can contain a dash.
    if (const size_t dash = name.rfind('-', name.size() - HASH_LENGTH_MIN - 1);
        name.size() > HASH_LENGTH_MIN && dash != NOT_FOUND &&
        (name.size() - dash == HASH_LENGTH_MIN + 1 || dash == name.rfind('-')) &&
        name.find_first_not_of("abcdefghijklmnopqrstuvwxyz-", dash + 1) != NOT_FOUND)
        name = name.substr(0, dash);
    if (slash == NOT_FOUND ||
        (name != "__init__" && name != "views" && name != "models" && name != "route" && name != "page"))
        return std::string(name);
    std::string_view directory = path.substr(0, slash);
    directory.remove_prefix(directory.find_last_of("/\\") + 1);
    return normalize_message(directory).append("/").append(name);
}

}  // namespace

StackTrace parse_stack_trace(std::string_view text) {
    constexpr size_t USUAL_LINES = 64;
    std::vector<std::string_view> lines;
    lines.reserve(USUAL_LINES);
    while (!text.empty()) {
        const std::string_view line = text.substr(0, text.find('\n'));
        lines.push_back(line.ends_with('\r') ? line.substr(0, line.size() - 1) : line);
        text.remove_prefix(std::min(text.size(), line.size() + 1));
    }
    for (size_t i = 0; i < lines.size(); ++i) {
        if (contains_any(text_after(lines[i], "  File \""), {"\", line "})) return parse_python_stack(lines);
        const std::string_view site = call_site_of(lines[i]);
        if (read_java_frame(site)) return parse_java_stack(lines, i);
        if (read_node_frame(site)) return parse_node_stack(lines, i);
        if (i > 0 && lines[i].starts_with('\t') && contains_any(lines[i], {".go:"}))
            return parse_go_stack(lines, i - 1);
        if (read_ruby_frame(lines[i])) return parse_ruby_stack(lines, i);
    }
    return {};
}

std::string normalize_frame(const StackFrame& frame) {
    std::string out;
    out.reserve(frame.function.size());
    const bool is_generated = contains_any(frame.function, {"__"});
    for (const char c : frame.function) {
        // Compilers number closures and proxies: lambda$total$3, main.run.func2.1, $Proxy41, <Total>b__4_0.
        const bool is_ordinal = c >= '0' && c <= '9' &&
                                (is_generated || out.ends_with('$') || out.ends_with('.') || out.ends_with(".func") ||
                                 out.ends_with("$Proxy"));
        if (!is_ordinal) out += c;
    }
    out.resize(std::min(out.size(), out.find("$$")));
    if (frame.file.empty()) return out;
    return out.empty() ? module_of_file(frame.file) : out + " (" + module_of_file(frame.file) + ")";
}

std::string normalize_message(std::string_view message) {
    std::string out;
    while (!message.empty()) {
        const bool is_quote = message.front() == '"' || message.front() == '\'';
        const size_t close = is_quote ? message.find(message.front(), 1) : NOT_FOUND;
        const std::string_view word =
            message.substr(0, close != NOT_FOUND ? close + 1 : std::max<size_t>(1, message.find_first_of(" =,()[]")));
        out += close != NOT_FOUND || word.find_first_of("0123456789@/") != NOT_FOUND ? "#" : word;
        message.remove_prefix(word.size());
    }
    return out;
}

}  // namespace belfry::events
