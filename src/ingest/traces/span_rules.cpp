#include "ingest/traces/span_rules.h"

#include "codec/otlp_value.h"
#include "ingest/traces/stats.h"
#include "model/log_lines.h"
#include "redact/credentials.h"
#include "redact/prefilter.h"

#include <unordered_map>
#include <unordered_set>

namespace belfry::ingest {
namespace {

using model::Attribute;
using model::AttributeValue;
using model::Rows;
using model::SpanBatch;
using model::ValueKind;

constexpr std::string_view KINDS[] = {"card", "mail", "token"};
constexpr size_t SPANS_PER_SEARCH = 8;

bool fits(const std::string& wanted, std::string_view found) {
    return wanted.empty() || wanted == found;
}

}  // namespace

struct SpanRules::Place {
    std::string_view service;
    std::string_view operation;
};

Result<SpanRules> SpanRules::make(SpanRulesConfig config) {
    for (const std::string& kind : config.secrets)
        if (std::ranges::count(KINDS, kind) == 0)
            return make_error(Code::invalid, "span.secrets: expected card, mail or token, got {}", kind);
    const auto has = [&](std::string_view kind) { return std::ranges::count(config.secrets, kind) != 0; };
    redact::ScannerOptions options{.cards = has("card"), .mail = has("mail")};
    if (config.redact_credentials) options.coverage = redact::Coverage::credentials;
    if (has("token")) options.coverage = redact::Coverage::tokens;
    for (const std::string& regex : config.secret_patterns)
        options.patterns.push_back(TRY(model::Pattern::make(regex).context("span.secret_patterns")));
    SpanRules out;
    if (config.redacts()) {
        redact::Names names =
            TRY(redact::Names::make(options.coverage, config.secret_names).context("span.secret_names"));
        out.scanner_ = std::make_shared<const redact::Scanner>(std::move(options), std::move(names), span_secrets);
    }
    out.config_ = std::move(config);
    return out;
}

std::optional<std::string> SpanRules::scrub(std::string_view text, std::string_view name) const {
    return scanner_ ? scanner_->redact(text, name) : std::nullopt;
}

bool SpanRules::names_secret(std::string_view name) const {
    return scanner_ && scanner_->names().find_attribute(name);
}

bool SpanRules::is_secret_value(std::string_view name, std::string_view value) const {
    return scanner_ && redact::is_credential(name, scanner_->names().find_attribute(name), value);
}

bool SpanRules::kept(const Place& place, std::string_view attribute) const {
    return std::any_of(config_.secrets_kept.begin(), config_.secrets_kept.end(), [&](const SecretException& one) {
        return fits(one.service, place.service) && fits(one.operation, place.operation) &&
               fits(one.attribute, attribute);
    });
}

/// One batch.
class SpanRules::Run {
  public:
    Run(const SpanRules& rules, SpanBatch& batch, std::deque<std::string>& texts)
        : rules_(rules), batch_(batch), texts_(texts) {}

    bool run() {
        std::vector<std::string_view> services;
        for (const model::SpanResource& resource : batch_.resources) {
            std::string_view service;
            for (const Attribute& attribute : batch_.attributes_of(resource.attributes))
                if (attribute.key == "service.name") service = attribute.value.text;
            services.push_back(service);
        }
        for (model::Span& span : batch_.spans)
            change(span, services[batch_.scopes[span.scope].resource]);
        for (size_t i = 0; i < batch_.resources.size(); ++i)
            drop(batch_.resources[i].attributes, services[i], "service.name");
        for (model::SpanScope& scope : batch_.scopes)
            drop(scope.attributes, services[scope.resource]);
        if (!rules_.scanner_) return changed_;
        redact::Prefilter filter(*rules_.scanner_);
        const auto scrub_shared = [&](Rows rows, std::string_view service) {
            add(filter, rows);
            if (filter.finish()) scrub(rows, {.service = service, .operation = ""});
        };
        for (size_t i = 0; i < batch_.resources.size(); ++i)
            scrub_shared(batch_.resources[i].attributes, services[i]);
        for (const model::SpanScope& scope : batch_.scopes)
            scrub_shared(scope.attributes, services[scope.resource]);
        // Most spans have no secret, and one search of several is faster.
        for (size_t begin = 0; begin < batch_.spans.size(); begin += SPANS_PER_SEARCH) {
            const auto group =
                std::span(batch_.spans).subspan(begin, std::min(SPANS_PER_SEARCH, batch_.spans.size() - begin));
            for (const model::Span& span : group)
                add(filter, span);
            if (!filter.finish()) continue;
            for (model::Span& span : group) {
                add(filter, span);
                if (filter.finish())
                    scrub(span, {.service = services[batch_.scopes[span.scope].resource], .operation = span.name});
            }
        }
        return changed_;
    }

  private:
    /// The encoding of a list or map contains its strings unchanged.
    void add(redact::Prefilter& filter, Rows rows) const {
        for (const Attribute& attribute : batch_.attributes_of(rows)) {
            filter.add_name(attribute.key);
            filter.add_text(attribute.value.text);
        }
    }

    void add(redact::Prefilter& filter, const model::Span& span) const {
        add(filter, span.attributes);
        for (const model::SpanEvent& event : batch_.events_of(span)) {
            add(filter, event.attributes);
            filter.add_text(event.name);
        }
        for (const model::SpanLink& link : batch_.links_of(span)) {
            add(filter, link.attributes);
            filter.add_text(link.trace_state);
        }
        filter.add_text(span.trace_state);
        filter.add_text(span.status_message);
        filter.add_text(span.name);
    }

    /// Applies the drop rules to attributes other than a span's own.
    void drop(Rows& rows, std::string_view service, std::optional<std::string_view> exempt = std::nullopt) {
        const std::vector<AttributeChange>& rules = rules_.config_.changes;
        const auto is_dropped = [&](const Attribute& attribute) {
            return std::any_of(rules.begin(), rules.end(), [&](const AttributeChange& rule) {
                return rule.kind == AttributeChange::Kind::drop && rule.attribute == attribute.key &&
                       fits(rule.service, service) && attribute.key != exempt;
            });
        };
        const auto old = batch_.attributes_of(rows);
        if (std::none_of(old.begin(), old.end(), is_dropped)) return;
        std::vector<Attribute> attributes;
        std::remove_copy_if(old.begin(), old.end(), std::back_inserter(attributes), is_dropped);
        replace(rows, attributes);
    }

    void replace(Rows& rows, const std::vector<Attribute>& attributes) {
        changed_ = true;
        rows = {static_cast<uint32_t>(batch_.attributes.size()), static_cast<uint32_t>(attributes.size())};
        batch_.attributes.insert(batch_.attributes.end(), attributes.begin(), attributes.end());
    }

    void change(model::Span& span, std::string_view service) {
        if (rules_.config_.changes.empty()) return;
        for (uint32_t i = 0; i < span.events.count; ++i)
            drop(batch_.events[span.events.begin + i].attributes, service);
        for (uint32_t i = 0; i < span.links.count; ++i)
            drop(batch_.links[span.links.begin + i].attributes, service);
        std::vector<Attribute> attributes;
        bool changed = false;
        for (const AttributeChange& rule : rules_.config_.changes) {
            if (!fits(rule.service, service)) continue;
            if (!changed) {
                const auto old = batch_.attributes_of(span.attributes);
                attributes.assign(old.begin(), old.end());
            }
            changed |= change(rule, attributes);
        }
        if (changed) replace(span.attributes, attributes);
    }

    /// What the span has under the new name stays as it is.
    static bool change(const AttributeChange& rule, std::vector<Attribute>& attributes) {
        const auto find = [&](std::string_view key) {
            return std::find_if(attributes.begin(), attributes.end(),
                                [&](const Attribute& one) { return one.key == key; });
        };
        const bool there = find(rule.attribute) != attributes.end();
        switch (rule.kind) {
            case AttributeChange::Kind::add:
                if (there) return false;
                attributes.push_back({.key = rule.attribute, .value = {.kind = ValueKind::text, .text = rule.value}});
                return true;
            case AttributeChange::Kind::rename:
                if (!there || find(rule.value) != attributes.end()) return false;
                for (Attribute& one : attributes)
                    if (one.key == rule.attribute) one.key = rule.value;
                return true;
            case AttributeChange::Kind::drop:
                std::erase_if(attributes, [&](const Attribute& one) { return one.key == rule.attribute; });
                return there;
        }
        return false;
    }

    void scrub(model::Span& span, const Place& place) {
        // Some tracers name a span after its statement, which is recognized only by its attribute name.
        const auto attributes = batch_.attributes_of(span.attributes);
        const auto source = std::find_if(attributes.begin(), attributes.end(), [&](const Attribute& one) {
            return one.value.kind == ValueKind::text && one.value.text == span.name;
        });
        const std::string_view name_key = source == attributes.end() ? "" : source->key;
        scrub(span.attributes, place);
        for (uint32_t i = 0; i < span.events.count; ++i) {
            model::SpanEvent& event = batch_.events[span.events.begin + i];
            scrub(event.attributes, place);
            scrub(event.name, place);
        }
        for (uint32_t i = 0; i < span.links.count; ++i) {
            model::SpanLink& link = batch_.links[span.links.begin + i];
            scrub(link.attributes, place);
            scrub(link.trace_state, place);
        }
        scrub(span.trace_state, place);
        scrub(span.status_message, place);
        scrub(span.name, place, name_key);
    }

    void scrub(std::string_view& text, const Place& place, std::string_view key = {}) {
        if (text.empty() || rules_.kept(place, "")) return;
        std::optional<std::string> clean = rules_.scrub(text, key);
        if (!clean) return;
        text = texts_.emplace_back(std::move(*clean));
        found(place, "");
    }

    void found(const Place& place, std::string_view attribute) {
        const auto label = [&](std::string_view text) { return rules_.scrub(text).value_or(std::string(text)); };
        span_secret_places.at({label(place.service), label(attribute)}).add();
        changed_ = true;
    }

    /// The value as redacted text, if it contains a secret. Nested bytes are redacted before base64 hides their content.
    [[nodiscard]] std::optional<std::string> scrub_as_text(const Attribute& attribute) const {
        bool has_secret_bytes = false;
        const auto scrub_bytes = [&](std::string_view bytes) {
            const std::optional<std::string> clean_bytes = rules_.scrub(bytes, attribute.key);
            has_secret_bytes |= clean_bytes.has_value();
            return clean_bytes.value_or(std::string(bytes));
        };
        std::string text;
        codec::append_text(text, attribute.value, std::cref(scrub_bytes));
        if (auto clean = rules_.scrub(text, attribute.key)) return clean;
        if (has_secret_bytes) return text;
        return std::nullopt;
    }

    [[nodiscard]] bool has_secret_value(const Attribute& attribute) const {
        if (!rules_.names_secret(attribute.key)) return false;
        std::string text;
        codec::append_text(text, attribute.value);
        return rules_.is_secret_value(attribute.key, text);
    }

    void scrub(Rows rows, const Place& place) {
        for (uint32_t i = 0; i < rows.count; ++i) {
            Attribute& attribute = batch_.attributes[rows.begin + i];
            AttributeValue& value = attribute.value;
            if (value.kind == ValueKind::none || value.kind == ValueKind::boolean) continue;
            if (rules_.kept(place, attribute.key)) continue;
            if (has_secret_value(attribute)) {
                span_secrets.at({"token"}).add();
                value = {.kind = ValueKind::text, .text = "[token]"};
                found(place, attribute.key);
                continue;
            }
            if (value.kind == ValueKind::real) continue;
            // numbers, lists and maps with a secret become texts
            const bool as_it_is = value.kind == ValueKind::text || value.kind == ValueKind::bytes;
            std::optional<std::string> clean =
                as_it_is ? rules_.scrub(value.text, attribute.key) : scrub_as_text(attribute);
            if (!clean) continue;
            value = {.kind = as_it_is ? value.kind : ValueKind::text, .text = texts_.emplace_back(std::move(*clean))};
            found(place, attribute.key);
        }
        scrub_keys(rows, place);  // last, because the rules for values depend on the original keys
    }

    /// Keys that become equal are numbered: `[mail]`, `[mail]_2`.
    void scrub_keys(Rows rows, const Place& place) {
        std::unordered_map<std::string, size_t> uses;
        for (uint32_t i = 0; i < rows.count; ++i) {
            std::string_view& key = batch_.attributes[rows.begin + i].key;
            if (clean_keys_.contains(key) || rules_.kept(place, key)) continue;
            std::optional<std::string> clean = rules_.scrub(key);
            if (!clean) {
                clean_keys_.insert(key);
                continue;
            }
            if (const size_t use = ++uses[*clean]; use > 1) *clean += fmt::format("_{}", use);
            key = texts_.emplace_back(std::move(*clean));
            found(place, key);
        }
    }

    const SpanRules& rules_;
    SpanBatch& batch_;
    std::deque<std::string>& texts_;
    /// Searched once per batch. It starts with the keys that Belfry interprets, which are never redacted.
    std::unordered_set<std::string_view> clean_keys_ = {"", "service.name", "service_name", model::LEVEL_LABEL};
    bool changed_ = false;
};

bool SpanRules::apply(SpanBatch& batch, std::deque<std::string>& texts) const {
    return !config_.empty() && Run(*this, batch, texts).run();
}

}  // namespace belfry::ingest
