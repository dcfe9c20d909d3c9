#pragma once

#include "notify/catalog_view.h"
#include "notify/delivery.h"
#include "notify/incident_source.h"
#include "notify/inhibit.h"
#include "notify/moment.h"
#include "notify/store.h"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

namespace belfry::notify {

/// What a group sends now.
struct GroupNotice {
    std::string tenant;
    MethodPtr method;
    std::shared_ptr<const Notice> notice;
    DeliveryStatus status = DeliveryStatus::pending;  // or why it is not sent
    std::string detail;
};

/// A group as it is shown.
struct GroupView {
    std::string key;
    std::string receiver;
    model::Dimensions labels;
    std::vector<EventPtr> alarms;
};

/// The alarms that a tenant's routes send together. An alarm enters when it fires, is resolved with OK, and leaves once
/// that is sent. Sent after group_wait, then every group_interval when something is new, and again after
/// repeat_interval, unless all firing ones are acknowledged. An acknowledged alarm does not make a group send. While a
/// message is retried, the next one waits; what could not be sent is sent at the next group_interval.
/// Times are of the steady clock, but for those in the store. One thread at a time.
class Groups {
  public:
    /// `find_alarm` and `refresh` may be empty.
    Groups(CatalogView& catalog,
           Inhibition& inhibition,
           FindAlarm find_alarm,
           RefreshTexts refresh,
           const NotifyConfig& config)
        : catalog_(catalog),
          inhibition_(inhibition),
          find_alarm_(std::move(find_alarm)),
          refresh_(std::move(refresh)),
          config_(config) {}

    /// A transition. False when a route wants it and there is no room for another group.
    [[nodiscard]] bool add(const EventPtr& event, uint64_t offset, const Moment& now);
    /// Alarms for which it returns true were sent in another way, so a group does not announce them.
    void exclude(std::function<bool(const model::Alarm&)> is_sent) { is_sent_ = std::move(is_sent); }
    /// Enables `group_by: [incident]`, and causes in messages. `incidents` outlives its use.
    void use_incidents(IncidentSource& incidents) { incidents_ = &incidents; }
    void forget(const std::string& alarm_id);
    /// `is_waiting` says whether a message of that group (GroupFacts::key) to that method is to be tried again.
    using IsWaiting = std::function<bool(std::string_view group, const std::string& method_id)>;
    [[nodiscard]] std::vector<GroupNotice> due(const Moment& now, const IsWaiting& is_waiting);
    /// What became of a message.
    void ended(const std::string& tenant,
               const std::string& method_id,
               const Notice& notice,
               bool was_told,
               const Moment& now);
    [[nodiscard]] std::optional<int64_t> next_due_ms() const;

    void restore(const std::vector<StateRow>& rows, const Moment& now);
    /// States that changed; what is new for less than a moment stays for the next time, and holds `position`.
    void take(StoreBatch& batch, const Moment& now, bool all);
    void put_back(const std::vector<StateRow>& rows);
    [[nodiscard]] std::vector<GroupView> view(std::string_view tenant) const;
    /// Alarms that receivers know as firing.
    void for_each_told(
        const std::function<void(
            const std::string& tenant, const std::string& receiver, std::string_view group, const EventPtr& event)>&
            look) const;
    [[nodiscard]] size_t size() const { return groups_.size(); }

  private:
    struct Group {
        std::string tenant, route, receiver;
        model::Dimensions labels;
        std::string alertmanager_key;            // see GroupFacts
        std::map<std::string, EventPtr> alarms;  // by id
        std::set<std::string> told;              // ids that receivers know as firing
        std::set<std::string> failed;            // methods of the receiver that must be sent to again
        int64_t next_ms = 0;
        std::optional<int64_t> last_told_ms;
        int64_t sequence =
            0;  // part of the idempotency key; starts at a timestamp, as later incidents reuse the group key
        bool hushed = false;          // that it is muted stands in the log already
        bool waits = false;           // it would have sent something, had the last message arrived
        bool has_sent_cause = false;  // of an incident
    };
    struct Dirty {
        uint64_t offset = Delivery::NO_OFFSET;
        int64_t since_ms = 0;
        bool told = false;
    };
    void note_dirty(const std::string& key, uint64_t offset, int64_t now_ms, bool told);
    void schedule(const std::string& key, Group& group, int64_t next_ms);
    void remove(const std::string& key);
    void leave(const std::string& alarm_id, const std::string& key);
    /// The incident by which the route groups the alarm; empty if it does not.
    [[nodiscard]] std::string incident_for(const Route& route,
                                           const model::Alarm& alarm,
                                           const AlarmNames& names) const;
    /// Moves alarms that were not yet announced to the group of the incident that theirs was merged into.
    void follow_merges(const Moment& now);
    [[nodiscard]] static const Route* route_of(const Routing& routing, std::string_view group);
    [[nodiscard]] bool is_acknowledged(const model::Alarm& alarm) const;
    /// Whether a change of its labels or of the routes has put a firing alarm into other groups instead of this one.
    [[nodiscard]] bool has_moved(const model::Alarm& alarm, const Routing& routing, const std::string& key) const;
    /// One for each way of the receiver that wants it. `muted`: a time interval mutes the route.
    [[nodiscard]] std::vector<GroupNotice> tell(
        const std::string& key, Group& group, const Moment& now, const IsWaiting& is_waiting, bool* muted);

    CatalogView& catalog_;    // outlives this
    Inhibition& inhibition_;  // outlives this
    const FindAlarm find_alarm_;
    const RefreshTexts refresh_;
    const NotifyConfig& config_;  // outlives this
    std::function<bool(const model::Alarm&)> is_sent_;
    IncidentSource* incidents_ = nullptr;
    std::optional<uint64_t> followed_merges_;
    std::map<std::string, Group> groups_;
    std::set<std::pair<int64_t, std::string>> due_;
    std::unordered_map<std::string, std::set<std::string>> groups_of_;  // alarm id -> keys
    std::map<std::string, Dirty> dirty_;
};

}  // namespace belfry::notify
