#include "store/log/line_block.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "codec/integer_column.h"
#include "store/log/block_counts.h"
#include "store/log/text_reader.h"

#include <cstring>
#include <unordered_map>

namespace belfry::store {
namespace {

constexpr uint8_t POWERS[] = {9, 6, 3, 0};
constexpr int64_t UNITS_NS[] = {1'000'000'000, 1'000'000, 1'000, 1};
constexpr uint8_t IN_COLUMNS = 16;  // beside the power
constexpr uint64_t BLOCK_BYTES_MAX = 1ULL << 30;
/// Texts are tried as one frame, too, when so large a part of them is fixed text that differs.
constexpr size_t FIXED_PART = 4;
constexpr size_t VERY_ALIKE = 16;  // or when so little is left of them

Error damaged(std::string_view what) {
    return make_error(Code::damaged, "log block: {}", what);
}

uint8_t level_of(std::string_view name) {
    const auto* const found = std::find(LOG_LEVELS.begin(), LOG_LEVELS.end(), name);
    return found == LOG_LEVELS.end() ? 0 : static_cast<uint8_t>(found - LOG_LEVELS.begin());
}

/// Is the label what the levels say?
bool is_level(const model::Label& label) {
    return label.name == model::LEVEL_LABEL && level_of(label.value) != 0;
}

struct Head {
    uint64_t lines = 0;
    uint64_t text_bytes = 0;
    uint64_t metadata_bytes = 0;
    int64_t unit_ns = 1;
    bool in_columns = false;
};

Result<Head> read_head(ByteReader& reader) {
    Head out;
    uint8_t power = 0;
    if (!reader.varint(&out.lines) || !reader.varint(&out.text_bytes) || !reader.varint(&out.metadata_bytes) ||
        !reader.le(&power) || out.lines > BLOCK_BYTES_MAX / 8 || out.text_bytes > BLOCK_BYTES_MAX ||
        out.metadata_bytes > BLOCK_BYTES_MAX)
        return damaged("invalid header");
    out.in_columns = (power & IN_COLUMNS) != 0;
    const auto* const found = std::find(std::begin(POWERS), std::end(POWERS), power & ~IN_COLUMNS);
    if (found == std::end(POWERS)) return damaged("invalid time unit");
    out.unit_ns = UNITS_NS[found - std::begin(POWERS)];
    return out;
}

Status read_integers(ByteReader& reader, std::vector<int64_t>& out) {
    std::string_view column;
    if (!reader.sized(&column)) return damaged("truncated");
    if (Status done = codec::decode_integers(column, out); !done) return damaged(done.error().message);
    return {};
}

Status read_times(ByteReader& reader, const Head& head, std::vector<int64_t>& out) {
    out.resize(head.lines);
    TRY(read_integers(reader, out));
    for (int64_t& time : out)
        time = static_cast<int64_t>(static_cast<uint64_t>(time) * static_cast<uint64_t>(head.unit_ns));
    return {};
}

Status read_frame(ByteReader& reader, size_t size, std::string& out) {
    std::string_view frame;
    if (!reader.sized(&frame)) return damaged("truncated");
    out.clear();
    if (size == 0) return {};
    if (Status done = codec::read_zstd_frames(frame, size, out); !done) return damaged(done.error().message);
    return {};
}

/// A byte a line, or one for all.
Result<std::string> read_levels(ByteReader& reader, size_t lines) {
    std::string_view bytes;
    if (!reader.sized(&bytes) || bytes.empty()) return damaged("truncated");
    if (bytes.size() == 1) return std::string(bytes);
    std::string out;
    if (Status done = codec::read_zstd_frames(bytes, lines, out); !done) return damaged(done.error().message);
    return out;
}

/// Fills in the text of each line.
Status read_text(ByteReader& reader,
                 const Head& head,
                 std::span<const int64_t> sizes,
                 std::string& texts,
                 std::span<model::LogLines::Line> lines,
                 TextSelection selection = {}) {
    if (head.in_columns) {
        std::string_view bytes;
        if (!reader.sized(&bytes)) return damaged("truncated");
        ByteReader columns(bytes);
        TRY(read_texts(columns, head.text_bytes, texts, lines, std::move(selection)));
        return columns.done() ? Status() : damaged("invalid text");
    }
    TRY(read_frame(reader, head.text_bytes, texts));
    std::string_view rest = texts;
    for (size_t i = 0; i < lines.size(); ++i) {
        if (sizes[i] < 0 || static_cast<uint64_t>(sizes[i]) > rest.size()) return damaged("invalid sizes");
        lines[i].text = rest.substr(0, static_cast<size_t>(sizes[i]));
        rest.remove_prefix(static_cast<size_t>(sizes[i]));
    }
    return rest.empty() ? Status() : damaged("invalid sizes");
}

/// The names and what each line has of them, one behind the other, as in one frame.
Status read_metadata_bytes(ByteReader& reader, const Head& head, std::string& out) {
    if (!head.in_columns) return read_frame(reader, head.metadata_bytes, out);
    std::string_view bytes;
    if (!reader.sized(&bytes)) return damaged("truncated");
    ByteReader parts(bytes);
    std::string_view names;
    if (bytes.empty()) return {};
    if (!parts.sized(&names) || names.size() > head.metadata_bytes) return damaged("invalid metadata");
    std::vector<model::LogLines::Line> texts(head.lines);
    TRY(read_texts(parts, head.metadata_bytes - names.size(), out, texts));
    out.insert(0, names);
    return parts.done() ? Status() : damaged("invalid metadata");
}

Status read_names(ByteReader& reader, std::vector<std::string_view>& out) {
    uint64_t count = 0;
    if (!reader.varint(&count) || count > reader.left()) return damaged("invalid metadata");
    out.resize(count);
    for (std::string_view& name : out)
        if (!reader.sized(&name)) return damaged("invalid metadata");
    return {};
}

/// Appends the labels of each line, its level behind the others.
Status read_metadata(std::string_view bytes, std::string_view levels, model::LogLines& out) {
    ByteReader reader(bytes);
    std::vector<std::string_view> names;
    if (!bytes.empty()) TRY(read_names(reader, names));
    for (size_t i = 0; i < out.lines.size(); ++i) {
        model::LogLines::Line& line = out.lines[i];
        line.metadata_begin = static_cast<uint32_t>(out.metadata.size());
        uint64_t labels = 0;
        if (!bytes.empty() && !reader.varint(&labels)) return damaged("invalid metadata");
        for (; labels > 0; --labels) {
            uint64_t name = 0;
            std::string_view value;
            if (!reader.varint(&name) || name >= names.size() || !reader.sized(&value))
                return damaged("invalid metadata");
            out.metadata.push_back({names[name], value});
        }
        const auto level = static_cast<uint8_t>(levels.size() == 1 ? levels[0] : levels[i]);
        if (level >= LOG_LEVELS.size()) return damaged("invalid levels");
        if (level != 0) out.metadata.push_back({model::LEVEL_LABEL, LOG_LEVELS[level]});
        line.metadata_count = static_cast<uint32_t>(out.metadata.size()) - line.metadata_begin;
    }
    return {};
}

}  // namespace

void keep_rows(std::span<const uint8_t> kept, model::LogColumns& out) {
    const auto keep = [&](auto& column) {
        if (column.empty()) return;
        size_t count = 0;
        for (size_t i = 0; i < kept.size(); ++i)
            if (kept[i] != 0) column[count++] = column[i];
        column.resize(count);
    };
    keep(out.times_ns);
    keep(out.text_bytes);
    keep(out.levels);
    keep(out.groups);
    keep(out.samples);
}

bool contains_all(std::string_view text, std::span<const std::string> wanted) {
    return std::all_of(wanted.begin(), wanted.end(), [&](const std::string& one) {
        return text.size() >= one.size() && ::memmem(text.data(), text.size(), one.data(), one.size()) != nullptr;
    });
}

Result<bool> may_have_letters(std::string_view bytes, std::span<const WantedWords::Letters> wanted) {
    ByteReader reader(bytes);
    const Head head = TRY(read_head(reader));
    if (!head.in_columns) return true;
    std::string_view part;
    std::string all;
    if (!reader.sized(&part) || !reader.sized(&part) || !reader.sized(&part)) return damaged("truncated");
    TRY(read_dictionary(ByteReader(part), head.text_bytes, all));
    if (!reader.sized(&part)) return damaged("truncated");
    if (!part.empty()) {
        ByteReader metadata(part);
        if (!metadata.sized(&part)) return damaged("invalid metadata");
        TRY(read_dictionary(metadata, head.metadata_bytes, all));
    }
    return std::all_of(wanted.begin(), wanted.end(),
                       [&](const WantedWords::Letters& letters) { return letters.may_be_in_text(all); });
}

std::vector<std::span<const LineBlockWriter::Line>> LineBlockWriter::split(std::span<const Line> lines,
                                                                           size_t text_bytes) {
    std::vector<std::span<const Line>> out;
    for (size_t begin = 0, end = 0; begin < lines.size(); begin = end) {
        for (size_t bytes = 0; end < lines.size() && end - begin < BLOCK_LINES && bytes < text_bytes; ++end)
            bytes += lines[end].line->text.size();
        out.push_back(lines.subspan(begin, end - begin));
    }
    return out;
}

void LineBlockWriter::put_frame(std::string_view bytes, std::string& out) {
    frame_.clear();
    if (!bytes.empty()) zstd_.append(bytes, frame_);
    put_sized(out, frame_);
}

void LineBlockWriter::collect_metadata(std::span<const Line> lines) {
    metadata_.clear();
    metadata_ends_.clear();
    std::unordered_map<std::string_view, uint64_t> numbers;
    std::string names;
    for (const Line& line : lines)
        for (const model::Label& label : line.of->metadata_of(*line.line))
            if (!is_level(label) && numbers.emplace(label.name, numbers.size()).second) put_sized(names, label.name);
    if (numbers.empty()) return;
    put_varint(metadata_, numbers.size());
    metadata_ += names;
    metadata_ends_.push_back(metadata_.size());
    for (const Line& line : lines) {
        const auto labels = line.of->metadata_of(*line.line);
        put_varint(metadata_,
                   labels.size() - static_cast<size_t>(std::count_if(labels.begin(), labels.end(), is_level)));
        for (const model::Label& label : labels) {
            if (is_level(label)) continue;
            put_varint(metadata_, numbers.at(label.name));
            put_sized(metadata_, label.value);
            words_.add(label.value);
        }
        metadata_ends_.push_back(metadata_.size());
    }
}

bool LineBlockWriter::try_columns(std::span<const Line> lines) {
    if (!in_columns_) {
        // line by line, so that the end of one and the beginning of the next are no word
        for (const Line& line : lines)
            words_.add(line.line->text);
        return false;
    }
    text_columns_.clear();
    for (const Line& line : lines)
        columns_.add(line.line->text, line.line->time_ns);
    columns_.finish(text_columns_, &words_);
    const bool may_be_worse =
        columns_.fixed_bytes() > texts_.size() / FIXED_PART || text_columns_.size() < texts_.size() / VERY_ALIKE;
    if (!may_be_worse) return true;
    frame_.clear();
    zstd_.append(texts_, frame_);
    return text_columns_.size() < frame_.size() + lines.size();  // a size takes about a byte
}

void LineBlockWriter::put_metadata_columns(std::string& out) {
    metadata_columns_.clear();
    if (!metadata_.empty()) {
        const std::string_view all = metadata_;
        put_sized(metadata_columns_, all.substr(0, metadata_ends_[0]));
        for (size_t i = 1; i < metadata_ends_.size(); ++i)
            columns_.add(all.substr(metadata_ends_[i - 1], metadata_ends_[i] - metadata_ends_[i - 1]), 0);
        columns_.finish(metadata_columns_, nullptr);
    }
    put_sized(out, metadata_columns_);
}

void LineBlockWriter::write(std::span<const Line> lines, Output& out) {
    out.summary = {
        .begin_ns = lines.front().line->time_ns, .end_ns = lines.back().line->time_ns, .lines = lines.size()};
    texts_.clear();
    levels_.clear();
    size_t unit = 0;  // the largest that leaves whole numbers
    for (const Line& line : lines) {
        texts_ += line.line->text;
        uint8_t level = 0;
        for (const model::Label& label : line.of->metadata_of(*line.line))
            if (is_level(label)) level = level_of(label.value);
        levels_ += static_cast<char>(level);
        ++out.summary.levels[level];
        while (UNITS_NS[unit] > 1 && line.line->time_ns % UNITS_NS[unit] != 0)
            ++unit;
    }
    out.summary.text_bytes = texts_.size();
    integers_.clear();
    for (const Line& line : lines)
        integers_.push_back(line.line->time_ns);
    out.counts = count_by_period(integers_);
    out.summary.counts = out.counts;
    collect_metadata(lines);
    const bool in_columns = try_columns(lines);

    out.bytes.assign(sizeof(uint32_t), '\0');
    put_varint(out.bytes, lines.size());
    put_varint(out.bytes, texts_.size());
    put_varint(out.bytes, metadata_.size());
    put_le<uint8_t>(out.bytes, POWERS[unit] | (in_columns ? IN_COLUMNS : 0));
    const auto put_integers = [&](auto&& value) {
        std::ranges::transform(lines, integers_.begin(), [&](const Line& line) { return value(*line.line); });
        frame_.clear();
        codec::encode_integers(integers_, frame_);
        put_sized(out.bytes, frame_);
    };
    put_integers([&](const model::LogLines::Line& line) { return line.time_ns / UNITS_NS[unit]; });
    if (!in_columns)
        put_integers([](const model::LogLines::Line& line) { return static_cast<int64_t>(line.text.size()); });
    if (levels_.find_first_not_of(levels_[0]) == std::string::npos)
        put_sized(out.bytes, std::string_view(levels_).substr(0, 1));
    else
        put_frame(levels_, out.bytes);
    if (in_columns) {
        put_sized(out.bytes, text_columns_);
        put_metadata_columns(out.bytes);
    } else {
        put_frame(texts_, out.bytes);
        put_frame(metadata_, out.bytes);
    }
    set_le(out.bytes.data(), crc32c(std::string_view(out.bytes).substr(sizeof(uint32_t))));
    words_.add_addresses(texts_);
    words_.add_addresses(metadata_);
    out.words = words_.take(out.bytes.size());
}

Status read_line_columns(std::string_view bytes, const model::LogScan& wanted, model::LogColumns& out) {
    ByteReader reader(bytes);
    const Head head = TRY(read_head(reader));
    out.text_bytes.clear();
    out.levels.clear();
    out.groups.clear();
    out.group_labels.clear();
    out.samples.clear();
    TRY(read_times(reader, head, out.times_ns));
    if (!wanted.with_levels && !wanted.with_text_bytes && wanted.contained.empty()) return {};
    if (!head.in_columns) {
        out.text_bytes.resize(head.lines);
        TRY(read_integers(reader, out.text_bytes));
    }
    const std::string levels = TRY(read_levels(reader, head.lines));
    out.levels.resize(head.lines);
    for (size_t i = 0; i < out.levels.size(); ++i) {
        const auto level = static_cast<uint8_t>(levels.size() == 1 ? levels[0] : levels[i]);
        if (level >= LOG_LEVELS.size()) return damaged("invalid levels");
        out.levels[i] = LOG_LEVELS[level];
    }
    if (wanted.contained.empty() && (!head.in_columns || !wanted.with_text_bytes)) return {};

    std::vector<uint8_t> found(head.lines, 1);
    if (head.in_columns && !wanted.with_text_bytes) {
        ByteReader ahead = reader;
        std::string_view columns;
        if (!ahead.sized(&columns)) return damaged("truncated");
        if (TRY(search_texts(ByteReader(columns), head.text_bytes, wanted.contained, out.times_ns, found))) {
            keep_rows(found, out);
            return {};
        }
    }
    std::string texts;
    std::vector<model::LogLines::Line> lines(head.lines);
    for (size_t i = 0; i < lines.size(); ++i)
        lines[i].time_ns = out.times_ns[i];
    TRY(read_text(reader, head, out.text_bytes, texts, lines));
    out.text_bytes.clear();
    for (size_t i = 0; i < lines.size(); ++i) {
        out.text_bytes.push_back(static_cast<int64_t>(lines[i].text.size()));
        found[i] = contains_all(lines[i].text, wanted.contained) ? 1 : 0;
    }
    keep_rows(found, out);
    return {};
}

Result<std::vector<model::LinePredicate::Verdict>> evaluate_lines(std::string_view bytes,
                                                                  model::LabelsView stream,
                                                                  model::LinePredicate::ByParts& predicate) {
    using Verdicts = std::vector<model::LinePredicate::Verdict>;
    ByteReader reader(bytes);
    const Head head = TRY(read_head(reader));
    if (!head.in_columns) return Verdicts();
    ByteReader times_reader = reader;
    const TextReader::ReadTimes times = [&](std::vector<int64_t>& out) { return read_times(times_reader, head, out); };
    std::string_view times_column;
    std::string_view levels;
    std::string_view texts;
    std::string_view metadata;
    if (!reader.sized(&times_column) || !reader.sized(&levels) || !reader.sized(&texts) || !reader.sized(&metadata))
        return damaged("truncated");
    std::vector<std::string_view> names;
    if (!metadata.empty()) {
        ByteReader parts(metadata);
        if (!parts.sized(&metadata)) return damaged("invalid metadata");
        ByteReader list(metadata);
        TRY(read_names(list, names));
    }
    Verdicts out(head.lines);
    TextReader columns(head.text_bytes);
    ByteReader columns_reader(texts);
    TRY(columns.read_lazily(columns_reader, head.lines));
    return TRY(columns.evaluate(predicate, stream, names, times, out)) ? std::move(out) : Verdicts();
}

Status read_line_block(std::string_view bytes, model::LogLines& out, TextSelection selection) {
    out.clear();
    ByteReader reader(bytes);
    const Head head = TRY(read_head(reader));
    std::vector<int64_t> times;
    TRY(read_times(reader, head, times));
    std::vector<int64_t> sizes;
    if (!head.in_columns) {
        sizes.resize(head.lines);
        TRY(read_integers(reader, sizes));
    }
    const std::string levels = TRY(read_levels(reader, head.lines));
    out.lines.resize(head.lines);
    for (size_t i = 0; i < out.lines.size(); ++i)
        out.lines[i].time_ns = times[i];
    if (!selection.lines.empty() && selection.lines.size() != head.lines) return damaged("invalid line count");
    TRY(read_text(reader, head, sizes, out.texts.emplace_back(), out.lines, std::move(selection)));
    std::string& metadata = out.texts.emplace_back();
    TRY(read_metadata_bytes(reader, head, metadata));
    out.streams.push_back({{}, 0, static_cast<uint32_t>(out.lines.size())});
    return read_metadata(metadata, levels, out);
}

}  // namespace belfry::store
