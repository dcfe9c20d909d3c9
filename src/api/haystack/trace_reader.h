#pragma once

#include "api/haystack/search_filter.h"
#include "api/haystack/wire_trace.h"
#include "api/trace_api.h"

#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace belfry::haystack {

/// Haystack's gRPC service TraceReader, and below /haystack the JSON that its pages ask their server for (pages.cpp).
void add_trace_reader(http::Router& router, const api::TraceApiParts& parts);
void add_pages_api(http::Router& router, const api::TraceApiParts& parts);

// What both do.

enum class Form : uint8_t {
    raw,     // spans as they came
    merged,  // merge_calls
};
/// `not_found` when there is no such trace. `use` gives the bytes that its answer has grown by.
using UseWireTrace = std::function<size_t(const WireTrace& trace)>;
[[nodiscard]] Status read_trace(const api::TraceApiParts& parts,
                                const http::Request& request,
                                std::string_view id,
                                Form form,
                                const UseWireTrace& use);
/// The newest that match, merged; `number` of the search is how many at most.
[[nodiscard]] Status search_traces(const api::TraceApiParts& parts,
                                   const http::Request& request,
                                   const Search& search,
                                   const UseWireTrace& use);

struct TraceCount {
    int64_t begin_us = 0;
    uint64_t traces = 0;
};
/// Traces by their begin in steps of `number` us, also where there are none.
[[nodiscard]] Result<std::vector<TraceCount>> count_traces(const api::TraceApiParts& parts,
                                                           const http::Request& request,
                                                           const Search& search);
/// All that can be searched for, beside serviceName, operationName and duration.
[[nodiscard]] Result<std::vector<std::string>> field_names(const api::TraceApiParts& parts,
                                                           const http::Request& request);
/// The arguments must outlive the result.
[[nodiscard]] KnownNames known_names(const api::TraceApiParts& parts, const http::Request& request);
/// `service`: "" for those of all.
[[nodiscard]] Result<std::vector<std::string>> field_values(const api::TraceApiParts& parts,
                                                            const http::Request& request,
                                                            std::string_view field,
                                                            std::string_view service);

}  // namespace belfry::haystack
