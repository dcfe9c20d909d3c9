#include "api/pixie/fragment_run.h"

#include "query/pxl/batch_codec.h"
#include "query/pxl/executor.h"
#include "query/pxl/metadata_codec.h"
#include "query/pxl/plan_codec.h"
#include "query/pxl/source_wrapper.h"

#include <deque>

namespace belfry::pixie {
namespace {

/// Continues one scan where the previous round ended, and records where this one ends.
class ResumedSource final : public pxl::SourceWrapper {
  public:
    ResumedSource(std::shared_ptr<const pxl::TableSource> source, uint64_t& cursor)
        : SourceWrapper(std::move(source)), cursor_(cursor) {}

    [[nodiscard]] Result<uint64_t> scan(const pxl::ScanRequest& request,
                                        query::Context& context,
                                        const pxl::BatchConsumer& consume) const override {
        return cursor_ = TRY(wrapped().scan(resumed(request), context, consume));
    }
    [[nodiscard]] Result<uint64_t> scan_lazily(const pxl::ScanRequest& request,
                                               query::Context& context,
                                               const pxl::LazyBatchConsumer& consume) const override {
        return cursor_ = TRY(wrapped().scan_lazily(resumed(request), context, consume));
    }

  private:
    [[nodiscard]] pxl::ScanRequest resumed(pxl::ScanRequest request) const {
        request.cursor = cursor_;
        return request;
    }

    uint64_t& cursor_;  // outlives this
};

/// Cursors are valid only in the process that made them, which its start time identifies.
Result<std::deque<uint64_t>> decode_cursors(std::string_view bytes, int64_t started_ns) {
    std::deque<uint64_t> out;
    pxl::WireFields in(bytes);
    if (in.done() || TRY(in.signed_number()) != started_ns) return out;
    while (!in.done())
        out.push_back(TRY(in.number()));
    return out;
}

/// Collects small batches into frames, because a selective filter leaves few rows in each.
class FrameSink final : public pxl::ResultSink {
  public:
    FrameSink(const std::vector<size_t>& tags, bool collects_upids, const fleet::ResponseWriter& write)
        : tags_(tags), collects_upids_(collects_upids), write_(write), pending_(tags.size()) {}

    [[nodiscard]] Status rows(size_t output, const table::Batch& batch) override {
        for (const table::ColumnPtr& column : batch.columns)
            for (size_t row = 0; collects_upids_ && column->type == table::Type::uint128 && row < batch.rows; ++row)
                upids_.insert(column->uint128_at(row));
        for (size_t first = 0; first < batch.rows; first += SLICE_ROWS) {
            encoded_.clear();
            pxl::encode_batch(pxl::slice_rows(batch, first, std::min(batch.rows - first, SLICE_ROWS)), scratch_,
                              encoded_);
            put_sized(pending_[output], encoded_);
            if (pending_[output].size() >= FRAME_BYTES) TRY(end(output, false));
        }
        return {};
    }

    [[nodiscard]] Status end(size_t output, bool /*truncated*/) override {
        if (pending_[output].empty()) return {};
        return write_(ResponseFrame::encode(tags_[output], std::exchange(pending_[output], {})));
    }

    [[nodiscard]] const pxl::UpidSet& upids() const { return upids_; }

  private:
    static constexpr size_t SLICE_ROWS = 4096;
    static constexpr size_t FRAME_BYTES = 128 << 10;

    const std::vector<size_t>& tags_;  // by output; both references outlive this
    const bool collects_upids_;
    const fleet::ResponseWriter& write_;
    std::vector<std::string> pending_;  // by output
    std::string encoded_;
    pxl::UsedEntries scratch_;
    pxl::UpidSet upids_;
};

/// It is not known yet which processes the remaining rows refer to.
std::string early_metadata_frame(const pxl::Environment& environment, pxl::MetadataNeeds needs) {
    needs.all_processes = needs.processes;
    std::string metadata;
    if (needs.any()) pxl::encode_metadata(environment, needs, {}, metadata);
    return ResponseFrame::encode(METADATA_TAG, metadata);
}

}  // namespace

Status run_fragments(const FragmentRequest& request,
                     std::string_view cursors,
                     const pxl::Environment& environment,
                     query::Context& context,
                     Warnings* warnings,
                     const fleet::ResponseWriter& write) {
    std::deque<uint64_t> positions = TRY(decode_cursors(cursors, environment.started_ns));
    size_t scan_count = 0;
    const auto find = [&](std::string_view name) -> std::shared_ptr<const pxl::TableSource> {
        if (scan_count == positions.size()) positions.push_back(0);
        for (const auto& source : environment.tables)
            if (source->name() == name && pxl::is_captured(*source))
                return std::make_shared<ResumedSource>(source, positions[scan_count++]);
        return nullptr;
    };
    const std::vector<pxl::Fragment> fragments = TRY(pxl::decode_fragments(request.fragments, find));
    pxl::Plan plan{.rows_max = UINT64_MAX};
    std::vector<size_t> tags;
    for (size_t index = 0; index < fragments.size(); ++index) {
        if (request.streams_only && !fragments[index].streaming) continue;
        plan.outputs.push_back({.node = fragments[index].node});
        tags.push_back(index);
    }
    size_t written_bytes = 0;
    const fleet::ResponseWriter write_rows = [&](std::string_view frame) -> Status {
        if (written_bytes < LARGE_RESPONSE_BYTES && written_bytes + frame.size() >= LARGE_RESPONSE_BYTES)
            TRY(write(early_metadata_frame(environment, request.needs)));
        written_bytes += frame.size();
        return write(frame);
    };
    FrameSink sink(tags, request.needs.processes, write_rows);
    pxl::Execution execution(std::move(plan));
    TRY(execution.run(environment, context, sink));

    const pxl::ExecutionStats& stats = execution.stats();
    FragmentTrailer trailer{stats.rows_scanned, stats.bytes_scanned, stats.complete_since_ns};
    trailer.clock_ns = environment.now_ns;
    if (warnings != nullptr) trailer.warnings = warnings->finish();
    put_zigzag(trailer.cursors, environment.started_ns);
    for (const uint64_t position : positions)
        put_varint(trailer.cursors, position);
    if (request.needs.any()) pxl::encode_metadata(environment, request.needs, sink.upids(), trailer.metadata);
    return write(ResponseFrame::encode(TRAILER_TAG, trailer.encode()));
}

}  // namespace belfry::pixie
