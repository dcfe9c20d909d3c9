#include "support/logql_script.h"

#include <doctest/doctest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

using namespace belfry;
namespace fs = std::filesystem;

namespace {

std::vector<fs::path> scripts_in(const fs::path& dir, std::string_view extension) {
    std::vector<fs::path> out;
    for (const auto& entry : fs::directory_iterator(dir))
        if (entry.path().extension() == extension) out.push_back(entry.path());
    std::sort(out.begin(), out.end());
    return out;
}

test::ScriptReport play(const fs::path& path) {
    std::ifstream in(path, std::ios::binary);
    std::stringstream text;
    text << in.rdbuf();
    return test::run_logql_script(text.str());
}

}  // namespace

TEST_CASE("every golden LogQL script passes") {
    for (const fs::path& path : scripts_in("tests/golden/logql", ".test")) {
        const test::ScriptReport report = play(path);
        CAPTURE(path.string());
        CHECK(report.passed > 0);
        for (const std::string& failure : report.failures)
            FAIL_CHECK(failure);
    }
}

// LOGQL_TESTDATA names a folder with Loki's public scripts (*.logqltest).
TEST_CASE("Loki's scripts pass, where they are at hand") {
    const char* dir = std::getenv("LOGQL_TESTDATA");
    if (dir == nullptr) {
        MESSAGE("skipped: LOGQL_TESTDATA is not set");
        return;
    }
    size_t passed = 0;
    size_t failed = 0;
    for (const fs::path& path : scripts_in(dir, ".logqltest")) {
        const test::ScriptReport report = play(path);
        std::printf("%-32s passed %4zu failed %4zu\n", path.filename().c_str(), report.passed, report.failed);
        for (const std::string& failure : report.failures)
            FAIL_CHECK((path.filename().string() + " " + failure));
        passed += report.passed;
        failed += report.failed;
    }
    std::printf("%-32s passed %4zu failed %4zu\n", "all", passed, failed);
}
