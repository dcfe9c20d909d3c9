#include "shard/reads.h"

#include "support/temp_dir.h"

#include <doctest/doctest.h>

namespace belfry::shard {
namespace {

/// One shard, which returns one item, and a request that allows a partial response.
struct PartialRequest {
    explicit PartialRequest(size_t reads_max = 16)
        : exchange({.clock = system_clock(),
                    .self = 1,
                    .serve = std::bind_front(&PartialRequest::serve, this),
                    .served_reads_max = reads_max}) {}

    Status serve(const ReadExchange::Served& served) const {
        if (is_down) return Error(Code::unavailable, "it is down");
        const query::Context own("default", {}, system_clock());
        ItemWriter out(served, own, ReadKind::samples);
        TRY(out.add(true));
        return out.flush();
    }

    /// False if the shard is omitted.
    Result<bool> read() {
        directory.update(1, {.shards = {{.epoch = 1, .is_open = true}}});
        const ShardReader reader{system_clock(), directory, exchange, gap, 1, 1};
        ShardStream stream(reader, context, 0, "");
        stream.allow_omission();
        bool item = false;
        return stream.next(item);
    }

    std::atomic<bool> is_down = false;
    tests::TempDir dir;
    ShardDirectory directory{system_clock(), 1};
    IngestionGap gap{real_file_system(), system_clock(), dir.file("gap")};
    query::Context context{"default", {}, system_clock(), {.warnings = std::make_shared<Warnings>(true)}};
    ReadExchange exchange;
};

TEST_CASE("a partial response has all reads of a shard or none") {
    PartialRequest loses;
    CHECK(loses.read().value());
    loses.is_down = true;
    CHECK_FALSE(loses.read().ok());

    PartialRequest regains;
    regains.is_down = true;
    CHECK_FALSE(regains.read().value());
    regains.is_down = false;
    CHECK_FALSE(regains.read().value());
}

TEST_CASE("a partial response does not omit the shards of an overloaded node") {
    CHECK(ReadExchange::is_overload(PartialRequest(0).read().error()));
}

}  // namespace
}  // namespace belfry::shard
