#pragma once

#include "catalog/notification.h"
#include "http/fetch.h"
#include "notify/destination.h"
#include "notify/mail.h"
#include "notify/notify_config.h"
#include "notify/receiver_memory.h"
#include "notify/safe_values.h"
#include "templates/template.h"

#include <map>
#include <memory>
#include <string>
#include <string_view>

namespace belfry::notify {

/// How a mail server's access tokens (XOAUTH2) are had: one as it is, or from an endpoint (RFC 6749), by a refresh token
/// or by the client itself. All empty: a password is used.
struct OAuth {
    std::string token;
    std::string token_url;
    std::string client_id;
    std::string client_secret;
    std::string refresh_token;
    std::string scope;
};

/// A notification method, read once: addresses and templates are parsed. Immutable, but for what its sender remembers.
struct Method {
    catalog::NotificationMethod method;
    Destination destination;                // of types that speak HTTP; of EMAIL where tokens come from
    std::vector<Destination> destinations;  // of ALERTMANAGER: all
    http::ConnectionOptions connection;
    MailServer mail_server;                                                                // of EMAIL
    OAuth oauth;                                                                           // of EMAIL
    std::map<std::string, std::shared_ptr<const templates::Template>, std::less<>> texts;  // by option
    std::string host;                            // whose queue it stands in: "host:port"
    int64_t timeout_ms = 0;                      // of one attempt
    ValueSafety safety = ValueSafety::one_line;  // of the values in its templates
    const std::shared_ptr<ReceiverMemory> memory = std::make_shared<ReceiverMemory>();

    /// "" when it is not set.
    [[nodiscard]] std::string_view option(std::string_view name) const;
    [[nodiscard]] bool sends_resolved() const { return option("send_resolved") != "false"; }
};
using MethodPtr = std::shared_ptr<const Method>;

/// `invalid` when it cannot be used: a method that was checked by older rules.
/// `library`: what its texts may call (notify/text.h). Without `safety`, the method's type decides.
[[nodiscard]] Result<MethodPtr> prepare_method(const catalog::NotificationMethod& method,
                                               const NotifyConfig& config,
                                               const std::shared_ptr<const templates::Template>& library = nullptr,
                                               const http::ConnectionOptions& connection = {},
                                               std::optional<ValueSafety> safety = {});

}  // namespace belfry::notify
