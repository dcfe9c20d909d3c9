#include "ingest/files/disk_scan.h"

#include "base/ascii.h"
#include "base/file.h"

#include <filesystem>

namespace belfry::ingest::files {
namespace {

constexpr std::string_view DIGITS = "0123456789";
constexpr std::string_view MARK_CHARACTERS = "0123456789.-_";

/// `20261224`, `-2026-12-24_06`, `.1798063981`
bool is_date_mark(std::string_view mark) {
    constexpr size_t DATE_DIGITS_MIN = 6;
    constexpr size_t YEAR_DIGITS = 4;
    const std::string_view rest = mark.substr(mark.find_first_of(DIGITS));
    const size_t first = std::min(rest.find_first_not_of(DIGITS), rest.size());
    return first >= DATE_DIGITS_MIN ||
           (first == YEAR_DIGITS && rest.starts_with("20") && rest.size() > DATE_DIGITS_MIN);
}

/// Where the counter or timestamp at the end of `stem` can start. Includes the punctuation of `2026-12-24T06:00:00+01:00`
/// and `20261224T060000Z`.
size_t start_of_marks(std::string_view stem) {
    const auto is_digit = [&](size_t at) {
        return at < stem.size() && DIGITS.find(stem[at]) != std::string_view::npos;
    };
    const auto is_mark = [&](size_t at) {
        if (MARK_CHARACTERS.find(stem[at]) != std::string_view::npos) return true;
        const bool is_separator = std::string_view("T:+ ").find(stem[at]) != std::string_view::npos;
        return is_digit(at - 1) && (stem[at] == 'Z' || (is_separator && is_digit(at + 1)));
    };
    size_t start = stem.size();
    while (start > 1 && is_mark(start - 1))
        --start;
    return start;
}

/// The length of the extension of a compression or archive format that cannot be read, or 0.
size_t unsupported_extension_bytes(std::string_view name) {
    constexpr std::string_view EXTENSIONS[] = {".zip", ".lz4", ".7z",  ".br",     ".lz",     ".lzma",    ".lzo",
                                               ".Z",   ".tar", ".tgz", ".tar.gz", ".tar.xz", ".tar.bz2", ".tar.zst"};
    for (const std::string_view extension : EXTENSIONS)
        if (name.ends_with(extension)) return extension.size();
    return 0;
}

std::string_view without_compression(std::string_view name) {
    if (const size_t bytes = unsupported_extension_bytes(name)) return name.substr(0, name.size() - bytes);
    return CompressedText::has_name(name) ? name.substr(0, name.rfind('.')) : name;
}

/// svlogd, multilog and s6-log rotate `current` to `@<TAI64N timestamp>.s`, or `.u` if it was not closed or processed.
bool is_tai64n_name(std::string_view name) {
    constexpr size_t STEM_BYTES = 25;
    return name.size() == STEM_BYTES + 2 && name.starts_with('@') && (name.ends_with(".s") || name.ends_with(".u")) &&
           name.find_first_not_of("0123456789abcdef", 1) == STEM_BYTES;
}

/// Adds the name that remains when a date is removed from its start, as in `20261224-0600-01-app.log`.
void add_date_prefix_origin(std::string_view name, std::vector<RotationOrigin>& out) {
    const size_t end = name.find_first_not_of(MARK_CHARACTERS);
    if (end == std::string_view::npos || name.find_first_of(DIGITS) != 0) return;
    // an ID such as a PID or an order number is a more likely prefix than a Unix timestamp
    const bool has_year = name.starts_with("20") && is_date_mark(name.substr(0, end));
    const bool has_separator = DIGITS.find(name[end - 1]) == std::string_view::npos;
    if (has_year && has_separator) out.push_back({std::string(name.substr(end))});
}

/// Adds the names that remain when a counter or date is removed from the end of `stem`.
void add_origins(std::string_view stem, std::string_view extension, std::vector<RotationOrigin>& out) {
    for (size_t cut = start_of_marks(stem); cut < stem.size(); ++cut) {
        const std::string_view mark = stem.substr(cut);
        if (mark.find_first_of(DIGITS) == std::string_view::npos) break;
        const std::string_view base = stem.substr(0, cut);
        const bool has_separator = DIGITS.find(mark[0]) == std::string_view::npos;
        const bool is_date = is_date_mark(mark);
        const size_t punctuation = mark.find_first_not_of(MARK_CHARACTERS);
        if (punctuation == 0 || (punctuation != std::string_view::npos && !is_date)) continue;
        if (!has_separator && DIGITS.find(base.back()) != std::string_view::npos && !is_date && !extension.empty())
            continue;  // app12.log is not from app1.log
        const bool follows_name = extension.empty() && has_separator && (mark[0] == '.' || base.find('.') < cut);
        const char scheme = is_date || follows_name ? '\0' : has_separator ? mark[0] : '0';
        out.push_back({std::string(base).append(extension), scheme});
    }
}

/// java.util.logging also numbers the current file, with 0: it rotates `app.log.0` to `app.log.1`, and `app0.log` to `app1.log`.
/// Returns the name with 0 for its last number, or "" if that number is no counter.
std::string with_counter_zero(std::string_view name) {
    constexpr size_t COUNTER_DIGITS_MAX = 3;
    const size_t end = name.find_last_of(DIGITS) + 1;  // npos + 1 is 0
    if (end == 0) return {};
    const size_t start = name.find_last_not_of(DIGITS, end - 1) + 1;
    if (name[start] == '0' || end - start > COUNTER_DIGITS_MAX) return {};
    return std::string(name).replace(start, end - start, "0");
}

/// Rotation takes place where a symbolic link points, even while the link dangles. Kubernetes names its logs by links.
std::string target_of(const std::string& path) {
    constexpr int LINKS_MAX = 8;
    std::string out = path;
    for (int i = 0; i < LINKS_MAX; ++i) {
        std::error_code error;
        const std::filesystem::path next = std::filesystem::read_symlink(out, error);
        if (error) break;
        out = next.is_absolute() ? next.string() : parent_dir(out) + "/" + next.string();
    }
    return out;
}

std::string name_of(const std::string& path) {
    return path.substr(path.rfind('/') + 1);
}

/// `2026-12`, `12`, `archived`, `old-logs`
bool is_archive_directory_name(std::string_view name) {
    constexpr std::string_view PREFIXES[] = {"archiv", "backup", "history", "old", "rotated"};
    return name.find_first_not_of(MARK_CHARACTERS) == std::string_view::npos
               ? !name.starts_with('.')
               : std::ranges::any_of(
                     PREFIXES, [text = lower(name)](std::string_view prefix) { return text.starts_with(prefix); });
}

struct KnownLogs {
    std::set<std::string> names;
    std::set<std::string> paths;
    std::set<std::string> directories;
};

/// The paths that a log may have had if only its rotated file is left. None if it belongs to a known log, or is in an archive:
/// a directory without logs, to which the file may have been moved after it was read.
std::vector<std::string> vanished_logs_of(const std::string& rotated, const KnownLogs& known) {
    const bool is_archive = !known.directories.contains(parent_dir(rotated));
    std::vector<std::string> out;
    for (const RotationOrigin& origin : rotation_origins(name_of(rotated))) {
        if (is_archive && known.names.contains(origin.log)) return {};
        if (origin.ambiguous_scheme != 0) continue;
        out.push_back(rotated.substr(0, rotated.rfind('/') + 1) + origin.log);
        if (known.paths.contains(out.back())) return {};
    }
    return out;
}

std::vector<std::string> sorted_names(const std::string& directory) {
    Result<std::vector<std::string>> listed = real_file_system().list(directory);
    if (!listed.ok()) return {};
    std::sort(listed->begin(), listed->end());
    return *std::move(listed);
}

}  // namespace

std::vector<RotationOrigin> rotation_origins(std::string_view name) {
    std::vector<RotationOrigin> out;
    if (const std::string_view plain = without_compression(name); plain != name) {
        name = plain;
        out.push_back({std::string(name)});
    }
    if (is_tai64n_name(name)) out.push_back({"current"});
    if (name.ends_with(".old") || name.ends_with(".bak")) {
        const std::string_view stem = name.substr(0, name.rfind('.'));
        out.push_back({std::string(stem), 'b'});  // without a counter or date, it may be a manual backup
        add_origins(stem, "", out);
    }
    add_date_prefix_origin(name, out);
    add_origins(name, "", out);
    const size_t dot = name.rfind('.');
    if (dot != std::string_view::npos && name.find_first_not_of(MARK_CHARACTERS, dot) != std::string_view::npos)
        add_origins(name.substr(0, dot), name.substr(dot), out);
    // the longest first: `web-2-20261224.log` is from `web-2.log` rather than from `web.log`
    std::stable_sort(out.begin(), out.end(),
                     [](const RotationOrigin& a, const RotationOrigin& b) { return a.log.size() > b.log.size(); });
    return out;
}

DiskScan::DiskScan(const std::vector<Pattern>& patterns,
                   LeftOut left_out,
                   const std::set<std::string>& former_logs,
                   const std::vector<std::string>& rotated_directories,
                   int64_t archived_after_ms)
    : left_out_(std::move(left_out)), archived_after_ms_(archived_after_ms) {
    std::map<std::string, LogsByName> directories;
    std::map<std::string, std::vector<std::string>> expanded;  // rotated directories, by pattern
    const auto add_log = [&](const std::string& path, const Log& log) {
        std::string target = target_of(path);
        logs.emplace(path, log);
        directories[parent_dir(target)].emplace(name_of(target), path);
        for (const std::string& other : rotated_directories) {
            const auto [matches, is_new] = expanded.try_emplace(std::filesystem::path(parent_dir(target)) / other);
            if (is_new)
                matches->second = other.find_first_of("*?[") == std::string::npos ? std::vector{matches->first}
                                                                                  : expand_glob(matches->first);
            for (const std::string& directory : matches->second)
                directories[directory].emplace(name_of(target), path);
        }
        return target;
    };
    for (const FoundFile& found : find_files(patterns, left_out_)) {
        if (found.is_compressed) {
            archives.insert(found.path);
            continue;
        }
        const Result<FileLook> look = look_at(found.path);
        if (!look.ok() || !look->is_regular) continue;
        std::string location = add_log(found.path, {found.pattern, look->id});
        files.emplace(look->id, File{found.path, std::move(location), *look, {}});
    }
    for (const std::string& path : former_logs)
        if (!logs.contains(path))
            if (const Pattern* const pattern = pattern_of(patterns, left_out_, path)) add_log(path, {pattern, {}});
    KnownLogs known;
    for (const auto& [directory, logs_by_name] : directories)
        for (const auto& [name, path] : logs_by_name) {
            known.names.insert(name);
            known.paths.insert(directory + "/" + name);
            known.directories.insert(parent_dir(path));
        }
    for (const std::string& rotated : find_suffixed_files(patterns)) {
        if (logs.contains(rotated)) continue;
        for (const std::string& path : vanished_logs_of(rotated, known)) {
            const Pattern* const pattern = pattern_of(patterns, left_out_, path);
            if (pattern == nullptr) continue;
            if (!logs.contains(path)) add_log(path, {.pattern = pattern, .is_inferred = true});
            break;
        }
    }
    std::vector<std::pair<std::string, const LogsByName*>> guessed;
    for (const auto& [directory, logs_by_name] : directories)
        for (std::string& below : add_rotated(directory, logs_by_name, false))
            guessed.emplace_back(std::move(below), &logs_by_name);
    for (const auto& [directory, logs_by_name] : guessed)
        add_archived(directory, *logs_by_name, 1);
}

void DiskScan::add_archived(const std::string& directory, const LogsByName& logs_by_name, int depth) {
    constexpr int DEPTH_MAX = 4;        // archive/2026/12/24
    constexpr uint64_t LEAF_LINKS = 2;  // the link count of a directory without subdirectories
    const Result<FileLook> look = look_at(directory);
    if (!look.ok() || look->is_regular || depth > DEPTH_MAX) return;
    const bool is_recent = look->changed_ms > archived_after_ms_;
    if (!is_recent && look->names == LEAF_LINKS) return;
    const LogsByName none;
    for (const std::string& below : add_rotated(directory, is_recent ? logs_by_name : none, true))
        add_archived(below, logs_by_name, depth + 1);
}

std::vector<std::string> DiskScan::add_rotated(const std::string& directory,
                                               const LogsByName& logs_by_name,
                                               bool is_guessed) {
    std::vector<std::string> subdirectories;
    const std::vector<std::string> names = sorted_names(directory);
    for (const std::string& name : names) {
        // both exist while the file is being compressed
        const std::string_view plain = without_compression(name);
        if (plain != name && std::binary_search(names.begin(), names.end(), plain)) continue;
        std::string location = directory + "/" + name;
        if (is_archive_directory_name(name)) subdirectories.push_back(location);
        std::vector<RotationOrigin> candidates = rotation_origins(name);
        // a file that is tailed under its own name may be another worker's log, and is read in any case
        if (std::string first = with_counter_zero(plain); !first.empty() && !logs_by_name.contains(name))
            candidates.push_back({std::move(first), 'z'});
        if (is_guessed) candidates.push_back({name});
        std::vector<RotationOrigin> origins;
        for (const RotationOrigin& candidate : candidates)
            for (auto [log, end] = logs_by_name.equal_range(candidate.log); log != end; ++log)
                origins.push_back({log->second, candidate.ambiguous_scheme});
        if (origins.empty()) continue;
        const auto is_excluded = [&](const std::string& other) {
            return is_excepted(left_out_.except, directory + "/" + other);
        };
        if (is_excluded(name) || std::any_of(candidates.begin(), candidates.end(), [&](const RotationOrigin& one) {
                return one.ambiguous_scheme == 0 && is_excluded(one.log);
            }))
            continue;
        const Result<FileLook> look = look_at(location);
        if (!look.ok() || !look->is_regular) continue;
        if (is_guessed) {
            if (files.contains(look->id)) continue;
            for (RotationOrigin& origin : origins)
                origin.ambiguous_scheme =
                    origin.ambiguous_scheme == 0 ? RotationOrigin::ARCHIVED : RotationOrigin::ARCHIVED_AMBIGUOUS;
        }
        if (unsupported_extension_bytes(name) > 0) {
            if (std::any_of(origins.begin(), origins.end(),
                            [](const RotationOrigin& one) { return one.ambiguous_scheme == 0; }))
                archives.insert(std::move(location));
            continue;
        }
        File& file = files.try_emplace(look->id, File{{}, std::move(location), *look, {}}).first->second;
        for (RotationOrigin& origin : origins)
            if (origin.log != file.path) file.origins.push_back(std::move(origin));
    }
    return subdirectories;
}

const std::map<FileId, std::string>& DiskScan::names_by_id(const std::string& directory) {
    const auto [entry, is_new] = names_by_id_.try_emplace(directory);
    if (is_new)
        for (std::string& name : sorted_names(directory))
            if (const Result<FileLook> look = look_at(directory + "/" + name); look.ok())
                entry->second.emplace(look->id, std::move(name));
    return entry->second;
}

void DiskScan::add_moved(const FileId& id,
                         const std::string& log,
                         const std::string& location,
                         std::string_view name_prefix) {
    const auto add = [&](const std::string& path) {
        const Result<FileLook> look = look_at(path);
        return look.ok() && look->id == id && look->is_regular && !is_excepted(left_out_.except, path) &&
               files.emplace(id, File{{}, path, *look, {}}).second;
    };
    if (!logs.contains(log) || (!location.empty() && add(location)) || name_prefix.empty()) return;
    const std::string directory = parent_dir(target_of(log));
    const std::map<FileId, std::string>& names = names_by_id(directory);
    if (const auto name = names.find(id); name != names.end() && name->second.starts_with(name_prefix))
        add(directory + "/" + name->second);
}

}  // namespace belfry::ingest::files
