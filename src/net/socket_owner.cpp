#include "net/socket_owner.h"

#include "base/number.h"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <fstream>
#include <sstream>

namespace belfry::net {
namespace {

constexpr uint16_t CGROUP_ATTRIBUTE = 21;  // INET_DIAG_CGROUP_ID, since Linux 5.9; older headers lack it

/// Four words as the kernel keeps them; IPv4 takes the first.
struct RawHost {
    int family = AF_INET;
    uint32_t words[4] = {};
};

std::optional<RawHost> raw_host(const std::string& host) {
    RawHost out;
    if (::inet_pton(AF_INET, host.c_str(), out.words) == 1) return out;
    out.family = AF_INET6;
    if (::inet_pton(AF_INET6, host.c_str(), out.words) == 1) return out;
    return std::nullopt;
}

class Netlink {
  public:
    Netlink() : fd_(::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG)) {
        const timeval patience{.tv_sec = 1, .tv_usec = 0};
        if (fd_ >= 0) ::setsockopt(fd_, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    }
    ~Netlink() {
        if (fd_ >= 0) ::close(fd_);
    }
    Netlink(const Netlink&) = delete;
    Netlink& operator=(const Netlink&) = delete;

    Result<SocketOwner> find(const RawHost& from, uint16_t from_port, const RawHost& to, uint16_t to_port) const {
        struct {
            nlmsghdr head{};
            inet_diag_req_v2 body{};
        } request;
        request.head = {.nlmsg_len = sizeof request,
                        .nlmsg_type = SOCK_DIAG_BY_FAMILY,
                        .nlmsg_flags = NLM_F_REQUEST,
                        .nlmsg_seq = 1,
                        .nlmsg_pid = 0};
        request.body.sdiag_family = static_cast<uint8_t>(from.family);
        request.body.sdiag_protocol = IPPROTO_TCP;
        request.body.idiag_states = ~0U;
        request.body.id.idiag_sport = htons(from_port);
        request.body.id.idiag_dport = htons(to_port);
        std::memcpy(request.body.id.idiag_src, from.words, sizeof from.words);
        std::memcpy(request.body.id.idiag_dst, to.words, sizeof to.words);
        request.body.id.idiag_cookie[0] = request.body.id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
        if (fd_ < 0 || ::send(fd_, &request, sizeof request, 0) < 0) return silent();
        alignas(nlmsghdr) char buffer[8192];
        const ssize_t received = ::recv(fd_, buffer, sizeof buffer, 0);
        return received < 0 ? silent() : read({buffer, static_cast<size_t>(received)});
    }

  private:
    static Error silent() { return make_error(Code::unavailable, "cannot determine which process owns a socket"); }

    static Result<SocketOwner> read(std::string_view answer) {
        nlmsghdr head{};
        if (answer.size() < sizeof head) return silent();
        std::memcpy(&head, answer.data(), sizeof head);
        answer = answer.substr(NLMSG_HDRLEN, head.nlmsg_len - NLMSG_HDRLEN);
        if (head.nlmsg_type == NLMSG_ERROR) {
            nlmsgerr error{};
            if (answer.size() >= sizeof error.error) std::memcpy(&error.error, answer.data(), sizeof error.error);
            if (error.error == -ENOENT) return make_error(Code::not_found, "the socket is closed");
            return silent();
        }
        inet_diag_msg found{};
        if (head.nlmsg_type != SOCK_DIAG_BY_FAMILY || answer.size() < sizeof found) return silent();
        std::memcpy(&found, answer.data(), sizeof found);
        if (found.idiag_inode == 0) return make_error(Code::not_found, "the socket is closed");
        SocketOwner out{.user = found.idiag_uid, .inode = found.idiag_inode, .cgroup = 0};
        answer.remove_prefix(std::min<size_t>(NLMSG_ALIGN(sizeof found), answer.size()));
        while (answer.size() >= sizeof(nlattr)) {
            nlattr attribute{};
            std::memcpy(&attribute, answer.data(), sizeof attribute);
            if (attribute.nla_len < sizeof attribute || attribute.nla_len > answer.size()) break;
            if (attribute.nla_type == CGROUP_ATTRIBUTE && attribute.nla_len >= NLA_HDRLEN + sizeof out.cgroup)
                std::memcpy(&out.cgroup, answer.data() + NLA_HDRLEN, sizeof out.cgroup);
            answer.remove_prefix(std::min<size_t>(NLA_ALIGN(attribute.nla_len), answer.size()));
        }
        return out;
    }

    int fd_;
};

/// "0100007F:0931": each word in the machine's byte order, as the kernel prints it.
std::string table_text(const RawHost& host, uint16_t port) {
    std::string out;
    for (int i = 0; i < (host.family == AF_INET ? 1 : 4); i++)
        out += fmt::format("{:08X}", host.words[i]);
    return out + fmt::format(":{:04X}", port);
}

std::string whole_file(const char* path) {
    std::ifstream file(path);
    std::stringstream text;
    text << file.rdbuf();
    return text.str();
}

}  // namespace

Result<SocketOwner> find_in_socket_table(std::string_view table, const Address& theirs, const Address& ours) {
    const auto from = raw_host(theirs.host);
    const auto to = raw_host(ours.host);
    if (!from || !to) return make_error(Code::invalid, "{} is not an address", theirs.host);
    const std::string wanted = " " + table_text(*from, theirs.port) + " " + table_text(*to, ours.port) + " ";
    size_t at = table.find(wanted);
    // a socket for both families writes an IPv4 address as "0000000000000000FFFF00000100007F"
    if (at == std::string_view::npos && from->family == AF_INET) {
        const std::string mapped = "0000000000000000FFFF0000";
        at =
            table.find(" " + mapped + table_text(*from, theirs.port) + " " + mapped + table_text(*to, ours.port) + " ");
    }
    if (at == std::string_view::npos) return make_error(Code::not_found, "the socket is closed");
    std::istringstream columns{std::string(table.substr(at, table.substr(at).find('\n')))};
    std::string local, remote, state, queues, timer, retransmits, user, timeout, inode;
    columns >> local >> remote >> state >> queues >> timer >> retransmits >> user >> timeout >> inode;
    const auto user_id = parse_uint(user);
    const auto inode_number = parse_uint(inode);
    if (!user_id || !inode_number) return make_error(Code::corrupt, "unexpected format of the kernel's socket table");
    if (*inode_number == 0) return make_error(Code::not_found, "the socket is closed");
    return SocketOwner{.user = static_cast<uint32_t>(*user_id), .inode = *inode_number, .cgroup = 0};
}

Result<SocketOwner> find_socket_owner(const Address& theirs, const Address& ours) {
    const auto from = raw_host(theirs.host);
    const auto to = raw_host(ours.host);
    if (!from || !to) return make_error(Code::invalid, "{} is not an address", theirs.host);
    auto found = Netlink().find(*from, theirs.port, *to, ours.port);
    if (found.ok() || found.error().code == Code::not_found) return found;
    const std::string table = whole_file("/proc/net/tcp");
    const std::string table6 = whole_file("/proc/net/tcp6");
    if (table.empty() && table6.empty()) return found;
    return find_in_socket_table(table + table6, theirs, ours);
}

}  // namespace belfry::net
