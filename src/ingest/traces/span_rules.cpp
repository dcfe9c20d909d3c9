#include "ingest/traces/span_rules.h"

#include "codec/otlp_value.h"
#include "ingest/traces/encoded_secrets.h"
#include "ingest/traces/stats.h"
#include "model/log_lines.h"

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

/// Letters include the accented Latin ones, Greek and Cyrillic.
constexpr const char* MAIL =
    R"(((?:\x1b|\\u001b)\[[0-9;]*m)?)"
    R"([A-Za-z0-9\x{C0}-\x{52F}._%+-]+@(?:[A-Za-z0-9\x{C0}-\x{52F}-]+\.)+[A-Za-z\x{C0}-\x{52F}]{2,})";
/// No top-level domains: logo@2x.png and getty@tty1.service are not email addresses.
constexpr std::string_view FILE_TYPES[] = {"png", "jpg", "jpeg", "gif",     "webp",   "avif",
                                           "svg", "js",  "css",  "service", "socket", "timer"};
/// JSON web tokens; what follows "Bearer" and "Basic"; keys of GitHub, GitLab, Slack, AWS, Google, Stripe and OpenAI;
/// private keys as files have them. Each alternative needs a keyword in secret_prefilter.cpp.
constexpr const char* TOKEN =
    R"((?:((?:\x1b|\\u001b)\[[0-9;]*m)|\b))"  // the group of MAIL and TOKEN is a preceding color sequence, which is kept
    R"((?:eyJ[\w-]{8,}\.[\w-]{8,}\.[\w-]*|[Bb]earer +[\w.~+/-]{16,}=*|[Bb]asic +[A-Za-z0-9+/]{12,}={1,2})"
    R"(|gh[pousr]_[A-Za-z0-9]{36,}|github_pat_\w{22,}|glpat-[\w-]{20,}|xox[abposr]-[A-Za-z0-9-]{10,})"
    R"(|(?:AKIA|ASIA)[0-9A-Z]{16}\b|AIza[\w-]{35}|[sr]k_(?:live|test)_[A-Za-z0-9]{16,}|sk-[\w-]{20,})"
    R"(|bf_[ailr]_\w{20,}))"  // Belfry's own keys
    R"(|-----BEGIN [A-Z ]*PRIVATE KEY-----(?:[^-]|-[^-])*(?:-----END [A-Z ]*PRIVATE KEY-----)?)";

/// A replaced secret is shorter than 16 bytes and may take the place of a single one.
constexpr size_t SCRUBBED_BYTES_MAX = 256ULL << 20;

bool fits(const std::string& wanted, std::string_view found) {
    return wanted.empty() || wanted == found;
}

/// The position of the next `@` that belongs to a file name, or the end of the text.
size_t next_file_name(std::string_view text, size_t from) {
    const auto ends_name = [](unsigned char c) { return c < 0x80 && std::isalnum(c) == 0 && c != '.' && c != '-'; };
    for (size_t at = text.find('@', from); at != text.npos; at = text.find('@', at + 1)) {
        std::string_view name = text.substr(at + 1);
        name = name.substr(0, static_cast<size_t>(std::find_if(name.begin(), name.end(), ends_name) - name.begin()));
        name = name.substr(0, name.find_last_not_of('.') + 1);
        const size_t dot = name.rfind('.');
        const bool is_file =
            dot != name.npos && std::count(std::begin(FILE_TYPES), std::end(FILE_TYPES), name.substr(dot + 1)) > 0;
        // ann@example.org.png still contains an address
        const bool has_domain =
            is_file && std::isdigit(static_cast<unsigned char>(name[0])) == 0 && name.find('.') < dot;
        if (is_file && !has_domain) return at;
    }
    return text.size();
}

/// Nothing when there is no match.
std::optional<std::string> replace_matches(const model::Pattern& pattern,
                                           std::string_view kind,
                                           std::string_view text) {
    if (!pattern.found_in(text)) return std::nullopt;
    const std::string mark = fmt::format("[{}]", kind);
    const std::string replacement = kind == "secret" ? mark : "$1" + mark;
    std::string out;
    for (size_t begin = 0; begin < text.size();) {
        const size_t end = kind == "mail" ? next_file_name(text, begin + 1) : text.size();
        const Result<std::string> changed =
            pattern.replace_all(text.substr(begin, end - begin), replacement, SCRUBBED_BYTES_MAX);
        out += changed.ok() ? *changed : mark;
        begin = end;
    }
    if (out == text) return std::nullopt;
    return out;
}

}  // namespace

struct SpanRules::Place {
    std::string_view service;
    std::string_view operation;
};

Result<SpanRules> SpanRules::make(SpanRulesConfig config, CounterFamily* redactions, std::string_view words) {
    SpanRules out;
    out.redactions_ = redactions != nullptr ? redactions : &span_secrets;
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
            out.secret_names_ = TRY(model::Pattern::make(fmt::format(
                R"((?i)(?:^token|^pass|(?:^|[_.])(?-i:[Pp]wd)|\bcookies\.[^.]+|options[_.]auth|{}\]?)(?:[_.][0-9]+)?$)",
                SECRET_WORDS)));
            out.named_ = TRY(NamedSecrets::make(words));
        }
    }
    for (const std::string& regex : config.secret_patterns)
        TRY(add(regex, "secret").context("span.secret_patterns"));
    out.config_ = std::move(config);
    return out;
}

std::optional<std::string> SpanRules::scrub(std::string_view text, std::string_view name) const {
    if (finders_.empty() && !cards_) return std::nullopt;
    std::optional<std::string> out = scrub_plain(text, name);
    const Redact plain = [this, &name](std::string_view decoded) { return scrub_plain(decoded, name); };
    if (auto clean = redact_encoded(out ? std::string_view(*out) : text, plain)) out = std::move(clean);
    return out;
}

std::optional<std::string> SpanRules::scrub_plain(std::string_view text, std::string_view name) const {
    std::optional<std::string> out;
    if (cards_ && find_card(text, 0, name)) out = replace_cards(text, name);
    for (const Finder& finder : finders_)
        if (auto clean = replace_matches(finder.pattern, finder.kind, out ? std::string_view(*out) : text)) {
            out = std::move(clean);
            count(finder.kind);
        }
    if (!named_) return out;
    if (std::optional<std::string> clean = named_->scrub(out ? std::string_view(*out) : text, name)) {
        out = std::move(clean);
        count("token");
    }
    return out;
}

void SpanRules::count(std::string_view kind) const {
    redactions_->at({std::string(kind)}).add();
}

std::string SpanRules::replace_cards(std::string_view text, std::string_view name) const {
    std::string out;
    size_t at = 0;
    for (auto card = find_card(text, 0, name); card; card = find_card(text, at, name)) {
        out.append(text.substr(at, card->begin - at)).append("[card]");
        at = card->begin + card->size;
        count("card");
    }
    return out.append(text.substr(at));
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

    void scrub(Rows rows, const Place& place) {
        for (uint32_t i = 0; i < rows.count; ++i) {
            Attribute& attribute = batch_.attributes[rows.begin + i];
            AttributeValue& value = attribute.value;
            if (value.kind == ValueKind::none || value.kind == ValueKind::boolean) continue;
            if (rules_.kept(place, attribute.key)) continue;
            if (rules_.names_secret(attribute.key)) {
                rules_.count("token");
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
