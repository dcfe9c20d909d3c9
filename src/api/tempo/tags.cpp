#include "api/tempo/tags.h"

#include "api/query_context.h"
#include "api/tempo/search.h"
#include "api/tempo/tag_values.h"
#include "base/json.h"
#include "query/traceql/names.h"

namespace belfry::tempo {
namespace {

using api::RangeNs;
using api::TraceApiParts;

using query::AttributeScope;
using traceql::Intrinsic;

struct Scope {
    std::string_view name;
    AttributeScope scope;
};
constexpr Scope SCOPES[] = {{"resource", AttributeScope::resource},
                            {"span", AttributeScope::span},
                            {"event", AttributeScope::event},
                            {"link", AttributeScope::link},
                            {"instrumentation", AttributeScope::scope}};
constexpr std::string_view INTRINSIC = "intrinsic";

struct Tags {
    std::string_view scope;
    std::vector<std::string> names;
};

using Keys = std::map<AttributeScope, std::set<std::string, std::less<>>>;

void add_keys(const model::SpanBatch& trace, const model::Span& span, Keys& keys) {
    const auto add = [&](AttributeScope scope, model::Rows rows) {
        for (const model::Attribute& attribute : trace.attributes_of(rows))
            keys[scope].emplace(attribute.key);
    };
    add(AttributeScope::span, span.attributes);
    add(AttributeScope::resource, trace.resource_of(span).attributes);
    add(AttributeScope::scope, trace.scopes[span.scope].attributes);
    for (const model::SpanEvent& event : trace.events_of(span))
        add(AttributeScope::event, event.attributes);
    for (const model::SpanLink& link : trace.links_of(span))
        add(AttributeScope::link, link.attributes);
}

/// Of the spans that meet the conditions.
Result<Keys> found_keys(const TraceApiParts& parts,
                        const http::Request& request,
                        RangeNs range,
                        const std::string& conditions) {
    Keys out;
    const std::string query = "{ " + conditions + " }";
    const std::string nothing;  // the answer is small
    TRY(newest_traces(parts, request, {query, range, LOOKED_AT_MAX}, nothing,
                      [&](const traceql::Match& match, const traceql::Query&) {
                          const model::SpanBatch& trace = match.trace.batch();
                          for (const traceql::SetOfSpans& set : match.sets)
                              for (const uint32_t span : set.spans)
                                  add_keys(trace, trace.spans[span], out);
                      }));
    return out;
}

Result<std::vector<Tags>> tags_of(const TraceApiParts& parts, const http::Request& request) {
    const RangeNs range = TRY(range_of(request));
    const std::string wanted = request.param("scope").value_or("");
    const bool all = wanted.empty() || wanted == "none";
    const std::string conditions = usable_conditions(request.param("q").value_or(""));
    Keys found;
    if (!conditions.empty()) found = TRY(found_keys(parts, request, range, conditions));
    std::vector<Tags> out;
    query::Context context = api::query_context(request, parts.limits, parts.clock);
    for (const Scope& scope : SCOPES) {
        if (!all && wanted != scope.name) continue;
        Tags& tags = out.emplace_back(Tags{scope.name, {}});
        if (!conditions.empty()) {
            tags.names.assign(found[scope.scope].begin(), found[scope.scope].end());
            continue;
        }
        for (auto& seen : TRY(parts.source.keys(context, scope.scope, range.from_ns, range.to_ns)))
            tags.names.push_back(std::move(seen.name));
    }
    if (request.param("limit") != "0") {  // for each scope; 0 is no limit
        const size_t limit = TRY(api::limit_up_to(request, SIZE_MAX, SIZE_MAX));
        for (Tags& tags : out)
            tags.names.resize(std::min(tags.names.size(), limit));
    }
    if (all || wanted == INTRINSIC) {
        Tags& tags = out.emplace_back(Tags{INTRINSIC, {}});
        for (const traceql::IntrinsicName& row : traceql::intrinsics())
            if (row.intrinsic != Intrinsic::parent) tags.names.emplace_back(row.name);
    }
    if (out.empty()) return make_error(Code::invalid, "invalid scope: {}", wanted);
    return out;
}

}  // namespace

Result<http::Response> tags(const TraceApiParts& parts, const http::Request& request) {
    std::set<std::string> names;
    for (Tags& scope : TRY(tags_of(parts, request)))
        names.insert(scope.names.begin(), scope.names.end());
    JsonWriter json;
    json.begin_object().key("tagNames").begin_array();
    for (const std::string& name : names)
        json.string(name);
    json.end_array().end_object();
    return http::json_response(json.take());
}

Result<http::Response> scoped_tags(const TraceApiParts& parts, const http::Request& request) {
    JsonWriter json;
    json.begin_object().key("scopes").begin_array();
    for (const Tags& scope : TRY(tags_of(parts, request))) {
        json.begin_object().field("name", scope.scope).key("tags").begin_array();
        for (const std::string& name : scope.names)
            json.string(name);
        json.end_array().end_object();
    }
    json.end_array().end_object();
    return http::json_response(json.take());
}

}  // namespace belfry::tempo
