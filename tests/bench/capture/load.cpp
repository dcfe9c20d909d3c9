// An HTTP/1.1 server and its client for the capture benchmark. Prints the number of requests and the CPU seconds of
// both processes.
//
//     capture-load one-side|both-sides|flood REQUESTS_PER_S SECONDS
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sched.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <random>
#include <string>
#include <thread>
#include <vector>

namespace {

constexpr size_t PACED_CONNECTIONS = 64;
constexpr size_t FLOOD_CONNECTIONS = 5000;
constexpr size_t FLOOD_BODY_BYTES = 16 << 10;  // fits in a socket buffer, so no write waits for its reader
constexpr size_t RANDOM_TEXT_BYTES = 8 << 20;
constexpr size_t ITEMS_BYTES = 1900;  // for a response of 2 KB; a request has twelve headers
constexpr size_t TICKS_PER_S = 1000;

long checked(long result, const char* call) {
    if (result >= 0) return result;
    std::perror(call);
    std::exit(1);
}

class Messages {
  public:
    explicit Messages(bool flood) : flood_(flood), text_(flood ? RANDOM_TEXT_BYTES : RANDOM_TEXT_BYTES / 64, ' ') {
        for (char& letter : text_)
            letter = static_cast<char>('a' + random_() % 26);
    }

    std::string request() {
        constexpr std::array<const char*, 4> ROUTES = {"/api/orders/", "/api/users/", "/api/carts/", "/api/items/"};
        const std::string path =
            flood_ ? "/" + text(12) + "/" + text(12) : ROUTES[random_() % ROUTES.size()] + number(100'000);
        return with_body("POST " + path +
                             " HTTP/1.1\r\nHost: shop.example.com\r\n"
                             "User-Agent: Mozilla/5.0 (X11; Linux x86_64; rv:128.0) Gecko/20100101 Firefox/128.0\r\n"
                             "Accept: application/json\r\nAccept-Encoding: gzip, deflate, br\r\n"
                             "Accept-Language: en-US,en;q=0.5\r\nOrigin: https://shop.example.com\r\n"
                             "Referer: https://shop.example.com/checkout?step=2\r\n"
                             "Cookie: theme=dark; session=" +
                             text(32) +
                             "\r\n"
                             "Authorization: Bearer c2hvcC1iZW5jaG1hcmstdG9rZW4\r\nX-Request-Id: req-" +
                             number(1'000'000'000),
                         R"({"item":)" + number(10'000) + R"(,"quantity":)" + number(9) + R"(,"currency":"EUR"})");
    }

    std::string response() {
        const std::string status = random_() % 100 == 0 ? "500 Internal Server Error" : "200 OK";
        return with_body(
            "HTTP/1.1 " + status + "\r\nServer: shop\r\nDate: Mon, 05 Jan 2026 10:00:00 GMT\r\nCache-Control: no-store",
            R"({"id":)" + number(1'000'000) + R"(,"status":"confirmed","total":)" + number(500) +
                R"(.99,"customer":{"name":"Ann Example","city":"Berlin"},"items":[)" + items() + "]}");
    }

  private:
    std::string number(unsigned limit) { return std::to_string(random_() % limit); }
    std::string text(size_t bytes) { return text_.substr(random_() % (text_.size() - bytes), bytes); }

    std::string items() {
        std::string out;
        while (out.size() < ITEMS_BYTES)
            out += R"({"sku":)" + number(1'000'000) + R"(,"title":")" + text(8) + " " + text(6) + R"(","price":)" +
                   number(500) + R"(.99,"quantity":)" + number(9) + R"(,"in_stock":true,"category":"garden"},)";
        out.pop_back();
        return out;
    }

    std::string with_body(const std::string& head, const std::string& json) {
        const std::string body = flood_ ? R"({"text":")" + text(FLOOD_BODY_BYTES) + "\"}" : json;
        return head + "\r\nContent-Type: application/json\r\nContent-Length: " + std::to_string(body.size()) +
               "\r\n\r\n" + body;
    }

    bool flood_;
    std::mt19937 random_{static_cast<unsigned>(::getpid())};
    std::string text_;
};

/// False at the end of the stream. Each message ends with the brace of its JSON body.
bool receive_message(int fd) {
    static std::array<char, 64 << 10> buffer;
    while (const long bytes = checked(::read(fd, buffer.data(), buffer.size()), "read")) {
        if (buffer[static_cast<size_t>(bytes) - 1] == '}') return true;
    }
    return false;
}

void send_message(int fd, const std::string& message) {
    checked(::write(fd, message.data(), message.size()), "write");
}

int tcp_socket() {
    const int fd = static_cast<int>(checked(::socket(AF_INET, SOCK_STREAM, 0), "socket"));
    const int on = 1;
    ::setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    return fd;
}

/// Returns when the client closes a connection.
void serve(int listener, size_t connections, Messages messages) {
    const int epoll = ::epoll_create1(0);
    for (size_t index = 0; index < connections; ++index) {
        const int fd = static_cast<int>(checked(::accept(listener, nullptr, nullptr), "accept"));
        epoll_event event{.events = EPOLLIN, .data = {.fd = fd}};
        checked(::epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &event), "epoll_ctl");
    }
    std::array<epoll_event, 64> events{};
    while (true) {
        const int ready = ::epoll_wait(epoll, events.data(), events.size(), -1);
        for (int index = 0; index < ready; ++index) {
            const int fd = events[static_cast<size_t>(index)].data.fd;
            if (!receive_message(fd)) return;
            send_message(fd, messages.response());
        }
    }
}

/// Sends one batch per tick, each request on the next connection, and returns the number of requests.
size_t send_paced(const std::vector<int>& sockets, size_t rate, std::chrono::duration<double> span, Messages messages) {
    const auto start = std::chrono::steady_clock::now();
    const size_t batch = rate / TICKS_PER_S;
    size_t sent = 0;
    for (auto tick = start; std::chrono::steady_clock::now() - start < span; sent += batch) {
        for (size_t index = sent; index < sent + batch; ++index)
            send_message(sockets[index % sockets.size()], messages.request());
        for (size_t index = sent; index < sent + batch; ++index) {
            if (!receive_message(sockets[index % sockets.size()])) std::exit(1);
        }
        std::this_thread::sleep_until(tick += std::chrono::microseconds(1'000'000 / TICKS_PER_S));
    }
    return sent;
}

double cpu_seconds(int who) {
    rusage usage{};
    ::getrusage(who, &usage);
    return static_cast<double>(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
           static_cast<double>(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1e6;
}

}  // namespace

int main(int count, char** arguments) {
    if (count != 4) return 2;
    const std::string mode = arguments[1];
    const bool flood = mode == "flood";
    std::vector<int> sockets(flood ? FLOOD_CONNECTIONS : PACED_CONNECTIONS);

    sockaddr_in address{.sin_family = AF_INET, .sin_port = 0, .sin_addr = {htonl(INADDR_LOOPBACK)}, .sin_zero = {}};
    auto* generic = reinterpret_cast<sockaddr*>(&address);
    socklen_t size = sizeof(address);
    const int listener = tcp_socket();
    checked(::bind(listener, generic, size), "bind");
    checked(::listen(listener, SOMAXCONN), "listen");
    checked(::getsockname(listener, generic, &size), "getsockname");
    if (checked(::fork(), "fork") == 0) {
        serve(listener, sockets.size(), Messages(flood));
        return 0;
    }

    for (int& fd : sockets)
        fd = tcp_socket();
    // The client leaves the observed namespace. Its sockets stay there.
    if (mode == "one-side") checked(::unshare(CLONE_NEWNET), "unshare");
    for (const int fd : sockets)
        checked(::connect(fd, generic, size), "connect");
    const double seconds = std::stod(arguments[3]);
    const size_t requests =
        send_paced(sockets, std::stoul(arguments[2]), std::chrono::duration<double>(seconds), Messages(flood));
    for (const int fd : sockets)
        ::close(fd);
    ::wait(nullptr);
    std::printf("%zu %f\n", requests, cpu_seconds(RUSAGE_SELF) + cpu_seconds(RUSAGE_CHILDREN));
}
