#include "store/kv/builder.h"

#include "store/kv/read_file.h"
#include "support/emulation.h"
#include "support/temp_dir.h"

#include <dlfcn.h>
#include <doctest/doctest.h>
#include <sys/resource.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

using namespace belfry;
using belfry::tests::TempDir;

namespace {

std::atomic<long> machine_page_bytes{0};  // 0: the real one

std::string key_of(int i) {
    return fmt::format("{:08}", i);
}

/// 3,000 entries of all sizes: within leaves, and of pages of their own.
Result<uint64_t> write_file(const std::string& path, const kv::BuilderLimits& limits = {}) {
    kv::Builder builder = TRY(kv::Builder::create(path, {"small", "large"}, limits));
    for (int i = 0; i < 3'000; ++i) {
        TRY(builder.append(0, key_of(i), std::string(static_cast<size_t>(i % 90), 'a')));
        if (i % 3 == 0) TRY(builder.append(1, key_of(i), std::string(static_cast<size_t>(i % 7 + 1) * 4096 - 16, 'b')));
    }
    return builder.finish();
}

void check_file(const std::string& path) {
    const auto file = kv::ReadFile::open(path, {"small", "large"});
    REQUIRE_MESSAGE(file.ok(), (file.ok() ? "" : file.error().message));
    for (int i = 0; i < 3'000; i += 3) {
        const auto small = (*file)->get(0, key_of(i));
        const auto large = (*file)->get(1, key_of(i));
        REQUIRE((small.ok() && *small && large.ok() && *large));
        REQUIRE((*small)->size() == static_cast<size_t>(i % 90));
        REQUIRE((*large)->size() == static_cast<size_t>(i % 7 + 1) * 4096 - 16);
    }
}

[[maybe_unused]] std::string bytes_of(const std::string& path) {
    std::ifstream in(path, std::ios::binary);
    return {std::istreambuf_iterator<char>(in), {}};
}

}  // namespace

// The sanitizers call sysconf before instrumented code can run, and have their own use for the address space.
#if !defined(__SANITIZE_THREAD__) && !defined(__SANITIZE_ADDRESS__)
// LMDB asks this how large the machine's pages are. The program's own definition comes before libc's.
extern "C" long sysconf(int name) noexcept {
    static const auto REAL = reinterpret_cast<long (*)(int)>(::dlsym(RTLD_NEXT, "sysconf"));
    if (name == _SC_PAGESIZE && machine_page_bytes != 0) return machine_page_bytes;
    return REAL(name);
}

TEST_CASE("a file is the same on machines with pages of 4, 16 and 64 KiB, and each reads those of the others") {
    const TempDir dir;
    const uint64_t size = write_file(dir.file("4")).value();
    for (const long page_kib : {16L, 64L}) {
        CAPTURE(page_kib);
        const TempDir other;
        machine_page_bytes = page_kib << 10;
        const std::string path = other.file("4");  // the footer covers the name
        const auto written = write_file(path);
        if (written.ok()) check_file(path);
        if (written.ok()) check_file(dir.file("4"));
        machine_page_bytes = 0;
        REQUIRE_MESSAGE(written.ok(), (written.ok() ? "" : written.error().message));
        CHECK(*written == size);
        check_file(path);
        CHECK(bytes_of(path) == bytes_of(dir.file("4")));
    }
}

TEST_CASE("a file is written with little address space, and with none the error says what to do and passes") {
    if (belfry::tests::skips_without_real_kernel()) return;
    const TempDir dir;
    rlimit before{};
    REQUIRE(::getrlimit(RLIMIT_AS, &before) == 0);
    std::ifstream statm("/proc/self/statm");
    rlim_t used = 0;
    statm >> used;
    used *= static_cast<rlim_t>(::getpagesize());
    const auto with_room = [&](rlim_t bytes) {
        const rlimit limit{used + bytes, before.rlim_max};
        REQUIRE(::setrlimit(RLIMIT_AS, &limit) == 0);
        auto written = write_file(dir.file("f"));
        REQUIRE(::setrlimit(RLIMIT_AS, &before) == 0);
        return written;
    };
    const auto written = with_room(300 << 20);
    REQUIRE_MESSAGE(written.ok(), (written.ok() ? "" : written.error().message));
    check_file(dir.file("f"));
    const auto refused = with_room(50 << 20);
    REQUIRE_FALSE(refused.ok());
    CHECK(refused.error().code == Code::try_again);
    CHECK(refused.error().message.find("ulimit -v") != std::string::npos);
    CHECK_FALSE(std::filesystem::exists(dir.file("f.tmp")));
}
#endif

TEST_CASE("the map grows with the file") {
    const TempDir dir;
    const auto written = write_file(dir.file("f"), {.map_bytes = 1 << 20, .commit_bytes = 256 << 10});
    REQUIRE_MESSAGE(written.ok(), (written.ok() ? "" : written.error().message));
    CHECK(*written > 10 << 20);
    check_file(dir.file("f"));
}
