#pragma once

#include "queue/queue.h"

#include <doctest/doctest.h>

namespace belfry::queue::testing {

inline std::unique_ptr<Consumer> consume(Queue& q,
                                         Topic topic,
                                         uint64_t position,
                                         ConsumerPolicy policy = ConsumerPolicy::must) {
    return q.add_consumer({.name = "c", .topic = static_cast<uint32_t>(topic), .policy = policy, .position = position})
        .value();
}

inline uint64_t put(Queue& q, Topic topic, std::string payload) {
    const auto ticket = q.append(topic, std::move(payload));
    REQUIRE_MESSAGE(ticket.ok(), (ticket.ok() ? "" : ticket.error().message));
    const auto offset = ticket->wait();
    REQUIRE(offset.ok());
    return *offset;
}

inline std::vector<std::string> drain(Consumer& c, uint64_t limit = 1 << 20) {
    std::vector<std::string> out;
    while (c.position() < c.end()) {
        const auto records = c.poll(0, limit);
        REQUIRE(records.ok());
        for (const RecordPtr& r : *records)
            out.emplace_back(r->payload);
    }
    return out;
}

}  // namespace belfry::queue::testing
