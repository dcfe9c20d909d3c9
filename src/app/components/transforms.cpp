#include "app/components/transforms.h"

#include "app/rule_sink.h"
#include "base/log.h"
#include "http/route_table.h"

namespace belfry::app {
namespace {

constexpr int64_t LOOK_MS = 10'000;

}  // namespace

Status TransformComponent::open() {
    alarm::TransformConfig config = shared_.config.transform;
    config.specs_dir = files_.path("transform.specs_dir", config.specs_dir);
    specs_ = TRY(TransformSpecBook::open(config, catalog_.catalog()));
    engine_ = std::make_unique<alarm::TransformEngine>(alarm::TransformEngine::Parts{
        .config = shared_.config.transform,
        .clock = shared_.clock,
        .source = queries_.source(),
        .limits = queries_.own_limits(),
        .write = rule_sink(metrics_, "transform"),
        .tenants =
            [this] {
                std::vector<std::string> out = {std::string(model::DEFAULT_TENANT)};
                for (const auto snapshot = catalog_.catalog().snapshot(); const auto& [id, tenant] : snapshot->tenants)
                    if (id != model::DEFAULT_TENANT) out.push_back(id);
                return out;
            },
        .specs = [this](const std::string& tenant) { return specs_->specs(tenant); },
        .position_file = shared_.data.transform_position()});
    return {};
}

void TransformComponent::add_routes(http::Router& router) {
    using http::Access;
    const auto show = [](TransformComponent* self, const http::Request& request) {
        return http::json_response(self->specs_->json(request.identity.tenant));
    };
    const http::RouteTable<TransformComponent*> rows = {
        {"GET", "/api/v1/belfry/transforms", Access::read, show},
        {"PUT", "/api/v1/belfry/transforms", Access::edit, &TransformComponent::save, {.plain_body = true}},
    };
    http::add_routes(router, this, rows);
}

http::Response TransformComponent::save(const http::Request& request) {
    if (request.body.size() > shared_.config.transform.specs_bytes_max)
        return http::error_response(413, "too_large", "the specs are too long (transform.specs_bytes_max)");
    const auto wanted = TransformSpecBook::checked(request.body);
    if (!wanted.ok()) return http::error_response(make_error(Code::invalid, "{}", wanted.error().message));
    const std::string& tenant = request.identity.tenant;
    const auto saved = catalog_.changes().save_document(
        {.kind = std::string(catalog::TRANSFORM), .id = tenant, .tenant = tenant, .name = {}, .json = *wanted},
        request.identity.user);
    return saved.ok() ? http::json_response(specs_->json(tenant)) : http::error_response(saved.error());
}

void TransformComponent::start() {
    watch_.emplace("transform", LOOK_MS, [this] {
        if (Status done = engine_->run_due(); !done.ok())
            log_warn("transform", "hourly aggregation failed; will retry", {{"error", done.error().message}});
    });
}

}  // namespace belfry::app
