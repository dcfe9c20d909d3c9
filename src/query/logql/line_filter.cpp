#include "model/pattern.h"
#include "query/address_range.h"
#include "query/logql/line_pattern.h"
#include "query/logql/steps.h"

#include <cstring>

namespace belfry::logql {
namespace {

bool contains(std::string_view text, std::string_view wanted) {
    return ::memmem(text.data(), text.size(), wanted.data(), wanted.size()) != nullptr;
}

/// `|= "a" or "b"` and its like: `Test` has `bool operator()(std::string_view text) const`.
template <typename Test>
class LineFilterStep final : public Step {
  public:
    LineFilterStep(std::vector<Test> any_of, bool negative) : any_of_(std::move(any_of)), negative_(negative) {}
    [[nodiscard]] bool run(Entry& entry) const override {
        const std::string_view text = entry.text();
        return std::any_of(any_of_.begin(), any_of_.end(), [&](const Test& test) { return test(text); }) != negative_;
    }

  private:
    const std::vector<Test> any_of_;
    const bool negative_;
};

struct TextOrAddress {
    std::string_view text;
    std::optional<query::AddressRange> addresses;
    bool operator()(std::string_view line) const {
        return addresses ? addresses->found_in(line) : contains(line, text);
    }
};
struct Regex {
    model::Pattern pattern;
    bool operator()(std::string_view line) const { return pattern.found_in(line); }
};
struct Like {
    LinePattern pattern;
    bool operator()(std::string_view line) const { return pattern.matches(line); }
};

template <typename Test, typename Make>
Result<StepPtr> filter_step(const LineFilter& stage, const Make& make) {
    std::vector<Test> tests;
    for (const LineFilter::Wanted& wanted : stage.any_of)
        tests.push_back(TRY(make(wanted)));
    return StepPtr(std::make_unique<LineFilterStep<Test>>(std::move(tests), is_negative(stage.match)));
}

}  // namespace

Result<StepPtr> line_filter_step(const LineFilter& stage) {
    using Wanted = LineFilter::Wanted;
    switch (stage.match) {
        case LineMatch::regex:
        case LineMatch::not_regex:
            return filter_step<Regex>(stage, [](const Wanted& wanted) -> Result<Regex> {
                auto pattern = model::Pattern::make(wanted.text);
                if (!pattern) return std::move(pattern).error().context("error parsing regexp");
                return Regex{std::move(*pattern)};
            });
        case LineMatch::pattern:
        case LineMatch::not_pattern:
            return filter_step<Like>(stage, [](const Wanted& wanted) -> Result<Like> {
                return Like{TRY(LinePattern::make_filter(wanted.text))};
            });
        default:
            return filter_step<TextOrAddress>(stage, [](const Wanted& wanted) -> Result<TextOrAddress> {
                TextOrAddress out{wanted.text, {}};
                if (wanted.is_address) out.addresses = TRY(query::AddressRange::make(wanted.text));
                return out;
            });
    }
}

}  // namespace belfry::logql
