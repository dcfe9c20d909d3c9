// The live tail: a WebSocket that gets lines as they come.
#include "api/loki/handlers.h"
#include "api/loki/log_params.h"
#include "api/loki/tails.h"
#include "api/query_context.h"
#include "base/number.h"
#include "query/logql/parser.h"
#include "query/logql/search.h"

namespace belfry::loki {
namespace {

constexpr uint64_t EARLIER_DEFAULT = 100;
constexpr uint64_t EARLIER_MAX = 5'000;
constexpr int64_t DELAY_S_MAX = 5;

Result<int64_t> delay_ms_of(const http::Request& request) {
    const std::string text = request.param("delay_for").value_or("");
    if (text.empty()) return 0;
    const auto seconds = parse_int(text);
    if (!seconds || *seconds < 0) return make_error(Code::invalid, "delay_for must be a number of seconds");
    if (*seconds > DELAY_S_MAX) return make_error(Code::invalid, "delay_for can't be greater than {}", DELAY_S_MAX);
    return *seconds * 1'000;
}

/// The newest lines before now, the oldest first.
Result<std::vector<LineJson>> earlier_lines(const LokiParts& parts,
                                            const http::Request& request,
                                            const logql::LineQuery& query) {
    const RangeNs range = TRY(range_of(request, parts.clock));
    const uint64_t limit = TRY(limit_of(request, EARLIER_DEFAULT, EARLIER_MAX));
    const logql::LineRequest wanted{
        .from_ns = range.from_ns, .to_ns = range.to_ns, .limit = limit, .order = query::LogOrder::newest_first};
    query::Context context = api::query_context(request, parts.limits, parts.clock);
    LineStreams writer(wants_categories(request));
    std::vector<LineJson> out;
    TRY(logql::keep_lines(parts.source, query, wanted, context, [&](const logql::Entry& entry) {
        LineJson& line = out.emplace_back();
        writer.write(entry, line);
        return (RESPONSE_COPIES + 1) * (line.labels.size() + line.value.size());
    }));
    std::reverse(out.begin(), out.end());
    return out;
}

}  // namespace

Answer tail(const LokiParts& parts, const http::Request& request) {
    if (parts.tails == nullptr) return make_error(Code::unavailable, "live tail is not available");
    logql::Query query = TRY(logql::parse(request.param("query").value_or("")));
    if (query.lines() == nullptr)
        return make_error(Code::invalid, "live tail supports only log queries, not metric queries");
    const auto socket = std::make_shared<http::WebSocket>();
    http::Response answer = http::accept_web_socket(request, socket);
    if (answer.status != 101) return answer;
    const int64_t delay_ms = TRY(delay_ms_of(request));
    // lines that come from now on are held until the earlier ones are sent
    const auto follower = TRY(Tail::make({.tenant = request.identity.tenant,
                                          .query = std::move(query),
                                          .delay_ms = delay_ms,
                                          .categorized = wants_categories(request)},
                                         socket));
    TRY(parts.tails->add(follower));
    follower->begin(TRY(earlier_lines(parts, request, follower->query())));
    return answer;
}

}  // namespace belfry::loki
