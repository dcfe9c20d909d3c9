#pragma once

#include "base/clock.h"
#include "base/result.h"
#include "catalog/catalog.h"

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::catalog {

/// Where definitions are written: topic `definitions`. Any thread.
class ChangeLog {
  public:
    virtual ~ChangeLog() = default;
    /// Returns once the record is durable, with its offset.
    [[nodiscard]] virtual Result<uint64_t> submit(std::string record) = 0;
    /// Fails while a reader of the log could not decode a batch.
    [[nodiscard]] virtual Status check_batch_support() const { return {}; }
};

/// A key that was made just now: the only moment its text exists.
struct NewKey {
    std::string id;
    std::string text;
};

struct KeyRequest {
    std::string name;
    std::string tenant;
    Scope scope = Scope::ingest;
    std::optional<int64_t> expires_ms;
    std::string by;
};

/// What became of a change of a dashboard.
struct DashboardChange {
    bool conflict = false;  // somebody changed it meanwhile: nothing was done, and `head` is theirs
    DashboardHead head;
};

struct DashboardRequest {
    std::string id;  // "" for a new one with an id of its own
    std::string tenant;
    int64_t version = 0;  // that it was made from; 0 for a new one
    std::string_view body;
    std::string by;
};

/// Changes of definitions: checked, written to the log, and done when they have come back through it into the catalog,
/// so that who gets an answer also sees the change. Any thread.
class Changes {
  public:
    Changes(ChangeLog& log, Catalog& catalog, Clock& clock) : log_(log), catalog_(catalog), clock_(clock) {}

    /// Returns `Change::audit` for a change that is about to be written, on the caller's thread.
    using Auditor = std::function<std::string(const Change&)>;
    /// Before the first change.
    void set_auditor(Auditor auditor) { auditor_ = std::move(auditor); }

    /// Writes and waits. `timeout`: durable, but not applied yet.
    [[nodiscard]] Status make(Definition definition, std::string_view by);
    /// Writes all in one record, and waits. False, with nothing changed, if one of these documents, names or dashboards is no
    /// longer as in `base`. A dashboard may occur only once.
    [[nodiscard]] Result<bool> make_all(std::vector<Definition> definitions, const Snapshot& base, std::string_view by);

    /// Fails if `after` still refers to the name that a renamed or deleted document had.
    using ReferenceCheck = std::function<Status(const Document& former, const Snapshot& after)>;
    /// Before the first change. It lets a kind's own routes respect references from kinds that they do not know.
    void set_reference_check(ReferenceCheck check) { reference_check_ = std::move(check); }
    [[nodiscard]] Status check_references(const Document& former, const Snapshot& after) const {
        return reference_check_ ? reference_check_(former, after) : Status();
    }

    /// Serializes writers that validate several documents against each other. Hold it from the snapshot to `make_all`.
    [[nodiscard]] std::unique_lock<std::mutex> lock_for_transaction() { return std::unique_lock(transaction_mutex_); }
    [[nodiscard]] const Catalog& catalog() const { return catalog_; }
    [[nodiscard]] const Clock& clock() const { return clock_; }

    [[nodiscard]] Result<NewKey> create_key(const KeyRequest& request);
    [[nodiscard]] Status revoke_key(std::string_view id, std::string_view by);
    /// Makes sure that the user exists.
    [[nodiscard]] Status ensure_user(const std::string& name);
    /// Makes a dashboard or its next version. `not_found`: no such dashboard in this tenant.
    [[nodiscard]] Result<DashboardChange> save_dashboard(const DashboardRequest& request);
    /// `version` 0: whichever it is.
    [[nodiscard]] Result<DashboardChange> remove_dashboard(const std::string& id,
                                                           std::string_view tenant,
                                                           int64_t version,
                                                           std::string_view by);
    /// Makes or replaces a document: `created_ms`, `updated_ms`, `updated_by` are set here (the first kept from before).
    /// `conflict`: its name is another's. Two changes of one document, or of one name, go one after the other.
    /// A document without a name keeps the stored one.
    /// Also `conflict` if it exists and has another `updated_ms` than the expected one.
    [[nodiscard]] Result<Document> save_document(Document document,
                                                 std::string_view by,
                                                 std::optional<int64_t> expected_updated_ms = {});
    /// `not_found`: no such document in this tenant.
    [[nodiscard]] Status remove_document(std::string_view kind,
                                         std::string_view id,
                                         std::string_view tenant,
                                         std::string_view by);
    // The checks of `save_dashboard` and `save_document`, for callers of `make_all`.
    [[nodiscard]] Result<Dashboard> next_dashboard(const Snapshot& before, const DashboardRequest& request) const;
    /// The document's name is free, and its kind is below the limit.
    [[nodiscard]] Status check_room(const Snapshot& before, const Document& document) const;
    [[nodiscard]] static Status check_revision(const Document& stored, std::optional<int64_t> expected_updated_ms);
    /// A tenant's name: 1-64 of letters, digits and _ - . (what goes into headers and labels unquoted).
    [[nodiscard]] static bool is_tenant_name(std::string_view name);

  private:
    class Turn;
    /// False if the applier skipped them because of a concurrent change to a dashboard.
    [[nodiscard]] Result<bool> write(std::vector<Definition> definitions, std::string_view by);

    ChangeLog& log_;    // outlives this
    Catalog& catalog_;  // outlives this
    Clock& clock_;      // outlives this
    Auditor auditor_;   // may be empty
    ReferenceCheck reference_check_;
    std::mutex transaction_mutex_;
    std::mutex mutex_;  // guards busy_; not held while a change goes through the log
    std::condition_variable turn_ended_;
    std::set<std::string> busy_;  // ids and names from the check of a document to its appearance
};

}  // namespace belfry::catalog
