// What Belfry needs from a bucket. `make test-s3` runs these cases against a real server: it sets BELFRY_TEST_S3_ENDPOINT, and
// the credentials. Otherwise they run in memory.
#include "s3/client.h"
#include "s3/digest.h"
#include "support/memory_bucket.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::s3;

namespace {

struct Contract {
    tests::MemoryBucket memory;
    const std::string endpoint = process_variable("BELFRY_TEST_S3_ENDPOINT");
    const uint64_t part_bytes = endpoint.empty() ? 1'000 : 5 << 20;
    Client client = open();

    Client open() {
        Options options = tests::MemoryBucket::options();
        if (!endpoint.empty())
            options = resolve_options({.url = "s3://bucket",
                                       .endpoint = endpoint,
                                       .addressing = process_variable("BELFRY_TEST_S3_ADDRESSING")},
                                      {})
                          .value();
        options.prefix = "contract " + random_hex(4) + "/";
        options.part_bytes = part_bytes;
        if (endpoint.empty()) return memory.client(options);
        return {options, system_clock(), connect_to(options, system_clock())};
    }

    Result<std::string> read_range(const ByteRange& range) {
        std::string out;
        TRY(client.get("k", range, [&](std::string_view part) {
            out += part;
            return Status();
        }));
        return out;
    }

    std::vector<std::string> keys(std::string_view prefix) {
        std::vector<std::string> out;
        client.list(prefix, [&](const ListedObject& object) { out.push_back(object.key); }).value();
        std::sort(out.begin(), out.end());
        return out;
    }
};

}  // namespace

TEST_CASE_FIXTURE(Contract, "bucket contract: objects with awkward keys are written, listed, read and deleted") {
    const std::vector<std::string> all{"a b+c", "d/%41&=?#", "d/<é>'\"", "e~*()"};
    for (const std::string& key : all)
        CHECK(client.put(key, key).value() == client.read(key, 100)->etag);
    CHECK(keys("") == all);
    CHECK(keys("d/").size() == 2);
    for (const std::string& key : all) {
        CHECK(client.read(key, 100)->content == key);
        CHECK(client.read(key, 2).error().code == Code::too_large);
        client.remove(key).value();
        CHECK(client.remove(key).ok());
        CHECK(client.read(key, 100).error().code == Code::not_found);
    }
    CHECK(keys("").empty());
    (void)client.put("empty", "").value();
    CHECK(client.read("empty", 0)->content.empty());
}

TEST_CASE_FIXTURE(Contract, "bucket contract: a listing continues over pages") {
    const size_t count = endpoint.empty() ? 7 : 1'010;
    for (size_t i = 0; i < count; ++i)
        (void)client.put(fmt::format("p/{} +", i), "x").value();
    const std::vector<std::string> listed = keys("p/");
    CHECK(listed.size() == count);
    CHECK(std::set(listed.begin(), listed.end()).size() == count);
}

TEST_CASE_FIXTURE(Contract, "bucket contract: a range returns those bytes") {
    (void)client.put("k", "0123456789").value();
    CHECK(read_range({.offset = 0, .bytes = 1}).value() == "0");
    CHECK(read_range({.offset = 2, .bytes = 3}).value() == "234");
    CHECK(read_range({.offset = 7}).value() == "789");
    CHECK(read_range({.offset = 8, .bytes = 50}).value() == "89");
    CHECK(read_range({.offset = 20}).error().code == Code::invalid);
}

TEST_CASE_FIXTURE(Contract, "bucket contract: a conditional write loses to an earlier one, even with equal content") {
    CHECK(client.put("k", "0", {.if_match = "\"0123\""}).error().code == Code::conflict);
    const std::string first = client.put("k", "1", {.if_absent = true}).value();
    CHECK(client.put("k", "1", {.if_absent = true}).error().code == Code::conflict);
    CHECK(client.put("k", "2", {.if_match = first}).value() != first);
    CHECK(client.put("k", "3", {.if_match = first}).error().code == Code::conflict);
    CHECK(client.read("k", 1)->content == "2");
}

TEST_CASE_FIXTURE(Contract, "bucket contract: a file is uploaded whole or in parts") {
    const tests::TempDir dir;
    for (const uint64_t bytes : {uint64_t{0}, part_bytes, 2 * part_bytes, 2 * part_bytes + 1}) {
        CAPTURE(bytes);
        std::string content;
        while (content.size() < bytes)
            content += std::to_string(content.size());
        content.resize(bytes);
        const auto file = real_file_system().open(dir.file("f"), OpenMode::create_empty).value();
        write_all(*file, content, 0).value();
        const std::string key = std::to_string(bytes);
        const std::string etag = client.put_file(key, *file, {.if_absent = true}).value();
        const Object object = client.read(key, bytes).value();
        CHECK(object.etag == etag);
        CHECK(sha256_hex(object.content) == sha256_hex(content));
        CHECK(client.put_file(key, *file, {.if_absent = true}).error().code == Code::conflict);
    }
    CHECK(memory.uploads.empty());
}

TEST_CASE_FIXTURE(Contract, "bucket contract: a write whose response was lost is recognized on the retry") {
    const tests::TempDir dir;
    const auto file = real_file_system().open(dir.file("f"), OpenMode::create_empty).value();
    write_all(*file, std::string(part_bytes + 1, 'x'), 0).value();
    bool was_lost = false;
    const auto is_lost = [&](const http::FetchRequest& request) {
        const bool is_final = request.method == "PUT" ? request.target.find('?') == std::string::npos
                                                      : request.target.find("?uploadId=") != std::string::npos;
        return is_final && !std::exchange(was_lost, true);
    };
    memory.loses_response = is_lost;
    const Transport real = connect_to(client.options(), system_clock());
    const auto send = [&](const http::FetchRequest& request) -> Result<http::FetchResponse> {
        Result<http::FetchResponse> response = real.send(request);
        if (is_lost(request)) return Error(Code::unavailable, "the connection closed");
        return response;
    };
    Client lossy = endpoint.empty() ? memory.client(client.options())
                                    : Client(client.options(), system_clock(), {.send = send, .pause = real.pause});
    const std::string first = lossy.put("k", "1", {.if_absent = true}).value();
    CHECK(std::exchange(was_lost, false));
    const std::string second = lossy.put("k", "2", {.if_match = first}).value();
    CHECK(std::exchange(was_lost, false));
    CHECK(second == client.read("k", 1)->etag);
    const std::string large = lossy.put_file("large", *file, {.if_absent = true}).value();
    CHECK(was_lost);
    CHECK(large == client.read("large", part_bytes + 1)->etag);
}
