#pragma once

#include "alarm/desk/definitions.h"
#include "base/result.h"
#include "catalog/changes.h"

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::alarm {

/// What an alarm that comes with Belfry watches; those of what is switched off are not made.
/// A tenant gets each kind once it has such data or resources.
enum class Watches : uint8_t {
    host,
    belfry,
    anything,
    shards,
    agents,
    monitors,
    schedules,
    consumer_groups,
    checks,
    health,
    tenant_health,
    cluster,
    services,
    kubernetes
};

struct ReadyMade {
    std::string_view key;  // known again by it, for ever
    Watches watches = Watches::host;
    std::string_view name;
    std::string_view expression;  // PromQL
    model::Severity severity = model::Severity::medium;
    int64_t for_ms = 0;
    catalog::NoData no_data = catalog::NoData::ok;
    std::string_view summary;     // annotation, a template
    std::string_view what_to_do;  // annotation
    int64_t interval_ms = 60'000;
    int64_t keep_firing_for_ms = 0;
    std::string_view covered_by =
        {};                      // keys of the alarms that report its possible causes, separated by spaces; see Causes
    std::string_view page = {};  // annotation: the link's path, if not the alarm's page
    std::string_view indicator = {};  // supplies the expression, `for_ms` and the summary
    std::string_view details = {};    // annotation `description`, a template
};
[[nodiscard]] std::span<const ReadyMade> ready_made();
[[nodiscard]] catalog::AlarmDefinition to_definition(const ReadyMade& entry);
/// Null for a user's definition, and for a built-in one that was renamed.
[[nodiscard]] const ReadyMade* find_ready_made(const catalog::AlarmDefinition& definition);
[[nodiscard]] std::vector<std::string_view> split_at_spaces(std::string_view list);
[[nodiscard]] std::vector<std::string_view> causes_of(const ReadyMade& entry);
/// Brings the built-in definitions that nobody has edited up to date, in all tenants.
[[nodiscard]] Status upgrade_ready_made(Definitions& definitions, const catalog::Catalog& catalog);

/// Makes those that were never made here, in the default tenant, once: a setting remembers them, so that a deleted one
/// stays deleted. Gives how many were made.
[[nodiscard]] Result<size_t> make_ready_made(Definitions& definitions,
                                             const catalog::Catalog& catalog,
                                             catalog::Changes& changes,
                                             const std::function<bool(Watches)>& wanted);
/// The same for one kind of alarm in any tenant.
[[nodiscard]] Result<size_t> make_ready_made_in(const std::string& tenant,
                                                Watches what,
                                                Definitions& definitions,
                                                const catalog::Catalog& catalog,
                                                catalog::Changes& changes);

}  // namespace belfry::alarm
