#include "ingest/files/config_keys.h"

#include "ingest/files/files_config.h"
#include "ingest/logs/line_builder.h"

namespace belfry::ingest::files {

using namespace schema;

namespace {

constexpr std::pair<std::string_view, std::string FileSource::*> MEMBERS[] = {{"path", &FileSource::path},
                                                                              {"service", &FileSource::service},
                                                                              {"first_line", &FileSource::first_line},
                                                                              {"charset", &FileSource::charset}};

constexpr std::string_view LABEL_PREFIX = "labels.";

Status add_custom_label(const std::string& name, const std::string& value, FileSource& source) {
    if (name.empty() || name.starts_with("__") || field_name(name) != name)
        return make_error(Code::invalid,
                          "invalid label name {:?}; use letters, digits and underscores, starting with a letter", name);
    if (value.empty()) return make_error(Code::invalid, "the label {} has no value", name);
    source.labels.emplace_back(name, value);
    return {};
}

Result<FileSource> read_source(const RawTable& table) {
    FileSource out;
    for (const auto& [name, value] : table) {
        if (name == "labels") return make_error(Code::invalid, "labels must be a table, such as {{team = \"shop\"}}");
        if (name.starts_with(LABEL_PREFIX)) {
            TRY(add_custom_label(name.substr(LABEL_PREFIX.size()), value, out));
            continue;
        }
        const auto* const member = std::find_if(std::begin(MEMBERS), std::end(MEMBERS),
                                                [&, &key = name](const auto& one) { return one.first == key; });
        if (member == std::end(MEMBERS))
            return make_error(Code::invalid, "unknown field {}; expected path, service, first_line, charset or labels",
                              name);
        out.*(member->second) = value;
    }
    if (out.path.empty()) return make_error(Code::invalid, "an entry of files.sources needs a path");
    for (const auto& [name, value] : out.labels)
        if (name == "service" && out.service.empty()) out.service = value;
    return out;
}

RawTable write_source(const FileSource& source) {
    RawTable out;
    for (const auto& [name, member] : MEMBERS)
        if (!(source.*member).empty()) out.emplace_back(name, source.*member);
    for (const auto& [name, value] : source.labels)
        out.emplace_back(std::string(LABEL_PREFIX) + name, value);
    return out;
}

}  // namespace

Keys<FilesConfig> files_keys() {
    return {
        list_key("files.paths", "patterns", &FilesConfig::paths,
                 "Log files to tail. Unreadable files are skipped. An empty list disables tailing."),
        tables_key("files.sources", "files {path, service, first_line, charset, labels}", &FilesConfig::sources,
                   read_source, write_source,
                   "Additional log files, with options: {path = \"/srv/shop/*.log\", service = \"shop\", first_line = "
                   "\"[0-9]{4}-\", charset = \"latin1\", labels = {team = \"sales\"}}. first_line is a regular "
                   "expression that matches the first "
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
