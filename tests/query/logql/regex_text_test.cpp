#include "query/logql/regex_text.h"

#include "model/pattern.h"

#include <doctest/doctest.h>

#include <random>

using namespace belfry;
using logql::text_in_all_matches;

TEST_CASE("the text that all matches of an expression have") {
    const std::pair<const char*, const char*> cases[] = {
        {R"(" 500 [0-9]+)", "\" 500 "},
        {R"(GET /(items|carts)/\d+ HTTP)", "GET /"},
        {R"(user\.name=ann)", "user.name=ann"},
        {"colou?r", "colo"},
        {"colou+r", "colou"},
        {"abcd{0,3}efgh", "efgh"},
        {R"({"level":"error")", R"({"level":"error")"},
        {"^panic: .*$", "panic: "},
        {"caf\u00e9?s are", "s are"},
        {"timeout|refused", ""},
        {"(timeout|refused) by peer", " by peer"},
        {"(?i)timeout", ""},
        {"[]abc]defg", "defg"},
        {R"(\Qa.b\E)", ""},
        {R"(\x41bcd)", ""},
        {"ab", ""},
        {"", ""},
    };
    for (const auto& one : cases)
        CHECK_MESSAGE(text_in_all_matches(one.first) == one.second, one.first);
}

TEST_CASE("the alternatives of which every match contains one") {
    using Texts = std::vector<std::string>;
    const std::pair<const char*, Texts> cases[] = {
        {"panic|[Ff]atal", {"fatal", "panic"}},
        {"(?i)Sockets", {"sockets"}},
        {R"(GET \S+ timeout|reset.*by peer)", {" timeout", "by peer"}},
        {"panic|", {}},
        {R"(panic|\w+)", {}},
        {"(panic)?", {}},
        {"(", {}},
    };
    for (const auto& one : cases) {
        Texts texts = query::required_alternatives(one.first);
        std::ranges::sort(texts);
        CHECK_MESSAGE(texts == one.second, one.first);
    }
}

TEST_CASE("no match is without it, whatever the expression") {
    std::mt19937_64 random(5);
    const auto one_of = [&](std::initializer_list<const char*> all) {
        return std::string(all.begin()[random() % all.size()]);
    };
    size_t checked = 0;
    for (int i = 0; i < 4'000; ++i) {
        std::string regex;
        for (size_t part = random() % 6 + 1; part > 0; --part) {
            regex += one_of({"abc",       "ab",     "ccc",      "a",   "b",       "[ab]", "[^c]",       "[]a]",
                             "(abc|ccc)", "(?:ab)", "((a)b|c)", "\\.", ".",       "|",    "\\d",        "{",
                             "{a",        "]",      "^",        "$",   "(a[)]b)", "\\(",  "[[:alpha:]]"});
            regex += one_of({"", "", "", "*", "+", "?", "{0,2}", "{2}", "{1,}", "+?", "{,2}", "{x}"});
        }
        const auto pattern = model::Pattern::make(regex);
        const std::string text = text_in_all_matches(regex);
        const std::vector<std::string> alternatives = query::required_alternatives(regex);
        if (!pattern.ok() || (text.empty() && alternatives.empty())) continue;
        for (int k = 0; k < 60; ++k) {
            std::string line;
            for (size_t size = random() % 12; size > 0; --size)
                line += one_of({"abc", "a", "b", "c", "ccc", ".", "1", "{", "{a", "]", "(", ")", "{,2}", "{x}"});
            if (!pattern->found_in(line)) continue;
            ++checked;
            REQUIRE_MESSAGE(line.find(text) != std::string::npos, regex, " in ", line);
            const auto is_in_line = [&](const std::string& one) { return line.find(one) != std::string::npos; };
            REQUIRE_MESSAGE((alternatives.empty() || std::ranges::any_of(alternatives, is_in_line)), regex, " in ",
                            line);
        }
    }
    CHECK(checked > 1'000);
}
