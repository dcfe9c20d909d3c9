#pragma once

#include "catalog/changes.h"
#include "resource/kind.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::resource {

// For the routes that a kind has besides the generic ones. They address resources by ID, and have authorized the caller. Only
// the kind's hooks validate their bodies, because they accept more than `Kind::fields` does. A route with a body format of its own
// translates it into `spec`, or replaces `Kind::build`.

struct SaveRequest {
    http::Identity author;
    JsonView spec = json_view("{}");
    std::string id = {};  // of the resource to replace. Without one, Naming::named creates, and other kinds upsert.
    std::optional<int64_t> revision = {};
    std::vector<std::string>* warnings = nullptr;
};

[[nodiscard]] Result<catalog::Document> save(catalog::Changes& changes, const Kind& kind, const SaveRequest& request);
/// Saves the request's JSON body, as the resource of its path parameter `id` if it has one.
[[nodiscard]] Result<catalog::Document> save_body(catalog::Changes& changes,
                                                  const Kind& kind,
                                                  const http::Request& request);
[[nodiscard]] Status remove(catalog::Changes& changes,
                            const Kind& kind,
                            const http::Identity& author,
                            std::string_view id);
/// Deletes the resource of the path parameter `id`, and returns 204.
[[nodiscard]] Result<http::Response> remove_response(catalog::Changes& changes,
                                                     const Kind& kind,
                                                     const http::Request& request);

}  // namespace belfry::resource
