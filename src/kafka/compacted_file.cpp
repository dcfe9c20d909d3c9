#include "kafka/compacted_file.h"

#include "base/bytes.h"
#include "base/file_copy.h"
#include "base/hash.h"
#include "kafka/record_batch.h"

namespace belfry::kafka {
namespace {

constexpr std::string_view MAGIC = "BFYCMP01";
constexpr size_t HEAD_BYTES = 56;
constexpr uint64_t CHECKSUM_ENTRY = UINT64_MAX;
constexpr uint64_t INDEX_EACH = 64ULL << 10;
constexpr uint64_t WRITE_BYTES = 1ULL << 20;

Error damaged(std::string_view what) {
    return make_error(Code::damaged, "invalid {} in the compacted records", what);
}

}  // namespace

Status link_compacted(FileSystem& files, const std::string& from, const std::string& to) {
    for (const std::string& name : TRY(files.list(from))) {
        if (!name.starts_with(COMPACTED_PREFIX) || name.ends_with(".tmp") || name.ends_with(".bad")) continue;
        Status linked = link_or_copy(files, from + "/" + name, to + "/" + name);
        if (!linked.ok() && files.exists(from + "/" + name)) return linked;  // else its topic was removed meanwhile
    }
    return files.sync_dir(to);
}

// ---------------------------------------------------------------- reading

Result<std::shared_ptr<const CompactedFile>> CompactedFile::open(FileSystem& files,
                                                                 const std::string& path,
                                                                 OnCorruption on_corruption) {
    std::shared_ptr<CompactedFile> out(new CompactedFile);
    out->path_ = path;
    out->on_corruption_ = on_corruption;
    out->file_ = TRY(files.open(path, OpenMode::read));
    std::string head(HEAD_BYTES, '\0');
    TRY(read_exactly(*out->file_, head.data(), head.size(), 0));
    ByteReader in(std::string_view(head).substr(MAGIC.size()));
    uint32_t places = 0;
    uint32_t crc = 0;
    const bool whole = in.le(&out->begin_) && in.le(&out->end_) && in.le(&out->records_) && in.le(&out->newest_ms_) &&
                       in.le(&out->index_at_) && in.le(&places) && in.le(&crc);
    if (!whole || !head.starts_with(MAGIC) || crc32c(std::string_view(head).substr(0, HEAD_BYTES - 4)) != crc)
        return damaged("head");
    const uint64_t size = TRY(out->file_->size());
    const uint64_t index_bytes = uint64_t{places} * 16 + 4;
    if (out->index_at_ < HEAD_BYTES || out->index_at_ > size || size - out->index_at_ != index_bytes)
        return damaged("size");
    std::string index(index_bytes, '\0');
    TRY(read_exactly(*out->file_, index.data(), index.size(), out->index_at_));
    if (crc32c(std::string_view(index).substr(0, index.size() - 4)) !=
        get_le<uint32_t>(index.data() + index.size() - 4))
        return damaged("index");
    size_t with_crc = 0;
    for (size_t i = 0; i < places; ++i) {
        const auto offset = get_le<uint64_t>(index.data() + i * 16);
        const auto value = get_le<uint64_t>(index.data() + i * 16 + 8);
        if (offset != CHECKSUM_ENTRY)
            out->index_.push_back({offset, value, std::nullopt});
        else if (with_crc < out->index_.size())
            out->index_[with_crc++].crc = static_cast<uint32_t>(value);
    }
    return std::shared_ptr<const CompactedFile>(std::move(out));
}

Result<std::vector<CompactedBatch>> CompactedFile::decode_block(size_t block, std::string& buffer) const {
    const Place& place = index_[block];
    const uint64_t end_at = block + 1 < index_.size() ? index_[block + 1].at : index_at_;
    const auto corrupt = [&] {
        return make_error(Code::damaged, "checksum mismatch in the block at byte {}", place.at);
    };
    if (place.at >= end_at || end_at > index_at_) return corrupt();
    buffer.resize(end_at - place.at);
    TRY(read_exactly(*file_, buffer.data(), buffer.size(), place.at));
    if (place.crc && crc32c(buffer) != *place.crc) return corrupt();
    std::vector<CompactedBatch> out;
    for (ByteReader in(buffer); !in.done();) {
        CompactedBatch& one = out.emplace_back();
        uint32_t size = 0;
        if (!in.le(&one.offset) || !in.le(&one.compacted_ms) || !in.le(&one.offsets) || !in.le(&size) ||
            !in.bytes(size, &one.bytes) || (!place.crc && check_batch(one.bytes).fault == Fault::corrupt_message))
            return corrupt();
    }
    return out;
}

Result<std::vector<CompactedBatch>> CompactedFile::read_block(size_t block, std::string& buffer) const {
    Result<std::vector<CompactedBatch>> batches = decode_block(block, buffer);
    if (batches.ok() || batches.error().code != Code::damaged) return batches;
    report_corruption(path_, batches.error().message);
    if (on_corruption_ == OnCorruption::skip) return std::vector<CompactedBatch>();
    return std::move(batches).context("{}", path_);
}

Result<std::vector<queue::RecordPtr>> CompactedFile::read(uint64_t offset, uint64_t bytes) const {
    std::vector<queue::RecordPtr> out;
    const auto behind =
        static_cast<size_t>(std::ranges::upper_bound(index_, offset, {}, &Place::offset) - index_.begin());
    uint64_t given = 0;
    for (size_t block = behind == 0 ? 0 : behind - 1; block < index_.size(); ++block) {
        const auto buffer = std::make_shared<std::string>();
        for (const CompactedBatch& batch : TRY(read_block(block, *buffer))) {
            if (batch.offset + batch.offsets <= offset) continue;
            if (given > 0 && given + batch.bytes.size() > bytes) return out;
            given += batch.bytes.size();
            auto record = std::make_shared<queue::Record>();
            record->offset = batch.offset;
            record->record_count = batch.offsets;
            record->time_ms = batch.compacted_ms;  // not before its append time
            record->payload = batch.bytes;
            record->buffer = buffer;
            out.push_back(std::move(record));
        }
        if (given >= bytes && given > 0) return out;
    }
    return out;
}

Status CompactedFile::each(const std::function<Status(const CompactedBatch&)>& visit) const {
    std::string buffer;
    for (size_t block = 0; block < index_.size(); ++block)
        for (const CompactedBatch& batch : TRY(read_block(block, buffer)))
            TRY(visit(batch));
    return {};
}

Status CompactedFile::verify(const ReadPace& pace) const {
    std::string buffer;
    for (size_t block = 0; block < index_.size(); ++block) {
        TRY(decode_block(block, buffer));
        if (pace) TRY(pace(buffer.size()));
    }
    return {};
}

// ---------------------------------------------------------------- writing

Result<std::unique_ptr<CompactedWriter>> CompactedWriter::open(FileSystem& files, std::string path) {
    std::unique_ptr<CompactedWriter> out(new CompactedWriter(files, std::move(path)));
    out->file_ = TRY(files.open(out->path_ + ".tmp", OpenMode::create_empty));
    out->buffer_.assign(HEAD_BYTES, '\0');
    return out;
}

CompactedWriter::~CompactedWriter() {
    if (const std::string temporary = path_ + ".tmp"; files_.exists(temporary))
        (void)files_.remove(temporary).ok();  // else the next start does
}

Status CompactedWriter::write_out() {
    TRY(write_all(*file_, buffer_, written_));
    written_ += buffer_.size();
    buffer_.clear();
    return {};
}

Status CompactedWriter::add(const CompactedBatch& batch, uint64_t records) {
    const uint64_t at = written_ + buffer_.size();
    if (index_.empty() || at - indexed_at_ >= INDEX_EACH) {
        put_le(index_, batch.offset);
        put_le(index_, at);
        indexed_at_ = at;
        block_crcs_.push_back(0);
    }
    put_le(buffer_, batch.offset);
    put_le(buffer_, batch.compacted_ms);
    put_le(buffer_, batch.offsets);
    put_le(buffer_, static_cast<uint32_t>(batch.bytes.size()));
    buffer_ += batch.bytes;
    block_crcs_.back() = crc32c(std::string_view(buffer_).substr(at - written_), block_crcs_.back());
    records_ += records;
    newest_ms_ = std::max(newest_ms_, batch.compacted_ms);
    return buffer_.size() < WRITE_BYTES ? Status() : write_out();
}

Status CompactedWriter::finish(uint64_t begin, uint64_t end) {
    const uint64_t index_at = written_ + buffer_.size();
    for (const uint32_t crc : block_crcs_) {
        put_le(index_, CHECKSUM_ENTRY);
        put_le(index_, uint64_t{crc});
    }
    const auto places = static_cast<uint32_t>(index_.size() / 16);
    buffer_ += index_;
    put_le(buffer_, crc32c(index_));
    TRY(write_out());
    std::string head(MAGIC);
    put_le(head, begin);
    put_le(head, end);
    put_le(head, records_);
    put_le(head, newest_ms_);
    put_le(head, index_at);
    put_le(head, places);
    put_le(head, crc32c(head));
    TRY(write_all(*file_, head, 0));
    TRY(file_->sync_data());
    TRY(files_.rename(path_ + ".tmp", path_));
    return files_.sync_dir(parent_dir(path_));
}

}  // namespace belfry::kafka
