#pragma once

#include "catalog/catalog.h"
#include "http/access.h"
#include "resource/field.h"

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::resource {

/// How a resource's name relates to its catalog document.
enum class Naming : uint8_t {
    named,      // the document has the name and a generated ID; one without a name goes by its ID
    path,       // the document has the name, and the ID "tenant/name"
    id,         // the name is the ID, so it is unique among all tenants, except for dashboards
    singleton,  // one per tenant, named SINGLETON_NAME; the ID is the tenant
};
inline constexpr std::string_view SINGLETON_NAME = "default";

/// A resource that is being saved or deleted. It may be a dry run, so hooks change nothing else.
struct Draft {
    const catalog::Snapshot& catalog;  // includes the earlier changes of this request; referenced kinds come first
    const http::Identity& author;      // in the resource's tenant
    int64_t now_ms = 0;
    const catalog::Document* before = nullptr;  // null for a new resource
    JsonView spec = {};                         // `name` and the fields, with defaults, secrets and references resolved
    bool is_declared = true;  // false for the body of a kind's own route, which `Kind::fields` has not validated

    /// Ready to store, with the fields as its JSON.
    catalog::Document document = {};
    /// Written in the same transaction, such as generated documents or their removal. Unchanged documents are skipped.
    std::vector<catalog::Definition> related = {};
    bool has_hidden_change = false;  // it must be written even if `Kind::show` returns the same fields as before
    bool keeps_document = false;     // a deletion stores `document` instead
    bool is_denied = false;          // the hook's error is a missing permission
    std::vector<std::string> warnings = {};
};

/// A created, updated or deleted resource.
struct Edit {
    std::optional<catalog::Document> before;
    std::optional<catalog::Document> after;
};

/// The one description of a kind of resource. All hooks are optional, and all views are of literals.
struct Kind {
    std::string_view name;  // in files and URLs: "uptime_monitor"
    std::string_view help;
    std::string_view stored_as = {};  // the kind of catalog document, if it differs
    http::Policy read = http::Access::read;
    http::Policy write = http::Access::change;  // the name of an action: "monitors.write"
    std::string fixed_tenant = {};              // for a kind of the whole installation: the tenant of all its documents
    Naming naming = Naming::named;
    bool is_state = false;        // runtime state: omitted from full exports and audit records
    bool avoids_batches = false;  // its own routes write one record per change, which older cluster nodes can read
    size_t per_tenant_max = SIZE_MAX;
    std::vector<Field> fields = {};
    std::vector<std::string_view> depends_on = {};  // kinds that `build` looks up, besides those of references

    /// Validates what `fields` cannot express, and may replace `draft.document`. An error that begins with the name of a
    /// field is attributed to it.
    std::function<Status(Draft& draft)> build = {};
    /// May reject a deletion, or add to `draft.related`.
    std::function<Status(Draft& draft)> remove = {};
    /// Called just before and after the write, never in a dry run.
    std::function<Status(const Edit& edit)> before_commit = {};
    std::function<Status(std::span<const Edit> edits, std::string_view by)> after_commit = {};

    // Plain functions, because audit records also use them while the kind's component does not exist.
    /// The fields, if they are not simply those of the stored JSON.
    JsonView (*show)(const catalog::Document& document) = nullptr;
    /// Replaces the default handling of secret fields, so `build` must restore them. `is_writer`: the reader may change it.
    JsonView (*mask)(const JsonView& fields, bool is_writer) = nullptr;
    /// False omits it from lists and exports unless a file owns it: it is generated or has expired.
    bool (*is_listed)(const catalog::Document& document, int64_t now_ms) = nullptr;

    [[nodiscard]] std::string_view document_kind() const { return stored_as.empty() ? name : stored_as; }
};

}  // namespace belfry::resource
