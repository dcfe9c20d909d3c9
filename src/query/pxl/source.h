#pragma once

#include "base/result.h"
#include "query/context.h"
#include "table/column.h"

#include <any>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace belfry::pxl {

/// A column must equal a text. A source may use it to read less; the executor filters the rows anyway.
struct EqualityHint {
    size_t column = 0;  // index in the source's relation
    std::string value;
};

struct ScanRequest {
    std::vector<size_t> columns;  // indexes in the source's relation, in the order of the batch; may be empty
    int64_t from_ns = std::numeric_limits<int64_t>::min();
    int64_t to_ns = std::numeric_limits<int64_t>::max();  // exclusive
    uint64_t cursor = 0;  // the result of an earlier scan: only rows that were added since are read
    std::vector<EqualityHint> hints;
    /// Set when only the newest rows are needed. The source may then read from newest to oldest, and skip the rows before
    /// this time, which the consumer raises during the scan.
    std::shared_ptr<const int64_t> time_floor_ns;
    /// Shared by repeated scans with this request, and valid during each. The first stores in it what the others need to
    /// read the same rows.
    std::any* snapshot = nullptr;
};

/// Receives a batch, and returns false when it needs no more.
using BatchConsumer = std::function<Result<bool>(table::Batch batch)>;

/// Decodes a deferred column, given its index in the batch. Valid while the batch is being consumed.
using ColumnLoader = std::function<Result<table::ColumnPtr>(size_t position)>;
/// A `BatchConsumer` of batches whose deferred STRING columns are null.
using LazyBatchConsumer = std::function<Result<bool>(table::Batch batch, const ColumnLoader& load)>;

/// A table that scripts can read. Any thread.
class TableSource {
  public:
    virtual ~TableSource() = default;
    [[nodiscard]] virtual std::string_view name() const = 0;
    [[nodiscard]] virtual std::string_view description() const = 0;
    [[nodiscard]] virtual const table::Relation& relation() const = 0;
    /// Reads exactly the rows in the time range that exist when the scan begins, roughly from oldest to newest.
    /// Returns the cursor for the next scan of a stream.
    [[nodiscard]] virtual Result<uint64_t> scan(const ScanRequest& request,
                                                query::Context& context,
                                                const BatchConsumer& consume) const = 0;
    /// Like `scan`, but the source may defer columns that are expensive to decode.
    [[nodiscard]] virtual Result<uint64_t> scan_lazily(const ScanRequest& request,
                                                       query::Context& context,
                                                       const LazyBatchConsumer& consume) const {
        return scan(request, context, [&](table::Batch batch) { return consume(std::move(batch), {}); });
    }
    /// The time before which rows have been evicted or were never captured, if there is one.
    [[nodiscard]] virtual std::optional<int64_t> complete_since_ns() const { return std::nullopt; }
    /// The index of a hidden BOOLEAN column that marks the rows whose payload columns hold no values.
    [[nodiscard]] virtual std::optional<size_t> metadata_only_column() const { return std::nullopt; }
    /// An error once the table can get no more rows. A stream ends with it after the last row.
    [[nodiscard]] virtual Status check_open() const { return {}; }
    /// If the consumer stops a scan, its cursor continues after the last consumed batch.
    [[nodiscard]] virtual bool can_pause() const { return false; }
    /// Scanning again is cheaper than buffering the rows, and `ScanRequest::snapshot` is supported.
    [[nodiscard]] virtual bool can_repeat() const { return false; }
    /// Its rows come from scans on other nodes, so they do not count as scanned again.
    [[nodiscard]] virtual bool holds_results() const { return false; }
};

}  // namespace belfry::pxl
