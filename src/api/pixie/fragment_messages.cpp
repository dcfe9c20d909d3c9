#include "api/pixie/fragment_messages.h"

#include "codec/compress.h"
#include "query/pxl/wire_fields.h"

namespace belfry::pixie {
namespace {

constexpr uint64_t FRAGMENT_PROTOCOL = 1;
constexpr uint64_t FRAME_BYTES_MAX = 256 << 20;

using pxl::MetadataNeeds;
constexpr bool MetadataNeeds::*NEED_FLAGS[] = {&MetadataNeeds::processes, &MetadataNeeds::all_processes,
                                               &MetadataNeeds::workloads, &MetadataNeeds::addresses,
                                               &MetadataNeeds::host_names};

}  // namespace

std::string FragmentRequest::encode() const {
    std::string out;
    put_varint(out, FRAGMENT_PROTOCOL);
    put_varint(out, streams_only ? 1 : 0);
    put_varint(out, sees_payloads ? 1 : 0);
    for (const auto flag : NEED_FLAGS)
        put_varint(out, needs.*flag ? 1 : 0);
    put_sized(out, fragments);
    return out;
}

Result<FragmentRequest> FragmentRequest::decode(std::string_view bytes) {
    pxl::WireFields in(bytes);
    if (TRY(in.number()) != FRAGMENT_PROTOCOL)
        return make_error(Code::invalid, "its version does not support the server's protocol");
    FragmentRequest out;
    out.streams_only = TRY(in.flag());
    out.sees_payloads = TRY(in.flag());
    for (const auto flag : NEED_FLAGS)
        out.needs.*flag = TRY(in.flag());
    out.fragments = TRY(in.text());
    return out;
}

std::string FragmentTrailer::encode() const {
    std::string out;
    put_varint(out, rows_scanned);
    put_varint(out, bytes_scanned);
    put_zigzag(out, complete_since_ns.value_or(INT64_MIN));
    put_varint(out, warnings.size());
    for (const std::string& warning : warnings)
        put_sized(out, warning);
    put_sized(out, cursors);
    put_sized(out, metadata);
    put_zigzag(out, clock_ns);
    return out;
}

Result<FragmentTrailer> FragmentTrailer::decode(std::string_view bytes) {
    pxl::WireFields in(bytes);
    FragmentTrailer out;
    out.rows_scanned = TRY(in.number());
    out.bytes_scanned = TRY(in.number());
    if (const int64_t since_ns = TRY(in.signed_number()); since_ns != INT64_MIN) out.complete_since_ns = since_ns;
    constexpr size_t WARNINGS_MAX = 100;
    for (size_t left = TRY(in.index(WARNINGS_MAX)); left > 0; --left)
        out.warnings.emplace_back(TRY(in.text()));
    out.cursors = TRY(in.text());
    out.metadata = TRY(in.text());
    if (!in.done()) out.clock_ns = TRY(in.signed_number());
    return out;
}

std::string ResponseFrame::encode(uint64_t tag, std::string_view content) {
    std::string out;
    put_varint(out, tag);
    put_sized(out, codec::compress(codec::Coding::zstd, content));
    return out;
}

Result<std::string> ResponseFrame::content() const {
    return codec::decompress(codec::Coding::zstd, compressed,
                             {.bytes_max = FRAME_BYTES_MAX, .ratio_free_bytes = FRAME_BYTES_MAX});
}

std::optional<ResponseFrame> take_frame(std::string_view& bytes) {
    ByteReader in(bytes);
    ResponseFrame frame;
    if (!in.varint(&frame.tag) || !in.sized(&frame.compressed)) return std::nullopt;
    bytes.remove_prefix(bytes.size() - in.left());
    return frame;
}

}  // namespace belfry::pixie
