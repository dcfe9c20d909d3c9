#pragma once

#include "base/json.h"
#include "catalog/changes.h"
#include "http/message.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::resource {
struct Kind;
}

namespace belfry::pixie {

/// A script that can be run by its name: a built-in one, or one that a user has saved.
struct NamedScript {
    std::string name;
    std::string title;
    std::string description;
    bool saved = false;
    std::string text;
    std::string vis = "{}";  // JSON in Pixie's vis.json format
    // the permissions of its author
    bool may_export = true;
    bool may_trace = true;
    std::optional<int64_t> version;  // of a saved script; changes when it is saved
};

/// Of the script and its `vis` together. Saved scripts are held in memory on every node.
inline constexpr size_t SAVED_SCRIPT_BYTES_MAX = size_t{256} << 10;

/// The built-in scripts and the tenant's saved ones, sorted by name. `text` and `vis` may be left out.
[[nodiscard]] std::vector<NamedScript> list_scripts(const catalog::Snapshot& catalog, std::string_view tenant);

[[nodiscard]] resource::Kind script_kind();

// A name may have the prefix `px/`.
[[nodiscard]] Result<NamedScript> find_script(const catalog::Snapshot& catalog,
                                              std::string_view tenant,
                                              std::string_view name);
/// Creates or replaces a saved script. `conflict`: the name is that of a built-in script, or `version` is outdated.
[[nodiscard]] Status save_script(catalog::Changes& changes,
                                 const http::Identity& author,
                                 std::string_view name,
                                 const JsonView& body);
[[nodiscard]] Status remove_script(catalog::Changes& changes,
                                   std::string_view tenant,
                                   std::string_view name,
                                   std::string_view by);

}  // namespace belfry::pixie
