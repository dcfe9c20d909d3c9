#include "api/belfry/scrape_jobs.h"

#include "api/belfry/kinds.h"
#include "base/json.h"
#include "base/url_secrets.h"
#include "catalog/document_json.h"
#include "http/access.h"
#include "http/route_table.h"
#include "model/labels.h"
#include "resource/adapter.h"

namespace belfry::api {
namespace {

using catalog::ScrapeJob;
constexpr std::string_view MASK = resource::SECRET_MASK;
constexpr std::string_view PARAMETER_PREFIX = "__param_";  // of a label that sets a query value

std::vector<resource::Field> scrape_job_fields() {
    using resource::Type;
    const std::vector<std::string_view> servers = {"targets", "scheme", "labels.__address__", "labels.__scheme__"};
    return {
        {.name = "targets", .type = Type::strings, .help = "HOST:PORT of each target.", .required = true, .min = 1},
        {.name = "scheme", .help = "The URL scheme.", .fallback = R"("http")", .choices = {"http", "https"}},
        {.name = "path",
         .help = "The URL path.",
         .fallback = R"("/metrics")",
         .url = UrlSecrets::query,
         .sent_to = servers},
        {"interval_ms", Type::duration, "The scrape interval.", "15000"},
        {.name = "labels",
         .type = Type::labels,
         .help = "Added to every series.",
         .secret_prefix = PARAMETER_PREFIX,
         .sent_to = servers},
        {"username", Type::string, "For basic authentication."},
        {.name = "password", .help = "For basic authentication.", .secret = true, .sent_to = servers},
        {.name = "token", .help = "A bearer token.", .secret = true, .sent_to = servers},
        {"any_certificate", Type::boolean, "Skips TLS verification.", "false"},
    };
}

void write_job(JsonWriter& json, const ScrapeJob& job) {
    json.begin_object().field("id", job.id).field("name", job.name);
    catalog::write_texts(json, "targets", job.targets);
    json.field("scheme", job.scheme).field("path", masked_url(job.path)).field("interval_ms", job.interval_ms);
    auto labels = job.labels;
    for (auto& [name, value] : labels)
        if (name.starts_with(PARAMETER_PREFIX) && !value.empty()) value = MASK;
    catalog::write_pairs(json, "labels", labels);
    json.field("username", job.username).field("password", job.password.empty() ? "" : MASK);
    json.field("token", job.token.empty() ? "" : MASK).field("any_certificate", job.any_certificate);
    json.field("created_ms", job.created_ms).field("updated_ms", job.updated_ms).end_object();
}

http::Response answer(const ScrapeJob& job, int status) {
    JsonWriter json;
    write_job(json, job);
    http::Response out = http::json_response(json.take());
    out.status = status;
    return out;
}

http::Response list(const ScrapeJobParts& parts, const http::Request& request) {
    JsonWriter json;
    json.begin_object().key("jobs").begin_array();
    const auto documents = parts.catalog.snapshot()->documents(catalog::SCRAPE_JOB);
    for (const auto& [id, document] : *documents) {
        if (!http::sees_installation(request.identity)) break;
        if (const auto job = catalog::read_scrape_job(*document); job.ok()) write_job(json, *job);
    }
    json.end_array().end_object();
    return http::json_response(json.take());
}

http::Response found(const ScrapeJobParts& parts, const http::Request&) {
    JsonWriter json;
    json.begin_object().key("found").begin_array();
    for (const FoundExporter& exporter : parts.found())
        json.begin_object()
            .field("address", exporter.address)
            .field("path", exporter.path)
            .field("title", exporter.title)
            .field("job", exporter.job)
            .end_object();
    json.end_array().end_object();
    return http::json_response(json.take());
}

Status read_text(const JsonView& json, std::string_view name, std::string& out) {
    if (!json.has(name)) return {};
    const auto text = json.get(name).as_string();
    if (!text) return make_error(Code::invalid, "{} must be a string", name);
    out = *text;
    return {};
}

Result<ScrapeJob> read_job(const JsonView& json) {
    if (const auto key = resource::unknown_field(json, scrape_job_fields(), {"id", "created_ms", "updated_ms"}))
        return make_error(Code::invalid, "unknown scrape job field: {}", *key);
    ScrapeJob out;  // of the default tenant, as all that is scraped
    for (const auto& [name, field] :
         std::initializer_list<std::pair<std::string_view, std::string*>>{{"name", &out.name},
                                                                          {"scheme", &out.scheme},
                                                                          {"path", &out.path},
                                                                          {"username", &out.username},
                                                                          {"password", &out.password},
                                                                          {"token", &out.token}})
        TRY(read_text(json, name, *field));
    if (out.name.empty()) return make_error(Code::invalid, "name is missing");
    const JsonView targets = json.get("targets");
    for (size_t i = 0; i < targets.size(); ++i) {
        const auto target = targets.at(i).as_string();
        if (!target || target->empty()) return make_error(Code::invalid, "targets must be a list of host:port");
        out.targets.push_back(*target);
    }
    if (out.targets.empty())
        return make_error(Code::invalid, "targets must be a list of host:port with at least one entry");
    if (json.has("interval_ms")) {
        const auto interval_ms = json.get("interval_ms").as_int();
        if (!interval_ms) return make_error(Code::invalid, "interval_ms must be a whole number of milliseconds");
        out.interval_ms = *interval_ms;
    }
    out.labels = catalog::read_pairs(json.get("labels"));
    out.any_certificate = json.bool_or("any_certificate", false);
    return out;
}

Result<http::Response> save(const ScrapeJobParts& parts, const http::Request& request) {
    const auto saved = TRY(resource::save_body(parts.changes, scrape_job_kind(parts), request));
    return answer(TRY(catalog::read_scrape_job(saved)), request.method == "POST" ? 201 : 200);
}

Result<http::Response> remove(const ScrapeJobParts& parts, const http::Request& request) {
    return resource::remove_response(parts.changes, scrape_job_kind(parts), request);
}

}  // namespace

resource::Kind scrape_job_kind(const ScrapeJobParts& parts) {
    resource::Kind kind{.name = catalog::SCRAPE_JOB,
                        .help = "Prometheus targets. Its name is the label job.",
                        .write = "scrape.write",
                        .fixed_tenant = std::string(model::DEFAULT_TENANT),
                        .fields = scrape_job_fields()};
    kind.build = [check = parts.check](resource::Draft& draft) -> Status {
        ScrapeJob job = TRY(read_job(draft.spec));
        job.id = draft.document.id;
        draft.document = catalog::to_document(job);
        return check(job);
    };
    kind.after_commit = [changed = parts.changed](std::span<const resource::Edit> /*edits*/, std::string_view /*by*/) {
        changed();
        return Status();
    };
    return kind;
}

void add_scrape_job_routes(http::Router& router, const ScrapeJobParts& parts) {
    using http::Access;
    const http::RouteTable<ScrapeJobParts> rows = {
        {"GET", "/api/v1/belfry/scrape-jobs", Access::read, list},
        {"POST", "/api/v1/belfry/scrape-jobs", "scrape.write", save, {.plain_body = true}},
        // what listens on this machine is shown only to who may scrape it
        {"GET", "/api/v1/belfry/scrape-jobs/found", "scrape.write", found},
        {"PUT", "/api/v1/belfry/scrape-jobs/:id", "scrape.write", save, {.plain_body = true}},
        {"DELETE", "/api/v1/belfry/scrape-jobs/:id", "scrape.write", remove},
    };
    http::add_routes(router, parts, rows);
}

}  // namespace belfry::api
