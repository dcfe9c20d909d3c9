#pragma once

#include "catalog/changes.h"
#include "resource/kind.h"

#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::resource {

/// One resource of an apply: `kind`, `name`, the kind's fields, and optionally `tenant`, `revision` and `renamed_from`.
struct Input {
    JsonView resource;
    std::string file = {};
    bool deletes = false;
};

struct ApplyRequest {
    std::vector<Input> resources;
    std::string set = {};  // owns the resources; empty for a manual edit. Sets belong to the caller's tenant.
    bool dry_run = false;
    bool prune = false;                              // deletes what the set owns and `resources` lacks
    bool force = false;                              // overwrites manual edits, and takes resources from other sets
    bool confirm_prune = false;                      // without it, pruning that would delete anything is an error
    std::vector<std::string> incomplete_files = {};  // pruning a resource that came from one of them is an error
};

/// Values are JSON with secrets masked, and empty if absent.
struct FieldChange {
    std::string field;
    std::string before;
    std::string after;
};

/// What happened to one resource. It contains no secrets.
struct Difference {
    std::string kind;
    std::string tenant;
    std::string name;
    std::string_view operation;  // created, updated, deleted, unchanged, or kept (edited manually since the last apply)
    std::vector<FieldChange> fields = {};
};

struct Problem {
    std::optional<size_t> index;  // in `ApplyRequest::resources`
    std::string field;            // a path such as "matchers[0].op"; may be empty
    std::string message;
    Code code = Code::invalid;
    bool is_denied = false;
};

struct ApplyResult {
    std::vector<Problem> errors;  // if there are any, nothing was written
    std::vector<Problem> warnings;
    std::vector<Difference> changes;  // one per input, in order, then the pruned resources; empty after errors
    bool has_written = false;
};

/// The file that a resource was last applied from.
struct Ownership {
    std::string set;
    std::string file;
    bool is_edited = false;  // manually, since then
};

struct Exported {
    std::string kind;
    std::string name;
    std::string id;
    std::string json;  // in the order of the kind's fields, without defaults and with secrets masked
    int64_t revision = 0;
    std::string updated_by;
    std::optional<Ownership> owner;
};

using Kinds = std::vector<std::shared_ptr<const Kind>>;

/// The registry of kinds, and all operations on their resources. Any thread. Hooks use leader-only components, so only a
/// leader-only component that is opened after them may call `apply`.
class Service {
  public:
    /// `changes` outlives this, and is not used afterward.
    Service(catalog::Changes& changes, http::AccessPolicy policy);

    /// Replaces a kind of the same name, as a leader-only component registers again for each leadership.
    void add(Kind kind);
    /// Referenced kinds first, otherwise by name.
    [[nodiscard]] Kinds kinds() const;
    /// Also accepts plurals, hyphens and any letter case. The error lists the kinds.
    [[nodiscard]] Result<std::shared_ptr<const Kind>> kind(std::string_view name) const;
    [[nodiscard]] bool may_read(const Kind& kind, const http::Identity& caller) const;
    [[nodiscard]] bool may_write(const Kind& kind, const http::Identity& caller) const;

    /// Authorizes and validates everything, then writes all changes in one WAL record, or none.
    [[nodiscard]] ApplyResult apply(const ApplyRequest& request, const http::Identity& caller) const;

    // These use the caller's tenant. Check `may_read` or `may_write` first.
    /// Sorted by name.
    [[nodiscard]] Result<std::vector<Exported>> list(const Kind& kind, const http::Identity& caller) const;
    [[nodiscard]] Result<Exported> get(const Kind& kind, std::string_view name, const http::Identity& caller) const;
    /// Ends a file's ownership and keeps the resource.
    [[nodiscard]] Status release(const Kind& kind, std::string_view name, const http::Identity& caller) const;

    /// For `Changes::set_auditor`. Nothing unless `change` is about a registered kind that is not state.
    [[nodiscard]] std::optional<Difference> describe(const catalog::Snapshot& before,
                                                     const catalog::Definition& change) const;

  private:
    catalog::Changes& changes_;
    const http::AccessPolicy policy_;
    mutable std::mutex mutex_;  // guards kinds_
    Kinds kinds_;
};

}  // namespace belfry::resource
