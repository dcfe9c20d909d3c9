#include "forward/sender.h"

#include "base/base64.h"
#include "base/log.h"
#include "base/number.h"
#include "base/text.h"
#include "base/url_secrets.h"
#include "codec/compress.h"
#include "codec/otlp_response.h"
#include "forward/archive.h"
#include "forward/path_tokens.h"
#include "forward/server_check.h"
#include "forward/span_file.h"
#include "forward/split_request.h"
#include "forward/stats.h"
#include "forward/write_request_v2.h"
#include "http/fetch.h"

#include <sys/eventfd.h>
#include <unistd.h>

namespace belfry::forward {
namespace {

constexpr size_t SECRET_BYTES_MAX = 64 << 10;
constexpr size_t BODY_SHOWN_BYTES = 200;
constexpr size_t REJECTION_SHOWN_BYTES = 900;  // all of Belfry's JSON response, so that it can be parsed
constexpr uint64_t ANSWER_BYTES_MAX = 1 << 20;
constexpr uint64_t REMOTE_WRITE_ANSWER_BYTES_MAX = 16 << 20;  // Prometheus lists every rejected sample with its labels
constexpr int64_t CONNECT_MS = 10'000;
constexpr int64_t V2_BACKOFF_MS = 60'000;

LogLimiter refused_log;
LogLimiter failed_log;

/// How requests of a protocol look. Not every receiver of lines can unpack them.
struct Form {
    const char* content_type;
    codec::Coding coding;
};
const Form& form_of(const DestinationConfig& config) {
    static constexpr Form ARCHIVE{"application/x-ndjson", codec::Coding::gzip};
    if (config.bucket) return ARCHIVE;
    static constexpr Form FORMS[] = {
        {"application/x-protobuf", codec::Coding::snappy},   {"application/x-protobuf", codec::Coding::gzip},
        {"application/x-ndjson", codec::Coding::identity},   {"application/x-protobuf", codec::Coding::snappy},
        {"application/x-protobuf", codec::Coding::identity}, {"application/x-ndjson", codec::Coding::identity}};
    return FORMS[static_cast<size_t>(config.protocol)];
}

Verdict judge_for(const DestinationConfig& config, const PostAnswer& answer) {
    const bool is_success = answer.status / 100 == 2;
    // A bucket never rejects the content: its 400 means an expired token or a wrong region.
    if (config.bucket) return is_success ? Verdict::taken : Verdict::again;
    // JSON lines go to arbitrary endpoints, which may confirm them with a web page
    if (config.protocol == Protocol::span_lines && is_success) return Verdict::taken;
    return judge(answer.status, answer.body, answer.is_foreign);
}

std::string describe_answer(const PostAnswer& answer) {
    return fmt::format("HTTP {}{} {}", answer.status, answer.is_foreign ? FOREIGN_RESPONSE_NOTE : "",
                       answer.body.substr(0, BODY_SHOWN_BYTES));
}

/// Belfry's 400 begins with "5 of 286 samples rejected, the rest were stored". Any other rejects all `items`.
uint64_t rejected_count(std::string_view body, uint64_t items) {
    const size_t end = body.find(" rejected, the rest were stored");
    if (end == std::string_view::npos) return items;
    const std::string_view counts = body.substr(0, body.rfind(" of ", end));
    return std::min(parse_uint(counts.substr(counts.find_last_not_of("0123456789") + 1)).value_or(items), items);
}

Result<std::string> secret_of(const Secret& secret) {
    if (secret.file.empty()) return secret.text;
    std::string out = TRY(read_text(secret.file, SECRET_BYTES_MAX));
    while (!out.empty() && (out.back() == '\n' || out.back() == '\r' || out.back() == ' '))
        out.pop_back();
    return out;
}

}  // namespace

Post post_to(const DestinationConfig& config, Clock& clock, int cancel_fd) {
    if (config.bucket) return archive_post(config, clock, cancel_fd);
    return config.file.empty() ? http_post(config, clock, cancel_fd) : file_post(config);
}

Post http_post(const DestinationConfig& config, Clock& clock, int cancel_fd) {
    auto url = http::parse_url(config.url);
    INVARIANT(url.ok(), "the URL was read with the configuration");
    auto connection = std::make_shared<http::FetchConnection>(
        clock, *std::move(url), http::ConnectionOptions{config.tls, config.proxy}, cancel_fd);
    const uint64_t bytes_max =
        config.protocol == Protocol::remote_write ? REMOTE_WRITE_ANSWER_BYTES_MAX : ANSWER_BYTES_MAX;
    const auto check = config.uplink_target.empty() ? nullptr : std::make_shared<ServerCheck>(config.uplink_target);
    return [connection, check, bytes_max, target = config.target, timeout_ms = config.timeout_ms](
               const auto& headers, const std::string& body) -> Result<PostAnswer> {
        const http::FetchRequest request{.method = "POST",
                                         .target = target,
                                         .headers = headers,
                                         .body = body,
                                         .timeout_ms = timeout_ms,
                                         .connect_timeout_ms = std::min(timeout_ms, CONNECT_MS),
                                         .body_bytes_max = bytes_max,
                                         .progress_resets_timeout = true};
        auto answer = TRY(connection->send(request));
        const bool is_foreign =
            check && check->is_foreign(request, answer, [&](const auto& next) { return connection->send(next); });
        std::optional<uint64_t> written = parse_uint(answer.header("x-prometheus-remote-write-samples-written"));
        if (written) *written += parse_uint(answer.header("x-prometheus-remote-write-histograms-written")).value_or(0);
        // An error page can quote the URL, and is shown in the status and the log.
        if (answer.status / 100 != 2)
            answer.body = hide_quoted_secrets(with_path_tokens_hashed(std::move(answer.body), target), target);
        return PostAnswer{.status = answer.status,
                          .retry_after = std::string(answer.header("retry-after")),
                          .body = std::move(answer.body),
                          .written_samples = written,
                          .is_foreign = is_foreign};
    };
}

std::optional<int64_t> retry_after_ms(std::string_view header, int64_t now_ms) {
    if (const auto seconds = parse_uint(header)) {
        return static_cast<int64_t>(std::min<uint64_t>(*seconds, 86'400)) * 1000;
    }
    // "Sun, 06 Nov 1994 08:49:37 GMT" (RFC 9110, 5.6.7)
    std::tm parts{};
    const std::string text(header);
    const char* end = ::strptime(text.c_str(), "%a, %d %b %Y %H:%M:%S GMT", &parts);
    if (end == nullptr || *end != '\0') return std::nullopt;
    return std::max<int64_t>(0, static_cast<int64_t>(::timegm(&parts)) * 1000 - now_ms);
}

Sender::Sender(const DestinationConfig& config, Clock& clock, const MakePost& make_post)
    : config_(config),
      clock_(clock),
      cancel_fd_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
      post_(make_post(config, clock, cancel_fd_)) {}

Sender::~Sender() {
    if (cancel_fd_ >= 0) ::close(cancel_fd_);
}

void Sender::stop() {
    const uint64_t one = 1;
    // without the event a request under way runs into its timeout
    if (cancel_fd_ >= 0 && ::write(cancel_fd_, &one, sizeof one) < 0)
        log_warn("forward", "a request was not canceled", {});
    const std::lock_guard lock(mutex_);
    stopped_ = true;
    changed_.notify_all();
}

bool Sender::stopped() const {
    const std::lock_guard lock(mutex_);
    return stopped_;
}

std::string Sender::trouble() const {
    const std::lock_guard lock(mutex_);
    return trouble_;
}

std::string Sender::rejection() const {
    const std::lock_guard lock(mutex_);
    return rejection_;
}

int Sender::rejection_status() const {
    const std::lock_guard lock(mutex_);
    if (status_ / 100 == 2) return trouble_ == rejection_ ? 0 : status_;  // 0 for a partial success
    return status_ >= 300 && status_ < 500 && status_ != 408 && status_ != 429 ? status_ : 0;
}

void Sender::set_trouble(std::string text, int status) {
    std::ranges::replace_if(
        text, [](char c) { return c == '\n' || c == '\r'; }, ' ');
    text.erase(text.find_last_not_of(' ') + 1);
    const std::lock_guard lock(mutex_);
    status_ = status;
    trouble_ = std::move(text);
}

void Sender::pause(int64_t ms) {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, std::chrono::milliseconds(ms), [this] { return stopped_; });
}

Result<std::vector<std::pair<std::string, std::string>>> Sender::credentials(std::string_view tenant) const {
    auto out = config_.headers;
    if (!tenant.empty()) out.emplace_back("X-Scope-OrgID", tenant);
    if (config_.basic_auth) {
        const std::string user = TRY(secret_of(config_.basic_auth->first));
        const std::string password = TRY(secret_of(config_.basic_auth->second));
        out.emplace_back("Authorization", "Basic " + encode_base64(user + ":" + password));
    }
    for (const auto& header : config_.file_headers)
        out.emplace_back(header.name, header.prefix + TRY(secret_of({.text = "", .file = header.file})));
    return out;
}

Result<std::vector<std::pair<std::string, std::string>>> Sender::headers(std::string_view tenant,
                                                                         std::string_view key,
                                                                         bool is_v2) const {
    auto out = TRY(credentials(tenant));
    if (!key.empty()) out.emplace_back(IDEMPOTENCY_KEY_HEADER, key);
    const Form& form = form_of(config_);
    out.emplace_back("Content-Type",
                     is_v2 ? "application/x-protobuf;proto=io.prometheus.write.v2.Request" : form.content_type);
    if (form.coding != codec::Coding::identity) out.emplace_back("Content-Encoding", codec::to_string(form.coding));
    if (config_.protocol == Protocol::remote_write)
        out.emplace_back("X-Prometheus-Remote-Write-Version", is_v2 ? "2.0.0" : "0.1.0");
    out.emplace_back("User-Agent", "belfry");
    return out;
}

std::string Sender::compressed(std::string_view message) const {
    return codec::compress(form_of(config_).coding, message);
}

Sender::Outcome Sender::count_success(const PostAnswer& answer, size_t bytes, uint64_t items) {
    const codec::OtlpPartialSuccess partial =
        config_.protocol == Protocol::otlp ? codec::read_otlp_response(answer.body) : codec::OtlpPartialSuccess{};
    return count_taken(bytes, items, std::min(partial.rejected, items), answer.status, partial.message);
}

Verdict Sender::account(const Result<PostAnswer>& answer, size_t bytes, uint64_t items) {
    const Verdict verdict = answer.ok() ? judge_for(config_, *answer) : Verdict::again;
    if (verdict == Verdict::taken)
        return count_success(*answer, bytes, items) == Outcome::taken ? verdict : Verdict::dropped;
    const std::string said = answer.ok() ? describe_answer(*answer) : answer.error().message;
    if (verdict == Verdict::dropped) {
        const uint64_t rejected = rejected_count(answer->body, items);
        counters_of(config_.protocol).sent.at({config_.name}).add(items - rejected);
        (void)drop("refused", rejected, answer->status,
                   fmt::format("HTTP {} {}", answer->status, answer->body.substr(0, REJECTION_SHOWN_BYTES)));
    }
    if (verdict != Verdict::again) return verdict;
    requests_retried.at({config_.name}).add();
    const std::string before = trouble();
    set_trouble(said, answer.ok() ? answer->status : 0);
    // An outage can last days, and the agent collects its own log.
    if (uint64_t more = 0; trouble() != before && failed_log.allow(&more))
        log_warn("forward", "request to destination failed; retrying",
                 {{"destination", config_.name}, {"error", trouble()}, {"more", more}});
    return verdict;
}

bool Sender::send_once(const std::string& message) {
    const auto fields = headers({}, {});
    if (!fields.ok()) return false;
    const Result<PostAnswer> answer = post_(*fields, compressed(message));
    return answer.ok() && judge_for(config_, *answer) == Verdict::taken;
}

Sender::Outcome Sender::drop(const char* reason, uint64_t items, int status, const std::string& response) {
    if (resend_ == Resend::certainly) {
        set_trouble("");
        return Outcome::taken;
    }
    const ItemCounters counters = counters_of(config_.protocol);
    counters.dropped.at({config_.name, reason}).add(items);
    if (uint64_t more = 0; refused_log.allow(&more))
        log_warn("forward", "destination rejected a request; not retrying",
                 {{"destination", config_.name}, {counters.items, items}, {"answer", response}, {"more", more}});
    set_trouble(fmt::format("rejects {}: {}", counters.items, response), status);
    const std::lock_guard lock(mutex_);
    rejection_ = trouble_;
    return Outcome::dropped;
}

Sender::Outcome Sender::count_taken(
    size_t bytes, uint64_t items, uint64_t rejected, int status, std::string_view response) {
    counters_of(config_.protocol).sent.at({config_.name}).add(items - rejected);
    bytes_sent.at({config_.name}).add(bytes);
    if (rejected > 0) return drop("refused", rejected, status, std::string(response.substr(0, BODY_SHOWN_BYTES)));
    set_trouble("");
    return Outcome::taken;
}

std::optional<Sender::Outcome> Sender::resend_as_v2(const std::string& message,
                                                    uint64_t items,
                                                    std::string_view tenant) {
    if (clock_.monotonic_ms() < next_v2_attempt_ms_) return std::nullopt;
    const std::string body = codec::compress(codec::Coding::snappy, to_remote_write_v2(message));
    const auto with = headers(tenant, "", true);
    const Result<PostAnswer> answer = with.ok() ? post_(*with, body) : Result<PostAnswer>(with.error());
    if (!answer.ok()) return stopped() ? std::optional(Outcome::stopped) : std::nullopt;
    // An older receiver responds with 415, or accepts the message as an empty one.
    const bool is_success = answer->status / 100 == 2;
    const uint64_t written = std::min(answer->written_samples.value_or(0), items);
    const bool is_partial =
        answer->status == 400 && answer->written_samples && (written > 0 || rejects_all_for_one_sample(answer->body));
    if (is_partial || (is_success && written > 0))
        return count_taken(body.size(), items, items - written, answer->status,
                           answer->body.substr(0, answer->body.find('\n')));
    if (answer->status < 500 && answer->status != 429) next_v2_attempt_ms_ = clock_.monotonic_ms() + V2_BACKOFF_MS;
    return std::nullopt;
}

Sender::Outcome Sender::resend_without_samples(std::string_view message, std::string_view tenant) {
    const std::string rest = without_samples(message);
    return rest.empty() ? Outcome::taken : send(rest, 0, tenant);
}

void Sender::set_resend(Resend resend) {
    // The first new requests need the burst, because a restart writes the last span metrics again.
    if (std::exchange(resend_, resend) != resend) splits_refilled_ms_ = 0;
}

bool Sender::may_split_rejected(int64_t began_ms) {
    const int64_t now_ms = clock_.monotonic_ms();
    const int64_t halves_ms = 2 * std::max<int64_t>(now_ms - began_ms, 1);
    if (resend_ == Resend::certainly) return false;
    if (resend_ == Resend::possibly && resend_split_left_ms_ > 0) {
        resend_split_left_ms_ -= halves_ms;
        return true;
    }
    if (splits_refilled_ms_ - now_ms >= SPLIT_BURST_MS * 100 / SPLIT_TIME_PERCENT) return false;
    splits_refilled_ms_ = std::max(splits_refilled_ms_, now_ms) + halves_ms * 100 / SPLIT_TIME_PERCENT;
    return true;
}

Sender::Outcome Sender::send(const std::string& message,
                             uint64_t items,
                             std::string_view tenant,
                             std::string_view key) {
    const codec::Coding coding = form_of(config_).coding;
    const std::string packed = coding == codec::Coding::identity ? "" : codec::compress(coding, message);
    const std::string& body = coding == codec::Coding::identity ? message : packed;
    int64_t backoff_ms = config_.min_backoff_ms;
    while (!stopped()) {
        // read for each attempt, so that a replaced key file takes effect
        const auto with = headers(tenant, key);
        const int64_t began_ms = clock_.monotonic_ms();
        const Result<PostAnswer> answer = with.ok() ? post_(*with, body) : Result<PostAnswer>(with.error());
        uint64_t more = 0;
        if (answer.ok()) {
            const std::string said = config_.bucket ? answer->body  // the client's diagnosis
                                                    : describe_answer(*answer);
            switch (judge_for(config_, *answer)) {
                case Verdict::taken: return count_success(*answer, body.size(), items);
                case Verdict::dropped:
                    if (items == 0 || config_.protocol != Protocol::remote_write ||
                        !rejects_all_for_one_sample(answer->body))
                        return drop("refused", items, answer->status, said);
                    if (const auto resent = items > 1 ? resend_as_v2(message, items, tenant) : std::nullopt)
                        return std::max(*resent, resend_without_samples(message, tenant));
                    if (items == 1 || !may_split_rejected(began_ms)) {
                        const Outcome rest = resend_without_samples(message, tenant);
                        return std::max(rest, drop("refused", items, answer->status, said));
                    }
                    [[fallthrough]];
                case Verdict::split: {
                    const auto halves = split_request(config_.protocol, message);
                    if (!halves && answer->is_foreign) {
                        set_trouble(said, answer->status);
                        break;
                    }
                    if (!halves) return drop("too_large", items, answer->status, said);
                    Outcome outcome = Outcome::taken;
                    for (size_t i = 0; i < halves->size(); ++i) {
                        const RequestPart& half = (*halves)[i];
                        const std::string half_key = key.empty() ? "" : fmt::format("{}.{}", key, i);
                        outcome = std::max(outcome, send(half.message, half.items, tenant, half_key));
                    }
                    return outcome;
                }
                case Verdict::again: set_trouble(said, answer->status); break;
            }
        } else {
            set_trouble(answer.error().message);
        }
        requests_retried.at({config_.name}).add();
        if (failed_log.allow(&more))
            log_warn("forward", "request to destination failed; retrying",
                     {{"destination", config_.name}, {"error", trouble()}, {"more", more}});
        const auto asked_ms = answer.ok() ? retry_after_ms(answer->retry_after, clock_.now_ms()) : std::nullopt;
        pause(asked_ms ? std::clamp(*asked_ms, config_.min_backoff_ms, RETRY_AFTER_MS_MAX) : backoff_ms);
        backoff_ms = std::min(2 * backoff_ms, config_.max_backoff_ms);
    }
    return Outcome::stopped;
}

}  // namespace belfry::forward
