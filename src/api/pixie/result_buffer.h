#pragma once

#include "api/pixie/result_encoder.h"
#include "query/pxl/executor.h"

#include <deque>
#include <string>
#include <vector>

namespace belfry::pixie {

/// The encoded results that a client has not read yet. Their memory is charged to the query. One thread at a time.
class ResultBuffer final : public pxl::ResultSink {
  public:
    /// All three outlive this.
    ResultBuffer(const std::vector<pxl::PlanOutput>& outputs, ResultEncoder& encoder, query::Budget& budget);

    [[nodiscard]] Status rows(size_t output, const table::Batch& batch) override;
    [[nodiscard]] Status end(size_t output, bool truncated) override;
    [[nodiscard]] bool is_full() const override { return pushed_bytes_ >= FULL_BYTES; }

    [[nodiscard]] bool empty() const { return chunk_count_ == 0; }
    /// Appends the next chunks, about one response part, to `out`.
    void take(std::string& out);
    [[nodiscard]] const std::vector<size_t>& ended() const { return ended_; }
    [[nodiscard]] const std::vector<std::string>& truncated() const { return truncated_; }

  private:
    static constexpr size_t FULL_BYTES = size_t{1} << 20;

    [[nodiscard]] Status push(size_t output, std::string chunk);

    const std::vector<pxl::PlanOutput>& outputs_;
    ResultEncoder& encoder_;
    query::Budget& budget_;
    std::vector<std::deque<std::string>> chunks_;  // by output
    size_t chunk_count_ = 0;
    size_t pushed_bytes_ = 0;
    std::vector<size_t> ended_;
    std::vector<std::string> truncated_;
};

}  // namespace belfry::pixie
