#include "forward/kafka/sent_offsets.h"

#include "base/number.h"

#include <algorithm>

namespace belfry::forward {

std::vector<std::string> encode_sent_offsets(const SentOffsets& offsets) {
    std::vector<std::string> out(1);
    for (const uint64_t position : offsets.positions) {
        const std::string text = std::to_string(position) + ",";
        if (out.back().size() + text.size() >= OFFSET_METADATA_BYTES_MAX) {
            out.back() += '+';
            out.emplace_back();
        }
        out.back() += text;
    }
    if (!offsets.is_checkpointed && !out.back().empty()) out.back().pop_back();
    return out;
}

std::optional<bool> decode_sent_offsets(std::string_view text, SentOffsets& to) {
    to.is_checkpointed = text.ends_with(',');
    while (!text.empty() && text != "+") {
        const size_t comma = std::min(text.find(','), text.size());
        const auto position = parse_uint(text.substr(0, comma));
        if (!position) return std::nullopt;
        to.positions.push_back(*position);
        text.remove_prefix(std::min(comma + 1, text.size()));
    }
    return !text.empty();
}

}  // namespace belfry::forward
