#include "api/jaeger/operations.h"

#include "api/query_context.h"
#include "api/span_filter.h"
#include "model/span_text.h"

namespace belfry::jaeger {

Result<std::vector<Operation>> operations_of(const api::TraceApiParts& parts,
                                             const http::Request& request,
                                             std::string_view service,
                                             std::string_view kind) {
    std::map<std::string, std::set<model::SpanKind>, std::less<>> kinds;
    api::SpanFilter of_service;
    of_service.service(service);
    const std::string query = of_service.query();
    const std::string nothing;  // the answer is small
    TRY(newest_traces(parts, request, {query, {INT64_MIN, INT64_MAX}, KIND_TRACES_MAX}, nothing,
                      [&](const traceql::Match& match, const traceql::Query&) {
                          for (const uint32_t index : match.sets[0].spans) {
                              const model::Span& span = match.trace.batch().spans[index];
                              if (span.kind != model::SpanKind::unspecified)
                                  kinds[std::string(span.name)].insert(span.kind);
                          }
                      }));
    std::vector<Operation> out;
    query::Context context = api::query_context(request, parts.limits, parts.clock);
    for (const auto& seen : TRY(parts.source.operations(context, service, INT64_MIN, INT64_MAX))) {
        const auto found = kinds.find(seen.name);
        if (found == kinds.end()) {
            if (kind.empty()) out.push_back({seen.name, ""});
            continue;
        }
        for (const model::SpanKind one : found->second)
            if (kind.empty() || word_for(one) == kind) out.push_back({seen.name, word_for(one)});
    }
    return out;
}

}  // namespace belfry::jaeger
