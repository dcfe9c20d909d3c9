#pragma once

#include "fleet/task.h"

#include <algorithm>
#include <utility>

namespace belfry::tests {

/// Delivers prepared responses in interleaved chunks, whose ends are unrelated to the ends of frames.
class ScriptedResponses final : public fleet::ResponseStream {
  public:
    explicit ScriptedResponses(std::vector<fleet::NodeResponse> responses) : open_(std::move(responses)) {}

    Result<std::vector<fleet::NodeResponse>> next() override {
        constexpr size_t CHUNK_BYTES = 997;
        const auto ends = [&](const fleet::NodeResponse& whole) {
            return !whole.body.ok() || whole.body->size() <= offset_ + CHUNK_BYTES;
        };
        std::vector<fleet::NodeResponse> out;
        out.reserve(open_.size());
        for (const fleet::NodeResponse& whole : open_)
            out.push_back({whole.id, whole.name,
                           whole.body.ok() ? whole.body->substr(offset_, CHUNK_BYTES) : whole.body,
                           whole.is_known_silent, ends(whole)});
        std::erase_if(open_, ends);
        offset_ += CHUNK_BYTES;
        return out;
    }

  private:
    std::vector<fleet::NodeResponse> open_;
    size_t offset_ = 0;
};

}  // namespace belfry::tests
