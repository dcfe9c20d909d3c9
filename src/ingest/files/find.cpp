#include "ingest/files/find.h"

#include "base/file.h"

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

/// Whether rotation puts this between or behind the parts of a name: ".1", "-20261224", "-2026-12-24_06".
bool is_rotation_mark(std::string_view text) {
    return text.find_first_not_of("0123456789.-_") == std::string_view::npos &&
           text.find_first_of("0123456789") != std::string_view::npos;
}

/// Whether `other` is what became of files that were called `name`.
bool is_rotated_name(std::string_view name, std::string_view other) {
    const bool is_packed = CompressedText::has_name(other);
    if (is_packed) other.remove_suffix(other.size() - other.rfind('.'));
    if (is_packed && other == name) return true;
    if (other.starts_with(name) && is_rotation_mark(other.substr(name.size()))) return true;
    const size_t dot = std::min(name.rfind('.'), name.size());
    const std::string_view extension = name.substr(dot);
    if (other.size() <= name.size() || !other.starts_with(name.substr(0, dot)) || !other.ends_with(extension))
        return false;
    // app2.log is another log; app-2.log and app20261224.log are rotated files
    constexpr size_t DATE_DIGITS_MIN = 6;
    const std::string_view mark = other.substr(dot, other.size() - name.size());
    return is_rotation_mark(mark) && (mark.size() >= DATE_DIGITS_MIN || mark.find_first_of(".-_") == 0);
}

/// What a symbolic link leads to: there rotation takes place. Kubernetes names its containers' files by links.
std::string target_of(const std::string& path) {
    std::error_code error;
    const std::filesystem::path target = std::filesystem::canonical(path, error);
    return error ? path : target.string();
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

std::vector<std::string> expand_glob(const std::string& pattern) {
    glob_t found{};
    std::vector<std::string> out;
    if (::glob(pattern.c_str(), GLOB_NOSORT, nullptr, &found) == 0)
        out.assign(found.gl_pathv, found.gl_pathv + found.gl_pathc);
    ::globfree(&found);
    return out;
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

}  // namespace

Result<std::vector<Pattern>> read_patterns(const FilesConfig& config) {
    std::vector<Pattern> out;
    for (const FileSource& source : config.sources) {
        Pattern& pattern = out.emplace_back();
        pattern.path = source.path;
        pattern.service = source.service;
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

bool fits(const Pattern& pattern, const std::string& path) {
    return matches_path(pattern.path, path);
}

bool is_excepted(const std::vector<std::string>& except, const std::string& path) {
    return std::any_of(except.begin(), except.end(), [&](const std::string& one) {
        return ::fnmatch(one.c_str(), path.c_str(), 0) == 0 || matches_path(one, path);
    });
}

std::span<const std::string> DirectoryCache::names_with_prefix(const std::string& directory, std::string_view prefix) {
    const auto [entry, is_new] = names_.try_emplace(directory);
    std::vector<std::string>& names = entry->second;
    if (is_new) {
        if (Result<std::vector<std::string>> listed = real_file_system().list(directory); listed.ok())
            names = *std::move(listed);
        std::sort(names.begin(), names.end());
    }
    const auto begin = std::lower_bound(names.begin(), names.end(), prefix);
    return {begin, std::partition_point(begin, names.end(),
                                        [&](const std::string& name) { return name.starts_with(prefix); })};
}

std::vector<FoundFile> find_files(const std::vector<Pattern>& patterns, const LeftOut& left_out) {
    std::vector<FoundFile> out;
    std::unordered_set<std::string> seen;
    for (const Pattern& pattern : patterns)
        for (std::string& path : paths_of(pattern.path)) {
            const bool is_left_out = (left_out.journal_is_read && pattern.is_usual && is_of_syslog(path)) ||
                                     is_excepted(left_out.except, path);
            const bool is_packed = is_compressed(path);
            if (!is_left_out && (!is_packed || is_compressed(pattern.path)) && seen.insert(path).second)
                out.push_back({std::move(path), &pattern, is_packed});
        }
    return out;
}

std::string find_renamed(const std::string& path, const FileId& id, DirectoryCache& directories) {
    const std::string target = target_of(path);
    const std::string directory = parent_dir(target);
    const std::string name = target.substr(target.rfind('/') + 1);
    // app.log.1, app.log-20261224, app-20261224.log
    const std::string stem = name.substr(0, name.find('.'));
    for (const std::string& other : directories.names_with_prefix(directory, stem)) {
        std::string there = directory + "/" + other;
        if (const Result<FileLook> look = look_at(there); look.ok() && look->id == id) return there;
    }
    return {};
}

bool is_rotated_path(const std::string& path, const std::string& other) {
    return parent_dir(path) == parent_dir(other) &&
           is_rotated_name(std::string_view(path).substr(path.rfind('/') + 1),
                           std::string_view(other).substr(other.rfind('/') + 1));
}

std::vector<RotatedFile> find_rotated(const std::string& path, DirectoryCache& directories) {
    const std::string target = target_of(path);
    const std::string directory = parent_dir(target);
    const std::string_view name = std::string_view(target).substr(target.rfind('/') + 1);
    std::vector<RotatedFile> out;
    const std::span<const std::string> names =
        directories.names_with_prefix(directory, name.substr(0, name.rfind('.')));
    for (const std::string& other : names) {
        if (!is_rotated_name(name, other)) continue;
        // while it is compressed both are there
        if (CompressedText::has_name(other) &&
            std::binary_search(names.begin(), names.end(), std::string_view(other).substr(0, other.rfind('.'))))
            continue;
        std::string there = directory + "/" + other;
        if (const Result<FileLook> look = look_at(there); look.ok() && look->is_regular)
            out.push_back({std::move(there), *look});
    }
    std::sort(out.begin(), out.end(), [](const RotatedFile& a, const RotatedFile& b) {
        return std::pair(b.look.changed_ms, std::string_view(a.path)) <
               std::pair(a.look.changed_ms, std::string_view(b.path));
    });
    return out;
}

}  // namespace belfry::ingest::files
