#include "http/web_socket_connection.h"

#include "http/stats.h"
#include "net/loop.h"

namespace belfry::http {

using Kind = SocketMessage::Kind;

WebSocketConnection::WebSocketConnection(net::Connection& connection,
                                         Front& front,
                                         std::shared_ptr<const Entrance> entrance,
                                         std::shared_ptr<WebSocket> socket)
    : FrontConnection(connection, front, std::move(entrance)), socket_(std::move(socket)) {
    stand(Front::Standing::idle);
    connection_.set_deadline_ms(ACCESS_CHECK_MS);
    // the loop outlives what hangs on it, and `on_closed` detaches
    socket_->attach([&loop = connection_.loop(), weak = weak()] {
        (void)loop.post([weak] {
            const auto open = weak.lock();
            if (open && !open->closing()) static_cast<WebSocketConnection*>(open->handler())->flush();
        });
    });
}

void WebSocketConnection::flush() {
    if (unsent_ > 0 || ending_) return;  // `on_written` goes on
    bool closes = false;
    std::string frames = socket_->take(&closes);
    if (frames.empty()) return;
    unsent_ = frames.size();
    front_.add_unsent_part(unsent_);
    response_bytes_total.add(unsent_);
    connection_.write({std::move(frames), {}, {}});
    if (!closes) return;
    ending_ = true;
    connection_.set_deadline_ms(CLOSE_MS);
}

void WebSocketConnection::release_unsent() {
    if (unsent_ > 0) front_.remove_unsent(unsent_);
    unsent_ = 0;
}

void WebSocketConnection::on_written() {
    release_unsent();
    flush();
}

void WebSocketConnection::on_bytes(std::string_view bytes) {
    heard_ = true;
    std::vector<SocketMessage> messages;
    const std::optional<SocketFault> fault = reader_.read(bytes, messages);
    for (SocketMessage& message : messages) {
        if (message.kind == Kind::close) return end(message.end, "");
        if (ending_ || message.kind == Kind::pong) continue;
        if (message.kind != Kind::ping) {
            socket_->receive(std::move(message));
            continue;
        }
        if (connection_.unwritten_bytes() > PONG_BYTES_MAX) return connection_.close();
        std::string pong;
        append_frame(pong, Kind::pong, message.bytes);
        connection_.write({std::move(pong), {}, {}});
    }
    if (fault) end(fault->end, fault->reason);
}

void WebSocketConnection::end(SocketEnd end, std::string_view reason) {
    if (ending_) return connection_.close();  // both have said it
    ending_ = true;
    socket_->detach();
    std::string last;
    append_close_frame(last, end, reason);
    connection_.write({std::move(last), {}, {}});
    connection_.end_writing();
    connection_.set_deadline_ms(CLOSE_MS);
}

void WebSocketConnection::check_access() {
    if (checking_) return;
    auto job = make_job({}, nullptr);
    job->more = [socket = socket_](std::string& /*out*/) -> Result<bool> {
        socket->check_access();
        return false;
    };
    checking_ = front_.submit(std::move(job));
}

void WebSocketConnection::on_deadline() {
    if (ending_) return connection_.close();
    check_access();
    connection_.set_deadline_ms(ACCESS_CHECK_MS);
    since_ping_ms_ += ACCESS_CHECK_MS;
    if (since_ping_ms_ < PING_MS) return;
    since_ping_ms_ = 0;
    if (!heard_) {
        timeouts_total.at({"web_socket"}).add();
        return connection_.close();
    }
    heard_ = false;
    std::string ping;
    append_frame(ping, Kind::ping, "");
    connection_.write({std::move(ping), {}, {}});
}

void WebSocketConnection::on_closed() {
    socket_->detach();
    release_unsent();
    leave_front();
}

void WebSocketConnection::evict() {
    leave_front();
    if (!ending_) {
        std::string last;
        append_close_frame(last, SocketEnd::going_away, "the server is shutting down or has too many connections");
        connection_.write({std::move(last), {}, {}});  // as far as it can be taken at once
    }
    connection_.close();
}

}  // namespace belfry::http
