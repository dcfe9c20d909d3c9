#include "shard/file_cache.h"

#include "shard/checkpoints.h"
#include "shard/stats.h"
#include "support/log_store_model.h"
#include "support/memory_bucket.h"
#include "support/metric_store_model.h"
#include "support/temp_dir.h"
#include "support/trace_store_model.h"

#include <doctest/doctest.h>

namespace belfry::file_cache_test {
namespace {

constexpr int64_t NOW_MS = 1'790'000'000'000;

/// One store of a shard on a node with an empty disk, restored from the bucket.
template <typename Store>
struct CachedStore {
    explicit CachedStore(tests::MemoryBucket& from) : bucket(from) {
        REQUIRE(checkpoints.claim({"node", "topic", 1}).ok());
        REQUIRE(checkpoints.restore(directory).ok());
        origin.set_checkpoint(checkpoints.state());
        store = Store::open(files, clock, {directory, {}, {}, &origin}).value();
    }

    void checkpoint() {
        REQUIRE(store->snapshot(disk.file("snapshot"), true).ok());
        shard::Checkpoints::CachedFiles cached;
        for (const auto& file : store->cached_files())
            cached[file->path().substr(directory.size() + 1)] = file;
        REQUIRE(checkpoints.publish(disk.file("snapshot"), 0, 1, cached).ok());
        origin.set_checkpoint(checkpoints.state());
        REQUIRE(checkpoints.remove_unreferenced().ok());
    }

    shard::CacheTrim trim(uint64_t bytes_max) {
        const std::array<store::Store*, 1> stores = {store.get()};
        return shard::trim_cache(files, stores, origin, bytes_max);
    }

    tests::MemoryBucket& bucket;
    FileSystem& files = real_file_system();
    ManualClock clock{NOW_MS};
    tests::TempDir disk;
    const std::string directory = disk.file("store");
    s3::Client client = bucket.client();
    shard::Checkpoints checkpoints{{client, files, 0, disk.file("checkpoint")}};
    shard::BucketOrigin origin{{files, [this] { return bucket.client(); }, 0, directory}};
    std::unique_ptr<Store> store;
};

template <typename Store, typename Model>
void check_against_model(Model& model, const std::function<void()>& write) {
    tests::MemoryBucket bucket;
    const uint64_t misses = shard::shard_cache_misses_total.value();
    auto node = std::make_unique<CachedStore<Store>>(bucket);
    for (int round = 0; round < 12; ++round) {
        write();
        model.replay(*node->store);
        if (model.below(3) != 0) REQUIRE(node->store->compact().ok());
        if (model.below(3) != 0) node->checkpoint();
        if (model.below(3) == 0) node = std::make_unique<CachedStore<Store>>(bucket);
        model.replay(*node->store);
        node->trim(0);
        if (round % 2 == 1) model.check(*node->store);
        CHECK(node->store->store_status().corrupt_reads == 0);
        CHECK(node->store->store_status().quarantined_files == 0);
    }
    CHECK(shard::shard_cache_misses_total.value() > misses);
}

/// Two compacted days of logs, which the bucket has.
struct CachedLogs {
    CachedLogs() {
        model.lines_a_record = 200;
        model.text_bytes_max = 1'000;
        for (int i = 0; i < 12; ++i)
            model.write(NOW_MS - i % 2 * store::DAY_MS);
        model.replay(*node.store);
        REQUIRE(node.store->compact().ok());
        CHECK(node.trim(0).evicted_paths.empty());
        node.checkpoint();
    }

    Result<size_t> count_bytes(const std::function<void()>& at_each_line = [] {}) const {
        size_t bytes = 0;
        TRY(node.store->scan("default", {0, INT64_MAX}, model::LogOrder::any, nullptr, [&](const model::LogLine& line) {
            at_each_line();
            bytes += line.text.size();
            return true;
        }));
        return bytes;
    }

    tests::MemoryBucket bucket;
    CachedStore<store::LogStore> node{bucket};
    tests::LogStoreModel model{1};
};

}  // namespace

TEST_CASE("cached logs equal the model across evictions, compactions, deletions and takeovers") {
    tests::LogStoreModel model(2);
    model.lines_a_record = 150;
    model.text_bytes_max = 1'000;
    check_against_model<store::LogStore>(model, [&] {
        model.write(NOW_MS);
        if (model.below(5) == 0) model.erase();
    });
}

TEST_CASE("cached traces equal the model across evictions, compactions and takeovers") {
    tests::TraceStoreModel model(3);
    model.spans_a_record = 40;
    check_against_model<store::TraceStore>(model, [&] { model.write(NOW_MS); });
}

TEST_CASE("cached samples equal the model across evictions, compactions and takeovers") {
    tests::StoreModel model(4);
    model.samples_a_batch = 400;
    int64_t now_ms = NOW_MS - 3'600'000;
    check_against_model<store::MetricStore>(model, [&] { model.accept(model.make_batch(now_ms += 60'000)); });
}

TEST_CASE_FIXTURE(CachedLogs, "eviction frees only as much as needed, and needs no bucket") {
    const size_t requests = bucket.requests.size();
    const uint64_t full_bytes = node.trim(UINT64_MAX).cached_bytes;
    CHECK(node.trim(full_bytes - 1).evicted_paths.size() == 1);
    CHECK_FALSE(node.trim(0).evicted_paths.empty());
    const shard::CacheTrim again = node.trim(0);
    CHECK(again.evicted_paths.empty());
    CHECK(again.cached_bytes < full_bytes);
    CHECK(bucket.requests.size() == requests);
}

TEST_CASE_FIXTURE(CachedLogs, "a running read is unaffected by the eviction of its files") {
    const size_t expected = count_bytes().value();
    REQUIRE(expected > 0);
    for (int pass = 0; pass < 2; ++pass)  // of complete files, then of sparse ones
        CHECK(count_bytes([&] { node.trim(0); }).value() == expected);
}

TEST_CASE_FIXTURE(CachedLogs, "an unreadable bucket fails reads and compactions, and is not taken for corruption") {
    node.trim(0);
    model.write(NOW_MS);
    model.replay(*node.store);
    for (const int status : {403, 404, 503}) {
        bucket.fault = [&](const auto&) { return tests::MemoryBucket::error(status, "NoSuchKey"); };
        const Result<size_t> read = count_bytes();
        REQUIRE_FALSE(read.ok());
        CHECK(read.error().code == Code::try_again);
        CHECK_FALSE(node.store->compact().ok());
    }
    bucket.fault = nullptr;
    CHECK(node.store->compact().ok());
    CHECK(node.store->store_status().quarantined_files == 0);
    model.check(*node.store);
}

TEST_CASE_FIXTURE(CachedLogs, "corrupt local pages are fetched again") {
    node.store.reset();
    for (const shard::ShardState::File& file : node.checkpoints.state().files) {
        if (file.stub_sha256.empty()) continue;
        const auto local = node.files.open(node.directory + "/" + file.name, OpenMode::write).value();
        REQUIRE(write_all(*local, std::string(file.bytes / 2, 'x'), 0).ok());
    }
    model.check(*store::LogStore::open(node.files, node.clock, {node.directory, {}, {}, &node.origin}).value());
}

TEST_CASE_FIXTURE(CachedLogs, "a takeover downloads the whole file if its stub is missing") {
    CHECK(std::erase_if(bucket.objects, [](const auto& object) { return object.first.ends_with(".stub"); }) > 0);
    model.check(*CachedStore<store::LogStore>(bucket).store);
}

TEST_CASE_FIXTURE(CachedLogs, "a takeover defers the indexes, which survive a checkpoint and are prefetched later") {
    bucket.requests.clear();
    CachedStore<store::LogStore>(bucket).checkpoint();
    CachedStore<store::LogStore> next(bucket);
    REQUIRE(next.store->maintain().ok());
    CHECK(std::ranges::none_of(bucket.requests,
                               [](const std::string& request) { return request.find("/part-") != std::string::npos; }));
    bucket.fault = [](const auto&) { return tests::MemoryBucket::error(404, "NoSuchKey"); };
    CHECK(next.store->open_deferred(NOW_MS + 3 * store::DAY_MS).ok());
    CHECK(next.store->open_deferred(NOW_MS).error().code == Code::try_again);
    bucket.fault = nullptr;
    next.clock.advance_ms(20'000);
    REQUIRE(next.store->maintain().ok());
    CHECK(next.store->cached_files().size() == node.store->cached_files().size());
    model.check(*next.store);
}

TEST_CASE("a takeover repairs a flipped bit in an uncompacted file") {
    CachedLogs logs;
    logs.model.write(NOW_MS);
    logs.model.replay(*logs.node.store);
    logs.node.checkpoint();
    const auto& files = logs.node.checkpoints.state().files;
    const auto file = std::ranges::find_if(files, [](const auto& one) { return one.name.starts_with("seal-"); });
    REQUIRE(file != files.end());
    const std::string key = shard::bucket_prefix(0) + file->key;
    std::string bytes = logs.node.client.read(key, file->bytes).value().content;
    bytes[bytes.size() / 2] ^= 1;
    REQUIRE(logs.node.client.put(key, bytes).ok());
    const CachedStore<store::LogStore> next(logs.bucket);
    logs.model.check(*next.store);
}

TEST_CASE("any node can tell that a checkpoint has lost an object") {
    CachedLogs logs;
    shard::Checkpoints other({logs.node.client, logs.node.files, 0, ""});
    CHECK(other.check_objects().ok());
    REQUIRE(logs.node.client.remove(shard::bucket_prefix(0) + logs.node.checkpoints.state().files.back().key).ok());
    CHECK_FALSE(other.check_objects().ok());
}

}  // namespace belfry::file_cache_test
