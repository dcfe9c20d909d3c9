#include "shard/checkpoints.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "support/memory_bucket.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

#include <random>

namespace belfry::checkpoints_test {
namespace {

using Contents = std::map<std::string, std::string>;

/// One term of ownership on a node. Each file keeps its inode while its content stays, as in a store's snapshots.
struct Term {
    Term(tests::MemoryBucket& bucket, const tests::TempDir& disk, int64_t retention_ms = 0)
        : client(bucket.client()),
          checkpoints({client, files, 3, disk.file("checkpoint"), retention_ms}),
          snapshot(disk.file("snapshot")) {}

    Status claim(const std::string& topic_id = "t") { return checkpoints.claim({"node", topic_id, 6}); }

    Result<Contents> restore() {
        TRY(checkpoints.restore(live.path()));
        Contents out;
        for (const std::string& name : TRY(files.list(live.path())))
            out[name] = TRY(read_file(files, live.file(name), 1 << 20));
        return out;
    }

    Status publish(const Contents& contents, int64_t offset) {
        TRY(files.make_dirs(snapshot));
        for (const std::string& name : TRY(files.list(snapshot)))
            TRY(files.remove(snapshot + "/" + name));
        for (const auto& [name, content] : contents) {
            const Result<std::string> old = read_file(files, live.file(name), 1 << 20);
            if (!old.ok() || *old != content) TRY(write_file_atomically(files, live.file(name), content));
            TRY(files.link(live.file(name), snapshot + "/" + name));
        }
        return checkpoints.publish(snapshot, offset, offset);
    }

    FileSystem& files = real_file_system();
    tests::TempDir live;
    s3::Client client;
    shard::Checkpoints checkpoints;
    std::string snapshot;
};

struct TwoNodes {
    tests::MemoryBucket bucket;
    tests::TempDir first_disk;
    tests::TempDir second_disk;
    Term first{bucket, first_disk};
    Term second{bucket, second_disk};

    size_t requests(std::string_view method, std::string_view name) const {
        return static_cast<size_t>(std::ranges::count_if(bucket.requests, [&](const std::string& request) {
            return request.starts_with(method) && request.ends_with(name);
        }));
    }
};

TEST_CASE("a shard's next owner gets its last checkpoint, and each file is uploaded once") {
    TwoNodes f;
    REQUIRE(f.first.claim().ok());
    REQUIRE(f.first.publish({{"manifest", "1"}, {"old", "a"}, {"part", "b"}}, 10).ok());
    REQUIRE(f.first.publish({{"manifest", "2"}, {"part", "b"}}, 20).ok());
    REQUIRE(f.first.checkpoints.remove_unreferenced().ok());
    CHECK(f.bucket.count("shards/3/1/") == 2);
    REQUIRE(f.second.claim().ok());
    CHECK(f.second.checkpoints.state().offset == 20);
    CHECK(f.second.restore().value() == Contents{{"manifest", "2"}, {"part", "b"}});
    REQUIRE(f.second.publish({{"manifest", "3"}, {"part", "b"}}, 30).ok());
    CHECK(f.requests("PUT", "/part") == 1);
}

TEST_CASE("a shard's previous owner can neither publish nor delete what its successor needs") {
    TwoNodes f;
    REQUIRE(f.first.claim().ok());
    REQUIRE(f.first.publish({{"part", "a"}}, 10).ok());
    REQUIRE(f.second.claim().ok());
    REQUIRE(f.second.restore().ok());
    REQUIRE(f.second.publish({{"part", "a"}, {"new", "b"}}, 20).ok());
    REQUIRE(f.first.checkpoints.remove_unreferenced().ok());
    for (int attempt = 0; attempt < 2; ++attempt)
        CHECK(f.first.publish({{"new", "stale"}}, 30).error().code == Code::conflict);
    const tests::TempDir disk;
    Term third(f.bucket, disk);
    REQUIRE(third.claim().ok());
    CHECK(third.checkpoints.state().offset == 20);
    CHECK(third.restore().value() == Contents{{"part", "a"}, {"new", "b"}});
}

TEST_CASE("after a crash at any request of a checkpoint, the files match the offset") {
    const Contents before = {{"manifest", "1"}, {"old", "a"}, {"part", "b"}};
    const Contents after = {{"manifest", "2"}, {"new", "c"}, {"part", "b"}};
    std::set<int64_t> offsets;
    bool is_complete = false;
    for (int steps = 0; !is_complete; ++steps) {
        REQUIRE(steps < 100);
        TwoNodes f;
        REQUIRE(f.first.claim().ok());
        REQUIRE(f.first.publish(before, 10).ok());
        f.bucket.fault = [left = steps](const auto&) mutable {
            return left-- > 0 ? std::nullopt : std::optional(tests::MemoryBucket::error(403, "AccessDenied"));
        };
        is_complete = f.first.publish(after, 20).ok() && f.first.checkpoints.remove_unreferenced().ok();
        f.bucket.fault = nullptr;
        for (const tests::TempDir* disk : {&f.first_disk, &f.second_disk}) {
            Term next(f.bucket, *disk);
            REQUIRE(next.claim().ok());
            offsets.insert(next.checkpoints.state().offset);
            CHECK(next.restore().value() == (next.checkpoints.state().offset == 20 ? after : before));
        }
    }
    CHECK(offsets == std::set<int64_t>{10, 20});
}

TEST_CASE("each checkpoint of the retention period stays complete across owners, and no older object stays") {
    constexpr int64_t RETENTION_MS = 50;
    tests::MemoryBucket bucket;
    std::mt19937 random(68);
    Contents contents = {{"manifest", "0"}};
    for (int64_t now_ms = 100; now_ms < 1'000;) {
        const tests::TempDir disk;
        Term term(bucket, disk, RETENTION_MS);
        REQUIRE(term.claim().ok());
        REQUIRE(term.restore().ok());
        for (auto left = random() % 8; left > 0; --left, now_ms += 10) {
            contents["manifest"] = contents[fmt::format("part{}", random() % 4)] = std::to_string(now_ms);
            REQUIRE(term.publish(contents, now_ms).ok());
            REQUIRE(term.checkpoints.remove_unreferenced().ok());
            std::set<std::string> needed = {"shards/3/probe", "shards/3/state"};
            for (const auto& [key, object] : bucket.objects) {
                if (!key.starts_with("shards/3/retained/")) continue;
                needed.insert(key);
                for (const shard::ShardState state = shard::ShardState::decode(object.content).value();
                     const auto& file : state.files)
                    needed.insert("shards/3/" + file.key);
            }
            CHECK(std::ranges::equal(needed, bucket.objects,
                                     [](const auto& key, const auto& row) { return key == row.first; }));
            CHECK(bucket.count("shards/3/retained/") ==
                  static_cast<size_t>(std::min(now_ms - 100, RETENTION_MS) / 10 + 1));
        }
    }
}

TEST_CASE("a shard without its manifest continues from a retained checkpoint only if losses are accepted") {
    TwoNodes f;
    Term owner(f.bucket, f.first_disk, 1'000);
    REQUIRE(owner.claim().ok());
    for (const int64_t offset : {10, 20}) {
        REQUIRE(owner.publish({{"manifest", std::to_string(offset)}}, offset).ok());
        REQUIRE(owner.checkpoints.remove_unreferenced().ok());
    }
    f.bucket.objects.erase("shards/3/" + owner.checkpoints.state().files[0].key);
    REQUIRE(f.second.claim().ok());
    CHECK(f.second.restore().error().message.find("shards.accept_data_loss") != std::string::npos);
    REQUIRE(f.second.checkpoints.claim({"node", "t", 6, true}).ok());
    CHECK(f.second.checkpoints.state().offset == 10);
    CHECK(f.second.restore().value() == Contents{{"manifest", "10"}});
}

TEST_CASE("an owner keeps its shard when a checkpoint succeeds although it seems to fail") {
    TwoNodes f;
    REQUIRE(f.first.claim().ok());
    f.bucket.loses_response = [](const http::FetchRequest&) { return true; };
    CHECK_FALSE(f.first.publish({}, 10).ok());
    f.bucket.loses_response = nullptr;
    REQUIRE(f.first.publish({{"part", "a"}}, 20).ok());
    REQUIRE(f.second.claim().ok());
    CHECK(f.second.checkpoints.state().offset == 20);
}

TEST_CASE("a restarted owner downloads only the files that differ, also if their CRC is equal") {
    const auto with_crc = [](std::string text) {
        put_le(text, crc32c(text));
        return text;
    };
    TwoNodes f;
    REQUIRE(f.first.claim().ok());
    REQUIRE(f.first.publish({{"manifest", with_crc("1")}, {"part", "a"}}, 10).ok());
    REQUIRE(f.second.claim().ok());
    REQUIRE(f.second.publish({{"manifest", with_crc("2")}, {"part", "a"}}, 20).ok());
    Term restarted(f.bucket, f.first_disk);
    REQUIRE(restarted.claim().ok());
    CHECK(restarted.restore().value() == Contents{{"manifest", with_crc("2")}, {"part", "a"}});
    CHECK(f.requests("GET", "/part") == 0);
}

TEST_CASE("a corrupt object or another topic keeps a shard from opening") {
    TwoNodes f;
    REQUIRE(f.first.claim().ok());
    REQUIRE(f.first.publish({{"part", "a"}}, 10).ok());
    CHECK(f.second.claim("other").error().message.find("shards.accept_data_loss") != std::string::npos);
    f.bucket.objects.at("shards/3/" + f.first.checkpoints.state().files.at(0).key).content = "b";
    REQUIRE(f.second.claim().ok());
    CHECK(f.second.restore().error().code == Code::damaged);
    const std::string state = f.bucket.objects.at("shards/3/state").content;
    for (size_t at = 0; at < state.find_last_of('}'); ++at) {
        std::string flipped = state;
        flipped[at] ^= 1;
        CHECK_FALSE(shard::ShardState::decode(flipped).ok());
    }
}

}  // namespace
}  // namespace belfry::checkpoints_test
