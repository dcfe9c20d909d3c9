#include "app/support/diagnostics.h"

#include "support/temp_dir.h"

#include <doctest/doctest.h>

using namespace belfry;

namespace {

struct CrashDirectory {
    tests::TempDir data;
    app::Diagnostics diagnostics{real_file_system(), datapath::Layout(data.path())};

    void start_and_crash(std::string_view report = "Belfry crashed: SIGBUS\ntime: 2027-01-03T09:00:00Z\n") const {
        REQUIRE(real_file_system().make_dirs(data.file("diagnostics")).ok());
        const std::string path = data.file(fmt::format("diagnostics/crash-{}.txt", diagnostics.prune_crashes()));
        REQUIRE(write_file_atomically(real_file_system(), path, report).ok());
    }
    [[nodiscard]] app::RecentCrashes recent() const {
        return diagnostics.recent_crashes().value_or(app::RecentCrashes());
    }
};

}  // namespace

TEST_CASE("a crash is recent until it is marked as reported") {
    const CrashDirectory directory;
    CHECK(!directory.diagnostics.recent_crashes());
    directory.start_and_crash();
    CHECK(directory.recent().last_signal == "SIGBUS");
    CHECK(directory.recent().last_time == "2027-01-03T09:00:00Z");
    REQUIRE(directory.diagnostics.mark_reported(directory.recent()).ok());
    CHECK(!directory.diagnostics.recent_crashes());
    directory.start_and_crash("");  // the disk was full
    CHECK(directory.recent().count == 1);
    CHECK(directory.recent().last_number == 2);
}

TEST_CASE("a crash loop keeps its first and its newest reports") {
    const CrashDirectory directory;
    for (int i = 0; i < 25; ++i)
        directory.start_and_crash();
    const app::DiagnosticFiles files = directory.diagnostics.read_all().value();
    CHECK(files.size() == app::Diagnostics::CRASHES_KEPT);
    CHECK(files.contains("crash-1.txt"));
    CHECK(files.contains("crash-25.txt"));
    CHECK(directory.recent().count == 25);
}
