#pragma once

#include "model/data_changes.h"
#include "query/context.h"

namespace belfry::query {

/// What the result cache needs from a data source. Any thread.
class ChangeSource {
  public:
    virtual ~ChangeSource() = default;
    /// Includes everything that a read with this context would see. By default, changes are not tracked.
    [[nodiscard]] virtual Result<model::DataChanges> changes_since(Context& /*context*/,
                                                                   const model::Revision& /*known*/) const {
        return model::DataChanges();
    }
};

}  // namespace belfry::query
