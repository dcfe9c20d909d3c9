#include "base/number.h"
#include "query/address_range.h"
#include "query/logql/any_field.h"
#include "query/logql/names.h"
#include "query/logql/steps.h"
#include "query/logql/units.h"

namespace belfry::logql {
namespace {

class TextStep final : public Step {
  public:
    explicit TextStep(const model::Matcher& matcher) : matcher_(matcher) {}
    [[nodiscard]] bool run(Entry& entry) const override { return matcher_.matches(entry.get(matcher_.name())); }

  private:
    const model::Matcher& matcher_;  // outlives this
};

/// Numbers, durations and sizes. Lines without the label are left out; those whose label is none of these fail and stay.
class AmountStep final : public Step {
  public:
    explicit AmountStep(const LabelFilter& filter) : filter_(filter) {}
    [[nodiscard]] bool run(Entry& entry) const override {
        const auto value = filter_.label == ERROR_LABEL ? std::nullopt : entry.find(filter_.label);
        if (!value) return false;
        if (filter_.kind == LabelFilter::Kind::number) {
            if (const auto number = parse_double(*value)) return holds(filter_.comparison, *number, filter_.number);
        } else if (filter_.kind == LabelFilter::Kind::duration) {
            if (const auto ns = parse_logged_duration(*value)) return holds(filter_.comparison, *ns, filter_.integer);
        } else if (const auto bytes = parse_logged_bytes(*value)) {
            return holds(filter_.comparison, static_cast<double>(*bytes), static_cast<double>(filter_.integer));
        }
        constexpr size_t SHOWN = 100;
        entry.fail("LabelFilterErr",
                   fmt::format("{} {:?} of label {}", what_is_wrong(*value), value->substr(0, SHOWN), filter_.label));
        return true;
    }

  private:
    [[nodiscard]] std::string_view what_is_wrong(std::string_view value) const {
        if (filter_.kind == LabelFilter::Kind::number) return "invalid number";
        if (filter_.kind == LabelFilter::Kind::bytes) return "invalid size";
        if (parse_double(value)) return "missing unit in duration";
        const bool begins_right =
            !value.empty() && std::string_view("+-.0123456789").find(value[0]) != std::string_view::npos;
        return begins_right ? "unknown unit in duration" : "invalid duration";
    }
    const LabelFilter& filter_;  // outlives this
};

class AddressStep final : public Step {
  public:
    AddressStep(const LabelFilter& filter, query::AddressRange addresses) : filter_(filter), addresses_(addresses) {}
    [[nodiscard]] bool run(Entry& entry) const override {
        const auto value = entry.find(filter_.label);
        if (!entry.error().empty()) return true;  // only a condition on __error__ leaves out a line that failed
        return value && addresses_.found_in(*value) == (filter_.comparison == Comparison::equal);
    }

  private:
    const LabelFilter& filter_;  // outlives this
    const query::AddressRange addresses_;
};

class JoinedStep final : public Step {
  public:
    JoinedStep(bool both, StepPtr left, StepPtr right)
        : both_(both), left_(std::move(left)), right_(std::move(right)) {}
    [[nodiscard]] bool run(Entry& entry) const override {
        const bool left = left_->run(entry);
        if (!both_ && left) return true;
        return right_->run(entry) && (left || !both_);  // of `and` both may fail on the line
    }

  private:
    const bool both_;  // else one is enough
    const StepPtr left_;
    const StepPtr right_;
};

}  // namespace

Result<StepPtr> label_filter_step(const LabelFilter& stage) {
    if (stage.matcher && stage.matcher->name() == ANY_FIELD_LABEL) return any_field_step(*stage.matcher);
    switch (stage.kind) {
        case LabelFilter::Kind::text: return StepPtr(std::make_unique<TextStep>(*stage.matcher));
        case LabelFilter::Kind::address:
            return StepPtr(std::make_unique<AddressStep>(stage, TRY(query::AddressRange::make(stage.address))));
        case LabelFilter::Kind::both:
        case LabelFilter::Kind::either: {
            StepPtr left = TRY(label_filter_step(*stage.left));
            StepPtr right = TRY(label_filter_step(*stage.right));
            return StepPtr(
                std::make_unique<JoinedStep>(stage.kind == LabelFilter::Kind::both, std::move(left), std::move(right)));
        }
        default: return StepPtr(std::make_unique<AmountStep>(stage));
    }
}

}  // namespace belfry::logql
