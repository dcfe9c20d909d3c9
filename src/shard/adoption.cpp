#include "shard/adoption.h"

#include "base/json.h"
#include "shard/shard_store.h"

namespace belfry::shard {
namespace {

constexpr std::string_view ADOPTION_DOCUMENT = "shard_adoption";  // its kind and its ID
constexpr std::array<std::string_view, 4> ADOPTION_STAGES = {"uploading", "complete", "local_deleted", "canceled"};
constexpr int64_t THRESHOLD_SAMPLES_KEPT_MS = 2 * 86'400'000LL;

std::optional<Adoption> read_adoption(const catalog::Catalog& catalog) {
    using Stage = Adoption::Stage;
    const auto definitions = catalog.snapshot();
    const catalog::Document* document =
        definitions->document(ADOPTION_DOCUMENT, ADOPTION_DOCUMENT, model::DEFAULT_TENANT);
    if (document == nullptr) return std::nullopt;
    const Result<JsonView> json = JsonView::parse(document->json);
    INVARIANT(json.ok(), "the catalog holds JSON");
    Adoption out{.stage = Stage::complete,
                 .offset = json->int_or("offset", 0),
                 .id = json->int_or("id", 0),
                 .is_recovered = json->bool_or("recovered", false)};
    for (size_t index = 0; index < ADOPTION_STAGES.size(); ++index)
        if (json->string_or("stage", "") == ADOPTION_STAGES[index]) out.stage = static_cast<Stage>(index);
    return out;
}

}  // namespace

std::optional<Adoption> Adoption::find(const catalog::Catalog& catalog) {
    const std::optional<Adoption> found = read_adoption(catalog);
    return found && found->stage != Stage::canceled ? found : std::nullopt;
}

bool Adoption::is_known(const catalog::Catalog& catalog, int64_t id) {
    const std::optional<Adoption> found = read_adoption(catalog);
    return found && found->id == id;
}

Status Adoption::save(catalog::Changes& changes) const {
    JsonWriter json;
    json.begin_object().field("stage", stage_name()).field("offset", offset);
    json.field("id", id).field("recovered", is_recovered).end_object();
    const std::string name(ADOPTION_DOCUMENT);
    TRY(changes.save_document(
        {.kind = name, .id = name, .tenant = std::string(model::DEFAULT_TENANT), .json = json.take()}, "belfry"));
    return {};
}

Status Adoption::cancel(catalog::Changes& changes) const {
    if (!is_recovered) return Adoption{.stage = Stage::canceled, .id = id}.save(changes);
    return changes.remove_document(ADOPTION_DOCUMENT, ADOPTION_DOCUMENT, model::DEFAULT_TENANT, "belfry");
}

std::string_view Adoption::stage_name() const {
    return ADOPTION_STAGES.at(static_cast<size_t>(stage));
}

std::string Adoption::marker_name() const {
    return fmt::format("adoption-{}", id);
}

bool Adoption::is_uploaded(const ShardState& state) const {
    return std::ranges::count(state.files, marker_name(), &ShardState::File::name) > 0;
}

Status Adoption::snapshot(FileSystem& files, datapath::DataPath& local, const std::string& target) const {
    if (has_corrupt_files(local))
        return make_error(Code::damaged, "this node has corrupt or quarantined files; see `belfry status`");
    TRY(files.make_dirs(target));
    for (datapath::StoreComponent* store : local.stores()) {
        TRY(catch_up(*store));
        TRY(store->snapshot(datapath::Layout(target), true));
    }
    return {};
}

Status delete_local_copies(datapath::DataPath& local, int64_t now_ms) {
    for (const datapath::StoreComponent* store : local.stores())
        TRY(store->base_store().remove_parts_before(store == &local.metrics() ? now_ms - THRESHOLD_SAMPLES_KEPT_MS
                                                                              : INT64_MAX));
    return {};
}

}  // namespace belfry::shard
