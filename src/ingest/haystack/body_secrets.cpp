#include "ingest/haystack/body_secrets.h"

#include "ingest/traces/stats.h"
#include "redact/text.h"

namespace belfry::ingest::haystack {
namespace {

/// Bytes that end a value in other text, such as `;` and quotes, can be part of one in a form.
std::optional<std::string> redact_form(std::string_view text, const SpanRules& rules) {
    redact::Replacements out(text);
    for (size_t begin = 0; begin < text.size();) {
        const std::string_view field = text.substr(begin, text.find('&', begin) - begin);
        const std::string_view word = field.substr(0, field.find_first_of(" \t\r\n"));
        if (const size_t equals = word.find('=');
            equals != word.npos && rules.is_secret_value(word.substr(0, equals), word.substr(equals + 1)))
            out.add(begin + equals + 1, begin + word.size());
        begin += field.size() + 1;
    }
    return out.apply();
}

}  // namespace

Result<BodySecrets> BodySecrets::make(SpanRulesConfig config) {
    BodySecrets out;
    out.is_enabled_ = config.redacts();
    config.changes.clear();  // of attributes
    out.rules_ = TRY(SpanRules::make(std::move(config)));
    return out;
}

std::string BodySecrets::scrub(std::string text) const {
    if (std::optional<std::string> clean = redact_form(text, rules_)) {
        text = std::move(*clean);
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
