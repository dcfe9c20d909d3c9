// Any text as a PxL script: an error has a position within the script, and a plan runs without a crash. If the script
// has a function `f`, the last line is also its argument `x`.
#include "base/clock.h"
#include "support/pxl_script.h"

#include <algorithm>

using namespace belfry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* bytes, size_t count) {
    pxl::Script script{.text = std::string(std::string_view(reinterpret_cast<const char*>(bytes), count))};
    const std::string& text = script.text;
    if (text.find("def f(") != std::string::npos)
        script.entry_points.push_back({"output", "f", {{"x", text.substr(text.rfind('\n') + 1)}}});
    query::Context context("default", {.memory_bytes_max = 64 << 20, .wall_ms_max = 1000}, system_clock());
    pxl::SourcePosition position;
    Result<pxl::Plan> plan = pxl::compile(script, tests::pxl_environment(), context, position);
    if (plan) {
        static_cast<void>(tests::run_pxl_plan(plan.take_value(), context));
        return 0;
    }
    const auto lines = 1 + std::count_if(text.begin(), text.end(), [](char c) { return c == '\n' || c == '\r'; });
    INVARIANT(position.line >= 1 && position.line <= lines && position.column >= 1, "an error is within the script");
    return 0;
}
