#include "forward/uplink/uplink.h"

#include "base/hash.h"
#include "base/log.h"
#include "forward/stats.h"
#include "forward/uplink/format.h"

#include <pthread.h>
#include <algorithm>
#include <random>

namespace belfry::forward {
namespace {

constexpr int64_t NEVER_MS = INT64_MAX;
constexpr int64_t UPLINK_IDLE_MS = 5'000;  // also how soon an idle agent notices a clock step
constexpr int64_t UPLINK_BACKOFF_MS_MIN = 250;
constexpr int64_t FORBIDDEN_TENANT_BACKOFF_MS = 60'000;
constexpr int64_t FORBIDDEN_TENANT_KEPT_MS = 86'400'000;
// An item that is too large for a proxy is retried after this time, and takes at most a tenth of the link.
constexpr int64_t OVERSIZED_RETRY_MS = 10'000;
constexpr int64_t OVERSIZED_RETRY_FACTOR = 10;
constexpr std::string_view OVERSIZED_ERROR =
    "HTTP 413 (not from Belfry) for a single item; raise the proxy's body size limit";
constexpr int64_t LOSS_SHOWN_MS = 3'600'000;
// Between two checkpoints at most. They release the spool, and limit the samples that a crash sends again.
constexpr int64_t CHECKPOINT_MS = 300'000;
constexpr uint64_t CHECKPOINT_BYTES = 1 << 20;
// A request with a checkpoint costs a sync, about 40 KB of writes on ext4. After a burst, small ones are therefore spaced out.
constexpr size_t TRICKLE_BYTES = 4 << 10;
constexpr int64_t TRICKLE_MS = 8'000;
constexpr int64_t TRICKLE_BURST = 10;

LogLimiter checkpoint_log;
LogLimiter overflow_log;

std::string items_key_of(const DestinationConfig& config) {
    return config.name + "@items";
}

Link::Exchange http_exchange(const DestinationConfig& config, Clock& clock, int cancel_fd) {
    const auto connection = std::make_shared<http::FetchConnection>(
        clock, http::parse_url(config.url).value(), http::ConnectionOptions{config.tls, config.proxy}, cancel_fd);
    return [connection](const http::FetchRequest& request) { return connection->send(request); };
}

/// Without a checkpoint, whatever is gone from the spool was delivered.
UnsentRange first_range(const Uplink::Parts& parts, const std::string& name, queue::Topic topic) {
    const uint64_t begin = parts.spool.begin_offset(topic);
    const uint64_t end = parts.spool.end_offset(topic);
    const auto found = parts.first_ranges.find(name);
    if (found == parts.first_ranges.end() || found->second.from < begin) return {.from = begin};
    const UnsentRange& range = found->second;
    return std::max(range.from, range.batch_end) <= end ? range : UnsentRange{.from = std::min(range.from, end)};
}

}  // namespace

/// One destination: a signal of the default tenant, or of all others. Times are monotonic.
struct Uplink::Stream {
    Stream(const Parts& parts, const DestinationConfig& to, const ClockSteps& steps, const Checkpoint& saved)
        : config(to),
          reader("forward " + to.name),
          sender(to, parts.clock, [](const auto&...) { return Post(); }),
          builder(parts.make_builder(to)),
          topic(builder->topic()),
          backlog(to.protocol,
                  *builder,
                  parts.spool,
                  steps,
                  saved.streams.contains(to.name) ? saved.streams.at(to.name)
                                                  : std::vector{first_range(parts, to.name, topic)}),
          inherited_end(first_range(parts, to.name, topic).batch_end) {}

    /// Any thread. An error ends with the last waiting record, even if that was dropped instead of delivered.
    [[nodiscard]] std::string trouble() const {
        std::string out = sender.trouble();
        if (has_oversized && (out.empty() || out == sender.rejection())) return std::string(OVERSIZED_ERROR);
        return waiting_records > 0 || out == sender.rejection() ? out : "";
    }

    void note_loss(const Clock& clock) { loss_shown_until_ms = clock.monotonic_ms() + LOSS_SHOWN_MS; }

    const DestinationConfig& config;
    const std::string reader;
    Sender sender;  // for its headers, counters and last error
    const std::unique_ptr<Outgoing> builder;
    const queue::Topic topic;
    Backlog backlog;
    // An earlier release may have delivered any message of the batch that ends here. The server recognizes only whole ones.
    uint64_t inherited_end;
    int64_t batch_due_ms = NEVER_MS;
    int64_t retry_ms = INT64_MIN;
    int64_t backoff_ms = 0;
    int64_t trickle_due_ms = INT64_MIN;
    uint64_t catch_up_offset = 0;  // what is below it and not sent by `catch_up_ms` is deferred
    int64_t catch_up_ms = 0;
    int64_t overflow_shown_until_ms = INT64_MIN;
    uint64_t oldest_offset = OPEN_END;  // of `oldest_ms`

    // for `status`
    std::atomic<uint64_t> waiting_records = 0;
    std::atomic<int64_t> oldest_ms = NEVER_MS;  // wall time
    std::atomic<uint64_t> lost_records = 0;
    std::atomic<uint64_t> overflow_items = 0;
    std::atomic<bool> has_oversized = false;
    std::atomic<int64_t> loss_shown_until_ms = INT64_MIN;
    std::atomic<bool> waits_for_clock = false;
};

Uplink::Uplink(Parts parts)
    : parts_(std::move(parts)),
      link_(
          parts_.clock,
          parts_.destinations.front(),
          parts_.exchange ? parts_.exchange : http_exchange(parts_.destinations.front(), parts_.clock, canceled_.fd())),
      checkpoint_ms_(parts_.clock.monotonic_ms()) {}

Uplink::~Uplink() {
    stop();
}

Result<std::unique_ptr<Uplink>> Uplink::open(Parts parts) {
    TRY(http::parse_url(parts.destinations.front().url).context("server URL"));
    std::unique_ptr<Uplink> out(new Uplink(std::move(parts)));
    const Parts& with = out->parts_;
    out->checkpoint_ = TRY(with.spool.load_checkpoint());
    std::random_device random;
    Checkpoint saved{.id = uint64_t{random()} << 32 | random()};
    if (!out->checkpoint_.empty()) saved = TRY(Checkpoint::decode(out->checkpoint_));
    out->id_ = saved.id;
    const ClockSteps& steps = out->steps_.emplace(with.clock, with.uptime_ms, with.spool, saved.corrections);
    for (const DestinationConfig& config : with.destinations) {
        Stream& stream = *out->streams_.emplace_back(std::make_unique<Stream>(with, config, steps, saved));
        const auto restore = [&](const std::string& key, std::atomic<uint64_t>& count) {
            const auto lost = saved.unreported_losses.find(key);
            if (lost == saved.unreported_losses.end()) return;
            out->unreported_losses_.insert(*lost);
            count = lost->second;
            stream.note_loss(with.clock);
        };
        restore(config.name, stream.lost_records);
        restore(items_key_of(config), stream.overflow_items);
        TRY(with.spool.add_reader(stream.reader, stream.topic, stream.backlog.first_offset()));
    }
    out->observe_clock();
    return out;
}

void Uplink::start() {
    thread_ = std::async(std::launch::async, [this] {
        ::pthread_setname_np(::pthread_self(), "uplink");
        run();
    });
}

void Uplink::run() {
    while (!draining_)
        (void)parts_.spool.watch().wait(step());
    for (const auto& stream : streams_)
        stream->retry_ms = INT64_MIN;
    while (!canceled_.wait(0) && step() == 0) {
    }
    observe_clock();
    save_checkpoint();
}

void Uplink::stop(int64_t drain_ms) {
    if (!thread_.valid()) return;
    if (drain_ms == 0) canceled_.raise();
    draining_ = true;
    parts_.spool.watch().wake();
    thread_.wait_for(std::chrono::milliseconds(drain_ms));
    canceled_.raise();
    thread_.get();
}

void Uplink::observe_clock() {
    if (!steps_->observe()) return;
    for (const auto& stream : streams_)
        stream->backlog.unload();
    link_.reset();  // for the server to confirm the new time
    save_checkpoint();
}

int64_t Uplink::step() {
    const Clock& clock = parts_.clock;
    observe_clock();
    handshake_ = {};
    drop_overflow();
    for (const auto& stream : streams_)
        if (current_due_ms(*stream) <= clock.monotonic_ms()) send_current(*stream);
    for (size_t i = 0; i < streams_.size(); ++i) {
        Stream& stream = *streams_[deferred_turn_++ % streams_.size()];
        if (deferred_due_ms(stream) > clock.monotonic_ms()) continue;
        send(stream, *stream.backlog.deferred(clock.monotonic_ms()));
        break;
    }
    const int64_t now_ms = clock.monotonic_ms();
    int64_t due_ms = now_ms + UPLINK_IDLE_MS;
    for (const auto& stream : streams_) {
        publish(*stream);
        due_ms = std::min({due_ms, current_due_ms(*stream), deferred_due_ms(*stream)});
    }
    if (unsaved_bytes_ >= CHECKPOINT_BYTES || now_ms - checkpoint_ms_ >= CHECKPOINT_MS) save_checkpoint();
    return std::max(due_ms, now_ms) - now_ms;
}

void Uplink::drop_overflow() {
    bool has_dropped = false;
    for (const auto& stream : streams_) {
        stream->backlog.prune();
        const Result<bool> dropped = stream->backlog.drop_overflow();
        if (uint64_t more = 0; !dropped.ok() && overflow_log.allow(&more))
            log_error("forward", "cannot read the full backlog", {{"error", dropped.error().message}, {"more", more}});
        has_dropped = has_dropped || (dropped.ok() && *dropped);
        stream->backlog.prune();
        publish_losses(*stream);
    }
    if (has_dropped) save_checkpoint();  // with the counts, before the spool deletes the records
}

bool Uplink::is_sendable(const Stream& stream, const Backlog::Range& range) const {
    return range.unsent.from < std::min(parts_.spool.end_offset(stream.topic), steps_->held_from(stream.topic));
}

int64_t Uplink::current_due_ms(Stream& stream) const {
    if (!is_sendable(stream, stream.backlog.current())) return stream.batch_due_ms = NEVER_MS;
    if (stream.batch_due_ms == NEVER_MS)
        stream.batch_due_ms =
            std::max(parts_.clock.monotonic_ms() + stream.config.batch_deadline_ms, stream.trickle_due_ms);
    return draining_ ? stream.retry_ms : std::max(stream.batch_due_ms, stream.retry_ms);
}

int64_t Uplink::deferred_due_ms(Stream& stream) const {
    const Backlog::Range* range = stream.backlog.deferred(parts_.clock.monotonic_ms());
    return range != nullptr && is_sendable(stream, *range) ? stream.retry_ms : NEVER_MS;
}

void Uplink::send_current(Stream& stream) {
    Backlog& backlog = stream.backlog;
    const int64_t now_ms = parts_.clock.monotonic_ms();
    const uint64_t end = std::min(parts_.spool.end_offset(stream.topic), steps_->held_from(stream.topic));
    if (now_ms >= stream.catch_up_ms && backlog.current().unsent.from < stream.catch_up_offset)
        backlog.defer_below(stream.catch_up_offset);
    if (backlog.current().unsent.from >= stream.catch_up_offset) {
        stream.catch_up_offset = end;
        stream.catch_up_ms = now_ms + CATCH_UP_MS;
    }
    send(stream, backlog.current());
    if (backlog.current().unsent.from >= end) stream.batch_due_ms = NEVER_MS;
}

Status Uplink::connect(const Stream& stream) {
    if (!link_.needs_handshake() || !handshake_.ok()) return handshake_;
    const Result<std::optional<int64_t>> server_ms = link_.handshake(stream.sender);
    if (!server_ms.ok()) return handshake_ = server_ms.error();
    observe_clock();  // a step during the handshake must not look like a clock that was right all along
    steps_->compare(*server_ms);
    return {};
}

void Uplink::send(Stream& stream, Backlog::Range& wanted) {
    Backlog::Range* const in_doubt = stream.backlog.in_doubt();
    const int64_t began_ms = parts_.clock.monotonic_ms();
    const Status sent = send_piece(stream, in_doubt != nullptr ? *in_doubt : wanted);
    const int64_t took_ms = parts_.clock.monotonic_ms() - began_ms;
    const bool is_too_slow = took_ms > 2 * stream.config.timeout_ms;
    if (!sent.ok()) {
        if (!canceled_.wait(0)) (void)stream.sender.account(sent.error(), 0, 0);
        // A single item that is too large for the link must leave time for the other streams.
        back_off(stream, is_too_slow ? took_ms : 0);
    }
    // The earlier release would have timed out on this message, so it can be split after all.
    if (Backlog::Range* const failed = stream.backlog.in_doubt();
        is_too_slow && failed != nullptr && failed->unsent.from < stream.inherited_end) {
        stream.inherited_end = 0;
        failed->unsent.in_doubt = false;
    }
    stream.backlog.prune();
}

Result<Link::Request> Uplink::fit_to_link(Stream& stream, Backlog::Range& range) {
    const auto shrinks = [&] {
        return !range.unsent.in_doubt && range.unsent.from >= stream.inherited_end &&
               range.pieces.front().estimated_bytes > link_.request_bytes() && stream.backlog.split(range);
    };
    while (true) {
        if (shrinks()) continue;
        Link::Request request = TRY(link_.encode(stream.sender, hash64(stream.config.name, id_), range.pieces.front()));
        range.pieces.front().estimated_bytes = request.body.size();
        if (!shrinks()) return request;
    }
}

Status Uplink::send_piece(Stream& stream, Backlog::Range& range) {
    // Loading comes first, so that a stream without data of its own advances offline and reports no error.
    TRY(stream.backlog.load(range).context("read the backlog"));
    if (range.pieces.empty()) return {};
    TRY(connect(stream));
    const UnsentRange unsent = range.unsent;
    if (unsent.is_untouched() && unsent.batch_end > steps_->held_from(stream.topic))
        range = {{.from = unsent.from, .to = unsent.to}};
    if (range.pieces.empty()) return {};  // the handshake has shown that the clock is wrong, or has just been set
    Link::Request request = TRY(fit_to_link(stream, range));
    if (stream.config.protocol != Protocol::remote_write && !std::exchange(range.unsent.in_doubt, true))
        save_checkpoint();
    const int64_t began_ms = parts_.clock.monotonic_ms();
    PostAnswer answer = TRY(link_.send(request));
    if (answer.status == UNKNOWN_DICTIONARY_STATUS) {
        request = TRY(fit_to_link(stream, range));
        answer = TRY(link_.send(request));
    }
    const uint64_t items = range.pieces.front().content.items;
    const Verdict verdict = stream.sender.account(answer, request.body.size(), items);
    const bool is_forbidden = answer.status == 403 && stream.config.other_tenants;
    if (is_forbidden && !answer.is_foreign && is_abandoned(stream, range)) {
        (void)stream.sender.drop("refused", items, answer.status, "HTTP 403; other tenants require an admin key");
        stream.note_loss(parts_.clock);
        stream.backlog.pop(range);
        return {};
    }
    if (verdict == Verdict::again) {
        // A server that doubts its own clock postpones data from its future. That must not block what follows.
        if (answer.body.find(".future_max): retry later") != std::string::npos) {
            range.unsent.in_doubt = false;
            if (&range == &stream.backlog.current()) stream.backlog.defer_below(parts_.spool.end_offset(stream.topic));
        }
        back_off(stream, retry_after_ms(answer.retry_after, parts_.clock.now_ms())
                             .value_or(is_forbidden ? FORBIDDEN_TENANT_BACKOFF_MS : 0));
        return {};
    }
    stream.backoff_ms = 0;
    if (verdict == Verdict::taken) {
        steps_->note_delivery();
        unreported_losses_.clear();
    }
    if (range.unsent.in_doubt && request.body.size() < TRICKLE_BYTES) {
        const int64_t now_ms = parts_.clock.monotonic_ms();
        stream.trickle_due_ms =
            std::clamp(stream.trickle_due_ms, now_ms - TRICKLE_BURST * TRICKLE_MS, now_ms) + TRICKLE_MS;
    }
    range.unsent.in_doubt = false;
    if (verdict == Verdict::split) {
        if (stream.backlog.split(range)) return {};
        if (answer.is_foreign) {
            postpone_oversized(stream, range, parts_.clock.monotonic_ms() - began_ms);
            return {};
        }
        (void)stream.sender.drop("too_large", items, answer.status, "HTTP 413");
    }
    if (verdict != Verdict::taken) stream.note_loss(parts_.clock);
    stream.backlog.pop(range);
    return {};
}

void Uplink::postpone_oversized(Stream& stream, Backlog::Range& range, int64_t took_ms) {
    const int64_t pause_ms = std::max(OVERSIZED_RETRY_MS, OVERSIZED_RETRY_FACTOR * took_ms);
    if (!stream.backlog.has_postponed())
        log_warn("forward", "request to destination failed; retrying",
                 {{"destination", stream.config.name}, {"error", OVERSIZED_ERROR}});
    requests_retried.at({stream.config.name}).add();
    if (!stream.backlog.postpone(range, parts_.clock.monotonic_ms() + pause_ms)) back_off(stream, pause_ms);
}

/// Data that the key may not write holds every later segment of the spool, and would eventually fill the disk.
bool Uplink::is_abandoned(const Stream& stream, const Backlog::Range& range) const {
    // A single 403, or one that the default tenant gets too, may come from a proxy or a downgraded server.
    if (stream.backoff_ms == 0 || streams_.front()->backoff_ms != 0) return false;
    const auto newest = parts_.spool.read(stream.topic, range.unsent.batch_end - 1, 1);
    return newest.ok() && !newest->empty() &&
           newest->front()->time_ms < parts_.clock.settled_ms() - FORBIDDEN_TENANT_KEPT_MS;
}

void Uplink::back_off(Stream& stream, int64_t at_least_ms) const {
    stream.backoff_ms = std::clamp(2 * stream.backoff_ms, UPLINK_BACKOFF_MS_MIN, stream.config.max_backoff_ms);
    stream.retry_ms =
        parts_.clock.monotonic_ms() + std::clamp(at_least_ms, stream.backoff_ms, Sender::RETRY_AFTER_MS_MAX);
    // An outage restarts the time to catch up, but occasional failures must not keep current data waiting.
    if (stream.backoff_ms > 2 * UPLINK_BACKOFF_MS_MIN) stream.catch_up_offset = 0;
}

void Uplink::publish_losses(Stream& stream) {
    const DestinationConfig& config = stream.config;
    stream.builder->take_left_out([&](const char* reason, uint64_t items) {
        counters_of(config.protocol).dropped.at({config.name, reason}).add(items);
        stream.note_loss(parts_.clock);
    });
    if (const uint64_t lost = stream.backlog.take_lost_records(); lost > 0) {
        stream.lost_records += lost;
        unreported_losses_[config.name] += lost;
        records_given_up.at({config.name}).add(lost);
        stream.note_loss(parts_.clock);
        if (uint64_t more = 0; overflow_log.allow(&more))
            log_error("forward", "records were dropped before they could be forwarded",
                      {{"destination", config.name}, {"records", lost}, {"more", more}});
    }
    if (const uint64_t items = stream.backlog.take_dropped_items(); items > 0) {
        stream.overflow_items += items;
        unreported_losses_[items_key_of(config)] += items;
        const ItemCounters counters = counters_of(config.protocol);
        counters.dropped.at({config.name, "overflow"}).add(items);
        log_error("forward", "the backlog is full; dropped its oldest data",
                  {{"destination", config.name}, {counters.items, items}});
    }
    // A loss is shown for an hour from when the server can be told.
    if (unreported_losses_.contains(config.name)) stream.note_loss(parts_.clock);
    if (unreported_losses_.contains(items_key_of(config))) {
        stream.note_loss(parts_.clock);
        stream.overflow_shown_until_ms = stream.loss_shown_until_ms;
    }
    if (parts_.clock.monotonic_ms() >= stream.overflow_shown_until_ms) stream.overflow_items = 0;
}

void Uplink::publish(Stream& stream) {
    publish_losses(stream);
    stream.has_oversized = stream.backlog.has_postponed();
    unsaved_bytes_ += stream.backlog.take_read_bytes();
    const uint64_t first = stream.backlog.first_offset();
    parts_.spool.advance(stream.reader, first);
    stream.waiting_records = stream.backlog.record_count();
    stream.waits_for_clock = parts_.spool.end_offset(stream.topic) > std::max(first, steps_->held_from(stream.topic));
    if (stream.waiting_records == 0) {
        stream.oldest_ms = NEVER_MS;
    } else if (std::exchange(stream.oldest_offset, first) != first) {
        const auto oldest = parts_.spool.read(stream.topic, first, 1);
        if (oldest.ok() && !oldest->empty()) stream.oldest_ms = oldest->front()->time_ms;
    }
}

void Uplink::save_checkpoint() {
    checkpoint_ms_ = parts_.clock.monotonic_ms();
    unsaved_bytes_ = 0;
    Checkpoint state{.id = id_, .streams = {}, .corrections = steps_->save(), .unreported_losses = unreported_losses_};
    for (const auto& stream : streams_) {
        state.streams[stream->config.name] = stream->backlog.save();
        parts_.spool.advance(stream->reader, stream->backlog.first_offset());
    }
    std::string encoded = state.encode();
    if (encoded == checkpoint_) return;
    // Sending goes on after an error, because only delivery frees a full disk.
    const Status saved = parts_.spool.save_checkpoint(encoded);
    if (saved.ok()) checkpoint_ = std::move(encoded);
    if (uint64_t more = 0; !saved.ok() && checkpoint_log.allow(&more))
        log_warn("forward", "cannot save the checkpoint; a restart may send data twice",
                 {{"error", saved.error().message}, {"more", more}});
}

std::vector<DestinationStatus> Uplink::status() const {
    const int64_t now_ms = parts_.clock.now_ms();
    std::vector<DestinationStatus> out;
    out.reserve(streams_.size());
    for (const auto& stream : streams_)
        out.push_back({.consumer = stream->reader,
                       .url = stream->config.url,
                       .trouble = stream->waits_for_clock
                                      ? "this host's clock is far behind; data is buffered until NTP sets it"
                                      : stream->trouble(),
                       .records_given_up = stream->lost_records,
                       .rejection_status = stream->has_oversized ? 413 : stream->sender.rejection_status(),
                       .has_recent_loss = parts_.clock.monotonic_ms() < stream->loss_shown_until_ms,
                       .is_remote_write = stream->config.protocol == Protocol::remote_write,
                       .backlog = {{stream->waiting_records, now_ms - std::min(now_ms, stream->oldest_ms.load())}},
                       .rejection = stream->sender.rejection(),
                       .overflow_items = stream->overflow_items,
                       .item_name = counters_of(stream->config.protocol).items});
    return out;
}

}  // namespace belfry::forward
