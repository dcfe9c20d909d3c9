// libFuzzer's entry points. One binary holds all targets; BELFRY_FUZZ_TARGET selects one.
#define DOCTEST_CONFIG_IMPLEMENT  // tests/support refers to doctest
#include <doctest/doctest.h>

#include "fuzz/targets.h"

namespace {

const belfry::tests::FuzzTarget* selected = nullptr;

}  // namespace

extern "C" int LLVMFuzzerInitialize(int* /*argc*/, char*** /*argv*/) {
    const char* name = std::getenv("BELFRY_FUZZ_TARGET");
    for (selected = belfry::tests::FUZZ_TARGETS; selected->name != nullptr; selected++)
        if (name != nullptr && std::string_view(name) == selected->name) return 0;
    std::fputs("set BELFRY_FUZZ_TARGET to the NAME of one of tests/fuzz/NAME_fuzz.cpp\n", stderr);
    std::exit(2);
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* input, size_t size) {
    return selected->run(input, size);
}
