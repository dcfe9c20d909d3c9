#include "shard/write_failures.h"

#include <doctest/doctest.h>

namespace belfry::shard {
namespace {

TEST_CASE("write failures continue until a comparable write succeeds, or none is attempted") {
    WriteFailures failures;
    failures.on_start(9'000, 0);
    CHECK_FALSE(failures.are_ongoing(1));
    failures.on_failure(WriteFailures::Cause::timeout, 9'000, 10'000);
    failures.on_failure(WriteFailures::Cause::timeout, 100, 10'000);
    failures.on_start(100, 20'000);
    failures.on_success(100);
    CHECK(failures.are_ongoing(20'000));
    CHECK(failures.are_ongoing(60'000));
    failures.on_probe(WriteFailures::Cause::none);
    CHECK_FALSE(failures.are_ongoing(10'000 + IngestionGap::OUTAGE_MS_MIN));
    failures.on_start(8'000, 20'000);
    failures.on_failure(WriteFailures::Cause::timeout, 8'000, 30'000);
    CHECK(failures.are_ongoing(30'000));
    failures.on_success(8'000);
    CHECK_FALSE(failures.are_ongoing(30'000));
}

TEST_CASE("a failed probe counts until one succeeds, which does not hide repeated failures of larger writes") {
    using enum WriteFailures::Cause;
    WriteFailures failures;
    failures.on_failure(other, 100, 0);
    failures.on_probe(timeout);
    failures.on_start(100, 60'000);
    failures.on_success(100);
    CHECK(failures.cause(60'000) == timeout);
    failures.on_probe(none);
    CHECK_FALSE(failures.are_ongoing(60'000));
    failures.on_failure(other, 1'000'000, 70'000);
    failures.on_probe(none);
    CHECK_FALSE(failures.are_ongoing(71'000));
    failures.on_failure(other, 1'000'000, 80'000);
    failures.on_probe(none);
    CHECK(failures.cause(81'000) == other);
    CHECK_FALSE(failures.are_ongoing(80'000 + IngestionGap::OUTAGE_MS_MIN));
    failures.on_start(100, 90'000);
    CHECK_FALSE(failures.are_ongoing(100'000));
    failures.on_start(1'000'000, 90'000);
    CHECK(failures.are_ongoing(100'000));
}

}  // namespace
}  // namespace belfry::shard
