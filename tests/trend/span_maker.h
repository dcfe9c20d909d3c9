#pragma once

#include "model/span.h"

#include <deque>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::tests {

/// Puts spans together for tests; the text stays here.
class SpanMaker {
  public:
    struct Wanted {
        std::string service = "shop";
        std::string name = "GET /";
        model::SpanKind kind = model::SpanKind::server;
        model::SpanStatus status = model::SpanStatus::unset;
        int64_t duration_ns = 1'000'000;
        uint64_t trace = 1;
        uint64_t id = 1;
        uint64_t parent = 0;
        std::vector<std::pair<std::string, std::string>> attributes = {};
        bool shared = false;  // the id, as Zipkin's servers do
        int64_t start_ms = 1'700'000'000'000;
        std::vector<uint64_t> links = {};  // IDs of spans of trace 1
        uint32_t flags = 0;
        std::vector<std::pair<std::string, std::string>> resource = {};  // besides the service name
    };
    void add(const Wanted& wanted) {
        batch_.resources.push_back({.attributes = attributes({{"service.name", wanted.service}})});
        batch_.resources.back().attributes.count += attributes(wanted.resource).count;
        batch_.scopes.push_back({.resource = static_cast<uint32_t>(batch_.resources.size() - 1)});
        model::Span span;
        put(span.trace_id, wanted.trace);
        put(span.span_id, wanted.id);
        put(span.parent_id, wanted.parent);
        span.kind = wanted.kind;
        span.status = wanted.status;
        span.scope = static_cast<uint32_t>(batch_.scopes.size() - 1);
        span.flags = wanted.flags;
        span.start_ns = wanted.start_ms * 1'000'000;
        span.end_ns = span.start_ns + wanted.duration_ns;
        span.name = keep(wanted.name);
        span.attributes = attributes(wanted.attributes);
        if (wanted.shared) {
            batch_.attributes.push_back(
                {.key = "zipkin.shared", .value = {.kind = model::ValueKind::boolean, .boolean = true}});
            ++span.attributes.count;
        }
        span.links = {static_cast<uint32_t>(batch_.links.size()), static_cast<uint32_t>(wanted.links.size())};
        for (const uint64_t id : wanted.links) {
            put(batch_.links.emplace_back().trace_id, 1);
            put(batch_.links.back().span_id, id);
        }
        batch_.spans.push_back(span);
    }
    /// What was added since the last call; valid until the next one.
    const model::SpanBatch& take() {
        taken_ = std::move(batch_);
        batch_ = {};
        return taken_;
    }

  private:
    std::string_view keep(const std::string& text) { return texts_.emplace_back(text); }
    model::Rows attributes(const std::vector<std::pair<std::string, std::string>>& list) {
        const model::Rows rows{static_cast<uint32_t>(batch_.attributes.size()), static_cast<uint32_t>(list.size())};
        for (const auto& [key, value] : list)
            batch_.attributes.push_back(
                {.key = keep(key), .value = {.kind = model::ValueKind::text, .text = keep(value)}});
        return rows;
    }
    template <size_t N>
    static void put(std::array<uint8_t, N>& id, uint64_t number) {
        for (size_t i = 0; i < 8; ++i)
            id[N - 1 - i] = static_cast<uint8_t>(number >> (8 * i));
    }

    std::deque<std::string> texts_;
    model::SpanBatch batch_;
    model::SpanBatch taken_;
};

}  // namespace belfry::tests
