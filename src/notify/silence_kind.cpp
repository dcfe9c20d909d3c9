#include "notify/silence_kind.h"

#include "notify/silence_check.h"

namespace belfry::notify {
namespace {

Status build_silence(const std::optional<std::string>& creator, resource::Draft& draft) {
    const auto ends_ms = draft.spec.get("ends_ms").as_int();
    if (!ends_ms) return make_error(Code::invalid, "ends_ms must be a Unix timestamp in milliseconds");
    catalog::Silence silence{.starts_ms = draft.now_ms,
                             .created_by = draft.author.user.empty() ? "api" : draft.author.user};
    if (draft.before != nullptr) silence = TRY(catalog::read_silence(*draft.before));
    if (creator) silence.created_by = *creator;
    // A file outlives its silence, and must not fail the whole apply then.
    const bool has_expired = draft.is_declared && *ends_ms > 0 && *ends_ms <= draft.now_ms;
    if (has_expired) {
        draft.warnings.emplace_back("this silence has expired");
        silence.starts_ms = std::min(silence.starts_ms, *ends_ms - 1);
    }
    silence.starts_ms = draft.spec.int_or("starts_ms", silence.starts_ms);
    silence.ends_ms = *ends_ms;
    silence.comment = draft.spec.string_or("comment", "");
    silence.matchers = TRY(read_silence_matchers(draft.spec.get("matchers")));
    silence.older_names = false;
    TRY(check_silence(silence, has_expired ? 0 : draft.now_ms));
    draft.document.json = catalog::to_document(silence).json;
    if (!draft.is_declared) draft.document.name = draft.before != nullptr ? draft.before->name : "";
    return {};
}

Status expire_silence(resource::Draft& draft) {
    catalog::Silence silence = TRY(catalog::read_silence(*draft.before));
    expire(silence, draft.now_ms);
    draft.document.json = catalog::to_document(silence).json;
    draft.keeps_document = true;
    return {};
}

}  // namespace

Result<model::Matchers> read_silence_matchers(const JsonView& json) {
    model::Matchers out;
    for (size_t i = 0; i < json.size(); ++i) {
        const JsonView m = json.at(i);
        const auto name = m.get("name").as_string(), value = m.get("value").as_string();
        const auto op = std::find(MATCHER_OPERATORS.begin(), MATCHER_OPERATORS.end(), m.string_or("op", "="));
        if (!name || !value || op == MATCHER_OPERATORS.end())
            return make_error(Code::invalid, "a matcher needs name, op (= != =~ !~) and value");
        out.push_back(
            TRY(model::Matcher::make(static_cast<model::Matcher::Op>(op - MATCHER_OPERATORS.begin()), *name, *value)));
    }
    return out;
}

resource::Kind silence_kind(const std::optional<std::string>& creator) {
    using resource::Type;
    resource::Kind kind{.name = catalog::SILENCE,
                        .help = "Suppresses the notifications of matching alarms. Deleting it expires it.",
                        .write = "silences.write",
                        .build = [creator](resource::Draft& draft) { return build_silence(creator, draft); },
                        .remove = expire_silence};
    const std::vector<resource::Field> matcher = {
        {.name = "name", .help = "A label.", .required = true},
        {.name = "op",
         .help = "The operator.",
         .fallback = R"("=")",
         .choices = std::vector<std::string_view>(MATCHER_OPERATORS.begin(), MATCHER_OPERATORS.end())},
        {.name = "value", .help = "A value or regular expression.", .required = true},
    };
    kind.fields = {
        {.name = "matchers", .type = Type::list, .help = "All must match.", .required = true, .fields = matcher},
        {"starts_ms", Type::timestamp, "The start; by default, the time of creation."},
        {.name = "ends_ms", .type = Type::timestamp, .help = "The end.", .required = true},
        {.name = "comment", .help = "The reason.", .required = true},
    };
    kind.is_listed = [](const catalog::Document& document, int64_t now_ms) {
        return resource::json_view(document.json).int_or("ends_ms", 0) > now_ms;
    };
    return kind;
}

}  // namespace belfry::notify
