// What servers and agents receive from each other. The first byte selects the decoder, and a decoded plan runs without a crash.
#include "api/pixie/fragment_messages.h"
#include "base/clock.h"
#include "fleet/heartbeat.h"
#include "fleet/monitor.h"
#include "query/pxl/batch_codec.h"
#include "query/pxl/metadata_codec.h"
#include "query/pxl/plan_codec.h"
#include "support/pxl_script.h"

using namespace belfry;

namespace {

void run_encoded_fragments(std::string_view bytes, query::Context& context) {
    const auto fragments =
        pxl::decode_fragments(bytes, [](std::string_view name) -> std::shared_ptr<const pxl::TableSource> {
            for (const auto& source : tests::pxl_environment().tables)
                if (source->name() == name) return source;
            return nullptr;
        });
    if (!fragments.ok()) return;
    pxl::Plan plan;
    for (const pxl::Fragment& fragment : *fragments)
        plan.outputs.push_back({.node = fragment.node});
    static_cast<void>(tests::run_pxl_plan(std::move(plan), context));
}

/// The text up to a NUL is a script. The bytes after it are pairs of an offset and a value that corrupt its fragments.
void run_split_script(std::string_view text, query::Context& context) {
    const size_t end = std::min(text.find('\0'), text.size());
    pxl::Environment environment = tests::pxl_environment();
    environment.is_distributed = true;
    pxl::SourcePosition position;
    Result<pxl::Plan> plan = pxl::compile({.text = std::string(text.substr(0, end))}, environment, context, position);
    if (!plan.ok()) return;
    const auto split =
        pxl::split_plan(plan.take_value(), context, [](size_t, const table::Relation&) { return nullptr; });
    if (!split.ok()) return;
    std::string encoded = pxl::encode_fragments(split->fragments);
    for (size_t at = end + 1; at + 1 < text.size(); at += 2)
        encoded[static_cast<uint8_t>(text[at]) % encoded.size()] = text[at + 1];
    run_encoded_fragments(encoded, context);
}

void merge_batch(std::string_view bytes) {
    using table::Type;
    const auto batch = pxl::decode_batch(
        bytes, {{"a", Type::string}, {"b", Type::boolean}, {"c", Type::uint128}, {"d", Type::float64}});
    for (size_t row = 0; batch.ok() && row < batch->rows; ++row)
        for (const table::ColumnPtr& column : batch->columns)
            static_cast<void>(column->cell_at(row));
    for (const pxl::AggregateFunction& function : pxl::aggregate_functions()) {
        const auto accumulator = function.make();
        accumulator->resize(1);
        table::Column result{.type = function.result};
        if (accumulator->merge(0, bytes).ok()) accumulator->finish(0, result);
    }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* bytes, size_t count) {
    if (count == 0) return 0;
    const std::string_view text(reinterpret_cast<const char*>(bytes) + 1, count - 1);
    query::Context context("default", {.memory_bytes_max = 64 << 20, .wall_ms_max = 1000}, system_clock());
    if (bytes[0] == 's') run_split_script(text, context);
    if (bytes[0] == 'p') run_encoded_fragments(text, context);
    if (bytes[0] == 'b') merge_batch(text);
    if (bytes[0] == 'r') {
        pxl::WireFields in(text);
        static_cast<void>(pxl::MetadataMerger({}).add(in));
        static_cast<void>(pixie::FragmentRequest::decode(text));
        static_cast<void>(pixie::FragmentTrailer::decode(text));
        for (std::string_view rest = text; pixie::take_frame(rest);) {
        }
    }
    if (bytes[0] == 'j') {
        static_cast<void>(fleet::Monitor::from_request(text));
        if (const auto heartbeat = fleet::Heartbeat::parse(text); heartbeat.ok())
            INVARIANT(fleet::Heartbeat::parse(heartbeat->to_json()).ok(), "a heartbeat that was read can be sent");
    }
    return 0;
}
