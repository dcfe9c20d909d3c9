#include "app/backup/bucket_backups.h"

#include "app/backup/bucket_lock.h"
#include "base/hash.h"
#include "s3/digest.h"
#include "support/golden_file.h"
#include "support/memory_bucket.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::app;
using tests::MemoryBucket;

namespace {

using Files = std::map<std::string, std::string>;
constexpr uint64_t TEST_CHUNK_BYTES = 64;

std::string tar_of(const Files& files) {
    std::string out;
    std::string checksums(datapath::CHECKSUMS_HEADER);
    const auto append = [&out](const std::string& name, const std::string& content) {
        out += tar_header({name, content.size(), 0}).value() + content;
        out.append(tar_padding(content.size()), '\0');
    };
    for (const auto& [name, content] : files) {
        append(name, content);
        checksums += datapath::checksum_line({name, crc32c(content), content.size()});
    }
    append("checksums", checksums);
    return out + tar_end();
}

struct Backups {
    MemoryBucket bucket;
    s3::Client client = bucket.client();
    const std::string old_part = std::string(64, 'a') + std::string(64, 'b') + "c";
    const Files monday{{"clock", ""}, {"metrics/1.mdb", old_part}, {"metrics/2.mdb", "monday"}};
    const Files tuesday{{"clock", ""}, {"metrics/1.mdb", old_part}, {"metrics/2.mdb", "friday"}};

    Result<UploadedBackup> upload(const BackupStream& stream) {
        bucket.clock.advance_ms(1);
        return upload_backup(client, bucket.clock, stream, TEST_CHUNK_BYTES);
    }
    Result<UploadedBackup> back_up(const Files& files) {
        return upload([&](const auto& take) { return take(tar_of(files)); });
    }
    Result<PrunedBackups> prune(uint64_t keep) { return prune_backups(client, bucket.clock, {.keep = keep}); }
    Status verify(const std::string& id) {
        ArchiveTarget target(real_file_system(), "");
        TRY(read_archive(client, id, target));
        return target.finish();
    }
    void check_all_listed_are_intact() {
        for (const std::string& id : list_backups(client).value())
            CHECK(verify(id).ok());
    }
    /// From the request with this index on, the bucket rejects everything, as if the process had been killed.
    void fail_from(size_t index) {
        bucket.fault = [this,
                        last = bucket.requests.size() + index](const auto&) -> std::optional<http::FetchResponse> {
            if (bucket.requests.size() <= last) return std::nullopt;
            return MemoryBucket::error(403, "AccessDenied");
        };
    }
};

}  // namespace

TEST_CASE_FIXTURE(Backups, "a second backup uploads only new content, even under an old file name and size") {
    const UploadedBackup first = back_up(monday).value();
    CHECK(back_up(monday)->uploaded_bytes == 0);
    const UploadedBackup second = back_up(tuesday).value();
    CHECK(second.uploaded_bytes < old_part.size());
    CHECK(find_backup(client, "").value() == second.id);
    CHECK(bucket.count("locks/") == 0);
    for (const auto& [id, files] : {std::pair(first.id, monday), std::pair(second.id, tuesday)}) {
        const tests::TempDir dir;
        ArchiveTarget target(real_file_system(), dir.path());
        REQUIRE(read_archive(client, id, target).ok());
        REQUIRE(target.finish().ok());
        for (const auto& [name, content] : files)
            CHECK(read_file(real_file_system(), dir.file(name), 1'000).value() == content);
    }
}

TEST_CASE_FIXTURE(Backups, "the manifest of a backup in a bucket keeps its format") {
    const std::string text = bucket.objects.at("backups/" + back_up(monday)->id + ".json").content;
    CHECK(text == tests::golden_file("s3/manifest.json", text));
    CHECK(encode_bucket_manifest(decode_bucket_manifest(text).value()) == text);
    for (const auto& [from, to] : Files{{"metrics/1.mdb", "../1.mdb"},
                                        {":129", ":200"},
                                        {"format\":1", "format\":2"},
                                        {"chunk_bytes\":64", "chunk_bytes\":0"},
                                        {"checksums", "other"}}) {
        std::string changed = text;
        CHECK(decode_bucket_manifest(changed.replace(changed.find(from), from.size(), to)).error().code ==
              Code::corrupt);
    }
}

TEST_CASE("a backup or a prune that stops at any request leaves only intact backups") {
    for (const bool is_prune : {false, true}) {
        bool is_done = false;
        for (size_t index = 0; !is_done; ++index) {
            Backups test;
            test.bucket.page_keys = 100;
            std::string newest = test.back_up(test.monday)->id;
            if (is_prune) newest = test.back_up(test.tuesday)->id;
            test.fail_from(index);
            is_done = is_prune ? test.prune(1).ok() : test.back_up(test.tuesday).ok();
            test.bucket.fault = nullptr;
            CHECK(test.verify(newest).ok());
            test.check_all_listed_are_intact();
        }
    }
}

TEST_CASE_FIXTURE(Backups, "a truncated or damaged stream gets no manifest") {
    std::string tar = tar_of(monday);
    CHECK_FALSE(upload([&](const auto& take) { return take(std::string_view(tar).substr(0, 2'000)); }).ok());
    tar[tar.find("monday")] = 'M';
    CHECK(upload([&](const auto& take) { return take(tar); }).error().code == Code::corrupt);
    CHECK(bucket.count("backups/") == 0);
}

TEST_CASE_FIXTURE(Backups, "a stream that the server closes is requested again while that makes progress") {
    const std::string tar = tar_of(monday);
    int streams = 0;
    const auto breaking = [&](int breaks) {
        return upload([&](const auto& take) -> Status {
            if (++streams > breaks) return take(tar);
            TRY(take(std::string_view(tar).substr(0, 1'100)));
            return Error(Code::unavailable, "closed");
        });
    };
    CHECK_FALSE(breaking(100).ok());
    CHECK(std::exchange(streams, 0) == 2);
    bucket.objects.clear();
    CHECK(verify(breaking(1)->id).ok());
}

TEST_CASE_FIXTURE(Backups, "a damaged or missing chunk is named, and the next backup replaces a missing or short one") {
    const std::string id = back_up(monday)->id;
    const std::string key = "chunks/" + s3::sha256_hex("monday");
    for (const char* content : {"Monday", "mon"}) {
        bucket.objects.at(key).content = content;
        CHECK(verify(id).error().message.starts_with("metrics/2.mdb: s3://bucket/" + key + " is corrupt"));
    }
    CHECK(back_up(monday)->uploaded_bytes == 6);
    bucket.objects.erase(key);
    CHECK(verify(id).error().code == Code::not_found);
    CHECK(back_up(monday)->uploaded_bytes == 6);
    CHECK(verify(id).ok());
}

TEST_CASE_FIXTURE(Backups, "a prune deletes old backups and their own chunks, and nothing foreign") {
    bucket.objects["chunks/" + s3::sha256_hex("orphan")].content = "orphan";
    CHECK(prune(1).error().code == Code::not_found);
    const std::string first = back_up(monday)->id;
    const std::string second = back_up(tuesday)->id;
    for (const char* foreign : {"chunks/notes", "backups/notes.json", "locks/notes", "notes"})
        bucket.objects[foreign] = {};
    const size_t before = bucket.objects.size();
    CHECK(prune_backups(client, bucket.clock, {.keep = 1, .dry_run = true})->removed == std::vector{first});
    CHECK(bucket.objects.size() == before);
    CHECK(prune(2)->freed_bytes == 6);
    CHECK(prune(1)->removed == std::vector{first});
    CHECK_FALSE(bucket.objects.contains("chunks/" + s3::sha256_hex("monday")));
    CHECK(verify(second).ok());
    for (const char* foreign : {"chunks/notes", "backups/notes.json", "locks/notes", "notes"})
        CHECK(bucket.objects.contains(foreign));
}

TEST_CASE_FIXTURE(Backups, "a prune keeps the newest backup without corrupt files") {
    const Files damaged{{"corrupt-files.txt", "metrics/1.mdb: bad page\n"}};
    const std::string oldest = back_up(monday)->id;
    const std::string intact = back_up(tuesday)->id;
    const std::string older_damaged = back_up(damaged)->id;
    CHECK(back_up(damaged)->corrupt_files == "metrics/1.mdb: bad page\n");
    CHECK(prune(1)->removed == std::vector{oldest, older_damaged});
    CHECK(verify(intact).ok());
}

TEST_CASE_FIXTURE(Backups, "a prune keeps a restorable backup if the newest manifest is valid but wrong") {
    const std::string intact = back_up(monday)->id;
    const std::string newest = back_up(tuesday)->id;
    BucketManifest manifest = read_bucket_manifest(client, newest).value();
    SUBCASE("a name") {
        manifest.files[1].name = "metrics/7.mdb";
    }
    SUBCASE("a size") {
        --manifest.files[2].bytes;
    }
    SUBCASE("a missing entry") {
        manifest.files.erase(manifest.files.begin());
    }
    SUBCASE("the checksum list") {
        bucket.objects.at("chunks/" + manifest.files.back().chunks[0]).content[0] = '!';
    }
    bucket.objects.at("backups/" + newest + ".json").content = encode_bucket_manifest(manifest);
    CHECK(prune(1)->removed.empty());
    CHECK(list_backups(client)->front() == intact);
}

TEST_CASE_FIXTURE(Backups, "a prune deletes nothing if a manifest that stays is unreadable") {
    REQUIRE(back_up(monday).ok());
    bucket.objects.at("backups/" + back_up(tuesday)->id + ".json").content = "{";
    const size_t before = bucket.objects.size();
    CHECK(prune(1).error().message.starts_with("nothing was pruned"));
    CHECK(bucket.objects.size() == before);
}

TEST_CASE_FIXTURE(Backups, "a prune and a backup exclude each other, but two backups do not") {
    REQUIRE(back_up(monday).ok());
    const auto meanwhile = [&](const auto& take) {
        CHECK(back_up(tuesday).ok());
        CHECK(prune(1).error().code == Code::conflict);
        return take(tar_of(monday));
    };
    CHECK(verify(upload(meanwhile)->id).ok());
    BucketLock pruning(client, bucket.clock, BucketLock::Kind::prune);
    REQUIRE(pruning.acquire().ok());
    CHECK(back_up(monday).error().code == Code::conflict);
    bucket.clock.advance_ms(BucketLock::EXPIRY_MS);
    CHECK(back_up(monday).ok());
}

TEST_CASE_FIXTURE(Backups, "a long backup renews its lock") {
    const std::string tar = tar_of(monday);
    const auto slowly = [&](const auto& take) -> Status {
        for (size_t at = 0; at < tar.size(); at += TAR_BLOCK_BYTES) {
            bucket.clock.advance_ms(BucketLock::TRUSTED_MS / 4);
            TRY(take(std::string_view(tar).substr(at, TAR_BLOCK_BYTES)));
        }
        CHECK(prune(1).error().code == Code::conflict);
        return {};
    };
    CHECK(upload(slowly).ok());
}

TEST_CASE("a backup that is frozen at any request while a prune takes its expired lock leaves no broken backup") {
    bool was_frozen = true;
    for (size_t index = 1; was_frozen; ++index) {
        Backups test;
        test.bucket.page_keys = 100;
        REQUIRE(test.back_up(test.monday).ok());
        REQUIRE(test.back_up(test.tuesday).ok());
        const size_t frozen_at = test.bucket.requests.size() + index;
        was_frozen = false;
        s3::Client other = test.bucket.client();
        test.bucket.fault = [&](const auto&) -> std::optional<http::FetchResponse> {
            if (test.bucket.requests.size() != frozen_at) return std::nullopt;
            was_frozen = true;
            test.bucket.clock.jump_ms(BucketLock::EXPIRY_MS);
            CHECK(prune_backups(other, test.bucket.clock, {.keep = 1}).ok());
            return std::nullopt;
        };
        Files files = test.monday;
        files["new"] = "new";
        (void)test.back_up(files);
        test.bucket.fault = nullptr;
        test.check_all_listed_are_intact();
    }
}
