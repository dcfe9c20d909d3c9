#include "query/pxl/plan_builder.h"
#include "query/pxl/row_selection.h"

#include <random>

using namespace belfry;
using namespace belfry::executor_test;
using pxl::JoinOp;
using pxl::NodePtr;
using table::Type;

namespace {

struct PlanRig {
    ManualClock clock{0};
    query::BudgetLimits limits{.samples_max = 1, .all_memory = std::make_shared<query::MemoryPool>(1 << 30)};
    TextSink sink;
    pxl::Environment environment;

    Status step(pxl::Execution& execution) {
        query::Context context("", limits, clock);
        Status status = execution.run(environment, context, sink);
        CHECK(limits.all_memory->used() == 0);
        return status;
    }
    Status run(pxl::Plan plan) {
        sink.outputs.clear();
        pxl::Execution execution(std::move(plan));
        TRY(step(execution));
        CHECK(execution.finished());
        for (size_t output = 0; output < execution.plan().outputs.size(); ++output)
            CHECK(sink.outputs[output].ends == 1);
        return {};
    }
    /// The rows, or the error.
    TextRows rows(const NodePtr& node, uint64_t rows_max = UINT64_MAX) {
        const Status status = run({{{"output", node}}, rows_max});
        return status.ok() ? sink.outputs[0].rows : TextRows{status.error().message};
    }
    bool runs_out_of_memory(const NodePtr& node) {
        return rows(node).front().starts_with("the query needs too much memory");
    }
};

std::shared_ptr<BatchTable> named_values() {
    return std::make_shared<BatchTable>("t", table::Relation{{"name", Type::string}, {"value", Type::int64}});
}

std::shared_ptr<BatchTable> small_table() {
    auto source = named_values();
    source->add({{"a", 1}, {"b", 2}});
    source->add({});
    source->add({{"a", 3}, {"c", 4}});
    return source;
}

/// The values 0 to `rows` - 1 in batches of 1000, named by their remainder.
std::shared_ptr<BatchTable> counting_table(int64_t rows, int64_t names = 3) {
    auto source = named_values();
    table::BatchBuilder builder(source->relation());
    for (int64_t value = 0; value < rows; ++value) {
        builder.append({fmt::format("n{}", value % names), value});
        if (builder.rows() == 1000 || value == rows - 1) source->batches.push_back(builder.take());
    }
    return source;
}

size_t counted_kernel_rows = 0;
Status counted_kernel(const pxl::Call& call, table::Column& out) {
    counted_kernel_rows += call.rows;
    for (size_t row = 0; row < call.rows; ++row)
        out.strings.push_back(std::string(call.arguments[0].string(row)) + "!");
    return {};
}

}  // namespace

TEST_CASE_FIXTURE(PlanRig, "filters and maps compute columns and repeat constants") {
    const NodePtr scan = scan_of(small_table());
    const auto value = input_column(scan, 1);
    const auto one = constant_of(Type::int64, 1);
    const NodePtr kept = after(scan, pxl::FilterOp{binary_of("greaterThan", value, one)});
    CHECK(rows(map_of(kept, {input_column(scan, 0), binary_of("multiply", value, value), binary_of("add", one, one),
                             constant_of(Type::string, "x")})) == TextRows{"b,4,2,x", "a,9,2,x", "c,16,2,x"});
    CHECK(rows(after(scan, pxl::FilterOp{constant_of(Type::boolean, 0)})).empty());
    CHECK(rows(map_of(kept, {})).size() == 3);
}

TEST_CASE_FIXTURE(PlanRig, "a function of a dictionary column runs once per entry that passes the filter") {
    const auto source = small_table();
    source->batches = {pxl::take_rows(source->batches[2], std::vector<uint32_t>{0, 1, 0, 0, 1})};
    const NodePtr scan = scan_of(source);
    const NodePtr kept =
        after(scan, pxl::FilterOp{binary_of("equal", input_column(scan, 1), constant_of(Type::int64, 3))});
    const pxl::Function shout{.parameters = {Type::string}, .result = Type::string, .kernel = counted_kernel};
    const auto once = call_of(&shout, {input_column(scan, 0)});
    counted_kernel_rows = 0;
    CHECK(rows(map_of(kept, {once, call_of(&shout, {once})})) == TextRows(3, "a!,a!!"));
    CHECK(counted_kernel_rows == 2);
}

TEST_CASE_FIXTURE(PlanRig, "expressions agree on dictionary, uniform and plain columns") {
    const table::Relation relation = {{"a", Type::string}, {"b", Type::string}, {"n", Type::int64}};
    const auto encoded = std::make_shared<BatchTable>("t", relation);
    TextRows expected;
    std::mt19937 random(5);
    for (int batch = 0; batch < 60; ++batch) {
        table::BatchBuilder builder(relation);
        for (size_t count = 1 + random() % 4; count > 0; --count)
            builder.append(
                {std::string(random() % 3, 'x'), std::string(random() % 2, 'x'), int64_t{random() % 2 == 0}});
        std::vector<uint32_t> picked(1 + random() % 8);
        for (uint32_t& row : picked)
            row = static_cast<uint32_t>(random() % builder.rows());
        const table::Batch& added =
            encoded->batches.emplace_back(batch % 5 == 0 ? builder.take() : pxl::take_rows(builder.take(), picked));
        for (size_t row = 0; row < added.rows; ++row) {
            const std::string a(added.columns[0]->string_at(row));
            const std::string b(added.columns[1]->string_at(row));
            const bool short_a = a.size() < 2;
            const std::string side = added.columns[2]->integers[row] == 1 ? "x" : "xx";
            expected.push_back(fmt::format("{:d},{:d},{},{:d},{}", short_a, short_a && a == b, side, side == a, a + a));
        }
    }
    const NodePtr scan = scan_of(encoded);
    const auto text = [](std::string_view value) { return constant_of(Type::string, value); };
    const auto a = input_column(scan, 0);
    const auto short_a = binary_of("logicalOr", binary_of("equal", a, text("")), binary_of("equal", text("x"), a));
    const auto side =
        call_of(find_operator("select", {Type::boolean, Type::string, Type::string}),
                {binary_of("equal", input_column(scan, 2), constant_of(Type::int64, 1)), text("x"), text("xx")});
    CHECK(rows(map_of(scan, {short_a, binary_of("logicalAnd", short_a, binary_of("equal", a, input_column(scan, 1))),
                             side, binary_of("equal", side, a), binary_of("add", a, input_column(scan, 0))})) ==
          expected);
}

TEST_CASE_FIXTURE(PlanRig, "a group-by of two strings keeps its groups while their number outgrows the pair table") {
    const table::Relation relation = {{"a", Type::string}, {"b", Type::string}};
    const auto source = std::make_shared<BatchTable>("t", relation);
    std::map<std::string, int> counts;
    std::mt19937 random(7);
    for (size_t values = 1; values < 1500; values += 1 + values / 4) {
        table::BatchBuilder builder(relation);
        for (int row = 0; row < 150; ++row) {
            const std::string a = std::to_string(row % 3 == 0 ? 0 : random() % values);
            const std::string b = std::to_string(random() % (row % 3 == 0 ? 3 : values));
            builder.append({a, b});
            ++counts[fmt::format("{},{}", a, b)];
        }
        source->batches.push_back(builder.take());
    }
    TextRows expected;
    for (const auto& [key, count] : counts)
        expected.push_back(fmt::format("{},{}", key, count));
    CHECK(sorted(rows(group_by(scan_of(source), {0, 1}, "count", 0))) == sorted(expected));
}

TEST_CASE_FIXTURE(PlanRig, "group-by handles every key type, many groups and empty input") {
    const NodePtr scan = scan_of(small_table());
    CHECK(rows(group_by(scan, {0}, "sum", 1)) == TextRows{"a,4", "b,2", "c,4"});
    CHECK(rows(group_by(scan, {}, "max", 1)) == TextRows{"4"});
    CHECK(rows(group_by(scan_of(named_values()), {}, "count", 0)) == TextRows{"0"});
    CHECK(rows(group_by(scan_of(named_values()), {0}, "count", 0)).empty());

    const NodePtr many = scan_of(counting_table(5000, 700));
    const NodePtr twice = group_by(union_of(many, many), {0, 1}, "count", 1);
    CHECK(rows(group_by(twice, {2}, "count", 0)) == TextRows{"2,5000"});

    const auto odd = std::make_shared<BatchTable>("t", table::Relation{{"f", Type::float64}, {"u", Type::uint128}});
    const double nan = std::numeric_limits<double>::quiet_NaN();
    const table::Uint128 id{1, 2};
    odd->add({{0.0, id}, {-0.0, id}, {nan, id}, {-nan, id}, {0.0, table::Uint128{2, 1}}});
    CHECK(rows(group_by(scan_of(odd), {0, 1, 0}, "count", 0)) == TextRows{"0,1:2,0,2", "nan,1:2,nan,2", "0,2:1,0,1"});
}

TEST_CASE_FIXTURE(PlanRig, "group-by and join agree with a map, whether a batch has few or many key combinations") {
    const table::Relation relation = {{"a", Type::string}, {"b", Type::int64}, {"c", Type::uint128}};
    std::mt19937_64 random(3);
    const auto source = std::make_shared<BatchTable>("t", relation);
    for (int batch = 0; batch < 30; ++batch) {
        const int64_t base = std::array<int64_t, 3>{INT64_MIN, -1, INT64_MAX - 2}[random() % 3];
        table::BatchBuilder entries(relation);
        for (uint64_t count = 1 + random() % 5; count > 0; --count) {
            entries.append({std::string(random() % 3, 'x'),
                            random() % 9 == 0 ? 0 : base + static_cast<int64_t>(random() % 3),
                            table::Uint128{0, random() % 2}});
        }
        std::vector<uint32_t> picked(1 + random() % 200);
        for (uint32_t& row : picked)
            row = static_cast<uint32_t>(random() % entries.rows());
        source->batches.push_back(pxl::take_rows(entries.take(), picked));
    }
    const NodePtr scan = scan_of(source);
    for (const std::vector<size_t>& keys : {std::vector<size_t>{0}, {1}, {0, 1}, {1, 2}, {2, 0, 1}}) {
        std::vector<pxl::ExpressionPtr> columns;
        for (const size_t key : keys)
            columns.push_back(input_column(scan, key));
        const TextRows all = rows(map_of(scan, columns));
        TextRows expected;
        std::map<std::string, int> counts;
        for (const std::string& key : all)
            if (counts[key]++ == 0) expected.push_back(key);
        const int first_count = counts[expected[0]];
        for (std::string& key : expected)
            key += fmt::format(",{}", counts[key]);
        CHECK(rows(group_by(scan, keys, "count", 1)) == expected);
        const NodePtr joined = join_of(scan, after(scan, pxl::LimitOp{1}), {JoinOp::Kind::inner, keys, keys});
        CHECK(rows(group_by(joined, {}, "count", 1)) == TextRows{std::to_string(first_count)});
    }
}

TEST_CASE_FIXTURE(PlanRig, "joins fill the side without a match, whichever side builds the hash table") {
    const auto other = named_values();
    other->add({{"a", 7}, {"a", 8}, {"z", 9}});
    const NodePtr right = scan_of(other);
    for (const NodePtr& left : {scan_of(small_table()), after(scan_of(small_table()), pxl::LimitOp{9})}) {
        const auto joined = [&](JoinOp::Kind kind) { return sorted(rows(join_of(left, right, {kind, {0}, {0}}))); };
        CHECK(joined(JoinOp::Kind::inner) == TextRows{"a,1,a,7", "a,1,a,8", "a,3,a,7", "a,3,a,8"});
        CHECK(joined(JoinOp::Kind::left) == TextRows{"a,1,a,7", "a,1,a,8", "a,3,a,7", "a,3,a,8", "b,2,,0", "c,4,,0"});
        CHECK(joined(JoinOp::Kind::right) == TextRows{",0,z,9", "a,1,a,7", "a,1,a,8", "a,3,a,7", "a,3,a,8"});
        CHECK(joined(JoinOp::Kind::outer).size() == 7);
        CHECK(rows(join_of(left, right, {})).size() == 12);
        CHECK(rows(join_of(left, scan_of(named_values()), {})).empty());
        CHECK(rows(join_of(left, scan_of(named_values()), {JoinOp::Kind::left})).size() == 4);
    }
}

TEST_CASE_FIXTURE(PlanRig, "a subplan that a join and two outputs share is computed once") {
    const auto source = small_table();
    const NodePtr scan = scan_of(source);
    const NodePtr totals = group_by(scan, {0}, "sum", 1);
    REQUIRE(run({{{"rows", join_of(scan, totals, {JoinOp::Kind::inner, {0}, {0}})}, {"totals", totals}}}).ok());
    CHECK(sink.outputs[0].rows == TextRows{"a,1,a,4", "b,2,b,2", "a,3,a,4", "c,4,c,4"});
    CHECK(sink.outputs[1].rows.size() == 3);
    CHECK(source->batches_read == source->batches.size());
}

TEST_CASE_FIXTURE(PlanRig, "a limit stops its scans, unless another output needs them") {
    const auto first = counting_table(5000);
    const auto second = counting_table(10);
    const NodePtr scan = scan_of(first);
    const NodePtr head = after(union_of(scan, scan_of(second)), pxl::LimitOp{1001});
    CHECK(rows(head).size() == 1001);
    CHECK(first->batches_read == 2);
    CHECK(second->batches_read == 0);
    REQUIRE(run({{{"head", head}, {"count", group_by(scan, {}, "count", 0)}}}).ok());
    CHECK(sink.outputs[1].rows == TextRows{"5000"});
}

TEST_CASE_FIXTURE(PlanRig, "an output is truncated only if rows are missing") {
    const NodePtr scan = scan_of(small_table());
    for (const NodePtr& node : {scan, after(scan, pxl::SortOp{{{1, true}}})}) {
        for (uint64_t rows_max = 0; rows_max <= 4; ++rows_max) {
            CHECK(rows(node, rows_max).size() == rows_max);
            CHECK(sink.outputs[0].truncated == (rows_max < 4));
        }
    }
}

TEST_CASE_FIXTURE(PlanRig, "a huge cross product comes in bounded batches and stops at the row limit") {
    const NodePtr scan = scan_of(counting_table(5000));
    CHECK(rows(join_of(join_of(scan, scan, {}), scan, {}), 5000).size() == 5000);
    CHECK(sink.outputs[0].truncated);
    CHECK(sink.outputs[0].batch_rows_max <= 4096);
}

TEST_CASE_FIXTURE(PlanRig, "sorting is stable and puts NaN last") {
    CHECK(rows(after(scan_of(small_table()), pxl::SortOp{{{0, true}}})) == TextRows{"c,4", "b,2", "a,1", "a,3"});
    const auto reals = std::make_shared<BatchTable>("t", table::Relation{{"f", Type::float64}});
    reals->add({{2.0}, {std::numeric_limits<double>::quiet_NaN()}, {-1.0}});
    CHECK(rows(after(scan_of(reals), pxl::SortOp{{{0, false}}})) == TextRows{"-1", "2", "nan"});
    CHECK(rows(after(scan_of(reals), pxl::SortOp{{{0, true}}})) == TextRows{"2", "-1", "nan"});
}

TEST_CASE_FIXTURE(PlanRig, "a top-k sort needs less memory than a full sort") {
    const NodePtr scan = scan_of(counting_table(20'000));
    limits.memory_bytes_max = 400 << 10;
    CHECK(rows(after(scan, pxl::SortOp{{{0, true}}, 2})) == TextRows{"n2,2", "n2,5"});
    CHECK(rows(after(scan, pxl::SortOp{{{1, true}}}), 2) == TextRows{"n1,19999", "n0,19998"});
    CHECK(runs_out_of_memory(after(scan, pxl::SortOp{{{1, true}}})));
}

TEST_CASE_FIXTURE(PlanRig, "a union is sorted by time_") {
    const table::Relation relation = {{"time_", Type::time64ns}, {"name", Type::string}};
    const auto first = std::make_shared<BatchTable>("a", relation);
    const auto second = std::make_shared<BatchTable>("b", relation);
    first->add({{3, "a"}, {1, "a"}});
    second->add({{1, "b"}, {2, "b"}});
    CHECK(rows(union_of(scan_of(first), scan_of(second))) == TextRows{"1,a", "1,b", "2,b", "3,a"});
}

TEST_CASE_FIXTURE(PlanRig, "a stream continues at its cursor and ends at its limit") {
    const auto source = small_table();
    source->since_ns = 5;
    const NodePtr scan = scan_of(source);
    pxl::Execution execution({{{"stream", after(scan, pxl::LimitOp{6}), true}, {"once", scan}}, 3});
    REQUIRE(step(execution).ok());
    CHECK(sink.outputs[0].rows.size() == 4);
    CHECK(sink.outputs[1].ends == 1);
    REQUIRE(step(execution).ok());
    CHECK_FALSE(execution.finished());
    source->add({{"d", 5}, {"e", 6}, {"f", 7}});
    REQUIRE(step(execution).ok());
    CHECK(execution.finished());
    REQUIRE(step(execution).ok());
    CHECK(sink.outputs[0].rows == TextRows{"a,1", "b,2", "a,3", "c,4", "d,5", "e,6"});
    CHECK(sink.outputs[0].ends == 1);
    CHECK(sink.outputs[1].rows.size() == 3);
    CHECK(execution.stats().rows_scanned == 11);
    CHECK(execution.stats().complete_since_ns == 5);
}

TEST_CASE_FIXTURE(PlanRig, "a stream ends once its end_time has passed") {
    const auto scan = std::make_shared<pxl::Node>(*scan_of(small_table()));
    std::get<pxl::ScanOp>(scan->op).request.to_ns = environment.now_ns;
    pxl::Execution execution({{{"stream", scan, true}}});
    REQUIRE(step(execution).ok());
    CHECK_FALSE(execution.finished());
    environment.now_ns += 6'000'000'000;
    REQUIRE(step(execution).ok());
    CHECK(execution.finished());
}

TEST_CASE_FIXTURE(PlanRig, "groups, join tables and strings count against the memory limit") {
    limits.memory_bytes_max = 200 << 10;
    const NodePtr scan = scan_of(counting_table(8000));
    CHECK(rows(group_by(scan, {0}, "count", 0)).size() == 3);
    CHECK(runs_out_of_memory(group_by(scan, {1}, "count", 0)));
    CHECK(runs_out_of_memory(join_of(scan, scan, {JoinOp::Kind::inner, {1}, {1}})));

    pxl::ExpressionPtr doubled = input_column(scan, 0);
    for (int times = 0; times < 60; ++times)
        doubled = binary_of("add", doubled, doubled);
    CHECK(runs_out_of_memory(map_of(scan, {doubled})));

    const NodePtr wide = map_of(scan, {input_column(scan, 1), constant_of(Type::string, std::string(5 << 20, 'x'))});
    CHECK(rows(group_by(wide, {0}, "any", 1)).front().starts_with("a string column exceeds its limit of 4 GiB"));
}

TEST_CASE_FIXTURE(PlanRig, "the deadline and cancellation interrupt a cross product") {
    struct Interrupter : TextSink {
        std::function<void()> action;
        Status rows(size_t /*output*/, const table::Batch& /*batch*/) override {
            action();
            return {};
        }
    } interrupter;
    const NodePtr scan = scan_of(counting_table(2000));
    const pxl::Plan plan{{{"output", join_of(join_of(scan, scan, {}), scan, {})}}, UINT64_MAX};

    query::Context slow("", limits, clock);
    interrupter.action = [&] { clock.advance_ms(limits.wall_ms_max); };
    CHECK(pxl::Execution(plan).run({}, slow, interrupter).error().code == Code::timeout);

    query::Context abandoned("", limits, clock);
    interrupter.action = [&] { abandoned.cancel(); };
    CHECK(pxl::Execution(plan).run({}, abandoned, interrupter).error().message == "the query was canceled");
}

TEST_CASE_FIXTURE(PlanRig, "a plan that is too deep for the stack is an error") {
    NodePtr node = scan_of(small_table());
    for (int depth = 1; depth < 1000; ++depth)
        node = after(node, pxl::LimitOp{9});
    CHECK(rows(node).size() == 4);
    CHECK(rows(after(node, pxl::LimitOp{9})) == TextRows{"the script chains more than 1000 operations"});
}
