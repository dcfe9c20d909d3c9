#pragma once

#include "base/clock.h"
#include "catalog/catalog.h"

#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>

namespace belfry::catalog {

/// The browser at the time of the login.
struct SessionClient {
    std::string address;
    std::string user_agent;
};

struct Session {
    std::string id;  // safe to log: says nothing about the secret
    std::string user;
    int64_t created_ms = 0;
    int64_t last_used_ms = 0;
    SessionClient client;
};

class Changes;

/// Login links and logged-in browsers. On a single node they are written straight to the catalog's SQLite and not to the
/// log. In a cluster they are settings of the catalog (shared_sessions.cpp), so that every node knows them; what was begun
/// before is valid where it was begun until `renew` has moved it. Any thread; `find` only looks into memory.
class Sessions {
  public:
    /// `changes`: of a cluster; outlives this.
    [[nodiscard]] static Result<std::unique_ptr<Sessions>> open(Catalog& catalog, Changes* changes = nullptr);

    /// A fresh one-time login token for `user`.
    [[nodiscard]] Result<std::string> make_login_token(const std::string& user);
    /// Spends a login token: `not_found` when it is wrong, used or too old. Returns the secret of a new session.
    [[nodiscard]] Result<std::string> login(std::string_view token, const SessionClient& client = {});
    /// A session of somebody who has proved otherwise who he is. Returns its secret.
    [[nodiscard]] Result<std::string> begin(const std::string& user, const SessionClient& client = {});
    void logout(std::string_view session_secret);
    /// The sessions that have not expired.
    [[nodiscard]] std::map<Digest, Session> list();
    /// Durable when it returns. An unknown session is no error.
    [[nodiscard]] Status revoke(const Digest& key);

    /// The session of a cookie; nothing when it has ended, is unknown or empty. Notes the use.
    [[nodiscard]] std::optional<Session> find(std::string_view session_secret);

    /// Stores when sessions were used, removes what has ended. Called by housekeeping and at the end.
    [[nodiscard]] Status flush();
    /// Once a minute at the leader of a cluster: writes to the log which sessions are in use, which have ended, and which
    /// this node has begun before there was a cluster.
    [[nodiscard]] Status renew();

    /// What a page must send along with changes; known to the holder of the session alone.
    [[nodiscard]] static std::string csrf_token(std::string_view session_secret);

  private:
    Sessions(Catalog& catalog, Changes* changes) : catalog_(catalog), changes_(changes) {}
    [[nodiscard]] Status load();
    void drop_longest_idle();

    [[nodiscard]] Result<std::string> make_shared_link(const std::string& user);
    /// Nothing: no node has made such a link since there is a cluster.
    [[nodiscard]] std::optional<Result<std::string>> login_by_shared_link(std::string_view token,
                                                                          const SessionClient& client);
    [[nodiscard]] Result<std::string> begin_shared(const std::string& user, const SessionClient& client);
    [[nodiscard]] std::optional<Session> find_shared(const Digest& key, int64_t now_ms);
    [[nodiscard]] std::map<Digest, Session> list_shared();
    [[nodiscard]] Status end_shared(const Digest& key);
    [[nodiscard]] Status share(const Digest& key, const Session& session);
    [[nodiscard]] Status share_own();

    Catalog& catalog_;                    // outlives this
    Changes* const changes_;              // null on a single node
    std::mutex login_mutex_;              // a shared link is spent once, and a revoked session is not renewed
    std::mutex mutex_;                    // guards what follows
    std::map<Digest, Session> sessions_;  // of this node alone
    std::map<Digest, int64_t> uses_;      // of shared ones, here
};

}  // namespace belfry::catalog
