#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace belfry::ingest::files {

using CustomLabels = std::vector<std::pair<std::string, std::string>>;

/// Files that are read in a way of their own.
struct FileSource {
    std::string path;        // a pattern: /srv/shop/*.log
    std::string service;     // their service_name; "": made of the path
    std::string first_line;  // a regular expression: what fits begins a record, all else goes on with it; "": found out
    std::string charset;     // "": found out
    CustomLabels labels = {};
};

/// Files that are followed.
struct FilesConfig {
    std::vector<std::string> paths = {"/var/log/*.log", "/var/log/*/*.log", "/var/log/syslog", "/var/log/messages",
                                      "/var/log/secure"};
    std::vector<FileSource> sources;      // the first that fits a file counts
    std::vector<std::string> except;      // patterns of files that are not read
    uint64_t history_bytes = 64UL << 20;  // of a file that was there before the first start: its newest part
    uint32_t files_max = 1'000;
    std::vector<std::string> rotated_directories;  // absolute, or relative to a log's directory
};

}  // namespace belfry::ingest::files
