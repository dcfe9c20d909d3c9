#include "base/json.h"
#include "base/number.h"
#include "model/route.h"
#include "query/address_range.h"
#include "query/pxl/row_function.h"

namespace belfry::pxl {
namespace {

using std::string_view;
using table::Type;

// No query is sent: lookups would block the script and disclose captured addresses to the resolver.
string_view nslookup(const Environment& environment, string_view address) {
    const auto found = environment.metadata->host_names.find(address);
    if (found != environment.metadata->host_names.end()) return found->second;
    return address == "127.0.0.1" || address == "::1" ? "localhost" : address;
}

std::string get_cidrs(const Environment& environment) {
    JsonWriter json;
    json.begin_array();
    for (const std::string& cidr : environment.metadata->cidrs)
        json.string(cidr);
    return json.end_array().take();
}

Result<std::vector<query::AddressRange>> parse_cidrs(string_view json) {
    const auto list = JsonView::parse(json);
    if (!list.ok() || !list->is_array())
        return make_error(Code::invalid, "px.cidrs_contain_ip needs a JSON array of CIDR blocks");
    std::vector<query::AddressRange> ranges;
    for (size_t index = 0; index < list->size(); ++index)
        ranges.push_back(TRY(query::AddressRange::make(list->at(index).as_string().value_or(""))));
    return ranges;
}

Status cidrs_contain_ip(const Call& call, table::Column& out) {
    std::vector<query::AddressRange> ranges;
    for (size_t row = 0; row < call.rows; ++row) {
        const string_view cidrs = call.arguments[0].string(row);
        if (row == 0 || cidrs != call.arguments[0].string(row - 1)) ranges = TRY(parse_cidrs(cidrs));
        const string_view address = call.arguments[1].string(row);
        ValueTraits<bool>::write(
            out, std::any_of(ranges.begin(), ranges.end(), [&](const auto& range) { return range.found_in(address); }));
        TRY(call.context.check());
    }
    return {};
}

/// Removes and returns the text after the first `separator`.
std::optional<string_view> cut_after(string_view& text, char separator) {
    const size_t at = text.find(separator);
    if (at == string_view::npos) return std::nullopt;
    const string_view rest = text.substr(at + 1);
    text = text.substr(0, at);
    return rest;
}

void write_authority(JsonWriter& json, string_view authority) {
    if (const size_t at = authority.rfind('@'); at != string_view::npos) {
        json.field("userInfo", authority.substr(0, at));
        authority.remove_prefix(at + 1);
    }
    const size_t colon = authority.rfind(':');
    const bool has_port = colon != string_view::npos && !authority.ends_with(']');
    json.field("host", has_port ? authority.substr(0, colon) : authority);
    if (has_port) json.field("port", parse_int(authority.substr(colon + 1)).value_or(0));
}

// RFC 3986, appendix B. As in Pixie, the path has no leading slash.
std::string uri_parse(string_view uri) {
    JsonWriter json;
    json.begin_object();
    const auto fragment = cut_after(uri, '#');
    const auto query = cut_after(uri, '?');
    if (const size_t colon = uri.find(':'); colon != string_view::npos && colon < uri.find('/')) {
        json.field("scheme", uri.substr(0, colon));
        uri.remove_prefix(colon + 1);
    }
    if (uri.starts_with("//")) {
        string_view authority = uri.substr(2);
        uri = cut_after(authority, '/').value_or("");
        write_authority(json, authority);
    } else if (uri.starts_with('/')) {
        uri.remove_prefix(1);
    }
    json.field("path", uri);
    if (query) json.field("query", *query);
    if (fragment) json.field("fragment", *fragment);
    return json.end_object().take();
}

std::string uri_recompose(string_view scheme,
                          string_view user,
                          string_view host,
                          int64_t port,
                          string_view path,
                          string_view query,
                          string_view fragment) {
    std::string out;
    if (!scheme.empty()) out += fmt::format("{}:", scheme);
    if (!host.empty()) out += fmt::format("//{}{}{}", user, user.empty() ? "" : "@", host);
    if (!host.empty() && port > 0) out += fmt::format(":{}", port);
    if (!host.empty() && !path.empty() && !path.starts_with('/')) out += '/';
    out += path;
    if (!query.empty()) out += fmt::format("?{}", query);
    if (!fragment.empty()) out += fmt::format("#{}", fragment);
    return out;
}

Status predict_route(const Call& call, table::Column& out) {
    model::RouteSet routes;
    for (size_t row = 0; row < call.rows; ++row) {
        const string_view known = call.arguments[1].string(row);
        if (row == 0 || known != call.arguments[1].string(row - 1)) {
            routes = {};
            routes.add_lines(known);
            TRY(call.context.check());
        }
        out.strings.push_back(routes.route_of(call.arguments[0].string(row)));
        TRY(check_result_size(out));
    }
    return {};
}

}  // namespace

std::vector<Function> network_functions() {
    return {
        with_lookup(Lookup::host_name,
                    row_function<nslookup>(
                        "nslookup", "Host name of an address according to captured DNS answers, or the address.")),
        with_lookup(Lookup::node,
                    row_function<get_cidrs>("get_cidrs", "The networks of the host's interfaces as a JSON array.")),
        {"cidrs_contain_ip",
         {Type::string, Type::string},
         Type::boolean,
         cidrs_contain_ip,
         "Whether an address is in a JSON array of CIDR blocks."},
        row_function<uri_parse>("uri_parse", "The parts of a URI as a JSON object."),
        row_function<uri_recompose>("uri_recompose",
                                    "Builds a URI from scheme, user, host, port, path, query and fragment."),
        row_function<model::route_template>("route", "A request path without its query, and with * in place of IDs."),
        row_function<model::matches_route>("_match_endpoint",
                                           "Whether a request path matches a route with * segments."),
        {"_predict_request_path_cluster",
         {Type::string, Type::string},
         Type::string,
         predict_route,
         "The route of a request path, given the result of _build_request_path_clusters."},
    };
}

}  // namespace belfry::pxl
