#include "query/traceql/exec.h"

#include "query/traceql/print.h"

namespace belfry::traceql {
namespace {

using Sets = std::vector<SetOfSpans>;

class Exec {
  public:
    Exec(TraceView& trace, const query::Budget& budget) : trace_(trace), budget_(budget) {}

    Result<Sets> run(const std::vector<StagePtr>& stages, Sets sets) {
        for (const StagePtr& stage : stages) {
            if (sets.empty()) break;
            sets = TRY(run(*stage, std::move(sets)));
        }
        return sets;
    }

  private:
    Result<Sets> run(const Stage& stage, Sets sets) {
        if (stage.kind == Stage::Kind::pipeline) return run(stage.stages, std::move(sets));
        if (stage.kind == Stage::Kind::coalesce) return coalesce(sets);
        if (stage.kind == Stage::Kind::select) return sets;
        Sets out;
        for (SetOfSpans& set : sets) {
            TRY(budget_.check());
            if (stage.kind == Stage::Kind::by)
                part(*stage.field, set, out);
            else if (stage.kind == Stage::Kind::filter)
                filter(stage.field.get(), std::move(set), out);
            else if (stage.kind == Stage::Kind::join)
                TRY(join(stage, std::move(set), out));
            else
                TRY(condition(stage, std::move(set), out));
        }
        return out;
    }

    void filter(const Field* field, SetOfSpans set, Sets& out) {
        if (field != nullptr)
            std::erase_if(set.spans, [&](uint32_t span) { return !trace_.evaluate(*field, span).is_true(); });
        if (!set.spans.empty()) out.push_back(std::move(set));
    }

    static Sets coalesce(const Sets& sets) {
        Sets out(1);
        for (const SetOfSpans& set : sets)
            out[0].spans.insert(out[0].spans.end(), set.spans.begin(), set.spans.end());
        SpanSet& all = out[0].spans;
        std::sort(all.begin(), all.end());
        all.erase(std::unique(all.begin(), all.end()), all.end());
        return out;
    }

    void part(const Field& field, const SetOfSpans& set, Sets& out) {
        const std::string name = "by(" + print(field) + ")";
        std::map<std::string, size_t, std::less<>> places;  // of a value's text in `out`
        std::string text;
        for (const uint32_t span : set.spans) {
            const Value value = trace_.single_value(field, span);
            text.clear();
            append_literal(text, value);
            const auto [place, fresh] = places.try_emplace(text, out.size());
            if (fresh) {
                out.emplace_back().attributes = set.attributes;
                out.back().attributes.emplace_back(name, value);
            }
            out[place->second].spans.push_back(span);
        }
    }

    /// The spans that one side of an operator leaves of a set.
    Result<SpanSet> side(const Stage& stage, const SetOfSpans& set) {
        Sets one;
        one.push_back(set);
        Sets left = TRY(run(stage, std::move(one)));
        if (left.empty()) return SpanSet();
        if (left.size() == 1) return std::move(left[0].spans);
        return std::move(coalesce(left)[0].spans);
    }

    Status join(const Stage& stage, SetOfSpans set, Sets& out) {
        const SpanSet left = TRY(side(*stage.left, set));
        if (stage.op == Op::both && left.empty()) return {};
        const SpanSet right = TRY(side(*stage.right, set));
        if (stage.op == Op::both && right.empty()) return {};
        const bool logic = stage.op == Op::both || stage.op == Op::any;
        set.spans = logic ? unite(left, right) : relate(stage.op, trace_.tree(), left, right);
        if (!set.spans.empty()) out.push_back(std::move(set));
        return {};
    }

    Status condition(const Stage& stage, SetOfSpans set, Sets& out) {
        std::vector<std::pair<std::string, Value>> found;
        const Value left = TRY(number(*stage.left, set, found));
        const Value right = TRY(number(*stage.right, set, found));
        if (!compare(stage.op, left, right)) return {};
        for (auto& one : found)
            set.attributes.push_back(std::move(one));
        out.push_back(std::move(set));
        return {};
    }

    /// The number that a stage makes of a set; nil when there is none. Aggregates are noted in `found`.
    Result<Value> number(const Stage& stage, const SetOfSpans& set, std::vector<std::pair<std::string, Value>>& found) {
        if (stage.kind == Stage::Kind::number) return stage.number;
        if (stage.kind == Stage::Kind::arithmetic) {
            const Value left = TRY(number(*stage.left, set, found));
            const Value right = TRY(number(*stage.right, set, found));
            return calculate(stage.op, left, right);
        }
        if (stage.kind == Stage::Kind::aggregate) {
            const Value value = aggregate(stage, set.spans);
            found.emplace_back(print(stage), value);
            return value;
        }
        // a pipeline that ends in a number: the stages before it choose the spans
        SetOfSpans chosen = set;
        for (size_t i = 0; i + 1 < stage.stages.size(); ++i) {
            chosen.spans = TRY(side(*stage.stages[i], chosen));
            if (chosen.spans.empty()) break;
        }
        return number(*stage.stages.back(), chosen, found);
    }

    Value aggregate(const Stage& stage, const SpanSet& spans) {
        if (stage.aggregate == Aggregate::count) return Value::of_integer(static_cast<int64_t>(spans.size()));
        Value total;
        int64_t count = 0;
        for (const uint32_t span : spans) {
            const Value value = trace_.evaluate(*stage.field, span);
            if (!is_number(value.type)) continue;
            if (++count == 1) {
                total = value;
            } else if (stage.aggregate == Aggregate::max || stage.aggregate == Aggregate::min) {
                const int sign = order(value, total);
                if (stage.aggregate == Aggregate::max ? sign > 0 : sign < 0) total = value;
            } else {
                const Value sum = calculate(Op::add, total, value);
                total = sum.type != Type::nil ? sum : Value::of_real(total.as_double() + value.as_double());
            }
        }
        if (stage.aggregate != Aggregate::avg || count == 0) return total;
        const double average = total.as_double() / static_cast<double>(count);
        return total.type == Type::duration ? Value::of_duration(std::llround(average)) : Value::of_real(average);
    }

    TraceView& trace_;
    const query::Budget& budget_;
};

}  // namespace

Result<std::vector<SetOfSpans>> run(const Query& query, TraceView& trace, const query::Budget& budget) {
    Sets all(1);
    all[0].spans.resize(trace.spans_count());
    for (uint32_t i = 0; i < trace.spans_count(); ++i)
        all[0].spans[i] = i;
    Sets out = TRY(Exec(trace, budget).run(query.stages, std::move(all)));
    TRY(trace.check().status());
    return out;
}

}  // namespace belfry::traceql
