#include "codec/relabel_config.h"

#include "base/yaml_fields.h"

namespace belfry::codec {
namespace {

Result<model::Relabel> read_step(const YamlNode& entry) {
    YamlFields fields(entry, "relabel config");
    model::RelabelRule rule;
    std::string action = "replace";
    fields.list("source_labels", rule.source_labels);
    fields.text_or_empty("separator", rule.separator);
    fields.text_or_empty("regex", rule.regex);
    fields.text_or_empty("target_label", rule.target_label);
    fields.text_or_empty("replacement", rule.replacement);
    fields.count("modulus", rule.modulus);
    fields.text("action", action);
    TRY(fields.finish());
    rule.action = TRY(model::relabel_action(action).context("line {}", entry.line()));
    return model::Relabel::make(std::move(rule)).context("line {}", entry.line());
}

}  // namespace

Result<model::RelabelSteps> read_relabel_steps(const YamlNode& list) {
    if (!list.is_sequence()) return make_error(Code::invalid, "line {}: relabel configs must be a list", list.line());
    model::RelabelSteps steps;
    for (size_t i = 0; i < list.size(); i++)
        steps.push_back(TRY(read_step(list.at(i))));
    return steps;
}

}  // namespace belfry::codec
