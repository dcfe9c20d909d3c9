#include "kafka/compacted_file.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "kafka/record_batch.h"

namespace belfry::kafka {
namespace {

constexpr std::string_view MAGIC = "BFYCMP01";
constexpr size_t HEAD_BYTES = 56;
constexpr size_t BATCH_HEAD_BYTES = 24;
constexpr uint64_t INDEX_EACH = 64ULL << 10;
constexpr uint64_t WRITE_BYTES = 1ULL << 20;
constexpr uint64_t READ_BYTES = 1ULL << 20;

Error damaged(std::string_view what) {
    return make_error(Code::damaged, "invalid {} in the compacted records", what);
}

}  // namespace

Status link_compacted(FileSystem& files, const std::string& from, const std::string& to) {
    for (const std::string& name : TRY(files.list(from))) {
        if (!name.starts_with(COMPACTED_PREFIX) || name.ends_with(".tmp")) continue;
        Status linked = files.link(from + "/" + name, to + "/" + name);
        if (!linked.ok() && files.exists(from + "/" + name)) return linked;  // else its topic was removed meanwhile
    }
    return files.sync_dir(to);
}

// ---------------------------------------------------------------- reading

Result<std::shared_ptr<const CompactedFile>> CompactedFile::open(FileSystem& files, const std::string& path) {
    std::shared_ptr<CompactedFile> out(new CompactedFile);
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
    for (size_t i = 0; i < places; ++i)
        out->index_.push_back({get_le<uint64_t>(index.data() + i * 16), get_le<uint64_t>(index.data() + i * 16 + 8)});
    return std::shared_ptr<const CompactedFile>(std::move(out));
}

Result<uint64_t> CompactedFile::read_batches(uint64_t at,
                                             uint64_t bytes,
                                             std::string& buffer,
                                             std::vector<CompactedBatch>& out) const {
    if (index_at_ - at < BATCH_HEAD_BYTES) return damaged("batch");
    uint64_t wanted = std::min(std::max<uint64_t>(bytes, BATCH_HEAD_BYTES), index_at_ - at);
    while (true) {
        buffer.resize(wanted);
        TRY(read_exactly(*file_, buffer.data(), buffer.size(), at));
        ByteReader in(buffer);
        uint64_t used = 0;
        uint32_t size = 0;
        while (in.left() >= BATCH_HEAD_BYTES) {
            CompactedBatch one;
            if (!in.le(&one.offset) || !in.le(&one.compacted_ms) || !in.le(&one.offsets) || !in.le(&size) ||
                !in.bytes(size, &one.bytes))
                break;
            used = buffer.size() - in.left();
            out.push_back(one);
        }
        if (used > 0) return at + used;
        // the first one alone is larger
        if (size > index_at_ - at - BATCH_HEAD_BYTES) return damaged("batch");
        wanted = BATCH_HEAD_BYTES + uint64_t{size};
    }
}

Result<std::vector<queue::RecordPtr>> CompactedFile::read(uint64_t offset, uint64_t bytes) const {
    std::vector<queue::RecordPtr> out;
    const auto behind =
        std::ranges::upper_bound(index_, offset, std::less<>(), [](const Place& place) { return place.offset; });
    uint64_t at = behind == index_.begin() ? HEAD_BYTES : std::prev(behind)->at;
    uint64_t given = 0;
    while (at < index_at_) {
        const auto buffer = std::make_shared<std::string>();
        std::vector<CompactedBatch> batches;
        at = TRY(read_batches(at, std::clamp(bytes, INDEX_EACH, READ_BYTES), *buffer, batches));
        for (const CompactedBatch& batch : batches) {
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
    std::vector<CompactedBatch> batches;
    for (uint64_t at = HEAD_BYTES; at < index_at_;) {
        batches.clear();
        at = TRY(read_batches(at, READ_BYTES, buffer, batches));
        for (const CompactedBatch& batch : batches)
            TRY(visit(batch));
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
    }
    put_le(buffer_, batch.offset);
    put_le(buffer_, batch.compacted_ms);
    put_le(buffer_, batch.offsets);
    put_le(buffer_, static_cast<uint32_t>(batch.bytes.size()));
    buffer_ += batch.bytes;
    records_ += records;
    newest_ms_ = std::max({newest_ms_, batch.compacted_ms, read_batch_header(batch.bytes).newest_timestamp_ms});
    return buffer_.size() < WRITE_BYTES ? Status() : write_out();
}

Status CompactedWriter::finish(uint64_t begin, uint64_t end) {
    const uint64_t index_at = written_ + buffer_.size();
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
