#pragma once

#include "api/pixie/otlp_rows.h"
#include "api/pixie/pixie_api.h"
#include "query/pxl/executor.h"

#include <map>
#include <string>
#include <vector>

namespace belfry::pixie {

// The columns of the table of an export's counts.
inline constexpr size_t EXPORTED_COLUMN = 1;
inline constexpr size_t REJECTED_COLUMN = 2;
inline constexpr size_t EXPORT_MESSAGE_COLUMN = 3;

/// The tables that the client receives. An export is replaced by the table of its counts.
[[nodiscard]] std::vector<pxl::PlanOutput> client_tables(std::vector<pxl::PlanOutput> outputs);

/// Sends the rows of `px.export` by OTLP, and passes their counts and all other tables on. It does not retry. One round of a
/// script; one thread at a time.
class ExportSink final : public pxl::ResultSink {
  public:
    /// All arguments outlive this.
    ExportSink(const PxlParts& parts,
               const http::Request& request,
               const std::vector<pxl::PlanOutput>& outputs,
               query::Budget& budget,
               pxl::ResultSink& next)
        : parts_(parts), request_(request), outputs_(outputs), budget_(budget), next_(next) {}

    [[nodiscard]] Status rows(size_t output, const table::Batch& batch) override;
    [[nodiscard]] Status end(size_t output, bool truncated) override;
    [[nodiscard]] bool is_full() const override { return next_.is_full(); }
    /// Sends and reports what streams have produced in this round.
    [[nodiscard]] Status finish_round();

  private:
    /// One signal of one export. Items are data points or spans.
    struct Transfer {
        std::string pending;  // an OTLP request, charged to the query
        int64_t pending_items = 0;
        int64_t exported = 0;
        int64_t rejected = 0;
        std::string message;  // the receiver's first reason for a rejection
    };
    using TransferKey = std::pair<size_t, OtlpSignal>;  // of an output

    [[nodiscard]] Status append(TransferKey key, const table::Batch& batch);
    [[nodiscard]] Status flush(TransferKey key);
    [[nodiscard]] Status report(TransferKey key);
    /// Returns the body of a successful response.
    [[nodiscard]] Result<std::string> ingest_locally(std::string_view path, std::string body) const;
    [[nodiscard]] Result<std::string> post(const pxl::ExportSpec& spec,
                                           std::string_view path,
                                           std::string_view body) const;

    const PxlParts& parts_;
    const http::Request& request_;
    const std::vector<pxl::PlanOutput>& outputs_;
    query::Budget& budget_;
    pxl::ResultSink& next_;
    std::map<TransferKey, Transfer> transfers_;
};

}  // namespace belfry::pixie
