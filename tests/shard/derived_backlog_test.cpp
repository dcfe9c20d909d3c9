#include "shard/derived_backlog.h"

#include <doctest/doctest.h>

namespace belfry::shard {
namespace {

std::string flushed_batches(DerivedBacklog& backlog, std::string_view failing = "", Code code = Code::unavailable) {
    std::string out;
    const bool is_done = backlog.flush([&](std::string_view batch) {
        if (batch == failing) return Status(Error(code, "no leader"));
        out += batch;
        return Status();
    });
    return is_done ? out : out + "...";
}

TEST_CASE("derived samples wait for a transient error, also in a checkpoint, and skip a permanent one") {
    DerivedBacklog backlog;
    for (const char* batch : {"a", "b", "c", "d"})
        backlog.add(batch);
    CHECK(flushed_batches(backlog, "b") == "a...");
    DerivedBacklog restored;
    REQUIRE(restored.restore(backlog.encode()).ok());
    CHECK(flushed_batches(restored, "c", Code::invalid) == "bd");
    CHECK(restored.encode().empty());
    CHECK(!restored.restore("\5x").ok());
}

TEST_CASE("a full backlog of derived samples drops its oldest batches, also one that is being sent") {
    DerivedBacklog backlog(2);
    backlog.add("a");
    CHECK(backlog.flush([&](std::string_view) {
        backlog.add("b");
        backlog.add("c");
        return Status();
    }));
    CHECK(flushed_batches(backlog) == "bc");
}

}  // namespace
}  // namespace belfry::shard
