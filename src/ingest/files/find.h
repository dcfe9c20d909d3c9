#pragma once

#include "ingest/files/decode.h"
#include "ingest/files/files_config.h"
#include "ingest/files/followed_file.h"

#include <map>
#include <span>
#include <string>
#include <vector>

namespace belfry::ingest::files {

/// How files are read whose paths fit a pattern.
struct Pattern {
    std::string path;     // as glob(7) has it; the component ** matches any number of directories
    std::string service;  // "": made of the path
    RecordCutter::Form form;
    bool is_usual = false;  // of files.paths
};
/// files.sources, then files.paths; `invalid` for a regular expression that is none.
[[nodiscard]] Result<std::vector<Pattern>> read_patterns(const FilesConfig& config);

[[nodiscard]] bool fits(const Pattern& pattern, const std::string& path);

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
[[nodiscard]] bool is_excepted(const std::vector<std::string>& except, const std::string& path);

/// Lists each directory once, however many of its files are looked up.
class DirectoryCache {
  public:
    /// Sorted; valid until `clear`.
    [[nodiscard]] std::span<const std::string> names_with_prefix(const std::string& directory, std::string_view prefix);
    void clear() { names_.clear(); }

  private:
    std::map<std::string, std::vector<std::string>> names_;
};

/// The same file under another name, as log rotation gives them: `/var/log/app.log` -> `/var/log/app.log.1`; "" when it is gone.
[[nodiscard]] std::string find_renamed(const std::string& path, const FileId& id, DirectoryCache& directories);

/// Whether log rotation gives files that were called `path` the name `other`.
[[nodiscard]] bool is_rotated_path(const std::string& path, const std::string& other);

struct RotatedFile {
    std::string path;
    FileLook look;
};
/// What log rotation has made of earlier files of this name, the newest first: app.log.1, app.log.2.gz, app.log-20261224.zst,
/// app-20261224.log.gz.
[[nodiscard]] std::vector<RotatedFile> find_rotated(const std::string& path, DirectoryCache& directories);

}  // namespace belfry::ingest::files
