#include "kafka/session.h"

#include "base/log.h"
#include "kafka/stats.h"

namespace belfry::kafka {
namespace {

constexpr size_t REQUEST_BYTES_MIN = 8;
constexpr size_t CLIENT_ID_LOGGED_BYTES = 100;
constexpr size_t PENDING_MAX = 32;
constexpr size_t KEPT_BYTES = 1UL << 20;  // of the memory for requests and answers, between them
constexpr int64_t SILENT_MS = 30'000;     // in the middle of a request, for which there is memory
constexpr size_t IDLE_BYTES = 64UL << 10;
constexpr int KEPT_MS = 100;  // how long an idle connection keeps buffers above IDLE_BYTES
constexpr auto AFTER_WRONG_PASSWORD = std::chrono::seconds(1);

/// Frees a large buffer that is mostly unused. Assigning an empty string would keep the capacity.
void trim(std::string& buffer) {
    if (buffer.capacity() > std::max(KEPT_BYTES, 4 * buffer.size())) buffer.shrink_to_fit();
}

/// The length comes first, and is known last.
void begin_response(std::string& out, int32_t correlation, bool flexible) {
    out.assign(4, '\0');
    ResponseWriter(out, false).i32(correlation);
    if (flexible) out.push_back('\0');
}

/// The client sees only a closed connection.
void report_unsupported_version(const Api& api, int16_t version, std::string_view client_id) {
    static LogLimiter limiter;
    uint64_t suppressed = 0;
    if (!limiter.allow(&suppressed)) return;
    log_warn("kafka",
             "closed a connection that sent an unsupported request version; enable version negotiation in the client",
             {{"client_id", client_id.substr(0, CLIENT_ID_LOGGED_BYTES)},
              {"api_key", int{api.key}},
              {"version", int{version}},
              {"version_min", int{api.version_min}},
              {"version_max", int{api.version_max}},
              {"suppressed", suppressed}});
}

bool is_for_authentication(int16_t key) {
    return key == API_VERSIONS || key == SASL_HANDSHAKE || key == SASL_AUTHENTICATE;
}

void report_unauthenticated(const Client& client) {
    static LogLimiter limiter;
    refused.at({"unauthenticated"}).add();
    uint64_t suppressed = 0;
    if (limiter.allow(&suppressed))
        log_warn("kafka",
                 "rejected a client that did not authenticate; consumers and remote clients must use SASL PLAIN "
                 "with a key as the password, such as one from `belfry keys create NAME --scope read`",
                 {{"peer", client.peer.host}, {"suppressed", suppressed}});
}

void report_denial(const Client& client, int16_t api_key) {
    if (client.rights.on_denied) client.rights.on_denied(api_key, client.peer);
    if (client.rights.user.empty()) report_unauthenticated(client);
}

}  // namespace

void Session::publish_rights() {
    if (admit_ && !admit_(client_.rights.tenant)) revoked_ = true;
    const auto& check = client_.rights.is_current;
    const std::lock_guard lock(mutex_);
    is_current_ = check ? std::make_shared<const std::function<bool()>>(check) : nullptr;
}

bool Session::is_revoked() {
    std::shared_ptr<const std::function<bool()>> check;
    {
        const std::lock_guard lock(mutex_);
        check = is_current_;
    }
    if (check && !(*check)() && !revoked_.exchange(true)) refused.at({"revoked"}).add();
    return revoked_;
}

bool Session::send(std::string& response) {
    set_le(response.data(), __builtin_bswap32(static_cast<uint32_t>(response.size() - 4)));
    requests.add();
    trim(response);
    return channel_.write(response);
}

std::optional<uint32_t> Session::read_size() {
    char length[4];
    if (!channel_.read(length, sizeof length, service_.broker.config().idle_ms)) return std::nullopt;
    if (service_.encrypt && !channel_.encrypted() && !client_.peer.is_loopback()) {
        refused.at({"needs_tls"}).add();
        return std::nullopt;
    }
    const uint32_t size = get_be32(length);
    // who may do nothing yet signs in first, and needs little for that
    const bool may_act = client_.rights.reads || client_.rights.writes;
    const uint64_t size_max = may_act ? service_.broker.config().request_bytes_max : RequestMemory::SMALL_BYTES;
    if ((size < REQUEST_BYTES_MIN && !client_.sends_raw) || size > size_max) {
        refused.at({"length"}).add();  // another protocol, mostly
        return std::nullopt;
    }
    return size;
}

bool Session::read_request(uint32_t size) {
    request_.resize(size);
    trim(request_);
    return channel_.read(request_.data(), size, std::min(SILENT_MS, service_.broker.config().idle_ms));
}

bool Session::answer_first() {
    Pending first = std::move(pending_.front());
    pending_.pop_front();
    const bool flexible = first.version >= PRODUCE_API.flexible_from;
    begin_response(response_, first.correlation, flexible);
    ResponseWriter out(response_, flexible);
    const bool written = answer_produce(first.produced, first.version, out);
    if (out.has_denial()) report_denial(client_, PRODUCE);
    // Who wants no answers learns from the end of the connection that another node leads, or that something is wrong.
    const bool goes_on = first.produced.acks == 0 ? written : send(response_);
    pause(first.produced.throttle_ms);
    return goes_on;
}

bool Session::answer_now(const Api& api, Call& call, int32_t correlation) {
    while (!pending_.empty())
        if (!answer_first()) return false;
    // clients learn from this answer which encodings there are, so its head has the old one always
    begin_response(response_, correlation, call.version >= api.flexible_from && api.key != API_VERSIONS);
    api.answer(service_, call);
    if (call.out.has_denial()) report_denial(client_, api.key);
    if (!call.changes.empty() && client_.rights.on_changed)
        client_.rights.on_changed(api.key, client_.peer, call.changes);
    if (!call.in.ok()) {
        refused.at({"malformed"}).add();
        return false;
    }
    if (api.key == SASL_AUTHENTICATE) publish_rights();
    if (is_revoked()) return false;  // a fetch may have waited since before the revocation
    const bool sent = send(response_);
    pause(call.throttle_ms);
    if (client_.reason.empty()) return sent;
    std::this_thread::sleep_for(AFTER_WRONG_PASSWORD);
    return false;
}

bool Session::take_raw() {
    const Result<std::string> reply = continue_sign_in(service_, client_, request_);
    client_.sends_raw = client_.signs_in;
    publish_rights();
    if (reply.ok()) {
        response_.assign(4, '\0');
        response_ += *reply;
        return send(response_);
    }
    std::this_thread::sleep_for(AFTER_WRONG_PASSWORD);
    return false;
}

void Session::pause(int64_t throttle_ms) const {
    constexpr int64_t LOOK_AGAIN_MS = 100;  // whether the server stops
    for (; throttle_ms > 0 && !service_.stop.stop_requested(); throttle_ms -= LOOK_AGAIN_MS)
        std::this_thread::sleep_for(std::chrono::milliseconds(std::min(throttle_ms, LOOK_AGAIN_MS)));
}

bool Session::take_request() {
    if (client_.sends_raw) return take_raw();
    RequestReader head(request_, false);
    const int16_t key = head.i16();
    const int16_t version = head.i16();
    const int32_t correlation = head.i32();
    const std::string_view client_id = head.text();
    const Api* const api = key == PRODUCE ? &PRODUCE_API : find_api(key);
    if (!head.ok() || api == nullptr || version < 0) {
        refused.at({"unknown_request"}).add();
        return false;
    }
    const Rights& rights = client_.rights;
    if (rights.user.empty() && !rights.reads && !rights.writes && !is_for_authentication(key)) {
        report_denial(client_, key);
        return false;  // Kafka also closes the connection, and clients then point to SASL
    }
    if (is_revoked()) return false;
    if (version > api->version_max || version < api->version_min) {
        if (key != API_VERSIONS) {
            refused.at({"unknown_version"}).add();
            report_unsupported_version(*api, version, client_id);
            return false;
        }
        Call call{client_, client_id, 0, RequestReader({}, false), ResponseWriter(response_, false)};
        while (!pending_.empty())
            if (!answer_first()) return false;
        begin_response(response_, correlation, false);
        api->answer(service_, call);
        constexpr size_t FAULT_AT = 8;  // the client asks again with a version of the list
        set_le(response_.data() + FAULT_AT, __builtin_bswap16(static_cast<uint16_t>(Fault::unsupported_version)));
        return send(response_);
    }
    const bool flexible = version >= api->flexible_from;
    Call call{client_, client_id, version, RequestReader(head.rest(), flexible), ResponseWriter(response_, flexible)};
    call.channel = &channel_;
    call.in.end_struct();  // of the head
    if (key != PRODUCE) return answer_now(*api, call, correlation);
    Produced produced = begin_produce(service_, call);
    if (!call.in.ok()) {
        refused.at({"malformed"}).add();
        return false;
    }
    pending_.push_back({correlation, version, std::move(produced)});
    return true;
}

void Session::run() {
    publish_rights();
    while (!service_.stop.stop_requested()) {
        if (!pending_.empty() && (pending_.size() >= PENDING_MAX || !channel_.has_input())) {
            if (!answer_first()) return;
            continue;
        }
        if (std::max(request_.capacity(), response_.capacity()) > IDLE_BYTES && !channel_.has_input(KEPT_MS)) {
            std::string().swap(request_);
            std::string().swap(response_);
        }
        const std::optional<uint32_t> size = read_size();
        if (!size) return;
        const RequestMemory::Hold hold(memory_, *size);
        if (!read_request(*size) || !take_request()) return;
    }
}

}  // namespace belfry::kafka
