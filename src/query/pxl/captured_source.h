#pragma once

#include "query/pxl/source.h"
#include "store/table/table_store.h"

#include <memory>
#include <vector>

namespace belfry::pxl {

/// One source per captured table, in the order of `table::TableId`. The store outlives them.
[[nodiscard]] std::vector<std::shared_ptr<const TableSource>> captured_sources(const store::TableStore& tables);

}  // namespace belfry::pxl
