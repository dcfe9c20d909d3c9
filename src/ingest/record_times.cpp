#include "ingest/record_times.h"

#include "base/bytes.h"

namespace belfry::ingest {
namespace {

constexpr const char* PARAMETER = "record times";

}  // namespace

void set_record_times(http::Request& request, std::span<const RecordTime> records) {
    std::string& out = request.path_params[PARAMETER];
    for (const RecordTime& record : records) {
        put_le(out, uint64_t{record.end});
        put_le(out, static_cast<uint64_t>(record.time_ms));
    }
}

std::vector<RecordTime> record_times(const http::Request& request) {
    std::vector<RecordTime> out;
    const auto at = request.path_params.find(PARAMETER);
    if (at == request.path_params.end()) return out;
    ByteReader in(at->second);
    for (uint64_t end = 0, time_ms = 0; in.le(&end) && in.le(&time_ms);)
        out.push_back({.end = end, .time_ms = static_cast<int64_t>(time_ms)});
    return out;
}

}  // namespace belfry::ingest
