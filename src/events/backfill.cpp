#include "events/backfill.h"

#include "base/time_units.h"

#include <algorithm>
#include <utility>

namespace belfry::events {
namespace {

constexpr int64_t BACKFILL_SLOT_MS = 15'000;

model::TraceScan version_scan(model::TimeRange range) {
    using model::EntityField;
    std::vector<std::string> keys;
    for (const EntityField field : {EntityField::service, EntityField::service_namespace, EntityField::k8s_namespace,
                                    EntityField::environment, EntityField::version}) {
        for (const std::string_view alias : model::aliases_of(field)) {
            std::string& key = keys.emplace_back(alias);
            std::replace(key.begin(), key.end(), '_', '.');
        }
    }
    return {.from_ns = ns_of_ms(range.from_ms),
            .to_ns = ns_of_ms(range.to_ms),
            .conditions = {{.scope = model::AttributeScope::resource,
                            .key = "service.version",
                            .op = model::SpanOperator::exists}},
            .needs = {.ids = false, .events = false, .keys = std::move(keys)},
            .whole_traces = false};
}

}  // namespace

Result<std::vector<Event>> DeploymentBackfill::scan(const query::TraceSource& source,
                                                    query::Context& context,
                                                    model::TimeRange range) {
    using Slots = std::map<int64_t, Activity>;
    std::map<std::pair<model::EntityRef, std::string>, Slots> versions;
    const auto visit = [&](const model::SpanBatch& batch) {
        std::vector<Slots*> by_resource(batch.resources.size());
        for (const model::Span& span : batch.spans) {
            const int64_t time_ms = span.start_ns / 1'000'000;
            if (!range.contains(time_ms)) continue;
            Slots*& slots = by_resource[batch.scopes[span.scope].resource];
            if (slots == nullptr) {
                const model::EntityIdentity identity =
                    model::identify(batch.attributes_of(batch.resource_of(span).attributes));
                slots = &versions[{identity.entity(model::EntityType::service).value_or(model::EntityRef()),
                                   std::string(identity.version())}];
            }
            Activity& slot = (*slots)[time_ms / BACKFILL_SLOT_MS];
            slot.first_ms = slot.count++ == 0 ? time_ms : std::min(slot.first_ms, time_ms);
            slot.last_ms = std::max(slot.last_ms, time_ms);
        }
        return true;
    };
    TRY(source.scan(context, version_scan(range), visit));

    std::multimap<int64_t, const Activity*> by_time;
    for (auto& [key, slots] : versions) {
        if (key.first.name.empty()) continue;
        const auto origin = std::make_shared<const Origin>(Origin{context.tenant(), {key.first}, key.second});
        for (auto& [index, slot] : slots) {
            slot.origin = origin;
            by_time.emplace(slot.first_ms, &slot);
        }
    }
    std::vector<Event> out;
    for (const auto& [time_ms, slot] : by_time)
        services_[slot->origin->service()].observe(*slot, out);
    return out;
}

}  // namespace belfry::events
