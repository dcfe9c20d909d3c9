#include "http/route_table.h"
#include "ingest/journald/listener.h"
#include "ingest/journald/map.h"
#include "ingest/logs/line_answer.h"

namespace belfry::ingest::journald {
namespace {

struct Routes {
    LogSink& sink;
    ReceiverStats& stats;
};

/// An upload may be a whole journal: it comes in blocks, and what stands at the end of one without its rest waits for the next.
http::Response take(const Routes& parts, const http::Request& request) {
    std::any* const memory = request.block.memory;
    std::string waiting;
    if (memory != nullptr && memory->has_value()) waiting = std::any_cast<std::string&&>(std::move(*memory));
    waiting += request.body;
    LineBuilder lines = parts.sink.begin(request.identity.tenant);
    lines.detect_retries(LineBuilder::Retries::by_timestamps, retry_part(request, request.block.lines_before));
    const std::string_view kept = lines.keep(std::move(waiting));
    EntryReader reader(kept);
    uint64_t left_out = 0;
    for (Entry entry; reader.next(entry) || (request.block.last && reader.last(entry));)
        if (!add(entry, lines) && !entry.get("MESSAGE").empty()) ++left_out;
    if (!reader.ok())
        return refuse_lines(
            make_error(Code::invalid, "the body is not in the journal export format, or has an unterminated entry"),
            parts.stats);
    // a refusal would make the sender stop at them for good
    if (left_out > 0) parts.stats.refused("too_old", left_out, "journal entries are older than server.retention", "");
    if (!request.block.last) *memory = std::string(kept.substr(reader.position()));
    http::Response answer = store_lines(parts.sink, std::move(lines), request, parts.stats);
    if (answer.status == 204) answer.status = 202;  // systemd-journal-upload takes it for its mark
    return answer;
}

}  // namespace

void register_routes(http::Router& router, LogSink& sink, ReceiverStats& stats) {
    http::RouteTable<Routes> rows;
    for (const char* path : {"/upload", "/insert/journald/upload"})
        rows.push_back({"POST", path, http::Access::ingest, take, {.long_body = true}});
    http::add_routes(router, {sink, stats}, rows);
}

}  // namespace belfry::ingest::journald
