// Sessions and login links of a cluster. Each is a setting whose name ends with the digest of its secret:
//   session/<64 hex>  {"user":"admin","created_ms":1700000000000,"used_ms":1700000000000,"address":"","user_agent":""}
//   login/<64 hex>    {"user":"admin","expires_ms":1700000900000}
#include "base/json.h"
#include "base/log.h"
#include "catalog/changes.h"
#include "catalog/sessions.h"
#include "catalog/stats.h"

namespace belfry::catalog {
namespace {

constexpr std::string_view SESSION = "session/";
constexpr std::string_view LINK = "login/";
constexpr int64_t RENEWALS = 30;  // within the time after which a session that nobody uses ends

std::string name_of(std::string_view kind, const Digest& key) {
    return std::string(kind) + to_hex(key);
}

std::optional<Session> read_session(std::string_view name, const std::string& text) {
    const auto json = JsonView::parse(text);
    if (!json.ok()) return std::nullopt;
    return Session{.id = std::string(name.substr(SESSION.size(), 12)),
                   .user = json->string_or("user", ""),
                   .created_ms = json->int_or("created_ms", 0),
                   .last_used_ms = json->int_or("used_ms", 0),
                   .client = {json->string_or("address", ""), json->string_or("user_agent", "")}};
}

}  // namespace

Result<std::string> Sessions::make_shared_link(const std::string& user) {
    std::string token = random_text(SECRET_LETTERS);
    const int64_t now_ms = catalog_.clock_.settled_ms();
    JsonWriter json;
    json.begin_object().field("user", user).field("expires_ms", now_ms + catalog_.config().login_token_ms).end_object();
    TRY(changes_->make(Setting{.name = name_of(LINK, digest(token)), .json = json.take()}, user));
    return token;
}

std::optional<Result<std::string>> Sessions::login_by_shared_link(std::string_view token, const SessionClient& client) {
    const std::lock_guard one(login_mutex_);
    const std::string name = name_of(LINK, digest(token));
    const auto snapshot = catalog_.snapshot();
    const auto found = snapshot->settings.find(name);
    if (found == snapshot->settings.end()) return std::nullopt;
    const auto json = JsonView::parse(found->second);
    const std::string user = json.ok() ? json->string_or("user", "") : "";
    const int64_t expires_ms = json.ok() ? json->int_or("expires_ms", 0) : 0;
    const int64_t now_ms = catalog_.clock_.settled_ms();
    if (user.empty() || expires_ms <= now_ms || expires_ms > now_ms + catalog_.config().login_token_ms) {
        logins_refused.add();
        return make_error(Code::not_found, "this login link has expired; `belfry open` prints a new one");
    }
    if (Status spent = changes_->make(RemoveSetting{name}, user); !spent.ok()) return spent.error();
    return begin_shared(user, client);
}

Result<std::string> Sessions::begin_shared(const std::string& user, const SessionClient& client) {
    std::string secret = random_text(SECRET_LETTERS);
    const int64_t now_ms = catalog_.clock_.settled_ms();
    TRY(share(digest(secret),
              {.id = {}, .user = user, .created_ms = now_ms, .last_used_ms = now_ms, .client = client}));
    logins.add();
    return secret;
}

Status Sessions::share(const Digest& key, const Session& session) {
    JsonWriter json;
    json.begin_object()
        .field("user", session.user)
        .field("created_ms", session.created_ms)
        .field("used_ms", session.last_used_ms)
        .field("address", session.client.address)
        .field("user_agent", session.client.user_agent)
        .end_object();
    return changes_->make(Setting{.name = name_of(SESSION, key), .json = json.take()}, session.user);
}

Status Sessions::end_shared(const Digest& key) {
    const std::string name = name_of(SESSION, key);
    const std::lock_guard one(login_mutex_);
    if (!catalog_.snapshot()->settings.contains(name)) return {};
    return changes_->make(RemoveSetting{name}, "logout");
}

std::map<Digest, Session> Sessions::list_shared() {
    std::map<Digest, Session> out;
    const auto snapshot = catalog_.snapshot();
    for (const auto& [name, text] : snapshot->settings) {
        Digest key{};
        if (!name.starts_with(SESSION) || !from_hex(std::string_view(name).substr(SESSION.size()), &key)) continue;
        if (auto session = read_session(name, text)) out.emplace(key, *std::move(session));
    }
    const std::lock_guard lock(mutex_);
    for (auto& [key, session] : out)
        if (const auto used = uses_.find(key); used != uses_.end())
            session.last_used_ms = std::max(session.last_used_ms, used->second);
    return out;
}

std::optional<Session> Sessions::find_shared(const Digest& key, int64_t now_ms) {
    const std::string name = name_of(SESSION, key);
    const auto snapshot = catalog_.snapshot();
    const auto found = snapshot->settings.find(name);
    if (found == snapshot->settings.end()) return std::nullopt;
    std::optional<Session> session = read_session(name, found->second);
    if (!session) return std::nullopt;
    const std::lock_guard lock(mutex_);
    int64_t& used_ms = uses_[key];
    session->last_used_ms = std::max(session->last_used_ms, used_ms);
    if (session->last_used_ms + catalog_.config().session_ms <= now_ms) return std::nullopt;
    session->last_used_ms = used_ms = now_ms;
    return session;
}

Status Sessions::renew() {
    if (changes_ == nullptr) return {};
    TRY(share_own());
    const int64_t now_ms = catalog_.clock_.settled_ms();
    const int64_t session_ms = catalog_.config().session_ms;
    std::map<Digest, int64_t> uses;
    {
        const std::lock_guard lock(mutex_);
        uses = uses_;
    }
    const auto snapshot = catalog_.snapshot();
    std::vector<std::pair<int64_t, std::string>> there;  // last use, name
    for (const auto& [name, text] : snapshot->settings) {
        Digest key{};
        if (name.starts_with(LINK)) {
            const auto json = JsonView::parse(text);
            if (!json.ok() || json->int_or("expires_ms", 0) <= now_ms)
                TRY(changes_->make(RemoveSetting{name}, "expired"));
        }
        if (!name.starts_with(SESSION) || !from_hex(std::string_view(name).substr(SESSION.size()), &key)) continue;
        std::optional<Session> session = read_session(name, text);
        const auto used = uses.find(key);
        const int64_t used_ms =
            std::max(session ? session->last_used_ms : 0, used == uses.end() ? int64_t{0} : used->second);
        if (!session || used_ms + session_ms <= now_ms) {
            TRY(changes_->make(RemoveSetting{name}, "expired"));
            continue;
        }
        there.emplace_back(used_ms, name);
        if (used_ms - session->last_used_ms < session_ms / RENEWALS) continue;
        session->last_used_ms = used_ms;
        const std::lock_guard one(login_mutex_);
        if (catalog_.snapshot()->settings.contains(name)) TRY(share(key, *session));
    }
    std::sort(there.begin(), there.end());
    const size_t max = catalog_.config().sessions_max;
    for (size_t i = 0; i + max < there.size(); ++i)
        TRY(changes_->make(RemoveSetting{there[i].second}, "room"));
    const std::lock_guard lock(mutex_);
    std::erase_if(uses_, [&](const auto& use) { return !snapshot->settings.contains(name_of(SESSION, use.first)); });
    return {};
}

// What was begun here before there was a cluster.
Status Sessions::share_own() {
    std::map<Digest, Session> own;
    {
        const std::lock_guard lock(mutex_);
        own = sessions_;
    }
    for (const auto& [key, session] : own) {
        TRY(share(key, session));
        const std::lock_guard lock(mutex_);
        sessions_.erase(key);  // its row goes with the next flush
    }
    return {};
}

}  // namespace belfry::catalog
