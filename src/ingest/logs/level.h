#pragma once

#include <string_view>

namespace belfry::ingest {

/// What a word says of how bad a line is, as the label detected_level has it: "WARNING" and "wrn" -> "warn"; "" for others.
[[nodiscard]] std::string_view level_of_word(std::string_view word);

/// The same for the value of a field such as `level`, which can also be one letter, or a number as pino and bunyan write it.
[[nodiscard]] std::string_view level_of_value(std::string_view value);

/// The level that a logger has stated in a line: after a name like `level`, as the prefix of a known format, or in capitals
/// or brackets near the start.
[[nodiscard]] std::string_view stated_level(std::string_view text);

/// The level that a line tells in its first 256 bytes: the stated one, else the first word that is one. Words that are part of
/// a path, a name or a key do not count.
[[nodiscard]] std::string_view detect_level(std::string_view text);

}  // namespace belfry::ingest
