#include "ingest/traces/config_keys.h"

#include "ingest/traces/span_config.h"
#include "ingest/traces/span_limits_config.h"
#include "ingest/traces/span_rules_config.h"

namespace belfry::ingest {

using namespace schema;

namespace {

Result<SecretException> read_exception(const RawTable& table) {
    SecretException out;
    for (const auto& [name, value] : table) {
        if (name == "service") {
            out.service = value;
        } else if (name == "operation") {
            out.operation = value;
        } else if (name == "attribute") {
            out.attribute = value;
        } else {
            return make_error(Code::invalid, "unknown field in span.secrets_kept: {}", name);
        }
    }
    if (out.service.empty() && out.operation.empty() && out.attribute.empty())
        return make_error(Code::invalid, "span.secrets_kept needs a service, an operation or an attribute");
    return out;
}

RawTable write_exception(const SecretException& one) {
    RawTable out;
    for (const auto& [name, value] :
         {std::pair{"service", &one.service}, {"operation", &one.operation}, {"attribute", &one.attribute}})
        if (!value->empty()) out.emplace_back(name, *value);
    return out;
}

struct ChangeWords {
    std::string_view kind;
    std::string_view value;  // "" has none
};
constexpr ChangeWords CHANGES[] = {{"add", "value"}, {"rename", "to"}, {"drop", ""}};  // as in AttributeChange::Kind

Result<AttributeChange> read_change(const RawTable& table) {
    AttributeChange out;
    std::string_view wanted;
    std::string_view found;
    for (const auto& [name, value] : table) {
        const auto kind = std::find_if(
            std::begin(CHANGES), std::end(CHANGES),
            [wanted_kind = std::string_view(name)](const ChangeWords& words) { return words.kind == wanted_kind; });
        if (name == "service") {
            out.service = value;
        } else if (kind != std::end(CHANGES)) {
            if (!out.attribute.empty())
                return make_error(Code::invalid, "a rule in span.changes must have only one of add, rename and drop");
            out.kind = static_cast<AttributeChange::Kind>(kind - std::begin(CHANGES));
            out.attribute = value;
            wanted = kind->value;
        } else if (name == "value" || name == "to") {
            found = name;
            out.value = value;
        } else {
            return make_error(Code::invalid, "unknown field in span.changes: {}", name);
        }
    }
    if (out.attribute.empty() || wanted != found)
        return make_error(Code::invalid, "a rule in span.changes needs add and value, rename and to, or drop");
    return out;
}

RawTable write_change(const AttributeChange& one) {
    const ChangeWords& words = CHANGES[static_cast<size_t>(one.kind)];
    RawTable out = {{std::string(words.kind), one.attribute}};
    if (!words.value.empty()) out.emplace_back(words.value, one.value);
    if (!one.service.empty()) out.emplace_back("service", one.service);
    return out;
}

constexpr std::string_view BEYOND[] = {"refuse", "thin"};  // as in ServiceLimit::Beyond

Result<ServiceLimit> read_limit(const RawTable& table) {
    constexpr uint64_t MOST = 1ULL << 40;
    ServiceLimit out;
    for (const auto& [name, value] : table) {
        const RawValue raw(value);
        if (name == "service") {
            out.service = value;
        } else if (name == "tenant") {
            out.tenant = value;
        } else if (name == "spans") {
            out.spans_per_s = TRY(as_count(raw, 1, MOST).context("spans"));
        } else if (name == "bytes") {
            out.bytes_per_s = TRY(as_bytes(raw, 1, MOST).context("bytes"));
        } else if (name == "beyond") {
            const std::string word = TRY(as_choice(raw, {BEYOND, BEYOND + std::size(BEYOND)}).context("beyond"));
            out.beyond = word == BEYOND[0] ? ServiceLimit::Beyond::refuse : ServiceLimit::Beyond::sample;
        } else {
            return make_error(Code::invalid, "unknown field in span.limits: {}", name);
        }
    }
    if (out.spans_per_s == 0 && out.bytes_per_s == 0)
        return make_error(Code::invalid, "a rule in span.limits needs spans or bytes, as a rate per second");
    return out;
}

RawTable write_limit(const ServiceLimit& one) {
    RawTable out;
    if (!one.service.empty()) out.emplace_back("service", one.service);
    if (!one.tenant.empty()) out.emplace_back("tenant", one.tenant);
    if (one.spans_per_s > 0) out.emplace_back("spans", std::to_string(one.spans_per_s));
    if (one.bytes_per_s > 0) out.emplace_back("bytes", std::to_string(one.bytes_per_s));
    out.emplace_back("beyond", BEYOND[static_cast<size_t>(one.beyond)]);
    return out;
}

}  // namespace

Keys<SpanConfig> span_keys() {
    return {
        count_key("span.attributes_max", "attributes", {16, 1'000'000}, &SpanConfig::attributes_max,
                  "Maximum number of attributes per span, including those of its events and links. Further attributes "
                  "are dropped."),
        bytes_key("span.bytes_max", {KIB, 64 * MIB}, &SpanConfig::span_bytes_max,
                  "Maximum total size of the strings in a span. Larger spans are truncated."),
        duration_key("span.future_max", {0, 1000 * YEAR}, &SpanConfig::future_ms_max,
                     "Spans that end further in the future than this are rejected."),
    };
}

Keys<SpanLimitsConfig> span_limit_keys() {
    return {
        tables_key(
            "span.limits", "tables {service, tenant, spans, bytes, beyond}", &SpanLimitsConfig::limits, read_limit,
            write_limit,
            "Rate limits per service, in spans and bytes per second. A rule without a service applies to each other "
            "service separately. Above the limit, spans are rejected (refuse) or whole traces are sampled out (thin)."),
    };
}

Keys<SpanRulesConfig> span_rule_keys() {
    return {
        tables_key("span.changes", "tables {add, value}, {rename, to} or {drop}, and service",
                   &SpanRulesConfig::changes, read_change, write_change,
                   "Span attributes to add, rename or drop before storage. A rule with a service applies to that "
                   "service only."),
        switch_key("span.redact_credentials", &SpanRulesConfig::redact_credentials,
                   "Redact credentials with an unambiguous syntax in spans and log lines, such as Authorization "
                   "headers and passwords in URLs."),
        list_key("span.secrets", "card, mail, token", &SpanRulesConfig::secrets,
                 "Further secrets to redact in spans and log lines: card numbers, email addresses, and values that may "
                 "be tokens."),
        list_key("span.secret_names", "name", &SpanRulesConfig::secret_names,
                 "Additional field names whose values are redacted in spans, log lines and captured data. Each matches "
                 "the last words of a name, ignoring case and separators."),
        list_key("span.secret_patterns", "regular expression", &SpanRulesConfig::secret_patterns,
                 "Additional patterns to redact, in RE2 syntax."),
        tables_key("span.secrets_kept", "tables {service, operation, attribute}", &SpanRulesConfig::secrets_kept,
                   read_exception, write_exception,
                   "Exemptions from redaction. A rule applies when all of its fields match."),
    };
}

}  // namespace belfry::ingest
