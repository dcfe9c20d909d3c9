// Who a client is.
#include "kafka/service.h"

namespace belfry::kafka {
namespace {

constexpr std::string_view PLAIN = "PLAIN";
constexpr std::string_view SCRAM[] = {"SCRAM-SHA-256", "SCRAM-SHA-512"};

bool read_plain(std::string_view bytes, std::string_view& user, std::string_view& password) {
    const size_t first = bytes.find('\0');
    const size_t second = first == std::string_view::npos ? first : bytes.find('\0', first + 1);
    if (second == std::string_view::npos) return false;
    user = bytes.substr(first + 1, second - first - 1);
    password = bytes.substr(second + 1);
    return !user.empty() && !password.empty();
}

}  // namespace

Result<std::string> continue_sign_in(const Service& service, Client& client, std::string_view message) {
    if (client.talk) {
        SignInTalk::Answer answer = TRY(client.talk->answer(message));
        if (answer.rights) {
            client.rights = *std::move(answer.rights);
            client.signs_in = false;
        }
        return std::move(answer.bytes);
    }
    std::string_view user;
    std::string_view password;
    if (!read_plain(message, user, password))
        return make_error(Code::invalid, "a user name and a password are required; the password may be an API key");
    client.rights = TRY(service.sign_in(user, password, client));
    client.signs_in = false;
    return std::string();
}

void answer_sasl_handshake(Service& service, Call& call) {
    const std::string_view wanted = call.in.text();
    Client& client = call.client;
    client.talk = nullptr;
    if (service.begin_talk && std::ranges::find(SCRAM, wanted) != std::end(SCRAM))
        client.talk = service.begin_talk(wanted, client);
    client.signs_in = wanted == PLAIN || client.talk;
    client.sends_raw = client.signs_in && call.version == 0;
    call.out << (client.signs_in ? Fault::none : Fault::unsupported_sasl_mechanism);
    call.out.begin_list(1 + std::size(SCRAM)).text(PLAIN);
    for (const std::string_view mechanism : SCRAM)
        call.out.text(mechanism);
}

void answer_sasl_authenticate(Service& service, Call& call) {
    const std::string_view bytes = call.in.bytes();
    call.in.end_struct();
    Result<std::string> reply = make_error(Code::invalid, "a SASL handshake is required first");
    Fault fault = Fault::illegal_sasl_state;
    if (call.client.signs_in) {
        reply = continue_sign_in(service, call.client, bytes);
        fault = reply.ok() ? Fault::none : Fault::sasl_authentication_failed;
    }
    if (!reply.ok()) call.client.reason = reply.error().message;
    call.out << fault;
    call.out.text_or_null(reply.ok() ? std::nullopt : std::optional<std::string_view>(call.client.reason));
    call.out.bytes(reply.ok() ? std::string_view(*reply) : std::string_view());
    if (call.version >= 1) call.out.i64(0);
    call.out.end_struct();
}

}  // namespace belfry::kafka
