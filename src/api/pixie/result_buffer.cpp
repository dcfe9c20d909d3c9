#include "api/pixie/result_buffer.h"

#include "api/pixie/stats.h"
#include "http/message.h"

namespace belfry::pixie {
namespace {

/// Rows are encoded and charged in slices of about this size. A dictionary can make a batch far larger on the wire than in
/// memory, and gRPC clients reject messages above 4 MiB.
constexpr size_t SLICE_BYTES = size_t{128} << 10;
constexpr size_t CELL_BYTES = 16;  // a number, or the framing of a string

size_t slice_end(const table::Batch& batch, size_t begin) {
    size_t row = begin;
    for (size_t bytes = 0; row < batch.rows && bytes < SLICE_BYTES; ++row)
        for (const table::ColumnPtr& column : batch.columns)
            bytes += CELL_BYTES + (column->type == table::Type::string ? column->string_at(row).size() : 0);
    return row;
}

}  // namespace

ResultBuffer::ResultBuffer(const std::vector<pxl::PlanOutput>& outputs, ResultEncoder& encoder, query::Budget& budget)
    : outputs_(outputs), encoder_(encoder), budget_(budget), chunks_(outputs.size()) {}

Status ResultBuffer::rows(size_t output, const table::Batch& batch) {
    for (size_t begin = 0; begin < batch.rows;) {
        const RowSlice slice{batch, begin, slice_end(batch, begin)};
        TRY(push(output, encoder_.rows(output, slice)));
        begin = slice.end;
    }
    return {};
}

Status ResultBuffer::end(size_t output, bool truncated) {
    ended_.push_back(output);
    if (truncated) {
        pxl_truncated_tables_total.add();
        truncated_.push_back(outputs_[output].name);
    }
    return push(output, encoder_.end(output, truncated));
}

Status ResultBuffer::push(size_t output, std::string chunk) {
    if (chunk.empty()) return {};
    chunk.shrink_to_fit();
    TRY(budget_.charge_memory(chunk.size()));
    pushed_bytes_ += chunk.size();
    chunks_[output].push_back(std::move(chunk));
    ++chunk_count_;
    return {};
}

void ResultBuffer::take(std::string& out) {
    const size_t full_size = out.size() + http::BODY_PART_BYTES;
    for (const bool streaming : {false, true}) {
        for (size_t output = 0; output < outputs_.size(); ++output) {
            if (outputs_[output].streaming != streaming) continue;
            for (auto& chunks = chunks_[output]; !chunks.empty(); chunks.pop_front(), --chunk_count_) {
                if (out.size() >= full_size) return;
                out += chunks.front();
                budget_.release_memory(chunks.front().size());
            }
        }
    }
}

}  // namespace belfry::pixie
