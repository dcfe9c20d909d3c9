#include "store/trace/block_reader.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "codec/zstd_frames.h"

namespace belfry::store {

using model::ValueKind;

namespace {

constexpr Stream SHAPES[OWNER_COUNT] = {Stream::resource_shape, Stream::scope_shape, Stream::span_shape,
                                        Stream::event_shape, Stream::link_shape};

/// Adds a byte to each word.
void add_plane(std::span<const char> plane, unsigned shift, std::span<uint64_t> words) {
    constexpr size_t GROUP = 16;  // a loop of fixed length becomes vector instructions
    const auto add = [&](size_t k) { words[k] += uint64_t{static_cast<uint8_t>(plane[k])} << shift; };
    size_t at = 0;
    for (; at + GROUP <= plane.size(); at += GROUP) {
        uint8_t bytes[GROUP];  // a copy cannot alias the words
        std::memcpy(bytes, plane.data() + at, GROUP);
        uint64_t* const group = words.subspan(at, GROUP).data();
        for (size_t i = 0; i < GROUP; ++i)
            group[i] += uint64_t{bytes[i]} << shift;
    }
    for (; at < plane.size(); ++at)
        add(at);
}

}  // namespace

void SpanBlockReader::begin(BlockHead head, std::string_view streams, uint64_t bytes_max) {
    head_ = std::move(head);
    streams_ = streams;
    bytes_left_ = bytes_max;
    memory_.clear();
    charge_growth_ = nullptr;
    read_.clear();
    texts_.assign(1, std::string_view());
    columns_.clear();
    shapes_.clear();
    traces_of_spans_ = {};
    starts_ = {};
}

Error SpanBlockReader::damaged(std::string_view what) const {
    return make_error(Code::damaged, "bad block: {}", what);
}

Status SpanBlockReader::take(uint64_t count, uint64_t each) {
    if (count > bytes_left_ / each) return damaged("too large");
    const uint64_t wanted_bytes = count * each;
    bytes_left_ -= wanted_bytes;
    return charge_growth_ && !memory_.has_room(wanted_bytes) ? charge_growth_(wanted_bytes) : Status();
}

// ---------------------------------------------------------------- parts and streams

Result<std::string_view> SpanBlockReader::part_bytes(const BlockPart& part) const {
    if (part.begin > streams_.size() || part.bytes > streams_.size() - part.begin) return damaged("truncated");
    const std::string_view bytes = streams_.substr(part.begin, part.bytes);
    if (part.bytes > 0 && crc32c(bytes) != part.crc) return damaged("checksum mismatch");
    return bytes;
}

Result<std::string_view> SpanBlockReader::bytes(const BlockPart& part) {
    const std::string_view stored = TRY(part_bytes(part));
    TRY(take(part.count, 1));
    if (part.count == 0) return std::string_view();
    const std::span<char> out = memory_.take<char>(part.count);
    if (!codec::read_zstd_frames(stored, out)) return damaged("invalid stream bytes");
    return std::string_view(out.data(), out.size());
}

Result<std::span<uint64_t>> SpanBlockReader::words(const BlockPart& part) {
    const std::string_view stored = TRY(part_bytes(part));
    const unsigned width = part.width();
    TRY(take(part.count, 8 + width));
    const std::span<uint64_t> out = memory_.take<uint64_t>(part.count);
    std::fill(out.begin(), out.end(), static_cast<uint64_t>(part.least));
    if (width == 0 || out.empty()) return out;
    const std::span<char> planes = memory_.take<char>(part.count * width);
    if (!codec::read_zstd_frames(stored, planes)) return damaged("invalid stream words");
    for (unsigned i = 0; i < width; ++i)
        add_plane(planes.subspan(i * part.count, part.count), 8 * i, out);
    return out;
}

// Places become numbers of texts_.
Result<SpanBlockReader::Words> SpanBlockReader::read_texts(const BlockStream& stream) {
    if (stream.parts != 3) return damaged("missing string section");
    const std::span<uint64_t> places = TRY(words(stream.part[0]));
    const Words lengths = TRY(words(stream.part[1]));
    const std::string_view all = TRY(bytes(stream.part[2]));
    TRY(take(lengths.size(), sizeof(std::string_view)));
    const uint64_t first = texts_.size();
    texts_.resize(first + lengths.size());
    size_t at = 0;
    for (size_t i = 0; i < lengths.size(); ++i) {
        if (lengths[i] > all.size() - at) return damaged("truncated strings");
        texts_[first + i] = {all.data() + at, lengths[i]};
        at += lengths[i];
    }
    uint64_t seen = 0;
    for (uint64_t& place : places) {
        if (place > seen || (place == 0 && seen == lengths.size())) return damaged("string index out of range");
        place = first + (place == 0 ? seen++ : place - 1);
    }
    return Words(places);
}

Result<SpanBlockReader::Words> SpanBlockReader::read_reals(const BlockStream& stream) {
    if (stream.parts != 2) return damaged("missing float section");
    const std::span<uint64_t> places = TRY(words(stream.part[0]));
    const Words distinct = TRY(words(stream.part[1]));
    uint64_t seen = 0;
    for (uint64_t& place : places) {
        if (place > seen || (place == 0 && seen == distinct.size())) return damaged("float index out of range");
        place = distinct[place == 0 ? seen++ : place - 1];
    }
    return Words(places);
}

Result<SpanBlockReader::Words> SpanBlockReader::read(uint32_t number, uint64_t count, Form form) {
    const auto known = read_.find(number);
    if (known != read_.end()) {
        if (known->second.size() != count) return damaged("stream length mismatch");
        return known->second;
    }
    const BlockStream* const stream = head_.find(number);
    Words out;
    if (stream == nullptr) {
        TRY(take(count, 8));
        const std::span<uint64_t> zeros = memory_.take<uint64_t>(count);
        std::fill(zeros.begin(), zeros.end(), 0);
        out = zeros;
    } else if (form == Form::texts) {
        out = TRY(read_texts(*stream));
    } else if (form == Form::reals) {
        out = TRY(read_reals(*stream));
    } else if (stream->parts == 1) {
        out = TRY(words(stream->part[0]));
    }
    if (out.size() != count) return damaged("stream length mismatch");
    read_[number] = out;
    return out;
}

Result<std::string_view> SpanBlockReader::read_bytes(Stream stream, uint64_t count) {
    const BlockStream* const s = head_.find(static_cast<uint32_t>(stream));
    if (s == nullptr && count == 0) return std::string_view();
    if (s == nullptr || s->parts != 1 || s->part[0].count != count) return damaged("byte length mismatch");
    return bytes(s->part[0]);
}

Result<SpanBlockReader::Words> SpanBlockReader::read_places(Stream stream, uint64_t count, uint64_t limit) {
    const Words out = TRY(read(stream, count));
    uint64_t greatest = 0;
    for (const uint64_t place : out)
        greatest = std::max(greatest, place);
    if (!out.empty() && greatest >= limit) return damaged("row index out of range");
    return out;
}

// ---------------------------------------------------------------- columns and shapes

Status SpanBlockReader::read_columns() {
    if (!shapes_.empty()) return {};
    const uint64_t count = head_.counts.columns;
    const Words owners = TRY(read_places(Stream::column_owner, count, OWNER_COUNT));
    const Words kinds = TRY(read_places(Stream::column_kind, count, static_cast<uint64_t>(ValueKind::map) + 1));
    const Words keys = TRY(read(Stream::column_key, count, Form::texts));
    const Words streams = TRY(read_places(Stream::column_stream, count, 1ULL << 32));
    TRY(take(count, sizeof(Column)));
    for (size_t i = 0; i < count; ++i) {
        Column c{static_cast<Owner>(owners[i]), static_cast<ValueKind>(kinds[i]), keys[i],
                 static_cast<uint32_t>(streams[i])};
        const bool is_shared =
            c.stream == static_cast<uint32_t>(is_text(c.kind) ? Stream::shared_texts : Stream::shared_words) +
                            static_cast<uint32_t>(c.owner);
        if (!is_shared && c.stream != static_cast<uint32_t>(Stream::attributes) + i)
            return damaged("invalid column stream");
        columns_.push_back(c);
    }
    const Words counts = TRY(read(Stream::shape_count, head_.counts.shapes));
    uint64_t all = 0;
    for (const uint64_t of_shape : counts) {
        if (of_shape > UINT32_MAX) return damaged("a shape is too large");
        all += of_shape;
    }
    const Words columns = TRY(read_places(Stream::shape_columns, all, count));
    TRY(take(all + 8 * counts.size(), 4));
    shapes_.emplace_back();
    size_t at = 0;
    for (const uint64_t of_shape : counts) {
        auto& shape = shapes_.emplace_back();
        shape.reserve(of_shape);
        for (uint64_t i = 0; i < of_shape; ++i)
            shape.push_back(static_cast<uint32_t>(columns[at++]));
    }
    return {};
}

uint64_t SpanBlockReader::rows_of(Owner owner) const {
    const BlockCounts& c = head_.counts;
    const uint64_t rows[OWNER_COUNT] = {c.resources, c.scopes, c.spans, c.events, c.links};
    return rows[static_cast<size_t>(owner)];
}

Result<SpanBlockReader::Words> SpanBlockReader::shapes_of(Owner owner) {
    TRY(read_columns());
    return read_places(SHAPES[static_cast<size_t>(owner)], rows_of(owner), shapes_.size());
}

Result<std::map<uint32_t, uint64_t>> SpanBlockReader::value_counts(Owner owner) {
    const Words shapes = TRY(shapes_of(owner));
    std::vector<uint64_t> rows(shapes_.size());
    for (const uint64_t shape : shapes)
        ++rows[shape];
    std::map<uint32_t, uint64_t> out;
    for (size_t shape = 0; shape < rows.size(); ++shape) {
        if (rows[shape] == 0) continue;
        for (const uint32_t column : shapes_[shape]) {
            if (columns_[column].owner != owner) return damaged("a column of others");
            out[columns_[column].stream] += rows[shape];
        }
    }
    return out;
}

Result<SpanBlockReader::Words> SpanBlockReader::read_values(const Column& column, uint64_t count) {
    const bool own = column.stream >= static_cast<uint32_t>(Stream::attributes);
    const Form form = is_text(column.kind)                    ? Form::texts
                      : own && column.kind == ValueKind::real ? Form::reals
                                                              : Form::integers;
    return read(column.stream, count, form);
}

SpanBlockReader::Marks SpanBlockReader::needed_columns(const model::SpanNeeds& needs) const {
    Marks out(columns_.size(), 1);
    if (!needs.keys) return out;
    for (size_t i = 0; i < out.size(); ++i)
        out[i] =
            std::find(needs.keys->begin(), needs.keys->end(), texts_[columns_[i].key]) != needs.keys->end() ? 1 : 0;
    return out;
}

Result<AttributeWalk> SpanBlockReader::walk_of(Owner owner, const Marks& columns) {
    const Words shapes = TRY(shapes_of(owner));
    std::map<uint32_t, uint32_t> places;  // of the streams that are read
    std::vector<const uint64_t*> sources;
    const std::map<uint32_t, uint64_t> counts = TRY(value_counts(owner));
    for (size_t i = 0; i < columns_.size(); ++i) {
        const auto count = counts.find(columns_[i].stream);
        if (columns[i] == 0 || count == counts.end() || places.contains(columns_[i].stream)) continue;
        places[columns_[i].stream] = static_cast<uint32_t>(sources.size());
        sources.push_back(TRY(read_values(columns_[i], count->second)).data());
    }
    std::vector<std::vector<AttributeWalk::Step>> steps(shapes_.size());
    for (size_t shape = 0; shape < shapes_.size(); ++shape) {
        for (const uint32_t column : shapes_[shape])
            if (const auto place = places.find(columns_[column].stream); place != places.end())
                steps[shape].push_back({column, place->second, columns[column] != 0});
    }
    return AttributeWalk(std::move(steps), std::move(sources), shapes);
}

// ---------------------------------------------------------------- traces and times

Result<SpanBlockReader::Words> SpanBlockReader::traces_of_spans() {
    if (!traces_of_spans_.empty() || head_.counts.spans == 0) return traces_of_spans_;
    const Words counts = TRY(read(Stream::trace_spans, head_.counts.traces));
    TRY(take(head_.counts.spans, 8));
    const std::span<uint64_t> out = memory_.take<uint64_t>(head_.counts.spans);
    size_t at = 0;
    for (size_t trace = 0; trace < counts.size(); ++trace) {
        if (counts[trace] == 0 || counts[trace] > out.size() - at) return damaged("invalid span count of a trace");
        std::fill_n(out.begin() + static_cast<ptrdiff_t>(at), counts[trace], trace);
        at += counts[trace];
    }
    if (at != out.size()) return damaged("spans without a trace");
    return traces_of_spans_ = out;
}

Result<SpanBlockReader::Words> SpanBlockReader::starts() {
    if (!starts_.empty() || head_.counts.spans == 0) return starts_;
    const Words traces = TRY(traces_of_spans());
    const Words begins = TRY(read(Stream::trace_begin, head_.counts.traces));
    const Words steps = TRY(read(Stream::span_start, head_.counts.spans - head_.counts.traces));
    TRY(take(head_.counts.spans, 8));
    const std::span<uint64_t> out = memory_.take<uint64_t>(head_.counts.spans);
    const uint64_t* step = steps.data();
    uint64_t begin = 0;
    for (size_t i = 0; i < out.size(); ++i) {
        const bool is_first = i == 0 || traces[i] != traces[i - 1];
        out[i] = is_first ? begin += begins[traces[i]] : out[i - 1] + *step++;
    }
    return starts_ = out;
}

}  // namespace belfry::store
