#include "store/trace/trace_file.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "base/prefetch.h"
#include "codec/protobuf.h"

namespace belfry::store {
namespace {

enum Table : size_t { META, DIR, HEAD, DATA, TID, JOIN, SEEN };
const std::vector<std::string> TABLES = {"meta", "dir", "head", "data", "tid", "join", "seen"};
constexpr std::string_view META_KEY = "meta";
constexpr size_t JOINED_BYTES = 40;
constexpr size_t LARGE_TEXT_BYTES = 256;

std::string key_of(uint32_t tenant) {
    std::string out;
    put_be32(out, tenant);
    return out;
}
std::string key_of(uint32_t tenant, uint32_t block) {
    std::string out = key_of(tenant);
    put_be32(out, block);
    return out;
}

std::string with_crc(std::string_view body) {
    std::string out;
    out.reserve(body.size() + 4);
    put_le(out, crc32c(body));
    out += body;
    return out;
}

uint32_t index_hash(const model::TraceId& id) {
    return static_cast<uint32_t>(hash64({reinterpret_cast<const char*>(id.data()), id.size()}) >> 32);
}

constexpr int64_t BlockSummary::*SUMMARY_TIMES[] = {
    &BlockSummary::begin_ns,          &BlockSummary::end_ns,
    &BlockSummary::least_newest_ns,   &BlockSummary::newest_ns,
    &BlockSummary::least_duration_ns, &BlockSummary::greatest_duration_ns};
constexpr uint32_t FIRST_TIME = 3;  // the field

void encode(const BlockSummary& b, std::string& out) {
    codec::ProtoWriter fields(out);
    fields.varint(1, b.traces);
    fields.varint(2, b.spans);
    for (uint32_t i = 0; i < std::size(SUMMARY_TIMES); ++i)
        fields.varint(FIRST_TIME + i, zigzag(b.*SUMMARY_TIMES[i]));
    fields.varint(9, b.kinds);
    fields.varint(10, b.statuses);
}

bool decode(std::string_view bytes, BlockSummary& b) {
    codec::ProtoReader fields(bytes);
    while (fields.next()) {
        switch (fields.field()) {
            case 1: b.traces = fields.uint64(); break;
            case 2: b.spans = fields.uint64(); break;
            case 9: b.kinds = fields.uint64(); break;
            case 10: b.statuses = fields.uint64(); break;
            default:
                if (fields.field() < FIRST_TIME + std::size(SUMMARY_TIMES))
                    b.*SUMMARY_TIMES[fields.field() - FIRST_TIME] = fields.sint64();
        }
    }
    return fields.ok();
}

}  // namespace

// ---------------------------------------------------------------- reading

Result<std::shared_ptr<const TraceFile>> TraceFile::open(const std::string& directory,
                                                         const std::string& name,
                                                         kv::Origin* origin) {
    auto out = std::make_shared<TraceFile>();
    out->name_ = name;
    out->file_ = TRY(kv::ReadFile::open(directory + "/" + name, TABLES, TABLES.size(), origin));
    TRY(out->read_directory().context("{}", name));
    return std::shared_ptr<const TraceFile>(std::move(out));
}

Result<std::string_view> TraceFile::value(size_t table, std::string_view key) const {
    const auto found = TRY(file_->get(table, key));
    if (!found) return make_error(Code::damaged, "{}: missing {} entry for a tenant or block", name_, TABLES[table]);
    return file_->checked(*found);
}

Status TraceFile::read_directory() {
    const Error bad = make_error(Code::damaged, "bad directory");
    const auto meta = TRY(file_->get(META, META_KEY));
    if (!meta) return bad;
    uint64_t version = 0;
    codec::ProtoReader fields(*meta);
    while (fields.next())
        if (fields.field() == 1) version = fields.uint64();
    if (!fields.ok() || version == 0) return bad;
    if (version > TRACE_FILE_VERSION)
        return make_error(Code::invalid, "written by a newer version of Belfry (format version {}): run that version",
                          version);
    auto cursor = TRY(file_->cursor(DIR));
    for (auto entry = TRY(cursor.first()); entry; entry = TRY(cursor.next())) {
        Tenant tenant;
        codec::ProtoReader message(TRY(file_->checked(entry->value)));
        while (message.next()) {
            if (message.field() == 1) tenant.name = message.bytes();
            if (message.field() != 2) continue;
            BlockSummary block;
            if (!decode(message.bytes(), block)) return bad;
            tenant.begin_ns = std::min(tenant.begin_ns, block.begin_ns);
            tenant.end_ns = std::max(tenant.end_ns, block.end_ns);
            tenant.blocks.push_back(block);
        }
        const std::string key = key_of(static_cast<uint32_t>(tenants_.size()));
        if (!message.ok() || entry->key != key) return bad;
        if (!tenants_.empty() && tenants_.back().name >= tenant.name) return bad;
        tenant.index = TRY(value(TID, key));
        const std::string_view joined = TRY(value(JOIN, key));
        if (tenant.index.size() % 8 != 0 || joined.size() % JOINED_BYTES != 0) return bad;
        for (const char* at = joined.data(); at != joined.data() + joined.size(); at += JOINED_BYTES) {
            JoinedTrace& trace = tenant.joined.emplace_back();
            std::memcpy(trace.id.data(), at, trace.id.size());
            trace.begin_ns = get_le<int64_t>(at + 16);
            trace.newest_ns = get_le<int64_t>(at + 24);
            trace.end_ns = get_le<int64_t>(at + 32);
        }
        tenants_.push_back(std::move(tenant));
    }
    return {};
}

std::optional<uint32_t> TraceFile::find_tenant(std::string_view name) const {
    const auto it = std::lower_bound(tenants_.begin(), tenants_.end(), name,
                                     [](const Tenant& t, std::string_view n) { return t.name < n; });
    if (it == tenants_.end() || it->name != name) return std::nullopt;
    return static_cast<uint32_t>(it - tenants_.begin());
}

void TraceFile::find_blocks(uint32_t tenant, const model::TraceId& id, std::vector<uint32_t>& out) const {
    out.clear();
    const std::string_view index = tenants_[tenant].index;
    const size_t count = index.size() / 8;
    const uint32_t wanted = index_hash(id);
    const auto hash_at = [&](size_t place) { return get_le<uint32_t>(index.data() + place * 4); };
    size_t low = 0;
    size_t high = count;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (hash_at(middle) < wanted)
            low = middle + 1;
        else
            high = middle;
    }
    for (; low < count && hash_at(low) == wanted; ++low) {
        const auto block = get_le<uint32_t>(index.data() + (count + low) * 4);
        if (block < tenants_[tenant].blocks.size() && (out.empty() || out.back() != block)) out.push_back(block);
    }
}

bool TraceFile::may_have(uint32_t tenant, const model::TraceId& id) const {
    std::vector<uint32_t> blocks;
    find_blocks(tenant, id, blocks);
    return !blocks.empty();
}

Result<BlockHead> TraceFile::head(uint32_t tenant, uint32_t block) const {
    return BlockHead::decode(TRY(value(HEAD, key_of(tenant, block)))).context("{}", name_);
}

Result<BlockHead> TraceFile::filters(uint32_t tenant, uint32_t block) const {
    return BlockHead::decode_filters(TRY(value(HEAD, key_of(tenant, block)))).context("{}", name_);
}

Result<std::string_view> TraceFile::streams(uint32_t tenant, uint32_t block) const {
    const auto found = TRY(file_->get(DATA, key_of(tenant, block)));
    if (!found) return make_error(Code::damaged, "{}: a block is missing", name_);
    return *found;
}

Result<SeenCounts> TraceFile::seen(uint32_t tenant) const {
    return SeenCounts::decode(TRY(value(SEEN, key_of(tenant)))).context("{}", name_);
}

// The checksums of a block's streams are in its head.
Status check_trace_values(const std::string& path, const kv::Pace& pace, kv::Findings& out) {
    TRY(kv::check_tables(path, {TABLES[DIR], TABLES[HEAD], TABLES[TID], TABLES[JOIN], TABLES[SEEN]}, pace, out));
    const auto file = TRY(kv::ReadFile::open(path, TABLES));
    auto cursor = TRY(file->cursor(DATA));
    for (auto entry = TRY(cursor.first()); entry; entry = TRY(cursor.next())) {
        const std::string_view streams = entry->value;
        if (pace) TRY(pace(streams.size()));
        const Result<std::string_view> head_bytes = file->checked(TRY(file->get(HEAD, entry->key)).value_or(""));
        if (!head_bytes) continue;  // found above
        const BlockHead head = TRY(BlockHead::decode(*head_bytes));
        const auto is_corrupt = [&](const BlockPart& part) {
            return part.bytes > 0 &&
                   (part.begin > streams.size() || crc32c(streams.substr(part.begin, part.bytes)) != part.crc);
        };
        const auto has_corrupt_part = [&](const BlockStream& stream) {
            return std::any_of(stream.part.begin(), stream.part.begin() + stream.parts, is_corrupt);
        };
        if (std::any_of(head.streams.begin(), head.streams.end(), has_corrupt_part))
            out.corrupt_pages.push_back(file->page_of(streams));
    }
    return {};
}

// ---------------------------------------------------------------- writing

Result<std::unique_ptr<TraceFileWriter>> TraceFileWriter::create(const std::string& path, int level) {
    return std::make_unique<TraceFileWriter>(TRY(kv::Builder::create(path, TABLES)), level);
}

void TraceFileWriter::begin_tenant(std::string_view name) {
    tenant_name_ = name;
    summaries_.clear();
    index_.clear();
    joined_.clear();
    seen_ = {};
}

uint64_t TraceFileWriter::large_text_bytes(const SpanTable& table, const SpanTable::Span& span) {
    const SpanTable::Shape shape = table.shapes[span.attributes.shape];
    uint64_t out = 0;
    for (uint32_t i = 0; i < shape.count; ++i) {
        if (!is_text(table.columns[table.shape_columns[shape.begin + i]].kind)) continue;
        const size_t bytes = table.texts[table.values[span.attributes.values + i]].size();
        if (bytes >= LARGE_TEXT_BYTES) out += bytes;
    }
    return out;
}

void TraceFileWriter::count_columns(const SpanTable& table, const SpanTable::Span& span) {
    const auto count = [&](AttributeRow row) {
        if (shapes_.insert(row.shape).second) columns_ += table.shapes[row.shape].count;
    };
    count(span.attributes);
    count(table.scopes[span.scope].attributes);
    count(table.resources[table.scopes[span.scope].resource].attributes);
    for (uint32_t i = 0; i < span.events.count; ++i)
        count(table.events[span.events.begin + i].attributes);
    for (uint32_t i = 0; i < span.links.count; ++i)
        count(table.links[span.links.begin + i].attributes);
}

Status TraceFileWriter::add(const SpanTable& table,
                            std::span<const uint64_t> text_hashes,
                            std::span<const uint32_t> traces,
                            std::span<const uint32_t> left_out) {
    const bool has_large = std::any_of(table.texts.begin(), table.texts.end(),
                                       [](std::string_view text) { return text.size() >= LARGE_TEXT_BYTES; });
    constexpr size_t AHEAD = 4;  // while the first span of a trace comes from memory
    for (size_t i = 0; i < traces.size(); ++i) {
        if (i + AHEAD < traces.size()) prefetch_line(&table.spans[table.traces[traces[i + AHEAD]].first]);
        const uint32_t place = traces[i];
        const SpanTable::Trace& trace = table.traces[place];
        const bool has_parts = order_.settle(table, trace);
        if (trace.joined)
            std::erase_if(order_.keys, [&](const SpanOrder::Key& key) {
                return std::binary_search(left_out.begin(), left_out.end(), key.place);
            });
        if (order_.keys.empty()) continue;
        pieces_.push_back({place, 0});
        for (const SpanOrder::Key& key : order_.keys) {
            if (pieces_.back().count == PIECE_SPANS_MAX || text_bytes_ >= BLOCK_TEXT_BYTES) {
                TRY(close_block(table, text_hashes));
                pieces_.push_back({place, 0});
            }
            ++pieces_.back().count;
            spans_.push_back(key.place);
            if (has_large) text_bytes_ += large_text_bytes(table, table.spans[key.place]);
            if (table.columns.size() > BLOCK_COLUMNS) count_columns(table, table.spans[key.place]);
        }
        const bool is_cut = pieces_.back().count < order_.keys.size();
        if (trace.joined || is_cut || has_parts)
            joined_.push_back({trace.id, trace.begin_ns, trace.newest_ns, trace.end_ns});
        if (spans_.size() >= BLOCK_SPANS || columns_ >= BLOCK_COLUMNS) TRY(close_block(table, text_hashes));
    }
    return close_block(table, text_hashes);
}

Status TraceFileWriter::close_block(const SpanTable& table, std::span<const uint64_t> text_hashes) {
    if (!pieces_.empty() && pieces_.back().count == 0) pieces_.pop_back();
    if (spans_.empty()) return {};
    blocks_.write({table, text_hashes, pieces_, spans_}, block_);
    const auto number = static_cast<uint32_t>(summaries_.size());
    for (const SpanBlockWriter::Piece& piece : pieces_)
        index_.emplace_back(index_hash(table.traces[piece.trace].id), number);
    const std::string key = key_of(tenant_, number);
    TRY(builder_.append(HEAD, key, with_crc(block_.head)));
    TRY(builder_.append(DATA, key, block_.streams));
    seen_.add(table, spans_);
    summaries_.push_back(block_.summary);
    totals_.items += spans_.size();
    totals_.series += pieces_.size();
    pieces_.clear();
    spans_.clear();
    text_bytes_ = 0;
    shapes_.clear();
    columns_ = 0;
    return {};
}

Status TraceFileWriter::end_tenant() {
    if (summaries_.empty()) return {};
    std::string directory;
    std::string one;
    codec::ProtoWriter message(directory);
    message.bytes(1, tenant_name_);
    for (const BlockSummary& block : summaries_) {
        one.clear();
        encode(block, one);
        message.bytes(2, one);
    }
    std::sort(index_.begin(), index_.end());
    std::string index;
    index.reserve(index_.size() * sizeof index_[0]);
    for (const auto& [hash, block] : index_)
        put_le(index, hash);
    for (const auto& [hash, block] : index_)
        put_le(index, block);
    index_ = decltype(index_)();
    std::string joined;
    for (const JoinedTrace& trace : joined_) {
        joined.append(reinterpret_cast<const char*>(trace.id.data()), trace.id.size());
        put_le(joined, trace.begin_ns);
        put_le(joined, trace.newest_ns);
        put_le(joined, trace.end_ns);
    }
    const std::string key = key_of(tenant_++);
    TRY(builder_.append(DIR, key, with_crc(directory)));
    TRY(builder_.append(TID, key, with_crc(index)));
    TRY(builder_.append(JOIN, key, with_crc(joined)));
    return builder_.append(SEEN, key, with_crc(seen_.encode()));
}

Result<uint64_t> TraceFileWriter::finish(FileEntry& entry) {
    std::string meta;
    codec::ProtoWriter(meta).varint(1, TRACE_FILE_VERSION);
    TRY(builder_.append(META, META_KEY, meta));
    entry.items = totals_.items;
    entry.series = totals_.series;
    entry.bytes = TRY(builder_.finish());
    return entry.bytes;
}

}  // namespace belfry::store
