// The examples of the manual are what users type first.
#include "query/traceql/parser.h"

#include <doctest/doctest.h>

#include <fstream>

namespace belfry::traceql {
namespace {

TEST_CASE("the manual's queries are right") {
    std::ifstream in("docs/reference/querying.md");
    std::string line;
    while (std::getline(in, line) && line != "## TraceQL") {
    }
    size_t searches = 0;
    size_t series = 0;
    bool in_block = false;
    while (std::getline(in, line) && !line.starts_with("## ")) {
        if (line.starts_with("```")) in_block = line == "```traceql";
        if (!in_block || line.starts_with("```")) continue;
        const std::string& query = line;
        CAPTURE(query);
        const bool finds_traces = parse(query).ok();
        CHECK(finds_traces != parse_series(query).ok());
        ++(finds_traces ? searches : series);
    }
    CHECK(searches >= 5);
    CHECK(series >= 5);
}

}  // namespace
}  // namespace belfry::traceql
