#include "app/operator/api_client.h"

#include "base/time.h"

namespace belfry::reconcile {

Result<JsonView> ApiClient::send(const std::string& method, const std::string& path, const std::string& json) const {
    http::FetchRequest request{.method = method, .target = path, .body = json, .timeout_ms = TIMEOUT_MS};
    if (method == "PATCH") request.target += "?fieldManager=belfry-operator&force=true";
    if (!json.empty())
        request.headers.emplace_back("Content-Type",
                                     method == "PATCH" ? "application/apply-patch+yaml" : "application/json");
    const http::FetchResponse response = TRY(transport_(std::move(request)).context("{} {}", method, path));
    Result<JsonView> body = JsonView::parse(response.body);
    if (response.status / 100 == 2) return body;
    Code code = Code::unavailable;
    if (response.status == 404) code = Code::not_found;
    if (response.status == 409) code = Code::conflict;
    return make_error(code, "{} {}: HTTP {}: {}", method, path, response.status,
                      body.ok() ? body->string_or("message", "") : "");
}

Result<JsonView> ApiClient::get(const std::string& path) const {
    Result<JsonView> object = send("GET", path, "");
    if (!object.ok() && object.error().code == Code::not_found) return JsonView();
    return object;
}

Result<JsonView> ApiClient::apply(const std::string& path, const std::string& json) const {
    return send("PATCH", path, json);
}

Result<JsonView> ApiClient::put(const std::string& path, const std::string& json) const {
    return send("PUT", path, json);
}

Status ApiClient::remove(const std::string& path, const JsonView& object) const {
    JsonWriter options;
    options.begin_object().key("preconditions").begin_object();
    options.field("uid", object.get("metadata").string_or("uid", "")).end_object().end_object();
    const Result<JsonView> done = send("DELETE", path, options.text());
    if (done.ok() || done.error().code == Code::not_found) return {};
    return done.error();
}

std::string utc_seconds(int64_t time_ms) {
    const DateTime at = date_time_at(time_ms);
    return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}", at.year, at.month, at.day, at.hour, at.minute, at.second);
}

}  // namespace belfry::reconcile
