#include "app/host_name.h"

#include "support/temp_dir.h"

#include <doctest/doctest.h>

namespace belfry::app {
namespace {

constexpr const char* FIRST_CONTAINER = "0123456789ab";
constexpr const char* SECOND_CONTAINER = "ba9876543210";

struct HostNameFixture {
    /// The name of a server that starts on the data directory.
    [[nodiscard]] std::string start(const std::string& kernel_name) const {
        const HostName name{
            .kernel_name = kernel_name, .in_container = in_container, .host_root = host_root, .data_dir = dir.path()};
        REQUIRE(name.save(real_file_system()).ok());
        return name.resolve(real_file_system());
    }

    void mount_host(std::string_view etc_hostname) {
        host_root = dir.path() + "/host";
        REQUIRE(real_file_system().make_dirs(host_root + "/etc").ok());
        REQUIRE(write_file_atomically(real_file_system(), host_root + "/etc/hostname", etc_hostname).ok());
    }

    tests::TempDir dir;
    bool in_container = true;
    std::string host_root;
};

TEST_CASE("a recreated container keeps the host name of the first one") {
    HostNameFixture f;
    CHECK(f.start(FIRST_CONTAINER) == FIRST_CONTAINER);
    CHECK(f.start(SECOND_CONTAINER) == FIRST_CONTAINER);
    f.mount_host("web-1\n");
    CHECK(f.start(SECOND_CONTAINER) == FIRST_CONTAINER);
}

TEST_CASE("a host name that somebody chose is never replaced") {
    HostNameFixture f;
    CHECK(f.start(FIRST_CONTAINER) == FIRST_CONTAINER);
    f.mount_host("web-1\n");
    CHECK(f.start("belfry") == "belfry");
    f.in_container = false;
    CHECK(f.start(SECOND_CONTAINER) == SECOND_CONTAINER);
}

TEST_CASE("a container that monitors its host takes the host name of that host") {
    HostNameFixture f;
    f.mount_host("# set by the installer\n\n web-1 \n");
    CHECK(f.start(FIRST_CONTAINER) == "web-1");
    f.mount_host("web-2");
    CHECK(f.start(SECOND_CONTAINER) == "web-2");
    f.mount_host("");
    CHECK(f.start(FIRST_CONTAINER) == FIRST_CONTAINER);
    CHECK(f.start(SECOND_CONTAINER) == FIRST_CONTAINER);
}

TEST_CASE("a truncated host name file is replaced") {
    const HostNameFixture f;
    REQUIRE(write_file_atomically(real_file_system(), f.dir.path() + "/hostname", "0123").ok());
    CHECK(f.start(SECOND_CONTAINER) == SECOND_CONTAINER);
    CHECK(f.start(FIRST_CONTAINER) == SECOND_CONTAINER);
}

}  // namespace
}  // namespace belfry::app
