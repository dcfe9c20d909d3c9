#include "api/trace_archive.h"

#include "base/base64.h"
#include "base/json.h"
#include "codec/compress.h"
#include "codec/otlp_spans.h"
#include "model/span_text.h"

namespace belfry::api {
namespace {

constexpr std::string_view KIND = "archived_trace";
constexpr codec::DecompressLimits UNPACKED{.bytes_max = 4ULL << 30, .ratio_max = 100'000};  // they are our own

std::string id_of(std::string_view tenant, const model::TraceId& id) {
    return fmt::format("{}/{}", tenant, model::hex_of(id));
}

}  // namespace

Status TraceArchive::keep(std::string_view tenant, const model::SpanBatch& trace, std::string_view by) const {
    std::string message;
    codec::encode_otlp_spans(trace, message);
    JsonWriter json;
    json.begin_object().field("spans", encode_base64(codec::compress(codec::Coding::zstd, message, 9))).end_object();
    const std::string id = id_of(tenant, trace.spans[0].trace_id);
    uint64_t others = 0;
    const auto kept = catalog_.snapshot()->documents(KIND);
    for (const auto& [other, document] : *kept)
        if (other != id) others += document->json.size();
    const uint64_t size = json.text().size();
    if (size > TRACE_BYTES_MAX)
        return make_error(Code::exhausted, "the trace has {} bytes, the archive limit per trace is {}", size,
                          TRACE_BYTES_MAX);
    if (others + size > ALL_BYTES_MAX)
        return make_error(Code::exhausted, "archived traces use {} bytes, the limit is {}: delete some", others,
                          ALL_BYTES_MAX);
    catalog::Document document;
    document.kind = KIND;
    document.id = id;
    document.tenant = tenant;
    document.json = json.take();
    TRY(changes_.save_document(std::move(document), by));
    return {};
}

Status TraceArchive::find(std::string_view tenant, const model::TraceId& id, const Use& use) const {
    const auto snapshot = catalog_.snapshot();
    const catalog::Document* const document = snapshot->document(KIND, id_of(tenant, id), tenant);
    if (document == nullptr) return make_error(Code::not_found, "archived trace {} not found", model::hex_of(id));
    const auto packed = decode_base64(TRY(JsonView::parse(document->json)).string_or("spans", ""));
    if (!packed) return make_error(Code::damaged, "archived trace {} cannot be read", model::hex_of(id));
    const std::string message = TRY(codec::decompress(codec::Coding::zstd, *packed, UNPACKED));
    model::SpanBatch trace;
    TRY(codec::decode_otlp_spans(message, trace));
    return use(trace);
}

Status TraceArchive::remove(std::string_view tenant, const model::TraceId& id, std::string_view by) const {
    return changes_.remove_document(KIND, id_of(tenant, id), tenant, by);
}

}  // namespace belfry::api
