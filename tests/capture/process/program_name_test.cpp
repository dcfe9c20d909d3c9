#include "capture/process/program_name.h"

#include <doctest/doctest.h>

namespace belfry::capture {

TEST_CASE("a process title loses everything that can be an argument") {
    for (const char* title :
         {"shop -p zzz", "shop --key=zzz", "shop ann:zzz", "shop ann@zzz", "shop /zzz", "shop k=zzz"})
        CHECK_MESSAGE(without_arguments(title) == "shop", title);
    for (const char* name : {"redis-server", "Web Content", "kworker/0:1", "nginx: worker", ""})
        CHECK(without_arguments(name) == name);
}

TEST_CASE("a script that replaces its arguments with a title is named after the title's first word") {
    const auto program = [](std::string_view title, std::string_view name) {
        return interpreted_program({&title, 1}, name);
    };
    CHECK(program("puma 5.6.5 (tcp://0.0.0.0:80) [shop]", "ruby3.1") == "puma");
    CHECK(program("puma: cluster worker 0", "ruby") == "puma");
    CHECK(program("/usr/sbin/spamd -d", "perl") == "spamd");
    CHECK(program("node /srv/shop/cart.js", "node /srv/shop/") == "cart.js");
    CHECK(program("checkout-service-admin", "checkout-servic") == "checkout-service-admin");
    CHECK(program("gunicorn: worker [shop]", "gunicorn: worke") == "gunicorn");
    CHECK(program("-bash", "bash").empty());
    CHECK(program("postgres: checkpointer", "postgres").empty());
}

}  // namespace belfry::capture
