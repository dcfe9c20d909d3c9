#pragma once

#include "base/result.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::ingest::machine {

/// Also true if permissions hide it, so that reading it reports the error.
[[nodiscard]] bool may_exist(const std::string& path);
/// The sorted names that start with `prefix`.
[[nodiscard]] Result<std::vector<std::string>> list_directory(const std::string& path, std::string_view prefix = "");
/// Drivers fail the reads of attributes that a device lacks, so that is no error.
[[nodiscard]] std::optional<double> read_attribute(const std::string& path);
/// Empty fields are omitted.
[[nodiscard]] std::vector<std::string_view> split_fields(std::string_view text, std::string_view separators = " \t\n");
/// The sum of the numbers that follow `key`, in the formats `key 1` and `key=1`.
[[nodiscard]] std::optional<double> keyed_value(std::string_view text, std::string_view key);

}  // namespace belfry::ingest::machine
