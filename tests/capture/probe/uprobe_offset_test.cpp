#include "capture/probe/uprobe_multi.h"

#include <dlfcn.h>
#include <doctest/doctest.h>

namespace belfry::capture {
namespace {

TEST_CASE("a uprobe goes to the version of a function that programs call, and never to an IFUNC resolver") {
    void* const libc = ::dlopen("libc.so.6", RTLD_LAZY | RTLD_NOLOAD);
    REQUIRE(libc != nullptr);
    Dl_info loaded{};
    for (const char* name : {"getpid", "glob", "realpath", "posix_spawn", "pthread_cond_wait", "pthread_cond_signal"}) {
        CAPTURE(name);
        const void* const address = ::dlsym(libc, name);
        REQUIRE(::dladdr(address, &loaded) != 0);
        CHECK(uprobe_file_offset({.path = loaded.dli_fname, .function = name}).value() ==
              reinterpret_cast<uintptr_t>(address) - reinterpret_cast<uintptr_t>(loaded.dli_fbase));
    }
    const Result<uint64_t> indirect = uprobe_file_offset({.path = loaded.dli_fname, .function = "memcpy"});
    REQUIRE(!indirect.ok());
    CHECK(indirect.error().message.find("IFUNC") != std::string::npos);
    ::dlclose(libc);
}

}  // namespace
}  // namespace belfry::capture
