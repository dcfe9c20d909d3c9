#include "events/error_groups.h"

#include "base/ascii.h"
#include "base/utf8.h"
#include "events/stack_trace.h"
#include "model/span_meaning.h"

#include <algorithm>

namespace belfry::events {
namespace {

constexpr std::string_view ERROR_STATUS_NAMES[] = {"unresolved", "resolved", "ignored"};
constexpr int64_t GROUP_HOUR_MS = 3'600'000;
constexpr int64_t GROUP_RETENTION_MS = GROUP_HOUR_MS * 24 * 90;
constexpr int64_t GROUP_RETENTION_AT_LIMIT_MS = GROUP_HOUR_MS * 24;
constexpr size_t GROUP_VERSIONS_MAX = 20;
constexpr int64_t IN_FLIGHT_MS = 60'000;  // from a line to its group, through a shard's owner and the counter's hold

bool has_example_text(const Exception& example) {
    return !example.message.empty() || !example.stacktrace.empty();
}

catalog::Document document_of_group(const ErrorGroup& group) {
    JsonWriter json;
    write_group_fields(json.begin_object(), group);
    json.field("stacktrace", group.example.stacktrace).field("alert_ms", group.alert_ms);
    json.field("example_ms", group.example_ms);
    return {.kind = ErrorGroup::KIND, .id = group.id, .tenant = group.tenant, .json = json.end_object().take()};
}

Result<ErrorGroup> group_of_document(const catalog::Document& document) {
    const JsonView json = TRY(JsonView::parse(document.json));
    const ErrorStatus status = TRY(parse_error_status(json.string_or("status", "")));
    ErrorGroup out{.id = document.id,
                   .tenant = document.tenant,
                   .service = read_entity_ref(json.get("entity")),
                   .example = {json.string_or("type", ""), json.string_or("message", ""),
                               json.string_or("stacktrace", ""), json.string_or("location", "")},
                   .example_ms = json.int_or("example_ms", 0),
                   .first_seen_ms = json.int_or("first_seen_ms", 0),
                   .last_seen_ms = json.int_or("last_seen_ms", 0),
                   .status = status,
                   .status_ms = json.int_or("status_ms", 0),
                   .status_by = json.string_or("status_by", ""),
                   .returned_ms = json.int_or("returned_ms", 0),
                   .alert_ms = json.int_or("alert_ms", 0)};
    const JsonView versions = json.get("versions");
    for (size_t i = 0; i < versions.size(); ++i)
        out.versions.push_back(versions.at(i).as_string().value_or(""));
    return out;
}

Event group_event(const ErrorGroup& group, EventKind kind, const Report& occurrence) {
    return {.id = stable_id(group.tenant, group.service, fmt::format("{} {}", group.id, group.status_ms)),
            .tenant = group.tenant,
            .time_ms = occurrence.time_ns / 1'000'000,
            .kind = kind,
            .entities = {group.service},
            .title = fmt::format("{} exception: {}", kind == EventKind::exception ? "New" : "Returning",
                                 exception_title(group.example)),
            .description = group.example.location,
            .version = occurrence.origin->version,
            .group = group.id};
}

}  // namespace

std::string exception_title(const Exception& exception) {
    constexpr std::string_view GENERIC_TYPES[] = {"Error",       "Exception", "errorString", "fundamental", "joinError",
                                                  "withMessage", "withStack", "wrapError",   "wrapErrors"};
    constexpr size_t TITLE_BYTES_MAX = 100;
    const std::string_view type = model::unqualified_type(exception.type);
    if (std::ranges::count(GENERIC_TYPES, type) == 0) return std::string(type);
    // The title is also an alarm's label, so it must not vary with the IDs in the example.
    std::string out = normalize_message(exception.message);
    // An HTTP status before its reason phrase is no ID: "429 Too Many Requests".
    if (const std::string& text = exception.message; text.find_first_not_of("0123456789") == 3 &&
                                                     (text[0] == '4' || text[0] == '5') && text[3] == ' ' &&
                                                     text[4] >= 'A' && text[4] <= 'Z')
        out.replace(0, 1, text, 0, 3);
    if (out.size() > TITLE_BYTES_MAX)
        out = out.substr(0, utf8_prefix(std::string_view(out).substr(0, TITLE_BYTES_MAX))) + "…";
    out.resize(out.find_last_not_of('.') + 1);
    return out.empty() ? std::string(type) : out;
}

std::string_view to_string(ErrorStatus status) {
    return ERROR_STATUS_NAMES[static_cast<size_t>(status)];
}

Result<ErrorStatus> parse_error_status(std::string_view text) {
    for (size_t i = 0; i < std::size(ERROR_STATUS_NAMES); ++i)
        if (equals_ignoring_case(text, ERROR_STATUS_NAMES[i])) return static_cast<ErrorStatus>(i);
    return make_error(Code::invalid, "status must be unresolved, resolved or ignored");
}

void write_group_fields(JsonWriter& json, const ErrorGroup& group) {
    write_entity_ref(json.field("id", group.id).key("entity"), group.service);
    json.field("type", group.example.type)
        .field("message", group.example.message)
        .field("location", group.example.location);
    json.field("status", to_string(group.status))
        .field("status_ms", group.status_ms)
        .field("status_by", group.status_by);
    json.field("first_seen_ms", group.first_seen_ms).field("last_seen_ms", group.last_seen_ms);
    json.field("returned_ms", group.returned_ms).key("versions").begin_array();
    for (const std::string& version : group.versions)
        json.string(version);
    json.end_array();
}

ErrorGroups::ErrorGroups(const EventParts& parts) : parts_(parts) {
    for (const auto documents = parts.changes.catalog().snapshot()->documents(ErrorGroup::KIND);
         const auto& entry : *documents)
        if (Result<ErrorGroup> group = group_of_document(*entry.second); group.ok()) insert(*std::move(group));
}

ErrorGroup& ErrorGroups::insert(ErrorGroup group) {
    ++usage_[group.tenant].groups;
    ++usage_[group.tenant].by_service[group.service];
    ErrorGroup& out = groups_[group.id];
    out = std::move(group);
    return out;
}

bool ErrorGroups::is_full(const std::string& tenant, const model::EntityRef& service) const {
    const auto used = usage_.find(tenant);
    if (used == usage_.end()) return false;
    const auto own = used->second.by_service.find(service);
    return used->second.groups >= parts_.config.error_groups_max ||
           (own != used->second.by_service.end() && own->second >= parts_.config.service_error_groups_max);
}

std::string ErrorGroups::add(const Report& occurrence, int64_t new_from_ms, std::vector<Event>& out) {
    const Origin& origin = *occurrence.origin;
    const int64_t time_ms = occurrence.time_ns / 1'000'000;
    std::string id = stable_id(origin.tenant, origin.service(), std::to_string(occurrence.exception->fingerprint));
    const std::lock_guard lock(mutex_);
    const auto found = groups_.find(id);
    const bool is_new = found == groups_.end();
    if (is_new && is_full(origin.tenant, origin.service())) return {};
    ErrorGroup& group =
        is_new ? insert({.id = id, .tenant = origin.tenant, .service = origin.service(), .first_seen_ms = time_ms})
               : found->second;

    const bool returns = group.status == ErrorStatus::resolved && time_ms > group.status_ms;
    const bool has_new_version = !origin.version.empty() && std::find(group.versions.begin(), group.versions.end(),
                                                                      origin.version) == group.versions.end();
    if (has_new_version) group.versions.push_back(origin.version);
    if (group.versions.size() > GROUP_VERSIONS_MAX) group.versions.erase(group.versions.begin() + 1);
    const bool has_changed = is_new || returns || has_new_version || time_ms < group.first_seen_ms ||
                             time_ms / GROUP_HOUR_MS > group.last_seen_ms / GROUP_HOUR_MS;
    group.first_seen_ms = std::min(group.first_seen_ms, time_ms);
    group.last_seen_ms = std::max(group.last_seen_ms, time_ms);
    const int64_t now_ms = parts_.clock.now_ms();
    if (has_changed || (!has_example_text(group.example) && has_example_text(*occurrence.exception))) {
        const Exception& example = *occurrence.exception;
        const bool is_withheld = may_quote_deleted_line(group, now_ms);
        group.example = is_withheld ? Exception{.type = example.type, .location = example.location} : example;
        group.example_ms = now_ms;
        if (has_changed || !is_withheld) unsaved_.insert(id);
    }
    if (returns) {
        group.status = ErrorStatus::unresolved;
        group.returned_ms = time_ms;
    }
    if (returns || (is_new && time_ms >= new_from_ms)) {
        out.push_back(group_event(group, returns ? EventKind::regression : EventKind::exception, occurrence));
        if (time_ms > now_ms - GROUP_HOUR_MS) group.alert_ms = now_ms;
    }
    return id;
}

Status ErrorGroups::save() {
    for (size_t i = 0; i < DOCUMENTS_PER_STEP; ++i) {
        const std::lock_guard saving(save_mutex_);
        std::unique_lock lock(mutex_);
        if (unsaved_.empty()) break;
        const std::string id = unsaved_.extract(unsaved_.begin()).value();
        const auto group = groups_.find(id);
        catalog::Document document =
            group == groups_.end() ? catalog::Document{ErrorGroup::KIND, id} : document_of_group(group->second);
        lock.unlock();
        if (Status saved = parts_.save_state(std::move(document)); !saved.ok()) {
            lock.lock();
            unsaved_.insert(id);
            return saved;
        }
    }
    return {};
}

bool ErrorGroups::has_unsaved() const {
    const std::lock_guard lock(mutex_);
    return !unsaved_.empty();
}

void ErrorGroups::remove_if(const std::function<bool(const ErrorGroup&)>& is_removed) {
    const std::lock_guard lock(mutex_);
    std::vector<std::string> ids;
    for (const auto& [id, group] : groups_)
        if (is_removed(group)) ids.push_back(id);
    for (const std::string& id : ids) {
        const ErrorGroup group = std::move(groups_.extract(id).mapped());
        TenantUsage& used = usage_[group.tenant];
        --used.groups;
        if (--used.by_service[group.service] == 0) used.by_service.erase(group.service);
        unsaved_.insert(id);
    }
}

// Reports share their example, so it can be the text of any line of the service in the group's lifetime.
bool ErrorGroups::may_quote_deleted_line(const ErrorGroup& group, int64_t example_ms) const {
    return std::ranges::any_of(deletions_, [&](const Deletion& deletion) {
        const catalog::LogDeletionRecord& record = deletion.record;
        return example_ms < deletion.time_ms + IN_FLIGHT_MS && deletion.tenant == group.tenant &&
               record.to_ns / 1'000'000 >= group.first_seen_ms &&
               record.from_ns / 1'000'000 <= group.last_seen_ms + GROUP_HOUR_MS &&
               (!record.services || record.services->contains(group.service.name));
    });
}

void ErrorGroups::clear_examples(const std::function<bool(const ErrorGroup&)>& is_cleared) {
    const std::lock_guard lock(mutex_);
    for (auto& [id, group] : groups_) {
        if (!has_example_text(group.example) || !is_cleared(group)) continue;
        const std::string title = exception_title(group.example);
        group.example.message.clear();
        group.example.stacktrace.clear();
        if (title != exception_title(group.example)) cleared_titles_.emplace(group.tenant, id);
        unsaved_.insert(id);
    }
}

bool ErrorGroups::has_new_deletions() const {
    const auto documents = parts_.changes.catalog().snapshot()->documents(catalog::LogDeletionRecord::KIND);
    const std::lock_guard lock(mutex_);
    return !documents->empty() && documents != deletion_documents_;
}

void ErrorGroups::apply_deletions() {
    if (!has_new_deletions()) return;
    const auto documents = parts_.changes.catalog().snapshot()->documents(catalog::LogDeletionRecord::KIND);
    std::vector<Deletion> deletions;
    for (const auto& [id, document] : *documents)
        if (Result<catalog::LogDeletionRecord> record = catalog::LogDeletionRecord::from_document(*document);
            record.ok())
            deletions.push_back({document->tenant, document->created_ms, *std::move(record)});
    {
        const std::lock_guard lock(mutex_);
        deletion_documents_ = documents;
        deletions_ = std::move(deletions);
    }
    clear_examples([this](const ErrorGroup& group) { return may_quote_deleted_line(group, group.example_ms); });
}

std::set<std::pair<std::string, std::string>> ErrorGroups::take_cleared_titles() {
    const std::lock_guard lock(mutex_);
    return std::exchange(cleared_titles_, {});
}

void ErrorGroups::expire() {
    remove_if([this, now_ms = parts_.clock.settled_ms()](const ErrorGroup& group) {
        const bool yields = group.status != ErrorStatus::ignored && is_full(group.tenant, group.service);
        return now_ms - group.last_seen_ms > (yields ? GROUP_RETENTION_AT_LIMIT_MS : GROUP_RETENTION_MS);
    });
}

Result<ErrorGroup> ErrorGroups::find(std::string_view tenant, const std::string& id) const {
    const std::lock_guard lock(mutex_);
    const auto found = groups_.find(id);
    if (found == groups_.end() || found->second.tenant != tenant)
        return make_error(Code::not_found, "no error group has this ID");
    return found->second;
}

Status ErrorGroups::set_status(std::string_view tenant,
                               const std::string& id,
                               ErrorStatus status,
                               const std::string& by) {
    const auto change = [&, now_ms = parts_.clock.now_ms()](ErrorGroup& group) {
        group.status = status;
        group.status_ms = now_ms;
        group.status_by = by;
        group.alert_ms = 0;
    };
    const std::lock_guard saving(save_mutex_);
    ErrorGroup changed = TRY(find(tenant, id));
    change(changed);
    TRY(parts_.save_state(document_of_group(changed)));
    const std::lock_guard lock(mutex_);
    if (const auto found = groups_.find(id); found != groups_.end()) change(found->second);
    return {};
}

Status ErrorGroups::remove(std::string_view tenant, const std::string& id) {
    const std::lock_guard saving(save_mutex_);
    TRY(find(tenant, id));
    TRY(parts_.save_state({ErrorGroup::KIND, id}));
    remove_if([&](const ErrorGroup& group) { return group.id == id; });
    return {};
}

std::vector<ErrorGroup> ErrorGroups::alerting() const {
    const int64_t since_ms = parts_.clock.now_ms() - ALERT_MS;
    std::vector<ErrorGroup> out;
    const std::lock_guard lock(mutex_);
    for (const auto& [id, group] : groups_)
        if (group.alert_ms > since_ms)
            out.push_back({.id = id,
                           .tenant = group.tenant,
                           .service = group.service,
                           .example = {group.example.type, group.example.message},
                           .returned_ms = group.returned_ms});
    return out;
}

ErrorGroups::Usage ErrorGroups::usage() const {
    Usage out;
    const std::lock_guard lock(mutex_);
    for (const auto& [tenant, used] : usage_) {
        out.of_tenant = std::max(out.of_tenant, used.groups);
        for (const auto& [service, count] : used.by_service)
            out.of_service = std::max(out.of_service, count);
    }
    return out;
}

}  // namespace belfry::events
