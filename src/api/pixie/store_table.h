#pragma once

#include "query/pxl/source.h"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace belfry::pixie {

/// Turns the records of a store into the batches of one scan, computing only the requested columns. One thread.
class RowWriter {
  public:
    /// The value of a column of the relation. It may keep its text in `scratch`, which is empty.
    using CellOf = std::function<table::Cell(size_t column, std::string& scratch)>;

    /// All three outlive this.
    RowWriter(const table::Relation& relation, const pxl::ScanRequest& request, const pxl::BatchConsumer& consume);

    [[nodiscard]] const pxl::ScanRequest& request() const { return request_; }
    /// The text that a column must equal, if the script says so.
    [[nodiscard]] std::optional<std::string_view> hint(size_t column) const;
    /// Skips a row outside the time range. Column 0 is `time_ns`. False: the scan is to end.
    bool add(int64_t time_ns, const CellOf& cell_of);
    /// Passes on the last batch, and returns the error that ended the scan, if any.
    [[nodiscard]] Status finish();

  private:
    void flush();

    const pxl::ScanRequest& request_;
    const pxl::BatchConsumer& consume_;
    table::BatchBuilder batch_;
    size_t batch_bytes_ = 0;
    std::vector<table::Cell> row_;
    std::vector<std::string> scratch_;  // by requested column
    bool wants_more_ = true;
    Status status_;
};

/// Waits until a store has applied all acknowledged writes. A query's sources do that only for the first store that it reads.
using CatchUp = std::function<void()>;

/// A PxL table over a store that is read record by record.
struct StoreTable {
    std::string_view name;
    std::string_view description;
    table::Relation relation;  // without `time_`, which is added as column 0
    CatchUp catch_up;
    std::function<Status(query::Context& context, RowWriter& out)> read;
};
[[nodiscard]] std::shared_ptr<const pxl::TableSource> make_table(StoreTable definition);

}  // namespace belfry::pixie
