#include "api/pixie/script_secrets.h"

#include "http/permission.h"
#include "resource/secrets.h"

namespace belfry::pixie {

JsonView mask_script(const JsonView& fields, bool /*is_writer*/) {
    if (fields.string_or("script", "").find("Endpoint") == std::string::npos) return fields;
    return resource::with_fields(fields, {{"script", resource::json_string(resource::SECRET_MASK)}});
}

Status restore_script(resource::Draft& draft) {
    if (!draft.is_declared || draft.spec.string_or("script", "") != resource::SECRET_MASK) return {};
    if (draft.before == nullptr) return resource::missing_secret("script");
    draft.is_denied = !http::holds_permission(draft.author, http::Permission::exporting);
    if (draft.is_denied) return make_error(Code::invalid, "script: keeping a hidden script requires pxl.export");
    draft.spec =
        resource::with_fields(draft.spec, {{"script", resource::json_view(draft.before->json).get("script").dump()}});
    return {};
}

}  // namespace belfry::pixie
