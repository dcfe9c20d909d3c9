#pragma once

#include "catalog/log_deletion.h"
#include "events/parts.h"

#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <vector>

namespace belfry::events {

enum class ErrorStatus : uint8_t { unresolved, resolved, ignored };
[[nodiscard]] std::string_view to_string(ErrorStatus status);
/// Ignores letter case.
[[nodiscard]] Result<ErrorStatus> parse_error_status(std::string_view text);

/// The exceptions of one service with one fingerprint. Its counts are in the event log.
struct ErrorGroup {
    static constexpr const char* KIND = "error_group";

    std::string id;
    std::string tenant;
    model::EntityRef service;
    Exception example;
    int64_t example_ms = 0;             // when it was chosen
    std::vector<std::string> versions;  // the first one, then the latest
    int64_t first_seen_ms = 0;
    int64_t last_seen_ms = 0;  // saved once an hour
    ErrorStatus status = ErrorStatus::unresolved;
    int64_t status_ms = 0;
    std::string status_by;
    int64_t returned_ms = 0;
    int64_t alert_ms = 0;  // when it was found to be new or returned; 0 once a user has set its status
};
/// Into an open object, without the stack trace.
void write_group_fields(JsonWriter& json, const ErrorGroup& group);

/// All error groups, which are documents of the catalog. Any thread.
class ErrorGroups {
  public:
    static constexpr int64_t ALERT_MS = 900'000;

    explicit ErrorGroups(const EventParts& parts);

    /// Returns the group's ID, or "" if it would exceed a limit. A group that is first seen before `new_from_ms` is no news.
    [[nodiscard]] std::string add(const Report& occurrence, int64_t new_from_ms, std::vector<Event>& out);
    /// Saves some of the changed groups.
    [[nodiscard]] Status save();
    [[nodiscard]] bool has_unsaved() const;
    /// Removes the groups that no longer occur, sooner at a limit.
    void expire();
    /// Clears the message and stack trace of the groups that `is_cleared` selects. The next occurrence supplies new ones.
    void clear_examples(const std::function<bool(const ErrorGroup&)>& is_cleared);
    /// Clears the examples that new log deletions may have covered.
    void apply_deletions();
    [[nodiscard]] bool has_new_deletions() const;
    /// The tenant and ID of each group whose cleared message is also in the titles of its events.
    [[nodiscard]] std::set<std::pair<std::string, std::string>> take_cleared_titles();
    void remove_if(const std::function<bool(const ErrorGroup&)>& is_removed);

    [[nodiscard]] Result<ErrorGroup> find(std::string_view tenant, const std::string& id) const;
    [[nodiscard]] Status set_status(std::string_view tenant,
                                    const std::string& id,
                                    ErrorStatus status,
                                    const std::string& by);
    [[nodiscard]] Status remove(std::string_view tenant, const std::string& id);
    /// Those that were new or returned in the last `ALERT_MS`, with only the fields that identify them.
    [[nodiscard]] std::vector<ErrorGroup> alerting() const;

    struct Usage {
        uint64_t of_tenant = 0;  // the highest numbers of groups
        uint64_t of_service = 0;
    };
    [[nodiscard]] Usage usage() const;

  private:
    struct TenantUsage {
        uint64_t groups = 0;
        std::map<model::EntityRef, uint64_t> by_service;
    };
    struct Deletion {
        std::string tenant;
        int64_t time_ms = 0;
        catalog::LogDeletionRecord record;
    };
    // Under mutex_.
    /// Whether an example that is chosen at `example_ms` can have the text of a deleted line.
    [[nodiscard]] bool may_quote_deleted_line(const ErrorGroup& group, int64_t example_ms) const;
    [[nodiscard]] bool is_full(const std::string& tenant, const model::EntityRef& service) const;
    ErrorGroup& insert(ErrorGroup group);

    const EventParts& parts_;   // outlives this
    std::mutex save_mutex_;     // held while a document is written, so that an older state cannot replace a newer one
    mutable std::mutex mutex_;  // guards what follows
    std::map<std::string, ErrorGroup> groups_;
    std::map<std::string, TenantUsage> usage_;
    std::set<std::string> unsaved_;
    std::shared_ptr<const void> deletion_documents_;  // that `deletions_` was read from
    std::vector<Deletion> deletions_;
    std::set<std::pair<std::string, std::string>> cleared_titles_;
};

/// The unqualified type, or the message if the type is generic, such as Go's wrapError.
[[nodiscard]] std::string exception_title(const Exception& exception);

}  // namespace belfry::events
