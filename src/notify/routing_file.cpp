#include "notify/routing_file.h"

#include "base/log.h"
#include "base/text.h"
#include "base/yaml.h"

#include <fnmatch.h>
#include <glob.h>

namespace belfry::notify {
namespace {

constexpr size_t FILE_BYTES_MAX = 1 << 20;
constexpr size_t TEMPLATES_MAX = 1'000;
constexpr std::string_view TENANT = "default";

std::vector<std::string> files_of(const std::string& pattern) {
    std::vector<std::string> out;
    glob_t found{};
    if (::glob(pattern.c_str(), 0, nullptr, &found) == 0)
        for (size_t i = 0; i < found.gl_pathc; ++i)
            out.emplace_back(found.gl_pathv[i]);
    ::globfree(&found);
    return out;
}

std::string name_of(const std::string& path) {
    return path.substr(path.rfind('/') + 1);
}

/// Those of `pattern` among the allowed ones; a pattern from another machine may fit by its last part alone.
std::vector<std::string> allowed_files(const std::string& pattern, const std::vector<std::string>& allowed) {
    std::vector<std::string> out;
    for (const std::string& one : allowed)
        for (std::string& path : files_of(one))
            if (::fnmatch(name_of(pattern).c_str(), name_of(path).c_str(), 0) == 0) out.push_back(std::move(path));
    return out;
}

void log_warnings(const std::string& path, const std::vector<std::string>& warnings) {
    for (const std::string& warning : warnings)
        log_warn("notify", "ignoring a routing setting", {{"file", path}, {"setting", warning}});
}

}  // namespace

Result<std::vector<TextFile>> read_templates(std::string_view yaml,
                                             const std::string& directory,
                                             const std::vector<std::string>* allowed,
                                             std::vector<std::string>& missing) {
    const YamlNode document = TRY(parse_yaml_document(yaml, {.text_bytes_max = FILE_BYTES_MAX}));
    std::vector<TextFile> out;
    const YamlNode* patterns = document.is_map() ? document.find("templates") : nullptr;
    if (!patterns || patterns->is_null()) return out;
    if (!patterns->is_sequence())
        return make_error(Code::invalid, "line {}: templates must be a list", patterns->line());
    for (size_t i = 0; i < patterns->size(); ++i) {
        const std::string& text = patterns->at(i).text();
        const std::string pattern = text.starts_with('/') || directory.empty() ? text : directory + "/" + text;
        const std::vector<std::string> paths = allowed ? allowed_files(pattern, *allowed) : files_of(pattern);
        if (paths.empty()) missing.push_back(fmt::format("line {}: {}", patterns->at(i).line(), text));
        for (const std::string& path : paths) {
            if (out.size() >= TEMPLATES_MAX)
                return make_error(Code::invalid, "line {}: more than {} template files", patterns->at(i).line(),
                                  TEMPLATES_MAX);
            std::string content = TRY(read_text(path, FILE_BYTES_MAX));
            out.push_back({name_of(path), std::move(content)});
        }
    }
    return out;
}

Result<LoadedRouting> load_routing_file(const std::string& path, const NotifyConfig& config) {
    const size_t slash = path.rfind('/');
    LoadedRouting out;
    RoutingSource& source = out.source;
    source.directory = slash == std::string::npos ? "." : slash == 0 ? "/" : path.substr(0, slash);
    source.yaml = TRY(read_text(path, FILE_BYTES_MAX));
    source.templates = TRY(read_templates(source.yaml, source.directory, nullptr, out.missing_templates));
    out.routing = TRY(parse_routing(source, config));
    return out;
}

Result<catalog::Document> RoutingFile::read(std::vector<std::string>& warnings) const {
    const LoadedRouting loaded = TRY(load_routing_file(parts_.path, parts_.engine.config()));
    TRY(parts_.engine.catalog_view().check_receivers(TENANT, *loaded.routing));
    warnings = loaded.routing->warnings;
    return routing_document(TENANT, loaded.source);
}

Status RoutingFile::apply(const Result<catalog::Document>& document) {
    Status done = document.ok() ? save(*document) : Status(document.error());
    seen_ = done.ok() ? document->json : done.error().message;  // so a failed save is retried
    const std::lock_guard lock(status_mutex_);
    last_load_ = done;
    return done;
}

Status RoutingFile::last_load() const {
    const std::lock_guard lock(status_mutex_);
    return last_load_;
}

Status RoutingFile::save(const catalog::Document& document) {
    const auto snapshot = parts_.catalog.snapshot();
    const catalog::Document* before = snapshot->document(catalog::ROUTING, document.id, document.tenant);
    if (before && before->json == document.json) return {};
    TRY(parts_.changes.save_document(document, parts_.path));
    parts_.engine.reroute(document.tenant);
    log_info("notify", "loaded the routing configuration", {{"file", parts_.path}});
    return {};
}

Status RoutingFile::load() {
    const std::lock_guard lock(mutex_);
    std::vector<std::string> warnings;
    const auto document = read(warnings);
    log_warnings(parts_.path, warnings);
    return apply(document).context("{}", parts_.path);
}

void RoutingFile::load_if_changed() {
    const std::lock_guard lock(mutex_);
    std::vector<std::string> warnings;
    const auto document = read(warnings);
    const std::string now = document.ok() ? document->json : document.error().message;
    if (now == seen_) return;
    log_warnings(parts_.path, warnings);
    const Status done = apply(document);
    if (!done.ok())
        log_error("notify", "invalid routing configuration; keeping the previous one",
                  {{"file", parts_.path}, {"error", done.error().message}});
}

}  // namespace belfry::notify
