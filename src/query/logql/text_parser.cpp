#include "query/logql/label_name.h"
#include "query/logql/line_pattern.h"
#include "query/logql/logfmt.h"
#include "query/logql/steps.h"

#include <re2/re2.h>

#include <map>
#include <set>

namespace belfry::logql {
namespace {

class LogfmtStep final : public Step {
  public:
    LogfmtStep(const FieldParser& stage, const WantedLabels& wanted) : stage_(stage), wanted_(wanted) {}

    [[nodiscard]] bool run(Entry& entry) const override {
        for (const FieldParser::Extraction& one : stage_.only)
            if (!entry.find(one.label)) entry.extract(one.label, "", true);
        LogfmtReader reader(entry.text());
        std::string name;
        for (auto found = reader.next(); found != LogfmtReader::Found::end; found = reader.next()) {
            if (found == LogfmtReader::Found::pair) {
                if (stage_.only.empty() && !wanted_.may_have(reader.key())) continue;
                name.clear();
                append_label_name(name, reader.key());
                if (!name.empty() && take(entry, name, reader.value()) && !stage_.strict && wanted_.are_in(entry))
                    break;
            } else if (stage_.strict) {
                entry.fail("LogfmtParserErr", fmt::format("invalid logfmt at character {}", reader.error_at()));
                break;
            }
        }
        return true;
    }

  private:
    /// True when it is one of those that are made of all pairs.
    bool take(Entry& entry, std::string_view name, std::string_view value) const {
        for (const FieldParser::Extraction& one : stage_.only)
            if (one.from == name) entry.extract(one.label, value, true);
        if (!stage_.only.empty() || (!stage_.keep_empty && value.empty()) || !wanted_.has(name)) return false;
        entry.extract(name, value);
        return true;
    }
    const FieldParser& stage_;  // outlives this, as what is wanted
    const WantedLabels& wanted_;
};

class RegexpStep final : public Step {
  public:
    explicit RegexpStep(const std::string& expression) : regex_(expression, re2::RE2::Quiet) {}

    [[nodiscard]] Status open() {
        if (!regex_.ok()) return make_error(Code::invalid, "error parsing regexp: {}", regex_.error());
        std::set<std::string> names;
        for (const auto& [index, name] : regex_.CapturingGroupNames())
            if (!names.insert(name).second)
                return make_error(Code::invalid, "duplicate extracted label name '{}'", name);
        if (names.empty()) return make_error(Code::invalid, "at least one named capture must be supplied");
        return {};
    }
    [[nodiscard]] bool run(Entry& entry) const override {
        const re2::StringPiece line(entry.text().data(), entry.text().size());
        std::vector<re2::StringPiece> groups(static_cast<size_t>(regex_.NumberOfCapturingGroups()) + 1);
        if (!regex_.Match(line, 0, line.size(), re2::RE2::UNANCHORED, groups.data(), static_cast<int>(groups.size())))
            return true;
        for (const auto& [index, name] : regex_.CapturingGroupNames()) {
            const re2::StringPiece& group = groups[static_cast<size_t>(index)];
            entry.extract(name, std::string_view(group.data(), group.size()));
        }
        return true;
    }

  private:
    const re2::RE2 regex_;
};

class PatternStep final : public Step {
  public:
    explicit PatternStep(LinePattern pattern) : pattern_(std::move(pattern)) {}
    [[nodiscard]] bool run(Entry& entry) const override {
        pattern_.parse(entry.text(),
                       [&](std::string_view name, std::string_view value) { entry.extract(name, value); });
        return true;
    }

  private:
    const LinePattern pattern_;
};

}  // namespace

Result<StepPtr> logfmt_step(const FieldParser& stage, const WantedLabels& wanted) {
    return StepPtr(std::make_unique<LogfmtStep>(stage, wanted));
}

Result<StepPtr> regexp_step(const FieldParser& stage) {
    auto out = std::make_unique<RegexpStep>(stage.expression);
    TRY(out->open().context("invalid regexp parser"));
    return StepPtr(std::move(out));
}

Result<StepPtr> pattern_step(const FieldParser& stage) {
    return StepPtr(std::make_unique<PatternStep>(
        TRY(LinePattern::make_parser(stage.expression).context("invalid pattern parser"))));
}

}  // namespace belfry::logql
