#include "forward/write_request_v2.h"

#include "base/bytes.h"
#include "codec/protobuf.h"

#include <array>
#include <unordered_map>
#include <vector>

namespace belfry::forward {
namespace {

// Samples and histograms have the same encoding in both versions.
enum V1Field : uint8_t { V1_SERIES = 1, V1_LABEL = 1, V1_SAMPLE = 2, V1_HISTOGRAM = 4 };
enum V2Field : uint8_t { V2_SYMBOL = 4, V2_SERIES = 5, V2_LABELS = 1, V2_SAMPLE = 2, V2_HISTOGRAM = 3 };

class V2Request {
  public:
    V2Request() { symbol(""); }

    /// `series` outlives this.
    void add(std::string_view series) {
        std::string samples;
        for (codec::ProtoReader in(series); in.next();) {
            if (in.field() == V1_SAMPLE) codec::ProtoWriter(samples).bytes(V2_SAMPLE, in.bytes());
            if (in.field() == V1_HISTOGRAM) codec::ProtoWriter(samples).bytes(V2_HISTOGRAM, in.bytes());
        }
        if (!samples.empty()) series_.push_back(labels_of(series) + samples);
    }

    std::string finish() {
        for (const std::string& series : series_)
            codec::ProtoWriter(message_).bytes(V2_SERIES, series);
        return std::move(message_);
    }

  private:
    size_t symbol(std::string_view text) {
        const auto [entry, is_new] = symbols_.try_emplace(text, symbols_.size());
        if (is_new) codec::ProtoWriter(message_).bytes(V2_SYMBOL, text);
        return entry->second;
    }

    /// The field with the label references of a series.
    std::string labels_of(std::string_view series) {
        std::string references;
        for (codec::ProtoReader in(series); in.next();) {
            if (in.field() != V1_LABEL) continue;
            std::array<std::string_view, 2> name_and_value;
            for (codec::ProtoReader label(in.bytes()); label.next();)
                name_and_value[label.field() == 1 ? 0 : 1] = label.bytes();
            for (const std::string_view text : name_and_value)
                put_varint(references, symbol(text));
        }
        std::string out;
        codec::ProtoWriter(out).bytes(V2_LABELS, references);
        return out;
    }

    std::string message_;
    std::unordered_map<std::string_view, size_t> symbols_;
    std::vector<std::string> series_;
};

}  // namespace

std::string to_remote_write_v2(std::string_view message) {
    V2Request out;
    for (codec::ProtoReader in(message); in.next();)
        if (in.field() == V1_SERIES) out.add(in.bytes());
    return out.finish();
}

}  // namespace belfry::forward
