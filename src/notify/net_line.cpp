#include "notify/net_line.h"

#include "notify/smtp.h"

namespace belfry::notify {

void NetLine::configure(const http::ConnectionOptions& options) {
    if (options == options_) return;
    options_ = options;
    connection_.reset();
}

Result<http::FetchResponse> NetLine::fetch(const http::Url& url, const http::FetchRequest& request) {
    const bool same = connection_ && connection_->url().scheme == url.scheme && connection_->url().host == url.host &&
                      connection_->url().port == url.port;
    if (!same) {
        connection_ = std::make_unique<http::FetchConnection>(clock_, url, options_, cancel_fd_);
        connection_->admit([this](const sockaddr_storage& address) { return networks_.check(address); });
    }
    return connection_->send(request);
}

Result<std::vector<Refusal>> NetLine::mail(const MailServer& server, const Mail& mail) {
    return SmtpClient(clock_, networks_, server, cancel_fd_).send(mail);
}

}  // namespace belfry::notify
