#include "ingest/xray/waiting.h"

#include "codec/lenient_json.h"
#include "ingest/xray/decode.h"
#include "ingest/xray/map.h"

#include <algorithm>

namespace belfry::ingest::xray {
namespace {

void collect_ids(const JsonView& document, std::vector<model::SpanId>& to) {
    model::SpanId id{};
    if (read_hex_id(document.string_or("id", ""), id)) to.push_back(id);
    const JsonView parts = document.get("subsegments");
    for (size_t i = 0; i < parts.size(); ++i)
        collect_ids(parts.at(i), to);
}

void add_text(const std::string& document, uint32_t service, SpanBuilder& to) {
    if (const Result<JsonView> parsed = codec::parse_lenient_json(document); parsed.ok())
        add_document(*parsed, service, to);
}

}  // namespace

Status WaitingParts::take(std::string_view datagram, SpanBuilder& to) {
    const JsonView document = TRY(decode_datagram(datagram));
    model::TraceId trace{};
    (void)read_trace_id(document.string_or("trace_id", ""), trace);
    Part part;
    collect_ids(document, part.ids);
    (void)read_hex_id(document.string_or("parent_id", ""), part.parent);
    part.is_segment = document.string_or("type", "") != "subsegment";
    if (part.is_segment && (document.has("end_time") || !document.bool_or("in_progress", false))) {
        const uint32_t service = add_service(document, to);
        add_document(document, service, to);
        join(trace, std::move(part.ids), service, to);
        return {};
    }
    if (const auto service = part.is_segment ? std::nullopt : recent_.resource_of(trace, part.parent, to)) {
        add_document(document, *service, to);
        join(trace, std::move(part.ids), *service, to);
        return {};
    }
    part.document = datagram.substr(datagram.find('\n') + 1);
    keep(trace, std::move(part));
    while (bytes_ > BYTES_MAX)
        add_all(std::min_element(traces_.begin(), traces_.end(),
                                 [](const auto& a, const auto& b) { return a.second.since_ms < b.second.since_ms; }),
                to);
    return {};
}

void WaitingParts::keep(const model::TraceId& trace, Part part) {
    const auto [at, is_new] = traces_.try_emplace(trace);
    if (is_new) at->second.since_ms = clock_.monotonic_ms();
    bytes_ += part.document.size();
    at->second.parts.push_back(std::move(part));
}

void WaitingParts::join(const model::TraceId& trace,
                        std::vector<model::SpanId> ids,
                        uint32_t service,
                        SpanBuilder& to) {
    const auto at = traces_.find(trace);
    const auto is_known = [&](const model::SpanId& id) { return std::find(ids.begin(), ids.end(), id) != ids.end(); };
    // a part may stand below another one that waits, too
    for (bool found = at != traces_.end(); found;) {
        found = false;
        std::erase_if(at->second.parts, [&](const Part& part) {
            const bool is_replaced = part.is_segment && !part.ids.empty() && is_known(part.ids.front());
            if (!is_replaced && (part.is_segment || !is_known(part.parent))) return false;
            if (!is_replaced) {
                add_text(part.document, service, to);
                ids.insert(ids.end(), part.ids.begin(), part.ids.end());
            }
            bytes_ -= part.document.size();
            return found = true;
        });
    }
    if (at != traces_.end() && at->second.parts.empty()) traces_.erase(at);
    recent_.remember(trace, ids, service, to, clock_.monotonic_ms());
}

void WaitingParts::add_all(Traces::iterator trace, SpanBuilder& to) {
    // the segment that is in progress is the best guess of who speaks
    uint32_t service = to.resource("");
    for (const Part& part : trace->second.parts)
        if (part.is_segment) service = add_service(codec::parse_lenient_json(part.document).value(), to);
    for (const Part& part : trace->second.parts) {
        add_text(part.document, service, to);
        bytes_ -= part.document.size();
    }
    traces_.erase(trace);
}

void WaitingParts::add_late(SpanBuilder& to, bool all) {
    const int64_t before_ms = clock_.monotonic_ms() - WAIT_MS;
    recent_.forget_before(before_ms);
    for (auto at = traces_.begin(); at != traces_.end();) {
        const auto trace = at++;
        if (all || trace->second.since_ms <= before_ms) add_all(trace, to);
    }
}

}  // namespace belfry::ingest::xray
