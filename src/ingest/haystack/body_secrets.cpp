#include "ingest/haystack/body_secrets.h"

#include "ingest/traces/stats.h"

namespace belfry::ingest::haystack {
namespace {

constexpr size_t SCRUBBED_BYTES_MAX = 256ULL << 20;

}  // namespace

Result<BodySecrets> BodySecrets::make(SpanRulesConfig config) {
    BodySecrets out;
    out.is_enabled_ = !config.secrets.empty() || !config.secret_patterns.empty();
    if (std::find(config.secrets.begin(), config.secrets.end(), "token") != config.secrets.end()) {
        // what ends a value elsewhere may stand in one of a form
        const std::string form = fmt::format(R"((?i)((?:^|&)[^=&\s]*{}=)[^&\s]+)", SECRET_WORDS);
        out.form_ = TRY(model::Pattern::make(form));
    }
    config.changes.clear();  // of attributes
    out.rules_ = TRY(SpanRules::make(std::move(config)));
    return out;
}

std::string BodySecrets::scrub(std::string text) const {
    if (form_ && form_->found_in(text)) {
        const Result<std::string> changed = form_->replace_all(text, "$1[token]", SCRUBBED_BYTES_MAX);
        text = changed.ok() ? *changed : "[token]";
        span_secrets.at({"token"}).add();
    }
    model::SpanBatch batch;  // a span whose only attribute is the body
    batch.attributes = {{.key = "body", .value = {.kind = model::ValueKind::text, .text = text}}};
    batch.resources.resize(1);
    batch.scopes.resize(1);
    batch.spans.resize(1);
    batch.spans[0].attributes = {0, 1};
    std::deque<std::string> texts;
    return rules_.apply(batch, texts) ? std::string(batch.attributes[0].value.text) : text;
}

}  // namespace belfry::ingest::haystack
