#include "ingest/fluent/login.h"

#include "base/hex.h"
#include "codec/msgpack.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/rand.h>

#include <array>
#include <span>

namespace belfry::ingest::fluent {
namespace {

constexpr size_t NONCE_BYTES = 16;

/// A text of up to 255 bytes.
void put_text(std::string& out, std::string_view text) {
    text = text.substr(0, UINT8_MAX);
    out += '\xd9';
    out += static_cast<char>(text.size());
    out += text;
}

}  // namespace

std::string Login::digest(std::string_view salt, std::string_view host) const {
    std::string said;
    for (const std::string_view part : {salt, host, std::string_view(nonce_), std::string_view(shared_key_)})
        said += part;
    std::array<unsigned char, EVP_MAX_MD_SIZE> bytes{};
    unsigned size = 0;
    INVARIANT(EVP_Digest(said.data(), said.size(), bytes.data(), &size, EVP_sha512(), nullptr) == 1,
              "SHA-512 needs memory alone");
    return hex_encode(std::span(bytes).first(size));
}

/// ["PING", host, salt, digest, user, password] -> ["PONG", known, reason, host, digest]
bool Login::take_ping(std::string_view ping, std::string& reply) const {
    codec::MsgpackReader in(ping);
    std::array<std::string_view, 4> said;
    if (in.kind() != codec::MsgpackReader::Kind::list || in.list_size() < said.size()) return false;
    for (std::string_view& text : said)
        text = in.text();
    const std::string wanted = digest(said[2], said[1]);
    const bool is_known = in.ok() && said[0] == "PING" && said[3].size() == wanted.size() &&
                          CRYPTO_memcmp(said[3].data(), wanted.data(), wanted.size()) == 0;
    reply += '\x95';
    put_text(reply, "PONG");
    reply += is_known ? '\xc3' : '\xc2';
    put_text(reply, is_known ? "" : "shared_key mismatch");
    put_text(reply, host_);
    put_text(reply, is_known ? digest(said[2], host_) : "");
    return is_known;
}

net::StreamCodec::State Login::decode(std::string_view bytes, std::string& plain, std::string& reply) {
    if (nonce_.empty()) {
        nonce_.resize(NONCE_BYTES);
        if (RAND_bytes(reinterpret_cast<unsigned char*>(nonce_.data()), NONCE_BYTES) != 1) return State::broken;
        // ["HELO", {"nonce": nonce, "auth": "", "keepalive": true}]
        reply += '\x92';
        put_text(reply, "HELO");
        reply += '\x83';
        put_text(reply, "nonce");
        reply += '\xc4';  // bytes: the nonce is no text
        reply += static_cast<char>(nonce_.size());
        reply += nonce_;
        put_text(reply, "auth");
        put_text(reply, "");
        put_text(reply, "keepalive");
        reply += '\xc3';
    }
    if (is_known_) {
        plain += bytes;
        return State::open;
    }
    ping_ += bytes;
    const size_t whole = cutter_.whole_bytes(ping_);
    if (whole == 0) return ping_.size() > PING_BYTES_MAX ? State::broken : State::open;
    // nothing is sent behind it before the answer
    is_known_ = take_ping(ping_, reply);
    ping_.clear();
    return is_known_ ? State::open : State::broken;
}

}  // namespace belfry::ingest::fluent
