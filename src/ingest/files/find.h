#pragma once

#include "ingest/files/decode.h"
#include "ingest/files/files_config.h"

#include <string>
#include <vector>

namespace belfry::ingest::files {

/// How files are read whose paths fit a pattern.
struct Pattern {
    std::string path;     // as glob(7) has it; the component ** matches any number of directories
    std::string service;  // "": made of the path
    RecordCutter::Form form;
    bool is_usual = false;  // of files.paths
    CustomLabels labels = {};
};
/// files.sources, then files.paths; `invalid` for a regular expression that is none.
[[nodiscard]] Result<std::vector<Pattern>> read_patterns(const FilesConfig& config);

struct FoundFile {
    std::string path;
    const Pattern* pattern = nullptr;  // the first that fits
    bool is_compressed = false;        // by its name
};
struct LeftOut {
    std::vector<std::string> except;  // patterns
    bool journal_is_read =
        false;  // then the files of files.paths that syslog writes are left out: the journal has the same
};
/// What is there now, by pattern. Compressed files are left out but for patterns that name them, like `*.gz`.
[[nodiscard]] std::vector<FoundFile> find_files(const std::vector<Pattern>& patterns, const LeftOut& left_out);
/// The paths that match a pattern but for a further extension: `a.log.1` and `b.log.gz` for `*.log`.
[[nodiscard]] std::vector<std::string> find_suffixed_files(const std::vector<Pattern>& patterns);
/// The first pattern that matches the path; null if none does or the path is excluded.
[[nodiscard]] const Pattern* pattern_of(const std::vector<Pattern>& patterns,
                                        const LeftOut& left_out,
                                        const std::string& path);
/// The existing paths that match, in no order.
[[nodiscard]] std::vector<std::string> expand_glob(const std::string& pattern);
[[nodiscard]] bool is_excepted(const std::vector<std::string>& except, const std::string& path);

}  // namespace belfry::ingest::files
