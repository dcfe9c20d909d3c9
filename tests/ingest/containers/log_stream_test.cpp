#include "ingest/containers/log_stream.h"

#include <doctest/doctest.h>

#include <random>

namespace belfry::log_stream_test {
namespace {

using namespace ingest::containers;

std::string frame(size_t stream, const std::string& text) {
    return std::string{static_cast<char>(stream + 1), 0, 0, 0, 0, 0, 0, static_cast<char>(text.size())} + text;
}

TEST_CASE("a container log that is cut anywhere and resumed gives each line once") {
    for (uint32_t seed = 0; seed < 30; ++seed) {
        CAPTURE(seed);
        std::mt19937 random(seed);
        std::string response;
        std::string expected;
        std::array<size_t, 2> ns{};
        for (int line = 0; line < 20; ++line) {
            const size_t stream = random() % 2;
            const std::string time = fmt::format("2026-01-01T00:00:00.{:09}Z ", ns[stream] += random() % 2);
            response += random() % 3 == 0 ? frame(stream, time + "sa") + frame(stream, time + "me\n")
                                          : frame(stream, time + "same\n");
            expected += time + (stream == 0 ? "stdout" : "stderr") + " F same\n";
        }
        std::string lines;
        std::string cursor;
        for (const size_t cut : {random() % response.size(), random() % response.size(), response.size()}) {
            LogStreamDecoder decoder(false, LogCursor::parse(cursor));
            const size_t split = random() % (cut + 1);
            REQUIRE(decoder.feed(response.substr(0, split), lines).ok());
            REQUIRE(decoder.feed(response.substr(split, cut - split), lines).ok());
            cursor = decoder.cursor().to_string();
        }
        CHECK(lines == expected);
    }
}

TEST_CASE("a long line of a container's TTY loses the timestamps of its parts") {
    const std::string time = "2026-01-01T02:00:00+02:00 ";
    const std::string part(16 << 10, 'x');
    LogStreamDecoder decoder(true, {});
    std::string lines;
    REQUIRE(decoder.feed(time + part + time + "y\r\n", lines).ok());
    CHECK(lines == time + "stdout F " + part + "y\n");
}

TEST_CASE("a container's lines are kept after the clock is set back") {
    LogStreamDecoder decoder(true, {});
    std::string lines;
    REQUIRE(decoder.feed("2026-01-02T00:00:00Z a\n2026-01-01T00:00:00Z b\n", lines).ok());
    CHECK(lines.ends_with("F b\n"));
}

}  // namespace
}  // namespace belfry::log_stream_test
