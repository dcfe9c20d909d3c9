#include "api/loki/deletions.h"

#include "api/deletion_selector.h"
#include "api/loki/log_params.h"
#include "api/trace_api.h"
#include "base/json.h"
#include "catalog/alarm_log.h"
#include "catalog/log_deletion.h"
#include "http/route_table.h"
#include "http/strict_parameters.h"
#include "model/entity.h"
#include "model/span_parts.h"
#include "query/logql/parser.h"
#include "query/logql/print.h"

namespace belfry::api {
namespace {

constexpr std::string_view KIND = catalog::LogDeletionRecord::KIND;
constexpr size_t KEPT_MAX = 1'000;  // of all tenants
constexpr int64_t SECOND_NS = 1'000'000'000;

Error unsupported_query() {
    return make_error(Code::invalid,
                      "deletion supports a stream selector with the line filters |=, !=, |~ and !~, and with filters "
                      "on structured metadata, such as "
                      "{{app=\"shop\"}} |= \"password\" | user=\"ann\"");
}

std::string regex_of(std::string_view text, bool is_regex) {
    std::string out;
    for (const char c : text) {
        if (!is_regex && std::string_view(R"(\.+*?()|[]{}^$)").find(c) != std::string_view::npos) out += '\\';
        out += c;
    }
    return out;
}

Result<codec::LogTextFilter> field_filter_of(const logql::LabelFilter& filter) {
    using Op = model::Matcher::Op;
    if (!filter.matcher) return unsupported_query();
    const model::Matcher& matcher = *filter.matcher;
    if (matcher.matches_empty())
        return make_error(Code::invalid, "{} also selects lines without that field; name the values to delete",
                          matcher.to_string());
    const bool is_regex = matcher.op() == Op::regex || matcher.op() == Op::not_regex;
    const bool is_negated = matcher.op() == Op::not_equal || matcher.op() == Op::not_regex;
    std::string regex = "^(?s:" + regex_of(matcher.value(), is_regex) + ")$";
    model::Pattern pattern = TRY(model::Pattern::make(regex));
    return codec::LogTextFilter{is_negated, std::move(regex), std::move(pattern), matcher.name()};
}

Result<codec::LogTextFilter> filter_of(const logql::Stage& stage) {
    using logql::LineMatch;
    if (const auto* const field = std::get_if<logql::LabelFilterPtr>(&stage)) return field_filter_of(**field);
    const auto* const filter = std::get_if<logql::LineFilter>(&stage);
    if (filter == nullptr || filter->match == LineMatch::pattern || filter->match == LineMatch::not_pattern)
        return unsupported_query();
    const bool is_regex = filter->match == LineMatch::regex || filter->match == LineMatch::not_regex;
    std::string regex;
    for (const logql::LineFilter::Wanted& wanted : filter->any_of) {
        if (wanted.is_address) return unsupported_query();
        regex += (regex.empty() ? "(?:" : "|(?:") + regex_of(wanted.text, is_regex) + ')';
    }
    model::Pattern pattern = TRY(model::Pattern::make(regex));
    if (pattern.found_in("") && pattern.found_in("\x01"))  // as after a shell variable that is not set
        return make_error(Code::invalid, "a line filter is empty or matches every line; correct or remove it");
    return codec::LogTextFilter{logql::is_negative(filter->match), std::move(regex), std::move(pattern)};
}

Result<codec::LogDeletion> read_deletion(const LogDeletionParts& parts,
                                         const logql::Query& query,
                                         const http::Request& request) {
    const logql::LineQuery* lines = query.lines();
    if (lines == nullptr) return unsupported_query();
    const std::string start = request.param("start").value_or("");
    if (start.empty()) return make_error(Code::invalid, "start time not set");
    const std::string end = request.param("end").value_or("");
    codec::LogDeletion out;
    out.streams = lines->streams;
    for (const logql::Stage& stage : lines->stages)
        out.filters.push_back(TRY(filter_of(stage)));
    out.from_ns = TRY(loki::parse_time_ns(start).context("start"));
    out.to_ns = end.empty() ? parts.clock.now_ns() : TRY(loki::parse_time_ns(end).context("end"));
    if (out.to_ns <= out.from_ns) return make_error(Code::invalid, "start time can't be greater than end time");
    out.to_ns = std::min(out.to_ns, INT64_MAX - 1) + 1;  // Loki's `end` is inclusive
    return out;
}

/// Of those that are remembered the oldest go.
void forget_oldest(const LogDeletionParts& parts, std::string_view by) {
    const auto all = parts.catalog.snapshot()->documents(KIND);
    if (all->size() <= KEPT_MAX) return;
    const catalog::Document* oldest = nullptr;
    for (const auto& [id, document] : *all)
        if (oldest == nullptr || document->created_ms < oldest->created_ms) oldest = document.get();
    (void)parts.changes.remove_document(KIND, oldest->id, oldest->tenant, by);  // the next one tries again
}

/// None if there are too many for a document.
std::optional<std::set<std::string>> services_of(const std::vector<model::Labels>& streams) {
    constexpr size_t SERVICES_MAX = 100;
    std::set<std::string> out;
    for (const model::Labels& labels : streams) {
        const std::string_view name = model::identify(model::LabelsView(labels.bytes())).service();
        out.emplace(name.empty() ? model::UNKNOWN_SERVICE : name);
        if (out.size() > SERVICES_MAX) return std::nullopt;
    }
    return out;
}

/// A query's label filter also reads the stream's labels, and a deletion's does not.
Status check_fields(const codec::LogTextFilters& filters, const std::vector<model::Labels>& streams) {
    for (const codec::LogTextFilter& filter : filters)
        for (const model::Labels& labels : streams)
            if (!filter.field.empty() && !labels.get(filter.field).empty())
                return make_error(Code::invalid, "{} is a stream label; move its filter into the selector",
                                  filter.field);
    return {};
}

/// Listed instead of the filters, which often quote the secret that was deleted.
std::string hidden_filters(const codec::LogTextFilters& filters) {
    std::string line, fields;
    for (const codec::LogTextFilter& filter : filters) {
        if (filter.field.empty())
            line = R"( |= "[redacted]")";
        else
            fields += fmt::format(R"( | {}="[redacted]")", filter.field);
    }
    return line + fields;
}

Result<http::Response> erase(const LogDeletionParts& parts, const http::Request& request) {
    TRY(http::check_parameters(request,
                               {"query", "start", "end", "max_interval"}));  // Loki splits its work by the last
    const logql::Query query = TRY(logql::parse(request.param("query").value_or("")));
    const codec::LogDeletion deletion = TRY(read_deletion(parts, query, request));
    const std::string& tenant = request.identity.tenant;
    const auto streams = [&](const model::Matchers& matchers) {
        return parts.streams(tenant, {deletion.from_ns, deletion.to_ns, matchers, {}});
    };
    TRY(check_deletion_selector(deletion.streams, [&](const model::Matchers& matchers) -> Result<bool> {
        return !TRY(streams(matchers)).empty();
    }));
    // A corrupt file or a query limit must not prevent the deletion.
    const Result<std::vector<model::Labels>> selected = streams(deletion.streams);
    if (selected.ok()) TRY(check_fields(deletion.filters, *selected));
    TRY(parts.erase(tenant, deletion));
    const catalog::LogDeletionRecord record{logql::print(deletion.streams) + hidden_filters(deletion.filters),
                                            deletion.from_ns, deletion.to_ns - 1,
                                            selected.ok() ? services_of(*selected) : std::nullopt};
    catalog::Document document;
    document.kind = KIND;
    document.id = catalog::random_uuid();
    document.tenant = tenant;
    document.json = record.to_json();
    TRY(parts.changes.save_document(std::move(document), request.identity.user));
    forget_oldest(parts, request.identity.user);
    return http::empty_response();
}

Result<http::Response> list(const LogDeletionParts& parts, const http::Request& request) {
    std::vector<const catalog::Document*> all;
    const auto documents = parts.catalog.snapshot()->documents(KIND);
    for (const auto& [id, document] : *documents)
        if (document->tenant == request.identity.tenant) all.push_back(document.get());
    std::sort(all.begin(), all.end(), [](const auto* a, const auto* b) { return a->created_ms > b->created_ms; });
    const auto seconds = [](int64_t ns) { return static_cast<double>(ns) / static_cast<double>(SECOND_NS); };
    JsonWriter json;
    json.begin_array();
    for (const catalog::Document* document : all) {
        const catalog::LogDeletionRecord record = TRY(catalog::LogDeletionRecord::from_document(*document));
        json.begin_object()
            .field("request_id", document->id)
            .field("start_time", seconds(record.from_ns))
            .field("end_time", seconds(record.to_ns))
            .field("query", record.query)
            .field("status", "processed")
            .field("created_at", static_cast<double>(document->created_ms) / 1e3)
            .end_object();
    }
    json.end_array();
    return http::json_response(json.take());
}

Result<http::Response> withdraw(const LogDeletionParts& parts, const http::Request& request) {
    const std::string id = request.param("request_id").value_or("");
    if (parts.catalog.snapshot()->document(KIND, id, request.identity.tenant) == nullptr)
        return make_error(Code::not_found, "could not find delete request with given id");
    return make_error(Code::invalid, "deletion of request which is in process or already processed is not allowed");
}

}  // namespace

void add_log_deletion_routes(http::Router& router, const LogDeletionParts& parts) {
    using http::Access;
    const http::RouteTable<LogDeletionParts> rows = {
        {"POST PUT", "/loki/api/v1/delete", "telemetry.delete", erase, {.deletes = "logs"}},
        {"GET", "/loki/api/v1/delete", Access::read, list},
        {"DELETE", "/loki/api/v1/delete", "telemetry.delete", withdraw},
    };
    http::add_routes(router, parts, rows, {.refuse = [](const Error& error) { return or_sentence(error); }});
}

}  // namespace belfry::api
