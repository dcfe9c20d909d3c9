#include "api/belfry/scrape_jobs.h"

#include "base/json.h"
#include "catalog/alarm_log.h"
#include "catalog/document_json.h"
#include "http/access.h"
#include "http/route_table.h"
#include "model/labels.h"

namespace belfry::api {
namespace {

using catalog::ScrapeJob;
constexpr std::string_view MASK = "***";  // in place of a secret; sent back, it keeps the secret

std::string id_of(const http::Request& request) {
    const auto id = request.path_params.find("id");
    return id == request.path_params.end() ? "" : id->second;
}

std::string_view by(const http::Request& request) {
    return request.identity.user.empty() ? std::string_view("api") : std::string_view(request.identity.user);
}

void write_job(JsonWriter& json, const ScrapeJob& job) {
    json.begin_object().field("id", job.id).field("name", job.name);
    catalog::write_texts(json, "targets", job.targets);
    json.field("scheme", job.scheme).field("path", job.path).field("interval_ms", job.interval_ms);
    catalog::write_pairs(json, "labels", job.labels);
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

Result<ScrapeJob> read_body(const http::Request& request, const ScrapeJob* before) {
    const JsonView json = TRY(JsonView::parse(request.body));
    if (!json.is_object()) return make_error(Code::invalid, "a scrape job must be a JSON object");
    for (const std::string& key : json.keys()) {
        constexpr std::array<std::string_view, 13> KNOWN = {
            "id",       "name",     "targets", "scheme",          "path",       "interval_ms", "labels",
            "username", "password", "token",   "any_certificate", "created_ms", "updated_ms"};
        if (!catalog::index_of(KNOWN, key)) return make_error(Code::invalid, "unknown scrape job field: {}", key);
    }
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
    if (out.password == MASK) out.password = before ? before->password : "";
    if (out.token == MASK) out.token = before ? before->token : "";
    return out;
}

Result<ScrapeJob> find(const ScrapeJobParts& parts, const http::Request& request) {
    const std::string id = id_of(request);
    const auto snapshot = parts.catalog.snapshot();
    const catalog::Document* document = snapshot->document(catalog::SCRAPE_JOB, id, model::DEFAULT_TENANT);
    if (!document) return make_error(Code::not_found, "scrape job {} not found", id);
    return catalog::read_scrape_job(*document);
}

http::Response put(const ScrapeJobParts& parts, const http::Request& request, const ScrapeJob* before) {
    auto job = read_body(request, before);
    if (!job.ok()) return http::error_response(job.error());
    job->id = before ? before->id : catalog::random_uuid();
    if (Status good = parts.check(*job); !good.ok()) return http::error_response(good.error());
    const auto saved = parts.changes.save_document(catalog::to_document(*job), by(request));
    if (!saved.ok()) return http::error_response(saved.error());
    parts.changed();
    const auto read = catalog::read_scrape_job(*saved);
    return read.ok() ? answer(*read, before ? 200 : 201) : http::error_response(read.error());
}

http::Response create(const ScrapeJobParts& parts, const http::Request& request) {
    return put(parts, request, nullptr);
}

Result<http::Response> replace(const ScrapeJobParts& parts, const http::Request& request) {
    const ScrapeJob job = TRY(find(parts, request));
    return put(parts, request, &job);
}

http::Response remove(const ScrapeJobParts& parts, const http::Request& request) {
    const Status removed =
        parts.changes.remove_document(catalog::SCRAPE_JOB, id_of(request), model::DEFAULT_TENANT, by(request));
    if (!removed.ok()) return http::error_response(removed.error());
    parts.changed();
    return http::empty_response();
}

}  // namespace

void add_scrape_job_routes(http::Router& router, const ScrapeJobParts& parts) {
    using http::Access;
    const http::RouteTable<ScrapeJobParts> rows = {
        {"GET", "/api/v1/belfry/scrape-jobs", Access::read, list},
        {"POST", "/api/v1/belfry/scrape-jobs", "scrape.write", create, {.plain_body = true}},
        // what listens on this machine is shown only to who may scrape it
        {"GET", "/api/v1/belfry/scrape-jobs/found", "scrape.write", found},
        {"PUT", "/api/v1/belfry/scrape-jobs/:id", "scrape.write", replace, {.plain_body = true}},
        {"DELETE", "/api/v1/belfry/scrape-jobs/:id", "scrape.write", remove},
    };
    http::add_routes(router, parts, rows);
}

}  // namespace belfry::api
