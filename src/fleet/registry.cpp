#include "fleet/registry.h"

#include "base/duration.h"
#include "base/version.h"
#include "fleet/agent_health.h"

#include <algorithm>
#include <charconv>
#include <tuple>

namespace belfry::fleet {
namespace {

constexpr size_t WRITES_PER_MAINTENANCE_MAX = 50;  // each waits for a commit, and shutdown waits for all
constexpr std::string_view REGISTRY_AUTHOR = "belfry";

std::vector<uint64_t> version_numbers(std::string_view version) {
    std::vector<uint64_t> numbers;
    for (const char *at = version.data(), *end = at + version.size(); at < end; ++at) {
        at = std::from_chars(at, end, numbers.emplace_back()).ptr;
        if (at == end || *at != '.') break;
    }
    return numbers;
}

/// A reinstalled host has a new machine ID, and so a new agent ID.
bool replaces(const AgentView& newer, const AgentView& older) {
    return newer.state == AgentState::healthy && newer.agent.facts.site == older.agent.facts.site &&
           newer.agent.registered_ms >= older.agent.seen_ms;
}

bool has_same_name(const AgentView& a, const AgentView& b) {
    return a.agent.tenant == b.agent.tenant && a.agent.facts.name == b.agent.facts.name;
}

/// `views` is ordered by name. A reinstalled host is no duplicate, because its old agent stopped before the new one began.
void mark_duplicate_names(std::vector<AgentView>& views, const AgentFacts& own_host) {
    AgentView* previous = nullptr;
    for (AgentView& view : views) {
        if (view.state != AgentState::healthy) continue;
        const RegisteredAgent& agent = view.agent;
        if (agent.tenant == model::DEFAULT_TENANT && agent.facts.name == own_host.name && agent.facts.id != own_host.id)
            view.same_name_as = "the server's host";
        AgentView* const other = std::exchange(previous, &view);
        if (other == nullptr || !has_same_name(view, *other) ||
            std::min(agent.seen_ms, other->agent.seen_ms) <= std::max(agent.registered_ms, other->agent.registered_ms))
            continue;
        view.same_name_as = "the agent at " + other->agent.address;
        other->same_name_as = "the agent at " + agent.address;
    }
}

void add_health_gauges(const AgentView& view, const std::vector<model::Label>& labels, Gauges& out) {
    const auto set = [&](std::string_view metric, double value, model::Label detail = {}) {
        std::vector<model::Label> all = labels;
        all.push_back(detail);
        out.set(view.agent.tenant, metric, std::move(all), value);
    };
    const Heartbeat& last = *view.heartbeat;
    if (view.clock_skew_ms) set("belfry_agent_clock_skew_seconds", static_cast<double>(*view.clock_skew_ms) / 1000);
    if (last.rejected_items > 0)
        set("belfry_agent_rejected_items", static_cast<double>(last.rejected_items), {"reason", last.rejection});
    if (!last.problem.empty() && last.backlog_records > 0)
        set("belfry_agent_blocked_seconds", static_cast<double>(last.backlog_age_ms) / 1000);
    if (!view.duplicate_address.empty()) set("belfry_agent_duplicate_name", 1, {"address", view.duplicate_address});
    if (!view.duplicate_address.empty() || !view.same_name_as.empty())
        set("belfry_agent_duplicate_name", 1, {"address", view.agent.address});
}

/// An API key of the catalog that has expired or was revoked.
bool is_invalid_key(std::string_view credential, const Registry::Parts& parts) {
    constexpr std::string_view PREFIX = "key:";
    if (!credential.starts_with(PREFIX) || credential.ends_with("-file")) return false;
    const auto snapshot = parts.catalog.snapshot();
    const auto key = snapshot->keys.find(credential.substr(PREFIX.size()));
    return key == snapshot->keys.end() || key->second.expires_ms.value_or(INT64_MAX) <= parts.clock.now_ms();
}

}  // namespace

std::string agent_document_id(std::string_view tenant, std::string_view id) {
    return fmt::format("{}/{}", tenant, id);
}

bool is_older_version(std::string_view version, std::string_view than) {
    return version_numbers(version) < version_numbers(than);
}

Result<RegisteredAgent> RegisteredAgent::from_document(const catalog::Document& document) {
    const JsonView json = TRY(JsonView::parse(document.json));
    AgentFacts stored = TRY(AgentFacts::read(json));
    return RegisteredAgent{.tenant = document.tenant,
                           .facts = std::move(stored),
                           .registered_ms = document.created_ms,
                           .is_silent = json.bool_or("silent", false),
                           .seen_ms = json.int_or("seen_ms", 0),
                           .address = json.string_or("address", ""),
                           .credential = json.string_or("credential", ""),
                           .last_credential = json.string_or("last_credential", "")};
}

Status Registry::save(const RegisteredAgent& agent) {
    JsonWriter json;
    agent.facts.write(json.begin_object());
    json.field("silent", agent.is_silent).field("seen_ms", agent.seen_ms).field("address", agent.address);
    json.field("credential", agent.credential).field("last_credential", agent.last_credential).end_object();
    const catalog::Document document{.kind = std::string(RegisteredAgent::KIND),
                                     .id = agent_document_id(agent.tenant, agent.facts.id),
                                     .tenant = agent.tenant,
                                     .json = json.take()};
    TRY(parts_.changes.save_document(document, REGISTRY_AUTHOR));
    return {};
}

Status Registry::check_capacity(const std::string& tenant) const {
    const auto documents = parts_.catalog.snapshot()->documents(RegisteredAgent::KIND);
    uint64_t count = 0;
    for (const auto& entry : *documents)
        count += entry.second->tenant == tenant ? 1U : 0U;
    if (count < parts_.config.agents_max) return {};
    return make_error(Code::exhausted, "{} agents are already registered (fleet.agents_max)", count);
}

bool Registry::owns_name(const std::string& tenant, const std::string& name, const std::string& credential) const {
    const RegisteredAgent* first = nullptr;
    const auto all = agents_.all();
    for (const RegisteredAgent& agent : *all)
        if (agent.facts.name == name && agent.tenant == tenant &&
            (first == nullptr || agent.registered_ms < first->registered_ms))
            first = &agent;
    return !credential.empty() && (first == nullptr || first->credential.empty() || first->credential == credential);
}

Status Registry::receive(const std::string& tenant,
                         Heartbeat heartbeat,
                         const std::string& address,
                         const std::string& credential) {
    const std::string key = agent_document_id(tenant, heartbeat.agent.id);
    const int64_t now_ms = parts_.clock.monotonic_ms();
    std::optional<int64_t> skew_ms;
    if (heartbeat.sent_ms)
        skew_ms = std::llround(static_cast<double>(*heartbeat.sent_ms - parts_.clock.now_ms()) / 1000) * 1000;
    {
        const std::lock_guard lock(mutex_);
        const auto last = received_.find(key);
        if (last != received_.end() && last->second.heartbeat->started_ms > heartbeat.started_ms &&
            // also by the server's clock, because the agent's may have been corrected before its restart
            last->second.heartbeat->started_ms - last->second.clock_skew_ms.value_or(0) + CLOCK_SKEW_MS_MAX >
                heartbeat.started_ms - skew_ms.value_or(0) &&
            now_ms - last->second.at_ms <= parts_.config.silent_after_ms) {
            last->second.duplicate_address = address;
            last->second.duplicate_at_ms = now_ms;
            return make_error(Code::conflict,
                              "another agent at {} has the same name and machine ID; set agent.hostname",
                              last->second.address);
        }
    }
    const Result<RegisteredAgent> known = agents_.find(tenant, key);
    if (!known.ok()) TRY(check_capacity(tenant));
    const std::string& owner = known.ok() && !known->credential.empty() ? known->credential : credential;
    // The ID derives from the name. A forged rename would free the old name, or take over another one.
    if (known.ok() && !known->credential.empty() && known->facts.name != heartbeat.agent.name)
        return make_error(Code::conflict, "this ID is registered under another name; retire that agent first");
    if (!known.ok() || known->is_silent || known->last_credential != credential || known->facts != heartbeat.agent)
        TRY(save({.tenant = tenant,
                  .facts = heartbeat.agent,
                  .seen_ms = parts_.clock.now_ms(),
                  .address = address,
                  .credential = owner,
                  .last_credential = credential}));
    const std::lock_guard lock(mutex_);
    Received& latest = received_[key];
    latest.heartbeat = std::make_shared<const Heartbeat>(std::move(heartbeat));
    latest.clock_skew_ms = skew_ms;
    latest.at_ms = now_ms;
    latest.address = address;
    return {};
}

AgentView Registry::view_of(const RegisteredAgent& agent) const {
    AgentView out{.agent = agent};
    const std::lock_guard lock(mutex_);
    const int64_t now_ms = parts_.clock.monotonic_ms();
    const auto last = received_.find(agent_document_id(agent.tenant, agent.facts.id));
    if (last == received_.end()) {
        const bool is_overdue = now_ms - started_ms_ > parts_.config.silent_after_ms;
        out.state = agent.is_silent || is_overdue ? AgentState::silent : AgentState::unknown;
        // The catalog has the last heartbeat only of a silent agent. The others were healthy under the previous leader.
        if (!agent.is_silent)
            out.agent.seen_ms = std::max(agent.seen_ms, parts_.clock.now_ms() - (now_ms - started_ms_));
        out.heartbeat_age_ms = std::max<int64_t>(parts_.clock.now_ms() - out.agent.seen_ms, 0);
        return out;
    }
    out.clock_skew_ms = last->second.clock_skew_ms;
    out.heartbeat = last->second.heartbeat;
    out.heartbeat_age_ms = now_ms - last->second.at_ms;
    out.state = out.heartbeat_age_ms > parts_.config.silent_after_ms ? AgentState::silent : AgentState::healthy;
    out.agent.seen_ms = parts_.clock.now_ms() - out.heartbeat_age_ms;
    out.agent.address = last->second.address;
    if (now_ms - last->second.duplicate_at_ms <= parts_.config.silent_after_ms)
        out.duplicate_address = last->second.duplicate_address;
    return out;
}

std::vector<AgentView> Registry::list(std::optional<std::string_view> tenant) const {
    std::vector<AgentView> out;
    const auto all = agents_.all();
    for (const RegisteredAgent& agent : *all)
        if (!tenant || agent.tenant == *tenant) out.push_back(view_of(agent));
    std::stable_sort(out.begin(), out.end(), [](const AgentView& a, const AgentView& b) {
        return std::tie(a.agent.tenant, a.agent.facts.name) < std::tie(b.agent.tenant, b.agent.facts.name);
    });
    mark_duplicate_names(out, parts_.own_host);
    return out;
}

Status Registry::retire(const std::string& tenant, std::string_view id, std::string_view by) {
    const std::lock_guard retiring(retire_mutex_);
    const std::string key = agent_document_id(tenant, id);
    const Result<RegisteredAgent> agent = agents_.find(tenant, key);
    if (!agent.ok()) return make_error(Code::not_found, "there is no agent with the ID '{:.100}'", id);
    if (const AgentView view = view_of(*agent); view.state == AgentState::healthy)
        return make_error(Code::conflict, "the agent {} still sends heartbeats; stop it or revoke its key, and wait {}",
                          agent->facts.name, format_duration_ms(parts_.config.silent_after_ms));
    TRY(parts_.changes.remove_document(RegisteredAgent::KIND, key, tenant, by));
    const std::lock_guard lock(mutex_);
    received_.erase(key);
    return {};
}

Status Registry::mark_silent(RegisteredAgent agent) {
    const std::lock_guard lock(retire_mutex_);
    if (!agents_.find(agent.tenant, agent_document_id(agent.tenant, agent.facts.id)).ok()) return {};
    agent.is_silent = true;
    return save(agent);
}

Status Registry::maintain() {
    const std::vector<AgentView> views = list(std::nullopt);
    size_t writes = 0;
    for (auto first = views.begin(); first != views.end() && writes < WRITES_PER_MAINTENANCE_MAX;) {
        const auto end =
            std::find_if(first, views.end(), [&](const AgentView& next) { return !has_same_name(next, *first); });
        for (auto view = first; view != end; ++view) {
            // An earlier write may have taken long enough for the agent to return.
            if (view->state != AgentState::silent || view_of(view->agent).state != AgentState::silent) continue;
            const int64_t limit_ms = parts_.config.retire_after_ms;
            const bool has_expired = limit_ms > 0 && parts_.clock.settled_ms() - view->agent.seen_ms > limit_ms;
            // A host that shared its name and was renamed registers again from its address.
            const auto is_successor = [&](const AgentView& other) {
                return other.agent.tenant == view->agent.tenant && other.agent.address == view->agent.address &&
                       replaces(other, *view);
            };
            const bool was_duplicate = end - first > 1 || view->agent.facts.name == parts_.own_host.name;
            if (has_expired || (was_duplicate && std::ranges::any_of(views, is_successor)) ||
                std::any_of(first, end, [&](const AgentView& other) { return replaces(other, *view); })) {
                TRY(retire(view->agent.tenant, view->agent.facts.id, REGISTRY_AUTHOR));
                ++writes;
            } else if (!view->agent.is_silent) {
                TRY(mark_silent(view->agent));
                ++writes;
            }
        }
        first = end;
    }
    return {};
}

void Registry::add_gauges(Gauges& out) const {
    for (const AgentView& view : list(std::nullopt)) {
        if (view.state == AgentState::unknown) continue;
        const AgentFacts& facts = view.agent.facts;
        const std::vector<model::Label> labels = {
            {"agent", facts.name}, {"agent_id", facts.id}, {"host", facts.name}, {"site", facts.site}};
        out.set(view.agent.tenant, "belfry_agent_up", labels, view.state == AgentState::healthy ? 1 : 0);
        if (view.state == AgentState::silent && is_invalid_key(view.agent.last_credential, parts_))
            out.set(view.agent.tenant, "belfry_agent_key_invalid", labels, 1);
        if (view.state != AgentState::healthy) continue;
        add_health_gauges(view, labels, out);
        out.set(view.agent.tenant, "belfry_agent_backlog_records", labels,
                static_cast<double>(view.heartbeat->backlog_records));
        out.set(view.agent.tenant, "belfry_agent_outdated", labels, is_older_version(facts.version, VERSION) ? 1 : 0);
    }
}

}  // namespace belfry::fleet
