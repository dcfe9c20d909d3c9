#pragma once

#include "store/blob/blob_file.h"
#include "store/blob/blob_head.h"
#include "store/blob/blob_store.h"
#include "store/shelf/file_view.h"
#include "store/shelf/lifecycle.h"

#include <memory>
#include <set>
#include <string>
#include <vector>

namespace belfry::store {

using BlobView = FileView<BlobHead, BlobFile>;

struct ErasedBlobs {
    BlobFile::Wanted has;
    std::function<Result<bool>(const BlobFile& file)> is_in;
};

class BlobStoreImpl final : public Lifecycle<BlobStore, BlobView, BlobHead, ErasedBlobs> {
  public:
    BlobStoreImpl(FileSystem& files, Clock& clock, Options options);

    Status apply(std::string_view record, uint64_t offset) override;
    Status erase(std::string_view tenant, std::string_view key, std::string_view value, uint64_t offset) override;
    void pass(uint64_t offset) override;
    Status find(std::string_view tenant,
                std::string_view key,
                const Visit& visit,
                const ReadContext& caller) const override;
    Status of_trace(std::string_view tenant,
                    const model::TraceId& trace_id,
                    const Visit& visit,
                    const ReadContext& caller) const override;
    BlobStoreStatus status() const override;

  private:
    /// A record and what keeps it in memory.
    struct Held {
        std::shared_ptr<const std::string> owner;  // null: it is in a file of the view
        std::string_view bytes;
        bool is_corrupt = false;  // and there are no bytes
    };
    [[nodiscard]] static Result<std::optional<Held>> newest(const Readable& readable,
                                                            std::string_view id,
                                                            const ReadContext& context);

    // files.cpp
    std::shared_ptr<BlobHead> new_head() override { return std::make_shared<BlobHead>(); }
    HeadLoad load_of(const BlobHead& head) const override {
        return {head.count == 0, head.memory_bytes, head.newest_ms};
    }
    bool is_flush_due(const BlobHead& head, int64_t since_flush_ms) const override;
    Result<FileEntry> write_head(const BlobHead& head, uint64_t seq, BlobView& next) override;
    /// A flush writes a part, so there are no flushed files to merge.
    Status merge(bool /*everything*/) override { return {}; }
    /// The small files of a day become one.
    Status rewrite(bool all) override;
    [[nodiscard]] Status merge_files(const std::set<std::string>& names,
                                     const BlobFile::Wanted& wanted,
                                     std::string_view work);
    Status erase_from(const PendingDeletion<ErasedBlobs>& deletion) override;
    /// Versions in files are ordered by time, so one from before the clock was set back would hide its replacement.
    [[nodiscard]] Status drop_versions_after(std::string_view id, int64_t time_ms);
    [[nodiscard]] Result<FileEntry> write_file(const BlobRecords& records, uint64_t seq);
};

}  // namespace belfry::store
