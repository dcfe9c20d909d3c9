#include "ingest/exposition/listener.h"

#include "base/number.h"
#include "http/route_table.h"
#include "ingest/dry_run.h"
#include "ingest/exposition/map.h"
#include "ingest/extra_labels.h"
#include "ingest/text_write.h"

namespace belfry::ingest::exposition {
namespace {

Result<MapOptions> read_options(const http::Request& request, const Clock& clock) {
    MapOptions out{.default_time_ms = clock.now_ms()};
    if (const auto text = request.query.get("timestamp"); text && !text->empty()) {
        const std::optional<int64_t> time_ms = parse_int(*text);
        if (!time_ms) return make_error(Code::invalid, "timestamp={} is not a number of milliseconds", *text);
        out.default_time_ms = *time_ms;
    }
    out.extra_labels = TRY(extra_labels_of(request));
    return out;
}

struct Form {
    codec::ExpositionFormat format = codec::ExpositionFormat::text;
    bool has_end = false;  // `# EOF` must be its last line
};

// Of a text that comes in pieces, by one request or several, only the last has the end that tells OpenMetrics; the others
// are told by their timestamps. An end is missed only where the sender said what it sends: `belfry import` sends pieces.
Form form_of(const http::Request& request) {
    const codec::ExpositionFormat told = codec::exposition_format(request.header("content-type"), request.body);
    if (told == codec::ExpositionFormat::open_metrics) return {told, request.block.last};
    return {codec::exposition_format_by_times(request.body), false};
}

struct Handler {
    Clock& clock;
    MetricSink sink;
    ReceiverStats& stats;
    MetricConfig limits;

    http::Response take(const http::Request& request) const {
        Result<MapOptions> options = read_options(request, clock);
        if (!options.ok()) return refuse_write(options.error(), "parameter", stats);
        const Form form = form_of(request);
        const TimestampUnit unit =
            form.format == codec::ExpositionFormat::open_metrics ? TimestampUnit::seconds : TimestampUnit::milliseconds;
        ExpositionMapper mapper(request.body, form.format, std::move(*options), request.block.lines_before);
        const auto fill = [&mapper](WireBatch& batch) { return mapper.fill(batch, TEXT_BATCH_SAMPLES); };
        if (is_dry_run(request))
            return DryRun::run(request, limits, clock.now_ms(), unit, fill,
                               [&mapper]() -> const BadLines& { return mapper.bad_lines(); });
        const TextWritten written = write_text(sink, request.identity.tenant, unit, fill);
        const WriteAnswer answer = judge_text(written, mapper.bad_lines(), request, stats);
        if (answer.ok() && form.has_end && !mapper.saw_eof()) {
            const std::string message =
                fmt::format("OpenMetrics text ends without # EOF and may be truncated; {} samples stored",
                            written.outcome.accepted_samples);
            stats.refused("no_eof", 1, message, "");
            return http::error_response(400, "bad_data", message);
        }
        return render(answer);
    }
};

}  // namespace

void register_routes(
    http::Router& router, Clock& clock, MetricSink sink, ReceiverStats& stats, const MetricConfig& limits) {
    using http::Access;
    const http::RouteTable<Handler> rows = {
        {"POST", "/api/v1/import/prometheus", Access::ingest, &Handler::take, {.long_body = true}},
    };
    http::add_routes(router, {clock, std::move(sink), stats, limits}, rows);
}

}  // namespace belfry::ingest::exposition
