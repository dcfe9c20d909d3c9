#pragma once

#include "store/kv/cached_file.h"

namespace belfry::tests {

/// The origin of a store that has uploaded nothing yet.
class EmptyOrigin final : public kv::Origin {
  public:
    Result<std::string> read(const std::string& /*path*/, uint64_t /*offset*/, uint64_t /*bytes*/) override {
        return std::string();
    }
    [[nodiscard]] Status check_available() const override { return {}; }
    [[nodiscard]] bool is_placeholder(const std::string& /*path*/) const override { return false; }
    Status fetch_stub(const std::string& /*path*/) override { return {}; }
    void note_corruption(const std::string& /*path*/) override {}
};

}  // namespace belfry::tests
