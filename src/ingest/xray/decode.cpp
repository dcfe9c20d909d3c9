#include "ingest/xray/decode.h"

#include "codec/lenient_json.h"
#include "ingest/xray/map.h"

namespace belfry::ingest::xray {

Result<JsonView> decode_datagram(std::string_view datagram) {
    const size_t line_end = datagram.find('\n');
    const Result<JsonView> header = JsonView::parse(datagram.substr(0, line_end));
    if (line_end == std::string_view::npos || !header.ok() || header->string_or("format", "") != "json" ||
        header->int_or("version", 0) != 1)
        return Error{Code::invalid, R"(the line {"format":"json","version":1} is expected before a segment)"};
    JsonView document = TRY(codec::parse_lenient_json(datagram.substr(line_end + 1)).context("the segment"));
    model::TraceId trace{};
    const std::string trace_id = document.string_or("trace_id", "");
    if (!read_trace_id(trace_id, trace))
        return make_error(Code::invalid,
                          "trace_id is not an X-Ray trace ID, such as 1-581cf771-a006649127e371903a2de979");
    return document;
}

}  // namespace belfry::ingest::xray
