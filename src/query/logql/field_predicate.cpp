#include "query/logql/field_predicate.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "query/logql/field_reader.h"
#include "query/logql/names.h"
#include "query/logql/steps.h"
#include "query/logql/unwrapped_rows.h"

namespace belfry::logql {
namespace {

using Verdict = model::LinePredicate::Verdict;

std::string_view label_of(const LabelFilter& filter) {
    return filter.matcher ? std::string_view(filter.matcher->name()) : std::string_view(filter.label);
}

/// Whether a label comes from a field of that name alone, as long as neither the stream nor the line have it.
bool is_of_field(std::string_view label) {
    return !label.starts_with("__") && !label.ends_with(EXTRACTED) && label != model::LEVEL_LABEL;
}

/// A condition that all lines have to meet which meet `filter`, or null.
const LabelFilter* find_condition(const LabelFilter& filter) {
    if (filter.left == nullptr && filter.kind != LabelFilter::Kind::address && is_of_field(label_of(filter)))
        return &filter;
    if (filter.kind != LabelFilter::Kind::both) return nullptr;
    const LabelFilter* const left = find_condition(*filter.left);
    return left != nullptr ? left : find_condition(*filter.right);
}

/// Whether a value meets a condition.
class Condition final : public Meaning {
  public:
    Condition(const LabelFilter& filter, const Step& step) : filter_(filter), step_(step) {}

    [[nodiscard]] Verdict of(std::optional<std::string_view> value) override {
        entry_.begin({});
        if (value) entry_.set(label_of(filter_), *value);
        const bool passes = step_.run(entry_);
        if (!entry_.error().empty()) return {Verdict::unknown};
        return {passes ? Verdict::wanted : Verdict::unwanted};
    }
    [[nodiscard]] bool of_number(uint64_t value, Verdict& out) override {
        if (filter_.kind != LabelFilter::Kind::number) return false;
        const bool passes = holds(filter_.comparison, static_cast<double>(value), filter_.number);
        out = {passes ? Verdict::wanted : Verdict::unwanted};
        return true;
    }

  private:
    const LabelFilter& filter_;  // both outlive this
    const Step& step_;
    Entry entry_;
};

/// The sample of an unwrapped field.
class Sample final : public Meaning {
  public:
    explicit Sample(Unwrap::Conversion conversion) : conversion_(conversion) {}

    [[nodiscard]] Verdict of(std::optional<std::string_view> value) override {
        if (!value || value->empty()) return {Verdict::unwanted};
        const auto sample = sample_of(*value, conversion_);
        return sample ? Verdict{Verdict::wanted, 0, *sample} : Verdict{Verdict::unknown};
    }
    [[nodiscard]] bool of_number(uint64_t value, Verdict& out) override {
        if (conversion_ != Unwrap::Conversion::number) return false;
        out = {Verdict::wanted, 0, static_cast<double>(value)};
        return true;
    }

  private:
    const Unwrap::Conversion conversion_;
};

/// The hash of a value. Its verdict is `unwanted`, so that its reader stops at the field; another one checks the whole line.
class SeriesHash final : public Meaning {
  public:
    [[nodiscard]] Verdict of(std::optional<std::string_view> value) override {
        return {.series = hash64(value.value_or(""))};
    }
};

/// Numbers of the values that wanted lines have.
class Groups final : public Meaning {
  public:
    explicit Groups(std::string_view label) : label_(label) {}

    [[nodiscard]] Verdict of(std::optional<std::string_view> value) override {
        if (!value) return {Verdict::wanted, 0};
        const auto [found, is_new] = numbers_.try_emplace(std::string(*value), static_cast<uint32_t>(labels_.size()));
        if (is_new) {
            std::string& label = labels_.emplace_back();
            put_sized(label, label_);
            put_sized(label, *value);
            bytes_ += label.size();
        }
        return {Verdict::wanted, found->second};
    }
    [[nodiscard]] size_t kept() const override { return std::max(labels_.size(), bytes_ / LABEL_BYTES); }
    void forget() override {
        numbers_.clear();
        labels_.assign(1, {});
        bytes_ = 0;
    }
    [[nodiscard]] std::span<const std::string> labels() const { return labels_; }

  private:
    static constexpr size_t LABEL_BYTES = 64;  // longer labels count as several, which bounds the memory that is kept

    const std::string_view label_;  // of the predicate
    std::unordered_map<std::string, uint32_t> numbers_;
    std::vector<std::string> labels_{1};  // the first: none
    size_t bytes_ = 0;
};

}  // namespace

class FieldPredicate::LinesByParts final : public model::LinePredicate::ByParts {
  public:
    explicit LinesByParts(const FieldPredicate& of) : of_(of), groups_(of.group_label_) {
        if (of.condition_ != nullptr) {
            meets_.emplace(*of.condition_, *of.step_);
            condition_.emplace(of.scanner_of(label_of(*of.condition_)), *meets_);
        }
        if (of.unwrap_ != nullptr) {
            sample_of_.emplace(of.unwrap_->conversion);
            sample_.emplace(of.scanner_of(of.unwrap_->label), *sample_of_);
        }
        if (!of.series_label_.empty()) series_.emplace(of.scanner_of(of.series_label_), hash_);
        // an object may be broken, so that one reader has to see its end
        const bool has_to_end =
            of.parser_ != nullptr && of.parser_->format == FieldParser::Format::json && !condition_ && !sample_;
        if (has_to_end || (of.parser_ != nullptr && !of.group_label_.empty()))
            group_.emplace(of.scanner_of(of.group_label_), groups_);
    }

    [[nodiscard]] bool begin(model::LabelsView stream,
                             std::span<const std::string_view> names,
                             std::span<const model::FixedText> texts) override {
        const auto is_of_lines = [&](std::string_view label) {
            return std::find(names.begin(), names.end(), label) != names.end();
        };
        const auto is_taken = [&](std::string_view label) { return !stream.get(label).empty() || is_of_lines(label); };
        if (condition_ && is_taken(label_of(*of_.condition_))) return false;
        if (sample_ && is_taken(of_.unwrap_->label)) return false;
        if (series_ && is_taken(of_.series_label_)) return false;
        if (is_of_lines(of_.group_label_)) return false;
        has_groups_ = !of_.group_label_.empty() && stream.get(of_.group_label_).empty();
        if (of_.by_level_ && of_.parser_ != nullptr && may_have_level(texts)) return false;
        if (condition_) condition_->begin(texts);
        if (sample_) sample_->begin(texts);
        if (series_) series_->begin(texts);
        if (group_) group_->begin(texts);
        return true;
    }
    [[nodiscard]] std::optional<Verdict> of_all() const override {
        return condition_ || sample_ || group_ ? std::nullopt : std::optional(Verdict{Verdict::wanted});
    }
    [[nodiscard]] Verdict evaluate(model::LineParts& line) override {
        Verdict out{Verdict::wanted};
        if (condition_) condition_->evaluate(line, out);
        if (out.kind == Verdict::wanted && sample_) sample_->evaluate(line, out);
        if (out.kind == Verdict::wanted && series_) {
            Verdict series;
            series_->evaluate(line, series);
            if (series.kind == Verdict::unknown) out.kind = Verdict::unknown;
            out.series = series.series;
        }
        if (out.kind == Verdict::wanted && group_) {
            Verdict group;
            group_->evaluate(line, group);
            out.kind = group.kind;
            out.group = has_groups_ ? group.group : 0;
        }
        return out;
    }
    [[nodiscard]] std::span<const std::string> groups() const override { return groups_.labels(); }

    [[nodiscard]] std::optional<size_t> find_number(std::span<const model::TextRange> prefix) override {
        const bool compares_numbers = condition_ && of_.condition_->kind == LabelFilter::Kind::number;
        return compares_numbers ? condition_->find_number(prefix) : std::nullopt;
    }
    void reject(std::span<const int64_t> numbers, std::span<uint8_t> rejected) override {
        const auto comparison = of_.condition_->comparison;
        const double limit = of_.condition_->number;
        for (size_t i = 0; i < numbers.size(); ++i)
            rejected[i] = holds(comparison, static_cast<double>(static_cast<uint64_t>(numbers[i])), limit) ? 0 : 1;
    }

  private:
    /// Whether a line may have a field that is named like the level that it came with: `{"detected":{"level":...`.
    [[nodiscard]] static bool may_have_level(std::span<const model::FixedText> texts) {
        const std::string_view begin = model::LEVEL_LABEL.substr(0, model::LEVEL_LABEL.find('_'));
        return std::any_of(texts.begin(), texts.end(), [&](const model::FixedText& text) {
            return text.text.find(begin) != std::string_view::npos || text.text.find("\\u") != std::string_view::npos;
        });
    }

    const FieldPredicate& of_;
    std::optional<Condition> meets_;
    std::optional<FieldReader> condition_;
    std::optional<Sample> sample_of_;
    std::optional<FieldReader> sample_;
    SeriesHash hash_;
    std::optional<FieldReader> series_;
    Groups groups_;
    std::optional<FieldReader> group_;
    bool has_groups_ = false;  // false: the stream has the label, and the field gets another name
};

Result<std::unique_ptr<FieldPredicate>> FieldPredicate::make(const std::vector<Stage>& stages,
                                                             const Pipeline& pipeline) {
    const auto create = [&](const FieldParser* parser, const LabelFilter* condition, bool decides) {
        return std::unique_ptr<FieldPredicate>(new FieldPredicate(parser, condition, pipeline, decides));
    };
    if (pipeline.only_narrows()) return create(nullptr, nullptr, true);
    // only filters of the stored text may come before the parser, and only conditions between it and the condition
    const auto first = std::find_if(stages.begin(), stages.end(),
                                    [](const Stage& stage) { return !std::holds_alternative<LineFilter>(stage); });
    const auto* parser = first == stages.end() ? nullptr : std::get_if<FieldParser>(&*first);
    const bool is_known =
        parser != nullptr && parser->only.empty() && !parser->strict &&
        (parser->format == FieldParser::Format::json || parser->format == FieldParser::Format::logfmt);
    if (!is_known) return std::unique_ptr<FieldPredicate>();
    const LabelFilter* condition = nullptr;
    bool decides =
        std::all_of(stages.begin(), first, [](const Stage& stage) { return is_plain(std::get<LineFilter>(stage)); });
    for (auto stage = first + 1; stage != stages.end(); ++stage) {
        if (is_about_errors(*stage)) continue;
        const auto* filter = std::get_if<LabelFilterPtr>(&*stage);
        const bool is_first = condition == nullptr;
        if (filter != nullptr && is_first) condition = find_condition(**filter);
        decides = decides && is_first && filter != nullptr && condition == filter->get();
        if (filter == nullptr) break;
    }
    if (condition == nullptr && !decides) return std::unique_ptr<FieldPredicate>();
    auto out = create(parser, condition, decides);
    if (condition != nullptr) out->step_ = TRY(label_filter_step(*condition));
    return out;
}

bool FieldPredicate::group_by(std::string label, bool by_level) {
    if (!label.empty() && !is_of_field(label)) return false;
    group_label_ = std::move(label);
    by_level_ = by_level;
    return true;
}

bool FieldPredicate::unwrap(const Unwrap& unwrap) {
    const bool keeps_all = std::all_of(unwrap.filters.begin(), unwrap.filters.end(), is_about_errors);
    if (parser_ != nullptr && is_of_field(unwrap.label) && keeps_all) unwrap_ = &unwrap;
    return unwraps();
}

bool FieldPredicate::identify_by(std::string label) {
    if (label.empty() || !is_of_field(label)) return false;
    series_label_ = std::move(label);
    return true;
}

std::unique_ptr<const FieldScanner> FieldPredicate::scanner_of(std::string_view label) const {
    return parser_->format == FieldParser::Format::json ? json_scanner(std::string(label))
                                                        : logfmt_scanner(std::string(label), parser_->keep_empty);
}

std::unique_ptr<model::LinePredicate::ByParts> FieldPredicate::by_parts() const {
    return std::make_unique<LinesByParts>(*this);
}

Result<bool> FieldPredicate::wants(const model::LogLine& line, Reading& out) const {
    thread_local Entry entry;
    entry.begin(line);
    if (!pipeline_.run(entry)) return false;
    TRY(check(entry));
    out.group.clear();
    const auto put = [&](std::string_view label) {
        if (const auto value = entry.find(label)) {
            put_sized(out.group, label);
            put_sized(out.group, *value);
        }
    };
    if (!group_label_.empty()) put(group_label_);
    if (by_level_) put(model::LEVEL_LABEL);
    return true;
}

}  // namespace belfry::logql
