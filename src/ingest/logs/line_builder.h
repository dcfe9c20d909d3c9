#pragma once

#include "base/hash.h"
#include "ingest/logs/log_config.h"
#include "model/log_lines.h"
#include "model/retry_groups.h"

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace belfry::ingest {

class RecentRequests;

/// The label that every source has, and what it is where nothing names a service.
inline constexpr std::string_view SERVICE_LABEL = "service_name";
inline constexpr std::string_view UNKNOWN_SERVICE = "unknown_service";

/// Whether a stream takes its service name from a label with this name.
[[nodiscard]] bool is_service_label(std::string_view name);

/// Earlier timestamps come from a clock that was never set, or are durations or counts.
inline constexpr int64_t YEAR_2001_NS = 1'000'000'000'000'000'000;

/// Why a line is not taken, or not whole.
enum class LineRefusal : uint8_t { too_old, too_far_ahead, bad_labels };
inline constexpr size_t LINE_REFUSAL_COUNT = 3;
[[nodiscard]] std::string_view to_string(LineRefusal refusal);  // "too_old"

/// What became of the lines of a request.
struct LineOutcome {
    uint64_t accepted = 0;
    uint64_t refused = 0;
    uint64_t cut = 0;  // accepted, without their ends
    std::array<uint64_t, LINE_REFUSAL_COUNT> by_reason{};
    std::optional<LineRefusal> first_reason;
    std::string first_message;  // with the limit
    std::string first_line;     // LogWriter redacts and shortens it
    uint64_t offset = 0;        // of the record in topic `logs`
    uint64_t duplicates = 0;    // of the accepted lines, those that an earlier attempt of the request had stored
};

/// A name that LogQL can refer to: "http.route" becomes "http_route".
[[nodiscard]] std::string field_name(std::string_view name);

/// A field or stream label that is stored under another name than it had.
struct RenamedField {
    std::string_view original;
    std::string_view stored;
};

/// Collects the lines of a request, whatever the protocol: checks them, brings labels into their form, finds levels. Stores
/// read the lines after the request was answered, so `keep` must hold all texts that it is given. One thread.
class LineBuilder {
  public:
    struct Times {
        int64_t now_ns = 0;
        int64_t oldest_ns = 0;
        int64_t newest_ns = 0;
        bool is_clock_behind = false;  // the server's, so a timestamp in the future may be right
    };
    /// `recent` may be null, else it outlives this.
    LineBuilder(std::string_view tenant, const LogConfig& config, const Times& times, RecentRequests* recent = nullptr);

    [[nodiscard]] std::string_view keep(std::string text) { return lines_->texts.emplace_back(std::move(text)); }

    /// The lines that follow are of the source with these labels. Characters that names may not have become _. A source that
    /// names no service gets the label service_name from others that do. Of labels whose names become equal, the last one
    /// stays a label and the others become fields of each line.
    void begin_stream(std::vector<model::Label> labels);
    /// The same for labels that Belfry picked from a message. Those that exceed a limit become fields, and no line is rejected.
    void begin_inferred_stream(std::vector<model::Label> labels);
    /// The time of the following lines that have none, in place of the time of arrival. Ignored if it would be rejected.
    void set_default_time(int64_t time_ms);
    /// Replaces the time at which this builder was created. Call it before the first line.
    void set_arrival_time(int64_t time_ns) { times_.now_ns = time_ns; }
    /// `time_ns` 0: now. A line that is too long is cut, and its label `original_bytes` says how long it was.
    void add(int64_t time_ns, std::string_view text);
    /// A field of the line that was added last. Its name is made one that LogQL can refer to: "http.route" becomes
    /// "http_route". If the line already has that name with another value, the field becomes "http_route_2".
    void add_label(std::string_view name, std::string_view value);
    /// The priority that syslog, the journal or GELF gives the last line, as the field `severity`. Docker and systemd give all
    /// output of a program `info` or `err`, so a level that the text states overrides those two.
    void add_priority(uint32_t priority, std::string_view name);

    /// How a retry of the request is told from equal lines that really occurred twice.
    enum class Retries : uint8_t {
        none,           // the source does not retry, so everything is stored
        by_timestamps,  // an identical request is a retry if its timestamps cannot be equal by chance
        by_key,         // `part` is the sender's idempotency key, so an identical request is always a retry
    };
    /// `part` distinguishes requests with equal lines: the blocks of one long request, or different document IDs.
    void detect_retries(Retries retries, uint64_t part = 0) {
        retries_ = retries;
        part_ = part;
    }
    /// After `finish`: the request's part if an identical request would be a retry.
    [[nodiscard]] std::optional<uint64_t> retriable_part() const;
    /// For a receiver that retries its own writes: the same key in each attempt. Call it before the first line.
    void set_batch_key(const Hash128& key) { retry_groups_.keys = {key}; }
    /// For a message that carries a unique ID. False if it is a retry, whose lines must not be added.
    [[nodiscard]] bool begin_unique_message(const Hash128& key);
    /// The lines that follow belong to the batch again.
    void end_unique_message() { retry_group_ = 0; }
    /// The message was not accepted whole, so its retry is not one to skip.
    void abandon_unique_message(const Hash128& key) { message_keys_.erase(key); }
    [[nodiscard]] const std::set<Hash128>& message_keys() const { return message_keys_; }
    /// After `finish`.
    [[nodiscard]] model::RetryGroups take_retry_groups() { return std::move(retry_groups_); }

    /// Would a line with this time be taken?
    [[nodiscard]] bool takes(int64_t time_ns) const {
        return time_ns >= times_.oldest_ns && time_ns <= times_.newest_ns;
    }
    /// For protocols that cannot report a rejection: a line from the future, or from a clock that was never set, gets its time
    /// of arrival and keeps the original in the field `timestamp`.
    void tolerate_wrong_clocks() { tolerates_wrong_clocks_ = true; }
    /// Becomes durable with the lines and only with them: where their source goes on (source_positions.h).
    void set_mark(std::string mark) { mark_ = std::move(mark); }
    [[nodiscard]] const std::string& mark() const { return mark_; }

    /// The lines that were accepted; afterwards nothing may be added. Others may read them once nobody changes them any more.
    [[nodiscard]] std::shared_ptr<model::LogLines> finish();
    /// Redaction does not recognize half of a secret, so long texts can stay whole until `truncate` gets the finished lines.
    void defer_truncation() { defers_truncation_ = true; }
    void truncate(model::LogLines& lines);
    [[nodiscard]] LineOutcome& outcome() { return outcome_; }
    /// In the order of renaming, for redaction. Valid as long as the lines.
    [[nodiscard]] std::span<const RenamedField> renamed_fields() const { return renamed_; }
    /// Some lines came without a timestamp.
    [[nodiscard]] bool has_arrival_times() const { return has_arrival_times_; }
    [[nodiscard]] int64_t oldest_ns() const { return times_.oldest_ns; }
    [[nodiscard]] int64_t now_ns() const { return times_.now_ns; }

  private:
    void begin_stream(std::vector<model::Label> labels, bool is_inferred);
    /// `field_name(original)`, recorded in `renamed_`.
    [[nodiscard]] std::string_view stored_name(std::string_view original);
    /// Moves the label's value to `stream_fields_`.
    void demote(model::Label& label);
    void end_line();
    /// Gives labels with equal names and different values distinct names, and drops repetitions.
    void rename_duplicates(std::vector<model::Label>& labels, size_t begin);
    [[nodiscard]] std::string_view truncated(std::string_view text) const;
    void refuse(LineRefusal reason, std::string message, std::string_view line);

    const LogConfig& config_;  // outlives this
    Times times_;
    std::shared_ptr<model::LogLines> lines_;
    std::unordered_map<std::string_view, uint32_t> streams_;  // by labels
    std::vector<uint32_t> stream_of_;                         // each line
    uint32_t stream_ = 0;
    bool stream_is_bad_ = false;
    std::string stream_level_;
    std::vector<model::Label> stream_fields_;  // added to each line of the stream
    std::vector<RenamedField> renamed_;
    std::unordered_map<std::string_view, std::string_view> stored_names_;  // by original name
    bool tolerates_wrong_clocks_ = false;
    bool defers_truncation_ = false;
    bool is_open_ = false;  // the last line may get labels
    LineOutcome outcome_;
    std::string mark_;
    uint64_t name_bits_ = 0;  // a Bloom filter of the last line's field names
    bool may_repeat_name_ = false;
    RecentRequests* recent_;
    Retries retries_ = Retries::none;
    uint64_t part_ = 0;
    bool has_unique_times_ = false;  // the timestamps of accepted lines differ, or are finer than milliseconds
    bool has_arrival_times_ = false;
    int64_t default_ns_ = 0;  // 0: the time of arrival
    std::set<Hash128> message_keys_;
    model::RetryGroups retry_groups_;  // the batch, then its unique messages
    uint32_t retry_group_ = 0;
};

}  // namespace belfry::ingest
