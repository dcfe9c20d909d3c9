#include "query/span_groups.h"

#include "model/entity.h"
#include "model/span_meaning.h"
#include "model/span_text.h"

#include <map>
#include <set>

namespace belfry::query {
namespace {

using model::Meaning;
using model::SpanBatch;
using model::SpanKind;

constexpr size_t TEXT_BYTES_MAX = 300;  // of a part
constexpr size_t DETAIL_BYTES_MAX = 16'000;
constexpr uint64_t GROUP_BYTES = 1'000;  // in memory, about
constexpr uint64_t TOLD_BYTES = 120;

bool is_word(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || c == '$';
}

std::string_view cut(std::string_view text, size_t bytes) {
    if (text.size() <= bytes) return text;
    while (bytes > 0 && (static_cast<uint8_t>(text[bytes]) & 0xC0) == 0x80)
        --bytes;  // not within a character
    return text.substr(0, bytes);
}

/// "order 4711 of 3" and "order 4712 of 5" are one: "order # of #".
std::string without_numbers(std::string_view text) {
    std::string out;
    for (const char c : cut(text, TEXT_BYTES_MAX)) {
        const bool digit = c >= '0' && c <= '9';
        if (!digit)
            out += c;
        else if (!out.ends_with('#'))
            out += '#';
    }
    return out;
}

/// The same of a query, whose names and parameters keep their digits: `SELECT * FROM t2 WHERE a = $1 LIMIT #`.
std::string without_values(std::string_view query) {
    std::string out;
    bool in_word = false;
    for (const char c : cut(query, TEXT_BYTES_MAX)) {
        const bool digit = c >= '0' && c <= '9';
        if (!digit || in_word) {
            out += c;
            in_word = in_word ? digit || is_word(c) : is_word(c);
        } else if (!out.ends_with('#')) {
            out += '#';
        }
    }
    return out;
}

std::string part(std::string_view text) {
    return std::string(cut(text, TEXT_BYTES_MAX));
}

/// "orders.example.org" of "https://orders.example.org:444/a?b".
std::string_view host_of(std::string_view url) {
    const size_t scheme = url.find("://");
    if (scheme == std::string_view::npos) return {};
    url.remove_prefix(scheme + 3);
    url = url.substr(0, url.find_first_of("/?#"));
    url.remove_prefix(url.rfind('@') + 1);  // npos + 1 is 0
    const size_t port = url.find(':', url.find(']') == std::string_view::npos ? 0 : url.find(']'));
    return url.substr(0, port);
}

model::SpanId span_id_of(std::string_view hex) {
    model::SpanId out{};
    const auto id = model::parse_trace_id(hex);  // a longer one, whose first half is empty
    if (id.ok()) std::copy(id->end() - out.size(), id->end(), out.begin());
    return out;
}

/// A span, and the service, type and message of an exception.
using ExceptionAt = std::tuple<model::SpanId, std::string_view, std::string_view, std::string_view>;

ExceptionAt exception_at(const SpanBatch& trace, const model::Span& span, const model::SpanEvent& event) {
    const auto attributes = trace.attributes_of(event.attributes);
    return {span.span_id, model::service_of(trace, span), model::text_of_meaning(attributes, Meaning::exception_type),
            model::text_of_meaning(attributes, Meaning::exception_message)};
}

/// Each exception at all ancestors of its span, which record it again as it propagates.
std::set<ExceptionAt> propagated_in(const SpanBatch& trace) {
    constexpr int DEPTH_MAX = 32;
    std::map<model::SpanId, model::SpanId> parents;
    for (const model::Span& span : trace.spans)
        parents.emplace(span.span_id, span.parent_id);
    std::set<ExceptionAt> out;
    for (const model::Span& span : trace.spans) {
        for (const model::SpanEvent& event : trace.events_of(span)) {
            ExceptionAt at = exception_at(trace, span, event);
            model::SpanId& ancestor = std::get<0>(at);
            for (int depth = 0; depth < DEPTH_MAX && parents.contains(ancestor); ++depth) {
                ancestor = parents[ancestor];
                if (ancestor == span.span_id || !out.insert(at).second) break;
            }
        }
    }
    return out;
}

class Grouper {
  public:
    Grouper(const GroupQuery& query, Budget& budget) : query_(query), budget_(budget) {}

    /// Takes what has the key numbered so, and none of those before it.
    Status add(const SpanBatch& trace, size_t key) {
        if (query_.by == SpanGrouping::outside) answered_ = answered_in(trace);
        const auto propagated = query_.by == SpanGrouping::exceptions ? propagated_in(trace) : std::set<ExceptionAt>();
        for (const model::Span& span : trace.spans) {
            if (span.start_ns < query_.from_ns || span.start_ns > query_.to_ns) continue;
            const std::string_view service = model::service_of(trace, span);
            if (!query_.service.empty() && service != query_.service) continue;
            if (!query_.environment.empty() &&
                is_excluded(model::identify(trace.attributes_of(trace.resource_of(span).attributes))))
                continue;
            if (query_.by == SpanGrouping::exceptions) {
                for (const model::SpanEvent& event : trace.events_of(span))
                    if (first_key(trace.attributes_of(event.attributes)) == key &&
                        !propagated.contains(exception_at(trace, span, event)))
                        TRY(add_exception(trace, span, event, service));
            } else if (first_key(trace.attributes_of(span.attributes)) == key) {
                TRY(add_call(trace, span, service));
            }
        }
        return {};
    }

    /// An exception that a program has logged.
    Status add_line(const LogLine& line) {
        const auto any_of = [&](std::initializer_list<std::string_view> names) -> std::string_view {
            for (const model::Label& label : line.metadata)
                if (std::find(names.begin(), names.end(), label.name) != names.end()) return label.value;
            return {};
        };
        const std::string_view type = any_of({"exception.type", "exception_type"});
        const std::string_view message = any_of({"exception.message", "exception_message"});
        if (type.empty() && message.empty()) return {};
        const std::string_view service = line.stream.get("service_name");
        if (!query_.service.empty() && service != query_.service) return {};
        model::Span span;
        if (const auto id = model::parse_trace_id(any_of({"trace_id", "traceid"})); id.ok()) span.trace_id = *id;
        span.span_id = span_id_of(any_of({"span_id", "spanid"}));
        span.start_ns = span.end_ns = line.time_ns;
        if (const auto known =
                told_.find({span.trace_id, std::string(service), std::string(model::unqualified_type(type))});
            known != told_.end() && known->second > 0) {
            --known->second;
            return {};
        }
        std::string detail(message);
        if (const auto stack = any_of({"exception.stacktrace", "exception_stacktrace"}); !stack.empty())
            detail.append("\n").append(cut(stack, DETAIL_BYTES_MAX));
        return add(span, service, {part(type), without_numbers(message), ""}, std::move(detail), true);
    }

    /// Attributes by which such spans are found.
    [[nodiscard]] std::span<const std::string_view> keys() const {
        static constexpr std::string_view EXCEPTION[] = {"exception.type", "exception.message", "error.kind"};
        switch (query_.by) {
            case SpanGrouping::exceptions: return EXCEPTION;
            case SpanGrouping::databases: return model::names_of(Meaning::db_system);
            case SpanGrouping::queues: return model::names_of(Meaning::messaging_system);
            case SpanGrouping::outside: break;
        }
        return {};
    }

    std::vector<SpanGroup> take() {
        std::vector<SpanGroup> out;
        for (auto& [key, group] : groups_)
            out.push_back(std::move(group));
        std::stable_sort(out.begin(), out.end(),
                         [](const SpanGroup& a, const SpanGroup& b) { return a.count > b.count; });
        return out;
    }

  private:
    using Parts = std::array<std::string, GROUP_PARTS_MAX>;

    [[nodiscard]] bool is_excluded(const model::EntityIdentity& sender) const {
        return !sender.environment().empty() && sender.environment() != query_.environment;
    }

    [[nodiscard]] size_t first_key(std::span<const model::Attribute> attributes) const {
        const auto all = keys();
        for (size_t i = 0; i < all.size(); ++i)
            for (const model::Attribute& attribute : attributes)
                if (attribute.key == all[i]) return i;
        return all.size();
    }

    Status add(const model::Span& span, std::string_view service, Parts parts, std::string detail, bool failed) {
        const auto [at, fresh] = groups_.try_emplace({std::string(service), parts});
        SpanGroup& group = at->second;
        if (fresh) {
            TRY(budget_.charge_memory(GROUP_BYTES));
            group.service = service;
            group.parts = std::move(parts);
            group.first_ns = span.start_ns;
            group.last_ns = INT64_MIN;
        }
        const int64_t duration_ns = model::duration_ns_of(span);
        ++group.count;
        if (failed) ++group.errors;
        group.total_ns += duration_ns;
        group.max_ns = std::max(group.max_ns, duration_ns);
        group.durations.add(static_cast<double>(duration_ns), 1);
        group.first_ns = std::min(group.first_ns, span.start_ns);
        if (span.start_ns < group.last_ns) return {};
        group.last_ns = span.start_ns;
        group.trace_id = span.trace_id;
        group.span_id = span.span_id;
        group.detail = std::move(detail);
        return {};
    }

    Status add_exception(const SpanBatch& trace,
                         const model::Span& span,
                         const model::SpanEvent& event,
                         std::string_view service) {
        const auto attributes = trace.attributes_of(event.attributes);
        const std::string_view message = model::text_of_meaning(attributes, Meaning::exception_message);
        std::string detail(message);
        if (const auto stack = model::text_of_meaning(attributes, Meaning::exception_stacktrace); !stack.empty())
            detail.append("\n").append(cut(stack, DETAIL_BYTES_MAX));
        const std::string_view type = model::text_of_meaning(attributes, Meaning::exception_type);
        TRY(budget_.charge_memory(TOLD_BYTES));
        ++told_[{span.trace_id, std::string(service), std::string(model::unqualified_type(type))}];
        return add(span, service, {part(type), without_numbers(message), ""}, std::move(detail),
                   span.status == model::SpanStatus::error);
    }

    Status add_call(const SpanBatch& trace, const model::Span& span, std::string_view service) {
        const auto attributes = trace.attributes_of(span.attributes);
        const auto text = [&](Meaning meaning) { return model::text_of_meaning(attributes, meaning); };
        const bool failed = span.status == model::SpanStatus::error;
        switch (query_.by) {
            case SpanGrouping::databases: {
                if (span.kind == SpanKind::server || span.kind == SpanKind::consumer) return {};
                const std::string_view query = text(Meaning::db_query);
                const std::string what =
                    fmt::format("{} {}", text(Meaning::db_operation), text(Meaning::db_collection));
                const std::string_view shown = !query.empty() ? query : what.size() > 1 ? what : span.name;
                return add(span, service,
                           {part(text(Meaning::db_system)), part(text(Meaning::db_namespace)), without_values(shown)},
                           std::string(cut(shown, DETAIL_BYTES_MAX)), failed);
            }
            case SpanGrouping::queues: {
                const bool sends = span.kind == SpanKind::producer || span.kind == SpanKind::client;
                return add(span, service,
                           {part(text(Meaning::messaging_system)), part(text(Meaning::messaging_destination)),
                            sends ? "send" : "process"},
                           {}, failed);
            }
            default: break;
        }
        if (span.kind != SpanKind::client || answered_.contains(span.span_id)) return {};
        if (!text(Meaning::db_system).empty() || !text(Meaning::messaging_system).empty()) return {};
        std::string who(text(Meaning::server_address));
        if (who.empty()) who = host_of(text(Meaning::url));
        if (who.empty()) who = text(Meaning::peer_service);
        return who.empty() ? Status() : add(span, service, {part(who), "", ""}, {}, failed);
    }

    /// Spans that have an answer within the trace: a child of another service, or one that shares the id.
    static std::set<model::SpanId> answered_in(const SpanBatch& trace) {
        std::set<model::SpanId> out;
        for (const model::Span& span : trace.spans) {
            if (span.kind != SpanKind::server && span.kind != SpanKind::consumer) continue;
            out.insert(span.parent_id);
            out.insert(span.span_id);
        }
        return out;
    }

    const GroupQuery& query_;
    Budget& budget_;
    std::map<std::pair<std::string, Parts>, SpanGroup> groups_;
    std::set<model::SpanId> answered_;
    std::map<std::tuple<model::TraceId, std::string, std::string>, uint32_t> told_;  // by trace, service and type
};

}  // namespace

Result<std::vector<SpanGroup>> group_spans(const TraceSource& source,
                                           const GroupQuery& query,
                                           Context& context,
                                           const LogSource* logs) {
    Grouper groups(query, context);
    TraceScan scan{.from_ns = query.from_ns, .to_ns = query.to_ns, .conditions = {}};
    SpanCondition& has = scan.conditions.emplace_back();
    if (query.by == SpanGrouping::outside) {
        has.field = SpanField::kind;
        has.value.kind = model::ValueKind::integer;
        has.value.integer = static_cast<int64_t>(SpanKind::client);
    } else {
        has.scope = query.by == SpanGrouping::exceptions ? AttributeScope::event : AttributeScope::span;
        has.op = SpanOperator::exists;
    }
    if (!query.service.empty()) {
        SpanCondition& service = scan.conditions.emplace_back();
        service.field = SpanField::service;
        service.value.kind = model::ValueKind::text;
        service.value.text = query.service;
    }
    const auto keys = groups.keys();
    for (size_t key = 0; key < std::max<size_t>(1, keys.size()); ++key) {
        if (!keys.empty()) scan.conditions[0].key = keys[key];
        Status added;
        TRY(source.scan(context, scan, [&](const SpanBatch& trace) {
            added = groups.add(trace, key);
            return added.ok();
        }));
        TRY(std::move(added));
    }
    if (logs == nullptr || query.by != SpanGrouping::exceptions) return groups.take();
    Status added;
    const LogScan lines{.from_ns = query.from_ns, .to_ns = query.to_ns, .levels = {"warn", "error", "fatal"}};
    TRY(logs->scan(context, lines, LogOrder::any, [&](const LogLine& line) {
        added = groups.add_line(line);
        return added.ok();
    }));
    TRY(std::move(added));
    return groups.take();
}

}  // namespace belfry::query
