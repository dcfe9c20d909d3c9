#include "query/logql/pipeline.h"

#include "query/address_range.h"
#include "query/logql/names.h"
#include "query/logql/regex_text.h"
#include "query/logql/steps.h"

#include <cstring>

namespace belfry::logql {
namespace {

/// What a step may know of the stages behind it.
struct Behind {
    const WantedLabels& wanted;
    const LabelFilter* condition = nullptr;  // the next stage, if it is one
};

Result<StepPtr> step_of(const LineFilter& stage, const Behind& /*behind*/) {
    return line_filter_step(stage);
}
Result<StepPtr> step_of(const FieldParser& stage, const Behind& behind) {
    switch (stage.format) {
        case FieldParser::Format::json: return json_step(stage, behind.wanted, behind.condition);
        case FieldParser::Format::logfmt: return logfmt_step(stage, behind.wanted);
        case FieldParser::Format::regexp: return regexp_step(stage);
        case FieldParser::Format::pattern: return pattern_step(stage);
        case FieldParser::Format::unpack: break;
    }
    return unpack_step();
}
Result<StepPtr> step_of(const LabelFilterPtr& stage, const Behind& /*behind*/) {
    return label_filter_step(*stage);
}
Result<StepPtr> step_of(const LineFormat& stage, const Behind& /*behind*/) {
    return line_format_step(stage);
}
Result<StepPtr> step_of(const LabelFormat& stage, const Behind& /*behind*/) {
    return label_format_step(stage);
}
Result<StepPtr> step_of(const Decolorize& /*stage*/, const Behind& /*behind*/) {
    return decolorize_step();
}
Result<StepPtr> step_of(const LabelChoice& stage, const Behind& /*behind*/) {
    return label_choice_step(stage);
}

Result<StepPtr> make_step(const Stage& stage, const Behind& behind) {
    return std::visit([&](const auto& one) { return step_of(one, behind); }, stage);
}

/// Stages behind one of these see another text than the stored one.
bool changes_text(const Stage& stage) {
    const auto* parser = std::get_if<FieldParser>(&stage);
    return std::holds_alternative<LineFormat>(stage) || std::holds_alternative<Decolorize>(stage) ||
           (parser && parser->format == FieldParser::Format::unpack);
}

/// Labels behind one of these may have values that are no words of the line.
bool makes_other_values(const Stage& stage) {
    const auto* parser = std::get_if<FieldParser>(&stage);
    return changes_text(stage) || std::holds_alternative<LabelFormat>(stage) ||
           (parser && parser->format != FieldParser::Format::json && parser->format != FieldParser::Format::logfmt);
}

/// What stores know as one, and count by.
bool is_level(std::string_view value) {
    static constexpr std::string_view LEVELS[] = {"trace", "debug", "info", "warn", "error", "fatal"};
    return std::find(std::begin(LEVELS), std::end(LEVELS), value) != std::end(LEVELS);
}

/// Whether a value stands in a text as it is, or with escapes: then there is a \ in the text.
bool is_written_plainly(std::string_view value) {
    return !value.empty() && std::all_of(value.begin(), value.end(), [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
               std::string_view("_.:/@ -").find(c) != std::string_view::npos;
    });
}

/// Leaves out lines before they are parsed that cannot have these fields.
class FieldStep final : public Step {
  public:
    explicit FieldStep(std::vector<query::LogScan::Field> fields) : fields_(std::move(fields)) {}
    [[nodiscard]] bool run(Entry& entry) const override {
        const std::string_view text = entry.text();
        const auto has = [&](std::string_view wanted) {
            return ::memmem(text.data(), text.size(), wanted.data(), wanted.size()) != nullptr;
        };
        return std::all_of(fields_.begin(), fields_.end(), [&](const query::LogScan::Field& field) {
            return entry.find(field.name) || has(field.value) || has("\\");
        });
    }

  private:
    const std::vector<query::LogScan::Field> fields_;
};

/// What every matching line contains. May be empty.
std::string contained_text(const LineFilter::Wanted& wanted) {
    if (!wanted.is_address) return wanted.text;
    const Result<query::AddressRange> range = query::AddressRange::make(wanted.text);
    return range.ok() ? range->prefix() : "";
}

/// Every line that passes contains one of these in some letter case; none if that is not known.
std::vector<std::string> alternatives_of(const LineFilter& filter) {
    std::vector<std::string> out;
    for (const LineFilter::Wanted& wanted : filter.any_of) {
        std::vector<std::string> texts;
        if (filter.match == LineMatch::regex) texts = query::required_alternatives(wanted.text);
        if (filter.match == LineMatch::contains) texts = {contained_text(wanted)};
        if (texts.empty() || std::ranges::any_of(texts, &std::string::empty)) return {};
        out.insert(out.end(), texts.begin(), texts.end());
    }
    return out;
}

}  // namespace

Status check(const Stage& stage) {
    TRY(make_step(stage, {.wanted = WantedLabels()}));
    return {};
}

Status check(const Entry& entry) {
    if (entry.error().empty()) return {};
    return make_error(Code::invalid, "pipeline error: {} for a line of {}: {}. Add | {}=\"\" to skip such lines",
                      entry.error(), entry.stream().to_string(), entry.error_details(), ERROR_LABEL);
}

bool is_about_errors(const Stage& stage) {
    if (const auto* filter = std::get_if<LabelFilterPtr>(&stage)) {
        const std::optional<model::Matcher>& matcher = (*filter)->matcher;
        return matcher && matcher->name() == ERROR_LABEL && matcher->op() == model::Matcher::Op::equal &&
               matcher->value().empty();
    }
    const auto* choice = std::get_if<LabelChoice>(&stage);
    return choice && !choice->keep &&
           std::all_of(choice->labels.begin(), choice->labels.end(), [](const LabelChoice::One& one) {
               return one.label == ERROR_LABEL || one.label == ERROR_DETAILS_LABEL;
           });
}

bool is_plain(const LineFilter& filter) {
    return filter.match == LineMatch::contains && filter.any_of.size() == 1 && !filter.any_of[0].is_address &&
           !filter.any_of[0].text.empty();
}

void Pipeline::add_filter(const LineFilter& filter) {
    const LineFilter::Wanted* const sought = filter.any_of.size() == 1 ? filter.any_of.data() : nullptr;
    if (is_plain(filter)) {
        contained_.push_back(sought->text);
        return;
    }
    only_narrows_ = false;
    const bool is_regex = sought != nullptr && filter.match == LineMatch::regex;
    if (std::string text = is_regex ? text_in_all_matches(sought->text) : ""; !text.empty())
        contained_.push_back(std::move(text));
    else if (std::vector<std::string> texts = alternatives_of(filter); !texts.empty())
        contained_in_any_case_.push_back(std::move(texts));
}

void Pipeline::add_condition(const LabelFilter& filter) {
    if (filter.kind == LabelFilter::Kind::both) {
        add_condition(*filter.left);
        add_condition(*filter.right);
        return;
    }
    const bool is_equality = filter.matcher && filter.matcher->op() == model::Matcher::Op::equal;
    if (is_equality && filter.matcher->name() == model::LEVEL_LABEL && is_level(filter.matcher->value())) {
        levels_.push_back(filter.matcher->value());
        return;
    }
    only_narrows_ = false;
    if (is_equality && !filter.matcher->name().starts_with("__") && is_written_plainly(filter.matcher->value()))
        fields_.push_back({filter.matcher->name(), filter.matcher->value()});
}

Result<Pipeline> Pipeline::make(const std::vector<Stage>& stages, WantedLabels wanted) {
    Pipeline out;
    wanted.add(stages);
    out.wanted_ = std::make_unique<const WantedLabels>(std::move(wanted));
    bool is_stored_text = true;
    bool are_stored_values = true;
    bool is_parsed = false;
    for (const Stage& stage : stages) {
        const Stage* const next = &stage == &stages.back() ? nullptr : &stage + 1;
        const auto* const behind = next == nullptr ? nullptr : std::get_if<LabelFilterPtr>(next);
        out.steps_.push_back(TRY(make_step(stage, {*out.wanted_, behind == nullptr ? nullptr : behind->get()})));
        is_stored_text = is_stored_text && !changes_text(stage);
        are_stored_values = are_stored_values && !makes_other_values(stage);
        const auto* filter = std::get_if<LineFilter>(&stage);
        const auto* condition = std::get_if<LabelFilterPtr>(&stage);
        if (is_about_errors(stage)) continue;
        if (filter && is_stored_text)
            out.add_filter(*filter);
        else if (condition && are_stored_values)
            out.add_condition(**condition);
        else
            out.only_narrows_ = false;
        is_parsed = is_parsed || std::holds_alternative<FieldParser>(stage);
    }
    if (is_parsed && !out.fields_.empty())
        out.steps_.insert(out.steps_.begin(), std::make_unique<FieldStep>(out.fields_));
    return out;
}

void Pipeline::narrow(query::LogScan& scan) const {
    scan.contained = contained_;
    scan.contained_in_any_case = contained_in_any_case_;
    scan.fields = fields_;
}

bool Pipeline::run(Entry& entry) const {
    return std::all_of(steps_.begin(), steps_.end(), [&](const StepPtr& step) { return step->run(entry); });
}

}  // namespace belfry::logql
