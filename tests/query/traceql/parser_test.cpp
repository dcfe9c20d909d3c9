#include "query/traceql/parser.h"

#include "query/traceql/print.h"

#include <doctest/doctest.h>

#include <fstream>

namespace belfry::traceql {
namespace {

std::string printed(std::string_view text) {
    const auto query = parse(text);
    return query ? print(*query) : query.error().message;
}
std::string printed_series(std::string_view text) {
    const auto query = parse_series(text);
    return query ? print(*query) : query.error().message;
}

/// What a golden line asks for.
struct Asked {
    std::string_view word;
    bool good;
    std::string (*print)(std::string_view text);
};
constexpr Asked ASKED[] = {{"parse ", true, printed},
                           {"fail ", false, printed},
                           {"series ", true, printed_series},
                           {"no series ", false, printed_series}};

TEST_CASE("the golden queries mean what they say, and their text reads back as itself") {
    std::ifstream in("tests/golden/traceql/parse.test");
    std::string line;
    size_t count = 0;
    while (std::getline(in, line)) {
        const auto* asked = std::find_if(std::begin(ASKED), std::end(ASKED),
                                         [&](const Asked& one) { return line.starts_with(one.word); });
        if (asked == std::end(ASKED)) continue;
        const std::string query = line.substr(asked->word.size());
        CAPTURE(query);
        REQUIRE(std::getline(in, line));
        REQUIRE(line.starts_with("  -> "));
        const std::string wanted = line.substr(5);
        CHECK(asked->print(query) == wanted);
        if (asked->good) CHECK(asked->print(wanted) == wanted);
        ++count;
    }
    CHECK(count > 90);
}

TEST_CASE("a hostile text is refused before it costs a stack") {
    const auto repeated = [](std::string_view part, size_t count) {
        std::string out;
        for (size_t i = 0; i < count; ++i)
            out += part;
        return out;
    };
    CHECK(printed("{ " + repeated("(", 5000)).find("nested more than 200 deep") != std::string::npos);
    CHECK(printed(repeated("(", 5000)).find("nested more than 200 deep") != std::string::npos);
    CHECK(printed("{ " + repeated("!", 5000)).find("nested more than 200 deep") != std::string::npos);
    CHECK(printed("{ .a" + repeated(" || .a", 5000) + " }").find("more than 1000 chained operations") !=
          std::string::npos);
    CHECK(printed("{}" + repeated(" || {}", 5000)).find("more than 1000 chained operations") != std::string::npos);
    CHECK(printed(repeated("{}|", 200'000)).find("longer than") != std::string::npos);
    CHECK(parse("{ .a = 1" + repeated(" || .a = 1", 500) + " }").ok());
    const std::string rate = "({} | rate())";
    CHECK(printed_series(repeated("(", 5000) + rate).find("nested more than 200 deep") != std::string::npos);
    CHECK(printed_series(rate + " + " + repeated("-", 5000) + "1").find("nested more than") != std::string::npos);
    CHECK(printed_series(rate + repeated(" + " + rate, 5000)).find("more than 1000 chained operations") !=
          std::string::npos);
    CHECK(printed_series("{} | rate()" + repeated(" > 1", 5000)).find("more than 1000 chained operations") !=
          std::string::npos);
}

TEST_CASE("a field alone is an attribute or an intrinsic") {
    CHECK(print(**parse_field("span.http.method")) == "span.http.method");
    CHECK(print(**parse_field("status")) == "status");
    CHECK_FALSE(parse_field("ok").ok());
    CHECK_FALSE(parse_field("unknown").ok());
    CHECK_FALSE(parse_field(".a = 1").ok());
    CHECK_FALSE(parse_field("").ok());
}

}  // namespace
}  // namespace belfry::traceql
