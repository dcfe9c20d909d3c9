// Stack traces in an error log, and the observations that a shard's owner sends to the leader.
#include "base/utf8.h"
#include "events/extractor.h"
#include "events/stack_trace.h"

using namespace belfry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* bytes, size_t count) {
    const std::string_view text(reinterpret_cast<const char*>(bytes), count);
    INVARIANT(events::normalize_message(text).size() <= text.size(), "normalizing only removes");
    static_cast<void>(events::decode_observations(text));

    model::LogLines lines;
    lines.streams.push_back({"", 0, 1});
    lines.lines.push_back({1, text, 0, 1});
    lines.metadata.push_back({model::LEVEL_LABEL, "error"});
    const auto found = std::make_shared<events::Observations>();
    found->reports = events::Extractor().add(lines, 1);
    for (const events::Report& report : found->reports)
        INVARIANT(report.exception->frames > 0 && !report.exception->type.empty() && is_utf8(report.exception->type),
                  "an exception in a line's text has frames, and a type that can be a label");
    const auto decoded = events::decode_observations(events::encode_observations({found}));
    INVARIANT(decoded.ok() && decoded->front().reports.size() == found->reports.size(),
              "the leader reads what was sent");
    return 0;
}
