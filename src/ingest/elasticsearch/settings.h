#pragma once

#include "base/json.h"
#include "base/result.h"

#include <string_view>

// Belfry runs no ingest pipelines and has no retention per index. These checks reject whatever relies on either.

namespace belfry::ingest::elasticsearch {

/// Whether a pipeline belongs to a module of Beats, such as "filebeat-8.17.0-nginx-access-pipeline". These only parse a
/// line, which Belfry stores as it was sent.
[[nodiscard]] bool is_module_pipeline(std::string_view name);

/// The pipeline that a write or an index names; empty if it names none.
[[nodiscard]] Status check_pipeline(std::string_view name);

/// The definition of an index, a template, a data stream's lifecycle or a lifecycle policy.
[[nodiscard]] Status check_definition(const JsonView& definition);

}  // namespace belfry::ingest::elasticsearch
