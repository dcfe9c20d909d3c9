#include "table/column.h"

#include "table/schemas.h"

#include <doctest/doctest.h>

#include <set>

using namespace belfry::table;

TEST_CASE("a batch builder returns its rows and can be used again") {
    BatchBuilder builder({{"n", Type::int64}, {"text", Type::string}, {"upid", Type::uint128}});
    for (int round = 0; round < 2; ++round) {
        builder.append({int64_t{7}, "first", make_upid(1, 2, 3)});
        builder.append({int64_t{-1}, "", Uint128{}});
        const Batch batch = builder.take();
        REQUIRE(batch.rows == 2);
        CHECK(batch.columns[0]->integers == std::vector<int64_t>{7, -1});
        CHECK(batch.columns[1]->string_at(0) == "first");
        CHECK(batch.columns[1]->string_at(1).empty());
        CHECK(pid_of(batch.columns[2]->uint128_at(0)) == 2);
    }
}

TEST_CASE("a UPID has the form of a UUID") {
    const Uint128 upid = make_upid(1, 0x1234'5678, 0xabc);
    CHECK(to_text(upid) == "00000001-1234-5678-0000-000000000abc");
    CHECK((parse_uint128(to_text(upid)) == upid));
    CHECK_FALSE(parse_uint128("00000001-1234-5678-0000-000000000abx").has_value());
    CHECK_FALSE(parse_uint128("1").has_value());
}

TEST_CASE("every captured table starts with time_ and has distinct column names") {
    CHECK(schemas().back().id == TableId::process_cpu);
    for (const Schema& schema : schemas()) {
        CHECK(&schema_of(schema.id) == &schema);
        CHECK(schema.relation[0].name == "time_");
        std::set<std::string> names;
        for (const Field& field : schema.relation)
            CHECK(names.insert(field.name).second);
    }
}
