#include "forward/forwarder.h"

#include "base/log.h"
#include "forward/archive.h"
#include "forward/blob_requests.h"
#include "forward/line_requests.h"
#include "forward/position_file.h"
#include "forward/span_requests.h"
#include "forward/stats.h"
#include "forward/uplink/uplink.h"
#include "forward/write_request.h"
#include "http/connection_config.h"
#include "http/url.h"

#include <fmt/ranges.h>
#include <pthread.h>
#include <atomic>

namespace belfry::forward {
namespace {

constexpr uint64_t POLL_BYTES_MAX = 1 << 20;  // of payload between two looks at the deadline
constexpr int64_t POLL_MS = 1'000;            // an upper bound only: appends and stops wake the thread
constexpr int64_t SAVE_MS = 5'000;            // between two saves of the position: what may be sent twice after kill -9
constexpr int64_t BROKEN_MS = 1'000;          // between two tries to read a log that cannot be read
constexpr int64_t PACING_MS = 100;
constexpr int64_t LOSS_REPORTED_MS = 3'600'000;

/// Labels of the file beside Belfry's own, which win.
model::Labels with_labels(const model::Labels& own, const std::vector<std::pair<std::string, std::string>>& more) {
    std::vector<model::Label> all;
    for (const model::Label& label : own.view())
        all.push_back(label);
    for (const auto& [name, value] : more)
        if (!value.empty() && own.get(name).empty()) all.push_back({name, value});
    return model::Labels::from(std::move(all));
}

std::unique_ptr<Outgoing> outgoing_for(const DestinationConfig& config,
                                       const Forwarder::Parts& parts,
                                       const model::Labels& external) {
    if (config.protocol == Protocol::log_lines)
        return std::make_unique<ArchiveBuilder>(std::make_unique<LineRequestBuilder>(config));
    if (config.bucket) return std::make_unique<ArchiveBuilder>(std::make_unique<SpanRequestBuilder>(config));
    if (config.protocol == Protocol::loki) return std::make_unique<LineRequestBuilder>(config);
    if (config.protocol == Protocol::blobs) return std::make_unique<BlobRequestBuilder>(config);
    if (config.protocol != Protocol::remote_write) return std::make_unique<SpanRequestBuilder>(config);
    return std::make_unique<WriteRequestBuilder>(config, external, parts.names, parts.config.labels_bytes_max);
}

std::string position_path(const std::string& directory, const std::string& name) {
    return directory + "/" + name + ".position";
}

std::string consumer_name_of(const std::string& name) {
    return "forward " + name;
}

/// In a cluster, the WAL has a newer offset than the file. A damaged file gives 0, which resends the WAL.
std::optional<uint64_t> saved_offset(const Forwarder::Parts& parts, const std::string& name) {
    if (parts.positions_in_log)
        if (const auto saved = parts.queue.positions_of(consumer_name_of(name)); !saved.empty())
            return saved.front().offset;
    const auto saved = PositionFile(parts.files, position_path(parts.dir, name)).load();
    return saved.ok() ? *saved : 0;
}

LogLimiter position_log;
LogLimiter read_log;

}  // namespace

std::string describe_overflow(const std::vector<DestinationStatus>& destinations, std::string_view limit_key) {
    std::map<std::string_view, uint64_t> totals;
    for (const DestinationStatus& one : destinations)
        if (one.overflow_items > 0) totals[one.item_name] += one.overflow_items;
    if (totals.empty()) return "";
    std::vector<std::string> counts;
    counts.reserve(totals.size());
    for (const auto& [name, count] : totals)
        counts.push_back(fmt::format("{} {}", count, name));
    return fmt::format("Dropped {}, because the backlog exceeded {}.", fmt::join(counts, " and "), limit_key);
}

class Forwarder::Destination {
  public:
    Destination(const Parts& parts, DestinationConfig destination, const model::Labels& external)
        : config(std::move(destination)),
          consumer_name(consumer_name_of(config.name)),
          parts_(parts),
          position_(parts.files, position_path(parts.dir, config.name)),
          batch_end_file_(parts.files, batch_end_path(parts.dir)),
          sender(config, parts.clock, parts.post),
          outgoing_(outgoing_for(config, parts, external)),
          topic_(static_cast<uint32_t>(outgoing_->topic())) {
        if (parts.make_pacer && config.protocol == Protocol::remote_write)
            pacer_.emplace(parts.make_pacer(consumer_name));
    }

    /// Without a saved offset, forwarding starts at `first_offset`, or else at the end of the WAL.
    Status open(std::optional<uint64_t> first_offset) {
        const uint64_t end = parts_.queue.end_offset(topic_);
        auto saved = position_.load();
        if (!saved.ok()) {
            log_error("forward", "forwarding offset lost; resending the whole WAL",
                      {{"destination", config.name}, {"error", saved.error().message}});
            done_ = parts_.queue.begin_offset(topic_);
        } else {
            done_ = std::min(saved->value_or(first_offset.value_or(end)), end);
        }
        if (!parts_.positions_in_log && (!saved.ok() || !saved->has_value())) TRY(position_.save(done_));
        consumer_ = TRY(parts_.queue.add_consumer({.name = consumer_name,
                                                   .topic = topic_,
                                                   .policy = queue::ConsumerPolicy::may_lag,
                                                   .position = done_,
                                                   .keep_bytes = parts_.config.keep_bytes,
                                                   .keep_ms = parts_.config.keep_ms,
                                                   .group = parts_.positions_in_log ? consumer_name : ""}));
        done_ = saved_ = taken_ = consumer_->position();
        if (!repeats_batches()) return {};
        if (const auto batch_end = batch_end_file_.load(); batch_end.ok())
            resend_end_ = std::min(batch_end->value_or(0), end);
        else
            log_warn("forward", "end of the last batch lost; its lines may be sent twice",
                     {{"destination", config.name}, {"error", batch_end.error().message}});
        return {};
    }

    void start() {
        if (parts_.positions_in_log && parts_.queue.positions_of(consumer_name).empty()) {
            // another node may lead before anything was sent
            const auto saved = parts_.queue.save_position({.group = consumer_name, .topic = topic_, .offset = done_});
            if (!saved.ok())
                log_warn("forward", "could not save the forwarding offset", {{"error", saved.error().message}});
        }
        thread_ = std::thread([this] {
            ::pthread_setname_np(::pthread_self(), "forward");
            run();
        });
    }

    void stop() {
        sender.stop();
        if (consumer_) consumer_->wake();
        if (thread_.joinable()) thread_.join();
    }

    [[nodiscard]] uint64_t offset() const { return done_; }
    [[nodiscard]] int64_t progress_ms() const {
        return done_ >= parts_.queue.end_offset(topic_) ? PROGRESS_IDLE : progress_ms_.load();
    }
    [[nodiscard]] uint32_t topic() const { return topic_; }
    /// Lets a forwarder that opens `directory` resend the pending request unchanged.
    [[nodiscard]] Status copy_batch_end(const std::string& directory) const {
        if (!repeats_batches()) return {};
        return PositionFile(parts_.files, batch_end_path(directory)).save(std::max(batch_end_.load(), resend_end_));
    }

    [[nodiscard]] uint64_t given_up() const { return consumer_->skipped(); }

    [[nodiscard]] bool has_recent_loss() const { return parts_.clock.monotonic_ms() < report_loss_until_ms_; }

    const DestinationConfig config;
    const std::string consumer_name;

  private:
    [[nodiscard]] std::string batch_end_path(const std::string& directory) const {
        return position_path(directory, config.name + "@batch");
    }

    void run() {
        saved_at_ms_ = parts_.clock.monotonic_ms();
        while (!sender.stopped()) {
            const bool idle = outgoing_->empty();
            const int64_t left_ms = began_ms_ + config.batch_deadline_ms - parts_.clock.monotonic_ms();
            if (!idle && left_ms <= 0 && taken_ >= resend_end_) {
                if (!outgoing_->flush(emit_)) break;
                settle();
                continue;
            }
            const auto records = consumer_->poll(idle ? POLL_MS : left_ms, POLL_BYTES_MAX);
            if (!records.ok()) {
                uint64_t more = 0;
                if (read_log.allow(&more))
                    log_error("forward", "cannot read the WAL; retrying",
                              {{"destination", config.name}, {"error", records.error().message}, {"more", more}});
                sender.pause(BROKEN_MS);
                continue;
            }
            if (!take(*records)) break;
            if (idle) began_ms_ = parts_.clock.monotonic_ms();
            count();
            if (outgoing_->empty()) settle();
            // Waiting a minute for an object to fill is not lag. The WAL keeps these records until `save`.
            if (config.bucket) consumer_->applied_up_to(taken_);
        }
        save();
    }

    /// False: stopped on the way.
    bool take(const std::vector<queue::RecordPtr>& records) {
        if (!records.empty()) polled_ = records.back()->next_offset();
        for (const queue::RecordPtr& record : records) {
            if (!wait_for_turn(record->time_ms) || !separate_resend(*record) || !outgoing_->add(*record, emit_))
                return false;
            const uint64_t next = record->next_offset();
            if (next == resend_end_ && !outgoing_->flush(emit_)) return false;
            taken_ = next;
            if (next == resend_end_) settle();
        }
        if (records.empty()) taken_ = std::max(taken_, consumer_->position());  // over what is gone
        return true;
    }

    /// False: stopped meanwhile.
    bool wait_for_turn(int64_t record_ms) {
        record_ms_ = record_ms;
        if (outgoing_->empty()) progress_ms_ = record_ms;
        while (pacer_ && !pacer_->admits(record_ms)) {
            if (!outgoing_->flush(emit_) || sender.stopped()) return false;
            settle();
            sender.pause(PACING_MS);
        }
        return true;
    }

    /// Keeps resent and new samples in separate requests. False: stopped meanwhile.
    bool separate_resend(const queue::Record& record) {
        if (config.protocol != Protocol::remote_write) return true;
        Resend resend = record.time_ms < opened_ms_ ? Resend::possibly : Resend::no;
        if (parts_.was_sent && parts_.was_sent(consumer_name, record)) resend = Resend::certainly;
        if (resend != sender.resend() && !outgoing_->flush(emit_)) return false;
        sender.set_resend(resend);
        return true;
    }

    /// A destination recognizes resent lines only in an identical request. Size and tenant end a request at the same line
    /// every time, but the deadline does not, so a restart needs to know where the last batch ended.
    [[nodiscard]] bool repeats_batches() const { return config.protocol == Protocol::loki && !parts_.positions_in_log; }

    void save_batch_end() {
        if (!repeats_batches() || taken_ < resend_end_ || batch_end_.exchange(polled_) == polled_) return;
        const Status saved = batch_end_file_.save(batch_end_);
        if (uint64_t more = 0; !saved.ok() && position_log.allow(&more))
            log_warn("forward", "could not save the end of a batch; a restart may send its lines twice",
                     {{"destination", config.name}, {"error", saved.error().message}, {"more", more}});
    }

    void note_loss() { report_loss_until_ms_ = parts_.clock.monotonic_ms() + LOSS_REPORTED_MS; }

    /// All that was taken is sent.
    void settle() {
        done_ = std::max(offset(), taken_);
        consumer_->applied_up_to(done_);
        // equal samples and spans are dropped where they arrive, equal lines are not, and a bucket drops nothing
        const bool must_save = std::exchange(has_sent_, false) && (config.protocol == Protocol::loki || config.bucket);
        if (must_save || parts_.clock.monotonic_ms() - saved_at_ms_ >= SAVE_MS) save();
    }

    void save() {
        saved_at_ms_ = parts_.clock.monotonic_ms();
        if (done_ == saved_) return;
        if (Status saved = parts_.positions_in_log ? Status() : position_.save(done_); !saved.ok()) {
            uint64_t more = 0;
            if (position_log.allow(&more))
                log_warn("forward", "could not save the forwarding offset; a crash would resend more samples",
                         {{"destination", config.name}, {"error", saved.error().message}, {"more", more}});
            return;
        }
        saved_ = done_;
        consumer_->stored_up_to(done_);  // in a cluster this writes it
    }

    void count() {
        outgoing_->take_left_out([this](const char* reason, uint64_t items) {
            counters_of(config.protocol).dropped.at({config.name, reason}).add(items);
            if (std::string_view(reason) != "histograms_off") note_loss();  // that one is configured
        });
        const uint64_t skipped = consumer_->skipped();
        if (skipped == skipped_) return;
        note_loss();
        records_given_up.at({config.name}).add(skipped - skipped_);
        log_error("forward", "records were dropped before they could be forwarded",
                  {{"destination", config.name}, {"records", skipped - skipped_}});
        skipped_ = skipped;
    }

    const Parts& parts_;
    PositionFile position_;
    PositionFile batch_end_file_;
    std::unique_ptr<queue::Consumer> consumer_;

  public:
    Sender sender;

  private:
    const std::unique_ptr<Outgoing> outgoing_;
    const uint32_t topic_;
    const Outgoing::Emit emit_ = [this](const std::string& message, uint64_t items) {
        has_sent_ = true;
        const std::string_view tenant = config.other_tenants ? std::string_view(outgoing_->tenant()) : "";
        save_batch_end();
        const Sender::Outcome outcome = sender.send(message, items, tenant, outgoing_->idempotency_key());
        if (outcome == Sender::Outcome::dropped) note_loss();
        if (outcome == Sender::Outcome::stopped) return false;
        progress_ms_ = record_ms_;
        return true;
    };
    std::optional<Pacer> pacer_;
    const int64_t opened_ms_ = parts_.clock.now_ms();
    int64_t record_ms_ = 0;  // of the record that is being added
    std::atomic<int64_t> progress_ms_ = PROGRESS_UNKNOWN;
    uint64_t polled_ = 0;                                    // below it all records were read from the WAL
    std::atomic<uint64_t> batch_end_ = 0;                    // as saved: no request has included a record from here on
    uint64_t resend_end_ = 0;                                // `batch_end_` of the previous run
    std::atomic<int64_t> report_loss_until_ms_ = INT64_MIN;  // monotonic
    uint64_t taken_ = 0;                                     // below it all records are in `outgoing_` or sent
    std::atomic<uint64_t> done_ = 0;                         // below it all are sent
    bool has_sent_ = false;                                  // since `settle`
    uint64_t saved_ = 0;
    uint64_t skipped_ = 0;
    int64_t began_ms_ = 0;  // of the oldest item that waits
    int64_t saved_at_ms_ = 0;
    std::thread thread_;
};

Forwarder::Forwarder(Parts parts) : parts_(std::move(parts)) {}

Status Forwarder::open_uplink(std::vector<DestinationConfig> destinations, const model::Labels& external) {
    // Earlier releases kept an agent's offsets in files, as a server does.
    std::map<std::string, UnsentRange> first;
    for (const DestinationConfig& one : destinations) {
        UnsentRange& range = first[one.name];
        range.from = saved_offset(parts_, one.name).value_or(first[one.starts_with_offset_of].from);
        const uint64_t batch_end = saved_offset(parts_, one.name + "@batch").value_or(0);
        if (batch_end > range.from) range = {.from = range.from, .batch_end = batch_end, .in_doubt = true};
    }
    direct_sender_ = std::make_unique<DirectSender>(destinations.front(), external, parts_.clock, parts_.post);
    constexpr uint64_t UPLINK_SAMPLES_PER_SEND = 20'000;  // the uplink splits what its link cannot take
    for (DestinationConfig& one : destinations)
        if (one.protocol == Protocol::remote_write) one.samples_per_send = UPLINK_SAMPLES_PER_SEND;
    spool_ = TRY(open_wal_spool(parts_.queue, parts_.config.keep_bytes));
    const auto make_builder = [this, external](const DestinationConfig& to) {
        return outgoing_for(to, parts_, external);
    };
    uplink_ = TRY(Uplink::open({*spool_, parts_.clock, std::move(destinations), make_builder, std::move(first)}));
    return {};
}

Result<std::unique_ptr<Forwarder>> Forwarder::open(Parts parts) {
    std::unique_ptr<Forwarder> out(new Forwarder(std::move(parts)));
    const ForwardConfig& config = out->parts_.config;
    Destinations read = out->parts_.destinations.value_or(Destinations());
    if (!out->parts_.destinations && !config.file.empty())
        read = TRY(load_destinations(out->parts_.files, config.file));
    for (const std::string& warning : read.warnings)
        log_warn("forward", "the file has unsupported settings", {{"file", config.file}, {"what", warning}});
    const size_t server_samples_index = read.list.size();  // the first of `destinations_at`
    if (!config.to.empty()) {
        TRY(http::parse_url(config.to).context("forward.to"));
        const http::ConnectionOptions connection =
            TRY(http::load_connection_options(config.to_http_config_file, read.warnings));
        for (DestinationConfig& one : destinations_at(config.to, {config.to_key, config.to_key_file})) {
            one.tls = connection.tls;
            one.proxy = connection.proxy;
            read.list.push_back(std::move(one));
        }
    }
    if (read.list.empty()) return out;
    const model::Labels external = with_labels(out->parts_.external_labels, read.external_labels);
    TRY(out->parts_.files.make_dirs(out->parts_.dir));
    if (config.only && !config.to.empty()) {
        TRY(out->open_uplink({read.list.begin() + static_cast<ptrdiff_t>(server_samples_index), read.list.end()},
                             external));
        read.list.resize(server_samples_index);
    }
    for (DestinationConfig& destination : read.list) {
        auto one = std::make_unique<Destination>(out->parts_, std::move(destination), external);
        std::optional<uint64_t> first_offset;
        if (!one->config.former_name.empty()) first_offset = saved_offset(out->parts_, one->config.former_name);
        for (const auto& earlier : out->destinations_)
            if (earlier->config.name == one->config.starts_with_offset_of) first_offset = earlier->offset();
        TRY(one->open(first_offset).context("destination {}", one->config.name));
        if (out->destinations_.size() == server_samples_index) {
            out->server_samples_ = one.get();
            out->direct_sender_ =
                std::make_unique<DirectSender>(one->config, external, out->parts_.clock, out->parts_.post);
        }
        out->destinations_.push_back(std::move(one));
    }
    return out;
}

Forwarder::~Forwarder() {
    stop();
}

void Forwarder::start() {
    if (uplink_) uplink_->start();
    for (const auto& destination : destinations_)
        destination->start();
}

void Forwarder::stop() {
    if (uplink_) uplink_->stop();
    for (const auto& destination : destinations_)
        destination->sender.stop();
    for (const auto& destination : destinations_)
        destination->stop();
}

bool Forwarder::is_server_disk_full() const {
    if (uplink_) return uplink_->status().front().trouble.find(queue::DISK_FULL_ERROR) != std::string::npos;
    return server_samples_ != nullptr &&
           server_samples_->sender.trouble().find(queue::DISK_FULL_ERROR) != std::string::npos;
}

std::vector<DestinationStatus> Forwarder::status() const {
    std::vector<DestinationStatus> out;
    if (uplink_) out = uplink_->status();
    for (const auto& d : destinations_)
        out.push_back({d->consumer_name, d->config.file.empty() ? d->config.url : d->config.file, d->sender.trouble(),
                       d->given_up(), d->sender.rejection_status(), d->has_recent_loss(), d->progress_ms(),
                       d->config.protocol == Protocol::remote_write, std::nullopt, d->sender.rejection()});
    return out;
}

Result<std::map<uint32_t, uint64_t>> Forwarder::copy_offsets(const std::string& directory) const {
    std::map<uint32_t, uint64_t> out;
    for (const auto& destination : destinations_) {
        const uint64_t offset = destination->offset();
        TRY(parts_.files.make_dirs(directory));
        TRY(PositionFile(parts_.files, position_path(directory, destination->config.name)).save(offset));
        TRY(destination->copy_batch_end(directory));
        uint64_t& lowest = out.try_emplace(destination->topic(), offset).first->second;
        lowest = std::min(lowest, offset);
    }
    return out;
}

}  // namespace belfry::forward
