#include "codec/decompress_stream.h"

#include <doctest/doctest.h>

using namespace belfry;
using codec::Coding;

namespace {

std::string text() {
    std::string out;
    for (int i = 0; i < 100'000; i++)
        out += fmt::format("line {}\n", i * 7919 % 1000);
    return out;
}

/// In pieces of `step` bytes; an error is the text "error: ...".
std::string read(Coding coding, std::string_view packed, size_t step) {
    codec::DecompressStream stream(coding);
    std::string all;
    while (!packed.empty()) {
        std::string_view piece = packed.substr(0, step);
        packed.remove_prefix(piece.size());
        for (bool drained = false; !drained;) {
            std::string some;
            const Result<bool> done = stream.read(piece, 10'000, some);
            if (!done.ok()) return "error: " + done.error().message;
            CHECK(some.size() <= 10'000);
            all += some;
            drained = *done;
        }
    }
    const Status whole = stream.finish();
    return whole.ok() ? all : "error: " + whole.error().message;
}

}  // namespace

TEST_CASE("a body is decompressed piece by piece, however it is cut") {
    const std::string plain = text();
    for (const Coding coding : {Coding::identity, Coding::gzip, Coding::deflate, Coding::zstd}) {
        CAPTURE(codec::to_string(coding));
        const std::string packed = codec::compress(coding, plain);
        for (const size_t step : {size_t{1'000}, size_t{65'536}, packed.size()})
            CHECK(read(coding, packed, step) == plain);
        CHECK(read(coding, "", 1).empty());
        if (coding == Coding::identity) continue;
        CHECK(read(coding, std::string_view(packed).substr(0, packed.size() / 2), 1'000).starts_with("error: "));
        CHECK(read(coding, "no such thing", 3).starts_with("error: "));
    }
    const std::string twice = codec::compress(Coding::gzip, "a") + codec::compress(Coding::gzip, "b");
    CHECK(read(Coding::gzip, twice, 5) == "ab");
}

TEST_CASE("zero padding after a gzip member is ignored") {
    const std::string padded = codec::compress(Coding::gzip, "a\n") + std::string(512, '\0');
    CHECK(codec::decompress(Coding::gzip, padded).value() == "a\n");
    for (const size_t step : {size_t{1}, size_t{7}, padded.size()})
        CHECK(read(Coding::gzip, padded, step) == "a\n");
    CHECK(read(Coding::gzip, std::string(512, '\0'), 7).starts_with("error"));
}
