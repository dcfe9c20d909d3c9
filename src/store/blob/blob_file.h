#pragma once

#include "base/result.h"
#include "model/span.h"
#include "store/kv/read_file.h"
#include "store/kv/verify.h"
#include "store/shelf/manifest.h"
#include "store/shelf/read_context.h"

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace belfry::store {

// A file of the blob store: tables of store/kv.
//
//   meta    "version" -> u8 1
//   blob    16 B blob id -> u32 CRC-32C | record (codec/blob_record.h)
//   trace   16 B trace id | 16 B blob id -> nothing: the blobs that came with a trace's id
//
// A blob id is the 128-bit hash of tenant (sized) and key, big-endian.

inline constexpr uint8_t BLOB_FILE_VERSION = 1;

[[nodiscard]] std::string blob_id(std::string_view tenant, std::string_view key);
/// The key of a blob in the table `trace`.
[[nodiscard]] std::string trace_entry(const model::TraceId& trace_id, std::string_view blob_id);

/// Records by blob id, one of each.
using BlobRecords = std::map<std::string, std::string_view, std::less<>>;
/// Takes a record unless there is one of a later time under its id.
void keep_newest(BlobRecords& records, std::string_view id, std::string_view record);

/// A file that is open. Any thread.
class BlobFile {
  public:
    [[nodiscard]] static Result<std::shared_ptr<const BlobFile>> open(const std::string& directory,
                                                                      const std::string& name,
                                                                      kv::Origin* origin = nullptr);

    [[nodiscard]] const std::string& name() const { return name_; }
    [[nodiscard]] const kv::ReadFile& kv() const { return *file_; }
    /// Records are valid as long as this.
    [[nodiscard]] Result<std::optional<std::string_view>> find(std::string_view id) const;
    [[nodiscard]] Status add_ids_of(const model::TraceId& trace_id, std::set<std::string>& ids) const;
    using Wanted = std::function<bool(std::string_view record)>;
    /// A corrupt record counts, because it may be wanted.
    [[nodiscard]] Result<bool> has_any(const Wanted& wanted) const;
    [[nodiscard]] Status add_all(const Wanted& wanted, const ReadContext& context, BlobRecords& to) const;

  private:
    [[nodiscard]] Status for_each(const std::function<Result<bool>(const kv::ReadFile::Entry& entry)>& visit) const;

    std::string name_;
    std::shared_ptr<const kv::ReadFile> file_;
};

/// A `kv::CheckValues`.
[[nodiscard]] Status check_blob_values(const std::string& path, const kv::Pace& pace, kv::Findings& out);

/// Writes `directory/entry.name` and fills in how much is in it. There are records.
[[nodiscard]] Status write_blob_file(const std::string& directory, const BlobRecords& records, FileEntry& entry);

}  // namespace belfry::store
