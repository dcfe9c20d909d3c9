#include "store/log/log_file.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "codec/protobuf.h"
#include "store/log/stats.h"

#include <bit>
#include <numeric>

namespace belfry::store {
namespace {

enum Table : size_t { META, TENANTS, STREAMS, LETTERS, WORDS, DATA, FILTERS };
const std::vector<std::string> TABLES = {"meta", "tenants", "streams", "letters", "words", "data", "filters"};
constexpr std::string_view META_KEY = "meta";
constexpr uint64_t WITH_PACKED_LETTERS = 3;  // the first version
constexpr uint64_t WITH_FILTER_TABLE = 6;
constexpr uint64_t LETTERS_BYTES_MAX = 1ULL << 30;

template <typename... Numbers>
std::string key_of(Numbers... numbers) {
    std::string out;
    (put_be32(out, numbers), ...);
    return out;
}

std::string with_crc(std::string_view body) {
    std::string out;
    put_le(out, crc32c(body));
    return out += body;
}

size_t set_bytes(size_t blocks) {
    return (blocks + 7) / 8;
}
void put_set(std::string& out, const std::vector<uint32_t>& blocks, size_t count) {
    const size_t begin = out.size();
    out.resize(begin + set_bytes(count));
    for (const uint32_t block : blocks)
        out[begin + block / 8] = static_cast<char>(out[begin + block / 8] | 1 << (block % 8));
}
bool has(std::string_view set, size_t block) {
    return (static_cast<unsigned char>(set[block / 8]) >> (block % 8) & 1) != 0;
}

void encode(const LineBlockSummary& block, std::string& out) {
    codec::ProtoWriter fields(out);
    fields.varint(1, zigzag(block.begin_ns));
    fields.varint(2, zigzag(block.end_ns));
    fields.varint(3, block.lines);
    fields.varint(4, block.text_bytes);
    std::string levels;
    for (const uint32_t lines : block.levels)
        put_varint(levels, lines);
    fields.bytes(5, levels);
    if (!block.counts.empty()) fields.bytes(6, block.counts);
}

bool decode(std::string_view bytes, LineBlockSummary& out) {
    codec::ProtoReader fields(bytes);
    while (fields.next()) {
        switch (fields.field()) {
            case 1: out.begin_ns = fields.sint64(); break;
            case 2: out.end_ns = fields.sint64(); break;
            case 3: out.lines = fields.uint64(); break;
            case 4: out.text_bytes = fields.uint64(); break;
            case 5: {
                ByteReader levels(fields.bytes());
                for (uint32_t& lines : out.levels) {
                    uint64_t count = 0;
                    if (!levels.varint(&count)) return false;
                    lines = static_cast<uint32_t>(count);
                }
                break;
            }
            case 6: out.counts = fields.bytes(); break;
            default: break;
        }
    }
    return fields.ok();
}

/// The entries in the order of their keys, each with the first bytes of its key. Those decide most comparisons without a cache miss.
template <typename Map>
auto sorted_by_key(const Map& map) {
    std::vector<std::pair<uint64_t, const typename Map::value_type*>> out;
    out.reserve(map.size());
    for (const auto& entry : map) {
        std::array<char, sizeof(uint64_t)> prefix{};
        entry.first.copy(prefix.data(), prefix.size());
        out.emplace_back(__builtin_bswap64(get_le<uint64_t>(prefix.data())), &entry);
    }
    std::ranges::sort(out, [](const auto& a, const auto& b) {
        return a.first != b.first ? a.first < b.first : a.second->first < b.second->first;
    });
    return out;
}

}  // namespace

// ---------------------------------------------------------------- reading

/// Refers to the file, or to what was packed there.
struct LogFile::LetterTable {
    struct Run {
        std::string_view text;
        std::string_view blocks;
    };
    std::string_view incomplete;
    std::vector<Run> runs;
    std::unique_ptr<std::string> unpacked = std::make_unique<std::string>();  // does not move with this
};

Result<std::shared_ptr<const LogFile>> LogFile::open(const std::string& directory,
                                                     const std::string& name,
                                                     kv::Origin* origin) {
    auto out = std::make_shared<LogFile>();
    out->name_ = name;
    out->file_ = TRY(kv::ReadFile::open(directory + "/" + name, TABLES, FILTERS, origin));
    TRY(out->read_directory().context("{}", name));
    return std::shared_ptr<const LogFile>(std::move(out));
}

Status LogFile::read_directory() {
    const Error bad = make_error(Code::damaged, "bad directory");
    const auto meta = TRY(file_->get(META, META_KEY));
    if (!meta) return bad;
    codec::ProtoReader fields(*meta);
    while (fields.next())
        if (fields.field() == 1) version_ = fields.uint64();
    if (!fields.ok() || version_ == 0) return bad;
    if (version_ > LOG_FILE_VERSION)
        return make_error(Code::invalid, "written by a newer version of Belfry (format version {}): run that version",
                          version_);
    auto tenants = TRY(file_->cursor(TENANTS));
    for (auto entry = TRY(tenants.first()); entry; entry = TRY(tenants.next()))
        tenants_.push_back({std::string(TRY(file_->checked(entry->value))), {}});
    uint32_t blocks = 0;
    auto streams = TRY(file_->cursor(STREAMS));
    for (auto entry = TRY(streams.first()); entry; entry = TRY(streams.next())) {
        if (entry->key.size() != 2 * sizeof(uint32_t) || get_be32(entry->key.data()) >= tenants_.size()) return bad;
        Stream& stream = tenants_[get_be32(entry->key.data())].streams.emplace_back();
        codec::ProtoReader message(TRY(file_->checked(entry->value)));
        while (message.next()) {
            if (message.field() == 1) stream.labels = message.bytes();
            if (message.field() == 2 && !decode(message.bytes(), stream.blocks.emplace_back())) return bad;
        }
        if (!message.ok() || !model::Labels::is_canonical(stream.labels)) return bad;
        stream.first_block = blocks;
        blocks += static_cast<uint32_t>(stream.blocks.size());
    }
    return {};
}

const LogFile::Tenant* LogFile::find_tenant(std::string_view name) const {
    const auto found = std::lower_bound(tenants_.begin(), tenants_.end(), name,
                                        [](const Tenant& t, std::string_view wanted) { return t.name < wanted; });
    return found == tenants_.end() || found->name != name ? nullptr : &*found;
}

Result<std::string_view> LogFile::block(const Place& place) const {
    const auto found = TRY(file_->get(DATA, key_of(place.tenant, place.stream, place.block)));
    if (!found) return make_error(Code::damaged, "{}: a block is missing", name_);
    return file_->checked(*found).context("{}", name_);
}

Result<LogFile::LetterTable> LogFile::letters(uint32_t tenant, uint32_t stream) const {
    const Error bad = make_error(Code::damaged, "{}: bad token index of a stream", name_);
    const auto found = TRY(file_->get(LETTERS, key_of(tenant, stream)));
    if (!found) return bad;
    log_stats::token_indexes_read.add();
    ByteReader reader(TRY(file_->checked(*found).context("{}", name_)));
    LetterTable out;
    uint64_t blocks = 0;
    uint64_t runs = 0;
    if (!reader.varint(&blocks) || blocks != tenants_[tenant].streams[stream].blocks.size() ||
        !reader.bytes(set_bytes(blocks), &out.incomplete))
        return bad;
    if (version_ >= WITH_PACKED_LETTERS) {
        uint64_t size = 0;
        std::string_view frame;
        if (!reader.varint(&size) || size > LETTERS_BYTES_MAX || !reader.sized(&frame) ||
            !codec::read_zstd_frames(frame, size, *out.unpacked).ok())
            return bad;
        reader = ByteReader(*out.unpacked);
    }
    if (!reader.varint(&runs) || runs > reader.left()) return bad;
    out.runs.resize(runs);
    for (LetterTable::Run& run : out.runs)
        if (!reader.sized(&run.text) || !reader.bytes(set_bytes(blocks), &run.blocks)) return bad;
    return out;
}

Result<LogFile::StreamLetters> LogFile::letters_by_block(uint32_t tenant, uint32_t stream) const {
    const LetterTable table = TRY(letters(tenant, stream));
    StreamLetters out;
    out.filters = std::make_shared<FilterTableReader>(filter_reader());
    out.incomplete = table.incomplete;
    out.of_block.resize(tenants_[tenant].streams[stream].blocks.size());
    out.runs.reserve(table.runs.size());
    for (const LetterTable::Run& run : table.runs) {
        const auto index = static_cast<uint32_t>(out.runs.size());
        out.runs.emplace_back(run.text);
        // The sets of a long stream are sparse, so they are read 64 blocks at a time.
        for (size_t at = 0; at < run.blocks.size(); at += sizeof(uint64_t)) {
            std::array<char, sizeof(uint64_t)> bytes{};
            run.blocks.copy(bytes.data(), bytes.size(), at);
            for (auto bits = get_le<uint64_t>(bytes.data()); bits != 0; bits &= bits - 1) {
                const size_t block = at * 8 + static_cast<size_t>(std::countr_zero(bits));
                if (block < out.of_block.size()) out.of_block[block].push_back(index);
            }
        }
    }
    return out;
}

Result<std::string_view> LogFile::filter(const Place& place) const {
    const std::string_view bytes = TRY(file_->get(WORDS, key_of(place.tenant, place.stream, place.block))).value_or("");
    TRY(file_->check_pages(bytes));
    return bytes;
}

FilterTableReader LogFile::filter_reader() const {
    return {*file_, FILTERS};
}

uint32_t LogFile::number_in_file(const Place& place) const {
    return tenants_[place.tenant].streams[place.stream].first_block + place.block;
}

Result<bool> LogFile::passes_filter(const Place& place, const WantedWords& wanted, FilterTableReader& filters) const {
    if (version_ >= WITH_FILTER_TABLE) return filters.may_have(number_in_file(place), wanted);
    if (wanted.words.empty()) return true;
    return wanted.may_pass(FilterView::of(TRY(filter(place))));
}

Result<BlockWords> LogFile::words(const Place& place, const StreamLetters& of_stream) const {
    BlockWords out;
    if (version_ >= WITH_FILTER_TABLE)
        out.filter = TRY(of_stream.filters->filter(number_in_file(place)));
    else
        out.filter = TRY(filter(place));
    out.is_complete = !has(of_stream.incomplete, place.block);
    for (const uint32_t index : of_stream.of_block[place.block])
        out.letters.push_back(of_stream.runs[index]);
    return out;
}

Result<std::vector<uint8_t>> LogFile::blocks_with(uint32_t tenant,
                                                  uint32_t stream,
                                                  const WantedWords& wanted,
                                                  std::vector<uint8_t> blocks,
                                                  const ReadContext& context,
                                                  FilterTableReader* filters) const {
    const Result<LetterTable> read = wanted.letters.empty() ? LetterTable() : letters(tenant, stream);
    if (!read) TRY(context.bypass(name_, fmt::format("tenant {} stream {} token index", tenant, stream), read.error()));
    const bool uses_letters = read && !wanted.letters.empty();
    if (uses_letters) {
        const LetterTable& table = *read;
        std::string found;
        for (const WantedWords::Letters& letters : wanted.letters) {
            found = table.incomplete;
            for (const LetterTable::Run& run : table.runs) {
                if (!letters.found_in(run.text)) continue;
                for (size_t i = 0; i < found.size(); ++i)
                    found[i] = static_cast<char>(found[i] | run.blocks[i]);
            }
            for (size_t block = 0; block < blocks.size(); ++block)
                blocks[block] = blocks[block] != 0 && has(found, block) ? 1 : 0;
        }
    }
    FilterTableReader own_filters = filter_reader();
    for (uint32_t block = 0; block < blocks.size(); ++block) {
        if (blocks[block] == 0 || !wanted.needs_filter()) continue;
        const Result<bool> passes = passes_filter({tenant, stream, block}, wanted, filters ? *filters : own_filters);
        if (!passes) TRY(context.bypass(name_, describe({tenant, stream, block}) + " filter", passes.error()));
        blocks[block] = !passes || *passes ? 1 : 0;
    }
    for (uint32_t block = 0; block < blocks.size() && uses_letters; ++block) {
        if (blocks[block] == 0 || !has(read->incomplete, block)) continue;
        const Result<std::string_view> bytes = this->block({tenant, stream, block});
        const Result<bool> may_have = bytes ? may_have_letters(*bytes, wanted.letters) : true;
        blocks[block] = !may_have || *may_have ? 1 : 0;  // reading a corrupt block reports it
    }
    return blocks;
}

Status check_log_values(const std::string& path, const kv::Pace& pace, kv::Findings& out) {
    return kv::check_tables(path, {TABLES[TENANTS], TABLES[STREAMS], TABLES[LETTERS], TABLES[DATA], TABLES[FILTERS]},
                            pace, out);
}

// ---------------------------------------------------------------- writing

Result<std::unique_ptr<LogFileWriter>> LogFileWriter::create(const std::string& path, size_t listed_from) {
    kv::Builder builder = TRY(kv::Builder::create(path, TABLES));
    std::string meta;
    codec::ProtoWriter(meta).varint(1, LOG_FILE_VERSION);
    TRY(builder.append(META, META_KEY, meta));
    return std::make_unique<LogFileWriter>(std::move(builder), listed_from);
}

LogFileWriter::LogFileWriter(kv::Builder builder, size_t listed_from)
    : builder_(std::move(builder)), filters_(builder_, FILTERS), listed_from_(listed_from) {}

Status LogFileWriter::begin_tenant(std::string_view name) {
    streams_ = 0;
    return builder_.append(TENANTS, key_of(tenants_++), with_crc(name));
}

void LogFileWriter::begin_stream(std::string_view labels) {
    stream_.clear();
    codec::ProtoWriter(stream_).bytes(1, labels);
    ++streams_;
}

Status LogFileWriter::add(const LineBlockWriter::Output& block) {
    const uint32_t number = blocks_++;
    const std::string key = key_of(tenants_ - 1, streams_ - 1, number);
    TRY(builder_.append(DATA, key, block.bytes));
    TRY(filters_.add(block.words.filter));
    for (const std::string& run : block.words.letters)
        letters_[run].push_back(number);
    if (!block.words.is_complete) incomplete_.push_back(number);
    std::string summary;
    encode(block.summary, summary);
    codec::ProtoWriter(stream_).bytes(2, summary);
    totals_.items += block.summary.lines;
    return {};
}

Status LogFileWriter::end_stream() {
    const std::string key = key_of(tenants_ - 1, streams_ - 1);
    TRY(builder_.append(STREAMS, key, with_crc(stream_)));
    if (blocks_ < listed_from_) {
        letters_.clear();
        incomplete_.resize(blocks_);
        std::iota(incomplete_.begin(), incomplete_.end(), 0);
    }
    std::string letters;
    put_varint(letters, blocks_);
    put_set(letters, incomplete_, blocks_);
    std::string runs;
    put_varint(runs, letters_.size());
    for (const auto& [prefix, run] : sorted_by_key(letters_)) {
        put_sized(runs, run->first);
        put_set(runs, run->second, blocks_);
    }
    put_varint(letters, runs.size());
    std::string frame;
    zstd_.append(runs, frame);
    put_sized(letters, frame);
    TRY(builder_.append(LETTERS, key, with_crc(letters)));
    blocks_ = 0;
    letters_ = Letters();  // `clear` would keep the buckets of a large stream, and reset them for each small one
    incomplete_.clear();
    ++totals_.series;
    return {};
}

Result<uint64_t> LogFileWriter::finish(FileEntry& entry) {
    TRY(filters_.flush());
    entry.series = totals_.series;
    entry.items = totals_.items;
    entry.bytes = TRY(builder_.finish());
    return entry.bytes;
}

}  // namespace belfry::store
