#include "ingest/elasticsearch/settings.h"

#include <algorithm>
#include <string>

namespace belfry::ingest::elasticsearch {
namespace {

constexpr size_t SHOWN_NAME_BYTES = 100;

Status unsupported_deletion(std::string_view setting) {
    return make_error(Code::invalid, "{} is not supported; Belfry deletes logs according to server.retention", setting);
}

/// Settings may be nested objects or have dots in their names, with or without the prefix "index.".
Status check_index_setting(const std::string& path, const JsonView& value) {
    if (value.is_object()) {
        for (const std::string& key : value.keys())
            TRY(check_index_setting(
                path.empty() || path == "index" ? key : path + "." + key.substr(0, SHOWN_NAME_BYTES), value.get(key)));
        return {};
    }
    const std::string_view name = std::string_view(path).substr(path.starts_with("index.") ? 6 : 0);
    if (name == "default_pipeline" || name == "final_pipeline")
        return check_pipeline(value.as_string().value_or("")).context("index.{}", name);
    // These policies are built into Elasticsearch. Others are checked when they are created.
    const std::string policy = name == "lifecycle.name" ? value.as_string().value_or("") : "";
    if (policy.ends_with("-days-default") || policy.ends_with("-days@lifecycle"))
        return unsupported_deletion("a lifecycle policy with a delete phase");
    return {};
}

Status check_source_filter(const JsonView& mappings) {
    const JsonView source = mappings.get("_source");
    const auto has_fields = [&](const char* list) {
        return source.get(list).is_string() || source.get(list).size() > 0;
    };
    if (!source.bool_or("enabled", true) || source.string_or("enabled", "") == "false" || has_fields("excludes") ||
        has_fields("includes"))
        return make_error(Code::invalid,
                          "filtering _source is not supported; remove fields in the shipper, or with the query "
                          "parameter ignore_fields");
    return {};
}

Status check_index(const JsonView& index) {
    TRY(check_index_setting("", index.get("settings")));
    const JsonView mappings = index.get("mappings");
    TRY(check_source_filter(mappings));
    TRY(check_source_filter(mappings.get("_doc")));
    for (const JsonView& lifecycle : {index, index.get("lifecycle")})
        if (!lifecycle.get("data_retention").is_null()) return unsupported_deletion("data_retention");
    return {};
}

}  // namespace

bool is_module_pipeline(std::string_view name) {
    const size_t dash = name.find('-');
    if (dash == std::string_view::npos || !name.substr(0, dash).ends_with("beat")) return false;
    const std::string_view version = name.substr(dash + 1, name.find('-', dash + 1) - dash - 1);
    return std::ranges::count(version, '.') == 2 && version.find_first_not_of("0123456789.") == std::string_view::npos;
}

Status check_pipeline(std::string_view name) {
    if (name.empty() || name == "_none" || is_module_pipeline(name)) return {};
    return make_error(Code::invalid,
                      "pipeline {:?} does not exist, because ingest pipelines are not supported; process the documents "
                      "in the shipper, or remove fields with the query parameter ignore_fields",
                      name.substr(0, SHOWN_NAME_BYTES));
}

Status check_definition(const JsonView& definition) {
    TRY(check_index(definition));
    TRY(check_index(definition.get("template")));
    if (definition.get("policy").get("phases").get("delete").is_object())
        return unsupported_deletion("a lifecycle policy with a delete phase");
    return {};
}

}  // namespace belfry::ingest::elasticsearch
