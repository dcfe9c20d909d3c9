#include "api/loki/handlers.h"
#include "api/loki/log_params.h"
#include "api/prometheus/render.h"
#include "api/query_context.h"
#include "base/json.h"
#include "query/logql/parser.h"

#include <map>
#include <set>

namespace belfry::loki {
namespace {

/// Streams of the range that match any of the selectors.
Result<std::vector<model::Labels>> streams_of(const LokiParts& parts,
                                              const http::Request& request,
                                              std::vector<model::Matchers> selectors) {
    const RangeNs range = TRY(range_of(request, parts.clock, 6 * HOUR_NS));
    query::Context context = api::query_context(request, parts.limits, parts.clock);
    if (selectors.empty()) selectors.emplace_back();
    std::set<std::string> seen;
    std::vector<model::Labels> out;
    for (model::Matchers& selector : selectors) {
        const query::LogScan scan{range.from_ns, range.to_ns, std::move(selector), {}};
        for (model::Labels& stream : TRY(parts.source.streams(context, scan)))
            if (seen.insert(stream.bytes()).second) out.push_back(std::move(stream));
    }
    return out;
}

Result<std::vector<model::Labels>> streams_of_query(const LokiParts& parts, const http::Request& request) {
    std::vector<model::Matchers> selectors;
    selectors.push_back(TRY(selector_of(request)));
    return streams_of(parts, request, std::move(selectors));
}

http::Response texts(const std::set<std::string, std::less<>>& all) {
    JsonWriter json;
    json.begin_array();
    for (const std::string& text : all)
        json.string(text);
    json.end_array();
    return success(json.text());
}

/// Ids are many and say nothing: they are no labels to choose by.
bool is_id(std::string_view value) {
    constexpr size_t LEAST = 16;
    return value.size() >= LEAST && value.find_first_not_of("0123456789abcdefABCDEF-") == std::string_view::npos;
}

}  // namespace

Answer labels(const LokiParts& parts, const http::Request& request) {
    std::set<std::string, std::less<>> names;
    for (const model::Labels& stream : TRY(streams_of_query(parts, request)))
        for (const model::Label& label : stream.view())
            names.emplace(label.name);
    return texts(names);
}

Answer label_values(const LokiParts& parts, const http::Request& request) {
    const std::string& name = request.path_params.at("name");
    std::set<std::string, std::less<>> values;
    for (const model::Labels& stream : TRY(streams_of_query(parts, request)))
        if (const std::string_view value = stream.get(name); !value.empty()) values.emplace(value);
    return texts(values);
}

Answer series(const LokiParts& parts, const http::Request& request) {
    constexpr size_t SELECTORS_MAX = 1'000;  // each is a query of its own
    std::vector<model::Matchers> selectors;
    for (const std::string_view name : {"match[]", "match"})  // logcli sends the second
        for (const std::string& text : request.params(name))
            selectors.push_back(TRY(logql::parse_selector(text).context("invalid {}", name)));
    if (selectors.size() > SELECTORS_MAX) return make_error(Code::invalid, "more than {} selectors", SELECTORS_MAX);
    std::string out = "[";
    for (const model::Labels& stream : TRY(streams_of(parts, request, std::move(selectors)))) {
        if (out.size() > 1) out += ',';
        api::append_labels(out, stream);
    }
    return success(out += ']');
}

Answer detected_labels(const LokiParts& parts, const http::Request& request) {
    std::map<std::string, std::set<std::string>, std::less<>> values;
    for (const model::Labels& stream : TRY(streams_of_query(parts, request)))
        for (const model::Label& label : stream.view())
            if (!is_id(label.value)) values[std::string(label.name)].emplace(label.value);
    JsonWriter json;
    json.begin_object().key("detectedLabels").begin_array();
    for (const auto& [name, all] : values)
        json.begin_object().field("label", name).field("cardinality", all.size()).end_object();
    json.end_array().end_object();
    return http::json_response(json.take());
}

}  // namespace belfry::loki
