#include "api/pixie/script_request.h"

#include <doctest/doctest.h>

namespace belfry::pixie {
namespace {

Result<RunRequest> parse_with_library(std::string_view body) {
    return parse_script_request(body, [](std::string_view) -> Result<NamedScript> {
        return NamedScript{.text = "source",
                           .vis = R"({
            "variables": [{"name": "start", "defaultValue": "-5m"}, {"name": "pod"}],
            "globalFuncs": [{"outputName": "shared", "func": {"name": "f", "args": [{"name": "t", "variable": "start"}]}}],
            "widgets": [{"name": "A", "globalFuncOutputName": "shared"},
                        {"name": "B", "func": {"name": "g", "args": [{"name": "p", "variable": "pod"},
                                                                     {"name": "n", "value": "3"}]}}]})",
                           .may_export = false};
    });
}

std::string calls_of(std::string_view body) {
    std::string out;
    const RunRequest request = parse_with_library(body).value();
    for (const pxl::EntryPoint& entry : request.script.entry_points) {
        out += fmt::format("{}={}(", entry.output, entry.function);
        for (const auto& [name, value] : entry.arguments)
            out += fmt::format("{}:{};", name, value);
        out += ") ";
    }
    return out;
}

TEST_CASE("pxl: vis supplies entry points and defaults, and the request overrides them") {
    CHECK(calls_of(R"({"name":"x","args":{"pod":"a/b"}})") == "shared=f(t:-5m;) B=g(n:3;p:a/b;) ");
    CHECK(calls_of(R"({"name":"x","args":{"pod":"","start":-7}})") == "shared=f(t:-7;) B=g(n:3;p:;) ");
    CHECK(calls_of(R"({"name":"x","funcs":[{"func":"h","args":{"on":true,"off":null}}]})") == "h=h(on:true;) ");
    CHECK(calls_of(R"({"script":"","vis":{"widgets":[{"func":{"name":"k"}}]}})") == "k=k() ");
    CHECK(parse_with_library(R"({"name":"x"})").error().message == "the script requires the argument 'pod'");
}

TEST_CASE("pxl: a named script passes on the permissions of its author") {
    CHECK_FALSE(parse_with_library(R"({"name":"x","args":{"pod":""}})").value().may_export);
    CHECK(parse_with_library(R"({"script":""})").value().may_export);
}

}  // namespace
}  // namespace belfry::pixie
