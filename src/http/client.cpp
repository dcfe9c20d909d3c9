#include "http/client.h"

#include "http/web_socket_client.h"

namespace belfry::http {

namespace {

Result<FetchResponse> read_socket(FetchConnection& connection,
                                  const FetchRequest& request,
                                  const std::function<bool(std::string_view)>& on_message) {
    constexpr int64_t PING_MS = 20'000;  // finds a dead peer, and keeps a proxy from closing the connection
    WebSocketClient socket(connection, request.body_bytes_max);
    const FetchResponse response = TRY(socket.upgrade(request));
    while (response.status == 101) {
        const std::vector<SocketMessage> messages = TRY(socket.receive(PING_MS, -1));
        if (messages.empty()) TRY(socket.send(SocketMessage::Kind::ping, "", PING_MS));
        for (const SocketMessage& message : messages)
            if (message.kind == SocketMessage::Kind::text && !on_message(message.bytes)) return response;
    }
    return response;
}

}  // namespace

Result<ClientResponse> send(const ClientOptions& options, const ClientRequest& request) {
    Url url = TRY(parse_url(options.base_url));
    FetchRequest out{.method = request.method,
                     .target = url.path + request.path,
                     .headers = request.headers,
                     .body = request.body,
                     .timeout_ms = options.connect_timeout_ms + options.read_timeout_ms,
                     .connect_timeout_ms = options.connect_timeout_ms,
                     .body_bytes_max = options.body_bytes_max,
                     .may_grow = {},
                     .receive = request.receive};
    if (out.target.empty()) out.target = "/";
    if (!request.content_type.empty()) out.headers.emplace_back("Content-Type", request.content_type);
    if (!request.on_message) out.headers.emplace_back("Connection", "close");
    FetchConnection connection(system_clock(), std::move(url), ConnectionOptions{options.tls, options.proxy});
    Result<FetchResponse> answer =
        request.on_message ? read_socket(connection, out, request.on_message) : connection.send(out);
    if (!answer.ok()) return std::move(answer).error().context("{}", options.base_url);
    std::string content_type(answer->header("content-type"));
    return ClientResponse{.status = answer->status,
                          .content_type = std::move(content_type),
                          .body = std::move(answer->body),
                          .headers = std::move(answer->headers)};
}

}  // namespace belfry::http
