#include "events/extractor.h"

#include "base/ascii.h"
#include "base/hash.h"
#include "base/json.h"
#include "base/time_units.h"
#include "base/utf8.h"
#include "events/stack_trace.h"
#include "model/span_meaning.h"
#include "model/span_parts.h"
#include "model/span_text.h"

#include <algorithm>
#include <utility>

namespace belfry::events {
namespace {

constexpr size_t CACHED_SENDERS_MAX = 20'000;
constexpr size_t CACHED_EXCEPTIONS_MAX = 1'000;
constexpr size_t ACTIVITY_PERIODS_MAX = 100'000;
constexpr int64_t ACTIVITY_GAP_MS = 10'000;  // a longer pause begins another period
constexpr size_t FINGERPRINT_FRAMES = 3;
constexpr size_t NAME_BYTES_MAX = 200;
constexpr size_t EXAMPLE_MESSAGE_BYTES_MAX = 500;
constexpr size_t EXAMPLE_STACK_BYTES_MAX = 8'000;
constexpr std::string_view VERSION_FIELD = "service_version";

/// Valid UTF-8, so that it is the same after it was stored as JSON.
std::string_view first_line(std::string_view text, size_t bytes_max) {
    text = text.substr(0, bytes_max);
    return trim_blanks(text.substr(0, std::min({text.find('\r'), text.find('\n'), utf8_prefix(text)})));
}

/// The innermost frames are at the start or at the end, depending on the language.
std::string shorten_stack(std::string_view text) {
    constexpr size_t half = EXAMPLE_STACK_BYTES_MAX / 2;
    if (text.size() <= EXAMPLE_STACK_BYTES_MAX) return std::string(text);
    return fmt::format("{}\n[{} bytes omitted]\n{}", text.substr(0, half), text.size() - 2 * half,
                       text.substr(text.size() - half));
}

/// The innermost frames of the application, or of libraries if it has none. Recursion counts once.
std::vector<std::string> significant_frames(const std::vector<StackFrame>& frames) {
    std::vector<std::string> out;
    out.reserve(FINGERPRINT_FRAMES);
    for (const bool is_library : {false, true}) {
        for (const StackFrame& frame : frames) {
            if (frame.is_library != is_library || out.size() == FINGERPRINT_FRAMES) continue;
            std::string name = normalize_frame(frame);
            if (std::find(out.begin(), out.end(), name) == out.end()) out.push_back(std::move(name));
        }
        if (!out.empty()) break;
    }
    return out;
}

/// "com.shop" in Java, "Shop" in .NET and PHP.
std::string_view root_package(std::string_view function) {
    const size_t dot = function.find('.');
    const bool is_domain = dot != std::string_view::npos && function.front() >= 'a';
    return function.substr(0, is_domain ? function.find('.', dot + 1) : dot);
}

/// Java frames have no path, so an unknown library looks like the application and can fill all significant frames.
/// The innermost frames of the next packages tell its callers apart.
uint64_t hash_calling_packages(const std::vector<StackFrame>& frames, uint64_t hash) {
    std::vector<std::string_view> packages;
    for (const StackFrame& frame : frames) {
        if (frame.is_library) continue;
        const std::string_view package = root_package(frame.function);
        if (std::find(packages.begin(), packages.end(), package) != packages.end()) continue;
        if (!packages.empty()) hash = hash64(normalize_frame(frame), hash);
        packages.push_back(package);
        if (packages.size() == FINGERPRINT_FRAMES) break;
    }
    return hash;
}

Origin origin_of(std::string_view tenant, model::EntityIdentity identity) {
    if (identity.service().empty()) identity.add(model::ENTITY_SERVICE_LABEL, model::UNKNOWN_SERVICE);
    Origin out{std::string(tenant), identity.entities(), std::string(first_line(identity.version(), NAME_BYTES_MAX))};
    for (const model::EntityRef& entity : out.entities)
        out.place = hash64(entity.name, out.place);
    return out;
}

uint64_t hash_of_value(const model::AttributeValue& value, uint64_t seed) {
    return hash64(value.text, seed + static_cast<uint64_t>(value.integer));
}

std::string_view field_of_line(std::span<const model::Label> fields, std::string_view name) {
    for (const model::Label& field : fields)
        if (field.name == name) return field.value;
    return {};
}

bool is_multiline(std::string_view text) {
    return text.find('\n') < text.size() - 1;
}

/// The longest multiline string in a line of JSON or logfmt, unescaped.
std::string quoted_stack(std::string_view text) {
    if (text.find("\\n") == std::string_view::npos) return {};
    std::string_view longest;
    for (size_t open = text.find('"'); open != std::string_view::npos;) {
        size_t close = open + 1;
        while (close < text.size() && text[close] != '"')
            close += text[close] == '\\' ? 2U : 1U;
        const std::string_view quoted = text.substr(open, close + 1 - open);
        if (quoted.size() > longest.size() && quoted.find("\\n") != std::string_view::npos) longest = quoted;
        open = text.find('"', close + 1);
    }
    if (longest.empty()) return {};
    const Result<JsonView> value = JsonView::parse(longest);
    return value.ok() ? value->as_string().value_or("") : "";
}

std::vector<Report> clamp_report_times(std::vector<Report> reports, int64_t now_ms) {
    constexpr int64_t CLOCK_SKEW_MS_MAX = 600'000;
    for (Report& report : reports)
        report.time_ns = std::clamp<int64_t>(report.time_ns, 0, ns_of_ms(now_ms + CLOCK_SKEW_MS_MAX));
    return reports;
}

}  // namespace

Extractor::Sender& Extractor::sender_of(std::string_view tenant, std::span<const model::Attribute> resource) {
    uint64_t key = hash64(tenant);
    for (const model::Attribute& attribute : resource)
        key = key * 31 + hash_of_value(attribute.value, attribute.key.size());
    if (senders_.size() >= CACHED_SENDERS_MAX) senders_.clear();
    Sender& out = senders_[key];
    if (out.origin) return out;
    Origin origin = origin_of(tenant, model::identify(resource));
    for (const auto& [name, value] : resource)
        if (name == "service.instance.id" || name == "process.pid" || name == "container.id")
            origin.process += hash_of_value(value, origin.place);
    out.origin = std::make_shared<const Origin>(std::move(origin));
    return out;
}

Extractor::Sender& Extractor::sender_of(std::string_view tenant, std::string_view stream, std::string_view version) {
    if (senders_.size() >= CACHED_SENDERS_MAX) senders_.clear();
    Sender& out = senders_[hash64(stream, hash64(version, hash64(tenant)))];
    if (out.origin) return out;
    model::EntityIdentity identity = model::identify(model::LabelsView(stream));
    identity.add(VERSION_FIELD, version);
    out.origin = std::make_shared<const Origin>(origin_of(tenant, identity));
    return out;
}

void Extractor::add_activity(Sender& sender, Activity period) {
    if (sender.origin->version.empty() && sender.origin->process == 0) return;
    const bool is_full = activity_.size() >= ACTIVITY_PERIODS_MAX;
    if (sender.activity < activity_.size() && activity_[sender.activity].origin == sender.origin) {
        Activity& latest = activity_[sender.activity];
        if (is_full || period.first_ms <= latest.last_ms + ACTIVITY_GAP_MS) {
            latest.first_ms = std::min(latest.first_ms, period.first_ms);
            latest.last_ms = std::max(latest.last_ms, period.last_ms);
            latest.count += period.count;
            return;
        }
    }
    if (is_full) return;
    sender.activity = activity_.size();
    period.origin = sender.origin;
    activity_.push_back(std::move(period));
}

std::vector<Activity> Extractor::take_activity() {
    return std::exchange(activity_, {});
}

void Extractor::forget_examples() {
    parsed_.clear();
    examples_.clear();
}

std::vector<Report> Extractor::add(std::string_view tenant, const model::SpanBatch& batch, int64_t now_ms) {
    std::vector<Report> out;
    for (size_t i = 0; i < batch.spans.size();) {
        const size_t begin = i;
        const uint32_t resource = batch.scopes[batch.spans[i].scope].resource;
        Sender& sender = sender_of(tenant, batch.attributes_of(batch.resources[resource].attributes));
        int64_t first_ns = INT64_MAX;
        int64_t last_ns = 0;
        for (; i < batch.spans.size() && batch.scopes[batch.spans[i].scope].resource == resource; ++i) {
            const model::Span& span = batch.spans[i];
            first_ns = std::min(first_ns, span.start_ns);
            last_ns = std::max(last_ns, span.start_ns);
            if (span.events.count > 0) add_span_events(batch, span, sender, out);
        }
        add_activity(sender, {nullptr, std::min(first_ns / 1'000'000, now_ms), std::min(last_ns / 1'000'000, now_ms),
                              i - begin});
    }
    return clamp_report_times(std::move(out), now_ms);
}

void Extractor::add_span_events(const model::SpanBatch& batch,
                                const model::Span& span,
                                const Sender& sender,
                                std::vector<Report>& out) {
    using model::Meaning;
    for (const model::SpanEvent& event : batch.events_of(span)) {
        const auto attributes = batch.attributes_of(event.attributes);
        const std::string_view type = model::text_of_meaning(attributes, Meaning::exception_type);
        if (type.empty() && event.name != "exception") continue;
        Report report{.origin = sender.origin,
                      .time_ns = event.time_ns >= span.start_ns ? event.time_ns : span.start_ns,
                      .trace_id = span.trace_id,
                      .span_id = span.span_id,
                      .parent_id = span.parent_id,
                      .start_ns = span.start_ns,
                      .end_ns = span.end_ns};
        if (describe({type, model::text_of_meaning(attributes, Meaning::exception_message),
                      model::text_of_meaning(attributes, Meaning::exception_stacktrace)},
                     report))
            out.push_back(std::move(report));
    }
}

std::vector<Report> Extractor::add(const model::LogLines& lines, int64_t now_ms) {
    std::vector<Report> out;
    for (const model::LogLines::Stream& stream : lines.streams) {
        const auto all = lines.lines_of(stream);
        if (all.empty()) continue;
        if (const std::string_view version = field_of_line(lines.metadata_of(all.front()), VERSION_FIELD);
            !version.empty()) {
            const int64_t time_ms = std::min(all.front().time_ns / 1'000'000, now_ms);
            add_activity(sender_of(lines.tenant, stream.labels, version), {nullptr, time_ms, time_ms, 1});
        }
        for (const model::LogLines::Line& line : all) {
            // The level is the last field. A bare stack trace has none.
            const auto fields = lines.metadata_of(line);
            const bool has_level = !fields.empty() && fields.back().name == model::LEVEL_LABEL;
            const std::string_view level = has_level ? fields.back().value : "";
            if (level == "info" || level == "debug" || level == "trace") continue;
            if (!fields.empty() || is_multiline(line.text)) add_line(lines, stream.labels, line, out);
        }
    }
    return clamp_report_times(std::move(out), now_ms);
}

void Extractor::add_line(const model::LogLines& lines,
                         std::string_view stream,
                         const model::LogLines::Line& line,
                         std::vector<Report>& out) {
    const auto fields = lines.metadata_of(line);
    ExceptionText text;
    for (const auto& [name, value] : fields) {
        if (name == "exception_type") text.type = value;
        if (name == "exception_message") text.message = value;
        if (name.ends_with("stacktrace") || name.ends_with("stack_trace") || name.ends_with("stack"))
            text.stack = value;
    }
    const bool has_attributes = !text.type.empty() || !text.message.empty() || !text.stack.empty();
    if (text.stack.empty() && is_multiline(line.text)) text.stack = line.text;
    const std::string unescaped = text.stack.empty() ? quoted_stack(line.text) : "";
    if (text.stack.empty()) text.stack = unescaped;
    if (!has_attributes && text.stack.empty()) return;
    Report report{.origin = sender_of(lines.tenant, stream, field_of_line(fields, VERSION_FIELD)).origin,
                  .channel = has_attributes ? ReportChannel::log_attributes : ReportChannel::log_text,
                  .time_ns = line.time_ns};
    if (!describe(text, report)) return;
    if (const std::string_view trace_id = field_of_line(fields, "trace_id"); !trace_id.empty()) {
        if (const auto trace = model::parse_trace_id(trace_id); trace.ok()) report.trace_id = *trace;
        if (const auto span = model::parse_trace_id(field_of_line(fields, "span_id")); span.ok())
            std::copy(span->end() - report.span_id.size(), span->end(), report.span_id.begin());
    }
    out.push_back(std::move(report));
}

bool Extractor::describe(const ExceptionText& text, Report& report) {
    const model::EntityRef& entity = report.origin->service();
    const uint64_t service =
        hash64(entity.environment, hash64(entity.name_space, hash64(entity.name, hash64(report.origin->tenant))));
    report.text_hash = hash64(text.stack, hash64(text.message, hash64(text.type, service)));
    if (parsed_.size() >= CACHED_EXCEPTIONS_MAX) forget_examples();
    const auto [entry, is_new] = parsed_.try_emplace(report.text_hash);
    if (is_new) entry->second = parse(text, service);
    report.exception = entry->second.exception;
    report.identity = entry->second.identity;
    return report.exception != nullptr;
}

Extractor::Parsed Extractor::parse(const ExceptionText& text, uint64_t service) {
    const StackTrace stack = parse_stack_trace(text.stack);
    // Ruby also prints backtraces for warnings and queries.
    const bool has_exception = !stack.frames.empty() && (stack.syntax != StackSyntax::ruby || !stack.type.empty());
    if (!has_exception && text.type.empty() && text.message.empty()) return {};
    // The stack is what all reports have in common. Python's log records omit the module from the type, and Node.js
    // reports an error's code as its type.
    const bool uses_header =
        !stack.type.empty() && (stack.is_cause || stack.syntax == StackSyntax::node || stack.type.ends_with(text.type));
    std::string_view type = first_line(uses_header ? stack.type : text.type, NAME_BYTES_MAX);
    if (type.empty()) type = "Error";
    // Python's log records have only the exception's first argument as their message, such as the errno of an OSError.
    const bool is_python_header = uses_header && stack.syntax == StackSyntax::python;
    const std::string_view message =
        first_line(stack.is_cause || is_python_header || text.message.empty() ? stack.message : text.message,
                   EXAMPLE_MESSAGE_BYTES_MAX);
    // A Go panic has its type only in a span.
    const uint64_t type_hash = stack.syntax == StackSyntax::go ? 0 : hash64(model::unqualified_type(type));

    const std::vector<std::string> frames = significant_frames(stack.frames);
    // All errors of an asynchronous database driver have the same frames, as do those that one Go middleware reports.
    const bool locates_cause =
        !stack.is_report_site &&
        std::any_of(stack.frames.begin(), stack.frames.end(), [](const StackFrame& one) { return !one.is_library; });
    uint64_t fingerprint = locates_cause ? type_hash : hash64(normalize_message(message), type_hash);
    if (stack.syntax == StackSyntax::java) fingerprint = hash_calling_packages(stack.frames, fingerprint);
    for (const std::string& frame : frames)
        fingerprint = hash64(frame, fingerprint);
    std::shared_ptr<const Exception>& example = examples_[fingerprint + service + stack.frames.size()];
    if (!example)
        example = std::make_shared<const Exception>(Exception{
            std::string(type), std::string(message), shorten_stack(text.stack),
            frames.empty() ? "" : frames.front().substr(0, NAME_BYTES_MAX), fingerprint, stack.frames.size()});
    return {example, hash64(message, type_hash)};
}

}  // namespace belfry::events
