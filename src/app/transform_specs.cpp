#include "app/transform_specs.h"

#include "base/json.h"
#include "base/log.h"
#include "base/text.h"

namespace belfry::app {
namespace {

Result<TransformTexts> read_texts(std::string_view json) {
    const JsonView view = TRY(JsonView::parse(json));
    const auto pre = view.get("pre_transform_specs").as_string(), specs = view.get("transform_specs").as_string();
    if (!pre || !specs)
        return make_error(
            Code::invalid,
            "transforms must have the form {{\"pre_transform_specs\":\"lines\",\"transform_specs\":\"lines\"}}");
    return TransformTexts{*pre, *specs};
}

std::string write_texts(const TransformTexts& texts) {
    JsonWriter json;
    json.begin_object().field("pre_transform_specs", texts.pre).field("transform_specs", texts.specs).end_object();
    return json.take();
}

Result<alarm::TransformSpecs> read_specs(std::string_view json) {
    const TransformTexts texts = TRY(read_texts(json));
    return alarm::parse_transform_specs(texts.pre, texts.specs);
}

}  // namespace

Result<TransformTexts> read_transform_files(const alarm::TransformConfig& config) {
    TransformTexts out;
    if (config.specs_dir.empty()) return out;
    const auto read = [&](const char* name) {
        return read_text(config.specs_dir + "/" + name, config.specs_bytes_max).context("transform.specs_dir");
    };
    out.pre = TRY(read("pre_transform_specs.json"));
    out.specs = TRY(read("transform_specs.json"));
    TRY(alarm::parse_transform_specs(out.pre, out.specs).context("transform.specs_dir"));
    return out;
}

Result<std::unique_ptr<TransformSpecBook>> TransformSpecBook::open(const alarm::TransformConfig& config,
                                                                   const catalog::Catalog& catalog) {
    TransformTexts texts = TRY(read_transform_files(config));
    auto specs = std::make_shared<const alarm::TransformSpecs>(
        TRY(alarm::parse_transform_specs(texts.pre, texts.specs).context("transform.specs_dir")));
    return std::unique_ptr<TransformSpecBook>(new TransformSpecBook(catalog, std::move(texts), std::move(specs)));
}

TransformSpecBook::Specs TransformSpecBook::specs(const std::string& tenant) {
    const auto snapshot = catalog_.snapshot();
    const catalog::Document* document = snapshot->document(catalog::TRANSFORM, tenant, tenant);
    if (document == nullptr) return specs_;
    const std::lock_guard lock(mutex_);
    auto& [json, read] = read_[tenant];
    if (json == document->json) return read;
    json = document->json;
    read = nullptr;
    if (auto parsed = read_specs(json); parsed.ok())
        read = std::make_shared<const alarm::TransformSpecs>(*std::move(parsed));
    else
        log_warn("transform", "cannot read a tenant's transform specs",
                 {{"tenant", tenant}, {"error", parsed.error().message}});
    return read;
}

std::string TransformSpecBook::json(const std::string& tenant) const {
    const auto snapshot = catalog_.snapshot();
    const catalog::Document* document = snapshot->document(catalog::TRANSFORM, tenant, tenant);
    return document == nullptr ? write_texts(texts_) : document->json;
}

Result<std::string> TransformSpecBook::checked(std::string_view json) {
    const TransformTexts texts = TRY(read_texts(json));
    TRY(alarm::parse_transform_specs(texts.pre, texts.specs));
    return write_texts(texts);
}

}  // namespace belfry::app
