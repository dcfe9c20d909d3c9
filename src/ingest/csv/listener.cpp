#include "ingest/csv/listener.h"

#include "base/ascii.h"
#include "base/time_zone.h"
#include "http/route_table.h"
#include "ingest/csv/look.h"
#include "ingest/csv/map.h"
#include "ingest/dry_run.h"
#include "ingest/extra_labels.h"

namespace belfry::ingest::csv {
namespace {

template <typename T>
struct Word {
    std::string_view name;
    T value;
};

/// `fallback` when the parameter is missing.
template <typename T, size_t N>
Result<T> word_param(const http::Request& request, std::string_view name, const Word<T> (&words)[N], T fallback) {
    const std::optional<std::string> text = request.query.get(name);
    if (!text || text->empty()) return fallback;
    std::string all;
    for (const Word<T>& word : words) {
        if (equals_ignoring_case(*text, word.name)) return word.value;
        all += (all.empty() ? "" : ", ") + std::string(word.name);
    }
    return make_error(Code::invalid, "{}={} must be one of {}", name, text->substr(0, 40), all);
}

constexpr Word<char> SEPARATORS[] = {{"comma", ','}, {"semicolon", ';'}, {"tab", '\t'}, {"pipe", '|'},
                                     {",", ','},     {";", ';'},         {"\t", '\t'},  {"|", '|'}};
constexpr Word<DecimalMark> DECIMALS[] = {{"comma", DecimalMark::comma}, {"point", DecimalMark::point}};
constexpr Word<DateOrder> ORDERS[] = {{"day_first", DateOrder::day_first}, {"month_first", DateOrder::month_first}};

Result<Told> read_told(const http::Request& request) {
    Told out;
    out.separator = TRY(word_param(request, "separator", SEPARATORS, '\0'));
    out.decimal = TRY(word_param(request, "decimal", DECIMALS, DecimalMark::unknown));
    out.dates = TRY(word_param(request, "dates", ORDERS, DateOrder::unknown));
    if (const std::string text = request.query.get("zone").value_or(""); !text.empty()) {
        if (const std::optional<Zone> zone = parse_zone(text)) {
            out.zone = *zone;
        } else {
            auto place = TimeZone::find(text);
            if (!place.ok())
                return make_error(
                    Code::invalid,
                    "zone={} must be UTC, local, an offset such as +01:00, or a name such as Europe/Berlin",
                    text.substr(0, 40));
            out.zone.place = *std::move(place);
        }
    }
    return out;
}

Result<MapOptions> read_options(const http::Request& request, const Clock& clock, std::string& format) {
    const Told told = TRY(read_told(request));
    format = request.query.get("format").value_or("");
    if (format.empty()) {
        if (!is_dry_run(request))
            return make_error(Code::invalid,
                              "the format parameter is missing; it describes the columns, as in "
                              "format=1:time:date,2:label:host,3:metric:temperature; use dry=1 to get a suggestion");
        format = TRY(suggest_format(request.body, told));
    }
    MapOptions out;
    out.format = TRY(parse_format(format));
    out.extra_labels = TRY(extra_labels_of(request));
    out.dialect = TRY(look_at(request.body, out.format, told));
    out.default_time_ms = clock.now_ms();
    return out;
}

template <typename T, size_t N>
std::string_view name_of(const Word<T> (&words)[N], T value) {
    for (const Word<T>& word : words)
        if (word.value == value) return word.name;
    return "";
}

TimestampUnit unit_of(TimeFormat format) {
    switch (format) {
        case TimeFormat::seconds: return TimestampUnit::seconds;
        case TimeFormat::milliseconds: return TimestampUnit::milliseconds;
        case TimeFormat::microseconds: return TimestampUnit::microseconds;
        case TimeFormat::nanoseconds: return TimestampUnit::nanoseconds;
        default: return TimestampUnit::unknown;
    }
}

struct Handler {
    Clock& clock;
    MetricSink sink;
    ReceiverStats& stats;
    MetricConfig limits;

    http::Response take(const http::Request& request) const {
        std::string format;
        Result<MapOptions> options = read_options(request, clock, format);
        if (!options.ok() && is_dry_run(request)) return http::error_response(options.error());
        if (!options.ok()) return refuse_write(options.error(), "parameter", stats);
        const Dialect dialect = options->dialect;
        const TimestampUnit unit = unit_of(options->format.time);
        RowMapper mapper(request.body, *std::move(options));
        const auto fill = [&mapper](WireBatch& batch) { return mapper.fill(batch, TEXT_BATCH_SAMPLES); };
        if (!is_dry_run(request)) {
            const TextWritten written = write_text(sink, request.identity.tenant, unit, fill);
            return render(judge_text(written, mapper.bad_lines(), request, stats));
        }
        const auto bad = [&mapper]() -> const BadLines& { return mapper.bad_lines(); };
        return DryRun::run(request, limits, clock.now_ms(), unit, fill, bad, [&](JsonWriter& json) {
            json.field("format", format)
                .field("separator", name_of(SEPARATORS, dialect.separator))
                .field("decimal", name_of(DECIMALS, dialect.decimal))
                .field("dates", name_of(ORDERS, dialect.dates))
                .key("titles")
                .begin_array();
            for (const std::string& title : mapper.titles())
                json.string(title);
            json.end_array();
        });
    }
};

}  // namespace

void register_routes(
    http::Router& router, Clock& clock, MetricSink sink, ReceiverStats& stats, const MetricConfig& limits) {
    using http::Access;
    const http::RouteTable<Handler> rows = {
        {"POST", "/api/v1/import/csv", Access::ingest, &Handler::take, {.plain_body = true}},
    };
    http::add_routes(router, {clock, std::move(sink), stats, limits}, rows);
}

}  // namespace belfry::ingest::csv
