#include "app/components/transforms.h"

#include "api/belfry/status_sources.h"
#include "app/rule_sink.h"
#include "base/json.h"
#include "base/log.h"
#include "http/route_table.h"
#include "model/shard_label.h"
#include "resource/adapter.h"
#include "resource/service.h"
#include "shard/shard_node.h"

namespace belfry::app {
namespace {

constexpr int64_t LOOK_MS = 10'000;
constexpr std::string_view POSITION_DOCUMENT = "transform_position";  // its kind and its ID

std::set<std::string> merged_counters_of(const TransformSpecBook::Specs& specs) {
    std::set<std::string> out;
    if (!specs) return out;
    for (const alarm::PreTransformSpec& input : specs->inputs)
        if (model::shard_merge_of(input.event_type) == model::ShardMerge::sum) out.insert(input.event_type);
    return out;
}

shard::SpanMetricFeed::TransformCounters merged_counters(TransformSpecBook& book, const catalog::Catalog& catalog) {
    shard::SpanMetricFeed::TransformCounters out{.of_other_tenants = merged_counters_of(book.file_specs())};
    for (const auto own = catalog.snapshot()->documents(catalog::TRANSFORM); const auto& [tenant, document] : *own)
        out.by_tenant[tenant] = merged_counters_of(book.specs(tenant));
    return out;
}

resource::Kind transform_kind(uint64_t bytes_max) {
    resource::Kind kind{.name = catalog::TRANSFORM,
                        .help = "The tenant's hourly aggregations, in monasca-transform's format.",
                        .write = "transforms.write",
                        .naming = resource::Naming::singleton};
    kind.fields = {
        {.name = "pre_transform_specs", .help = "One JSON object per line.", .required = true},
        {.name = "transform_specs", .help = "One JSON object per line.", .required = true},
    };
    kind.build = [bytes_max](resource::Draft& draft) -> Status {
        if (draft.document.json.size() > bytes_max)
            return make_error(Code::too_large, "the specs are too long (transform.specs_bytes_max)");
        const auto checked = TransformSpecBook::checked(draft.document.json);
        if (!checked.ok()) return Error(Code::invalid, checked.error().message);
        draft.document.json = *checked;
        return {};
    };
    return kind;
}

}  // namespace

Status TransformComponent::open() {
    alarm::TransformConfig config = shared_.config.transform;
    config.specs_dir = files_.path("transform.specs_dir", config.specs_dir);
    specs_ = TRY(TransformSpecBook::open(config, catalog_.catalog()));
    catalog_.resources().add(transform_kind(config.specs_bytes_max));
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
                for (const auto own = catalog_.catalog().snapshot()->documents(catalog::TRANSFORM);
                     const auto& [id, document] : *own)
                    out.push_back(id);
                return out;
            },
        .specs = [this](const std::string& tenant) { return specs_->specs(tenant); },
        .position_file = shared_.data.transform_position(),
        .includes_stored_tenants = !config.specs_dir.empty(),
        .replicated_position = [this] { return replicated_position(); },
        .replicate_position = [this](int64_t position_ms) { return replicate_position(position_ms); }});
    return {};
}

int64_t TransformComponent::replicated_position() const {
    const auto snapshot = catalog_.catalog().snapshot();
    const catalog::Document* document = snapshot->document(POSITION_DOCUMENT, POSITION_DOCUMENT, model::DEFAULT_TENANT);
    if (document == nullptr) return 0;
    const Result<JsonView> json = JsonView::parse(document->json);
    return json.ok() ? json->int_or("next_hour_ms", 0) : 0;
}

Status TransformComponent::replicate_position(int64_t position_ms) {
    if (position_ms == replicated_position() || !specs_->has_any()) return {};
    const std::string name(POSITION_DOCUMENT);
    const std::string json = fmt::format(R"({{"next_hour_ms":{}}})", position_ms);
    TRY(catalog_.changes().save_document(
        {.kind = name, .id = name, .tenant = std::string(model::DEFAULT_TENANT), .json = json}, "belfry"));
    return {};
}

void TransformComponent::add_status(api::StatusFacts& out) const {
    if (!specs_->has_any()) return;
    if (engine_->has_skipped())
        out.problems.push_back({false, "Hourly aggregation has skipped results in the last hour; see the server log.",
                                model::HealthCheck::evaluation});
    if (is_retrying_)
        out.problems.push_back({.sentence = "Hourly aggregation has failed and is being retried; see the server log.",
                                .check = model::HealthCheck::evaluation,
                                .alerts = true});
}

void TransformComponent::add_routes(http::Router& router) {
    using http::Access;
    const auto show = [](TransformComponent* self, const http::Request& request) {
        return http::json_response(self->specs_->json(request.identity.tenant));
    };
    const http::RouteTable<TransformComponent*> rows = {
        {"GET", "/api/v1/belfry/transforms", Access::read, show},
        {"PUT", "/api/v1/belfry/transforms", "transforms.write", &TransformComponent::save, {.plain_body = true}},
    };
    http::add_routes(router, this, rows);
}

http::Response TransformComponent::save(const http::Request& request) {
    if (request.body.size() > shared_.config.transform.specs_bytes_max)
        return http::error_response(413, "too_large", "the specs are too long (transform.specs_bytes_max)");
    const auto saved =
        resource::save_body(catalog_.changes(), transform_kind(shared_.config.transform.specs_bytes_max), request);
    return saved.ok() ? http::json_response(saved->json) : http::error_response(saved.error());
}

void TransformComponent::start() {
    if (shards_ != nullptr)
        shards_->span_metric_feed().set_transforms([this] { return merged_counters(*specs_, catalog_.catalog()); });
    watch_.emplace("transform", LOOK_MS, [this] {
        const Status done = engine_->run_due();
        is_retrying_ = !done.ok() && !engine_->is_canceled();
        if (is_retrying_)
            log_warn("transform", "hourly aggregation failed; will retry", {{"error", done.error().message}});
    });
}

void TransformComponent::stop() {
    if (shards_ != nullptr) shards_->span_metric_feed().set_transforms(nullptr);
    if (engine_) engine_->cancel();
    watch_.reset();
}

}  // namespace belfry::app
