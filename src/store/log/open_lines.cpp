#include "store/log/open_lines.h"

namespace belfry::store {
namespace {

constexpr uint64_t EMPTY_BYTES = sizeof(OpenLines) + 576;  // with the first node of the deque of texts
constexpr uint64_t LINE_BYTES = sizeof(model::LogLines::Line) + sizeof(LineBlockWriter::Line) + sizeof(uint32_t);

}  // namespace

uint64_t OpenLines::memory_bytes() const {
    uint64_t out = EMPTY_BYTES + block.lines.capacity() * sizeof(model::LogLines::Line) +
                   block.metadata.capacity() * sizeof(model::Label) + lines.capacity() * sizeof(LineBlockWriter::Line) +
                   indexes_.capacity() * sizeof(uint32_t);
    for (const std::string& text : block.texts)
        out += text.capacity();
    return out;
}

uint32_t OpenLines::index_of(size_t line) const {
    return indexes_.empty() ? static_cast<uint32_t>(lines[line].line - block.lines.data()) : indexes_[line];
}

std::unique_ptr<OpenLines> OpenLines::window(uint64_t bytes_max, std::optional<Rest>& rest) const {
    size_t end = next;
    size_t text_bytes = 0;
    size_t labels = 0;
    for (; end < lines.size(); ++end) {
        const model::LogLines::Line& line = *lines[end].line;
        size_t more_bytes = line.text.size();
        for (const model::Label& label : block.metadata_of(line))
            more_bytes += label.name.size() + label.value.size();
        const uint64_t all_bytes = EMPTY_BYTES + text_bytes + more_bytes + (end - next + 1) * LINE_BYTES +
                                   (labels + line.metadata_count) * sizeof(model::Label);
        if (end > next && all_bytes > bytes_max) break;
        text_bytes += more_bytes;
        labels += line.metadata_count;
    }
    if (end < lines.size()) rest = Rest{index_of(end), lines[end].line->time_ns};

    // Nothing outgrows what is reserved here, so views and pointers stay valid.
    auto out = std::make_unique<OpenLines>();
    std::string& texts = out->block.texts.emplace_back();
    texts.reserve(text_bytes);
    out->block.metadata.reserve(labels);
    out->block.lines.reserve(end - next);
    out->lines.reserve(end - next);
    out->indexes_.reserve(end - next);
    const auto copy = [&](std::string_view text) {
        texts += text;
        return std::string_view(texts).substr(texts.size() - text.size());
    };
    for (size_t i = next; i < end; ++i) {
        model::LogLines::Line line = *lines[i].line;
        line.text = copy(line.text);
        line.metadata_begin = static_cast<uint32_t>(out->block.metadata.size());
        for (const model::Label& label : block.metadata_of(*lines[i].line))
            out->block.metadata.push_back({copy(label.name), copy(label.value)});
        out->lines.push_back({&out->block, &out->block.lines.emplace_back(line)});
        out->indexes_.push_back(index_of(i));
    }
    return out;
}

void OpenLines::skip_to(const Rest& rest, bool newest_first) {
    while (has_next() && (newest_first ? index_of(next) > rest.index : index_of(next) < rest.index))
        ++next;
}

}  // namespace belfry::store
