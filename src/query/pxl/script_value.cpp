#include "query/pxl/script_value.h"

#include "base/ascii.h"
#include "base/text.h"
#include "query/pxl/script_limits.h"

#include <algorithm>

namespace belfry::pxl {
namespace {

constexpr size_t STEPS_PER_CHECK = 1024;
constexpr uint64_t BYTES_PER_STEP = 256;  // a plan column: a field and an expression
constexpr size_t LISTED_NAMES_MAX = 30;

std::optional<std::string_view> closest_name(std::string_view name, std::span<const std::string_view> known) {
    const std::string lowered = lower(name);
    std::optional<std::string_view> best;
    size_t best_distance = std::min<size_t>((name.size() + 1) / 3, 3) + 1;
    for (const std::string_view candidate : known) {
        const bool lacks_suffix = candidate.starts_with(name) && candidate.substr(name.size()) == ".beta";
        if (lacks_suffix) return candidate;
        if (std::max(candidate.size(), name.size()) - std::min(candidate.size(), name.size()) >= best_distance)
            continue;
        const size_t distance = edit_distance(lowered, lower(candidate));
        if (distance >= best_distance) continue;
        best = candidate;
        best_distance = distance;
    }
    return best;
}

}  // namespace

Status Compilation::charge(size_t step_count) {
    const size_t before = std::exchange(steps, steps + step_count);
    if (steps > COMPILE_STEPS_MAX)
        return make_error(Code::invalid, "the script is too complex: compiling it exceeds the limit of {} steps",
                          COMPILE_STEPS_MAX);
    if (before / STEPS_PER_CHECK == steps / STEPS_PER_CHECK) return {};
    const uint64_t bytes = steps * BYTES_PER_STEP - charged_bytes;
    TRY(context.charge_memory(bytes));
    charged_bytes += bytes;
    return context.check();
}

std::string describe(const ScriptValue& value) {
    if (const auto* term = std::get_if<Term>(&value)) {
        const table::Type type = term->expression->type;
        return fmt::format("{} {} {}", type == table::Type::int64 ? "an" : "a", name_of(type),
                           constant_of(value) != nullptr ? "constant" : "column");
    }
    if (const auto* list = std::get_if<const ScriptList*>(&value)) return (*list)->is_dict ? "a dictionary" : "a list";
    if (is_none(value)) return "None";
    if (std::holds_alternative<DataFrame>(value)) return "a DataFrame";
    if (std::holds_alternative<GroupedFrame>(value)) return "a groupby without agg";
    if (std::holds_alternative<FrameContext>(value)) return "ctx without a key";
    if (std::holds_alternative<OtelObject>(value)) return "a px.otel object";
    if (std::holds_alternative<const ScriptType*>(value)) return "a type";
    return std::holds_alternative<ScriptScope*>(value) ? "a module" : "a function";
}

Error wrong_value(std::string_view what, std::string_view expected, const ScriptValue& found) {
    return make_error(Code::invalid, "{} must be {}, not {}", what, expected, describe(found));
}

Error unknown_name(std::string_view kind, std::string_view name, std::span<const std::string_view> known) {
    std::string message = fmt::format("unknown {} '{:.200}'", kind, name);
    if (const auto closest = closest_name(name, known)) {
        message += fmt::format("; did you mean '{}'?", *closest);
    } else if (known.size() <= LISTED_NAMES_MAX) {
        for (size_t i = 0; i < known.size(); ++i)
            message += fmt::format("{}{}", i == 0 ? "; available: " : ", ", known[i]);
    }
    return {Code::invalid, std::move(message)};
}

Result<Term> as_term(const ScriptValue& value, std::string_view what) {
    if (const auto* term = std::get_if<Term>(&value)) return *term;
    return wrong_value(what, "a column or a constant", value);
}

Result<DataFrame> as_frame(const ScriptValue& value, std::string_view what) {
    if (const auto* frame = std::get_if<DataFrame>(&value)) return *frame;
    return wrong_value(what, "a DataFrame", value);
}

Result<std::string_view> as_string(const ScriptValue& value, std::string_view what) {
    const table::Column* constant = constant_of(value);
    if (constant == nullptr || constant->type != table::Type::string) return wrong_value(what, "a string", value);
    return constant->string_at(0);
}

Result<int64_t> as_integer(const ScriptValue& value, std::string_view what) {
    const table::Column* constant = constant_of(value);
    if (constant == nullptr || !table::is_integer(constant->type)) return wrong_value(what, "an integer", value);
    return constant->integers[0];
}

std::span<const ScriptValue> items_of(const ScriptValue& value) {
    if (const ScriptList* list = list_of(value)) return list->items;
    return {&value, 1};
}

bool is_none(const ScriptValue& value) {
    return std::holds_alternative<std::monostate>(value);
}

const ScriptList* list_of(const ScriptValue& value) {
    const auto* list = std::get_if<const ScriptList*>(&value);
    return list != nullptr && !(*list)->is_dict ? *list : nullptr;
}

const table::Column* constant_of(const ScriptValue& value) {
    const auto* term = std::get_if<Term>(&value);
    return term != nullptr && term->expression->kind == Expression::Kind::constant ? term->expression->value.get()
                                                                                   : nullptr;
}

}  // namespace belfry::pxl
