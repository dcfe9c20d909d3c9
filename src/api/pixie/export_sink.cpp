#include "api/pixie/export_sink.h"

#include "api/query_context.h"
#include "base/url_secrets.h"
#include "codec/compress.h"
#include "codec/otlp_response.h"
#include "codec/protobuf.h"

#include <algorithm>

namespace belfry::pixie {
namespace {

constexpr size_t EXPORT_REQUEST_BYTES = size_t{1} << 20;  // a request is sent when it reaches this size
constexpr uint64_t EXPORT_RESPONSE_BYTES_MAX = 1 << 20;
constexpr size_t EXPORT_MESSAGE_BYTES_MAX = 400;
constexpr std::string_view OTLP_CONTENT_TYPE = "application/x-protobuf";
constexpr OtlpSignal OTLP_SIGNALS[] = {OtlpSignal::metrics, OtlpSignal::spans};

const table::Relation& export_counts_relation() {
    static const table::Relation relation = {
        {"signal", table::Type::string}, {"exported"}, {"rejected"}, {"message", table::Type::string}};
    return relation;
}

std::string_view signal_name(OtlpSignal signal) {
    return signal == OtlpSignal::metrics ? "metrics" : "spans";
}

int64_t items_per_resource(const pxl::ExportSpec& spec, OtlpSignal signal) {
    return signal == OtlpSignal::metrics ? std::ssize(spec.metrics) : std::ssize(spec.spans);
}

/// Only the message of a google.rpc.Status is shown, so that a script cannot read the pages of other servers.
Result<std::string> otlp_success_body(int status, std::string_view content_type, std::string body) {
    const bool is_otlp = content_type.starts_with(OTLP_CONTENT_TYPE);
    if (status / 100 == 2) {
        if (is_otlp || body.empty()) return body;
        return make_error(Code::invalid, "HTTP {}, but the response is not OTLP", status);
    }
    std::string message = fmt::format("HTTP {}", status);
    for (codec::ProtoReader reader(body); is_otlp && reader.next();)
        if (reader.field() == 2) message.append(": ").append(reader.bytes().substr(0, EXPORT_MESSAGE_BYTES_MAX));
    return Error(status == 429 || status >= 500 ? Code::unavailable : Code::invalid, std::move(message));
}

}  // namespace

std::vector<pxl::PlanOutput> client_tables(std::vector<pxl::PlanOutput> outputs) {
    for (pxl::PlanOutput& output : outputs)
        if (output.export_spec) output.node = std::make_shared<pxl::Node>(pxl::Node{export_counts_relation()});
    return outputs;
}

Status ExportSink::rows(size_t output, const table::Batch& batch) {
    const pxl::ExportSpec* spec = outputs_[output].export_spec.get();
    if (spec == nullptr) return next_.rows(output, batch);
    for (const OtlpSignal signal : OTLP_SIGNALS)
        if (items_per_resource(*spec, signal) > 0) TRY(append({output, signal}, batch));
    return {};
}

Status ExportSink::end(size_t output, bool truncated) {
    const pxl::ExportSpec* spec = outputs_[output].export_spec.get();
    for (const OtlpSignal signal : OTLP_SIGNALS)
        if (spec != nullptr && items_per_resource(*spec, signal) > 0) TRY(report({output, signal}));
    return next_.end(output, truncated);
}

Status ExportSink::finish_round() {
    while (!transfers_.empty())
        TRY(report(transfers_.begin()->first));
    return {};
}

Status ExportSink::append(TransferKey key, const table::Batch& batch) {
    const pxl::ExportSpec& spec = *outputs_[key.first].export_spec;
    const auto consume = [&](std::string_view request) -> Status {
        TRY(budget_.charge_memory(request.size()));
        Transfer& transfer = transfers_[key];
        transfer.pending += request;
        transfer.pending_items += items_per_resource(spec, key.second);
        return transfer.pending.size() < EXPORT_REQUEST_BYTES ? Status() : flush(key);
    };
    const table::Column& times =
        *batch.columns[key.second == OtlpSignal::metrics ? spec.metrics[0].time : spec.spans[0].end_time];
    for (size_t row = 0; row < batch.rows; ++row)
        if (times.integers[row] != 0)
            TRY(encode_otlp_row(spec, key.second, batch, row, consume));  // 0: an aggregate of no rows
    return {};
}

Status ExportSink::flush(TransferKey key) {
    Transfer& transfer = transfers_[key];
    if (transfer.pending.empty()) return {};
    TRY(budget_.check());
    const std::optional<pxl::ExportEndpoint>& endpoint = outputs_[key.first].export_spec->endpoint;
    const std::string_view path = key.second == OtlpSignal::metrics ? "/v1/metrics" : "/v1/traces";
    const int64_t items = std::exchange(transfer.pending_items, 0);
    std::string body = std::exchange(transfer.pending, {});
    budget_.release_memory(body.size());
    Result<std::string> response =
        endpoint ? post(*outputs_[key.first].export_spec, path, body) : ingest_locally(path, std::move(body));
    if (!response.ok())
        return response.take_error().context(
            "px.export of {} to {} failed after {} were exported", signal_name(key.second),
            endpoint ? masked_url(endpoint->url, UrlSecrets::path_and_query) : "the local store", transfer.exported);
    const codec::OtlpPartialSuccess partial = codec::read_otlp_response(*response);
    const auto rejected = static_cast<int64_t>(std::min(partial.rejected, static_cast<uint64_t>(items)));
    transfer.exported += items - rejected;
    transfer.rejected += rejected;
    if (transfer.message.empty()) transfer.message = partial.message.substr(0, EXPORT_MESSAGE_BYTES_MAX);
    return {};
}

Status ExportSink::report(TransferKey key) {
    TRY(flush(key));
    const Transfer transfer = std::move(transfers_.extract(key).mapped());
    table::BatchBuilder counts(export_counts_relation());
    counts.append({signal_name(key.second), transfer.exported, transfer.rejected, std::string_view(transfer.message)});
    return next_.rows(key.first, counts.take());
}

Result<std::string> ExportSink::ingest_locally(std::string_view path, std::string body) const {
    http::Request request = api::subrequest_of(request_);
    request.method = "POST";
    request.path = path;
    request.headers.emplace("content-type", OTLP_CONTENT_TYPE);
    request.body = std::move(body);
    request.identity.also_ingests = true;  // pxl-export allows it
    http::Response response = parts_.ingest(request);
    return otlp_success_body(response.status, response.content_type, std::move(response.body));
}

Result<std::string> ExportSink::post(const pxl::ExportSpec& spec, std::string_view path, std::string_view body) const {
    const pxl::ExportEndpoint& endpoint = *spec.endpoint;
    const http::Url url = TRY(http::parse_url(endpoint.url));
    const std::string compressed = codec::compress(codec::Coding::gzip, body);
    http::FetchRequest request{.method = "POST",
                               .target = url.path + std::string(path),
                               .headers = endpoint.headers,
                               .body = compressed,
                               .body_bytes_max = EXPORT_RESPONSE_BYTES_MAX};
    request.headers.emplace_back("Content-Type", OTLP_CONTENT_TYPE);
    request.headers.emplace_back("Content-Encoding", "gzip");
    request.headers.emplace_back("Via", "1.1 belfry");  // so that no Belfry server takes it for a local program
    const int64_t query_ms = budget_.limits().wall_ms_max;
    const int64_t left_ms = query_ms > 0 ? std::max<int64_t>(query_ms - budget_.elapsed_ms(), 1) : INT32_MAX;
    request.timeout_ms = endpoint.timeout_ms > 0 ? std::min(endpoint.timeout_ms, left_ms) : left_ms;
    request.connect_timeout_ms = request.timeout_ms;
    Result<http::FetchResponse> response =
        parts_.fetch(url, request, endpoint.is_named ? http::Identity{.role = http::Role::admin} : request_.identity);
    const int status = response.ok() ? response->status : 0;
    Result<std::string> out =
        response.ok() ? otlp_success_body(status, response->header("content-type"), std::move(response->body))
                      : response.take_error();
    // A wrong credential or address is not the fault of this window's data, so a schedule keeps the window.
    const bool rejects_data = status == 400 || status == 413 || status == 422;
    if (out.ok()) return out;
    return Error(spec.is_scheduled && !rejects_data ? Code::unavailable : out.error().code,
                 hide_quoted_secrets(out.error().message, endpoint.url, UrlSecrets::path_and_query));
}

}  // namespace belfry::pixie
