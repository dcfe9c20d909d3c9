#include "ingest/traces/span_rules.h"

#include "codec/otlp_value.h"
#include "ingest/traces/stats.h"

namespace belfry::ingest {
namespace {

using model::Attribute;
using model::AttributeValue;
using model::Rows;
using model::SpanBatch;
using model::ValueKind;

constexpr std::string_view KINDS[] = {"card", "mail", "token"};

constexpr const char* MAIL = R"([A-Za-z0-9._%+-]+@[A-Za-z0-9-]+(?:\.[A-Za-z0-9-]+)*\.[A-Za-z]{2,})";
/// JSON web tokens; what follows "Bearer" and "Basic"; keys of GitHub, GitLab, Slack, AWS, Google, Stripe and OpenAI;
/// private keys as files have them.
constexpr const char* TOKEN =
    R"(\beyJ[\w-]{8,}\.[\w-]{8,}\.[\w-]*|\b[Bb]earer +[\w.~+/-]{16,}=*|\b[Bb]asic +[A-Za-z0-9+/]{12,}={1,2})"
    R"(|\bgh[pousr]_[A-Za-z0-9]{36,}|\bgithub_pat_\w{22,}|\bglpat-[\w-]{20,}|\bxox[abposr]-[A-Za-z0-9-]{10,})"
    R"(|\b(?:AKIA|ASIA)[0-9A-Z]{16}\b|\bAIza[\w-]{35}|\b[sr]k_(?:live|test)_[A-Za-z0-9]{16,}|\bsk-[\w-]{20,})"
    R"(|-----BEGIN [A-Z ]*PRIVATE KEY-----(?:[^-]|-[^-])*(?:-----END [A-Z ]*PRIVATE KEY-----)?)";

/// A replaced secret is shorter than 16 bytes and may take the place of a single one.
constexpr size_t SCRUBBED_BYTES_MAX = 256ULL << 20;

void count(std::string_view kind) {
    span_secrets.at({std::string(kind)}).add();
}

bool fits(const std::string& wanted, std::string_view found) {
    return wanted.empty() || wanted == found;
}

std::string replace_cards(std::string_view text) {
    std::string out;
    size_t at = 0;
    for (auto card = find_card(text); card; card = find_card(text, at)) {
        out.append(text.substr(at, card->begin - at)).append("[card]");
        at = card->begin + card->size;
        count("card");
    }
    return out.append(text.substr(at));
}

}  // namespace

struct SpanRules::Place {
    std::string_view service;
    std::string_view operation;
};

Result<SpanRules> SpanRules::make(SpanRulesConfig config) {
    SpanRules out;
    const auto add = [&](const std::string& regex, std::string_view kind) -> Status {
        out.finders_.push_back({TRY(model::Pattern::make(regex)), kind});
        return {};
    };
    for (const std::string& kind : config.secrets) {
        if (std::find(std::begin(KINDS), std::end(KINDS), kind) == std::end(KINDS))
            return make_error(Code::invalid, "span.secrets: expected card, mail or token, got {}", kind);
        if (kind == "card") out.cards_ = true;
        if (kind == "mail") TRY(add(MAIL, "mail"));
        if (kind == "token") {
            TRY(add(TOKEN, "token"));
            out.secret_names_ = TRY(model::Pattern::make(fmt::format("(?i)(?:^token|{})$", SECRET_WORDS)));
            out.named_ = TRY(NamedSecrets::make());
        }
    }
    for (const std::string& regex : config.secret_patterns)
        TRY(add(regex, "secret").context("span.secret_patterns"));
    out.config_ = std::move(config);
    return out;
}

std::optional<std::string> SpanRules::scrub(std::string_view text) const {
    std::optional<std::string> out;
    if (cards_ && find_card(text)) out = replace_cards(text);
    for (const Finder& finder : finders_) {
        const std::string_view now = out ? std::string_view(*out) : text;
        if (!finder.pattern.found_in(now)) continue;
        const Result<std::string> changed =
            finder.pattern.replace_all(now, fmt::format("[{}]", finder.kind), SCRUBBED_BYTES_MAX);
        out = changed.ok() ? *changed : fmt::format("[{}]", finder.kind);
        count(finder.kind);
    }
    if (!named_) return out;
    if (std::optional<std::string> clean = named_->scrub(out ? std::string_view(*out) : text)) {
        out = std::move(clean);
        count("token");
    }
    return out;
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
        if (rules_.finders_.empty() && !rules_.cards_) return changed_;
        for (size_t i = 0; i < batch_.resources.size(); ++i)
            scrub(batch_.resources[i].attributes, {.service = services[i], .operation = ""});
        for (const model::SpanScope& scope : batch_.scopes)
            scrub(scope.attributes, {.service = services[scope.resource], .operation = ""});
        for (model::Span& span : batch_.spans)
            scrub(span, {.service = services[batch_.scopes[span.scope].resource], .operation = span.name});
        return changed_;
    }

  private:
    void change(model::Span& span, std::string_view service) {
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
        if (!changed) return;
        changed_ = true;
        span.attributes = {static_cast<uint32_t>(batch_.attributes.size()), static_cast<uint32_t>(attributes.size())};
        batch_.attributes.insert(batch_.attributes.end(), attributes.begin(), attributes.end());
    }

    /// What the span has under the new name stays as it is.
    static bool change(const AttributeChange& rule, std::vector<Attribute>& attributes) {
        const auto find = [&](std::string_view key) {
            return std::find_if(attributes.begin(), attributes.end(),
                                [&](const Attribute& one) { return one.key == key; });
        };
        const auto at = find(rule.attribute);
        const bool there = at != attributes.end();
        switch (rule.kind) {
            case AttributeChange::Kind::add:
                if (there) return false;
                attributes.push_back({.key = rule.attribute, .value = {.kind = ValueKind::text, .text = rule.value}});
                return true;
            case AttributeChange::Kind::rename:
                if (!there || find(rule.value) != attributes.end()) return false;
                at->key = rule.value;
                return true;
            case AttributeChange::Kind::drop:
                if (there) attributes.erase(at);
                return there;
        }
        return false;
    }

    void scrub(model::Span& span, const Place& place) {
        scrub(span.attributes, place);
        for (uint32_t i = 0; i < span.events.count; ++i) {
            model::SpanEvent& event = batch_.events[span.events.begin + i];
            scrub(event.attributes, place);
            scrub(event.name, place);
        }
        for (const model::SpanLink& link : batch_.links_of(span))
            scrub(link.attributes, place);
        scrub(span.status_message, place);
        scrub(span.name, place);
    }

    void scrub(std::string_view& text, const Place& place) {
        if (text.empty() || rules_.kept(place, "")) return;
        std::optional<std::string> clean = rules_.scrub(text);
        if (!clean) return;
        text = texts_.emplace_back(std::move(*clean));
        found(place, "");
    }

    void found(const Place& place, std::string_view attribute) {
        span_secret_places.at({std::string(place.service), std::string(attribute)}).add();
        changed_ = true;
    }

    void scrub(Rows rows, const Place& place) {
        for (uint32_t i = 0; i < rows.count; ++i) {
            Attribute& attribute = batch_.attributes[rows.begin + i];
            AttributeValue& value = attribute.value;
            if (value.kind == ValueKind::none || value.kind == ValueKind::boolean || value.kind == ValueKind::real)
                continue;
            if (rules_.kept(place, attribute.key)) continue;
            if (rules_.secret_names_ && rules_.secret_names_->found_in(attribute.key)) {
                count("token");
                value = {.kind = ValueKind::text, .text = "[token]"};
                found(place, attribute.key);
                continue;
            }
            // numbers, lists and maps with a secret become texts
            const bool as_it_is = value.kind == ValueKind::text || value.kind == ValueKind::bytes;
            std::string text;
            if (!as_it_is) codec::append_text(text, value);
            std::optional<std::string> clean = rules_.scrub(as_it_is ? value.text : text);
            if (!clean) continue;
            value = {.kind = as_it_is ? value.kind : ValueKind::text, .text = texts_.emplace_back(std::move(*clean))};
            found(place, attribute.key);
        }
    }

    const SpanRules& rules_;
    SpanBatch& batch_;
    std::deque<std::string>& texts_;
    bool changed_ = false;
};

bool SpanRules::apply(SpanBatch& batch, std::deque<std::string>& texts) const {
    return !config_.empty() && Run(*this, batch, texts).run();
}

}  // namespace belfry::ingest
