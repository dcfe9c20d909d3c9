#include "base/checksummed_file.h"

#include "base/corruption.h"
#include "support/flip_byte.h"
#include "support/golden_file.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

using namespace belfry;

namespace {

struct SmallFile {
    std::string golden;
    std::string content;
    TextFormat format;
};
const SmallFile SMALL_FILES[] = {
    {"clock", "1798000000000 0 1798000000000 0\n", TextFormat::text},
    {"transform.position", "1797998400000", TextFormat::text},
    {"identity.key", std::string(52, 'k'), TextFormat::text},
    {"log_sources.json", R"({"id":"0123456789abcdef","offset":7,"sources":{"file:a":"12"}})", TextFormat::json},
    {"log_marks.json", R"({"offset":7,"nodes":{}})", TextFormat::json},
};

}  // namespace

TEST_CASE("small files are read with and without a checksum") {
    for (const SmallFile& file : SMALL_FILES) {
        const std::string bytes = add_checksum(file.content, file.format);
        CHECK(tests::golden_file("checksums/" + file.golden, bytes) == bytes);
        CHECK(strip_checksum(bytes, file.format).value() == file.content);
        CHECK(strip_checksum(file.content, file.format).value() == file.content);
    }
}

TEST_CASE("every wrong byte of a small file is detected") {
    for (const SmallFile& file : SMALL_FILES) {
        const std::string bytes = add_checksum(file.content, file.format);
        size_t accepted = 0;
        for (size_t at = 0; at < bytes.size(); ++at)
            for (const int bits : {1, 2, 4, 8, 16, 32, 64, 128, 255}) {
                std::string corrupt = bytes;
                corrupt[at] = static_cast<char>(corrupt[at] ^ bits);
                accepted += strip_checksum(corrupt, file.format).ok() ? 1U : 0U;
            }
        CHECK_MESSAGE(accepted == 0, file.golden);
    }
}

TEST_CASE("a corrupt small file is reported for its directory until that is forgotten") {
    const tests::TempDir dir;
    REQUIRE(write_checksummed_file(real_file_system(), dir.file("a"), "123", TextFormat::text).ok());
    tests::flip_byte(dir.file("a"), 1, 1);
    CHECK(read_checksummed_file(real_file_system(), dir.file("a"), 64, TextFormat::text).error().code == Code::damaged);
    REQUIRE(corruption_below(dir.path()).size() == 1);
    CHECK(corruption_below(dir.path())[0].name == "a");
    CHECK(corruption_below(dir.file("other")).empty());
    forget_corruption_below(dir.path());
    CHECK(corruption_below(dir.path()).empty());
}

TEST_CASE("a zeroed small file is not taken for one without a checksum") {
    CHECK(strip_checksum(std::string(69, '\0'), TextFormat::text).error().code == Code::damaged);
}
