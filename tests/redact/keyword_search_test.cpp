#include "redact/keyword_search.h"

#include <doctest/doctest.h>

namespace belfry::redact {

TEST_CASE("keyword search: both implementations find a keyword at every position") {
    const KeywordSearch search({{"pw", 1}, {"key", 2}, {"sig=", 4}, {"bearer ", 8}, {"pin", 16, true}});
    const std::pair<std::string_view, uint32_t> rows[] = {{"PW", 1},      {"kEy", 2},  {"sig=", 4},
                                                          {"Bearer+", 8}, {"pin", 16}, {"bearer", 0},
                                                          {"spin", 0},    {"pins", 0}, {"07", 0}};
    for (const auto& [word, tags] : rows)
        for (const char filler : {'~', '\xc3'})
            for (size_t before = 0; before < 72; ++before)
                for (const size_t after : {0U, 1U, 2U, 31U, 32U, 40U}) {
                    const std::string text = std::string(before, filler).append(word).append(after, filler);
                    for (const KeywordSearch::Hit hit : {search.find(text, 0), search.find_portable(text, 0)})
                        if (hit.tags != tags || (tags != 0 && hit.at != before)) FAIL_CHECK(text);
                    if (search.find(text, before + 1).tags != 0) FAIL_CHECK(text);
                }
}

TEST_CASE("keyword search: a hit has the tags of all keywords that begin there, among more than 64") {
    std::vector<Keyword> keywords = {{"pass", 1}};
    for (int i = 0; i < 200; ++i)
        keywords.push_back({"other" + std::to_string(i), 4});
    keywords.push_back({"password", 2});
    CHECK(KeywordSearch(keywords).find("a password", 0).tags == 3);
}

}  // namespace belfry::redact
