#include "ingest/files/find.h"

#include <fnmatch.h>
#include <glob.h>
#include <filesystem>
#include <unordered_set>

namespace belfry::ingest::files {
namespace {

constexpr std::string_view COMPRESSED[] = {".gz", ".xz", ".bz2", ".zst", ".lz4", ".zip"};

/// What rsyslog writes on Debian, Ubuntu, Fedora and SUSE.
constexpr std::string_view OF_SYSLOG[] = {"syslog",     "messages",  "auth.log", "secure",   "kern.log",
                                          "daemon.log", "user.log",  "mail.log", "mail.err", "maillog",
                                          "cron.log",   "debug.log", "cron",     "ufw.log"};

bool is_of_syslog(std::string_view path) {
    constexpr std::string_view DIRECTORY = "/var/log/";
    return path.starts_with(DIRECTORY) &&
           std::find(std::begin(OF_SYSLOG), std::end(OF_SYSLOG), path.substr(DIRECTORY.size())) != std::end(OF_SYSLOG);
}

bool is_compressed(std::string_view path) {
    return std::any_of(std::begin(COMPRESSED), std::end(COMPRESSED),
                       [&](std::string_view end) { return path.ends_with(end); });
}

/// Where the first path component `**` starts; npos when there is none.
size_t find_globstar(std::string_view pattern) {
    for (size_t at = pattern.find("**"); at != std::string_view::npos; at = pattern.find("**", at + 1))
        if ((at == 0 || pattern[at - 1] == '/') && (at + 2 == pattern.size() || pattern[at + 2] == '/')) return at;
    return std::string_view::npos;
}

bool matches_path(const std::string& pattern, const std::string& path) {
    const size_t globstar = find_globstar(pattern);
    if (globstar == std::string::npos) return ::fnmatch(pattern.c_str(), path.c_str(), FNM_PATHNAME) == 0;
    const std::string head = pattern.substr(0, globstar);
    const std::string tail = pattern.substr(std::min(globstar + 3, pattern.size()));
    size_t end = 0;
    const auto next_component = [&] { return (end = path.find('/', end) + 1) != 0; };  // npos + 1 is 0
    for (auto left = std::count(head.begin(), head.end(), '/'); left > 0; --left)
        if (!next_component()) return false;
    if (!matches_path(head, path.substr(0, end))) return false;
    if (tail.empty()) return true;
    while (!matches_path(tail, path.substr(end)))
        if (!next_component()) return false;
    return true;
}

/// `directory` is empty or ends with a slash. Skips hidden names, as glob does, and links to directories, which can loop.
void add_matches_below(const std::string& directory, const std::string& pattern, std::vector<std::string>& out) {
    std::error_code error;
    for (std::filesystem::directory_iterator entry(directory.empty() ? "." : directory, error), end;
         !error && entry != end; entry.increment(error)) {
        const std::string name = entry->path().filename().string();
        if (name.starts_with('.')) continue;
        std::string path = directory + name;
        if (std::error_code ignored; !entry->is_symlink(ignored) && entry->is_directory(ignored))
            add_matches_below(path + "/", pattern, out);
        else if (matches_path(pattern, path))
            out.push_back(std::move(path));
    }
}

std::vector<std::string> paths_of(const std::string& pattern) {
    std::vector<std::string> out = expand_glob(pattern);  // for glob, ** is exactly one directory, or a link to one
    if (const size_t globstar = find_globstar(pattern); globstar == 0) {
        add_matches_below("", pattern, out);
    } else if (globstar != std::string::npos) {
        for (const std::string& directory : expand_glob(pattern.substr(0, globstar)))
            add_matches_below(directory, pattern, out);
    }
    std::sort(out.begin(), out.end());
    return out;
}

bool is_left_out(const LeftOut& left_out, const Pattern& pattern, const std::string& path) {
    return (left_out.journal_is_read && pattern.is_usual && is_of_syslog(path)) || is_excepted(left_out.except, path);
}

}  // namespace

std::vector<std::string> expand_glob(const std::string& pattern) {
    glob_t found{};
    std::vector<std::string> out;
    if (::glob(pattern.c_str(), GLOB_NOSORT, nullptr, &found) == 0)
        out.assign(found.gl_pathv, found.gl_pathv + found.gl_pathc);
    ::globfree(&found);
    return out;
}

Result<std::vector<Pattern>> read_patterns(const FilesConfig& config) {
    std::vector<Pattern> out;
    for (const FileSource& source : config.sources) {
        Pattern& pattern = out.emplace_back();
        pattern.path = source.path;
        pattern.service = source.service;
        pattern.labels = source.labels;
        pattern.form.charset = source.charset;
        if (source.first_line.empty()) continue;
        pattern.form.first_line =
            TRY(model::Matcher::make(model::Matcher::Op::regex, "first_line", "(?s)(?:" + source.first_line + ").*")
                    .context("files.sources: {}", source.path));
    }
    for (const std::string& path : config.paths) {
        Pattern& pattern = out.emplace_back();
        pattern.path = path;
        pattern.is_usual = true;
    }
    return out;
}

bool is_excepted(const std::vector<std::string>& except, const std::string& path) {
    return std::any_of(except.begin(), except.end(), [&](const std::string& one) {
        return ::fnmatch(one.c_str(), path.c_str(), 0) == 0 || matches_path(one, path);
    });
}

const Pattern* pattern_of(const std::vector<Pattern>& patterns, const LeftOut& left_out, const std::string& path) {
    const auto found = std::find_if(patterns.begin(), patterns.end(),
                                    [&](const Pattern& one) { return matches_path(one.path, path); });
    return found == patterns.end() || is_left_out(left_out, *found, path) ? nullptr : &*found;
}

std::vector<std::string> find_suffixed_files(const std::vector<Pattern>& patterns) {
    std::vector<std::string> out;
    for (const Pattern& pattern : patterns)
        for (std::string& path : paths_of(pattern.path + (pattern.path.ends_with("/**") ? "/*.*" : ".*")))
            out.push_back(std::move(path));
    return out;
}

std::vector<FoundFile> find_files(const std::vector<Pattern>& patterns, const LeftOut& left_out) {
    std::vector<FoundFile> out;
    std::unordered_set<std::string> seen;
    for (const Pattern& pattern : patterns)
        for (std::string& path : paths_of(pattern.path)) {
            const bool is_packed = is_compressed(path);
            if (!is_left_out(left_out, pattern, path) && (!is_packed || is_compressed(pattern.path)) &&
                seen.insert(path).second)
                out.push_back({std::move(path), &pattern, is_packed});
        }
    return out;
}

}  // namespace belfry::ingest::files
