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

}  // namespace belfry::capture
