#include "http/dns_lookup.h"

// The replacements for the deprecated functions are newer than Debian 12's version.
#define CARES_NO_DEPRECATED
#include <ares.h>
#include <arpa/inet.h>
#include <netdb.h>
#include <poll.h>

#include <algorithm>

namespace belfry::http {
namespace {

constexpr int INTERNET_CLASS = 1;
constexpr int FIRST_TIMEOUT_MS = 3'000;  // doubles on a retry
constexpr int TRIES = 2;

struct Query {
    DnsType type = DnsType::a;
    bool done = false;
    std::optional<DnsAnswer> answer;
};

void append_hosts(const hostent& entry, DnsType type, std::vector<DnsRecord>& out) {
    const bool has_names = type == DnsType::ns;
    for (char** item = has_names ? entry.h_aliases : entry.h_addr_list; item != nullptr && *item != nullptr; item++) {
        char address[INET6_ADDRSTRLEN] = {};
        if (!has_names) ::inet_ntop(entry.h_addrtype, *item, address, sizeof address);
        out.push_back({.host = has_names ? *item : address});
    }
}

int parse_records(DnsType type, const unsigned char* message, int size, std::vector<DnsRecord>& out) {
    hostent* hosts = nullptr;
    ares_srv_reply* services = nullptr;
    ares_mx_reply* exchanges = nullptr;
    int status = ARES_SUCCESS;
    switch (type) {
        case DnsType::a: status = ares_parse_a_reply(message, size, &hosts, nullptr, nullptr); break;
        case DnsType::aaaa: status = ares_parse_aaaa_reply(message, size, &hosts, nullptr, nullptr); break;
        case DnsType::ns: status = ares_parse_ns_reply(message, size, &hosts); break;
        case DnsType::mx: status = ares_parse_mx_reply(message, size, &exchanges); break;
        case DnsType::srv: status = ares_parse_srv_reply(message, size, &services); break;
    }
    if (hosts != nullptr) append_hosts(*hosts, type, out);
    for (const ares_srv_reply* record = services; record != nullptr; record = record->next)
        out.push_back({.host = record->host, .port = record->port});
    for (const ares_mx_reply* record = exchanges; record != nullptr; record = record->next)
        out.push_back({.host = record->host});
    ares_free_hostent(hosts);
    ares_free_data(services);
    ares_free_data(exchanges);
    return status;
}

void finish_query(void* context, int status, int /*timeouts*/, unsigned char* message, int size) {
    Query& query = *static_cast<Query*>(context);
    query.done = true;
    std::vector<DnsRecord> records;
    if (status == ARES_SUCCESS) status = parse_records(query.type, message, size, records);
    // The target "." means that the service is not offered (RFC 2782, RFC 7505).
    std::erase_if(records, [](const DnsRecord& record) { return record.host.empty(); });
    std::sort(records.begin(), records.end());
    if (status == ARES_SUCCESS || status == ARES_ENODATA || status == ARES_ENOTFOUND)
        query.answer.emplace(std::move(records));
    else
        query.answer.emplace(make_error(Code::unavailable, "{}", ares_strerror(status)));
}

void track_socket(void* context, ares_socket_t fd, int readable, int writable) {
    auto& sockets = *static_cast<std::vector<pollfd>*>(context);
    std::erase_if(sockets, [&](const pollfd& known) { return known.fd == fd; });
    const auto events = static_cast<int16_t>((readable != 0 ? POLLIN : 0) | (writable != 0 ? POLLOUT : 0));
    if (events != 0) sockets.push_back({.fd = fd, .events = events});
}

}  // namespace

struct DnsLookup::State {
    std::vector<Query> queries;
    std::vector<pollfd> sockets;
    // Last, because destroying it calls back into the other members.
    std::unique_ptr<ares_channeldata, void (*)(ares_channel)> channel{nullptr, ares_destroy};
};

DnsLookup::DnsLookup(const std::vector<std::string>& names, DnsType type) : state_(std::make_unique<State>()) {
    static const int LIBRARY_STATUS = ares_library_init(ARES_LIB_INIT_ALL);
    ares_options options{};
    options.timeout = FIRST_TIMEOUT_MS;
    options.tries = TRIES;
    options.sock_state_cb = track_socket;
    options.sock_state_cb_data = &state_->sockets;
    ares_channel channel = nullptr;
    int status = LIBRARY_STATUS;
    if (status == ARES_SUCCESS)
        status = ares_init_options(&channel, &options, ARES_OPT_TIMEOUTMS | ARES_OPT_TRIES | ARES_OPT_SOCK_STATE_CB);
    state_->channel.reset(channel);
    state_->queries.resize(names.size());
    for (size_t i = 0; i < names.size(); i++) {
        Query& query = state_->queries[i];
        query.type = type;
        if (status == ARES_SUCCESS)
            ares_search(channel, names[i].c_str(), INTERNET_CLASS, static_cast<int>(type), finish_query, &query);
        else
            finish_query(&query, status, 0, nullptr, 0);
    }
}

DnsLookup::DnsLookup(DnsLookup&&) noexcept = default;
DnsLookup& DnsLookup::operator=(DnsLookup&&) noexcept = default;
DnsLookup::~DnsLookup() = default;

bool DnsLookup::poll(int wait_ms) {
    const auto all_done = [&] { return std::ranges::all_of(state_->queries, &Query::done); };
    while (!all_done()) {
        std::vector<pollfd> sockets = state_->sockets;  // processing changes the original
        if (::poll(sockets.data(), sockets.size(), wait_ms) <= 0) {
            ares_process_fd(state_->channel.get(), ARES_SOCKET_BAD, ARES_SOCKET_BAD);  // timeouts and retries
            break;
        }
        for (const pollfd& one : sockets)
            ares_process_fd(state_->channel.get(), (one.revents & ~POLLOUT) != 0 ? one.fd : ARES_SOCKET_BAD,
                            (one.revents & POLLOUT) != 0 ? one.fd : ARES_SOCKET_BAD);
    }
    return all_done();
}

std::optional<DnsAnswer> DnsLookup::take(size_t index) {
    return std::exchange(state_->queries.at(index).answer, std::nullopt);
}

}  // namespace belfry::http
