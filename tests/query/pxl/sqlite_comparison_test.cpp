// Random PxL scripts over random tables, compared with the equivalent SQL in SQLite.
#include "query/pxl/compiler.h"
#include "query/pxl/executor_fixture.h"
#include "query/pxl/row_selection.h"

#include <sqlite3.h>

#include <random>

using namespace belfry;
using namespace belfry::executor_test;
using table::Type;

namespace {

class ReferenceDatabase {
  public:
    ReferenceDatabase() { REQUIRE(sqlite3_open(":memory:", &db_) == SQLITE_OK); }
    ~ReferenceDatabase() { sqlite3_close(db_); }
    ReferenceDatabase(const ReferenceDatabase&) = delete;
    ReferenceDatabase& operator=(const ReferenceDatabase&) = delete;

    TextRows query(const std::string& sql) {
        sqlite3_stmt* statement = nullptr;
        if (sqlite3_prepare_v2(db_, sql.c_str(), -1, &statement, nullptr) != SQLITE_OK) FAIL(sql, sqlite3_errmsg(db_));
        TextRows rows;
        while (sqlite3_step(statement) == SQLITE_ROW) {
            std::string& row = rows.emplace_back();
            for (int column = 0; column < sqlite3_column_count(statement); ++column)
                row += (column == 0 ? "" : ",") + text_of(statement, column);
        }
        REQUIRE(sqlite3_finalize(statement) == SQLITE_OK);
        return rows;
    }

  private:
    static std::string text_of(sqlite3_stmt* statement, int column) {
        const int type = sqlite3_column_type(statement, column);
        if (type == SQLITE_FLOAT) return cell_text(sqlite3_column_double(statement, column));
        return type == SQLITE_NULL ? "NULL" : reinterpret_cast<const char*>(sqlite3_column_text(statement, column));
    }

    sqlite3* db_ = nullptr;
};

void append_listed(std::string& list, const std::string& item) {
    list += (list.empty() ? "" : ", ") + item;
}

/// Writes a script step by step, and stores the expected rows of each DataFrame in a SQLite table of the same name. Floats
/// are multiples of a small power of two, so sums are exact in any order.
class RandomScript {
  public:
    struct Frame {
        std::string name;
        table::Relation relation;
        std::string order;  // an ORDER BY clause if the order of the rows is defined
    };

    explicit RandomScript(uint64_t seed) : random_(seed) {
        environment.metadata = std::make_shared<const table::Metadata>();
        add_table("first");
        add_table("second");
        constexpr std::array steps = {&RandomScript::add_filter,   &RandomScript::add_map,  &RandomScript::add_map,
                                      &RandomScript::add_group_by, &RandomScript::add_join, &RandomScript::add_append,
                                      &RandomScript::add_sort};
        for (int step = 0; step < 8; ++step)
            (this->*steps[below(steps.size())])(
                Frame(frames_[below(2) == 0 ? frames_.size() - 1 : below(frames_.size())]));
        for (const Frame& frame : frames_) {
            if (&frame != &frames_.back() && below(4) != 0) continue;
            text += fmt::format("px.display({0}, '{0}')\n", frame.name);
            displayed[frame.name] = frame;
        }
    }

    std::string text = "import px\n";
    pxl::Environment environment;
    ReferenceDatabase reference;
    std::map<std::string, Frame> displayed;

  private:
    struct Term {
        std::string pxl;
        std::string sql;
    };
    static constexpr int64_t JOIN_ROWS_MAX = 400;
    static constexpr std::array TYPES = {Type::int64, Type::float64, Type::string, Type::boolean};

    size_t below(size_t count) { return random_() % count; }
    int64_t small_integer() { return static_cast<int64_t>(below(9)) - 2; }
    std::string_view word() { return std::array{"", "a", "ab", "b", "B"}[below(5)]; }
    std::string unused_name() { return fmt::format("c{}", name_count_++); }
    /// A mean is inexact, so it is only passed on, grouped and sorted.
    static bool is_exact(const table::Field& field) { return !field.name.starts_with("mean"); }
    static const char* default_sql(Type type) { return type == Type::string ? "''" : "0"; }

    const table::Field* field_of(const Frame& frame, Type type) {
        std::vector<const table::Field*> found;
        for (const table::Field& field : frame.relation)
            if (field.type == type && is_exact(field)) found.push_back(&field);
        return found.empty() ? nullptr : found[below(found.size())];
    }

    void add_frame(const std::string& pxl, const std::string& sql, table::Relation relation, std::string order = "") {
        const std::string name = fmt::format("df{}", frames_.size());
        text += fmt::format("{} = {}\n", name, pxl);
        reference.query(fmt::format("CREATE TABLE {} AS {}", name, sql));
        frames_.push_back({name, std::move(relation), std::move(order)});
    }

    /// Half of the batches are dictionary-encoded, with duplicate and unused entries.
    void add_table(const std::string& name) {
        const table::Relation relation = {{"time_", Type::time64ns}, {"i", Type::int64},  {"j", Type::int64},
                                          {"f", Type::float64},      {"s", Type::string}, {"b", Type::boolean}};
        auto source = std::make_shared<BatchTable>(name, relation);
        reference.query(fmt::format("CREATE TABLE {} (time_, i, j, f REAL, s, b)", name));
        for (size_t batches = below(5); batches > 0; --batches) {
            table::BatchBuilder builder(relation);
            std::vector<uint32_t> picked(1 + below(12));
            const bool encoded = below(2) == 0;
            for (uint32_t row = 0; row < picked.size(); ++row) {
                builder.append({static_cast<int64_t>(below(50)), small_integer(), small_integer(),
                                static_cast<double>(small_integer()) / 4, word(), small_integer() & 1});
                picked[row] = static_cast<uint32_t>(below(picked.size()));
            }
            const table::Batch plain = builder.take();
            insert(name, source->batches.emplace_back(encoded ? pxl::take_rows(plain, picked) : plain));
        }
        environment.tables.push_back(source);
        add_frame(fmt::format("px.DataFrame('{}')", name), "SELECT * FROM " + name, relation);
    }

    void insert(const std::string& name, const table::Batch& batch) {
        std::string rows;
        for (size_t row = 0; row < batch.rows; ++row) {
            std::string cells;
            for (const table::ColumnPtr& column : batch.columns) {
                const std::string cell = cell_text(column->cell_at(row));
                append_listed(cells, column->type == Type::string ? "'" + cell + "'" : cell);
            }
            append_listed(rows, "(" + cells + ")");
        }
        reference.query(fmt::format("INSERT INTO {} VALUES {}", name, rows));
    }

    Term leaf(const Frame& frame, Type type) {
        if (const table::Field* field = field_of(frame, type); field != nullptr && below(4) != 0)
            return {frame.name + "." + field->name, field->name};
        if (type == Type::boolean) return below(2) == 0 ? Term{"True", "1"} : Term{"False", "0"};
        std::string literal = fmt::format("({}{})", small_integer(), type == Type::float64 ? ".5" : "");
        if (type == Type::string) literal = fmt::format("'{}'", word());
        return {literal, literal};
    }

    Term term(const Frame& frame, Type type, int depth) {
        constexpr Type integer = Type::int64;
        constexpr Type real = Type::float64;
        constexpr Type string = Type::string;
        constexpr Type boolean = Type::boolean;
        struct Rule {
            Type result;
            Type left;
            Type right;
            const char* pxl;
            const char* sql = nullptr;  // null: the same
        };
        static constexpr Rule RULES[] = {
            {integer, integer, integer, "({} + {})"},
            {integer, integer, integer, "({} * 3 - {})"},
            {integer, integer, integer, "({} % {})", "coalesce({} % {}, 0)"},
            {integer, integer, integer, "px.abs(-{} - {})", "abs(-{} - {})"},
            {integer, integer, integer, "px.bin({} + {}, 3)", "({0} + {1} - (({0} + {1}) % 3 + 3) % 3)"},
            {real, real, integer, "({} + {})"},
            {real, real, real, "({} * 2 - {})"},
            {real, integer, real, "({} / 4 + {})", "({} / 4.0 + {})"},
            {string, string, string, "({} + {})", "({} || {})"},
            {boolean, integer, integer, "({} == {})"},
            {boolean, integer, integer, "({} >= {})"},
            {boolean, integer, real, "({} > {})"},
            {boolean, real, real, "({} <= {})"},
            {boolean, string, string, "({} != {})"},
            {boolean, string, string, "({} < {})"},
            {boolean, boolean, boolean, "({} or {})"},
            {boolean, boolean, boolean, "({} and not {})"},
        };
        if (depth == 0 || below(5) == 0) return leaf(frame, type);
        if (below(6) == 0) {
            const Term condition = term(frame, boolean, depth - 1);
            const Term yes = term(frame, type, depth - 1);
            const Term no = term(frame, type, depth - 1);
            return {fmt::format("px.select({}, {}, {})", condition.pxl, yes.pxl, no.pxl),
                    fmt::format("iif({}, {}, {})", condition.sql, yes.sql, no.sql)};
        }
        const Rule* rule = nullptr;
        while (rule == nullptr || rule->result != type)
            rule = &RULES[below(std::size(RULES))];
        const Term left = term(frame, rule->left, depth - 1);
        const Term right = term(frame, rule->right, depth - 1);
        return {fmt::format(fmt::runtime(rule->pxl), left.pxl, right.pxl),
                fmt::format(fmt::runtime(rule->sql != nullptr ? rule->sql : rule->pxl), left.sql, right.sql)};
    }

    void add_filter(const Frame& input) {
        const Term condition = term(input, Type::boolean, 2);
        add_frame(fmt::format("{}[{}]", input.name, condition.pxl),
                  fmt::format("SELECT * FROM {} WHERE {}", input.name, condition.sql), input.relation, input.order);
    }

    /// Assigns a column. An existing one moves to the end.
    void add_map(const Frame& input) {
        const Type type = TYPES[below(TYPES.size())];
        const table::Field* existing = below(2) == 0 ? field_of(input, type) : nullptr;
        const std::string name = existing != nullptr ? existing->name : unused_name();
        const Term value = term(input, type, 2);
        table::Relation relation = input.relation;
        std::erase_if(relation, [&](const table::Field& field) { return field.name == name; });
        std::string columns;
        for (const table::Field& field : relation)
            append_listed(columns, field.name);
        append_listed(columns, value.sql + " AS " + name);
        relation.push_back({name, type});
        // The assignment needs a frame of its own to refer to.
        add_frame(input.name, fmt::format("SELECT {} FROM {}", columns, input.name), relation);
        std::string pxl = value.pxl;
        for (size_t at = 0; (at = pxl.find(input.name + ".", at)) != std::string::npos; ++at)
            pxl.replace(at, input.name.size(), frames_.back().name);
        text += fmt::format("{}.{} = {}\n", frames_.back().name, name, pxl);
    }

    void add_group_by(const Frame& input) {
        table::Relation relation;
        std::string keys;
        std::string sql_keys;
        for (const table::Field& field : input.relation) {
            if (below(input.relation.size() + 1) > 1) continue;
            relation.push_back(field);
            append_listed(keys, "'" + field.name + "'");
            append_listed(sql_keys, field.name);
        }
        std::string values;
        std::string columns = sql_keys;
        const auto add = [&](const std::string& function, const table::Field* field, Type result) {
            if (field == nullptr) return;
            const std::string name = function + unused_name();
            append_listed(values, fmt::format("{}=('{}', px.{})", name, field->name, function));
            append_listed(columns, fmt::format("coalesce({}({}), 0) AS {}", function == "mean" ? "avg" : function,
                                               field->name, name));
            relation.push_back({name, result});
        };
        if (keys.empty() || below(5) != 0) {
            const Type type = TYPES[below(2)];
            add("count", &input.relation[below(input.relation.size())], Type::int64);
            add(std::array{"sum", "min", "max"}[below(3)], field_of(input, type), type);
            add("sum", field_of(input, Type::boolean), Type::int64);
            if (!keys.empty()) add("mean", field_of(input, type), Type::float64);
        }
        add_frame(fmt::format("{}{}.agg({})", input.name, keys.empty() ? "" : ".groupby([" + keys + "])", values),
                  fmt::format("SELECT {} FROM {} {}", columns, input.name, keys.empty() ? "" : "GROUP BY " + sql_keys),
                  relation);
    }

    void add_join(const Frame& left) {
        const Frame right = frames_[below(frames_.size())];
        std::string left_keys;
        std::string right_keys;
        std::string condition = "1";
        for (size_t keys = 1 + below(2); keys > 0; --keys) {
            const Type type = TYPES[below(TYPES.size())];
            const table::Field* a = field_of(left, type);
            const table::Field* b = field_of(right, type);
            if (a == nullptr || b == nullptr) continue;
            append_listed(left_keys, "'" + a->name + "'");
            append_listed(right_keys, "'" + b->name + "'");
            condition += fmt::format(" AND l.{} = r.{}", a->name, b->name);
        }
        const std::string suffix = "_" + unused_name();
        table::Relation relation;
        std::string columns;
        for (const Frame* side : {&left, &right}) {
            for (const table::Field& field : side->relation) {
                const bool renamed = side == &right && table::find_field(left.relation, field.name);
                relation.push_back({field.name + (renamed ? suffix : ""), field.type});
                append_listed(columns, fmt::format("coalesce({}.{}, {}) AS {}", side == &left ? "l" : "r", field.name,
                                                   default_sql(field.type), relation.back().name));
            }
        }
        const std::string how = std::array{"inner", "left", "right", "outer"}[below(4)];
        const std::string from = fmt::format("FROM {} l {} JOIN {} r ON {}", left.name, how == "outer" ? "full" : how,
                                             right.name, condition);
        if (reference.query(fmt::format("SELECT count(*) > {} {}", JOIN_ROWS_MAX, from))[0] == "1") return;
        add_frame(fmt::format("{}.merge({}, how='{}', left_on=[{}], right_on=[{}], suffixes=['', '{}'])", left.name,
                              right.name, how, left_keys, right_keys, suffix),
                  fmt::format("SELECT {} {}", columns, from), relation);
    }

    void add_append(const Frame& input) {
        const auto same = [](const table::Field& a, const table::Field& b) {
            return a.name == b.name && a.type == b.type;
        };
        std::vector<std::string> candidates;
        for (const Frame& frame : frames_)
            if (std::ranges::equal(frame.relation, input.relation, same)) candidates.push_back(frame.name);
        const std::string other = candidates[below(candidates.size())];
        add_frame(fmt::format("{}.append({})", input.name, other),
                  fmt::format("SELECT * FROM {} UNION ALL SELECT * FROM {}", input.name, other), input.relation);
    }

    /// Sorts by all columns, so that the order and a following `head` are defined.
    void add_sort(const Frame& input) {
        table::Relation fields = input.relation;
        std::rotate(fields.begin(), fields.begin() + static_cast<ptrdiff_t>(below(fields.size())), fields.end());
        std::string by;
        std::string ascending;
        std::string order;
        for (const table::Field& field : fields) {
            const bool up = below(2) == 0;
            append_listed(by, "'" + field.name + "'");
            append_listed(ascending, up ? "True" : "False");
            append_listed(order, field.name + (up ? "" : " DESC"));
        }
        const std::string limit = below(2) == 0 ? "" : std::to_string(below(20));
        add_frame(fmt::format("{}.sort([{}], ascending=[{}]){}", input.name, by, ascending,
                              limit.empty() ? "" : ".head(" + limit + ")"),
                  fmt::format("SELECT * FROM {} ORDER BY {} LIMIT {}", input.name, order, limit.empty() ? "-1" : limit),
                  input.relation, "ORDER BY " + order);
    }

    std::mt19937_64 random_;
    std::vector<Frame> frames_;
    size_t name_count_ = 0;
};

/// Returns the number of rows compared.
size_t compare_with_sqlite(uint64_t seed) {
    RandomScript script(seed);
    INFO("seed ", seed, "\n", script.text);
    const ManualClock clock(0);
    query::Context context("", {}, clock);
    pxl::SourcePosition position;
    Result<pxl::Plan> plan = pxl::compile({.text = script.text}, script.environment, context, position);
    if (!plan.ok()) FAIL("line ", position.line, ": ", plan.error().message);
    plan->rows_max = UINT64_MAX;
    pxl::Execution execution(*std::move(plan));
    TextSink sink;
    REQUIRE(execution.run(script.environment, context, sink).ok());
    REQUIRE(execution.plan().outputs.size() == script.displayed.size());
    size_t rows = 0;
    for (size_t output = 0; output < script.displayed.size(); ++output) {
        const RandomScript::Frame& frame = script.displayed.at(execution.plan().outputs[output].name);
        const TextRows expected = script.reference.query(fmt::format("SELECT * FROM {} {}", frame.name, frame.order));
        const TextRows& actual = sink.outputs[output].rows;
        CAPTURE(frame.name);
        REQUIRE((frame.order.empty() ? sorted(actual) == sorted(expected) : actual == expected));
        rows += actual.size();
    }
    return rows;
}

}  // namespace

TEST_CASE("random PxL scripts return the same rows as SQLite") {
    const char* wanted = std::getenv("BELFRY_PXL_SEEDS");
    const uint64_t seeds = wanted != nullptr ? std::stoull(wanted) : 60;
    size_t rows = 0;
    for (uint64_t seed = 1; seed <= seeds; ++seed)
        rows += compare_with_sqlite(seed);
    CHECK(rows > seeds * 10);
}
