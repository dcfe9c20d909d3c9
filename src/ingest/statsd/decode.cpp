#include "ingest/statsd/decode.h"

#include "base/number.h"
#include "ingest/statsd/dimensions.h"
#include "ingest/statsd/stats.h"

#include <algorithm>

namespace belfry::ingest::statsd {
namespace {

struct TypeName {
    std::string_view name;
    Kind kind;
};
constexpr TypeName TYPES[] = {{"c", Kind::counter},      {"g", Kind::gauge},        {"ms", Kind::distribution},
                              {"h", Kind::distribution}, {"d", Kind::distribution}, {"s", Kind::set},
                              {"r", Kind::rate}};

std::string shown(std::string_view text) {
    constexpr size_t SHOWN_BYTES = 40;
    return std::string(text.substr(0, SHOWN_BYTES));
}

// Up to the next bar, which is taken away. Bars in a dictionary's texts are its own.
std::string_view take_section(std::string_view& rest) {
    size_t length = rest.find('|');
    if (rest.starts_with("#{")) {
        const std::optional<size_t> dict = dict_length(rest.substr(1));
        if (dict) length = rest.find('|', 1 + *dict);
    }
    const std::string_view section = rest.substr(0, length);
    rest.remove_prefix(std::min(section.size() + 1, rest.size()));
    return section;
}

// Without hexadecimal, infinities and NaN.
std::optional<double> plain_number(std::string_view text) {
    if (text.find_first_not_of("0123456789+-.eE") != std::string_view::npos) return std::nullopt;
    const std::optional<double> number = parse_double(text);
    return number && std::isfinite(*number) ? number : std::nullopt;
}

// What DogStatsD's clients alone write.
bool is_dogstatsd(std::string_view section) {
    return section.starts_with('#') || section.starts_with('T') || section.starts_with("c:") ||
           section.starts_with("e:") || section.starts_with("card:");
}

Status read_section(std::string_view section, Line& line) {
    if (is_dogstatsd(section)) line.sets_gauge = true;
    if (section.starts_with('@')) {
        const std::optional<double> rate = plain_number(section.substr(1));
        if (!rate || !(*rate > 0 && *rate <= 1))
            return make_error(Code::invalid, "sample rate {:?} must be greater than 0 and at most 1",
                              shown(section.substr(1)));
        line.rate = *rate;
    } else if (section.starts_with('#')) {
        line.tags = section.substr(1);
        line.tags_are_dict = line.tags.starts_with('{');
    } else if (section.starts_with('T')) {
        const std::optional<uint64_t> seconds = parse_uint(section.substr(1));
        constexpr uint64_t SECONDS_MAX = 1'000'000'000'000;
        if (!seconds || *seconds > SECONDS_MAX)
            return make_error(Code::invalid, "timestamp {:?} is not a number of seconds", shown(section.substr(1)));
        line.time_ms = static_cast<int64_t>(*seconds) * 1'000;
    } else if (section.starts_with("c:")) {
        ignored_sections.at({"container"}).add();
    } else {
        ignored_sections.at({"other"}).add();  // newer clients may send what is not known yet
    }
    return {};
}

// name=value[,name=value...]
bool are_tags(std::string_view text) {
    if (text.empty()) return false;
    for (size_t begin = 0; begin <= text.size();) {
        const size_t end = std::min(text.find(',', begin), text.size());
        const size_t equals = text.substr(begin, end - begin).find('=');
        if (equals == 0 || equals == std::string_view::npos) return false;
        begin = end + 1;
    }
    return true;
}

// Tags in the name, as Telegraf (name,tag=value), Librato (name#tag=value) and SignalFx (na[tag=value]me) write them.
void split_name(std::string_view text, Line& line) {
    line.name = text;
    const size_t open = text.find('[');
    const size_t close = text.find(']', std::min(open, text.size()));
    if (close != std::string_view::npos && are_tags(text.substr(open + 1, close - open - 1))) {
        line.name = text.substr(0, open);
        line.name_tags = text.substr(open + 1, close - open - 1);
        line.name_end = text.substr(close + 1);
        return;
    }
    const size_t comma = text.find_first_of(",#");
    if (comma == std::string_view::npos || !are_tags(text.substr(comma + 1))) return;
    line.name = text.substr(0, comma);
    line.name_tags = text.substr(comma + 1);
}

// The colon behind the name. A tag in the name may hold colons itself: then a number follows only the last one.
size_t colon_behind_name(std::string_view text) {
    const std::string_view head = text.substr(0, text.find('|'));
    const size_t bracket = head.find('[') == std::string_view::npos ? 0 : head.find(']');
    const size_t first = head.find(':', bracket == std::string_view::npos ? 0 : bracket);
    const size_t last = head.rfind(':');
    if (first == last || head.substr(0, first).find('=') == std::string_view::npos) return first;
    const std::string_view next = head.substr(first + 1);
    return plain_number(next.substr(0, next.find(':'))) ? first : last;
}

// _sc|name|status[|d:<seconds>][|h:<host>][|#tags][|m:<message>]
Result<Line> decode_service_check(std::string_view rest) {
    Line line;
    line.name = take_section(rest);
    line.values = take_section(rest);
    if (line.name.empty() || line.values.empty())
        return make_error(Code::invalid, "a service check must be `_sc|name|status`");
    line.kind = Kind::last_value;
    while (!rest.empty()) {
        const std::string_view section = take_section(rest);
        if (section.starts_with('#'))
            TRY(read_section(section, line));
        else
            ignored_sections.at({"service_check"}).add();
    }
    return line;
}

Kind monasca_kind(Kind kind) {
    switch (kind) {
        case Kind::counter: return Kind::interval_sum;
        case Kind::gauge:
        case Kind::distribution: return Kind::last_value;
        default: return kind;
    }
}

// Values, their type and what follows, up to the next colon that begins values of another type (`1|c:320|ms`).
Status decode_values(std::string_view& rest, Line& line) {
    line.values = take_section(rest);
    if (line.values.empty()) return make_error(Code::invalid, "the value is missing");
    std::string_view type = take_section(rest);
    // back to behind the colon of `section`, which ends before it
    const auto next_values = [&rest](std::string_view& section) {
        const size_t colon = section.find(':');
        if (colon == std::string_view::npos) return false;
        const char* const begin = section.data() + colon + 1;
        rest = std::string_view(begin, static_cast<size_t>(rest.data() + rest.size() - begin));
        section = section.substr(0, colon);
        return true;
    };
    const bool ends = next_values(type);
    const auto* known =
        std::find_if(std::begin(TYPES), std::end(TYPES), [&](const TypeName& t) { return t.name == type; });
    if (known == std::end(TYPES))
        return make_error(Code::invalid, "unknown type {:?}; expected c, g, ms, h, d, s or r", shown(type));
    line.kind = known->kind;
    if (ends) return rest.empty() ? make_error(Code::invalid, "the value is missing") : Status();
    while (!rest.empty()) {
        std::string_view section = take_section(rest);
        const bool more = !is_dogstatsd(section) && section.starts_with('@') && next_values(section);
        TRY(read_section(section, line));
        if (more) return rest.empty() ? make_error(Code::invalid, "the value is missing") : Status();
    }
    return {};
}

// Some clients count characters instead of bytes, so a length applies only if a section ends there.
std::string_view take_sized_section(std::string_view& rest, uint64_t bytes) {
    const bool is_exact = bytes == rest.size() || (bytes < rest.size() && rest[bytes] == '|');
    const std::string_view section = rest.substr(0, is_exact ? bytes : rest.find('|'));
    rest.remove_prefix(std::min(section.size() + 1, rest.size()));
    return section;
}

Status read_event_section(std::string_view section, EventLine& event) {
    constexpr model::Label FIELDS[] = {
        {"h:", "host"}, {"k:", "aggregation_key"}, {"p:", "priority"}, {"s:", "source_type"}, {"c:", "container_id"}};
    constexpr uint64_t SECONDS_MAX = INT64_MAX / 1'000'000'000;
    if (section.starts_with('#')) return decode_tags(section.substr(1), false, event.labels);
    const std::string_view prefix = section.substr(0, 2);
    const std::string_view value = section.substr(prefix.size());
    if (prefix == "d:") {
        const std::optional<uint64_t> seconds = parse_uint(value);
        if (!seconds || *seconds > SECONDS_MAX)
            return make_error(Code::invalid, "timestamp {:?} is not a number of seconds", shown(value));
        event.time_ns = static_cast<int64_t>(*seconds) * 1'000'000'000;
    } else if (prefix == "t:") {
        if (value == "error" || value == "warning") event.level = value;
    } else if (const auto* field = std::ranges::find(FIELDS, prefix, &model::Label::name); field != std::end(FIELDS)) {
        event.labels.push_back({field->value, value});
    } else {
        ignored_sections.at({"other"}).add();
    }
    return {};
}

}  // namespace

Result<EventLine> decode_event(std::string_view line) {
    constexpr size_t LENGTHS_BEGIN = std::string_view("_e{").size();
    const size_t end = line.find("}:");
    const size_t comma = line.substr(0, end).find(',');
    std::optional<uint64_t> title_bytes;
    std::optional<uint64_t> text_bytes;
    if (end != std::string_view::npos && comma != std::string_view::npos) {
        title_bytes = parse_uint(line.substr(LENGTHS_BEGIN, comma - LENGTHS_BEGIN));
        text_bytes = parse_uint(line.substr(comma + 1, end - comma - 1));
    }
    if (!title_bytes || !text_bytes)
        return make_error(Code::invalid, "an event must be `_e{{title bytes,text bytes}}:title|text`");
    std::string_view rest = line.substr(end + 2);
    EventLine out;
    out.title = take_sized_section(rest, *title_bytes);
    if (out.title.empty()) return make_error(Code::invalid, "the title of the event is missing");
    const std::string_view text = take_sized_section(rest, *text_bytes);
    for (size_t i = 0; i < text.size(); ++i) {
        const bool is_line_feed = text.substr(i).starts_with("\\n");
        out.text += is_line_feed ? '\n' : text[i];
        if (is_line_feed) ++i;
    }
    while (!rest.empty())
        TRY(read_event_section(take_section(rest), out));
    return out;
}

Other other_of(std::string_view line) {
    if (line.starts_with("_e{")) return Other::event;
    return Other::none;
}

Status decode_line(std::string_view text, Dialect dialect, std::vector<Line>& lines) {
    lines.clear();
    constexpr std::string_view SERVICE_CHECK = "_sc|";
    if (text.starts_with(SERVICE_CHECK)) {
        Line check = TRY(decode_service_check(text.substr(SERVICE_CHECK.size())));
        check.is_monasca = dialect == Dialect::monasca || check.tags_are_dict;
        lines.push_back(check);
        return {};
    }
    const size_t colon = colon_behind_name(text);
    if (colon == std::string_view::npos) return make_error(Code::invalid, "expected `name:value|type`");
    Line named;
    split_name(text.substr(0, colon), named);
    if (named.name.empty() && named.name_end.empty()) return make_error(Code::invalid, "the name is missing");
    std::string_view rest = text.substr(colon + 1);
    do {
        Line line = named;
        TRY(decode_values(rest, line));
        line.is_monasca = dialect == Dialect::monasca || line.tags_are_dict;
        if (line.is_monasca) {
            if (line.kind == Kind::set) return make_error(Code::invalid, "the Monasca dialect does not support sets");
            line.kind = monasca_kind(line.kind);
        }
        lines.push_back(line);
    } while (!rest.empty());
    return {};
}

Result<Value> take_value(std::string_view& values) {
    const std::string_view text = values.substr(0, values.find(':'));
    values.remove_prefix(std::min(text.size() + 1, values.size()));
    const std::optional<double> number = plain_number(text);
    if (!number) return make_error(Code::invalid, "value {:?} is not a number", shown(text));
    return Value{*number, text.front() == '+' || text.front() == '-'};
}

void decode_name_tags(std::string_view tags, std::vector<model::Label>& labels) {
    while (!tags.empty()) {
        const std::string_view tag = tags.substr(0, tags.find(','));
        tags.remove_prefix(std::min(tag.size() + 1, tags.size()));
        const size_t equals = tag.find('=');
        if (tag.substr(0, equals) != model::METRIC_NAME)
            labels.push_back({tag.substr(0, equals), tag.substr(equals + 1)});
    }
}

Status decode_tags(std::string_view tags, bool is_monasca, std::vector<model::Label>& labels) {
    while (!tags.empty()) {
        const std::string_view tag = tags.substr(0, tags.find(','));
        tags.remove_prefix(std::min(tag.size() + 1, tags.size()));
        if (tag.empty()) continue;
        const size_t colon = tag.find(':');
        const std::string_view name = tag.substr(0, colon);
        if (name.empty() || name == model::METRIC_NAME)
            return make_error(Code::invalid, "{:?} is not a valid tag name", shown(name));
        std::string_view value = is_monasca ? "True" : "true";
        if (colon != std::string_view::npos) value = tag.substr(colon + 1);
        if (is_monasca && value.empty()) value = "?";
        labels.push_back({name, value});
    }
    return {};
}

}  // namespace belfry::ingest::statsd
