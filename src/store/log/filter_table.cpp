#include "store/log/filter_table.h"

#include "base/bytes.h"
#include "base/hash.h"

namespace belfry::store {
namespace {

constexpr size_t GROUP_BYTES_MAX = 2UL << 20;    // which a writer holds in memory
constexpr size_t GROUP_BLOCKS_MAX = 1'024;       // a search of one stream parses the entries of its whole group
constexpr size_t STRIPE_BYTES_MIN = 48UL << 10;  // each is rounded up to whole pages
constexpr uint8_t STRIPE_BITS_MAX = 5;

std::string group_key(uint32_t first_block, size_t section) {
    std::string out;
    put_be32(out, first_block);
    put_be32(out, static_cast<uint32_t>(section));
    return out;
}

/// Where a stripe starts in a filter, in bytes.
size_t stripe_start(size_t stripe, size_t lines, uint8_t stripe_bits) {
    return (stripe * lines >> stripe_bits) * FILTER_LINE_BYTES;
}

size_t stripe_size(size_t stripe, size_t lines, uint8_t stripe_bits) {
    return stripe_start(stripe + 1, lines, stripe_bits) - stripe_start(stripe, lines, stripe_bits);
}

Error invalid_filters(const kv::ReadFile& file) {
    return make_error(Code::damaged, "{}: invalid filter table", file.name());
}

}  // namespace

Status FilterTableWriter::add(std::string_view filter) {
    filter_bytes_ += filters_.emplace_back(filter).size();
    return filter_bytes_ < GROUP_BYTES_MAX && filters_.size() < GROUP_BLOCKS_MAX ? Status() : flush();
}

Status FilterTableWriter::flush() {
    if (filters_.empty()) return {};
    uint8_t bits = 0;
    while (bits < STRIPE_BITS_MAX && filter_bytes_ >> (bits + 1) >= STRIPE_BYTES_MIN)
        ++bits;
    std::string value(sizeof(uint32_t), '\0');
    const auto append = [&](size_t section) {
        set_le(value.data(), crc32c(std::string_view(value).substr(sizeof(uint32_t))));
        return builder_.append(table_, group_key(first_block_, section), value);
    };
    put_le(value, bits);
    for (const std::string_view filter : filters_) {
        const size_t lines = filter.size() / FILTER_LINE_BYTES;
        put_varint(value, lines);
        put_sized(value, filter.substr(lines * FILTER_LINE_BYTES));
    }
    TRY(append(0));
    for (size_t stripe = 0; stripe < size_t{1} << bits; ++stripe) {
        value.resize(sizeof(uint32_t));
        for (const std::string_view filter : filters_) {
            const size_t lines = filter.size() / FILTER_LINE_BYTES;
            value += filter.substr(stripe_start(stripe, lines, bits), stripe_size(stripe, lines, bits));
        }
        TRY(append(1 + stripe));
    }
    first_block_ += static_cast<uint32_t>(filters_.size());
    filters_.clear();
    filter_bytes_ = 0;
    return {};
}

Result<size_t> FilterTableReader::seek(uint32_t block) {
    if (block >= first_block_ && block - first_block_ < entries_.size()) return size_t{block - first_block_};
    entries_.clear();
    if (!file_.has_table(table_)) return invalid_filters(file_);
    auto cursor = TRY(file_.cursor(table_));
    const auto nearest = TRY(cursor.seek_at_or_below(group_key(block, 0)));
    if (!nearest || nearest->key.size() != 2 * sizeof(uint32_t)) return invalid_filters(file_);
    first_block_ = get_be32(nearest->key.data());
    const std::string_view value = TRY(file_.get(table_, group_key(first_block_, 0))).value_or("");
    ByteReader reader(TRY(file_.checked(value)));
    if (!reader.le(&stripe_bits_) || stripe_bits_ > STRIPE_BITS_MAX) return invalid_filters(file_);
    std::vector<Entry> entries;
    while (!reader.done()) {
        uint64_t lines = 0;
        std::string_view trailer;
        if (!reader.varint(&lines) || lines > UINT32_MAX || !reader.sized(&trailer)) return invalid_filters(file_);
        entries.push_back({lines, trailer});
    }
    if (block - first_block_ >= entries.size()) return invalid_filters(file_);
    entries_ = std::move(entries);
    slices_.assign(size_t{1} << stripe_bits_, {});
    return size_t{block - first_block_};
}

Result<std::string_view> FilterTableReader::slice(size_t index, size_t stripe) {
    if (slices_[stripe].empty()) {
        const std::string_view value = TRY(file_.get(table_, group_key(first_block_, 1 + stripe))).value_or("");
        ByteReader reader(TRY(file_.checked(value)));
        std::vector<std::string_view> slices(entries_.size());
        for (size_t i = 0; i < slices.size(); ++i)
            if (!reader.bytes(stripe_size(stripe, entries_[i].lines, stripe_bits_), &slices[i]))
                return invalid_filters(file_);
        slices_[stripe] = std::move(slices);
    }
    return slices_[stripe][index];
}

Result<std::string> FilterTableReader::filter(uint32_t block) {
    const size_t index = TRY(seek(block));
    std::string out;
    for (size_t stripe = 0; stripe < slices_.size(); ++stripe)
        out += TRY(slice(index, stripe));
    out += entries_[index].trailer;
    return out;
}

Result<bool> FilterTableReader::may_have(uint32_t block, const WantedWords& wanted) {
    const size_t index = TRY(seek(block));
    const Entry& entry = entries_[index];
    Status failed;
    const auto read_line = [&](size_t line) -> const char* {
        const size_t stripe = (((line + 1) << stripe_bits_) - 1) / entry.lines;
        const Result<std::string_view> lines = slice(index, stripe);
        if (lines) return lines->data() + (line * FILTER_LINE_BYTES - stripe_start(stripe, entry.lines, stripe_bits_));
        failed = lines.error();
        return nullptr;
    };
    const bool is_possible = wanted.may_pass({entry.lines, entry.trailer, std::cref(read_line)});
    TRY(std::move(failed));
    return is_possible;
}

}  // namespace belfry::store
