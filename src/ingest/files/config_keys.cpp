#include "ingest/files/config_keys.h"

#include "ingest/files/files_config.h"

namespace belfry::ingest::files {

using namespace schema;

namespace {

constexpr std::pair<std::string_view, std::string FileSource::*> MEMBERS[] = {{"path", &FileSource::path},
                                                                              {"service", &FileSource::service},
                                                                              {"first_line", &FileSource::first_line},
                                                                              {"charset", &FileSource::charset}};

Result<FileSource> read_source(const RawTable& table) {
    FileSource out;
    for (const auto& [name, value] : table) {
        const auto* const member = std::find_if(std::begin(MEMBERS), std::end(MEMBERS),
                                                [&, &key = name](const auto& one) { return one.first == key; });
        if (member == std::end(MEMBERS))
            return make_error(Code::invalid, "unknown field {}; expected path, service, first_line or charset", name);
        out.*(member->second) = value;
    }
    if (out.path.empty()) return make_error(Code::invalid, "an entry of files.sources needs a path");
    return out;
}

RawTable write_source(const FileSource& source) {
    RawTable out;
    for (const auto& [name, member] : MEMBERS)
        if (!(source.*member).empty()) out.emplace_back(name, source.*member);
    return out;
}

}  // namespace

Keys<FilesConfig> files_keys() {
    return {
        list_key("files.paths", "patterns", &FilesConfig::paths,
                 "Log files to tail. Unreadable files are skipped. An empty list disables tailing."),
        tables_key("files.sources", "files {path, service, first_line, charset}", &FilesConfig::sources, read_source,
                   write_source,
                   "Additional log files, with options: {path = \"/srv/shop/*.log\", service = \"shop\", first_line = "
                   "\"[0-9]{4}-\", charset = \"latin1\"}. first_line is a regular expression that matches the first "
                   "line of a multiline record."),
        list_key("files.except", "patterns", &FilesConfig::except, "Files to exclude from tailing."),
        list_key(
            "files.rotated_directories", "directories", &FilesConfig::rotated_directories,
            "Directories that rotated files are moved to, as in logrotate's olddir. A relative path starts at each "
            "log's directory."),
        bytes_key("files.history_bytes", {0, 1ULL << 50}, &FilesConfig::history_bytes,
                  "How much to read from the end of a file that existed before Belfry first started. Older content is "
                  "skipped."),
        count_key("files.files_max", "files", {1, 100'000}, &FilesConfig::files_max,
                  "Maximum number of files tailed at once. Idle files are closed to make room, and reopened when they "
                  "change."),
    };
}

}  // namespace belfry::ingest::files
