#pragma once

#include "kafka/broker.h"
#include "kafka/errors.h"

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <vector>

namespace belfry::kafka {

inline constexpr int64_t TRANSACTION_TIMEOUT_MS_MAX = 15 * 60'000;

/// The outcome of the transaction that ended one of a producer's last 64 epochs. Nothing for any other epoch.
[[nodiscard]] std::optional<bool> was_committed(const TransactionInfo& info, int16_t epoch);

/// Writes to several partitions, and positions of groups, that count together or not at all. What is decided is in the log
/// before the first end of a partition is written, so that a restart finishes it. Any thread.
class Transactions {
  public:
    /// The broker outlives it. When that leads, `lead` is called here, too.
    explicit Transactions(Broker& broker);

    /// The broker leads now: finishes what was decided before.
    void lead();
    /// It does not any more: producers have to ask another node.
    void follow();

    struct Producer {
        TransactionKey key;
        int64_t id = -1;
        int16_t epoch = -1;
    };
    struct Begun {
        Fault fault = Fault::none;
        int64_t id = -1;
        int16_t epoch = -1;
    };
    /// A producer starts, perhaps again: the one before is shut out, and what it had open is cancelled.
    [[nodiscard]] Begun begin(const Producer& producer, int64_t timeout_ms) {
        return start(producer, timeout_ms, Start::alone);
    }
    /// The same, with a transaction that is open at once; `concurrent_transactions` as long as there is another one.
    [[nodiscard]] Begun open(const TransactionKey& key, int64_t timeout_ms) {
        return start({key}, timeout_ms, Start::with_transaction);
    }
    /// The transaction is open from then on, also without any.
    [[nodiscard]] Fault add_partitions(const Producer& producer, const std::vector<PartitionKey>& partitions);
    /// Positions that count when the transaction is committed. It has to be open.
    [[nodiscard]] Fault add_offsets(const Producer& producer, const GroupKey& group, const Broker::Offsets& offsets);
    /// It may be open for as long again.
    [[nodiscard]] Fault keep_open(const Producer& producer);
    /// Returns when all partitions have their end. The producer keeps its epoch, so a request that comes late can end its
    /// next transaction: for clients that know nothing else.
    [[nodiscard]] Fault end(const Producer& producer, bool committed);
    /// The same, and gives the epoch of the next transaction: a request that comes late ends nothing. One that comes again
    /// before the next transaction gets the same answer.
    [[nodiscard]] Begun end_and_renew(const Producer& producer, bool committed);

    /// Ends the open partitions of a topic. A retry succeeds while the transaction is open.
    [[nodiscard]] Fault end_topic(const Producer& producer, uint32_t topic, bool committed);
    /// Ends these partitions alone; the others stay open. A retry succeeds while the transaction is open.
    [[nodiscard]] Fault end_partitions(const Producer& producer,
                                       const std::vector<PartitionKey>& partitions,
                                       bool committed);

    /// May it write there? While the answer lasts the transaction does not end: no batch lands behind its end.
    class Writing;
    [[nodiscard]] Writing begin_write(const Producer& producer, const std::vector<PartitionKey>& partitions) const;
    /// Where positions of the group are decided by transactions that are open.
    [[nodiscard]] std::set<PartitionKey> undecided(const GroupKey& group) const;

    /// Commits offsets outside a transaction. They take precedence over those that open transactions already hold.
    [[nodiscard]] Status commit_offsets(const GroupKey& group, Broker::Offsets offsets);
    /// Removes the group's offsets that `is_deleted` selects from open transactions, so that a commit does not restore them.
    [[nodiscard]] Status drop_offsets(const GroupKey& group, const std::function<bool(PartitionKey)>& is_deleted);
    /// Does that producer have an open transaction that includes the partition?
    [[nodiscard]] bool is_open(int64_t producer_id, PartitionKey partition) const;

    /// Aborts transactions that have timed out, and expires idle transactional IDs. About once a second.
    void tick();

  private:
    struct Entry : std::enable_shared_from_this<Entry> {
        std::mutex mutex;   // one change at a time; guards `info` against other writers, and `gone`
        bool gone = false;  // another node leads
        TransactionInfo info;
    };
    /// Deletes the IDs that have been idle for a week, and evicts the oldest ones while all IDs take too much space.
    void expire_idle_ids();
    enum class Start { alone, with_transaction };
    [[nodiscard]] Begun start(const Producer& producer, int64_t timeout_ms, Start how);
    [[nodiscard]] std::shared_ptr<Entry> find(const TransactionKey& key) const;
    /// Why there is no such transaction here.
    [[nodiscard]] Fault missing() const { return leads_ ? Fault::invalid_producer_id_mapping : Fault::not_coordinator; }
    [[nodiscard]] static Fault check(const TransactionInfo& info, const Producer& producer);
    [[nodiscard]] static Fault check(const Entry& entry, const Producer& producer);
    /// Under the entry's mutex; `entry.info` is `info` afterwards.
    [[nodiscard]] Status save(const TransactionKey& key,
                              Entry& entry,
                              TransactionInfo info,
                              Broker::Markers markers = {});
    /// Sets `entry.info`, which is already durable.
    void publish(Entry& entry, TransactionInfo info);
    /// Commit times decide which offset of a partition wins, so these must be later than all pending ones.
    void order_after_pending(const GroupKey& group, Broker::Offsets& offsets) const;
    [[nodiscard]] Result<Broker::Markers> write_markers(const TransactionInfo& info,
                                                        const std::set<PartitionKey>& partitions,
                                                        bool committed) const;
    [[nodiscard]] Status finish(const TransactionKey& key, Entry& entry);
    [[nodiscard]] Status finish_partitions(const TransactionKey& key, Entry& entry);
    /// `info` is that of the entry, with what else changes.
    [[nodiscard]] Fault end_part(const TransactionKey& key, Entry& entry, TransactionInfo info, bool committed);
    /// `decided` is that of the entry with what its end brings beside.
    [[nodiscard]] Status end_now(const TransactionKey& key, Entry& entry, TransactionInfo decided, bool committed);
    /// Aborts the transaction and ends its epoch. A producer that only timed out may still ask for the next epoch.
    enum class Abort { fenced, timed_out };
    [[nodiscard]] Status cancel_and_renew(const TransactionKey& key, Entry& entry, Abort why);
    /// The next epoch, or another number when there is none left.
    [[nodiscard]] Status renew(TransactionInfo& info) const;

    Broker& broker_;
    mutable std::mutex mutex_;  // guards entries_ and active_, and each `info` against readers
    std::map<TransactionKey, std::shared_ptr<Entry>> entries_;
    std::map<int64_t, std::shared_ptr<const Entry>> active_;  // by producer ID: the entries that are not idle
    std::atomic<bool> leads_{false};
    std::atomic<int64_t> next_expiry_ms_{INT64_MIN};  // monotonic
};

class Transactions::Writing {
  public:
    explicit Writing(Fault fault) : fault_(fault) {}
    [[nodiscard]] Fault fault() const { return fault_; }

  private:
    friend class Transactions;
    Fault fault_;
    std::shared_ptr<Entry> entry_;
    std::unique_lock<std::mutex> lock_;  // of the entry
};

}  // namespace belfry::kafka
