#include "api/pixie/pprof.h"

#include "base/bytes.h"
#include "codec/protobuf.h"

#include <array>

namespace belfry::pixie {
namespace {

enum PprofField : uint8_t {
    pprof_sample_type = 1,
    pprof_sample = 2,
    pprof_mapping = 3,
    pprof_location = 4,
    pprof_function = 5,
    pprof_string_table = 6,
    pprof_time_nanos = 9,
    pprof_duration_nanos = 10,
    pprof_period_type = 11,
    pprof_period = 12,
    pprof_comment = 13,
};

// The string table starts with these.
enum PprofString : uint8_t { text_samples = 1, text_count, text_cpu, text_nanoseconds, text_service, text_pid };
constexpr std::array PPROF_STRINGS = {"", "samples", "count", "cpu", "nanoseconds", "service", "pid"};

constexpr uint64_t PPROF_MAPPING_ID = 1;
constexpr uint64_t PPROF_ENTRY_BYTES = 160;  // a map node and its share of the encoded profile

/// A message of varint fields, as pairs of number and value.
std::string varint_message(std::initializer_list<std::pair<uint32_t, uint64_t>> fields) {
    std::string message;
    codec::ProtoWriter writer(message);
    for (const auto& [number, value] : fields)
        writer.varint(number, value);
    return message;
}

}  // namespace

PprofBuilder::PprofBuilder(query::Budget& budget) : budget_(budget) {
    for (const char* text : PPROF_STRINGS)
        static_cast<void>(intern(text));
}

uint64_t PprofBuilder::intern(std::string_view text) {
    if (const auto found = string_indexes_.find(text); found != string_indexes_.end()) return found->second;
    strings_.emplace_back(string_indexes_.emplace(text, strings_.size()).first->first);
    is_frame_.push_back(false);
    uncharged_bytes_ += PPROF_ENTRY_BYTES + 2 * text.size();
    return strings_.size() - 1;
}

Status PprofBuilder::add(const Sample& sample) {
    std::string locations;  // leaf first
    for (std::string_view rest = sample.stack; !rest.empty();) {
        const size_t separator = rest.rfind(';');
        const bool is_root = separator == std::string_view::npos;
        const uint64_t id = intern(is_root ? rest : rest.substr(separator + 1));
        rest = rest.substr(0, is_root ? 0 : separator);
        if (id == 0) continue;
        is_frame_[id] = true;
        put_varint(locations, id);
    }
    const auto [entry, added] = totals_.try_emplace({locations, intern(sample.service), sample.pid});
    entry->second.count += sample.count;
    entry->second.cpu_ns += sample.count * sample.period_ns;
    period_ns_ = std::max(period_ns_, sample.period_ns);
    if (added) uncharged_bytes_ += PPROF_ENTRY_BYTES + 2 * locations.size();
    return uncharged_bytes_ == 0 ? Status() : budget_.charge_memory(std::exchange(uncharged_bytes_, 0));
}

std::string PprofBuilder::encode(const Timing& timing) const {
    std::string out;
    codec::ProtoWriter profile(out);
    const std::string cpu_time = varint_message({{1, text_cpu}, {2, text_nanoseconds}});  // type, unit
    profile.bytes(pprof_sample_type, varint_message({{1, text_samples}, {2, text_count}}));
    profile.bytes(pprof_sample_type, cpu_time);
    for (const auto& [key, totals] : totals_) {
        const auto& [locations, service, pid] = key;
        std::string message;
        codec::ProtoWriter sample(message);
        sample.bytes(1, locations);
        sample.int64(2, totals.count);  // one value per sample type
        sample.int64(2, totals.cpu_ns);
        if (service != 0) sample.bytes(3, varint_message({{1, text_service}, {2, service}}));  // label: key, text
        sample.bytes(3, varint_message({{1, text_pid}, {3, pid}}));                            // label: key, number
        profile.bytes(pprof_sample, message);
    }
    // With has_functions (7), pprof does not search for the binary.
    profile.bytes(pprof_mapping, varint_message({{1, PPROF_MAPPING_ID}, {7, 1}}));
    for (uint64_t id = 0; id < strings_.size(); ++id) {
        profile.bytes(pprof_string_table, strings_[id]);
        if (!is_frame_[id]) continue;
        std::string location = varint_message({{1, id}, {2, PPROF_MAPPING_ID}});
        codec::ProtoWriter(location).bytes(4, varint_message({{1, id}}));  // line: function ID
        profile.bytes(pprof_location, location);
        profile.bytes(pprof_function, varint_message({{1, id}, {2, id}}));  // ID, name
    }
    profile.int64(pprof_time_nanos, timing.from_ns);
    profile.int64(pprof_duration_nanos, timing.to_ns - timing.from_ns);
    profile.bytes(pprof_period_type, cpu_time);
    profile.int64(pprof_period, period_ns_);
    for (const uint64_t comment : comments_)
        profile.varint(pprof_comment, comment);
    return out;
}

}  // namespace belfry::pixie
