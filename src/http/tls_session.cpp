#include "http/tls_session.h"

#include "http/stats.h"

namespace belfry::http {
namespace {

constexpr size_t RECORD_BYTES_MAX = 16 * 1024;

// Handshakes run on libuv's thread pool, which is joined after the atexit handlers. OpenSSL has to outlive those threads.
[[maybe_unused]] const int OPENSSL_STAYS = OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);

using Exchange = TlsSession::Exchange;

int take_received(BIO* bio, char* out, int count) {
    auto& exchange = *static_cast<Exchange*>(BIO_get_data(bio));
    BIO_clear_retry_flags(bio);
    if (exchange.received.empty()) {
        BIO_set_retry_read(bio);
        return -1;
    }
    const size_t taken = exchange.received.copy(out, static_cast<size_t>(count));
    exchange.received.remove_prefix(taken);
    return static_cast<int>(taken);
}

int add_to_send(BIO* bio, const char* bytes, int count) {
    BIO_clear_retry_flags(bio);
    static_cast<Exchange*>(BIO_get_data(bio))->to_send->append(bytes, static_cast<size_t>(count));
    return count;
}

long control(BIO*, int command, long, void*) {
    return command == BIO_CTRL_FLUSH ? 1 : 0;
}

BIO_METHOD* exchange_method() {
    static BIO_METHOD* const METHOD = [] {
        BIO_METHOD* made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "belfry");
        BIO_meth_set_read(made, take_received);
        BIO_meth_set_write(made, add_to_send);
        BIO_meth_set_ctrl(made, control);
        return made;
    }();
    return METHOD;
}

}  // namespace

TlsSession::TlsSession(std::shared_ptr<ssl_ctx_st> context, Side side, Options options)
    : context_(std::move(context)), side_(side), options_(std::move(options)), ssl_(SSL_new(context_.get())) {
    BIO* bio = BIO_new(exchange_method());
    BIO_set_data(bio, &exchange_);
    BIO_set_init(bio, 1);
    SSL_set_bio(ssl_.get(), bio, bio);  // takes it
    if (side == Side::server)
        SSL_set_accept_state(ssl_.get());
    else
        SSL_set_connect_state(ssl_.get());
}

bool TlsSession::begin(std::string& reply) {
    begun_ = true;
    // a handshake by an external key counts as resumed; one by a certificate does not
    if (options_.by_secret && SSL_session_reused(ssl_.get()) != 1) return false;
    tls_handshakes_total.at({SSL_get_version(ssl_.get())}).add();
    const std::string first = std::move(options_.first);
    return first.empty() || encode(first, reply);
}

net::StreamCodec::State TlsSession::decode(std::string_view bytes, std::string& plain, std::string& reply) {
    exchange_ = {.received = bytes, .to_send = &reply};
    ERR_clear_error();
    const bool was_open = begun_;
    size_t used = plain.size();
    plain.reserve(used + bytes.size() + RECORD_BYTES_MAX);  // with what the record before has left
    while (true) {
        plain.resize(used + RECORD_BYTES_MAX);
        const int got = SSL_read(ssl_.get(), plain.data() + used, static_cast<int>(RECORD_BYTES_MAX));
        // asked first: what `begin` does is no longer what SSL_get_error tells of
        const int error = got > 0 ? SSL_ERROR_NONE : SSL_get_error(ssl_.get(), got);
        if (!begun_ && SSL_is_init_finished(ssl_.get()) == 1) {
            const std::string_view rest = exchange_.received;
            if (!begin(reply)) {
                plain.resize(used);
                return State::broken;
            }
            exchange_ = {.received = rest, .to_send = &reply};
        }
        if (got > 0) {
            used += static_cast<size_t>(got);
            continue;
        }
        plain.resize(used);
        if (error == SSL_ERROR_WANT_READ) return State::open;
        if (error == SSL_ERROR_ZERO_RETURN) return State::ended;
        // a client that does not know our certificate says so here, too
        if (!was_open && side_ == Side::server) connections_refused_total.at({"tls_handshake"}).add();
        ERR_clear_error();
        return State::broken;
    }
}

bool TlsSession::encode(std::string_view plain, std::string& out) {
    exchange_ = {.received = {}, .to_send = &out};
    ERR_clear_error();
    out.reserve(out.size() + plain.size() + (plain.size() / RECORD_BYTES_MAX + 1) * 64);
    while (!plain.empty()) {
        const int count = static_cast<int>(std::min(plain.size(), RECORD_BYTES_MAX));
        const int done = SSL_write(ssl_.get(), plain.data(), count);
        if (done <= 0) return false;
        plain.remove_prefix(static_cast<size_t>(done));
    }
    return true;
}

void TlsSession::end(std::string& out) {
    exchange_ = {.received = {}, .to_send = &out};
    if (SSL_is_init_finished(ssl_.get()) == 1) SSL_shutdown(ssl_.get());
    ERR_clear_error();
}

}  // namespace belfry::http
