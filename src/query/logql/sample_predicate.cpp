#include "query/logql/sample_predicate.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "query/logql/unwrapped_rows.h"

namespace belfry::logql {
namespace {

/// Drops the lines that fail a condition, or whose series is not among `series`, if there are any. All others have to be parsed.
class ConditionOnly final : public model::LinePredicate::ByParts {
  public:
    using Verdict = model::LinePredicate::Verdict;
    ConditionOnly(std::unique_ptr<ByParts> condition, std::span<const uint64_t> series)
        : condition_(std::move(condition)), series_(series) {}

    [[nodiscard]] bool begin(model::LabelsView stream,
                             std::span<const std::string_view> names,
                             std::span<const model::FixedText> texts) override {
        return condition_->begin(stream, names, texts);
    }
    [[nodiscard]] std::optional<Verdict> of_all() const override { return std::nullopt; }
    [[nodiscard]] Verdict evaluate(model::LineParts& line) override {
        const Verdict verdict = condition_->evaluate(line);
        const bool is_other =
            verdict.kind == Verdict::wanted && !series_.empty() && !std::ranges::binary_search(series_, verdict.series);
        return {verdict.kind == Verdict::unwanted || is_other ? Verdict::unwanted : Verdict::unknown};
    }
    [[nodiscard]] std::span<const std::string> groups() const override { return {}; }

  private:
    const std::unique_ptr<ByParts> condition_;
    const std::span<const uint64_t> series_;  // sorted
};

}  // namespace

std::unique_ptr<model::LinePredicate::ByParts> SamplePredicate::by_parts() const {
    if (fields_ == nullptr) return nullptr;
    if (fields_->unwraps() && grouping_.shared_hashes.empty()) return fields_->by_parts();
    if (!fields_->unwraps() && !fields_->leaves_out()) return nullptr;
    return std::make_unique<ConditionOnly>(fields_->by_parts(), grouping_.shared_hashes);
}

Result<bool> SamplePredicate::wants(const model::LogLine& line, Reading& out) const {
    thread_local Entry entry;
    entry.begin(line);
    if (!pipeline_.run(entry)) return false;
    const auto value = range_.unwrap ? unwrap(entry) : static_cast<double>(entry.text().size());
    if (!value) return false;
    TRY(check(entry));
    out.sample = {*value};
    const bool has_distinct = !grouping_.distinct_label.empty();
    const bool is_second_pass = !grouping_.shared_hashes.empty();
    if (has_distinct) out.sample.series = hash64(entry.get(grouping_.distinct_label));
    if (is_second_pass && !std::ranges::binary_search(grouping_.shared_hashes, out.sample.series)) return false;
    if (grouping_.hashes_series && (!has_distinct || is_second_pass))
        out.sample.series = entry.hash_labels(range_.unwrap->label);
    write_labels(entry, out.group);
    return true;
}

std::optional<double> SamplePredicate::unwrap(Entry& entry) const {
    const std::string_view text = entry.get(range_.unwrap->label);
    if (text.empty()) return std::nullopt;
    const auto value = sample_of(text, range_.unwrap->conversion);
    if (!value)
        entry.fail("SampleExtractionErr",
                   fmt::format("{}={:?} is not a number", range_.unwrap->label, text.substr(0, 100)));
    return after_unwrap_.run(entry) ? std::optional(value.value_or(0)) : std::nullopt;
}

void SamplePredicate::write_labels(const Entry& entry, std::string& out) const {
    out.clear();
    if (grouping_.only) {
        for (const std::string& name : *grouping_.only)
            if (const auto value = entry.find(name)) {
                put_sized(out, name);
                put_sized(out, *value);
            }
    } else if (grouping_.filter) {
        thread_local std::string all;
        all.clear();
        entry.append_labels(all);
        grouping_.filter->apply(model::LabelsView(all), out);
    } else {
        entry.append_labels(out);
    }
}

}  // namespace belfry::logql
