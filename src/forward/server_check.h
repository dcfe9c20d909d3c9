#pragma once

#include "http/fetch.h"

#include <functional>
#include <string>
#include <string_view>
#include <utility>

namespace belfry::forward {

/// Follows the status in error messages.
inline constexpr std::string_view FOREIGN_RESPONSE_NOTE = " (not from Belfry)";

/// Tells the responses of a Belfry server from those of a proxy, a captive portal or a wrong upstream. One thread.
///
/// `http::SERVER_HEADER` identifies the server. It is missing before 0.3.0 and behind proxies that remove unknown headers, so
/// a response without it counts if it has Belfry's form and the handshake shows that the header is always missing.
class ServerCheck {
  public:
    using Exchange = std::function<Result<http::FetchResponse>(const http::FetchRequest&)>;

    explicit ServerCheck(std::string handshake_target) : handshake_target_(std::move(handshake_target)) {}

    /// Whether `response` would settle `request`, but is not the server's. May send a handshake through `exchange`.
    [[nodiscard]] bool is_foreign(const http::FetchRequest& request,
                                  const http::FetchResponse& response,
                                  const Exchange& exchange);

  private:
    [[nodiscard]] bool server_lacks_header(const http::FetchRequest& request, const Exchange& exchange) const;

    const std::string handshake_target_;
    bool lacks_header_ = false;
};

}  // namespace belfry::forward
