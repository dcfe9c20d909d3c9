#include "query/json_cursor.h"
#include "query/pxl/row_function.h"

#include <re2/re2.h>

#include <memory>

namespace belfry::pxl {
namespace {

using table::Type;

constexpr size_t RULES_MAX = 256;

Result<std::unique_ptr<RE2>> compile_regex(std::string_view pattern, bool dot_matches_newline) {
    RE2::Options options;
    options.set_log_errors(false);
    options.set_dot_nl(dot_matches_newline);
    auto regex = std::make_unique<RE2>(re2::StringPiece(pattern.data(), pattern.size()), options);
    if (!regex->ok()) return make_error(Code::invalid, "invalid regular expression {:?}: {}", pattern, regex->error());
    return regex;
}

bool matches_whole(const RE2& regex, std::string_view text) {
    return RE2::FullMatch(re2::StringPiece(text.data(), text.size()), regex);
}

/// Compiles the pattern of this row, unless it is that of the previous one.
Status update_regex(std::unique_ptr<RE2>& regex, const Call& call, size_t row, bool dot_matches_newline) {
    const std::string_view pattern = call.arguments[0].string(row);
    if (!regex || regex->pattern() != pattern) regex = TRY(compile_regex(pattern, dot_matches_newline));
    return call.context.check();
}

Status regex_match(const Call& call, table::Column& out) {
    std::unique_ptr<RE2> regex;
    for (size_t row = 0; row < call.rows; ++row) {
        TRY(update_regex(regex, call, row, true));
        ValueTraits<bool>::write(out, matches_whole(*regex, call.arguments[1].string(row)));
    }
    return {};
}

/// RE2::GlobalReplace, with checks of the result's size and the deadline after each match.
Status replace_all(
    const RE2& regex, std::string_view text, const std::string& rewrite, const Call& call, std::string& out) {
    constexpr size_t BYTES_MAX = 16 << 20;
    std::vector<re2::StringPiece> groups(static_cast<size_t>(RE2::MaxSubmatch(rewrite)) + 1);
    const int group_count = static_cast<int>(groups.size());
    const re2::StringPiece whole(text.data(), text.size());
    size_t copied = 0;
    bool matched_before = false;
    for (size_t from = 0;
         from <= text.size() && regex.Match(whole, from, text.size(), RE2::UNANCHORED, groups.data(), group_count);) {
        const auto begin = static_cast<size_t>(groups[0].data() - text.data());
        // An empty match directly after another match is not replaced.
        if (!groups[0].empty() || !matched_before || begin != copied) {
            out.append(text.substr(copied, begin - copied));
            regex.Rewrite(&out, rewrite, groups.data(), group_count);
            copied = begin + groups[0].size();
            matched_before = true;
        }
        from = groups[0].empty() ? begin + 1 : copied;
        while (from < text.size() && (text[from] & 0xc0) == 0x80)
            ++from;
        if (out.size() > BYTES_MAX)
            return make_error(Code::exhausted, "px.replace produced a string of more than 16 MiB");
        TRY(call.context.check());
    }
    out.append(text.substr(copied));
    return {};
}

Status replace(const Call& call, table::Column& out) {
    std::unique_ptr<RE2> regex;
    for (size_t row = 0; row < call.rows; ++row) {
        TRY(update_regex(regex, call, row, false));
        const std::string rewrite(call.arguments[2].string(row));
        if (std::string problem; !regex->CheckRewriteString(rewrite, &problem))
            return make_error(Code::invalid, "invalid replacement {:?}: {}", rewrite, problem);
        std::string text;
        TRY(replace_all(*regex, call.arguments[1].string(row), rewrite, call, text));
        out.strings.push_back(text);
        TRY(check_result_size(out));
    }
    return {};
}

struct NamedRule {
    std::string name;
    std::unique_ptr<RE2> regex;
};

Result<std::vector<NamedRule>> parse_rules(std::string_view json) {
    const Error malformed(Code::invalid, "regular expression rules must be a JSON object of strings");
    query::JsonCursor cursor(json);
    if (cursor.next_kind() != query::JsonCursor::Kind::object) return malformed;
    cursor.enter();
    std::vector<NamedRule> rules;
    while (cursor.next_member(rules.empty())) {
        const auto name = cursor.key();
        const auto pattern = cursor.value();
        if (!name || !pattern) return malformed;
        if (rules.size() == RULES_MAX)
            return make_error(Code::invalid, "more than {} regular expression rules", RULES_MAX);
        auto regex = TRY(compile_regex(query::unescape_json(*pattern), true));
        rules.push_back({query::unescape_json(*name), std::move(regex)});
    }
    return rules;
}

Status match_regex_rule(const Call& call, table::Column& out) {
    std::vector<NamedRule> rules;
    for (size_t row = 0; row < call.rows; ++row) {
        if (row == 0 || !call.arguments[0].constant) rules = TRY(parse_rules(call.arguments[0].string(row)));
        const auto found = std::find_if(rules.begin(), rules.end(), [&](const NamedRule& rule) {
            return matches_whole(*rule.regex, call.arguments[1].string(row));
        });
        out.strings.push_back(found == rules.end() ? std::string_view() : found->name);
        TRY(check_result_size(out));
        TRY(call.context.check());
    }
    return {};
}

std::string redact_pii(std::string_view text) {
    struct Form {
        RE2 regex;
        const char* replacement;
    };
    static const Form forms[] = {
        {RE2(R"([A-Za-z0-9._%+-]+(?:@|%40)[A-Za-z0-9.-]+\.[A-Za-z]{2,})"), "<REDACTED_EMAIL>"},
        {RE2(R"(\b[A-Z]{2}\d{2}(?: ?[A-Z0-9]{4}){3,7}(?: ?[A-Z0-9]{1,3})?\b)"), "<REDACTED_IBAN>"},
        {RE2(R"(\b(?:[[:xdigit:]]{1,4}:){7}[[:xdigit:]]{1,4}\b|\b(?:[[:xdigit:]]{1,4}:){1,6}(?::[[:xdigit:]]{1,4}){1,6}\b)"),
         "<REDACTED_IPV6>"},
        {RE2(R"(\b[[:xdigit:]]{2}(?:[:-][[:xdigit:]]{2}){5}\b)"), "<REDACTED_MAC_ADDR>"},
        {RE2(R"(\b(?:(?:25[0-5]|2[0-4]\d|1?\d?\d)\.){3}(?:25[0-5]|2[0-4]\d|1?\d?\d)\b)"), "<REDACTED_IPV4>"},
        {RE2(R"(\b(?:[2-6]\d{3}(?:[ -]?\d{4}){3}|3[47]\d{2}[ -]?\d{6}[ -]?\d{5})\b)"), "<REDACTED_CC_NUMBER>"},
        {RE2(R"(\b\d{3}-\d{2}-\d{4}\b)"), "<REDACTED_SSN>"},
    };
    std::string out(text);
    for (const Form& form : forms)
        RE2::GlobalReplace(&out, form.regex, form.replacement);
    return out;
}

}  // namespace

std::vector<Function> regex_functions() {
    return {
        {"regex_match",
         {Type::string, Type::string},
         Type::boolean,
         regex_match,
         "Whether the regular expression (first) matches the whole string."},
        {"replace",
         {Type::string, Type::string, Type::string},
         Type::string,
         replace,
         "Replaces all matches of the regular expression (first) in the string. \\1 in the replacement is a group."},
        {"_match_regex_rule",
         {Type::string, Type::string},
         Type::string,
         match_regex_rule,
         "Name of the first rule in a JSON object of regular expressions that matches the whole string."},
        row_function<redact_pii>("redact_pii_best_effort",
                                 "Replaces text that has the form of an email, IP or MAC address, or of a card, IBAN "
                                 "or social security number."),
    };
}

}  // namespace belfry::pxl
