#pragma once

#include "query/pxl/script_value.h"

namespace belfry::pxl {

/// `px.otel`, with `px.otel.metric` and `px.otel.trace`.
[[nodiscard]] ScriptScope* make_otel_module(Compilation& compilation);

/// `px.export(df, px.otel.Data(...))`. Adds an output that has an `ExportSpec`.
[[nodiscard]] Result<ScriptValue> export_frame(Compilation& compilation, const CallArguments& arguments);

}  // namespace belfry::pxl
