#include "support/random_logs.h"

#include "base/utf8.h"
#include "query/literal.h"
#include "query/logql/label_name.h"

#include <fmt/core.h>

namespace belfry::test {
namespace {

constexpr size_t REMEMBERED = 400;

std::string in_quotes(std::string_view text) {
    std::string out;
    query::append_quoted(out, text);
    return out;
}

std::string escaped_regex(std::string_view text) {
    std::string out;
    for (const char c : text) {
        if (std::string_view(R"(\.+*?()|[]{}^$)").find(c) != std::string_view::npos) out += '\\';
        out += c;
    }
    return out;
}

}  // namespace

// ------------------------------------------------------------------ lines

std::string RandomLogs::value(Kind kind) {
    switch (kind) {
        case Kind::small: return std::to_string(below(chance(3) ? 1'000 : 12));
        case Kind::digits:
            return one_of<const char*>(
                {"007", "18446744073709551616", "9223372036854775807", "0", "00", "1234567890123"});
        case Kind::decimal: return fmt::format("{}.{}", below(9), chance(3) ? "50" : std::to_string(below(100)));
        case Kind::signs: return one_of<const char*>({"-5", "1e3", "-0.5", "2E-2", "-0", "12"});
        case Kind::duration:
            return fmt::format("{}{}", below(900), one_of<const char*>({"ms", "s", "µs", ".5s", "m3s"}));
        case Kind::size: return fmt::format("{}{}", below(900), one_of<const char*>({"KB", "MiB", "B", "kB"}));
        case Kind::id: return fmt::format("{:0{}x}", random_(), chance(2) ? 16 : 32);
        case Kind::address: return fmt::format("10.0.{}.{}{}", below(3), below(256), chance(4) ? ":8080" : "");
        case Kind::time: return fmt::format("2026-12-24T10:{:02}:{:02}.{:03}Z", below(60), below(60), below(1'000));
        case Kind::level: return one_of<const char*>({"info", "info", "error", "warn", "INFO", "debug"});
        case Kind::word: return fmt::format("user{}", below(20));
        case Kind::text:
            return one_of<const char*>({"cache miss", "a \"quoted\" word", "größe 5 日本", "tab\there", "back\\slash",
                                        "a=b", "<b>&amp;</b>", "\x1B[31mred\x1B[0m", "{\"in\":1}", "retry 3 of 5",
                                        "it's 😀"});
        case Kind::empty: break;
    }
    return "";
}

std::vector<RandomLogs::Field> RandomLogs::shape(int depth) {
    static constexpr const char* KEYS[] = {
        "status", "took", "level", "msg", "http", "user.id",        "id7", "a b",        "1st", "größe", "p99", "host",
        "pod",    "size", "x",     "",    "path", "detected_level", "ip",  "x_extracted"};
    std::vector<Field> out;
    for (uint64_t i = 1 + below(6); i > 0; --i) {
        Field& field = out.emplace_back();
        field.key = one_of(KEYS);
        field.kind = static_cast<Kind>(below(static_cast<uint64_t>(Kind::empty) + 1));
        field.is_quoted = chance(2);
        if (depth < 3 && chance(7)) field.members = shape(depth + 1);
    }
    return out;
}

void RandomLogs::make_programs() {
    static constexpr const char* APPS[] = {"json", "logfmt", "text", "mixed"};
    const uint64_t hosts = chance(3) ? 5 : 1;  // many blocks of few lines, or few of many
    for (const char* app : APPS)
        for (uint64_t host = 0; host < hosts; ++host) {
            Program& program = programs_.emplace_back();
            program.app = app;
            program.labels = model::Labels{{"app", app}, {"host", fmt::format("h{}", host)}};
            for (uint64_t i = 1 + below(3); i > 0; --i)
                program.shapes.push_back(shape(0));
        }
}

std::string RandomLogs::in_json(const std::string& text) {
    std::string out = "\"";
    for (const char c : text) {
        if (c == '"' || c == '\\')
            (out += '\\') += c;
        else if (static_cast<unsigned char>(c) < ' ' || (static_cast<unsigned char>(c) < 0x80 && chance(200)))
            out += fmt::format("\\u{:04x}", static_cast<unsigned char>(c));
        else
            out += c;
    }
    return out += '"';
}

std::string RandomLogs::json(const std::vector<Field>& shape, const std::string& above) {
    std::string out = "{";
    for (const Field& field : shape) {
        if (chance(15)) continue;
        std::string name = above;
        if (!name.empty() && *field.key != '\0') name += '_';
        logql::append_label_name(name, field.key);
        for (uint64_t times = chance(30) ? 2 : 1; times > 0; --times) {
            if (out.size() > 1) out += chance(20) ? " ,\t" : ",";
            out += in_json(field.key) + (chance(20) ? " : " : ":");
            if (!field.members.empty()) {
                out += json(field.members, name);
                continue;
            }
            const std::string one = value(field.kind);
            const bool is_number =
                field.kind == Kind::small || field.kind == Kind::decimal || field.kind == Kind::signs;
            if (chance(40))
                out += one_of<const char*>({"null", "true", "false", "[]", "[1,{\"status\":3}]", "{}"});
            else
                out += is_number && !field.is_quoted ? one : in_json(one);
            remember(name, one);
        }
    }
    return out += '}';
}

std::string RandomLogs::logfmt(const std::vector<Field>& shape) {
    std::string out;
    for (const Field& field : shape) {
        if (chance(15)) continue;
        if (!out.empty()) out += chance(20) ? "  " : " ";
        std::string name;
        logql::append_label_name(name, field.key);
        const std::string one = value(field.kind);
        remember(name, one);
        const bool needs_quotes = one.find_first_of(" =\"\t") != std::string::npos;
        out += field.key;
        if (chance(40)) continue;  // a flag
        out += '=';
        out += needs_quotes || field.is_quoted ? in_json(one) : one;
        if (chance(60)) out += one_of<const char*>({"\"", "=", " =x", "\"unfinished"});
    }
    return out;
}

std::string RandomLogs::text(const std::vector<Field>& shape) {
    std::string out = "GET";
    for (const Field& field : shape) {
        const std::string one = value(field.kind);
        remember("path", one);
        out += fmt::format("{}{}{}", field.is_quoted ? " " : "/", field.is_quoted ? field.key : "", one);
    }
    if (chance(10)) out += "\n\tat com.example.Main(Main.java:" + value(Kind::small) + ")";
    return out;
}

std::string RandomLogs::next(const Program& program) {
    app_ = program.app;
    const std::vector<Field>& shape = program.shapes[below(program.shapes.size())];
    if (program.app == "json") return json(shape, "");
    if (program.app == "logfmt") return logfmt(shape);
    if (program.app == "text") return text(shape);
    std::string out = chance(2) ? json(shape, "") : chance(2) ? logfmt(shape) : text(shape);
    if (chance(4)) out.resize(below(out.size() + 1));
    if (chance(4) && !out.empty()) out[below(out.size())] = "\"\\{}[],:= x0"[below(12)];
    return out;
}

std::vector<NewLine> RandomLogs::lines(size_t count, int64_t begin_ns, int64_t end_ns) {
    static constexpr int64_t UNITS_NS[] = {1, 1'000'000, 1'000'000'000};
    if (programs_.empty()) make_programs();
    const auto range = static_cast<uint64_t>(end_ns - begin_ns);

    std::vector<NewLine> out;
    while (out.size() < count) {
        const Program& program = programs_[below(programs_.size())];
        int64_t time_ns = begin_ns + static_cast<int64_t>(below(range));
        const int64_t unit_ns = one_of(UNITS_NS);
        time_ns = std::max(begin_ns, time_ns / unit_ns * unit_ns);
        if (!times_.insert(time_ns).second) continue;
        NewLine& line = out.emplace_back(NewLine{program.labels, time_ns, next(program)});
        if (chance(3)) line.metadata.emplace_back(model::LEVEL_LABEL, one_of<const char*>({"info", "error", "warn"}));
        if (chance(9)) line.metadata.emplace_back("pod", value(Kind::word));
        if (chance(2'000)) line.text += std::string(20'000 + below(80'000), 'y') + " end";
        std::vector<std::string>& texts = written_[app_].texts;
        if (texts.size() < REMEMBERED) texts.push_back(line.text.substr(0, 300));
    }
    return out;
}

void RandomLogs::remember(const std::string& name, const std::string& value) {
    std::vector<Seen>& fields = written_[app_].fields;
    if (fields.size() < REMEMBERED)
        fields.push_back({name, value});
    else if (chance(10))
        fields[below(REMEMBERED)] = {name, value};
}

// ------------------------------------------------------------------ queries

std::string RandomLogs::part_of_line() {
    const std::string& text = written_[app_].texts[below(written_[app_].texts.size())];
    if (text.empty()) return "x";
    const std::string part = text.substr(below(text.size()), 1 + below(chance(3) ? 25 : 6));
    return is_utf8(part) ? part : "x";
}

std::string RandomLogs::label() {
    if (chance(12)) return one_of<const char*>({"app", "host", "pod", "detected_level", "nothing"});
    const std::string& name = seen().name;
    return name.empty() ? "status" : name;
}

std::string RandomLogs::selector() {
    static constexpr const char* APPS[] = {"json", "json", "logfmt", "logfmt", "text", "mixed"};
    app_ = one_of(APPS);
    switch (below(6)) {
        case 0: return fmt::format(R"({{app="{}", host="h{}"}})", app_, below(5));
        case 1: return fmt::format(R"({{app="{}", host!="h1"}})", app_);
        case 2: return fmt::format(R"({{app=~"{}|none"}})", app_);
        default: return fmt::format(R"({{app="{}"}})", app_);
    }
}

std::string RandomLogs::line_filter() {
    const std::string part = part_of_line();
    switch (below(10)) {
        case 0: return " != " + in_quotes(part);
        case 1: return " |~ " + in_quotes(escaped_regex(part));
        case 2: return " |~ " + in_quotes("(?i)" + escaped_regex(part));
        case 3:
            return " |~ " + in_quotes(escaped_regex(part) + one_of<const char*>({".*", "[0-9]+", "\\d", "|x", "?"}));
        case 4: return " !~ " + in_quotes(escaped_regex(part));
        case 5: return " |= " + in_quotes(part) + " or " + in_quotes(part_of_line());
        case 6: return " |> " + in_quotes("<_>" + part + "<_>");
        default: return " |= " + in_quotes(part);
    }
}

std::string RandomLogs::parser() {
    const bool is_json = app_ == "json" || (app_ == "mixed" && chance(2));
    if (app_ == "text" || chance(15))
        return one_of<const char*>(
            {R"( | pattern "<method>/<path> <x>")", R"re( | regexp "(?P<status>[0-9]+)(?P<x>.)")re"});
    if (is_json) return chance(10) ? R"( | json status="status", x="http.path")" : " | json";
    return one_of<const char*>(
        {" | logfmt", " | logfmt", " | logfmt", " | logfmt --keep-empty", R"( | logfmt x="status", took)"});
}

std::string RandomLogs::condition(int depth) {
    if (depth < 2 && chance(5))
        return fmt::format("({} {} {})", condition(depth + 1), one_of<const char*>({"and", "or", ","}),
                           condition(depth + 1));
    const Seen& field = seen();
    const std::string name = field.name.empty() || chance(9) ? label() : field.name;
    const char* const comparison = one_of<const char*>({">", "<", ">=", "<=", "==", "!="});
    switch (below(9)) {
        case 0: return fmt::format("{} {} {}", name, comparison, below(1'000));
        case 1: return fmt::format("{} {} {}", name, comparison, one_of<const char*>({"5", "0.5", "1e3", "7"}));
        case 2: return fmt::format("{} {} {}ms", name, comparison, below(900));
        case 3: return fmt::format("{} {} {}KB", name, comparison, below(900));
        case 4: return fmt::format("{}!={}", name, in_quotes(chance(3) ? "" : field.value));
        case 5: return fmt::format("{}=~{}", name, in_quotes(escaped_regex(field.value) + (chance(2) ? ".*" : "")));
        case 6: return chance(3) ? name + R"(=ip("10.0.1.0/24"))" : fmt::format("{}=\"\"", name);
        default: return fmt::format("{}={}", name, in_quotes(field.value));
    }
}

std::string RandomLogs::rewriting() {
    const std::string name = label();
    switch (below(8)) {
        case 0: return fmt::format(" | line_format \"{{{{.{}}}}}\"", name);
        case 1: return fmt::format(" | line_format \"{{{{.{}}}}} {{{{__line__ | upper}}}}\"", name);
        case 2: return fmt::format(" | label_format x={}", name);
        case 3: return fmt::format(" | label_format status=\"{{{{.{}}}}}!\"", name);
        case 4: return fmt::format(" | drop {}, {}={}", name, label(), in_quotes(seen().value));
        case 5: return fmt::format(" | keep {}, app", name);
        case 6: return " | decolorize";
        default: return fmt::format(" | drop {}", name);
    }
}

std::string RandomLogs::stages() {
    std::string out;
    if (chance(3)) out += line_filter();
    if (chance(9)) out += rewriting();
    if (!chance(4)) {
        out += parser();
        if (!chance(3)) out += " | " + condition(0);
        if (chance(5)) out += line_filter();
        if (chance(5)) out += " | " + condition(0);
        if (chance(5)) out += rewriting();
        if (chance(9)) out += parser();
    } else if (chance(3)) {
        out += " | " + condition(0);
    }
    return out;
}

std::string RandomLogs::grouping() {
    const std::string second = chance(2) ? "" : chance(2) ? ", detected_level" : ", " + label();
    return fmt::format("{} ({}{})", chance(5) ? "without" : "by", label(), second);
}

std::string RandomLogs::query() {
    std::string lines = selector() + stages();
    if (chance(3)) return lines;
    // most questions about numbers are of no use when a line cannot be read
    if (!chance(3)) lines += one_of<const char*>({R"( | __error__="")", " | drop __error__, __error_details__"});
    static constexpr const char* COUNTS[] = {"count_over_time", "count_over_time", "rate",
                                             "bytes_over_time", "bytes_rate",      "absent_over_time"};
    static constexpr const char* MEASURES[] = {"sum_over_time",     "rate",
                                               "absent_over_time",  "avg_over_time",
                                               "min_over_time",     "max_over_time",
                                               "stddev_over_time",  "stdvar_over_time",
                                               "last_over_time",    "first_over_time",
                                               "quantile_over_time"};
    static constexpr const char* RANGES[] = {"20s", "1m", "90s", "3m", "10m"};
    static constexpr const char* OFFSETS[] = {"", "", "", " offset 45s", " offset -30s"};
    const std::string range = fmt::format("[{}]{}", one_of(RANGES), one_of(OFFSETS));
    std::string out;
    if (chance(3)) {
        const std::string_view function = one_of(MEASURES);
        const std::string name = label();
        const std::string unwrapped = chance(4)   ? fmt::format("duration({})", name)
                                      : chance(4) ? fmt::format("bytes({})", name)
                                                  : name;
        out = fmt::format(R"({}({}{} | unwrap {} | __error__="" {}))", function,
                          function == "quantile_over_time" ? "0.9, " : "", lines, unwrapped, range);
        const bool takes_grouping = function != "sum_over_time" && function != "rate" && function != "absent_over_time";
        if (takes_grouping && chance(2)) out += ' ' + grouping();
    } else {
        out = fmt::format("{}({} {})", one_of(COUNTS), lines, range);
    }
    if (chance(4)) return out;
    return fmt::format("{} {} ({})", one_of<const char*>({"sum", "sum", "sum", "avg", "min", "max", "count"}),
                       chance(4) ? "" : grouping(), out);
}

}  // namespace belfry::test
