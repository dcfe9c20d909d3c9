#include "incident/correlator.h"

#include "entity/graph.h"

#include <algorithm>

namespace belfry::incident {
namespace {

/// In correlation windows. Without it, a flapping alarm would extend its incident forever.
constexpr int64_t INCIDENT_GROWTH_WINDOWS = 6;
/// Firings with the same key are already merged with each other, so a few stand for all, and a storm takes linear time.
constexpr size_t CANDIDATES_PER_KEY_MAX = 16;

bool ended_before(const Firing& first, const Firing& second) {
    return !first.is_firing() && first.resolved_ms < second.fired_ms;
}

bool are_compatible_environments(const std::string& a, const std::string& b) {
    return a == b || ((a.empty() || b.empty()) && a != model::DEMO_ENVIRONMENT && b != model::DEMO_ENVIRONMENT);
}

}  // namespace

std::vector<Neighbor> neighbors_in(const entity::Graph& graph, const model::EntityRef& subject) {
    using entity::Relation;
    std::vector<Neighbor> out;
    const entity::Entity* known = graph.find(subject);
    if (known == nullptr) return out;
    for (const auto& [relation, other] : known->relations) {
        const bool is_outgoing = relation == Relation::calls || relation == Relation::runs_on;
        const bool is_call = relation == Relation::calls || relation == Relation::called_by;
        out.push_back(
            {other->ref, fmt::format("{} {} {}", (is_outgoing ? known : other)->ref.name, is_call ? "calls" : "runs on",
                                     (is_outgoing ? other : known)->ref.name)});
    }
    return out;
}

std::vector<Correlator::Key> Correlator::keys_of(const Firing& firing) {
    if (firing.about.summary.empty()) return {};  // not described yet
    std::vector<Key> out = {{Role::alarm, {.name = firing.alarm_id}}};
    const auto& entities = firing.about.entities;
    for (size_t i = 0; i < entities.size(); ++i)
        out.emplace_back(i == 0 ? Role::subject : Role::place, entities[i]);
    if (entities.empty()) out.emplace_back(Role::name, model::EntityRef{.name = firing.name});
    if (firing.cause() != nullptr) out.emplace_back(Role::cause, firing.cause()->entity);
    return out;
}

void Correlator::unindex(const Firing& firing) {
    for (const Key& key : keys_of(firing)) {
        auto& bucket = index_[key];
        bucket.erase({firing.fired_ms, firing.id});
        if (bucket.empty()) index_.erase(key);
    }
}

void Correlator::put(Firing firing) {
    FiringPtr& stored = firings_[firing.id];
    if (stored) unindex(*stored);
    const FiringPtr latest = latest_of(firing.alarm_id);
    if (!latest || firing.is_firing() || (!stored && !latest->is_firing())) latest_[firing.alarm_id] = firing.id;
    Members& members = incidents_[firing.incident_id];
    if (members.ids.empty()) members.sequence = next_sequence_++;
    members.ids.insert(firing.id);
    members.started_ms = std::min(members.started_ms, firing.fired_ms);
    if (members.environment.empty()) members.environment = firing.about.environment;
    stored = std::make_shared<const Firing>(std::move(firing));
    for (const Key& key : keys_of(*stored))
        index_[key][{stored->fired_ms, stored->id}] = stored;
    changed_(stored);
}

std::vector<FiringPtr> Correlator::candidates(const Key& key, const Firing& firing) const {
    std::vector<FiringPtr> out;
    const auto bucket = index_.find(key);
    if (bucket == index_.end()) return out;
    size_t remaining = key.first == Role::place ? SIZE_MAX : CANDIDATES_PER_KEY_MAX;
    auto at = std::make_reverse_iterator(bucket->second.lower_bound({firing.fired_ms + window_ms_ + 1, ""}));
    for (; at != bucket->second.rend() && remaining > 0; ++at) {
        const Firing& other = *at->second;
        if (key.first == Role::alarm) {
            if (!other.is_firing() && firing.fired_ms - other.resolved_ms > window_ms_) break;
        } else {
            if (firing.fired_ms - other.fired_ms > window_ms_) break;
            if (ended_before(other, firing) || ended_before(firing, other)) continue;
        }
        --remaining;
        if (other.incident_id != firing.incident_id) out.push_back(at->second);
    }
    return out;
}

bool Correlator::merge(FiringPtr kept, FiringPtr joining, const std::string& relation) {
    if (kept->incident_id == joining->incident_id) return false;
    const Members& a = incidents_.at(kept->incident_id);
    const Members& b = incidents_.at(joining->incident_id);
    if (!are_compatible_environments(a.environment, b.environment)) return false;
    if (std::abs(a.started_ms - b.started_ms) > INCIDENT_GROWTH_WINDOWS * window_ms_) return false;
    if (b.sequence < a.sequence) std::swap(kept, joining);
    const auto merged = incidents_.extract(joining->incident_id);
    for (const std::string& id : merged.mapped().ids) {
        Firing moved = *firings_.at(id);
        moved.incident_id = kept->incident_id;
        // The first firing of the merged incident is the only one without a relation.
        if (moved.relation.empty()) moved.relation = joining->relation;
        if (id == joining->id) moved.relation = relation;
        put(std::move(moved));
    }
    return true;
}

size_t Correlator::link(const std::string& id, const std::vector<Neighbor>& neighbors) {
    const FiringPtr firing = find(id);
    size_t merges = 0;
    const auto join = [&](Role role, const model::EntityRef& entity, const std::string& relation) {
        for (const FiringPtr& other : candidates({role, entity}, *find(id)))
            if (merge(find(other->id), find(id), relation)) ++merges;
    };
    for (const auto& [role, entity] : keys_of(*firing)) {
        const std::string name = entity.display_name();
        switch (role) {
            case Role::alarm: join(role, entity, "Fired again"); break;
            case Role::name: join(role, entity, "Same alarm name"); break;
            case Role::place: join(Role::subject, entity, "Also on " + name); break;
            case Role::subject:
                join(role, entity, "Also on " + name);
                for (const Neighbor& neighbor : neighbors)
                    join(role, neighbor.entity, neighbor.relation);
                join(Role::place, entity, "Also on " + name);
                join(Role::cause, entity, "Likely cause in " + name);
                break;
            case Role::cause:
                join(Role::subject, entity, "Likely cause in " + name);
                join(role, entity, "Same likely cause in " + name);
                break;
        }
    }
    return merges;
}

void Correlator::remove(const Incident& incident) {
    incidents_.erase(incident.id());
    for (const FiringPtr& firing : incident.firings()) {
        unindex(*firing);
        if (latest_of(firing->alarm_id) == firing) latest_.erase(firing->alarm_id);
        firings_.erase(firing->id);
    }
}

FiringPtr Correlator::find(const std::string& id) const {
    const auto found = firings_.find(id);
    return found == firings_.end() ? nullptr : found->second;
}

FiringPtr Correlator::latest_of(const std::string& alarm_id) const {
    const auto found = latest_.find(alarm_id);
    return found == latest_.end() ? nullptr : find(found->second);
}

std::optional<Incident> Correlator::incident_of(const std::string& id) const {
    const FiringPtr firing = find(id);
    if (!firing) return std::nullopt;
    std::vector<FiringPtr> members;
    for (const std::string& member : incidents_.at(firing->incident_id).ids)
        members.push_back(firings_.at(member));
    return Incident(std::move(members));
}

}  // namespace belfry::incident
