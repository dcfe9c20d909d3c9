#include "query/pxl/environment_filter.h"

#include "model/entity.h"
#include "query/pxl/data_frame.h"
#include "query/pxl/frame_context.h"
#include "query/pxl/term.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

namespace belfry::pxl {
namespace {

/// The expressions that can name the environment of a row.
Result<std::vector<Term>> environment_terms(Compilation& compilation, const DataFrame& frame) {
    const auto has_column = [&frame](std::string_view name, table::Type type) {
        const std::optional<size_t> index = find_field(frame.node->relation, name);
        return index && frame.node->relation[*index].type == type;
    };
    std::vector<Term> terms;
    if (has_column("upid", table::Type::uint128) || has_column("pod_id", table::Type::string)) {
        terms.push_back(TRY(context_term(compilation, frame, "environment")));
        return terms;
    }
    static constexpr std::string_view JSON_COLUMNS[] = {"labels", "metadata", "resource"};
    for (const std::string_view column : JSON_COLUMNS) {
        if (!has_column(column, table::Type::string)) continue;
        const Term object = TRY(frame_column(compilation, frame, column));
        for (const std::string_view alias : model::aliases_of(model::EntityField::environment)) {
            std::string key(alias);
            if (column == "resource") std::replace(key.begin(), key.end(), '_', '.');
            const Term key_term = TRY(string_term(compilation, key));
            terms.push_back(TRY(call_term(compilation, "pluck", {object, key_term})));
        }
    }
    return terms;
}

}  // namespace

Result<DataFrame> filter_by_environment(Compilation& compilation, DataFrame frame) {
    const Term selected = TRY(string_term(compilation, compilation.deployment_environment));
    const Term empty = TRY(string_term(compilation, ""));
    const std::vector<Term> terms = TRY(environment_terms(compilation, frame));
    for (const Term& term : terms) {
        const Term is_selected = TRY(call_term(compilation, "equal", {term, selected}));
        const Term is_missing = TRY(call_term(compilation, "equal", {term, empty}));
        const Term is_kept = TRY(call_term(compilation, "logicalOr", {is_selected, is_missing}));
        const ScriptValue filtered = TRY(frame_subscript(compilation, frame, ScriptValue(is_kept)));
        frame = std::get<DataFrame>(filtered);
    }
    return frame;
}

}  // namespace belfry::pxl
