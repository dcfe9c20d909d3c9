#pragma once

#include "kafka/request_memory.h"
#include "kafka/service.h"

#include <deque>
#include <mutex>
#include <string>

namespace belfry::kafka {

/// One connection. Requests are answered in their order; while a batch is on its way to the disk the next one is read.
class Session {
  public:
    /// Is told the client's tenant whenever that may have changed. False ends the connection.
    using Admit = std::function<bool(const std::string& tenant)>;
    /// The socket is connected and blocks; it stays the caller's.
    Session(Service& service, RequestMemory& memory, int socket, Client client, Admit admit = nullptr)
        : service_(service),
          memory_(memory),
          channel_(socket, service.encrypt, service.stop.get_token()),
          client_(std::move(client)),
          admit_(std::move(admit)) {}

    /// Until either side ends it.
    void run();
    /// The client's credential is no longer valid, and the connection has to be closed. Any thread.
    [[nodiscard]] bool is_revoked();

  private:
    struct Pending {
        int32_t correlation = 0;
        int16_t version = 0;
        Produced produced;
    };
    /// The size of the next request; none: the connection ends.
    [[nodiscard]] std::optional<uint32_t> read_size();
    [[nodiscard]] bool read_request(uint32_t size);
    /// False: the connection ends.
    [[nodiscard]] bool take_request();
    [[nodiscard]] bool take_raw();
    /// After each step that may have changed the client's rights.
    void publish_rights();
    [[nodiscard]] bool answer_first();
    [[nodiscard]] bool answer_now(const Api& api, Call& call, int32_t correlation);
    [[nodiscard]] bool send(std::string& response);
    /// A client that has had its share is not read from meanwhile, whatever it makes of the answer.
    void pause(int64_t throttle_ms) const;

    Service& service_;  // these two outlive this
    RequestMemory& memory_;
    Channel channel_;
    Client client_;
    const Admit admit_;
    std::string request_;
    std::string response_;
    std::deque<Pending> pending_;
    std::atomic<bool> revoked_{false};
    std::mutex mutex_;  // guards is_current_
    std::shared_ptr<const std::function<bool()>> is_current_;
};

}  // namespace belfry::kafka
