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
    ResumedSource(std::shared_ptr<const pxl::TableSource> source, uint64_t& cursor, int64_t from_ns)
        : SourceWrapper(std::move(source)), cursor_(cursor), from_ns_(from_ns) {}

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
        request.from_ns = std::max(request.from_ns, from_ns_);
        return request;
    }

    uint64_t& cursor_;  // outlives this
    const int64_t from_ns_;
};

struct StreamPosition {
    std::deque<uint64_t> cursors;  // by scan
    int64_t from_ns = INT64_MIN;
};

/// Cursors are valid only in the process that made them, which its start time identifies. After a restart, the time of the
/// previous round separates the restored rows that the stream has read from the others.
Result<StreamPosition> decode_cursors(std::string_view bytes, int64_t started_ns) {
    StreamPosition out;
    pxl::WireFields in(bytes);
    if (in.done()) return out;
    const bool has_restarted = TRY(in.signed_number()) != started_ns;
    const int64_t previous_ns = TRY(in.signed_number());
    if (has_restarted) out.from_ns = std::min(previous_ns, started_ns);
    while (!has_restarted && !in.done())
        out.cursors.push_back(TRY(in.number()));
    return out;
}

/// Adds the frames that let the merger read a large response before its trailer. The arguments outlive this.
class FrameWriter {
  public:
    FrameWriter(const pxl::Environment& environment, pxl::MetadataNeeds needs, const fleet::ResponseWriter& write)
        : environment_(environment), needs_(needs), write_(write) {
        needs_.all_processes = needs_.processes;  // the remaining rows may refer to any process
    }

    [[nodiscard]] Status write_batches(size_t fragment, std::string_view batches) {
        const std::string frame = ResponseFrame::encode(fragment, batches);
        const bool was_large = is_large();
        written_bytes_ += frame.size();
        TRY(write_(frame));
        if (was_large || !is_large()) return {};
        std::string metadata;
        if (needs_.any()) pxl::encode_metadata(environment_, needs_, {}, metadata);
        TRY(write_(ResponseFrame::encode(METADATA_TAG, metadata)));
        return write_ends();
    }

    [[nodiscard]] Status end_fragment(size_t fragment) {
        put_varint(unsent_ends_, fragment);
        return is_large() ? write_ends() : Status();
    }

  private:
    [[nodiscard]] bool is_large() const { return written_bytes_ >= LARGE_RESPONSE_BYTES; }
    [[nodiscard]] Status write_ends() {
        return write_(ResponseFrame::encode(ENDED_FRAGMENTS_TAG, std::exchange(unsent_ends_, {})));
    }

    const pxl::Environment& environment_;
    pxl::MetadataNeeds needs_;
    const fleet::ResponseWriter& write_;
    size_t written_bytes_ = 0;
    std::string unsent_ends_;
};

/// Collects small batches into frames, because a selective filter leaves few rows in each.
class FrameSink final : public pxl::ResultSink {
  public:
    FrameSink(const std::vector<size_t>& tags, bool collects_upids, FrameWriter& frames)
        : tags_(tags), collects_upids_(collects_upids), frames_(frames), pending_(tags.size()) {}

    [[nodiscard]] Status rows(size_t output, const table::Batch& batch) override {
        for (const table::ColumnPtr& column : batch.columns)
            for (size_t row = 0; collects_upids_ && column->type == table::Type::uint128 && row < batch.rows; ++row)
                upids_.insert(column->uint128_at(row));
        for (size_t first = 0; first < batch.rows; first += SLICE_ROWS) {
            encoded_.clear();
            pxl::encode_batch(pxl::slice_rows(batch, first, std::min(batch.rows - first, SLICE_ROWS)), scratch_,
                              encoded_);
            put_sized(pending_[output], encoded_);
            if (pending_[output].size() >= FRAME_BYTES) TRY(flush(output));
        }
        return {};
    }

    [[nodiscard]] Status end(size_t output, bool /*truncated*/) override {
        if (!pending_[output].empty()) TRY(flush(output));
        return frames_.end_fragment(tags_[output]);
    }

    [[nodiscard]] const pxl::UpidSet& upids() const { return upids_; }

  private:
    [[nodiscard]] Status flush(size_t output) {
        return frames_.write_batches(tags_[output], std::exchange(pending_[output], {}));
    }

    static constexpr size_t SLICE_ROWS = 4096;
    static constexpr size_t FRAME_BYTES = 128 << 10;

    const std::vector<size_t>& tags_;  // by output; both references outlive this
    const bool collects_upids_;
    FrameWriter& frames_;
    std::vector<std::string> pending_;  // by output
    std::string encoded_;
    pxl::UsedEntries scratch_;
    pxl::UpidSet upids_;
};

}  // namespace

Status run_fragments(const FragmentRequest& request,
                     std::string_view cursors,
                     const pxl::Environment& environment,
                     query::Context& context,
                     Warnings* warnings,
                     const fleet::ResponseWriter& write) {
    StreamPosition stream = TRY(decode_cursors(cursors, environment.started_ns));
    std::deque<uint64_t>& positions = stream.cursors;
    size_t scan_count = 0;
    const auto find = [&](std::string_view name) -> std::shared_ptr<const pxl::TableSource> {
        if (scan_count == positions.size()) positions.push_back(0);
        for (const auto& source : environment.tables)
            if (source->name() == name && pxl::is_captured(*source))
                return std::make_shared<ResumedSource>(source, positions[scan_count++], stream.from_ns);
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
    FrameWriter frames(environment, request.needs, write);
    FrameSink sink(tags, request.needs.processes, frames);
    pxl::Execution execution(std::move(plan));
    TRY(execution.run(environment, context, sink));

    const pxl::ExecutionStats& stats = execution.stats();
    FragmentTrailer trailer{stats.rows_scanned, stats.bytes_scanned, stats.complete_since_ns};
    trailer.clock_ns = environment.now_ns;
    if (warnings != nullptr) trailer.warnings = warnings->finish();
    put_zigzag(trailer.cursors, environment.started_ns);
    put_zigzag(trailer.cursors, environment.now_ns);
    for (const uint64_t position : positions)
        put_varint(trailer.cursors, position);
    if (request.needs.any()) pxl::encode_metadata(environment, request.needs, sink.upids(), trailer.metadata);
    return write(ResponseFrame::encode(TRAILER_TAG, trailer.encode()));
}

}  // namespace belfry::pixie
