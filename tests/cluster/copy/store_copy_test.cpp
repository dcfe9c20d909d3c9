#include "cluster/copy/store_copy.h"

#include "app/backup/archive.h"
#include "store/shelf/manifest.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

namespace belfry::cluster {
namespace {

using app::ArchiveSource;
using datapath::add_to_checksums;
using datapath::files_below;

struct Source {
    tests::TempDir dir;
    ManualClock clock{1'000'000};
    std::vector<std::string> removed;
    int made = 0;
    bool is_in_sync = false;
    std::weak_ptr<const void> kept;  // the log
    std::string big = std::string(9'000'000, 'b');
    CopySource source{{.files = real_file_system(),
                       .clock = clock,
                       .snapshots = dir.path(),
                       .make = [this](std::shared_ptr<const void>& hold) { return make(hold); },
                       .remove = [this](const std::string& name) { removed.push_back(name); },
                       .is_in_sync = [this](auto) { return is_in_sync; }}};

    /// As Snapshots::make does it.
    Result<CopyOffer> make(std::shared_ptr<const void>& hold) {
        kept = hold = std::make_shared<int>(1);
        const std::string name = fmt::format("copy{}", ++made);
        const std::string path = dir.file(name);
        FileSystem& files = real_file_system();
        TRY(files.make_dirs(path + "/metrics"));
        TRY(write_file_atomically(files, path + "/metrics/big.mdb", big));
        TRY(write_file_atomically(files, path + "/catalog.sqlite", fmt::format("catalog {}", made)));
        TRY(write_file_atomically(files, path + "/empty", ""));
        ArchiveSource sums(files, path, TRY(files_below(files, path)), 0);
        std::string part;
        while (TRY(sums.next(part)))
            part.clear();
        TRY(write_file_atomically(files, path + "/checksums", sums.checksums()));
        return CopyOffer{.name = name, .log_start = "start", .token_key = "key"};
    }
};

/// Counts what goes over the line, and breaks it after some ranges.
struct Line {
    CopySource& source;
    uint64_t bytes = 0;
    int ranges_left = INT32_MAX;
    CopyTarget::Read read() {
        return [this](const CopyRange& range) -> Result<std::string> {
            if (ranges_left-- <= 0) return make_error(Code::unavailable, "the line is broken");
            std::string out = TRY(source.read(encode_range(range)));
            bytes += out.size();
            return out;
        };
    }
};

TEST_CASE("a copy is fetched, and after a break only what is missing") {
    Source from;
    const tests::TempDir to;
    Line line{from.source};
    const CopyOffer offer = decode_offer(from.source.begin(7).value()).value();
    CHECK(offer == CopyOffer{.name = "copy1", .log_start = "start", .token_key = "key"});
    line.ranges_left = 4;  // the checksums, the catalog, a part of the big file
    CHECK(!CopyTarget(real_file_system(), to.file("in")).fetch(offer.name, line.read()).ok());
    line.ranges_left = INT32_MAX;
    // the source has restarted meanwhile and makes another copy; one file of it is new
    from.source.end(7);
    CHECK(from.removed == std::vector<std::string>{"copy1"});
    CHECK(from.source.read(encode_range({.copy = "copy1", .file = "checksums", .bytes = 10})).error().code ==
          Code::not_found);
    REQUIRE(write_file_atomically(real_file_system(), to.file("in/metrics/old.mdb"), "of an earlier copy").ok());
    const CopyOffer next = decode_offer(from.source.begin(7).value()).value();
    CHECK(CopyTarget(real_file_system(), to.file("in")).fetch(next.name, line.read()).ok());
    CHECK(read_file(real_file_system(), to.file("in/metrics/big.mdb"), 1 << 30).value() == from.big);
    CHECK(read_file(real_file_system(), to.file("in/catalog.sqlite"), 1 << 30).value() == "catalog 2");
    CHECK(real_file_system().exists(to.file("in/empty")));
    CHECK(!real_file_system().exists(to.file("in/metrics/old.mdb")));
    CHECK(line.bytes < from.big.size() + 10'000);
}

TEST_CASE("overlapping copy requests of one node leak no snapshot") {
    Source from;
    const auto overlapping = [&](std::shared_ptr<const void>& hold) {
        CHECK(from.source.begin(7).ok());
        return from.make(hold);
    };
    REQUIRE(from.source.begin(7, overlapping).ok());
    from.source.end(7);
    CHECK(from.removed == std::vector<std::string>{"copy1", "copy2"});
}

TEST_CASE("a resumed copy replaces an outdated file that has the same size and CRC-32C") {
    bool source_has_hashes = true;
    SUBCASE("from this release") {}
    SUBCASE("from an earlier release") {
        source_has_hashes = false;
    }
    Source from;
    const tests::TempDir to;
    const CopyTarget::Read read = [&](const CopyRange& range) -> Result<std::string> {
        if (range.wants_hash && !source_has_hashes) return make_error(Code::corrupt, "cannot decode a range request");
        return from.source.read(encode_range(range));
    };
    for (const uint64_t covered_offset : {46U, 52U}) {
        const CopyOffer offer = decode_offer(from.source.begin(7).value()).value();
        store::Manifest manifest;
        manifest.covered_offset = covered_offset;
        const std::string directory = from.dir.file(offer.name);
        REQUIRE(write_file_atomically(real_file_system(), directory + "/metrics/manifest", manifest.encode()).ok());
        REQUIRE(add_to_checksums(real_file_system(), directory, "metrics/manifest").ok());
        REQUIRE(CopyTarget(real_file_system(), to.file("in")).fetch(offer.name, read).ok());
        CHECK(read_file(real_file_system(), to.file("in/metrics/manifest"), 1 << 20).value() == manifest.encode());
    }
}

TEST_CASE("a log that grows too long is kept for copies no more") {
    Source from;
    CHECK(!from.source.release_log());
    (void)from.source.begin(7);
    CHECK(!from.kept.expired());
    CHECK(from.source.release_log());
    CHECK(from.kept.expired());
    (void)from.source.begin(8);
    from.source.end(8);  // it has the copy, and does not follow the log yet
    CHECK(!from.kept.expired());
    CHECK(from.source.release_log());
    CHECK(from.kept.expired());
}

TEST_CASE("a file that is added to a finished copy is fetched with it") {
    Source from;
    const tests::TempDir to;
    Line line{from.source};
    const CopyOffer offer = decode_offer(from.source.begin(7).value()).value();
    const std::string windows(3 << 20, 'w');
    REQUIRE(write_file_atomically(real_file_system(), from.dir.file("copy1/windows"), windows).ok());
    REQUIRE(add_to_checksums(real_file_system(), from.dir.file("copy1"), "windows").ok());
    REQUIRE(CopyTarget(real_file_system(), to.file("in")).fetch(offer.name, line.read()).ok());
    CHECK(read_file(real_file_system(), to.file("in/windows"), 1 << 30).value() == windows);
    CHECK(read_file(real_file_system(), to.file("in/metrics/big.mdb"), 1 << 30).value() == from.big);
}

TEST_CASE("what was damaged on the way is fetched again, and a damaged source is noticed") {
    Source from;
    const tests::TempDir to;
    Line line{from.source};
    const CopyOffer offer = decode_offer(from.source.begin(7).value()).value();
    REQUIRE(real_file_system().make_dirs(to.file("in/metrics")).ok());
    REQUIRE(write_file_atomically(real_file_system(), to.file("in/metrics/big.mdb"), std::string(5000, 'x')).ok());
    CHECK(CopyTarget(real_file_system(), to.file("in")).fetch(offer.name, line.read()).ok());
    CHECK(read_file(real_file_system(), to.file("in/metrics/big.mdb"), 1 << 30).value() == from.big);
    REQUIRE(write_file_atomically(real_file_system(), from.dir.file("copy1/catalog.sqlite"), "catalog X").ok());
    REQUIRE(real_file_system().remove(to.file("in/catalog.sqlite")).ok());
    const Status damaged = CopyTarget(real_file_system(), to.file("in")).fetch(offer.name, line.read());
    CHECK(damaged.error().code == Code::corrupt);
}

TEST_CASE("the log is kept for a node that has fetched a copy until it has caught up") {
    Source from;
    REQUIRE(from.source.begin(7).ok());
    from.source.end(7);
    from.source.clean();
    CHECK(!from.kept.expired());
    from.is_in_sync = true;
    from.source.clean();
    CHECK(from.kept.expired());
}

TEST_CASE("only files of an offered copy are read, and one that nobody reads is removed") {
    Source from;
    (void)from.source.begin(7);
    for (const char* file : {"../secret", "/etc/passwd", "a/b/c", "", ".."})
        CHECK(!from.source.read(encode_range({.copy = "copy1", .file = file, .bytes = 1})).ok());
    CHECK(!from.source.read(encode_range({.copy = "copy1", .file = "checksums", .bytes = 1ULL << 40})).ok());
    CHECK(!from.source.read("x").ok());
    from.clock.advance_ms(CopySource::UNREAD_MS / 2);
    from.source.clean();
    CHECK(from.removed.empty());
    from.clock.advance_ms(CopySource::UNREAD_MS);
    from.source.clean();
    CHECK(from.removed == std::vector<std::string>{"copy1"});
}

}  // namespace
}  // namespace belfry::cluster
