#pragma once

#include "base/clock.h"
#include "cluster/links/links.h"
#include "support/http_fixture.h"

#include <memory>
#include <string>

namespace belfry::tests {

/// A node with nothing but a main port and its links.
class LinkedNode {
  public:
    static constexpr std::string_view SECRET = "a secret of thirty-two characters";

    explicit LinkedNode(cluster::Greeting self, std::string_view secret = SECRET)
        : links_(
              cluster::Links::start(
                  {.clock = system_clock(), .secret = std::string(secret), .self = std::move(self), .call_threads = 2})
                  .value()) {
        port_.take_link = [this](int socket, std::string received) { links_->take(socket, std::move(received)); };
        port_.start();
    }
    /// The port goes first: it gives sockets to the links.
    ~LinkedNode() { port_.stop(); }

    [[nodiscard]] cluster::Links& links() { return *links_; }
    [[nodiscard]] net::Address address() const { return {"127.0.0.1", port_.port()}; }
    [[nodiscard]] HttpFixture& port() { return port_; }
    [[nodiscard]] bool is_linked_to(cluster::NodeId node) const {
        for (const auto& state : links_->states())
            if (state.node == node) return state.open;
        return false;
    }
    [[nodiscard]] std::string error_of(cluster::NodeId node) const {
        for (const auto& state : links_->states())
            if (state.node == node) return state.error;
        return "no such node";
    }

  private:
    std::unique_ptr<cluster::Links> links_;
    HttpFixture port_;
};

}  // namespace belfry::tests
