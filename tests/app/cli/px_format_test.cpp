#include "app/cli/px_format.h"

#include "app/cli/px_screen.h"

#include <doctest/doctest.h>

namespace belfry::app {
namespace {

JsonView parsed(std::string_view json) {
    return JsonView::parse(json).value();
}

std::string cell_for(const char* type, const char* semantic, std::string_view json) {
    return px_table_cell({"c", type, semantic}, parsed(json));
}

TEST_CASE("px formats values by their semantic type") {
    CHECK(cell_for("INT64", "ST_DURATION_NS", "1500000") == "1.5 ms");
    CHECK(cell_for("INT64", "ST_DURATION_NS", "-999") == "-999 ns");
    CHECK(cell_for("FLOAT64", "ST_BYTES", "2048.0") == "2.0 KiB");
    CHECK(cell_for("FLOAT64", "ST_PERCENT", "0.125") == "12.5%");
    CHECK(cell_for("FLOAT64", "ST_THROUGHPUT_PER_NS", "2e-6") == "2000/s");
    CHECK(cell_for("FLOAT64", "ST_THROUGHPUT_BYTES_PER_NS", "1e-7") == "100 B/s");
    CHECK(cell_for("FLOAT64", "ST_NONE", "null") == "-");
    CHECK(cell_for("INT64", "ST_NONE", "9007199254740993") == "9007199254740993");
    CHECK(cell_for("TIME64NS", "ST_NONE", R"("-1")") == "1969-12-31T23:59:59.999Z");
    CHECK(cell_for("STRING", "ST_DURATION_NS_QUANTILES", R"("{\"p50\":1000,\"p99\":2e9}")") == "p50 1 µs, p99 2 s");
    CHECK(cell_for("STRING", "ST_SCRIPT_REFERENCE", R"("{\"label\":\"a\\u001bb\"}")") == "a\\u001bb");
    CHECK(cell_for("STRING", "ST_NONE", "\"" + std::string(101, 'x') + "\"") == std::string(97, 'x') + "...");
}

TEST_CASE("px makes captured text inert in terminals and spreadsheets") {
    const std::vector<PxColumn> columns = {{"=a", "STRING", "ST_NONE"}, {"n", "INT64", "ST_NONE"}};
    CHECK(px_csv_header(columns) == "'=a,n\n");
    CHECK(px_csv_row(columns, parsed(R"j([" @SUM(A1,\"x\")",-1])j")) == "\"' @SUM(A1,\"\"x\"\")\",-1\n");
    const JsonView row = parsed(R"(["\u001b[2J\n\u009b",1])");
    CHECK(px_csv_row(columns, row) == "\\u001b[2J\\u000a\\u009b,1\n");
    CHECK(px_json_row("t", columns, row) == R"({"_tableName_":"t","=a":"\u001b[2J\n\u009b","n":1})"
                                            "\n");
    std::vector<size_t> widths;
    CHECK(px_table_lines(columns, {row, parsed(R"(["é",2])")}, widths) ==
          std::vector<std::string>{"=a                     n", "\\u001b[2J\\u000a\\u009b  1",
                                   "é                      2"});
}

TEST_CASE("px live scrolls within a table and switches between tables") {
    const ScreenSize size{.columns = 60, .lines = 6};
    PxScreen screen("demo");
    const auto shows = [&](std::string_view text) { return screen.render(size).find(text) != std::string::npos; };
    CHECK(screen.press("\t\x1b[B", size) == PxScreen::Action::redraw);
    screen.show(
        parsed(R"({"tables":[{"name":"one","columns":[{"name":"c"}],"rows":[["r1"],["r2"],["r3"]],"truncated":true},
                                     {"name":"two","columns":[{"name":"c"}],"rows":[]}]})"));
    CHECK((shows("one (1/2)") && shows("rows: 3 (truncated)") && shows("r2") && !shows("r3")));
    CHECK(screen.press("\x1b[6~\x1b[B", size) == PxScreen::Action::redraw);
    CHECK((!shows("r1") && shows("r2") && shows("r3")));
    CHECK(screen.press("\t r", size) == PxScreen::Action::refresh);
    CHECK((shows("two (2/2)") && screen.is_paused()));
    CHECK(screen.press("q", size) == PxScreen::Action::quit);
}

}  // namespace
}  // namespace belfry::app
