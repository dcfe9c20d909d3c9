#include "net/connection.h"

#include "base/result.h"
#include "net/loop.h"
#include "net/stats.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>
#include <uv.h>

#include <deque>

namespace belfry::net {

constexpr unsigned KEEPALIVE_S = 60;

struct Connection::Handles {
    uv_tcp_t tcp{};
    uv_timer_t timer{};

    uv_stream_t* stream() { return reinterpret_cast<uv_stream_t*>(&tcp); }
    static Connection& owner(void* data) { return *static_cast<Connection*>(data); }
};

struct Connection::Write {
    uv_write_t request{};
    Outgoing bytes;
    std::shared_ptr<Connection> connection;
};

/// What waits to be encoded is kept as it is: a long answer is encoded part by part, as the kernel takes it, so that it
/// neither holds up the loop nor is in memory twice.
struct Connection::Encryption {
    std::unique_ptr<StreamCodec> codec;
    std::deque<Outgoing> waiting;
    size_t taken = 0;  // bytes of the first one that are encoded already
    size_t waiting_bytes = 0;
    bool ending = false;
    bool decoding = false;    // beside the loop; meanwhile nothing is read or encoded
    bool read_after = false;  // as soon as that has ended

    static constexpr size_t PART_BYTES = 64 * 1024;
    static constexpr size_t ENCODED_BYTES_MAX = 256 * 1024;  // in libuv's queue; more is encoded when there is less

    /// What to encode next, valid until `end_part`. Long writes are not copied.
    std::string_view next_part() {
        if (const std::string_view one = rest_of_first(); one.size() == PART_BYTES) {
            taken += one.size();
            waiting_bytes -= one.size();
            return one;
        }
        joined.clear();
        while (!waiting.empty() && joined.size() < PART_BYTES) {
            const std::string_view more = rest_of_first().substr(0, PART_BYTES - joined.size());
            joined += more;
            taken += more.size();
            drop_taken();
        }
        waiting_bytes -= joined.size();
        return joined;
    }
    void end_part() {
        drop_taken();
        if (waiting.empty()) std::string().swap(joined);  // connections at rest take little memory
    }

  private:
    std::string joined;

    void drop_taken() {
        while (!waiting.empty() && taken == waiting.front().size()) {
            waiting.pop_front();
            taken = 0;
        }
    }

    /// What follows in one piece of memory, at most PART_BYTES.
    [[nodiscard]] std::string_view rest_of_first() const {
        const Outgoing& first = waiting.front();
        size_t skip = taken;
        for (const std::string_view part :
             {std::string_view(first.head), std::string_view(first.body), first.static_body}) {
            if (skip < part.size()) return part.substr(skip, PART_BYTES);
            skip -= part.size();
        }
        return {};
    }
};

/// Bytes of the peer and what they mean.
struct Connection::Decoding {
    uv_work_t request{};
    std::shared_ptr<Connection> connection;
    std::string received;
    std::string plain;
    std::string reply;
    StreamCodec::State state = StreamCodec::State::open;

    void decode(std::string_view bytes) { state = connection->encryption_->codec->decode(bytes, plain, reply); }
};

Connection::Connection(Loop& loop) : loop_(loop), handles_(std::make_unique<Handles>()) {}

Connection::~Connection() {
    INVARIANT(handles_open_ == 0, "libuv has released a connection before it is destroyed");
}

std::shared_ptr<Connection> Connection::make(Loop& loop) {
    std::shared_ptr<Connection> out(new Connection(loop));
    out->self_ = out;
    Handles& handles = *out->handles_;
    ::uv_tcp_init(loop.handle(), &handles.tcp);
    ::uv_timer_init(loop.handle(), &handles.timer);
    handles.tcp.data = out.get();
    handles.timer.data = out.get();
    loop.enter(out.get());
    connections_open.add(1);
    return out;
}

/// Of a connected socket: both ends, and how it sends.
bool Connection::look_at_socket() {
    sockaddr_storage raw{};
    auto* address = reinterpret_cast<sockaddr*>(&raw);
    int bytes = sizeof raw;
    if (::uv_tcp_getpeername(&handles_->tcp, address, &bytes) != 0) return false;
    peer_ = Address::of(address);
    bytes = sizeof raw;
    if (::uv_tcp_getsockname(&handles_->tcp, address, &bytes) == 0) local_ = Address::of(address);
    ::uv_tcp_nodelay(&handles_->tcp, 1);
    ::uv_tcp_keepalive(&handles_->tcp, 1, KEEPALIVE_S);  // finds peers that are gone without a word
    return true;
}

std::shared_ptr<Connection> Connection::accept(Loop& loop, void* listening_stream) {
    std::shared_ptr<Connection> out = make(loop);
    if (::uv_accept(static_cast<uv_stream_t*>(listening_stream), out->handles_->stream()) != 0 ||
        !out->look_at_socket()) {
        out->close();
        return nullptr;
    }
    accepted_total.add();
    return out;
}

std::shared_ptr<Connection> Connection::adopt(Loop& loop, int socket) {
    std::shared_ptr<Connection> out = make(loop);
    const bool opened = ::uv_tcp_open(&out->handles_->tcp, socket) == 0;
    if (!opened) ::close(socket);
    if (opened && out->look_at_socket()) return out;
    out->close();
    return nullptr;
}

int Connection::give_away() {
    uv_os_fd_t socket = -1;
    if (closing_ || ::uv_fileno(reinterpret_cast<uv_handle_t*>(&handles_->tcp), &socket) != 0) return -1;
    const int out = ::fcntl(socket, F_DUPFD_CLOEXEC, 0);
    close();  // the duplicate keeps the connection
    return out;
}

std::shared_ptr<Connection> Connection::connect(Loop& loop,
                                                const Address& to,
                                                std::function<void(Connection&, const Status&)> on_done) {
    struct Connecting {
        uv_connect_t request{};
        std::shared_ptr<Connection> connection;
        std::function<void(Connection&, const Status&)> on_done;
    };
    std::shared_ptr<Connection> out = make(loop);
    out->peer_ = to;
    auto* connecting = new Connecting{.connection = out, .on_done = std::move(on_done)};
    connecting->request.data = connecting;
    const auto finish = [](uv_connect_t* request, int rc) {
        const std::unique_ptr<Connecting> self(static_cast<Connecting*>(request->data));
        Connection& connection = *self->connection;
        if (rc == 0 && !connection.closing_ && connection.look_at_socket()) return self->on_done(connection, {});
        self->on_done(connection, make_error(Code::unavailable, "connect to {}: {}", connection.peer_.to_string(),
                                             rc == 0 ? "closed" : ::uv_strerror(rc)));
        connection.close();
    };
    sockaddr_storage raw{};
    auto* address = reinterpret_cast<sockaddr*>(&raw);
    const bool v6 = to.host.find(':') != std::string::npos;
    int rc = v6 ? ::uv_ip6_addr(to.host.c_str(), to.port, reinterpret_cast<sockaddr_in6*>(address))
                : ::uv_ip4_addr(to.host.c_str(), to.port, reinterpret_cast<sockaddr_in*>(address));
    if (rc == 0) rc = ::uv_tcp_connect(&connecting->request, &out->handles_->tcp, address, finish);
    if (rc != 0) {
        // told later, like any other failure
        loop.post([connecting, finish, rc] { finish(&connecting->request, rc); });
    }
    return out;
}

void Connection::set_handler(std::unique_ptr<StreamHandler> handler) {
    former_handler_ = std::move(handler_);
    handler_ = std::move(handler);
}

void Connection::start_reading() {
    if (encryption_ && encryption_->decoding) {
        encryption_->read_after = true;
        return;
    }
    if (reading_ || closing_) return;
    reading_ = true;
    const auto allocate = [](uv_handle_t* handle, size_t, uv_buf_t* buffer) {
        *buffer = ::uv_buf_init(Handles::owner(handle->data).loop_.read_buffer(), Loop::READ_BUFFER_BYTES);
    };
    const auto on_read = [](uv_stream_t* stream, ssize_t count, const uv_buf_t* buffer) {
        Connection& self = Handles::owner(stream->data);
        if (count > 0) {
            received_bytes_total.add(static_cast<uint64_t>(count));
            self.receive({buffer->base, static_cast<size_t>(count)});
        } else if (count == UV_EOF) {
            self.stop_reading();
            self.handler_->on_end();
        } else if (count < 0) {
            self.close();
        }
    };
    if (::uv_read_start(handles_->stream(), allocate, on_read) != 0) close();
}

void Connection::stop_reading() {
    if (encryption_) encryption_->read_after = false;
    if (!reading_) return;
    reading_ = false;
    ::uv_read_stop(handles_->stream());
}

void Connection::encrypt(std::unique_ptr<StreamCodec> codec, std::string_view received) {
    INVARIANT(!encryption_, "a connection is encrypted once");
    encryption_ = std::make_unique<Encryption>();
    encryption_->codec = std::move(codec);
    receive(received);
}

void Connection::receive(std::string_view bytes) {
    if (!encryption_) return handler_->on_bytes(bytes);
    if (encryption_->codec->decodes_slowly()) return decode_beside(bytes);
    Decoding decoding{.connection = shared_from_this()};
    decoding.decode(bytes);
    take_decoded(decoding);
}

/// A handshake signs, which takes up to some milliseconds: a thousand clients that come at once would hold up everybody
/// else. Nothing is read or encoded meanwhile, so the codec is used by one thread at a time.
void Connection::decode_beside(std::string_view bytes) {
    const bool was_reading = reading_;
    stop_reading();
    encryption_->decoding = true;
    encryption_->read_after = was_reading;
    auto* decoding = new Decoding{.connection = shared_from_this(), .received = std::string(bytes)};
    decoding->request.data = decoding;
    const auto work = [](uv_work_t* request) {
        auto& self = *static_cast<Decoding*>(request->data);
        self.decode(self.received);
    };
    const auto done = [](uv_work_t* request, int) {
        const std::unique_ptr<Decoding> self(static_cast<Decoding*>(request->data));
        Connection& connection = *self->connection;
        connection.encryption_->decoding = false;
        if (connection.closing_) return;
        if (connection.encryption_->read_after) connection.start_reading();
        connection.take_decoded(*self);
        if (!connection.closing_) connection.encode_waiting();
    };
    const int rc = ::uv_queue_work(loop_.handle(), &decoding->request, work, done);
    INVARIANT(rc == 0, "libuv takes work that it is given whole");
}

void Connection::take_decoded(Decoding& decoding) {
    if (!decoding.reply.empty()) write_as_it_is({std::move(decoding.reply), {}, {}});
    if (!decoding.plain.empty() && !closing_) handler_->on_bytes(decoding.plain);
    if (closing_ || decoding.state == StreamCodec::State::open) return;
    if (decoding.state == StreamCodec::State::broken) return close();
    stop_reading();
    handler_->on_end();
}

void Connection::write(Outgoing bytes) {
    if (!encryption_ || bytes.size() == 0) return write_as_it_is(std::move(bytes));
    if (closing_) return;
    encryption_->waiting_bytes += bytes.size();
    encryption_->waiting.push_back(std::move(bytes));
    encode_waiting();
}

void Connection::encode_waiting() {
    Encryption& encryption = *encryption_;
    if (encryption.decoding) return;  // goes on when that has ended
    while (!closing_ && encryption.waiting_bytes > 0 &&
           handles_->tcp.write_queue_size < Encryption::ENCODED_BYTES_MAX) {
        std::string encoded;
        if (!encryption.codec->encode(encryption.next_part(), encoded)) return close();
        encryption.end_part();
        write_as_it_is({std::move(encoded), {}, {}});
    }
    if (encryption.ending && encryption.waiting_bytes == 0) send_end();
}

void Connection::write_as_it_is(Outgoing bytes) {
    if (closing_) return;
    auto* write = new Write{{}, std::move(bytes), shared_from_this()};
    write->request.data = write;
    std::array<uv_buf_t, 3> buffers;
    unsigned count = 0;
    for (const std::string_view part :
         {std::string_view(write->bytes.head), std::string_view(write->bytes.body), write->bytes.static_body}) {
        // libuv's buffers are not const, but a write only reads them
        if (!part.empty()) buffers[count++] = {const_cast<char*>(part.data()), part.size()};
    }
    ++writes_pending_;
    const int rc =
        ::uv_write(&write->request, handles_->stream(), buffers.data(), count, [](uv_write_t* request, int status) {
            const std::unique_ptr<Write> done(static_cast<Write*>(request->data));
            Connection& self = *done->connection;
            --self.writes_pending_;
            if (status < 0) return self.close();
            sent_bytes_total.add(done->bytes.size());
            if (self.encryption_ && !self.closing_) self.encode_waiting();
            if (self.writes_pending_ == 0 && !self.closing_) self.handler_->on_written();
        });
    if (rc != 0) {
        --writes_pending_;
        delete write;
        close();
    }
}

void Connection::end_writing() {
    if (closing_) return;
    if (!encryption_) return send_end();
    encryption_->ending = true;
    encode_waiting();
}

void Connection::send_end() {
    if (encryption_) {
        encryption_->ending = false;
        std::string last;
        encryption_->codec->end(last);
        if (!last.empty()) write_as_it_is({std::move(last), {}, {}});
        if (closing_) return;
    }
    auto* request = new uv_shutdown_t{};
    const auto on_done = [](uv_shutdown_t* done, int) { delete done; };
    if (::uv_shutdown(request, handles_->stream(), on_done) != 0) {
        delete request;
        close();
    }
}

void Connection::close() {
    if (closing_) return;
    closing_ = true;
    reading_ = false;
    const auto on_close = [](uv_handle_t* handle) { Handles::owner(handle->data).release_handle(); };
    ::uv_close(reinterpret_cast<uv_handle_t*>(&handles_->tcp), on_close);
    ::uv_close(reinterpret_cast<uv_handle_t*>(&handles_->timer), on_close);
}

void Connection::release_handle() {
    if (--handles_open_ > 0) return;
    loop_.leave(this);
    connections_open.add(-1);
    if (handler_) handler_->on_closed();
    handler_.reset();
    self_.reset();  // may destroy this
}

void Connection::set_deadline_ms(int64_t after_ms) {
    if (closing_) return;
    deadline_at_ms_ = loop_.now_ms() + after_ms;
    if (timer_at_ms_ != 0 && timer_at_ms_ <= deadline_at_ms_) return;  // it fires before and looks again
    timer_at_ms_ = deadline_at_ms_;
    ::uv_timer_start(
        &handles_->timer, [](uv_timer_t* timer) { Handles::owner(timer->data).on_timer(); },
        static_cast<uint64_t>(after_ms), 0);
}

void Connection::on_timer() {
    timer_at_ms_ = 0;
    if (deadline_at_ms_ == 0) return;
    const int64_t left_ms = deadline_at_ms_ - loop_.now_ms();
    if (left_ms > 0) return set_deadline_ms(left_ms);
    deadline_at_ms_ = 0;
    handler_->on_deadline();
}

size_t Connection::unwritten_bytes() const {
    return handles_->tcp.write_queue_size + (encryption_ ? encryption_->waiting_bytes : 0);
}

}  // namespace belfry::net
