#include "store/blob/blob_store.h"

#include "support/empty_origin.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

#include <thread>

using namespace belfry;
using belfry::tests::TempDir;

namespace {

constexpr int64_t NOW_MS = 1'790'000'000'000;

struct Fixture {
    TempDir dir;
    ManualClock clock{NOW_MS};
    store::BlobStoreConfig config;
    tests::EmptyOrigin empty_origin;
    kv::Origin* origin = nullptr;
    std::unique_ptr<store::BlobStore> store;
    uint64_t offset = 0;

    Fixture() { reopen(); }
    void reopen() {
        store.reset();
        store = std::move(store::BlobStore::open(real_file_system(), clock, {dir.path(), config, {}, origin})).value();
        offset = store->applied_offset();
    }
    void put(const std::string& key, std::string content, uint8_t trace = 0, const std::string& tenant = "t") {
        model::Blob blob;
        blob.key = key;
        blob.metadata = {{"kind", key.substr(0, 1)}};
        blob.trace_id[15] = trace;
        blob.time_ms = clock.now_ms();
        blob.content = std::move(content);
        REQUIRE(store->apply(codec::encode_blob_record(tenant, blob), offset++).ok());
        clock.advance_ms(1'000);
    }
    /// "" when there is none.
    std::string get(const std::string& key, const std::string& tenant = "t") const {
        std::string out;
        const Status found = store->find(tenant, key, [&](const codec::BlobRecord& blob) -> Status {
            out = TRY(codec::blob_content(blob));
            return {};
        });
        CHECK((found.ok() || found.error().code == Code::not_found));
        return out;
    }
    std::set<std::string> of_trace(uint8_t trace, const std::string& tenant = "t") const {
        std::set<std::string> out;
        model::TraceId id{};
        id[15] = trace;
        CHECK(store
                  ->of_trace(tenant, id,
                             [&](const codec::BlobRecord& blob) -> Status {
                                 CHECK(out.emplace(blob.key).second);
                                 return {};
                             })
                  .ok());
        return out;
    }
    size_t files() const { return store->status().files.size(); }
};

using Keys = std::set<std::string>;

}  // namespace

TEST_CASE("the blob that came last under a key counts, wherever the others are") {
    Fixture f;
    f.put("a", "1", 7);
    f.put("b", "1", 7);
    REQUIRE(f.store->seal().ok());
    f.put("a", "2", 7);
    REQUIRE(f.store->seal().ok());
    CHECK(f.get("a") == "2");
    f.put("a", "3", 8);
    for (int round = 0; round < 3; ++round) {
        CHECK(f.get("a") == "3");
        CHECK(f.get("b") == "1");
        CHECK(f.get("a", "other").empty());
        CHECK(f.of_trace(7) == Keys{"b"});
        CHECK(f.of_trace(8) == Keys{"a"});
        CHECK(f.of_trace(8, "other").empty());
        REQUIRE((round == 0 ? f.store->seal() : f.store->compact()).ok());
    }
    CHECK(f.files() == 1);
}

TEST_CASE("a blob replaces one that was stored before the clock was set back") {
    Fixture f;
    f.put("a", "oldest");
    REQUIRE(f.store->seal().ok());
    f.clock.jump_ms(120'000);
    f.put("a", "old", 7);
    f.put("b", "kept", 7);
    REQUIRE(f.store->seal().ok());
    f.clock.jump_ms(-180'000);
    f.put("a", "new", 8);
    for (int round = 0; round < 3; ++round) {
        CHECK(f.get("a") == "new");
        CHECK(f.get("b") == "kept");
        CHECK(f.of_trace(7) == Keys{"b"});
        CHECK(f.of_trace(8) == Keys{"a"});
        REQUIRE((round == 0 ? f.store->seal() : f.store->compact()).ok());
        f.reopen();
    }
}

TEST_CASE("a replacement after the clock was set back survives a concurrent flush") {
    Fixture f;
    const std::jthread flusher([&](const std::stop_token& stop) {
        while (!stop.stop_requested())
            CHECK(f.store->seal().ok());
    });
    for (int round = 0; round < 20; ++round) {
        const std::string key = std::to_string(round);
        f.put(key, "old");
        f.clock.jump_ms(-60'000);
        f.put(key, "new");
        REQUIRE(f.store->seal().ok());
        CHECK(f.get(key) == "new");
    }
}

TEST_CASE("small files of a day become one, and an old blob stays old in it") {
    Fixture f;
    f.config.seal_interval_ms = 1'000;
    f.reopen();
    f.put("a", "old");
    REQUIRE(f.store->seal().ok());
    f.put("a", std::string(9 << 20, 'n') + std::to_string(f.clock.now_ms()));  // in a file that is not small
    f.config.seal_interval_ms = 1'000;
    for (int i = 0; i < 9; ++i) {
        REQUIRE(f.store->maintain().ok());
        f.put("b" + std::to_string(i), "x");
        CHECK(f.files() <= 9);
    }
    REQUIRE(f.store->maintain().ok());
    CHECK(f.files() < 5);
    CHECK(f.get("a").starts_with("nnn"));
    CHECK(f.get("b0") == "x");
}

TEST_CASE("the oldest files go when all take too much, also within a day") {
    Fixture f;
    uint32_t random = 1;
    const auto noise = [&] {
        std::string out(9 << 20, ' ');
        for (char& c : out)
            c = static_cast<char>((random = random * 1'664'525 + 1'013'904'223) >> 24);
        return out;
    };
    f.config.retention_bytes = 20 << 20;
    f.reopen();
    for (const char* key : {"a", "b", "c"}) {
        f.put(key, noise());
        REQUIRE(f.store->seal().ok());
    }
    REQUIRE(f.store->maintain().ok());
    CHECK(f.get("a").empty());
    CHECK_FALSE(f.get("b").empty());
    CHECK(f.store->status().disk_bytes <= f.config.retention_bytes);
    CHECK(f.store->status().bytes_past_size > 0);
}

TEST_CASE("a burst larger than the size limit keeps its newest blobs") {
    Fixture f;
    f.config.retention_bytes = 8 << 20;
    f.reopen();
    uint32_t random = 1;
    std::string noise(1 << 20, ' ');
    for (char& c : noise)
        c = static_cast<char>((random = random * 1'664'525 + 1'013'904'223) >> 24);
    for (int i = 0; i < 12; ++i)
        f.put(std::to_string(i), noise);
    REQUIRE(f.store->seal().ok());
    f.put("last", "x");
    REQUIRE(f.store->seal().ok());
    REQUIRE(f.store->maintain().ok());
    CHECK(f.get("0").empty());
    CHECK_FALSE(f.get("8").empty());
}

TEST_CASE("a deletion removes the blobs with that pair that came before, of its tenant") {
    Fixture f;
    SUBCASE("at once") {}
    SUBCASE("with an origin, where the rewrite comes later") {
        f.origin = &f.empty_origin;
        f.reopen();
    }
    f.put("demo 1", "x", 7);
    f.put("real 1", "x", 7);
    REQUIRE(f.store->seal().ok());
    f.put("demo 2", "x");
    f.put("demo 3", "x", 0, "other");
    REQUIRE(f.store->erase("t", "kind", "d", f.offset++).ok());
    f.put("demo 4", "x");
    for (int round = 0; round < 2; ++round) {
        CHECK(f.get("demo 1").empty());
        CHECK(f.get("demo 2").empty());
        CHECK(f.get("real 1") == "x");
        CHECK(f.get("demo 3", "other") == "x");
        CHECK(f.get("demo 4") == "x");
        CHECK(f.of_trace(7) == Keys{"real 1"});
        REQUIRE((f.origin != nullptr ? f.store->compact() : f.store->seal()).ok());
        f.reopen();
    }
}

TEST_CASE("records without blobs move the position, which is saved soon") {
    Fixture f;
    for (uint64_t i = 0; i < 100; ++i)
        f.store->pass(i);
    f.store->pass(5);
    CHECK(f.store->applied_offset() == 100);
    f.clock.advance_ms(20'000);
    REQUIRE(f.store->maintain().ok());
    CHECK(f.store->covered_offset() == 100);
    CHECK(f.files() == 0);
    f.reopen();
    CHECK(f.offset == 100);
    CHECK(f.store->apply("no record", 100).error().code == Code::corrupt);
    CHECK(f.store->apply("no record", 99).ok());  // was seen already
}
