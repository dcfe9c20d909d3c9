#include "support/tailed_files.h"

#include <doctest/doctest.h>

using namespace belfry;

namespace {

using Texts = std::vector<std::string>;
using Fixture = tests::TailedFiles;

/// As a write through a memory mapping: the size and the modification time stay the same.
void overwrite(const Fixture& f, const std::string& name, size_t offset, const std::string& text) {
    const std::string path = f.directory.file(name);
    const auto modified = std::filesystem::last_write_time(path);
    std::fstream(path, std::ios::in | std::ios::out | std::ios::binary).seekp(static_cast<std::streamoff>(offset))
        << text;
    std::filesystem::last_write_time(path, modified);
}

std::string encoded_as(std::string_view charset, const std::string& ascii) {
    if (charset == "utf-8") return ascii;
    std::string out;
    for (const char c : ascii)
        out += charset == "utf-16le" ? std::string{c, '\0'} : std::string{'\0', c};
    return out;
}

}  // namespace

TEST_CASE("a NUL-padded file is read once while its padding is overwritten, extended, trimmed and rotated") {
    for (const std::string charset : {"utf-8", "utf-16le", "utf-16be"})
        for (const std::string padding : {"hole", "zeros", "hole before the start"}) {
            CAPTURE(charset);
            CAPTURE(padding);
            Fixture f;
            const std::string path = f.directory.file("app.log");
            f.append("app.log", std::string(padding == "zeros" ? 100'000 : 0, '\0'));
            std::filesystem::resize_file(path, padding == "zeros" ? 100'000 : 4 << 20);
            f.set_age("app.log", 0);
            if (padding != "hole before the start") f.read_all();
            Texts expected;
            size_t offset = 0;
            const auto put = [&](const std::string& name, const std::string& text) {
                overwrite(f, name, offset, encoded_as(charset, text));
                offset += encoded_as(charset, text).size();
            };
            const auto log = [&](const std::string& name) {
                expected.push_back(fmt::format("line {} {}", expected.size(), std::string(60, 'x')));
                put(name, expected.back() + "\n");
            };
            for (int round = 0; round < 8; ++round) {
                log("app.log");
                if (round == 2 || round == 5) f.kill();
                if (round == 4) std::filesystem::resize_file(path, 1ULL << 36);
                f.read_all();
                f.clock.advance_ms(2 * ingest::files::FollowedFile::BUFFERED_LINE_REST_MS);
                f.read_all();
                REQUIRE(f.texts() == expected);
            }
            put("app.log", "first half, ");
            f.read_all();
            put("app.log", "second half\n");
            expected.emplace_back("first half, second half");
            log("app.log");
            f.kill();
            if (padding == "hole") std::filesystem::resize_file(path, offset);
            f.rotate("app.log", "app.log.1", 0);
            f.read_all();
            CHECK(f.texts() == expected);
        }
}

TEST_CASE("a NUL-padded file that is cleared in place is read from its start") {
    Fixture f;
    f.append("app.log", "a long first line\n" + std::string(1'000, '\0'));
    f.read_all();
    overwrite(f, "app.log", 0, "new\n" + std::string(100, '\0'));
    f.read_all();
    overwrite(f, "app.log", 4, "next\n");
    f.read_all();
    CHECK(f.texts() == Texts{"a long first line", "new", "next"});
}

TEST_CASE("NUL-padded files take turns when there are more than files.files_max") {
    Fixture f;
    f.config.files_max = 1;
    f.kill();
    for (const std::string name : {"a", "b"})
        f.append(name + ".log", name + "1\n" + std::string(1'000, '\0'));
    f.read_all();
    for (const std::string name : {"a", "b"})
        overwrite(f, name + ".log", 3, name + "2\n");
    f.read_all();
    f.read_all();
    CHECK(f.sorted() == Texts{"a1", "a2", "b1", "b2"});
}
