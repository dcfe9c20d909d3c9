#include "ingest/xray/listener.h"

#include "http/route_table.h"
#include "ingest/xray/waiting.h"

namespace belfry::ingest::xray {
namespace {

/// The one rule that fits every request. Its changes are told by their time; it has none while the server runs.
http::Response rules(double ratio, const http::Request&) {
    JsonWriter json;
    json.begin_object().key("SamplingRuleRecords").begin_array();
    json.begin_object().key("SamplingRule").begin_object();
    json.field("RuleName", "Default").field("Priority", 10'000).field("FixedRate", ratio).field("ReservoirSize", 0);
    for (const std::string_view any : {"ServiceName", "ServiceType", "Host", "HTTPMethod", "URLPath", "ResourceARN"})
        json.field(any, "*");
    json.field("Version", 1).key("Attributes").begin_object().end_object().end_object();
    json.field("CreatedAt", 0).field("ModifiedAt", 0).end_object();
    return http::json_response(json.end_array().end_object().take());
}

/// SDKs tell how often each rule applied, and ask whether it still holds.
Result<http::Response> targets(double ratio, const http::Request& request) {
    const JsonView counts = TRY(JsonView::parse(request.body)).get("SamplingStatisticsDocuments");
    JsonWriter json;
    json.begin_object().key("SamplingTargetDocuments").begin_array();
    for (size_t i = 0; i < counts.size(); ++i)
        json.begin_object()
            .field("RuleName", counts.at(i).string_or("RuleName", ""))
            .field("FixedRate", ratio)
            .field("Interval", 10)
            .end_object();
    json.end_array().key("UnprocessedStatistics").begin_array().end_array().field("LastRuleModification", 0);
    return http::json_response(json.end_object().take());
}

}  // namespace

Result<std::unique_ptr<DatagramReceiver>> open_daemon(const Clock& clock,
                                                      const XrayConfig& config,
                                                      SpanSink sink,
                                                      ReceiverStats& stats) {
    const auto parts = std::make_shared<WaitingParts>(clock);
    return DatagramReceiver::open(
        clock,
        {.section = "xray",
         .addresses = {config.listen},
         .waiting_bytes_max = config.waiting_bytes_max,
         .decode = [parts](std::string_view datagram, SpanBuilder& to) { return parts->take(datagram, to); },
         .add_kept = [parts](SpanBuilder& to, bool last) { parts->add_late(to, last); },
         .is_idle = [parts] { return parts->empty(); }},
        std::move(sink), stats);
}

void register_sampling(http::Router& router, double ratio) {
    http::add_routes<double>(router, ratio,
                             {{"POST", "/GetSamplingRules", http::Access::open, rules, {.plain_body = true}},
                              {"POST", "/SamplingTargets", http::Access::open, targets, {.plain_body = true}}});
}

}  // namespace belfry::ingest::xray
