// A file in tests/golden/pxl is a list of cases: "== title", the script, "--", and the tables or the error. `import px`
// is implied. Two comments are directives: "#plan" prints the plan, and "#run FUNCTION name=value ..." adds an entry
// point. `make golden` rewrites the expected results.
#include "query/pxl/compiler.h"

#include "base/clock.h"
#include "query/pxl/optimizer.h"
#include "query/pxl/print.h"
#include "support/golden_file.h"
#include "support/pxl_script.h"

#include <doctest/doctest.h>

#include <random>
#include <sstream>

using namespace belfry;

namespace {

std::string script_result(const pxl::Script& script, const pxl::Environment& environment = tests::pxl_environment()) {
    query::Context context("default", {}, system_clock());
    pxl::SourcePosition position;
    const Result<pxl::Plan> plan = pxl::compile(script, environment, context, position);
    if (!plan) return fmt::format("error at {}:{}: {}\n", position.line, position.column, plan.error().message);
    const std::string tables = tests::run_pxl_plan(*plan, context).value();
    CAPTURE(script.text);
    CHECK(
        tables ==
        tests::run_pxl_plan(pxl::compile_unoptimized(script, environment, context, position).value(), context).value());
    return script.text.find("#plan\n") != std::string::npos ? pxl::print_plan(*plan) : tables;
}

std::string text_result(const std::string& text) {
    return script_result({.text = text});
}

pxl::EntryPoint entry_point_of(const std::string& directive) {
    std::istringstream words(directive);
    pxl::EntryPoint entry;
    words >> entry.function;
    for (std::string word; words >> word;)
        entry.arguments[word.substr(0, word.find('='))] = word.substr(word.find('=') + 1);
    return entry;
}

void check_golden_scripts(const std::string& name) {
    std::istringstream lines(read_file(real_file_system(), "tests/golden/" + name, 1 << 20).value());
    std::string current;
    std::optional<pxl::Script> script;
    for (std::string line; std::getline(lines, line);) {
        if (line.starts_with("== ")) {
            current += (current.empty() ? "" : "\n") + line + "\n";
            script = pxl::Script{.text = "import px\n"};
        } else if (script && line == "--") {
            current += "--\n" + script_result(*script);
            script.reset();
        } else if (script) {
            current += line + "\n";
            script->text += line + "\n";
            if (line.starts_with("#run ")) script->entry_points.push_back(entry_point_of(line.substr(5)));
        }
    }
    REQUIRE(!current.empty());
    CHECK(current == tests::golden_file(name, current));
}

std::string repeated_text(std::string_view text, size_t count) {
    std::string result;
    for (size_t i = 0; i < count; ++i)
        result += text;
    return result;
}

const char* const READ_REQUESTS = "import px\ndf = px.DataFrame('requests')\n";

/// Statements over three frames that all keep the columns time_, path, a and b, so any sequence compiles.
std::string random_script(std::mt19937& random) {
    constexpr std::string_view statements[] = {
        "{0} = {1}",
        "{0}.a = {0}.b + {3}",
        "{0}.b = {0}.a * {0}.a % 7",
        "{0}.a = {0}.b",
        "{0}.b = {3}",
        "{0}.b = px.Bytes({0}.b)",
        "{0}.path = px.select({0}.a > {3}, {0}.path, '/pay')",
        "{0} = {1}[{1}.a % 3 != {3}]",
        "{0} = {1}[{1}.path == '/cart']",
        "{0} = {1}['/pay' == {1}.path and {1}.b >= {3}]",
        "{0} = {1}[{3} > 0]",
        "{0} = {1}.head({3} + 1)",
        "{0} = {1}.sort(['a', 'path'], ascending=[False, True])",
        "{0} = {1}.append({2})",
        "{0} = {1}.groupby('path').agg(a=('b', px.sum), time_=('time_', px.max), b=('a', px.count))",
        ("{0} = {1}.merge({2}, 'left', 'path', 'path', ['', '_r'])\n{0}.b = {0}.a_r\n"
         "{0} = {0}[['b', 'path', 'a', 'time_']]"),
        "px.display({1}[['b']])",
        "px.display({1}.agg(rows=('a', px.count)))",
    };
    std::string text = std::string(READ_REQUESTS) +
                       "df.a = df.status\ndf.b = df.latency\nx = df[['time_', 'path', 'a', 'b']]\ny = x\nz = x\n";
    const auto frame = [&] { return "xyz"[random() % 3]; };
    for (int i = 0; i < 12; ++i) {
        const std::array<char, 3> frames = {frame(), frame(), frame()};
        const auto number = random() % 3;
        text += fmt::format(fmt::runtime(statements[random() % std::size(statements)]), frames[0], frames[1], frames[2],
                            number) +
                "\n";
    }
    return text + "px.display(x)\npx.display(y[['path', 'a']])\n";
}

}  // namespace

TEST_CASE("PxL golden scripts: language") {
    check_golden_scripts("pxl/language.test");
}

TEST_CASE("PxL golden scripts: DataFrames") {
    check_golden_scripts("pxl/frames.test");
}

TEST_CASE("PxL golden scripts: errors") {
    check_golden_scripts("pxl/errors.test");
}

TEST_CASE("PxL golden scripts: optimized plans") {
    check_golden_scripts("pxl/plans.test");
}

TEST_CASE("PxL golden scripts: pxviews") {
    check_golden_scripts("pxl/pxviews.test");
}

TEST_CASE("PxL optimization does not change the results of random scripts") {
    for (uint32_t seed = 0; seed < 40; ++seed) {
        std::mt19937 random(seed);
        const std::string text = random_script(random);
        CAPTURE(text);
        CHECK(text_result(text).starts_with("output:"));
    }
}

TEST_CASE("PxL accepts the line endings, indentation and byte order mark of any editor") {
    const std::string expected = "output: team:STRING\n  'red'\n  'blue'\n";
    for (const char* text : {
             "\xEF\xBB\xBFimport px\r\ndef f():\r\n\tdf = px.DataFrame('owners')\r\n\r\n\treturn "
             "df[['team']]\r\npx.display(f())",
             "import px\rdef f():\r  return px.DataFrame('owners') \\\r    [['team']]\rpx.display(f())\r",
             "import px\ndef f():\n\tdf = px.DataFrame('owners')\n  # comment\n        return "
             "df[['team']]\npx.display(f())\n   ",
             "\n    import px\n    def f():\n    \xC2\xA0 return px.DataFrame('owners')[['team']]\n    "
             "px.display(f())\n",
         }) {
        CAPTURE(text);
        CHECK(text_result(text) == expected);
    }
    CHECK(text_result("x = 1\r\ny = 'é' + \xFF") == "error at 2:11: the script is not valid UTF-8\n");
    CHECK(text_result(std::string("x = \0", 5)) == "error at 1:5: unexpected character U+0000\n");
}

TEST_CASE("PxL scripts past a limit get an error that names it") {
    std::string doubling_calls = "def f0():\n  return 1\n";
    std::string deep_calls = "def f0(x):\n  return x\n";
    for (int i = 1; i < 30; ++i) {
        doubling_calls += fmt::format("def f{0}():\n  f{1}()\n  f{1}()\n", i, i - 1);
        deep_calls += fmt::format("def f{}(x):\n  return {}f{}(x)\n", i, std::string(150, '-'), i - 1);
    }
    std::string wide = "df.agg(";
    for (int i = 0; i < 501; ++i)
        wide += fmt::format("c{}=('path', px.count), ", i);
    const std::pair<std::string, std::string_view> cases[] = {
        {std::string(300'000, '#'), "the limit is 262144"},
        {std::string(5000, '(') + std::string(5000, ')'), "limit of 200 levels"},
        {std::string(5000, '-') + "1", "limit of 200 levels"},
        {"1" + repeated_text("+1", 5000), "limit of 200 levels"},
        {"df" + repeated_text(".head()", 5000), "limit of 200 levels"},
        {repeated_text("def f(): ", 300) + "pass", "limit of 200 levels"},
        {"x = df.status\n" + repeated_text("x = x + 1\n", 300), "limit of 200 levels"},
        {"x = df.status\n" + repeated_text("x = x + x\n", 100), "limit of 5000 operations"},
        {"x = 'a'\n" + repeated_text("x = x + x\n", 100), "limit of 65536 bytes"},
        {"x = [1]\n" + repeated_text("x = x + x\n", 100), "limit of 200000 steps"},
        {doubling_calls + "f29()", "limit of 200000 steps"},
        {deep_calls + "f29(1)", "limit of 400 levels"},
        {"def f():\n  return f()\nf()", "limit of 32"},
        {repeated_text("df = df.head()\n", 600), "limit of 500 consecutive operations"},
        {"def f():\n" + repeated_text("  df.head()\n", 110) + repeated_text("f()\n", 100),
         "limit of 10000 DataFrame operations"},
        {repeated_text("px.display(df)\n", 101), "limit of 100 output tables"},
        {wide + ")", "limit of 500 columns"},
    };
    for (const auto& [text, message] : cases) {
        const std::string result = text_result(READ_REQUESTS + text);
        CAPTURE(result);
        CHECK(result.find(message) != std::string::npos);
    }
}

TEST_CASE("PxL scripts just within the limits run") {
    const std::string deep_plan = repeated_text("df.status = df.status + 1\n", 490);
    const std::string deep_expression = "df.status = df.status" + repeated_text(" + 1", 190) + "\n";
    CHECK(text_result(READ_REQUESTS + deep_plan + deep_expression + "px.display(df[['status']].head(1))") ==
          "output: status:INT64\n  880\n");
}

TEST_CASE("PxL compilation stops when the query is canceled") {
    query::Context context("default", {}, system_clock());
    context.cancel();
    pxl::SourcePosition position;
    const auto plan = pxl::compile({.text = std::string(READ_REQUESTS) + "px.display(df)"}, tests::pxl_environment(),
                                   context, position);
    REQUIRE(!plan);
    CHECK(plan.error().message == context.check().error().message);
}

TEST_CASE("PxL compilation counts against the memory limit of the query") {
    query::Context context("default", {.memory_bytes_max = 1 << 20}, system_clock());
    pxl::SourcePosition position;
    const pxl::Script script{.text = "x = [1]\n" + repeated_text("x = x + x\n", 14)};
    const auto plan = pxl::compile(script, tests::pxl_environment(), context, position);
    REQUIRE(!plan);
    CHECK(plan.error().code == Code::exhausted);
}

TEST_CASE("PxL entry points take the arguments that they leave open from the script") {
    const pxl::Script script{.text =
                                 "import px\ndef f(path: str, n: int):\n  df = px.DataFrame('requests')\n  return "
                                 "df[df.path == path][['status']].head(n)",
                             .arguments = {{"path", "/cart"}, {"n", "2"}, {"unused", "x"}},
                             .entry_points = {{"shared", "f", {}}, {"own", "f", {{"path", "/pay"}}}}};
    CHECK(script_result(script) == "shared: status:INT64\n  200\n  404\nown: status:INT64\n  500\n");
}
