#pragma once

#include "base/clock.h"
#include "base/event_flag.h"
#include "base/log.h"
#include "base/periodic.h"
#include "catalog/catalog.h"
#include "model/alarm.h"
#include "model/public_url.h"
#include "notify/catalog_view.h"
#include "notify/delivery_checks.h"
#include "notify/fallback.h"
#include "notify/groups.h"
#include "notify/hushed.h"
#include "notify/inhibit.h"
#include "notify/networks.h"
#include "notify/outbox.h"
#include "notify/repeats.h"
#include "notify/resends.h"
#include "notify/store.h"

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

namespace belfry::notify {

/// Notifies people and programs of transitions. `apply` (the topic's consumer) decides who is notified and hands that to
/// the outbox at once; one thread stores the results, in batches, and moves the position behind what is stored; one
/// looks for what is due: repeats, groups, alarms whose silence has ended, retries. Other members: any
/// thread.
class Engine {
  public:
    struct Parts {
        Clock& clock;
        const catalog::Catalog& catalog;
        NotifyConfig config;
        std::string path;               // of the store
        model::PublicUrl external_url;  // when notify.external_url is empty
        /// Every alarm of a tenant, and one; as they are now. May be empty.
        Inhibition::Alarms alarms = {};
        FindAlarm find_alarm = {};
        RefreshTexts refresh_texts = {};
        std::shared_ptr<Store> store = {};  // null: opened at `path`
        /// In a cluster: takes what changes to the log and returns when the store has it. Empty: the store takes it.
        std::function<Status(const StoreBatch&)> write = {};
        /// Asked before each message: whether no other node sends it now. Empty: there is none.
        std::function<bool()> may_send = {};
        MakeLine make_line = {};  // in place of the network; for tests
        bool threads = true;      // false: `step` does the work, for tests
    };
    [[nodiscard]] static Result<std::unique_ptr<Engine>> open(Parts parts);
    ~Engine();
    Engine(const Engine&) = delete;
    Engine& operator=(const Engine&) = delete;

    /// Before `start`. `incidents` must live until `stop` has returned.
    void use_incidents(IncidentSource& incidents);
    /// Starts sending: when the catalog and the alarms are known.
    void start();
    /// Ends what is under way and stores the rest.
    void stop();

    /// One record of topic `transitions`, in order; waits while too much is not stored yet.
    void apply(uint64_t offset, uint64_t next_offset, const model::AlarmBatch& batch);
    /// Everything below is sent or stored.
    [[nodiscard]] uint64_t stored_to() const;
    /// Stores what there is. For housekeeping and the end.
    [[nodiscard]] Status flush(bool all);
    /// One turn of all threads; for tests.
    void step();

    /// Tells a made-up alarm, on the caller's thread; where an alarm opens something, also that it is over.
    struct TestResult {
        Outcome outcome;
        int64_t took_ms = 0;
    };
    [[nodiscard]] TestResult test(const catalog::NotificationMethod& method);

    /// A tenant's routing is another: firing alarms are assigned to groups again.
    void reroute(std::string_view tenant);

    [[nodiscard]] Result<std::vector<DeliveryRow>> deliveries(const DeliveryQuery& query) { return store_->log(query); }
    [[nodiscard]] MethodHealth health(const std::string& method_id) const { return outbox_->health(method_id); }
    /// After `start`; one thread at a time.
    [[nodiscard]] std::vector<Finding> check_health() { return checks_.run(Moment::of(parts_.clock)); }
    [[nodiscard]] std::vector<GroupView> groups(std::string_view tenant);
    /// Why an alarm sends nothing now: ids of silences, of alarms that inhibit it.
    struct Quiet {
        std::vector<std::string> silenced_by;
        std::string inhibited_by;
    };
    [[nodiscard]] Quiet quiet(const model::Alarm& alarm);
    /// `effect` would notify somebody if it fired, and `cause` notifies all of those receivers.
    [[nodiscard]] bool notifies_receivers_of(model::Alarm cause, model::Alarm effect);
    /// The actions and routes of `cause` lead to all receivers of `effect`, even if it is silenced now.
    [[nodiscard]] bool has_receivers_of(model::Alarm cause, model::Alarm effect);
    /// The texts that a firing alarm has now.
    void refresh_texts(model::Alarm& alarm) const {
        if (parts_.refresh_texts && model::rings(alarm)) parts_.refresh_texts(alarm);
    }
    [[nodiscard]] CatalogView& catalog_view() { return view_; }
    [[nodiscard]] const NotifyConfig& config() const { return parts_.config; }
    [[nodiscard]] const std::string& external_url() const { return parts_.external_url.text(); }
    [[nodiscard]] Status trim();
    /// Takes what was sent by a method that is gone out of the delivery log.
    [[nodiscard]] Status forget_deliveries(std::string_view method_id);
    /// Stores what there is and writes a copy of the store; `path` must not exist.
    [[nodiscard]] Status copy_to(const std::string& path);

  private:
    Engine(Parts parts, Networks networks, std::shared_ptr<Store> store);
    void restore(Store::Restored restored);
    void decide(const model::AlarmEvent& event, Hushed::Place place);
    /// Sends OK to the `ok_actions` of a firing alarm that its engine removed, as after an edit of the definition.
    void resolve_removed(const model::AlarmEvent& deletion, uint64_t offset);
    /// Routes a firing alarm again after an edit of its definition.
    void reroute_edited(const model::AlarmEvent& change, uint64_t offset);
    struct Firing {
        std::shared_ptr<const model::Alarm> alarm;
        std::shared_ptr<const catalog::AlarmDefinition> definition;  // the version whose actions have run; may be null
    };
    /// Notifies the receivers that were added to the `alarm_actions` of firing alarms.
    void follow_definitions();
    void run_added_actions(Firing& firing);
    /// The event with the time when its alarm began to fire.
    [[nodiscard]] EventPtr with_start(const model::AlarmEvent& event);
    enum class Why { transition, repeat, quiet_over };
    /// False: something holds it back.
    bool tell(const EventPtr& happened, const MethodPtr& method, uint64_t offset, Why why, int64_t repeat_number = 0);
    DeliveryPtr make_delivery(std::shared_ptr<const Notice> notice, const Method& method, const std::string& tenant);
    void tell_groups(const Moment& now);
    /// What Alertmanagers got before the start.
    void restore_resends();
    /// Gives the groups what became of their messages.
    void return_groups(const Moment& now);
    [[nodiscard]] Status write(const StoreBatch& batch);
    void tick();
    /// After a change: runs what is due now, and saves the result within `store_ms`.
    void wake();
    void run_clock();
    void run_store();

    Parts parts_;
    const Networks networks_;
    const std::shared_ptr<Store> store_;
    CatalogView view_;
    EventFlag canceled_;
    LastingMemory lasting_;
    DeliveryChecks checks_{parts_.catalog, view_, lasting_, parts_.alarms};
    std::unique_ptr<Outbox> outbox_;
    IncidentSource* incidents_ = nullptr;

    std::mutex flush_mutex_;    // one flush at a time
    mutable std::mutex mutex_;  // guards all below, but threads
    std::condition_variable room_;
    bool started_ = false;
    bool stopping_ = false;
    uint64_t applied_to_ = 0;
    uint64_t stored_to_ = 0;
    int64_t next_id_ = 1;
    Inhibition inhibition_;
    Groups groups_;
    Repeats repeats_;
    Hushed hushed_;
    Resends resends_;
    Fallback fallback_{view_, lasting_};
    std::unordered_map<std::string, int64_t> ringing_;       // alarms in the eyes of receivers, and since when
    std::unordered_map<std::string, Firing> unresolved_;     // firing alarms of definitions
    std::shared_ptr<const catalog::Documents> definitions_;  // as of the last tick
    std::unordered_set<std::string> told_;  // by Store::told_key, of records that are applied a second time
    std::vector<Store::Waiting> waiting_;   // until `start`
    std::vector<StateRow> incident_rows_;   // likewise
    LogLimiter store_failure_log_;
    std::optional<Periodic> clock_task_, store_task_;  // from `start` on, with `Parts::threads`
};

}  // namespace belfry::notify
