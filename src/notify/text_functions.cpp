#include "notify/text_functions.h"

#include "base/ascii.h"
#include "base/base64.h"
#include "base/json.h"
#include "base/number.h"
#include "base/rfc3339.h"
#include "base/utf8.h"
#include "templates/format.h"
#include "templates/humanize.h"
#include "templates/json.h"
#include "templates/text_functions.h"

namespace belfry::notify {
namespace {

using templates::Function;
using templates::Functions;
using templates::List;
using templates::Map;
using templates::Markup;
using templates::text_function;
using templates::text_of;
using templates::Time;
using templates::Value;
using Args = std::span<const Value>;

/// Each word with a capital first letter and small ones behind it.
std::string title(std::string_view text) {
    return templates::title_case(lower(text));
}

std::string trimmed(std::string_view text) {
    return std::string(trim_blanks(text));
}

std::string json_text(std::string_view text) {
    std::string out;
    append_json_string(out, text);
    return out;
}

std::string encoded(std::string_view text) {
    return encode_base64(text, {.url = true, .padded = true});
}

Function markup_function(Markup::Kind kind) {
    return {1, 1, [kind](Args args) -> Result<Value> {
                std::string text = TRY(text_of(args[0]));
                return Value(Markup{kind, std::move(text)});
            }};
}

Result<Value> decoded(Args args) {
    auto text = decode_base64(TRY(text_of(args[0])), {.standard = false, .url = true});
    if (!text) return make_error(Code::invalid, "invalid base64url");
    return Value(*std::move(text));
}

Result<Value> time_text(Args args) {
    if (!args[1].time()) return make_error(Code::invalid, "needs a time, not a {}", args[1].type_name());
    return Value(templates::format_time(*args[1].time(), TRY(text_of(args[0]))));
}

Result<Value> in_zone(Args args) {
    if (!args[1].time()) return make_error(Code::invalid, "needs a time, not a {}", args[1].type_name());
    const std::string name = TRY(text_of(args[0]));
    auto zone = TRY(TimeZone::find(name));
    return Value(Time{args[1].time()->ns, std::move(zone)});
}

Result<Value> human_duration(Args args) {
    const Value& given = args[0];
    if (given.text() || given.markup()) {
        const std::string text = TRY(text_of(given));
        const auto seconds = parse_double(text);
        if (!seconds) return make_error(Code::invalid, "\"{}\" is not a number of seconds", text);
        return Value(templates::humanize_duration(*seconds));
    }
    if (given.duration()) return Value(templates::humanize_duration(static_cast<double>(given.duration()->ns) / 1e9));
    if (given.integer()) return Value(templates::humanize_duration(static_cast<double>(*given.integer())));
    if (given.number()) return Value(templates::humanize_duration(*given.number()));
    return make_error(Code::invalid, "needs a number or a string, not a {}", given.type_name());
}

Result<Value> dictionary(Args args) {
    if (args.size() % 2 != 0) return make_error(Code::invalid, "needs pairs of names and values");
    Map out{.missing = Map::Missing::nothing, .entries = {}};
    for (size_t i = 0; i < args.size(); i += 2)
        out.entries.insert_or_assign(TRY(text_of(args[i]).context("a name")), args[i + 1]);
    return Value(std::move(out));
}

Result<Value> appended(Args args) {
    if (!args[0].list()) return make_error(Code::invalid, "needs a list, not a {}", args[0].type_name());
    List out = *args[0].list();
    out.insert(out.end(), args.begin() + 1, args.end());
    return Value(std::move(out));
}

Result<Value> text_list(Args args) {
    for (const Value& value : args)
        TRY(text_of(value));
    return Value(List(args.begin(), args.end()));
}

Result<Value> cut(Args args) {
    const std::string text = TRY(text_of(args[1]));
    const int64_t* wanted = args[0].integer();
    if (!wanted || *wanted < 1) return make_error(Code::invalid, "needs a number of characters");
    size_t end = 0;
    int64_t count = 0;
    while (end < text.size() && count < *wanted) {
        end += std::max<size_t>(1, utf8_length(std::string_view(text).substr(end)));
        ++count;
    }
    if (end >= text.size()) return Value(text);
    constexpr std::string_view MORE = "\u2026";
    const size_t whole = utf8_prefix(std::string_view(text).substr(0, end - 1));
    return Value(text.substr(0, whole) + std::string(MORE));
}

bool is_empty(const Value& value) {
    if (const Map* map = value.map()) return map->entries.empty();
    return !value.truth() && !value.boolean() && !value.integer() && !value.number();
}

Value compact(const Value& value) {
    if (const Map* map = value.map(); map && map->missing == Map::Missing::nothing) {
        Map out{.missing = Map::Missing::nothing, .entries = {}};
        for (const auto& [name, member] : map->entries)
            if (Value kept = compact(member); !is_empty(kept)) out.entries.emplace(name, std::move(kept));
        return Value(std::move(out));
    }
    if (!value.list()) return value;
    List out;
    const List& items = *value.list();
    for (const Value& item : items)
        out.push_back(compact(item));
    return Value(std::move(out));
}

/// What stands between commas.
Result<Value> words(Args args) {
    const std::string text = TRY(text_of(args[0]));
    List out;
    for (size_t begin = 0; begin <= text.size();) {
        const size_t end = std::min(text.find(',', begin), text.size());
        if (const auto word = trim_blanks(std::string_view(text).substr(begin, end - begin)); !word.empty())
            out.emplace_back(word);
        begin = end + 1;
    }
    return Value(std::move(out));
}

/// Objects and lists alone: a text that looks like a number stays one.
Result<Value> structured(Args args) {
    const std::string text = TRY(text_of(args[0]));
    const std::string_view trimmed_text = trim_blanks(text);
    if (!trimmed_text.starts_with('{') && !trimmed_text.starts_with('[')) return Value(text);
    const auto json = JsonView::parse(trimmed_text);
    return json.ok() ? templates::from_json(*json) : Value(text);
}

/// The entries of all maps; later ones win.
Result<Value> merged(Args args) {
    Map out{.missing = Map::Missing::nothing, .entries = {}};
    for (const Value& one : args)
        if (const Map* map = one.map())
            for (const auto& [name, value] : map->entries)
                out.entries.insert_or_assign(name, value);
    return Value(std::move(out));
}

/// Drops empty responders, and splits one of type `teams` at its commas.
Result<Value> opsgenie_responders(Args args) {
    List out;
    for (const Value& given : args[0].list() ? *args[0].list() : List()) {
        const Value responder = compact(given);
        if (!responder.map() || is_empty(responder)) continue;
        auto fields = responder.map()->entries;
        if (templates::to_text(fields["type"]) != "teams") {
            out.push_back(responder);
        } else if (fields["name"].text()) {
            const Value teams = TRY(words({&fields["name"], 1}));
            const List& names = *teams.list();
            for (const Value& team : names) {
                const Value one[] = {Value("name"), team, Value("type"), Value("team")};
                out.push_back(TRY(dictionary(one)));
            }
        }
    }
    return Value(std::move(out));
}

Functions pure_functions() {
    Functions out;
    templates::add_text_functions(out);
    out["title"] = text_function(title);
    out["trimSpace"] = text_function(trimmed);
    out["json"] = {1, 1, [](Args args) -> Result<Value> { return Value(json_text(templates::to_text(args[0]))); }};
    out["toJson"] = {1, 1, [](Args args) -> Result<Value> { return Value(templates::to_json(args[0])); }};
    out["safeHtml"] = markup_function(Markup::Kind::html);
    out["safeUrl"] = markup_function(Markup::Kind::url);
    out["urlUnescape"] = {
        1, 1, [](Args args) -> Result<Value> { return Value(TRY(templates::unescape_query(TRY(text_of(args[0]))))); }};
    out["base64encode"] = text_function(encoded);
    out["base64decode"] = {1, 1, decoded};
    out["date"] = {2, 2, time_text};
    out["tz"] = {2, 2, in_zone};
    out["humanizeDuration"] = {1, 1, human_duration};
    out["toDate"] = {2, 2, [](Args args) -> Result<Value> {
                         auto time = templates::parse_time(TRY(text_of(args[0])), TRY(text_of(args[1])));
                         return Value(time.ok() ? *time : Time{Time::ZERO, nullptr});
                     }};
    out["mustToDate"] = {2, 2, [](Args args) -> Result<Value> {
                             return Value(TRY(templates::parse_time(TRY(text_of(args[0])), TRY(text_of(args[1])))));
                         }};
    out["stringSlice"] = {0, -1, text_list};
    out["list"] = {0, -1, [](Args args) -> Result<Value> { return Value(List(args.begin(), args.end())); }};
    out["append"] = {1, -1, appended};
    out["dict"] = {0, -1, dictionary};
    out["cut"] = {2, 2, cut};
    out["compact"] = {1, 1, [](Args args) -> Result<Value> { return compact(args[0]); }};
    out["structured"] = {1, 1, structured};
    out["merge"] = {1, -1, merged};
    out["opsgenieResponders"] = {1, 1, opsgenie_responders};
    out["words"] = {1, 1, words};
    return out;
}

}  // namespace

Functions text_functions(const TextMoment& moment) {
    static const Functions PURE = pure_functions();
    Functions out = PURE;
    const int64_t now_ns = moment.now_ms * 1'000'000;
    out["now"] = {0, 0, [now_ns](Args) -> Result<Value> { return Value(Time{now_ns, nullptr}); }};
    out["since"] = {1, 1, [now_ns](Args args) -> Result<Value> {
                        if (!args[0].time())
                            return make_error(Code::invalid, "needs a time, not a {}", args[0].type_name());
                        return Value(templates::Duration{now_ns - args[0].time()->ns});
                    }};
    out["belfryMessage"] = {
        3, 3, [message = moment.message](Args args) -> Result<Value> {
            const int64_t* limit = args[2].integer();
            if (!message) return Value("");
            return Value(
                message({.part = templates::to_text(args[0]),
                         .markup = templates::to_text(args[1]),
                         .characters_max = limit != nullptr && *limit > 0 ? static_cast<size_t>(*limit) : SIZE_MAX}));
        }};
    out["routeLabels"] = {1, 1, [label = moment.route_label](Args args) -> Result<Value> {
                              const std::string name = TRY(text_of(args[0]));
                              return label ? Value(TRY(label(name))) : Value("");
                          }};
    return out;
}

}  // namespace belfry::notify
