// Schedules and their destinations as resource kinds.
#include "api/pixie/scheduler.h"
#include "api/pixie/script_secrets.h"
#include "api/pixie/window_run.h"
#include "catalog/secret.h"
#include "fleet/json_fields.h"

#include <algorithm>
#include <cctype>

namespace belfry::pixie {
namespace {

constexpr size_t SCHEDULE_ID_LETTERS = 16;

Status build_schedule(const ScheduleOwners& owners, resource::Draft& draft) {
    TRY(restore_script(draft));
    Schedule schedule = TRY(Schedule::from_request(draft.spec.dump()));
    schedule.id = draft.before != nullptr ? draft.before->id : catalog::random_text(SCHEDULE_ID_LETTERS);
    schedule.tenant = draft.author.tenant;
    schedule.author = draft.author;
    schedule.owner = owners.owner_for(schedule);
    schedule.enabled_ms = draft.now_ms;
    if (!schedule.destination.empty() &&
        draft.catalog.document_named(Destination::KIND, schedule.destination, schedule.tenant) == nullptr)
        return make_error(Code::invalid, "there is no destination '{}'", schedule.destination);
    // The schedules' own route has compiled it, to return the position of an error.
    pxl::SourcePosition position;
    if (draft.is_declared) TRY(check_schedule_script(owners.parts, schedule, position).context("script"));
    if (draft.before != nullptr) {
        const Schedule before = TRY(Schedule::from_document(*draft.before));
        if (before.enabled) schedule.enabled_ms = before.enabled_ms;
        draft.has_hidden_change = !owners.rights_of(before).ok();
    }
    draft.document = schedule.to_document();
    return {};
}

Status build_destination(resource::Draft& draft) {
    Destination destination{.tenant = draft.document.tenant, .name = draft.document.name};
    const auto is_plain = [](char c) {
        return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '-' || c == '_' || c == '.';
    };
    if (destination.name.size() > fleet::NAME_BYTES_MAX ||
        !std::all_of(destination.name.begin(), destination.name.end(), is_plain))
        return make_error(Code::invalid, "a destination name has up to {} characters from A-Z a-z 0-9 _ - .",
                          fleet::NAME_BYTES_MAX);
    destination.endpoint = TRY(Destination::endpoint_from(draft.spec));
    draft.document = destination.to_document();
    return {};
}

Status check_destination_unused(const resource::Draft& draft) {
    for (const auto all = draft.catalog.documents(Schedule::KIND); const auto& entry : *all) {
        const catalog::Document& schedule = *entry.second;
        if (schedule.tenant == draft.before->tenant &&
            resource::json_view(schedule.json).string_or("destination", "") == draft.before->name)
            return make_error(Code::conflict, "the schedule '{}' uses this destination", schedule.name);
    }
    return {};
}

}  // namespace

const std::vector<resource::Field>& Schedule::fields() {
    using resource::Type;
    static const std::vector<resource::Field> FIELDS = {
        {"enabled", Type::boolean, "False pauses it.", "true"},
        {"interval_ms", Type::duration, "The length of each window.", "60000"},
        {"delay_ms", Type::duration, "The wait for a window's last rows.", "5000"},
        {.name = "destination",
         .help = "Receives exports without an endpoint; by default, Belfry does.",
         .reference = Destination::KIND},
        {"alarm", Type::boolean, "Whether displayed rows raise an alarm.", "false"},
        {.name = "script", .help = "The PxL script.", .required = true, .secret = true},
    };
    return FIELDS;
}

resource::Kind Scheduler::schedule_kind() {
    resource::Kind kind{.name = Schedule::KIND,
                        .help = "A PxL script that runs periodically with its owner's permissions.",
                        .read = "pxl.read",
                        .write = "pxl.write",
                        .per_tenant_max = SCHEDULES_MAX,
                        .fields = Schedule::fields(),
                        .mask = mask_script};
    kind.build = [this](resource::Draft& draft) { return build_schedule(owners_, draft); };
    kind.after_commit = [this](std::span<const resource::Edit> edits, std::string_view by) -> Status {
        const std::lock_guard write_lock(write_mutex_);
        for (const resource::Edit& edit : edits) {
            if (edit.after) continue;
            const catalog::Document& gone = *edit.before;
            if (progress_.find(gone.tenant, gone.id).ok())
                TRY(parts_.changes.remove_document(ScheduleProgress::KIND, gone.id, gone.tenant, by));
            const std::lock_guard lock(mutex_);
            slots_.erase(gone.id);
        }
        return {};
    };
    return kind;
}

resource::Kind Scheduler::destination_kind() {
    resource::Kind kind{.name = Destination::KIND,
                        .help = "An OTLP/HTTP receiver for the exports of schedules.",
                        .read = "pxl.read",
                        .write = "destinations.write",
                        .naming = resource::Naming::path,
                        .build = build_destination,
                        .remove = check_destination_unused};
    kind.fields = {
        {.name = "url", .help = "The base URL.", .required = true, .url = UrlSecrets::path_and_query},
        {.name = "headers",
         .type = resource::Type::labels,
         .help = "HTTP request headers.",
         .secret = true,
         .sent_to = {"url"}},
    };
    kind.after_commit = [this](std::span<const resource::Edit> /*edits*/, std::string_view /*by*/) {
        const std::lock_guard lock(mutex_);
        for (auto& entry : slots_)
            entry.second.backoff.succeeded();  // new credentials may be what a schedule waits for
        return Status();
    };
    return kind;
}

}  // namespace belfry::pixie
