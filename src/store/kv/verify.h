#pragma once

#include "base/result.h"
#include "store/kv/read_file.h"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace belfry::kv {

/// Called with the number of bytes that a verification is about to read. It may sleep; an error ends the verification.
using Pace = std::function<Status(uint64_t bytes)>;

/// What is wrong with a file.
struct Findings {
    std::vector<uint64_t> corrupt_pages;  // without page checksums: the first page of each corrupt value
    std::string unreadable;               // why the file cannot be opened at all; empty if it can
    uint64_t repaired_pages = 0;          // by `verify_and_repair`; the footer counts as one
    uint64_t file_bytes = 0;

    [[nodiscard]] bool clean() const { return corrupt_pages.empty() && unreadable.empty(); }
    [[nodiscard]] std::string describe() const;
};

/// Verifies the values of a file that has no page checksums. Only its store knows the checksums inside them.
using CheckValues = Status (*)(const std::string& path, const Pace& pace, Findings& out);
/// The usual body of a `CheckValues`: every value of these tables starts with the CRC-32C of the rest. A table may be missing.
[[nodiscard]] Status check_tables(const std::string& path,
                                  const std::vector<std::string>& tables,
                                  const Pace& pace,
                                  Findings& out);

/// Reads the whole file and changes nothing. Corruption is a finding, not an error. `pace` may be empty.
[[nodiscard]] Result<Findings> verify(const std::string& path, CheckValues check_values, const Pace& pace);
/// Also restores from parity what can be restored, and returns what is still wrong. The file is repaired in place, with exactly
/// its original bytes, so that its readers and its hard links in snapshots are repaired too.
[[nodiscard]] Result<Findings> verify_and_repair(const std::string& path, CheckValues check_values, const Pace& pace);

}  // namespace belfry::kv
