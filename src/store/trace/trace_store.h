#pragma once

#include "base/clock.h"
#include "base/file.h"
#include "base/result.h"
#include "model/span.h"
#include "model/span_condition.h"
#include "store/shelf/store.h"
#include "store/trace/trace_store_config.h"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace belfry::store {

struct TraceStoreStatus : StoreStatus {
    uint64_t head_spans = 0;  // not yet in a file
    uint64_t head_bytes = 0;
    uint64_t applied_spans = 0;  // since start
    uint64_t stored_spans = 0;   // in files
    uint64_t stored_traces = 0;  // one in several files counts in each
};

/// Spans by trace: head in memory, a file every 10 minutes, parts of a day; see docs/internals/trace-store.md. Writes come from
/// one thread (`apply`), housekeeping from another (`maintain`, `seal`, `compact`, `snapshot`), reads from any.
class TraceStore : public Store {
  public:
    struct Options {
        std::string directory;  // created when missing
        TraceStoreConfig config;
        CrashPoint crash_point;        // may be empty
        kv::Origin* origin = nullptr;  // see `Store::cached_files`; outlives the store
    };
    [[nodiscard]] static Result<std::unique_ptr<TraceStore>> open(FileSystem& files, Clock& clock, Options options);

    /// Takes the spans of the record at `offset` of topic `spans`; they are found from then on. Records below
    /// `applied_offset()` were seen already and are skipped. `try_again` when memory is full of spans that cannot be written to
    /// files now.
    [[nodiscard]] virtual Status apply(std::string_view tenant, const model::SpanBatch& batch, uint64_t offset) = 0;

    /// Removes the tenant's spans whose resource has this attribute, a text, among those that were applied before; nobody sees
    /// them when it returns. `offset` as for `apply`.
    [[nodiscard]] virtual Status erase(std::string_view tenant,
                                       std::string_view key,
                                       std::string_view value,
                                       uint64_t offset) = 0;

    /// Told of what a read has decoded, in spans and stored bytes; an error ends the read.
    using Meter = std::function<Status(uint64_t spans, uint64_t bytes)>;
    /// All spans of a trace, each once, by start; valid until `visit` returns. None: an empty batch.
    using Visit = std::function<void(const model::SpanBatch& trace)>;
    [[nodiscard]] virtual Status find(std::string_view tenant,
                                      const model::TraceId& id,
                                      const Meter& meter,
                                      const Visit& visit,
                                      const ReadContext& context = {}) const = 0;
    /// Whole traces that meet all conditions, those whose last span began last first, until `visit` returns false.
    using VisitNext = std::function<bool(const model::SpanBatch& trace)>;
    [[nodiscard]] virtual Status scan(std::string_view tenant,
                                      const model::TraceScan& scan,
                                      const Meter& meter,
                                      const VisitNext& visit,
                                      const ReadContext& context = {}) const = 0;

    /// Spans by name. The range is taken at the grain of files.
    using Counts = std::map<std::string, uint64_t>;
    [[nodiscard]] virtual Result<Counts> services(std::string_view tenant,
                                                  int64_t from_ns,
                                                  int64_t to_ns,
                                                  const ReadContext& context = {}) const = 0;
    /// Of all services when `service` is "".
    [[nodiscard]] virtual Result<Counts> operations(std::string_view tenant,
                                                    std::string_view service,
                                                    int64_t from_ns,
                                                    int64_t to_ns,
                                                    const ReadContext& context = {}) const = 0;
    [[nodiscard]] virtual Result<Counts> keys(std::string_view tenant,
                                              model::AttributeScope scope,
                                              int64_t from_ns,
                                              int64_t to_ns,
                                              const ReadContext& context = {}) const = 0;

    [[nodiscard]] virtual TraceStoreStatus status() const = 0;
    [[nodiscard]] StoreStatus store_status() const final { return status(); }  // NOLINT(cppcoreguidelines-slicing)
};

}  // namespace belfry::store
