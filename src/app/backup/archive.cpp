#include "app/backup/archive.h"

#include "app/backup/verification.h"
#include "base/hash.h"
#include "base/log.h"
#include "base/number.h"

#include <sys/stat.h>

namespace belfry::app {
namespace {

constexpr size_t PART_BYTES = 256 * 1024;
constexpr uint64_t CHECKSUMS_BYTES_MAX = 64ULL << 20;  // some 70 bytes a file
constexpr std::string_view FIRST_LINE = "belfry-backup 1\n";

bool is_directory(const std::string& path) {
    struct stat s {};
    return ::lstat(path.c_str(), &s) == 0 && S_ISDIR(s.st_mode);
}

std::string line_of(std::string_view name, uint32_t crc, uint64_t size) {
    return fmt::format("{:08x} {} {}\n", crc, size, name);
}

}  // namespace

Result<std::vector<std::string>> files_below(FileSystem& file_system, const std::string& directory) {
    std::vector<std::string> out;
    for (const std::string& name : TRY(file_system.list(directory))) {
        if (!is_directory(directory + "/" + name)) {
            if (name != CHECKSUMS) out.push_back(name);
            continue;
        }
        for (const std::string& inner : TRY(file_system.list(directory + "/" + name)))
            out.push_back(name + "/" + inner);
    }
    return out;
}

Status add_to_checksums(FileSystem& file_system, const std::string& directory, const std::string& name) {
    const std::string path = fmt::format("{}/{}", directory, CHECKSUMS);
    std::string checksums = TRY(read_file(file_system, path, CHECKSUMS_BYTES_MAX));
    const auto file = TRY(file_system.open(directory + "/" + name, OpenMode::read));
    const uint64_t size = TRY(file->size());
    std::string part(PART_BYTES, '\0');
    uint32_t crc = 0;
    for (uint64_t offset = 0; offset < size; offset += part.size()) {
        part.resize(std::min<uint64_t>(PART_BYTES, size - offset));
        TRY(read_exactly(*file, part.data(), part.size(), offset));
        crc = crc32c(part, crc);
    }
    checksums += line_of(name, crc, size);
    return write_file_atomically(file_system, path, checksums);
}

Status remove_tree(FileSystem& file_system, const std::string& directory) {
    if (!file_system.exists(directory)) return {};
    for (const std::string& name : TRY(file_system.list(directory))) {
        const std::string path = directory + "/" + name;
        if (is_directory(path))
            TRY(remove_tree(file_system, path));
        else
            TRY(file_system.remove(path));
    }
    return file_system.remove(directory);
}

// ---------------------------------------------------------------- make a backup

ArchiveSource::ArchiveSource(FileSystem& file_system,
                             std::string directory,
                             std::vector<std::string> files,
                             int64_t time_s)
    : file_system_(file_system),
      directory_(std::move(directory)),
      files_(std::move(files)),
      time_s_(time_s),
      checksums_(FIRST_LINE) {}

Status ArchiveSource::open_next() {
    const std::string name = files_[at_];
    const std::string path = directory_ + "/" + name;
    if (const kv::CheckValues check_values = value_check_of(name)) {
        const kv::Findings found = TRY(kv::verify_and_repair(path, check_values, nullptr));
        if (!found.clean()) {
            log_error("app", "copying a corrupt file", {{"file", name}, {"error", found.describe()}});
            if (corrupt_files_.empty()) files_.emplace_back(CORRUPT_FILES);
            corrupt_files_ += fmt::format("{}: {}\n", name, found.describe());
            TRY(write_file_atomically(file_system_, fmt::format("{}/{}", directory_, CORRUPT_FILES), corrupt_files_));
        }
    }
    file_ = TRY(file_system_.open(path, OpenMode::read));
    size_ = TRY(file_->size());
    offset_ = 0;
    crc_ = 0;
    return {};
}

Result<bool> ArchiveSource::next(std::string& out) {
    while (out.size() < PART_BYTES) {
        if (!file_) {
            if (at_ == files_.size()) {
                out += TRY(tar_header({std::string(CHECKSUMS), checksums_.size(), time_s_}));
                out += checksums_;
                out.append(tar_padding(checksums_.size()), '\0');
                out += tar_end();
                return false;
            }
            TRY(open_next());
            out += TRY(tar_header({files_[at_], size_, time_s_}));
        }
        const auto count = static_cast<size_t>(std::min<uint64_t>(PART_BYTES, size_ - offset_));
        const size_t begin = out.size();
        out.resize(begin + count);
        TRY(read_exactly(*file_, out.data() + begin, count, offset_).context("{}", files_[at_]));
        crc_ = crc32c(std::string_view(out).substr(begin), crc_);
        offset_ += count;
        if (offset_ < size_) continue;
        out.append(tar_padding(size_), '\0');
        checksums_ += line_of(files_[at_], crc_, size_);
        file_.reset();
        at_++;
    }
    return true;
}

// ---------------------------------------------------------------- restore one

Status ArchiveTarget::begin(const TarEntry& entry) {
    if (!checksums_.empty())
        return make_error(Code::invalid, "{}: unexpected file after the checksum list", entry.name);
    if (seen_.contains(entry.name)) return make_error(Code::invalid, "{}: duplicate file in the archive", entry.name);
    name_ = entry.name;
    current_ = {};
    if (name_ == CHECKSUMS) {
        if (entry.size > CHECKSUMS_BYTES_MAX)
            return make_error(Code::invalid, "the checksum list is too large ({} bytes)", entry.size);
        checksums_.reserve(entry.size);
        return {};
    }
    if (directory_.empty()) return {};
    const std::string path = directory_ + "/" + name_;
    TRY(file_system_.make_dirs(parent_dir(path)));
    file_ = TRY(file_system_.open(path, OpenMode::create_empty));
    if (name_.starts_with("tls/")) ::chmod(path.c_str(), 0600);  // it holds a private key
    return {};
}

Status ArchiveTarget::content(std::string_view bytes) {
    if (name_ == CHECKSUMS) {
        checksums_.append(bytes);
        return {};
    }
    if (name_ == CORRUPT_FILES && corrupt_files_.size() < CHECKSUMS_BYTES_MAX) corrupt_files_.append(bytes);
    if (file_) TRY(write_all(*file_, bytes, current_.size));
    current_.crc = crc32c(bytes, current_.crc);
    current_.size += bytes.size();
    bytes_ += bytes.size();
    return {};
}

Status ArchiveTarget::end() {
    if (name_ == CHECKSUMS) return {};
    if (file_) TRY(file_->sync_data());
    file_.reset();
    seen_[name_] = current_;
    return {};
}

Status ArchiveTarget::finish() {
    if (!std::string_view(checksums_).starts_with(FIRST_LINE))
        return make_error(Code::invalid, "not a Belfry backup: the checksum list is missing");
    std::map<std::string, Seen> wanted;
    std::string_view rest = std::string_view(checksums_).substr(FIRST_LINE.size());
    while (!rest.empty()) {
        const size_t newline = rest.find('\n');
        const std::string_view line = rest.substr(0, newline);
        const size_t a = line.find(' ');
        const size_t b = a == std::string_view::npos ? a : line.find(' ', a + 1);
        Seen s;
        const auto size = b == std::string_view::npos ? std::nullopt : parse_uint(line.substr(a + 1, b - a - 1));
        if (newline == std::string_view::npos || a != 8 || !size ||
            std::from_chars(line.data(), line.data() + 8, s.crc, 16).ptr != line.data() + 8) {
            return make_error(Code::corrupt, "cannot parse the checksum list");
        }
        s.size = *size;
        wanted.emplace(line.substr(b + 1), s);
        rest.remove_prefix(newline + 1);
    }
    for (const auto& [name, s] : wanted) {
        const auto it = seen_.find(name);
        if (it == seen_.end()) return make_error(Code::corrupt, "{} is missing", name);
        if (it->second != s) return make_error(Code::corrupt, "{} is corrupt: checksum mismatch", name);
    }
    for (const auto& [name, s] : seen_) {
        if (!wanted.contains(name)) return make_error(Code::invalid, "{} is not in the checksum list", name);
    }
    if (directory_.empty()) return {};
    TRY(write_file_atomically(file_system_, directory_ + "/" + std::string(CHECKSUMS), checksums_));
    for (const auto& [name, s] : seen_)
        TRY(file_system_.sync_dir(parent_dir(directory_ + "/" + name)));
    return {};
}

Status read_archive(std::FILE* input, ArchiveTarget& target) {
    TarReader reader(target);
    std::string buffer(PART_BYTES, '\0');
    while (const size_t n = std::fread(buffer.data(), 1, buffer.size(), input))
        TRY(reader.add(std::string_view(buffer).substr(0, n)));
    if (std::ferror(input) != 0) return errno_error("read the backup", errno);
    return reader.finish();
}

Status read_archive(FileSystem& files, const std::string& directory, ArchiveTarget& target) {
    std::vector<std::string> names = TRY(files_below(files, directory));
    names.emplace_back(CHECKSUMS);
    std::string buffer(PART_BYTES, '\0');
    for (const std::string& name : names) {
        const auto file = TRY(files.open(directory + "/" + name, OpenMode::read));
        const uint64_t size = TRY(file->size());
        TRY(target.begin({name, size, 0}));
        for (uint64_t at = 0; at < size;) {
            const auto count = static_cast<size_t>(std::min<uint64_t>(buffer.size(), size - at));
            TRY(read_exactly(*file, buffer.data(), count, at));
            TRY(target.content(std::string_view(buffer).substr(0, count)));
            at += count;
        }
        TRY(target.end());
    }
    return {};
}

}  // namespace belfry::app
