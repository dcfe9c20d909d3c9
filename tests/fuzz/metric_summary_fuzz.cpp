// Input: u8 kind, u8 windows, bytes. The bytes are decoded as a summary, and summarized as the values of a series.
#include "store/metric/summary.h"

using namespace belfry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* input, size_t size) {
    if (size < 2) return 0;
    const std::string_view bytes(reinterpret_cast<const char*>(input) + 2, size - 2);
    model::SampleRecords windows(input[1] + size_t{1});
    (void)store::decode_float_summary(bytes, static_cast<store::SummaryKind>(input[0] % 7), windows);
    model::SampleColumns totals{.times_ms = std::vector<int64_t>(windows.size())};
    (void)store::decode_histogram_summary(bytes, totals);

    model::SampleColumns samples;
    for (size_t at = 0; at + sizeof(double) <= bytes.size(); ++at) {
        samples.times_ms.push_back(static_cast<int64_t>(at) * 100'000);
        double& value = samples.values.emplace_back(input[at] / 10.0);
        if (input[0] > 127) std::memcpy(&value, bytes.data() + at, sizeof value);
    }
    const auto summary = store::encode_series_summary(samples, 1 << 20);
    if (!summary) return 0;
    windows.resize(summary->lasts_ms.size());
    if (!store::decode_float_summary(summary->bytes, store::SummaryKind::sum, windows).value()) __builtin_trap();
    if (std::ranges::max(windows, {}, &model::SampleRecord::max).max != std::ranges::max(samples.values) ||
        windows.front().first != samples.values.front() || windows.back().last != samples.values.back())
        __builtin_trap();
    return 0;
}
