#include "store/metric/block.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "store/kv/format.h"

namespace belfry::store {
namespace {

constexpr size_t OFFSET_MAX = 65'535;
constexpr size_t HEADER_BYTES = 6;
constexpr size_t CONTENT_BYTES_MAX =
    24'000;  // of a compressed block; twice as much saves 2% and doubles the cost of one record
constexpr size_t BLOCKS_BETWEEN_ATTEMPTS = 4;

/// The largest size up to `bytes` at which a value leaves at most an eighth of its pages empty.
size_t size_without_waste(size_t bytes) {
    const size_t pages = (bytes + 16 + kv::PAGE_BYTES - 1) / kv::PAGE_BYTES;
    if (bytes <= kv::LEAF_VALUE_BYTES_MAX || 8 * bytes >= 7 * kv::full_pages(pages)) return bytes;
    return pages == 1 ? kv::LEAF_VALUE_BYTES_MAX : kv::full_pages(pages - 1);
}

/// Replaces `count` differences by their running sums.
void accumulate_offsets(char* offsets, size_t count) {
    uint16_t sum = 0;
    for (size_t i = 0; i < count; i++) {
        sum = static_cast<uint16_t>(sum + get_le<uint16_t>(offsets + 2 * i));
        set_le(offsets + 2 * i, sum);
    }
}

Result<Block> block_by_id(const kv::ReadFile& file, const kv::ReadFile::Entry& entry) {
    if (entry.key.size() != 8) return make_error(Code::corrupt, "{}: bad key", file.path());
    return Block::parse(TRY(file.checked(entry.value)), true);
}

Status skip_block(const kv::ReadFile& file,
                  const kv::ReadFile::Entry& entry,
                  const ReadContext& context,
                  const Error& error) {
    return context.skip(file.name(), fmt::format("page {}", file.page_of(entry.value)), error);
}

}  // namespace

// ---------------------------------------------------------------- writer

BlockWriter::BlockWriter(kv::Builder& builder, size_t table, Kind kind, size_t pages, size_t records_max)
    : builder_(builder),
      table_(table),
      kind_(kind),
      pages_(pages),
      records_max_(std::min<size_t>(records_max, OFFSET_MAX)) {}

size_t BlockWriter::size_with(size_t count, size_t bytes) const {
    return HEADER_BYTES + (count - 1) * 2 + (kind_ == Kind::by_id ? count * 2 : 0) + bytes;
}

Status BlockWriter::add(std::string_view record) {
    INVARIANT(kind_ == Kind::dense, "only dense records have no id");
    return add(first_ + static_cast<uint32_t>(ends_.size()), record);
}

Status BlockWriter::add(uint32_t id, std::string_view record) {
    INVARIANT(ids_.empty() || id >= ids_.back(), "ids ascend");
    // what does not fit beside the waiting records closes the block
    if (!ends_.empty() && (bytes_.size() + record.size() > OFFSET_MAX || id - ids_.front() > OFFSET_MAX)) TRY(finish());
    ids_.push_back(id);
    bytes_.append(record);
    ends_.push_back(static_cast<uint32_t>(bytes_.size()));
    while (!ends_.empty() && is_full())
        TRY(emit_next());
    return {};
}

bool BlockWriter::is_full() const {
    const size_t size = size_with(ends_.size(), bytes_.size());
    return zstd_ ? size > CONTENT_BYTES_MAX : size > kv::full_pages(pages_) || ends_.size() >= records_max_;
}

/// At least one.
size_t BlockWriter::count_within(size_t block_bytes) const {
    size_t count = 1;
    while (count < ends_.size() && size_with(count + 1, ends_[count]) <= block_bytes)
        ++count;
    return count;
}

Status BlockWriter::emit_next() {
    if (zstd_ && plain_blocks_left_ == 0 && ends_.front() <= CONTENT_BYTES_MAX) {
        size_t count = count_within(CONTENT_BYTES_MAX);
        const size_t plain_bytes = size_with(count, ends_[count - 1]);
        std::string value = compressed_block(count);
        if (3 * value.size() <= 2 * plain_bytes) {
            if (const size_t wanted = size_without_waste(value.size()); wanted < value.size()) {
                count = count_within(plain_bytes * wanted / value.size() * 15 / 16);
                value = compressed_block(count);
            }
            return emit(count, std::move(value));
        }
        plain_blocks_left_ = BLOCKS_BETWEEN_ATTEMPTS;
    }
    if (plain_blocks_left_ > 0) --plain_blocks_left_;
    const size_t count = best_count();
    return emit(count, plain_block(count));
}

// The prefix of the waiting records that leaves the least of its last page empty, or all of them if they fit in a block.
size_t BlockWriter::best_count() const {
    const size_t count_max = std::min(records_max_, count_within(kv::full_pages(pages_)));
    if (count_max == ends_.size() && count_max < records_max_) return count_max;
    size_t best = count_max;
    double best_waste = 2;
    for (size_t n = 1; n <= count_max; n++) {
        const size_t size = size_with(n, ends_[n - 1]);
        const size_t pages = (size + 16 + kv::PAGE_BYTES - 1) / kv::PAGE_BYTES;
        const double waste = static_cast<double>(kv::full_pages(pages) - size) / static_cast<double>(size);
        if (waste <= best_waste) {
            best = n;
            best_waste = waste;
        }
    }
    return best;
}

std::string BlockWriter::plain_block(size_t count) const {
    std::string value;
    const size_t bytes = ends_[count - 1];
    value.reserve(size_with(count, bytes));
    put_le<uint32_t>(value, 0);
    put_le(value, narrow<uint16_t>(count));
    for (size_t i = 0; i + 1 < count; i++)
        put_le(value, narrow<uint16_t>(ends_[i]));
    if (kind_ == Kind::by_id) {
        for (size_t i = 0; i < count; i++)
            put_le(value, narrow<uint16_t>(ids_[i] - ids_[0]));
    }
    return value.append(bytes_, 0, bytes);
}

std::string BlockWriter::compressed_block(size_t count) const {
    std::string content;
    for (size_t i = 0; i < count; i++)
        put_le(content, narrow<uint16_t>(ends_[i] - (i == 0 ? 0 : ends_[i - 1])));
    for (size_t i = 0; kind_ == Kind::by_id && i < count; i++)
        put_le(content, narrow<uint16_t>(i == 0 ? 0 : ids_[i] - ids_[i - 1]));
    content.append(bytes_, 0, ends_[count - 1]);
    std::string value(HEADER_BYTES, '\0');
    put_le(value, narrow<uint16_t>(count));
    put_le(value, narrow<uint16_t>(content.size()));
    zstd_->append(content, value);
    return value;
}

Status BlockWriter::emit(size_t count, std::string value) {
    const size_t bytes = ends_[count - 1];
    set_le(value.data(), crc32c(std::string_view(value).substr(4)));
    std::string key;
    put_be32(key, ids_[0]);
    if (kind_ == Kind::by_id) put_be32(key, block_++);
    TRY(builder_.append(table_, key, value));
    first_ += static_cast<uint32_t>(count);
    bytes_.erase(0, bytes);
    ids_.erase(ids_.begin(), ids_.begin() + static_cast<ptrdiff_t>(count));
    ends_.erase(ends_.begin(), ends_.begin() + static_cast<ptrdiff_t>(count));
    for (uint32_t& end : ends_)
        end -= static_cast<uint32_t>(bytes);
    return {};
}

Status BlockWriter::finish() {
    while (!ends_.empty())
        TRY(emit_next());
    return {};
}

// ---------------------------------------------------------------- block

Result<Block> Block::parse(std::string_view body, bool by_id) {
    Block b;
    if (body.size() < 2) return make_error(Code::corrupt, "block too short");
    b.count_ = get_le<uint16_t>(body.data());
    if (b.count_ == 0) return decompress(body.substr(2), by_id);
    const size_t header = 2 + (b.count_ - 1) * 2 + (by_id ? b.count_ * 2 : 0);
    if (header > body.size()) return make_error(Code::corrupt, "bad block header");
    b.ends_ = body.data() + 2;
    b.deltas_ = by_id ? b.ends_ + (b.count_ - 1) * 2 : nullptr;
    b.records_ = body.substr(header);
    return b;
}

Result<Block> Block::decompress(std::string_view body, bool by_id) {
    if (body.size() < 4) return make_error(Code::corrupt, "block too short");
    Block b;
    b.count_ = get_le<uint16_t>(body.data());
    const size_t size = get_le<uint16_t>(body.data() + 2);
    const size_t header = b.count_ * (by_id ? 4 : 2);
    if (b.count_ == 0 || header > size) return make_error(Code::corrupt, "bad block header");
    auto content = std::make_shared<std::string>();
    TRY(codec::read_zstd_frames(body.substr(4), size, *content));
    accumulate_offsets(content->data(), b.count_);
    if (by_id) accumulate_offsets(content->data() + 2 * b.count_, b.count_);
    b.ends_ = content->data();
    b.deltas_ = by_id ? b.ends_ + 2 * b.count_ : nullptr;
    b.records_ = std::string_view(*content).substr(header);
    b.content_ = std::move(content);
    return b;
}

std::string_view Block::record(size_t i) const {
    const size_t begin = i == 0 ? 0 : get_le<uint16_t>(ends_ + (i - 1) * 2);
    const size_t end = i + 1 == count_ ? records_.size() : get_le<uint16_t>(ends_ + i * 2);
    if (begin > end || end > records_.size()) return {};  // no good record is empty
    return records_.substr(begin, end - begin);
}

uint16_t Block::id_delta(size_t i) const {
    return get_le<uint16_t>(deltas_ + i * 2);
}

size_t Block::lower_bound(uint32_t delta) const {
    size_t low = 0;
    size_t high = count_;
    while (low < high) {
        const size_t middle = (low + high) / 2;
        if (id_delta(middle) < delta)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

// ---------------------------------------------------------------- readers

Status for_each_by_id(const kv::ReadFile& file,
                      size_t table,
                      const ReadContext& context,
                      const std::function<Status(uint32_t id, std::string_view record)>& visit) {
    if (!file.has_table(table)) return {};
    auto cursor = TRY(file.cursor(table));
    for (auto entry = TRY(cursor.first()); entry; entry = TRY(cursor.next())) {
        const Result<Block> block = block_by_id(file, *entry);
        if (!block) TRY(skip_block(file, *entry, context, block.error()));
        for (size_t i = 0; block && i < block->count(); i++)
            TRY(visit(get_be32(entry->key.data()) + block->id_delta(i), block->record(i)));
    }
    return {};
}

Result<uint64_t> id_bound(const kv::ReadFile& file, size_t table) {
    if (!file.has_table(table)) return uint64_t{0};
    auto cursor = TRY(file.cursor(table));
    const auto last = TRY(cursor.last());
    if (!last || last->key.size() != 8) return uint64_t{0};
    const Result<Block> block = block_by_id(file, *last);
    return uint64_t{get_be32(last->key.data())} + (block ? block->id_delta(block->count() - 1) : OFFSET_MAX) + 1;
}

Result<std::string_view> DenseReader::record(uint32_t number) {
    if (block_.count() == 0 || number < first_ || number - first_ >= block_.count()) {
        std::string key;
        put_be32(key, number);
        auto cursor = TRY(file_.cursor(table_));
        const auto entry = TRY(cursor.seek_at_or_below(key));
        if (!entry || entry->key.size() != 4)
            return make_error(Code::corrupt, "{}: record {} is missing", file_.path(), number);
        block_ = TRY(Block::parse(TRY(file_.checked(entry->value)), false));
        first_ = get_be32(entry->key.data());
        if (number < first_ || number - first_ >= block_.count()) {
            block_ = Block();
            return make_error(Code::corrupt, "{}: record {} is missing", file_.path(), number);
        }
    }
    return block_.record(number - first_);
}

Status IdReader::load(const kv::ReadFile::Entry& entry) {
    loaded_ = false;
    next_ = 0;
    const uint32_t number = entry.key.size() == 8 ? get_be32(entry.key.data() + 4) : UINT32_MAX;
    const auto known = std::ranges::find(decompressed_, number, &std::pair<uint32_t, Block>::first);
    Result<Block> block = known != decompressed_.end() ? known->second : block_by_id(file_, entry);
    if (!block) return skip_block(file_, entry, context_, block.error());
    block_ = *std::move(block);
    if (known != decompressed_.end()) decompressed_.erase(known);
    if (block_.is_compressed()) decompressed_.emplace_back(number, block_);
    first_ = get_be32(entry.key.data());
    last_ = first_ + block_.id_delta(block_.count() - 1);
    loaded_ = true;
    return {};
}

Status IdReader::records(uint32_t id, std::vector<std::string_view>& out) {
    if (decompressed_.size() > 2) decompressed_.erase(decompressed_.begin(), decompressed_.end() - 2);
    // The remembered block serves when the id lies strictly inside it: at its borders neighbours may have more.
    const bool inside = loaded_ && id > first_ && id < last_;
    if (!inside) {
        if (!cursor_) {
            auto opened = file_.cursor(table_);
            if (!opened) return context_.skip(file_.name(), "index", opened.error());
            cursor_.emplace(*std::move(opened));
        }
        // The last block that begins below the id may end with it; else the first that begins with it.
        std::string key;
        put_be32(key, id);
        put_be32(key, 0);
        auto entry = TRY(cursor_->seek(key));
        entry = entry ? TRY(cursor_->previous()) : TRY(cursor_->last());
        if (!entry) entry = TRY(cursor_->first());
        if (!entry) return {};
        TRY(load(*entry));
    }
    for (;;) {
        if (loaded_ && id >= first_ && id <= last_) {
            const uint32_t delta = id - first_;
            const bool is_next = next_ > 0 && next_ < block_.count() && block_.id_delta(next_ - 1) < delta &&
                                 block_.id_delta(next_) >= delta;
            if (!is_next) next_ = block_.lower_bound(delta);
            for (; next_ < block_.count() && block_.id_delta(next_) == delta; next_++)
                out.push_back(block_.record(next_));
        }
        if (inside || (loaded_ && last_ > id)) return {};
        const auto entry = TRY(cursor_->next());
        if (!entry || entry->key.size() != 8 || get_be32(entry->key.data()) > id) return {};
        TRY(load(*entry));
    }
}

}  // namespace belfry::store
