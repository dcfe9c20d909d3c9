#pragma once

#include "base/clock.h"
#include "model/public_url.h"
#include "notify/delivery.h"
#include "notify/moment.h"
#include "notify/sender.h"
#include "notify/store.h"

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <unordered_map>
#include <vector>

namespace belfry::notify {

/// Deliveries under way. Each host has a lane of several connections, each a thread of its own while there is work, so
/// that a host that hangs delays no other. Messages of one alarm by one method are sent in order: when one has to be
/// tried again, later ones wait behind it. What waits long (to be tried again, or for room in its lane) is in the store
/// and only known by its id here. A host that asks for a pause (Retry-After and its kin) gets it: its lane stands still.
/// All times but those of the store are of the steady clock. All members: any thread.
class Outbox {
  public:
    struct Parts {
        Clock& clock;
        const NotifyConfig& config;
        std::function<MethodPtr(std::string_view tenant, std::string_view id)> method;  // null: there is none any more
        MakeLine make_line;
        model::PublicUrl external_url;
        bool threads = true;                  // false: `run` does the work, for tests
        std::function<void()> wake;           // something waits with a time
        std::function<bool()> may_send = {};  // Engine::Parts::may_send
        LastingMemory& lasting;               // outlives this
    };
    explicit Outbox(Parts parts);
    ~Outbox();
    Outbox(const Outbox&) = delete;
    Outbox& operator=(const Outbox&) = delete;

    void add(DeliveryPtr delivery);
    /// Written to the log as it is: what was silenced.
    void add_finished(DeliveryPtr delivery);
    /// Sends alarms again that a method has got, each after the running deliveries of its pair. Neither stored nor
    /// logged nor tried again: the next time is soon.
    struct Resend {
        std::string pair;
        EventPtr event;
    };
    void resend(const std::string& tenant, const Method& method, const std::vector<Resend>& alarms);
    /// What the store has, by ascending id; before the first `add`.
    void restore(const std::vector<Store::Waiting>& rows);
    /// Moves what is due into lanes with room; the ids of those whose content the store has to give (to `give`).
    [[nodiscard]] std::vector<int64_t> due();
    void give(const std::vector<int64_t>& ids, const std::vector<DeliveryPtr>& loaded);
    /// What is to be stored; `all`: also what may be done in a moment. `position` becomes what is then safe.
    void take(StoreBatch& batch, bool all);
    /// The batch was written.
    void stored(const StoreBatch& batch);
    /// The batch could not be written: it comes with the next one.
    void put_back(StoreBatch batch);
    /// On the caller's thread everything that is in a lane; how many attempts that were.
    size_t run();
    void stop();

    /// Deliveries of groups that have ended since the last call, with their status.
    [[nodiscard]] std::vector<DeliveryPtr> take_ended_groups();
    [[nodiscard]] bool is_waiting(const std::string& pair) const;
    [[nodiscard]] MethodHealth health(const std::string& method_id) const;
    /// Not in the store yet.
    [[nodiscard]] size_t unsaved() const;
    /// It has results to save, or workers that may produce some.
    [[nodiscard]] bool is_busy() const;
    [[nodiscard]] size_t outstanding() const;
    [[nodiscard]] std::optional<int64_t> next_due_ms() const;

  private:
    struct Shard {
        std::deque<DeliveryPtr> queue;
        std::condition_variable ready;
        bool served = false;
        bool resends = false;  // one is in the queue or under way
    };
    struct Lane {
        std::vector<std::unique_ptr<Shard>> shards;
        size_t count = 0;                           // in its queues, or being loaded for them
        std::set<std::pair<int64_t, int64_t>> due;  // time and id of what waits
        int64_t held_until_ms = INT64_MIN;          // the host wants to be left alone
        std::string held_by;                        // for people
    };
    struct Parked {
        Lane* lane = nullptr;
        int64_t next_ms = 0;
        int64_t give_up_ms = 0;
        std::string pair;
        std::string method_id;
        DeliveryPtr memory;  // until it is stored
    };

    // All with mutex_ held.
    Lane& lane_of(std::string_view tenant, std::string_view method_id);
    void push(Lane& lane, DeliveryPtr delivery);
    void serve(Lane& lane, Shard& shard);
    void park(Lane& lane, DeliveryPtr delivery, int64_t next_ms);
    void enter_pair(Parked& parked, int64_t id);
    void finish(DeliveryPtr delivery, DeliveryStatus status);
    void finish_attempt(Lane& lane, Shard& shard, const DeliveryPtr& delivery, const Outcome& outcome, int64_t took_ms);
    void note_health(const Delivery& delivery, const Outcome& outcome);
    void hold(Lane& lane, const Outcome& outcome);
    /// Before an attempt: true when it has to wait, for an earlier one or for its host.
    bool put_off(Lane& lane, Shard& shard, const DeliveryPtr& delivery);
    [[nodiscard]] bool must_wait(const Delivery& delivery) const;
    [[nodiscard]] int64_t pause_ms(uint32_t attempts);

    [[nodiscard]] Outcome attempt(const Delivery& delivery, Line& line) const;
    void work(Lane* lane, Shard* shard);
    void gauge() const;

    const Parts parts_;
    mutable std::mutex mutex_;  // guards all below
    std::condition_variable workers_gone_;
    bool stopping_ = false;
    size_t workers_ = 0;
    std::map<std::string, Lane, std::less<>> lanes_;  // by host; addresses stay
    std::unordered_map<int64_t, Parked> parked_;
    std::unordered_map<std::string, std::deque<int64_t>> pairs_;  // ids that were parked, ascending
    std::map<int64_t, DeliveryPtr> unsaved_;                      // in lanes, unknown to the store
    std::vector<int64_t> fresh_;                                  // parked since the last `take`
    std::vector<DeliveryPtr> finished_;
    std::vector<DeliveryPtr> ended_groups_;
    std::unordered_map<std::string, MethodHealth> health_;
    size_t in_memory_ = 0;
    uint64_t random_ = 0x9e3779b97f4a7c15;
};

}  // namespace belfry::notify
