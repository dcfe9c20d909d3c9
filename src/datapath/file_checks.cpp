#include "datapath/file_checks.h"

#include "base/bytes.h"
#include "base/checksummed_file.h"
#include "base/hash.h"
#include "base/json.h"
#include "catalog/database_file.h"
#include "catalog/secret.h"
#include "catalog/sqlite_wal.h"
#include "datapath/missing_data.h"
#include "journal/format.h"
#include "journal/inventory.h"
#include "journal/verify.h"
#include "kafka/compacted_file.h"
#include "raft/files.h"
#include "store/shelf/manifest.h"
#include "store/table/table_file.h"

#include <fnmatch.h>

#include <thread>

namespace belfry::datapath {
namespace {

constexpr uint64_t WHOLE_FILE_BYTES_MAX = 4ULL << 30;
// A read that overlaps a write can look like corruption, but not repeatedly in the same place.
constexpr int CONFIRMATIONS = 2;
constexpr auto CONFIRMATION_PAUSE = std::chrono::milliseconds(25);

/// `damaged` says what is wrong, without the path.
using FileCheck = Status (*)(FileSystem& files, const std::string& path, const ReadPace& pace);

template <Status (*check)(std::string_view bytes)>
Status whole_file(FileSystem& files, const std::string& path, const ReadPace& pace) {
    const std::string bytes = TRY(read_file(files, path, WHOLE_FILE_BYTES_MAX));
    if (pace) TRY(pace(bytes.size()));
    return check(bytes);
}

template <TextFormat format>
Status check_text(std::string_view bytes) {
    const std::string content = TRY(strip_checksum(bytes, format));
    // Files of earlier releases have no checksum, and neither has a truncated one.
    if (content.size() < bytes.size()) return {};
    if (content.empty() || (format == TextFormat::json && !JsonView::parse(content).ok()))
        return make_error(Code::damaged, "the file is truncated");
    return {};
}

Status check_token_key(std::string_view bytes) {
    if (bytes.size() < catalog::SECRET_LETTERS) return make_error(Code::damaged, "the key is truncated");
    return check_text<TextFormat::text>(bytes);
}

/// u32 magic | u32 CRC-32C of the rest
template <uint32_t magic>
Status check_leading_crc(std::string_view bytes) {
    if (bytes.size() < 8 || get_le<uint32_t>(bytes.data()) != magic ||
        get_le<uint32_t>(bytes.data() + 4) != crc32c(bytes.substr(8)))
        return make_error(Code::damaged, "checksum mismatch");
    return {};
}

Status check_manifest(std::string_view bytes) {
    const auto manifest = store::Manifest::decode_shared(bytes);
    return manifest.ok() ? Status() : make_error(Code::damaged, "{}", manifest.error().message);
}

Status check_block_map(FileSystem& files, const std::string& path, const ReadPace&) {
    return journal::verify_block_map(files, path);
}

Status check_compacted(FileSystem& files, const std::string& path, const ReadPace& pace) {
    return TRY(kafka::CompactedFile::open(files, path))->verify(pace);
}

Status check_captured_rows(FileSystem&, const std::string& path, const ReadPace& pace) {
    const kv::Findings findings = TRY(kv::verify(path, store::check_table_file_values, pace));
    return findings.clean() ? Status() : make_error(Code::damaged, "{}", findings.describe());
}

Status check_sqlite(FileSystem&, const std::string& path, const ReadPace& pace) {
    return catalog::verify_database(path, pace);
}

Status check_sqlite_wal(FileSystem& files, const std::string& path, const ReadPace&) {
    TRY(catalog::scan_wal(files, path));
    return {};
}

struct FileKind {
    const char* pattern;  // for fnmatch; the first match counts
    FileCheck check;
    Impact impact;
};
constexpr FileKind FILE_KINDS[] = {
    {"*/00000000000000000000.seg", journal::verify_segment, Impact::recoverable},  // the archive manifest
    {"*/*.seg", journal::verify_segment, Impact::data_loss},
    {"*/*.arc", journal::verify_segment, Impact::data_loss},
    {"*/*.idx", whole_file<check_leading_crc<journal::INDEX_MAGIC>>, Impact::derived},
    {"*/*.map", check_block_map, Impact::derived},
    {"*/clean", whole_file<check_leading_crc<journal::CLEAN_MAGIC>>, Impact::derived},
    {"*/spare-inventory", whole_file<check_trailing_crc>, Impact::derived},
    {"*/spare-inventory-compacted", whole_file<check_trailing_crc>, Impact::derived},
    {"*/raft-start", whole_file<cluster::RaftFiles::verify_start>, Impact::data_loss},
    {"*/raft-vote", whole_file<cluster::RaftFiles::verify_vote>, Impact::recoverable},
    {"topics/compacted-*[0-9]", check_compacted, Impact::data_loss},
    {"*/manifest", whole_file<check_manifest>, Impact::data_loss},
    {"*.sqlite", check_sqlite, Impact::data_loss},
    {"*.sqlite-wal", check_sqlite_wal, Impact::data_loss},
    {"trends/counts", whole_file<check_trailing_crc>, Impact::data_loss},
    {"alarms/windows", whole_file<check_trailing_crc>, Impact::recoverable},
    {"forward/*.position", whole_file<check_trailing_crc>, Impact::recoverable},
    {"forward/series", whole_file<check_trailing_crc>, Impact::data_loss},
    {"capture/*.mdb", check_captured_rows, Impact::recoverable},
    {"identity.key", whole_file<check_token_key>, Impact::data_loss},
    {"tls/*.pem", whole_file<check_text<TextFormat::text>>, Impact::recoverable},
    {"clock", whole_file<check_text<TextFormat::text>>, Impact::recoverable},
    {"hostname", whole_file<check_text<TextFormat::text>>, Impact::recoverable},
    {"retention.json", whole_file<check_text<TextFormat::json>>, Impact::data_loss},
    {"transform.position", whole_file<check_text<TextFormat::text>>, Impact::recoverable},
    {"log_*.json", whole_file<check_text<TextFormat::json>>, Impact::recoverable},
    {"cluster.json", whole_file<check_text<TextFormat::json>>, Impact::recoverable},
    {"cluster.json.spare", whole_file<check_text<TextFormat::json>>, Impact::recoverable},
};

const FileKind* kind_of(std::string_view name) {
    const Entry* const row = find_entry(name);
    if (row == nullptr || row->scope == Entry::Scope::rebuilt) return nullptr;
    for (const FileKind& kind : FILE_KINDS)
        if (::fnmatch(kind.pattern, std::string(name).c_str(), FNM_PATHNAME) == 0) return &kind;
    return nullptr;
}

/// Whether the entry is a directory with files that have a check.
bool has_checked_files(const Entry& row) {
    if (row.kind != Entry::Kind::other) return row.kind != Entry::Kind::database;
    const std::string prefix = fmt::format("{}/", row.name);
    return std::ranges::any_of(
        FILE_KINDS, [&](const FileKind& kind) { return std::string_view(kind.pattern).starts_with(prefix); });
}

}  // namespace

std::optional<Impact> impact_of(std::string_view name) {
    if (name == entry::WAL.name || name == entry::TOPICS.name) return Impact::data_loss;
    const FileKind* const kind = kind_of(name);
    return kind == nullptr ? std::nullopt : std::optional(kind->impact);
}

Result<std::vector<std::string>> checked_files(FileSystem& files, const Layout& data) {
    std::vector<std::string> out;
    for (const std::string& name : TRY(files.list(data.path()))) {
        const std::string path = data.file(name);
        const Entry* const row = find_entry(name);
        if (row == nullptr || row->scope == Entry::Scope::rebuilt) continue;
        if (!files.exists(path + "/.")) {
            if (name == row->name && has_checked_files(*row)) TRY(check_is_accessible(files, path + "/."));
            out.push_back(name);
            continue;
        }
        for (const std::string& inner : TRY(files.list(path)))
            out.push_back(name + "/" + inner);
        for (const std::string& inner : journal::missing_files(files, path))
            out.push_back(name + "/" + inner);
    }
    std::erase_if(out, [](const std::string& name) { return kind_of(name) == nullptr; });
    return out;
}

Result<std::string> find_corruption(FileSystem& files,
                                    const Layout& data,
                                    const std::string& name,
                                    const ReadPace& pace) {
    const FileKind* const kind = kind_of(name);
    if (kind == nullptr) return std::string();
    const std::string path = data.file(name);
    if (journal::is_missing_file(files, path)) return std::string(journal::MISSING_FILE);
    for (int attempt = 0;; ++attempt) {
        const Status checked = kind->check(files, path, pace);
        if (checked.ok() || (!files.exists(path) && check_is_accessible(files, path).ok())) return std::string();
        if (checked.error().code != Code::damaged) return Error(checked.error()).context("verify {}", path);
        if (attempt == CONFIRMATIONS) return checked.error().message;
        std::this_thread::sleep_for(CONFIRMATION_PAUSE);
    }
}

}  // namespace belfry::datapath
