#include "ingest/otlp/logs.h"

#include "base/hex.h"
#include "codec/otlp_schema.h"
#include "codec/otlp_value.h"
#include "codec/protobuf.h"
#include "ingest/http_answer.h"
#include "ingest/logs/line_answer.h"
#include "ingest/logs/record.h"
#include "ingest/otlp/export_call.h"
#include "ingest/record_times.h"

#include <set>

//   ExportLogsServiceRequest  1 resource_logs* { 1 resource { 1 attributes* }  2 scope_logs* }
//   ScopeLogs                 1 scope { 1 name  2 version  3 attributes* }  2 log_records*
//   LogRecord                 1 time  2 severity_number  3 severity_text  5 body  6 attributes*  9 trace_id  10 span_id
//                             11 observed_time  12 event_name

namespace belfry::ingest::otlp {
namespace {

/// Attributes of a resource that say where a program runs: few values, and what people choose by.
const std::set<std::string_view> STREAM_ATTRIBUTES = {
    "service.name",
    "service.namespace",
    "service.instance.id",
    "deployment.environment",
    "host.name",
    "cloud.region",
    "deployment.environment.name",
    "cloud.availability_zone",
    "container.name",
    "k8s.cluster.name",
    "k8s.namespace.name",
    "k8s.pod.name",
    "k8s.container.name",
    "k8s.node.name",
    "k8s.deployment.name",
    "k8s.statefulset.name",
    "k8s.daemonset.name",
    "k8s.job.name",
    "k8s.cronjob.name",
    "k8s.replicaset.name",
};
constexpr std::string_view LEVELS[] = {"", "trace", "debug", "info", "warn", "error", "fatal"};
constexpr std::string_view SEVERITY_NUMBERS[] = {"0",  "1",  "2",  "3",  "4",  "5",  "6",  "7",  "8",
                                                 "9",  "10", "11", "12", "13", "14", "15", "16", "17",
                                                 "18", "19", "20", "21", "22", "23", "24"};
/// Replaces a value that is malformed or nested too deeply.
constexpr model::AttributeValue INVALID_VALUE{.kind = model::ValueKind::text, .text = "[invalid value]"};

Error torn() {
    return make_error(Code::invalid, "malformed ExportLogsServiceRequest message");
}

class Decoder {
  public:
    /// Bytes are stored in base64, where the redaction of lines cannot find secrets, so they pass through `redact` first.
    explicit Decoder(LineBuilder& to, codec::BytesFilter redact = {}) : to_(to), redact_(std::move(redact)) {}

    Status decode(std::string_view message) {
        codec::ProtoReader request(message);
        while (request.next())
            if (request.field() == 1) TRY(resource_logs(request.bytes()));
        if (!request.ok()) return torn();
        return {};
    }

  private:
    Status resource_logs(std::string_view message) {
        std::vector<model::Label> stream;
        common_.clear();
        codec::ProtoReader fields(message);
        while (fields.next()) {
            if (fields.field() != 1) continue;
            codec::ProtoReader resource(fields.bytes());
            while (resource.next())
                if (resource.field() == 1) {
                    const model::Attribute attribute = attribute_of(resource.bytes());
                    flatten(attribute, STREAM_ATTRIBUTES.contains(attribute.key) ? stream : common_);
                }
            if (!resource.ok()) return torn();
        }
        if (!fields.ok()) return torn();
        to_.begin_inferred_stream(std::move(stream));
        codec::ProtoReader again(message);
        while (again.next())
            if (again.field() == 2) TRY(scope_logs(again.bytes()));
        return {};
    }

    std::string_view text_of(const model::AttributeValue& value) {
        if (value.kind == model::ValueKind::text) return value.text;
        std::string out;
        codec::append_text(out, value, redact_);
        return to_.keep(std::move(out));
    }

    static model::Attribute attribute_of(std::string_view key_value) {
        model::Attribute out;
        if (!codec::read_attribute(key_value, out).ok()) out.value = INVALID_VALUE;
        return out;
    }

    /// A map becomes one field for each entry, as in Loki: `http: {status: 500}` is stored as `http_status`.
    /// Keys are joined by a dot, which is a word boundary for redaction.
    void flatten(const model::Attribute& attribute, std::vector<model::Label>& out) {
        if (attribute.value.kind != model::ValueKind::map || attribute.key.size() > FLATTENED_NAME_BYTES_MAX)
            return out.push_back({attribute.key, text_of(attribute.value)});
        for (codec::ValueWalk walk(attribute.value); walk.next();)
            flatten({to_.keep(fmt::format("{}.{}", attribute.key, walk.element().key)), walk.element().value}, out);
    }

    Status scope_logs(std::string_view message) {
        const size_t of_resource = common_.size();
        codec::ProtoReader fields(message);
        while (fields.next()) {
            if (fields.field() != 1) continue;
            codec::ProtoReader scope(fields.bytes());
            while (scope.next()) {
                if (scope.field() == 1) common_.push_back({"scope_name", scope.bytes()});
                if (scope.field() == 2) common_.push_back({"scope_version", scope.bytes()});
                if (scope.field() == 3) flatten(attribute_of(scope.bytes()), common_);
            }
            if (!scope.ok()) return torn();
        }
        if (!fields.ok()) return torn();
        codec::ProtoReader again(message);
        while (again.next())
            if (again.field() == 2) TRY(record(again.bytes()));
        common_.resize(of_resource);
        return {};
    }

    Status record(std::string_view message) {
        int64_t time_ns = 0;
        int64_t observed_ns = 0;
        uint64_t severity = 0;
        std::string_view text;
        labels_.clear();
        codec::ProtoReader fields(message);
        while (fields.next()) {
            switch (fields.field()) {
                case 1: time_ns = static_cast<int64_t>(fields.fixed64()); break;
                case 2: severity = fields.uint64(); break;
                case 3: to_front({"severity_text", fields.bytes()}); break;
                case 5: {
                    model::AttributeValue body;
                    const bool is_valid = codec::read_value(fields.bytes(), body).ok();
                    text = is_valid ? text_of(body) : to_.keep(std::string(INVALID_VALUE.text));
                    break;
                }
                case 6: flatten(attribute_of(fields.bytes()), labels_); break;
                case 9: add_id("trace_id", fields.bytes()); break;
                case 10: add_id("span_id", fields.bytes()); break;
                case 11: observed_ns = static_cast<int64_t>(fields.fixed64()); break;
                case 12: to_front({"event_name", fields.bytes()}); break;
                default: break;
            }
        }
        if (!fields.ok()) return torn();
        to_.add(time_ns != 0 ? time_ns : observed_ns, text);
        // of equal names the first keeps its name: the record's, then the scope's, then the resource's
        if (severity > 0 && severity < std::size(SEVERITY_NUMBERS)) {
            to_.add_label(model::LEVEL_LABEL, LEVELS[(severity + 3) / 4]);
            to_.add_label("severity_number", SEVERITY_NUMBERS[severity]);
        }
        for (const model::Label& label : labels_)
            to_.add_label(label.name, label.value);
        for (auto label = common_.rbegin(); label != common_.rend(); ++label)
            to_.add_label(label->name, label->value);
        return {};
    }

    void to_front(const model::Label& label) { labels_.insert(labels_.begin(), label); }

    void add_id(std::string_view name, std::string_view bytes) {
        if (bytes.find_first_not_of('\0') == std::string_view::npos) return;
        to_front({name, to_.keep(hex_encode(bytes))});
    }

    LineBuilder& to_;
    const codec::BytesFilter redact_;
    std::vector<model::Label> common_;  // of all lines of the resource and scope
    std::vector<model::Label> labels_;
};

struct Receiver {
    LogSink& sink;
    ReceiverStats& stats;

    ExportOutcome take(std::string_view message, const http::Request& request, size_t wire_bytes) const {
        LineBuilder lines = sink.begin(request.identity.tenant);
        lines.detect_retries(LineBuilder::Retries::by_timestamps, retry_part(request));
        for (const RecordTime& record : record_times(request))  // at most one
            lines.set_default_time(record.time_ms);
        Decoder decoder(lines, [this](std::string_view bytes) { return sink.redact(bytes); });
        if (const Status decoded = decoder.decode(lines.keep(std::string(message))); !decoded)
            return refuse_export(decoded.error(), "malformed", stats);
        const Result<LineOutcome> written = sink.write(std::move(lines));
        if (!written) return refuse_export(written.error(), refusal_reason(written.error()), stats);
        report_lines(*written, wire_bytes, request.remote_address, stats);
        if (written->refused == 0) return {};
        std::string text = describe_refusals(*written);
        if (written->accepted > 0) return {.refused = written->refused, .message = std::move(text)};
        return {.error = Error{Code::invalid, std::move(text)}, .reason = "refused"};
    }
};

}  // namespace

Status decode_logs(std::string_view message, LineBuilder& to) {
    return Decoder(to).decode(message);
}

void register_log_routes(http::Router& router,
                         LogSink& sink,
                         ReceiverStats& stats,
                         const codec::DecompressLimits& limits) {
    const Receiver receiver{sink, stats};
    register_export(router, {"/v1/logs", "/otlp/v1/logs", "/insert/opentelemetry/v1/logs"},
                    "/opentelemetry.proto.collector.logs.v1.LogsService/Export",
                    {.request = codec::export_logs_request(),
                     .refused_name = "rejectedLogRecords",
                     .limits = limits,
                     .stats = stats,
                     .take = [receiver](std::string_view message, const http::Request& request, size_t wire_bytes) {
                         return receiver.take(message, request, wire_bytes);
                     }});
}

}  // namespace belfry::ingest::otlp
