#pragma once

#include "base/json.h"
#include "capture/protocol/framer.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::capture {

/// One scalar of RESP, or the header of an aggregate.
struct RespElement {
    char type = 0;
    std::string_view text;  // of a scalar
    uint64_t children = 0;  // of an aggregate; keys and values count separately
    bool null = false;
    uint64_t missing_bytes = 0;  // of `text`

    [[nodiscard]] bool is_aggregate() const {
        return !null && std::string_view("*%~>|").find(type) != std::string_view::npos;
    }
};

/// Frames one element.
[[nodiscard]] FrameHeader measure_resp_element(std::string_view bytes);
/// The frame is one that `measure_resp_element` accepted.
[[nodiscard]] RespElement read_resp_element(const Frame& frame);

/// Builds the `resp` column from the elements of one reply: a scalar as text, an aggregate as a JSON array.
class RedisReply {
  public:
    enum class Step : uint8_t { incomplete, complete, too_deep };

    explicit RedisReply(const ParserOptions& options);

    /// From now on, copies only a status, an error or null.
    void omit_values() { omits_values_ = true; }
    [[nodiscard]] Step add(const RespElement& element);
    /// Closes the open aggregates of an incomplete reply, too.
    [[nodiscard]] std::string finish();

    /// The type of the outermost element; 0 before it.
    [[nodiscard]] char type() const { return type_; }
    [[nodiscard]] bool failed() const { return type_ == '-' || type_ == '!'; }
    /// Also inside an aggregate.
    [[nodiscard]] bool has_error() const { return has_error_; }
    /// The first element of an aggregate, if it is a short string: "message", "subscribe".
    [[nodiscard]] const std::string& kind() const { return kind_; }
    /// Whether the last element is 0, as in the confirmation that no subscription is left.
    [[nodiscard]] bool ends_with_zero() const { return ends_with_zero_; }
    [[nodiscard]] size_t memory_bytes() const { return json_.text().capacity() + open_.capacity() * sizeof(Level); }

  private:
    struct Level {
        uint64_t left = 0;
        bool written = false;
        bool attribute = false;  // metadata that precedes a value
    };

    void write(const RespElement& element);

    size_t limit_;
    bool redact_;
    JsonWriter json_;
    std::vector<Level> open_;
    std::string kind_;
    uint64_t count_ = 0;
    int attributes_ = 0;
    char type_ = 0;
    bool full_ = false;
    bool omits_values_ = false;
    bool has_error_ = false;
    bool after_secret_name_ = false;
    bool ends_with_zero_ = false;
};

}  // namespace belfry::capture
