#include "query/logql/any_field.h"

#include "query/json_cursor.h"

namespace belfry::logql {
namespace {

/// Removes `ESC [ 1;32 m`.
std::string without_colors(std::string_view text) {
    std::string out;
    for (size_t at = 0; at < text.size(); ++at) {
        const size_t end = text.substr(at).starts_with("\x1B[") ? text.find_first_not_of("0123456789;:", at + 2) : at;
        if (end != at && end != std::string_view::npos && text[end] == 'm')
            at = end;
        else
            out += text[at];
    }
    return out;
}

/// Nearly every line has these, and a row does not show their names: searching for "level" must not find all lines.
bool has_hidden_name(std::string_view name) {
    return name == model::LEVEL_LABEL || name == "trace_id" || name == "span_id" || name == "trace_flags" ||
           name == "severity_text";
}

class AnyFieldStep final : public Step {
  public:
    explicit AnyFieldStep(const model::Matcher& matcher)
        : matcher_(matcher),
          negative_(matcher.op() == model::Matcher::Op::not_equal || matcher.op() == model::Matcher::Op::not_regex) {}

    [[nodiscard]] bool run(Entry& entry) const override {
        return (in_text(entry.text()) || in_labels(entry)) != negative_;
    }

  private:
    [[nodiscard]] bool found(std::string_view text) const { return matcher_.matches(text) != negative_; }

    [[nodiscard]] bool in_text(std::string_view text) const {
        if (found(text)) return true;
        if (text.starts_with('{') && text.find('\\') != std::string_view::npos)
            return found(without_colors(query::unescape_json(text)));
        return text.find('\x1B') != std::string_view::npos && found(without_colors(text));
    }

    [[nodiscard]] bool in_labels(const Entry& entry) const {
        thread_local std::vector<Entry::Label> labels;
        thread_local std::string pair;
        labels.clear();
        entry.labels(labels);
        return std::any_of(labels.begin(), labels.end(), [&](const Entry::Label& label) {
            if (label.from == Entry::From::parsed || label.name.starts_with("__")) return false;
            if (label.from == Entry::From::stream || has_hidden_name(label.name)) return found(label.value);
            pair.assign(label.name).append("=").append(label.value);
            return found(pair);
        });
    }

    const model::Matcher& matcher_;  // outlives this
    const bool negative_;
};

}  // namespace

StepPtr any_field_step(const model::Matcher& matcher) {
    return std::make_unique<AnyFieldStep>(matcher);
}

}  // namespace belfry::logql
