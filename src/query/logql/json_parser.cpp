#include "query/json_cursor.h"
#include "query/logql/json_path.h"
#include "query/logql/label_name.h"
#include "query/logql/names.h"
#include "query/logql/steps.h"

namespace belfry::logql {
namespace {

constexpr std::string_view ERROR = "JSONParserErr";

void fail(Entry& entry, const query::JsonCursor& cursor) {
    entry.fail(ERROR, fmt::format("invalid JSON object at character {}", std::max<size_t>(cursor.error_at(), 1)));
}

/// What the next stage asks of one label. Once it has a value no field of the line changes that, and a line that is left out for
/// it is so whatever else it says.
class EarlyCondition {
  public:
    [[nodiscard]] static Result<EarlyCondition> make(const LabelFilter* filter) {
        EarlyCondition out;
        if (filter == nullptr || filter->left != nullptr || filter->kind == LabelFilter::Kind::address) return out;
        const std::string_view label = filter->matcher ? filter->matcher->name() : filter->label;
        if (label.starts_with("__") || label.ends_with(EXTRACTED)) return out;
        out.label_ = label;
        out.step_ = TRY(label_filter_step(*filter));
        return out;
    }
    [[nodiscard]] bool is_of(std::string_view name) const { return step_ && name == label_; }
    [[nodiscard]] bool leaves_out(Entry& entry) const {
        if (!step_ || !entry.find(label_)) return false;
        const bool had_failed = !entry.error().empty();
        const bool passes = step_->run(entry);
        // the stage itself will say it, unless the parser fails first
        if (!had_failed && !entry.error().empty()) {
            entry.erase(ERROR_LABEL);
            entry.erase(ERROR_DETAILS_LABEL);
        }
        return !passes;
    }

  private:
    std::string_view label_;  // of the stage
    StepPtr step_;            // null: there is none
};

/// The wanted values of an object and of the objects in it, their names joined by _.
class JsonStep final : public Step {
  public:
    JsonStep(const WantedLabels& wanted, EarlyCondition condition)
        : wanted_(wanted), condition_(std::move(condition)) {}
    [[nodiscard]] bool run(Entry& entry) const override {
        if (condition_.leaves_out(entry)) return false;
        query::JsonCursor cursor(entry.text());
        std::string name;
        bool left_out = false;
        const bool is_good =
            cursor.next_kind() == query::JsonCursor::Kind::object && object(cursor, name, entry, 0, left_out);
        if (!is_good && !left_out) fail(entry, cursor);
        return !left_out;
    }

  private:
    /// False when it is none, or the line is left out.
    bool object(query::JsonCursor& cursor, std::string& name, Entry& entry, size_t depth, bool& left_out) const {
        if (depth == query::JSON_DEPTH_MAX) return cursor.value().has_value();
        const size_t above = name.size();
        cursor.enter();
        for (bool first = true; cursor.next_member(first); first = false) {
            const auto key = cursor.key();
            if (!key) return false;
            if (!wanted_.may_have(*key) && cursor.next_kind() != query::JsonCursor::Kind::object) {
                if (!cursor.value()) return false;
                continue;
            }
            name.resize(above);
            append_member_name(name, *key);
            const auto kind = cursor.next_kind();
            if (kind == query::JsonCursor::Kind::object) {
                if (!object(cursor, name, entry, depth + 1, left_out)) return false;
                continue;
            }
            const auto value = cursor.value();
            if (!value) return false;
            if (kind == query::JsonCursor::Kind::null || kind == query::JsonCursor::Kind::array || name.empty())
                continue;
            if (!wanted_.has(name)) continue;
            if (kind == query::JsonCursor::Kind::text && value->find('\\') != std::string_view::npos)
                entry.extract(name, query::unescape_json(*value));
            else
                entry.extract(name, *value);
            left_out = condition_.is_of(name) && condition_.leaves_out(entry);
            if (left_out) return false;
        }
        name.resize(above);
        return cursor.error_at() == 0;
    }
    const WantedLabels& wanted_;  // outlives this
    const EarlyCondition condition_;
};

class JsonPathStep final : public Step {
  public:
    struct Wanted {
        std::string label;
        JsonPath path;
    };
    explicit JsonPathStep(std::vector<Wanted> wanted) : wanted_(std::move(wanted)) {}
    [[nodiscard]] bool run(Entry& entry) const override {
        for (const Wanted& wanted : wanted_) {
            bool broken = false;
            const auto value = wanted.path.find(entry.text(), broken);
            if (broken || (!value && !begins_as_json(entry.text())))
                entry.fail(ERROR, "the line is not valid JSON");
            else if (value || !entry.find(wanted.label))
                entry.extract(wanted.label, value.value_or(""), true);
        }
        return true;
    }

  private:
    static bool begins_as_json(std::string_view text) {
        const size_t at = text.find_first_not_of(" \t");
        return at == std::string_view::npos || text[at] == '{' || text[at] == '[' || text[at] == '"';
    }
    const std::vector<Wanted> wanted_;
};

/// An object of texts that a shipper has packed: its labels, and in `_entry` the line.
class UnpackStep final : public Step {
  public:
    [[nodiscard]] bool run(Entry& entry) const override {
        if (entry.text().empty()) return true;
        query::JsonCursor cursor(entry.text());
        std::vector<std::pair<std::string, std::string>> labels;
        std::optional<std::string> line;
        bool good = cursor.next_kind() == query::JsonCursor::Kind::object;
        if (good) cursor.enter();
        for (bool first = true; good && cursor.next_member(first); first = false) {
            const auto key = cursor.key();
            const auto kind = cursor.next_kind();
            const auto value = key ? cursor.value() : std::nullopt;
            good = value.has_value();
            if (!good || kind != query::JsonCursor::Kind::text) continue;
            if (*key == "_entry") {
                line = query::unescape_json(*value);
                continue;
            }
            std::string name;
            append_label_name(name, query::unescape_json(*key));
            labels.emplace_back(std::move(name), query::unescape_json(*value));
        }
        if (!good || cursor.error_at() != 0) {
            fail(entry, cursor);
            return true;
        }
        if (!line) return true;
        for (const auto& [name, value] : labels)
            entry.extract(name, value);
        entry.set_text(std::move(*line));
        return true;
    }
};

}  // namespace

Result<StepPtr> json_step(const FieldParser& stage, const WantedLabels& wanted_labels, const LabelFilter* condition) {
    if (stage.only.empty())
        return StepPtr(std::make_unique<JsonStep>(wanted_labels, TRY(EarlyCondition::make(condition))));
    std::vector<JsonPathStep::Wanted> wanted;
    for (const FieldParser::Extraction& one : stage.only) {
        JsonPath path = TRY(JsonPath::make(one.from));
        wanted.push_back({one.label, std::move(path)});
    }
    return StepPtr(std::make_unique<JsonPathStep>(std::move(wanted)));
}

Result<StepPtr> unpack_step() {
    return StepPtr(std::make_unique<UnpackStep>());
}

}  // namespace belfry::logql
