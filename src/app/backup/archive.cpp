#include "app/backup/archive.h"

#include "app/backup/verification.h"
#include "base/hash.h"
#include "base/log.h"

#include <sys/stat.h>

namespace belfry::app {
namespace {

constexpr size_t PART_BYTES = 256 * 1024;
using datapath::CHECKSUMS_BYTES_MAX;
using datapath::CHECKSUMS_HEADER;

}  // namespace

// ---------------------------------------------------------------- make a backup

ArchiveSource::ArchiveSource(FileSystem& file_system,
                             std::string directory,
                             std::vector<std::string> files,
                             int64_t time_s,
                             std::string corrupt_files,
                             ReadPace pace)
    : file_system_(file_system),
      corrupt_files_(std::move(corrupt_files)),
      directory_(std::move(directory)),
      files_(std::move(files)),
      time_s_(time_s),
      pace_(std::move(pace)),
      checksums_(CHECKSUMS_HEADER) {
    if (!corrupt_files_.empty()) files_.emplace_back(CORRUPT_FILES);
}

Status ArchiveSource::open_next() {
    const std::string name = files_[at_];
    const std::string path = directory_ + "/" + name;
    if (const kv::CheckValues check_values = value_check_of(name)) {
        const kv::Findings found = TRY(kv::verify_and_repair(path, check_values, pace_));
        if (!found.clean()) {
            log_error("app", "copying a corrupt file", {{"file", name}, {"error", found.describe()}});
            if (corrupt_files_.empty()) files_.emplace_back(CORRUPT_FILES);
            corrupt_files_ += fmt::format("{}: {}\n", name, found.describe());
        }
    }
    if (name == CORRUPT_FILES && !corrupt_files_.empty())
        TRY(write_file_atomically(file_system_, path, corrupt_files_));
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
        if (pace_) TRY(pace_(count));
        const size_t begin = out.size();
        out.resize(begin + count);
        TRY(read_exactly(*file_, out.data() + begin, count, offset_).context("{}", files_[at_]));
        crc_ = crc32c(std::string_view(out).substr(begin), crc_);
        offset_ += count;
        if (offset_ < size_) continue;
        out.append(tar_padding(size_), '\0');
        checksums_ += datapath::checksum_line({files_[at_], crc_, size_});
        file_.reset();
        at_++;
    }
    return true;
}

// ---------------------------------------------------------------- restore one

Status ArchiveTarget::begin(const TarEntry& entry) {
    if (seen_.contains(entry.name) || (entry.name == CHECKSUMS && !checksums_.empty()))
        return make_error(Code::invalid, "{}: duplicate file in the archive", entry.name);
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
    if (const datapath::Entry* row = datapath::find_entry(name_); row != nullptr && row->is_secret)
        ::chmod(path.c_str(), 0600);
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
    if (!std::string_view(checksums_).starts_with(CHECKSUMS_HEADER))
        return make_error(Code::invalid, "not a Belfry backup: the checksum list is missing");
    std::map<std::string, Seen> wanted;
    for (const datapath::FileChecksum& file : TRY(datapath::parse_checksums(checksums_)))
        wanted.emplace(file.name, Seen{file.crc, file.bytes});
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
    if (!files.exists(fmt::format("{}/{}", directory, CHECKSUMS)))
        return make_error(Code::invalid, "{} is not a complete backup: the file {} is missing", directory, CHECKSUMS);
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
