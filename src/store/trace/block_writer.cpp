#include "store/trace/block_writer.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "base/prefetch.h"
#include "store/trace/duration_bounds.h"

#include <unordered_map>

namespace belfry::store {
namespace {

constexpr uint32_t number_of(Stream stream) {
    return static_cast<uint32_t>(stream);
}

template <size_t N>
std::string_view view_of(const std::array<uint8_t, N>& id) {
    return {reinterpret_cast<const char*>(id.data()), N};
}

uint64_t number_of_id(const model::SpanId& id) {
    return get_le<uint64_t>(reinterpret_cast<const char*>(id.data()));
}

constexpr Stream TEXT_STREAMS[] = {Stream::span_name,  Stream::span_status_message, Stream::span_trace_state,
                                   Stream::event_name, Stream::link_trace_state,    Stream::resource_schema_url,
                                   Stream::scope_name, Stream::scope_version,       Stream::scope_schema_url,
                                   Stream::column_key};
constexpr Stream BYTE_STREAMS[] = {Stream::trace_id, Stream::span_id, Stream::span_far_parent, Stream::link_trace_id,
                                   Stream::link_span_id};

}  // namespace

std::pair<uint32_t, bool> SpanBlockWriter::Numbers::number(uint32_t row) {
    if (row >= numbers_.size()) numbers_.resize(std::max<size_t>(row + 1, numbers_.size() * 2));
    uint32_t& number = numbers_[row];
    if (number != 0) return {number - 1, false};
    rows_.push_back(row);
    number = static_cast<uint32_t>(rows_.size());
    return {number - 1, true};
}

void SpanBlockWriter::Numbers::clear() {
    for (const uint32_t row : rows_)
        numbers_[row] = 0;
    rows_.clear();
}

// ---------------------------------------------------------------- rows to streams

void SpanBlockWriter::put_column(uint32_t column) {
    const AttributeColumn& c = input_->table.columns[column];
    Column& own = columns_.emplace_back();
    const auto number = static_cast<uint32_t>(columns_.size() - 1);
    own.texts = is_text(c.kind);
    own.shared = number >= ATTRIBUTE_STREAMS_MAX;
    const Stream shared = own.texts ? Stream::shared_texts : Stream::shared_words;
    own.stream =
        own.shared ? number_of(shared) + static_cast<uint32_t>(c.owner) : number_of(Stream::attributes) + number;
    put(Stream::column_owner, static_cast<int64_t>(c.owner));
    put(Stream::column_kind, static_cast<int64_t>(c.kind));
    put(Stream::column_key, c.key);
    put(Stream::column_stream, own.stream);
    const uint64_t key_hash = input_->text_hashes[c.key];
    append(tokens_, TokenFilter::token(static_cast<uint8_t>(c.owner), key_hash, 0));
    if (c.kind == model::ValueKind::array)
        append(tokens_, TokenFilter::token(static_cast<uint8_t>(c.owner), key_hash, ARRAYS));
    if (own.shared) return;
    if (attribute_streams_.size() <= number) attribute_streams_.emplace_back();
    attribute_streams_[number].clear();
}

void SpanBlockWriter::put_attributes(Stream shape_stream, AttributeRow row) {
    if (row.shape == 0) {
        put(shape_stream, 0);
        return;
    }
    const SpanTable& table = input_->table;
    const SpanTable::Shape shape = table.shapes[row.shape];
    const std::span<const uint32_t> columns(table.shape_columns.data() + shape.begin, shape.count);
    const auto [number, is_new] = shape_numbers_.number(row.shape);
    put(shape_stream, number + 1);
    if (is_new) put(Stream::shape_count, shape.count);
    for (uint32_t i = 0; i < columns.size(); ++i) {
        const auto [column, is_new_column] = column_numbers_.number(columns[i]);
        if (is_new_column) put_column(columns[i]);
        if (is_new) put(Stream::shape_columns, column);
        const Column& c = columns_[column];
        const uint64_t value = table.values[row.values + i];
        if (!c.shared) {
            attribute_streams_[column].push_back(value);
            continue;
        }
        streams_[c.stream].push_back(value);
        const AttributeColumn& of = table.columns[columns[i]];
        if (c.texts)
            append(tokens_, TokenFilter::token(static_cast<uint8_t>(of.owner), input_->text_hashes[of.key],
                                               input_->text_hashes[value]));
    }
}

void SpanBlockWriter::put_scope(uint32_t scope) {
    const auto [number, is_new] = scope_numbers_.number(scope);
    put(Stream::span_scope, number);
    if (!is_new) return;
    const SpanTable::Scope& s = input_->table.scopes[scope];
    const auto [resource, is_new_resource] = resource_numbers_.number(s.resource);
    if (is_new_resource) {
        const SpanTable::Resource& r = input_->table.resources[s.resource];
        longest_ns_.push_back(0);
        put(Stream::resource_schema_url, r.schema_url);
        put_attributes(Stream::resource_shape, r.attributes);
    }
    put(Stream::scope_resource, resource);
    put(Stream::scope_name, s.name);
    put(Stream::scope_version, s.version);
    put(Stream::scope_schema_url, s.schema_url);
    put_attributes(Stream::scope_shape, s.attributes);
}

void SpanBlockWriter::put_event(const SpanTable::Event& event, int64_t start_ns) {
    append(stream(Stream::event_time), static_cast<uint64_t>(event.time_ns) - static_cast<uint64_t>(start_ns));
    put(Stream::event_name, event.name);
    put(Stream::event_dropped_attributes, event.dropped_attributes);
    put_attributes(Stream::event_shape, event.attributes);
}

void SpanBlockWriter::put_link(const SpanTable::Link& link) {
    byte_streams_[number_of(Stream::link_trace_id)] += view_of(link.trace_id);
    byte_streams_[number_of(Stream::link_span_id)] += view_of(link.span_id);
    put(Stream::link_trace_state, link.trace_state);
    put(Stream::link_flags, link.flags);
    put(Stream::link_dropped_attributes, link.dropped_attributes);
    put_attributes(Stream::link_shape, link.attributes);
}

void SpanBlockWriter::put_span(const SpanTable::Span& span) {
    byte_streams_[number_of(Stream::span_id)] += view_of(span.span_id);
    append(stream(Stream::span_duration), static_cast<uint64_t>(span.end_ns) - static_cast<uint64_t>(span.start_ns));
    put(Stream::span_name, span.name);
    put(Stream::span_kind, static_cast<int64_t>(span.kind));
    put(Stream::span_status, static_cast<int64_t>(span.status));
    put(Stream::span_status_message, span.status_message);
    put(Stream::span_trace_state, span.trace_state);
    put(Stream::span_flags, span.flags);
    put(Stream::span_events, span.events.count);
    put(Stream::span_links, span.links.count);
    put(Stream::span_dropped_attributes, span.dropped_attributes);
    put(Stream::span_dropped_events, span.dropped_events);
    put(Stream::span_dropped_links, span.dropped_links);
    put_scope(span.scope);
    put_attributes(Stream::span_shape, span.attributes);
    for (uint32_t i = 0; i < span.events.count; ++i)
        put_event(input_->table.events[span.events.begin + i], span.start_ns);
    for (uint32_t i = 0; i < span.links.count; ++i)
        put_link(input_->table.links[span.links.begin + i]);
    BlockSummary& summary = out_->summary;
    summary.begin_ns = std::min(summary.begin_ns, span.start_ns);
    summary.end_ns = std::max({summary.end_ns, span.start_ns, span.end_ns});
    const int64_t duration_ns = duration_ns_of({span.start_ns, span.end_ns});
    const uint64_t resource = stream(Stream::scope_resource)[stream(Stream::span_scope).back()];
    longest_ns_[resource] = std::max(longest_ns_[resource], duration_ns);
    summary.least_duration_ns = std::min(summary.least_duration_ns, duration_ns);
    summary.greatest_duration_ns = std::max(summary.greatest_duration_ns, duration_ns);
    summary.kinds |= 1ULL << (static_cast<unsigned>(span.kind) & 63);
    summary.statuses |= 1ULL << (static_cast<unsigned>(span.status) & 63);
}

void SpanBlockWriter::put_parents(const Input& input, std::span<const uint32_t> spans) {
    ids_.clear();
    for (uint32_t i = 0; i < spans.size(); ++i)
        ids_.emplace_back(number_of_id(input.table.spans[spans[i]].span_id), i);
    std::sort(ids_.begin(), ids_.end());
    for (const uint32_t place : spans) {
        const model::SpanId& parent = input.table.spans[place].parent_id;
        const uint64_t wanted = number_of_id(parent);
        if (wanted == 0) {
            put(Stream::span_parent, 0);
            continue;
        }
        const auto it = std::lower_bound(ids_.begin(), ids_.end(), std::pair(wanted, uint32_t{0}));
        if (it != ids_.end() && it->first == wanted) {
            put(Stream::span_parent, int64_t{it->second} + 2);
            continue;
        }
        put(Stream::span_parent, 1);
        byte_streams_[number_of(Stream::span_far_parent)] += view_of(parent);
    }
}

/// A trace's rows lie among those of others, in more memory than the cache holds: they are asked for some traces ahead.
void SpanBlockWriter::prefetch_rows(const Input& input, size_t from) {
    constexpr size_t SPANS_AHEAD = 32;
    constexpr size_t LINE_WORDS = 8;
    const size_t end = std::min(from + 2 * SPANS_AHEAD, input.spans.size());
    for (; spans_asked_ < end; ++spans_asked_) {
        const SpanTable::Span* const span = &input.table.spans[input.spans[spans_asked_]];
        prefetch_line(span);
        prefetch_line(&span->attributes);
    }
    for (; values_asked_ + SPANS_AHEAD < end; ++values_asked_) {
        const AttributeRow row = input.table.spans[input.spans[values_asked_]].attributes;
        const uint64_t* const values = input.table.values.data() + row.values;
        for (uint32_t i = 0; i < input.table.shapes[row.shape].count; i += LINE_WORDS)
            prefetch_line(values + i);
    }
}

void SpanBlockWriter::write(const Input& input, Output& out) {
    input_ = &input;
    out_ = &out;
    out.head.clear();
    out.streams.clear();
    out.summary = {};
    head_.streams.clear();
    for (auto& s : streams_)
        s.clear();
    for (auto& s : byte_streams_)
        s.clear();
    columns_.clear();
    tokens_.clear();
    longest_ns_.clear();
    for (Numbers* numbers : {&column_numbers_, &shape_numbers_, &resource_numbers_, &scope_numbers_})
        numbers->clear();

    uint64_t begin_before = 0;
    size_t at = 0;
    spans_asked_ = values_asked_ = 0;
    for (const Piece& piece : input.pieces) {
        const SpanTable::Trace& trace = input.table.traces[piece.trace];
        const std::span<const uint32_t> spans = input.spans.subspan(at, piece.count);
        at += piece.count;
        byte_streams_[number_of(Stream::trace_id)] += view_of(trace.id);
        put(Stream::trace_spans, piece.count);
        prefetch_rows(input, at);
        auto before = static_cast<uint64_t>(input.table.spans[spans.front()].start_ns);
        append(stream(Stream::trace_begin), before - begin_before);
        begin_before = before;
        for (const uint32_t place : spans) {
            const SpanTable::Span& span = input.table.spans[place];
            const auto start = static_cast<uint64_t>(span.start_ns);
            if (place != spans.front()) append(stream(Stream::span_start), start - before);
            before = start;
            put_span(span);
        }
        put_parents(input, spans);
        const auto newest_ns = static_cast<int64_t>(before);
        out.summary.least_newest_ns = std::min(out.summary.least_newest_ns, newest_ns);
        out.summary.newest_ns = std::max(out.summary.newest_ns, newest_ns);
    }
    out.summary.traces = input.pieces.size();
    out.summary.spans = input.spans.size();
    head_.counts = {.traces = input.pieces.size(),
                    .spans = input.spans.size(),
                    .events = stream(Stream::event_name).size(),
                    .links = stream(Stream::link_flags).size(),
                    .resources = resource_numbers_.rows().size(),
                    .scopes = scope_numbers_.rows().size(),
                    .columns = columns_.size(),
                    .shapes = shape_numbers_.rows().size()};

    for (uint32_t number = 0; number < streams_.size(); ++number) {
        const auto is = [&](const auto& list) {
            return std::find(std::begin(list), std::end(list), Stream{number}) != std::end(list);
        };
        const bool shared_texts = number >= number_of(Stream::shared_texts) && number < number_of(Stream::shared_words);
        if (is(BYTE_STREAMS))
            write_bytes(number, byte_streams_[number]);
        else if (shared_texts || is(TEXT_STREAMS))
            write_texts(number, streams_[number], SpanTable::NONE);
        else
            write_integers(number, streams_[number]);
    }
    for (uint32_t i = 0; i < std::min<size_t>(columns_.size(), ATTRIBUTE_STREAMS_MAX); ++i) {
        const uint32_t number = number_of(Stream::attributes) + i;
        const uint32_t column = column_numbers_.rows()[i];
        if (columns_[i].texts)
            write_texts(number, attribute_streams_[i], column);
        else if (input.table.columns[column].kind == model::ValueKind::real)
            write_reals(number, attribute_streams_[i]);
        else
            write_integers(number, attribute_streams_[i]);
    }
    if (columns_.size() > ATTRIBUTE_STREAMS_MAX) {  // each value of shared streams has made one
        std::sort(tokens_.begin(), tokens_.end());
        tokens_.erase(std::unique(tokens_.begin(), tokens_.end()), tokens_.end());
    }
    const std::string filter = TokenFilter::make(tokens_);
    head_.filter = filter;
    const std::string bounds = encode_duration_bounds(input.table, resource_numbers_.rows(), longest_ns_);
    head_.duration_bounds = bounds;
    head_.encode(out.head);
    head_.filter = head_.duration_bounds = {};
}

// ---------------------------------------------------------------- streams to bytes

BlockStream& SpanBlockWriter::begin_stream(uint32_t number) {
    BlockStream& s = head_.streams.emplace_back();
    s.number = number;
    return s;
}

BlockPart SpanBlockWriter::bytes(std::string_view bytes) {
    BlockPart part;
    part.count = bytes.size();
    part.begin = out_->streams.size();
    if (!bytes.empty()) part.bytes = zstd_.append(bytes, out_->streams);
    part.crc = crc32c(std::string_view(out_->streams).substr(part.begin));
    return part;
}

BlockPart SpanBlockWriter::words(std::span<const uint64_t> values) {
    BlockPart part;
    part.count = values.size();
    part.begin = out_->streams.size();
    if (!values.empty()) {
        part.least = INT64_MAX;
        part.greatest = INT64_MIN;
    }
    for (const uint64_t value : values) {
        part.least = std::min(part.least, static_cast<int64_t>(value));
        part.greatest = std::max(part.greatest, static_cast<int64_t>(value));
    }
    const unsigned width = part.width();
    plane_.resize(values.size());
    for (unsigned i = 0; i < width; ++i) {
        char* out = plane_.data();
        for (const uint64_t value : values)
            *out++ = static_cast<char>((value - static_cast<uint64_t>(part.least)) >> (8 * i));
        zstd_.append(plane_, out_->streams);
    }
    part.bytes = out_->streams.size() - part.begin;
    part.crc = crc32c(std::string_view(out_->streams).substr(part.begin));
    return part;
}

void SpanBlockWriter::write_bytes(uint32_t number, std::string_view all) {
    if (all.empty()) return;
    BlockStream& s = begin_stream(number);
    s.part[s.parts++] = bytes(all);
}

void SpanBlockWriter::write_integers(uint32_t number, std::span<const uint64_t> values) {
    if (std::all_of(values.begin(), values.end(), [](uint64_t v) { return v == 0; })) return;
    BlockStream& s = begin_stream(number);
    s.part[s.parts++] = words(values);
}

void SpanBlockWriter::write_texts(uint32_t number, std::span<const uint64_t> texts, uint32_t column) {
    const std::span<const uint64_t> hashes = input_->text_hashes;
    const auto add_token = [&](uint8_t owner, uint64_t key_hash, uint32_t text) {
        append(tokens_, TokenFilter::token(owner, key_hash, hashes[text]));
    };
    places_.clear();
    texts_.clear();
    text_numbers_.clear();
    for (const uint64_t text : texts) {
        const auto [place, is_new] = text_numbers_.number(static_cast<uint32_t>(text));
        append(places_, is_new ? 0 : place + 1);
    }
    const std::vector<uint32_t>& distinct = text_numbers_.rows();
    if (column != SpanTable::NONE) {
        const AttributeColumn& c = input_->table.columns[column];
        for (const uint32_t text : distinct)
            add_token(static_cast<uint8_t>(c.owner), hashes[c.key], text);
    } else if (number == number_of(Stream::span_name)) {
        for (const uint32_t text : distinct)
            add_token(OWNER_COUNT, hashes[0], text);
    }
    if (distinct.empty() || (distinct.size() == 1 && distinct[0] == 0)) return;
    BlockStream& s = begin_stream(number);
    s.part[s.parts++] = words(places_);
    places_.clear();
    for (const uint32_t text : distinct) {
        const std::string_view bytes = input_->table.texts[text];
        append(places_, bytes.size());
        texts_ += bytes;
    }
    s.part[s.parts++] = words(places_);
    s.part[s.parts++] = bytes(texts_);
}

void SpanBlockWriter::write_reals(uint32_t number, std::span<const uint64_t> values) {
    if (std::all_of(values.begin(), values.end(), [](uint64_t v) { return v == 0; })) return;
    std::unordered_map<uint64_t, uint64_t> known;
    std::vector<uint64_t> distinct;
    places_.clear();
    for (const uint64_t value : values) {
        const auto [it, is_new] = known.try_emplace(value, distinct.size() + 1);
        if (is_new) distinct.push_back(value);
        append(places_, is_new ? 0 : it->second);
    }
    BlockStream& s = begin_stream(number);
    s.part[s.parts++] = words(places_);
    s.part[s.parts++] = words(distinct);
}

}  // namespace belfry::store
