// `belfry get`, `apply` and `schema`: resources as YAML files.
#include "app/cli/commands.h"
#include "app/cli/print.h"
#include "app/cli/table.h"
#include "base/plural.h"
#include "base/text.h"
#include "base/utf8.h"
#include "http/url.h"
#include "resource/files.h"

#include <fmt/ranges.h>

#include <map>

namespace belfry::app {
namespace {

Result<http::ClientResponse> request_resources(const config::CommandLine& line,
                                               const Remote& remote,
                                               const std::string& path,
                                               const std::string& body = "") {
    http::ClientRequest request{.method = body.empty() ? "GET" : "POST",
                                .path = "/api/v1/belfry/resources" + path,
                                .content_type = body.empty() ? "" : "application/json",
                                .body = body,
                                .headers = {}};
    if (!line.tenant.empty()) request.headers.emplace_back("X-Scope-OrgID", line.tenant);
    return remote.send(request);
}

Result<std::string> fetch_resources(const config::CommandLine& line, const Remote& remote, const std::string& path) {
    http::ClientResponse response = TRY(request_resources(line, remote, path));
    if (response.status != 200) return answer_error(response);
    return std::move(response.body);
}

Result<std::string> exported_resources(const config::CommandLine& line, const Remote& remote) {
    std::string path;
    for (const std::string& segment : {line.kind, line.resource_name})
        if (!segment.empty()) path += "/" + http::percent_encode(segment);
    if (!line.json && !path.empty()) return fetch_resources(line, remote, path + "?format=yaml");
    const JsonView body = TRY(JsonView::parse(TRY(fetch_resources(line, remote, path))));
    if (line.json)
        return body.get(path.empty() ? "kinds" : line.resource_name.empty() ? "resources" : "resource").dump() + "\n";
    std::vector<std::vector<std::string>> rows = {{"KIND", "DESCRIPTION"}};
    const JsonView kinds = body.get("kinds");
    for (size_t i = 0; i < kinds.size(); ++i)
        rows.push_back({kinds.at(i).string_or("name", ""), kinds.at(i).string_or("description", "")});
    return format_table(rows);
}

std::string apply_body(const config::CommandLine& line, const resource::ResourceFiles& files) {
    JsonWriter json;
    json.begin_object().field("set", line.resource_set).field("dry_run", line.dry_run).field("prune", line.prune);
    json.field("force", line.force).field("confirm_prune", line.confirmed);
    if (line.prune && !files.incomplete.empty()) {
        json.key("incomplete_files").begin_array();
        for (const std::string& file : files.incomplete)
            json.string(file);
        json.end_array();
    }
    json.key("resources").begin_array();
    for (const resource::FileResource& one : files.resources)
        json.begin_object().field("file", one.file).key("resource").raw(one.json).end_object();
    return json.end_array().end_object().take();
}

std::string located_problems(const JsonView& problems, const resource::ResourceFiles& files, std::string_view prefix) {
    std::string out;
    for (size_t i = 0; i < problems.size(); ++i) {
        const JsonView problem = problems.at(i);
        out += fmt::format("{}{}\n", prefix,
                           files.describe(static_cast<size_t>(problem.int_or("index", -1)),
                                          problem.string_or("field", ""), problem.string_or("message", "")));
    }
    return out;
}

/// Of two long values, shows the place where they begin to differ.
std::string field_difference(const JsonView& change) {
    constexpr size_t SHOWN_BYTES = 100;
    constexpr size_t CONTEXT_BYTES = 30;
    const std::string before = change.get("before").dump();
    const std::string after = change.get("after").dump();
    if (before == after) return "changed";  // a secret
    const auto same = static_cast<size_t>(std::ranges::mismatch(before, after).in1 - before.begin());
    const size_t from = same + CONTEXT_BYTES < SHOWN_BYTES ? 0 : utf8_prefix(before.substr(0, same - CONTEXT_BYTES));
    const auto excerpt = [&](std::string_view value) -> std::string {
        if (value == "null") return "(default)";
        const size_t length = utf8_prefix(value.substr(from, SHOWN_BYTES));
        return fmt::format("{}{}{}", from > 0 ? "..." : "", value.substr(from, length),
                           from + length < value.size() ? "..." : "");
    };
    return excerpt(before) + " -> " + excerpt(after);
}

Outcome report_changes(const config::CommandLine& line, const JsonView& changes) {
    Outcome outcome;
    std::map<std::string, size_t> counts;
    for (size_t i = 0; i < changes.size(); ++i) {
        const JsonView change = changes.at(i);
        const std::string operation = change.string_or("operation", "");
        ++counts[operation];
        if (operation == "unchanged") continue;
        const std::string tenant = change.string_or("tenant", "");
        outcome.out +=
            fmt::format("{} {}/{}{}{}\n", operation, change.string_or("kind", ""), change.string_or("name", ""),
                        tenant == "default" || tenant.empty() ? "" : " in tenant " + tenant,
                        operation == "kept" ? ": edited outside the files; --force overwrites it" : "");
        const JsonView fields = change.get("fields");
        for (size_t k = 0; operation != "created" && operation != "deleted" && k < fields.size(); ++k)
            outcome.out +=
                fmt::format("  {}: {}\n", fields.at(k).string_or("field", ""), field_difference(fields.at(k)));
    }
    outcome.out +=
        fmt::format("{} created, {} updated, {} deleted, {} unchanged{}.\n", counts["created"], counts["updated"],
                    counts["deleted"], counts["unchanged"] + counts["kept"], line.dry_run ? " (dry run)" : "");
    outcome.out = printable(outcome.out, true);
    if (line.dry_run && counts["unchanged"] < changes.size()) outcome.status = 1;
    return outcome;
}

Outcome rejected_apply(const std::string& errors, size_t count) {
    return {.status = 2,
            .err = fmt::format("{}belfry: {}; nothing was changed\n", printable(errors, true), plural(count, "error"))};
}

/// Otherwise, applying an export of production with `--tenant staging` would change production.
void reject_other_tenants(const std::string& tenant, resource::ResourceFiles& files) {
    for (const resource::FileResource& one : files.resources) {
        const YamlNode* named = one.node.find("tenant");
        if (named != nullptr && named->is_scalar() && named->text() != tenant)
            files.errors.push_back(
                fmt::format("{}: tenant: {} does not match --tenant {}; remove the field or the flag",
                            one.location("tenant"), named->text(), tenant));
    }
}

Result<Outcome> apply_files(const config::CommandLine& line, const Remote& remote, std::FILE* input) {
    resource::ResourceFiles files{.schema = TRY(JsonView::parse(TRY(fetch_resources(line, remote, "/schema"))))};
    for (const std::string& path : line.files) {
        if (path == "-")
            files.parse(TRY(read_text(input, "standard input", resource::FILE_BYTES_MAX)), "stdin", "stdin");
        else
            files.read_path(path);
    }
    if (!line.tenant.empty()) reject_other_tenants(line.tenant, files);
    if (!files.errors.empty())
        return rejected_apply(fmt::format("{}\n", fmt::join(files.errors, "\n")), files.errors.size());
    // A failed template step or checkout produces no input, which must not prune the whole set.
    if (line.prune ? line.confirmed && !files.has_documents : files.resources.empty())
        return make_error(Code::invalid, "found no resources in {}{}", fmt::join(line.files, ", "),
                          line.prune ? "; to delete all resources of the set, apply the empty list []" : "");

    const http::ClientResponse response = TRY(request_resources(line, remote, "/apply", apply_body(line, files)));
    const Result<JsonView> body = JsonView::parse(response.body);
    // After a server error, such as a failover, the outcome is unknown.
    const size_t errors = body.ok() && response.status < 500 ? body->get("errors").size() : 0;
    if (errors == 0 && (response.status != 200 || !body.ok())) return answer_error(response);
    Outcome outcome = errors > 0 ? rejected_apply(located_problems(body->get("errors"), files, ""), errors)
                                 : report_changes(line, body->get("changes"));
    outcome.err.insert(0, printable(located_problems(body->get("warnings"), files, "warning: "), true));
    if (line.json) outcome.out = response.body + "\n";
    return outcome;
}

}  // namespace

Outcome get_command(const config::CommandLine& line, const Remote& remote) {
    const Result<std::string> text = exported_resources(line, remote);
    return text.ok() ? Outcome{.out = *text} : failed(text.error());
}

Outcome schema_command(const config::CommandLine& line, const Remote& remote) {
    const Result<std::string> text = fetch_resources(line, remote, "/schema");
    return text.ok() ? Outcome{.out = *text + "\n"} : failed(text.error());
}

Outcome apply_command(const config::CommandLine& line, const Remote& remote, std::FILE* input) {
    const Result<Outcome> outcome = apply_files(line, remote, input);
    // As with diff, 1 means that a dry run found differences, so every failure is 2.
    return outcome.ok() ? *outcome : Outcome{.status = 2, .err = failed(outcome.error()).err};
}

}  // namespace belfry::app
