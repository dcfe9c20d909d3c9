#pragma once

#include "store/kv/prefetch.h"
#include "store/log/block_counts.h"
#include "store/log/log_epoch.h"
#include "store/log/log_file.h"
#include "store/log/log_manifest.h"
#include "store/log/log_store.h"
#include "store/log/open_lines.h"
#include "store/shelf/file_view.h"
#include "store/shelf/read_ahead.h"

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string_view>
#include <vector>

namespace belfry::store {

using LogView = FileView<LogEpoch, LogFile, LogManifest>;

/// Finds the lines of one scan; one thread. All arguments outlive it.
class LineScan {
  public:
    /// The oldest time that is still kept of a stream.
    using KeptFrom = std::function<int64_t(model::LabelsView stream)>;
    LineScan(const LogView& sources,
             std::string_view tenant,
             const model::LogScan& scan,
             const KeptFrom& kept_from,
             const LogStore::Meter& meter,
             const ReadContext& context);

    [[nodiscard]] Status run(model::LogOrder order, const LogStore::Visit& visit);
    [[nodiscard]] Status measure(const LogStore::VisitExtent& visit);

  private:
    /// A block, or the newest lines that an epoch has of a stream.
    struct Part {
        model::LabelsView stream;
        const LogFile* file = nullptr;  // else of the head
        LogFile::Place place;
        std::shared_ptr<const LogEpoch::Block> block;  // of the head; else the pieces
        std::vector<LogEpoch::Piece> pieces;
        int64_t begin_ns = 0;
        int64_t end_ns = 0;
        uint64_t lines = 0;
        uint64_t text_bytes = 0;
        const LineBlockSummary* summary = nullptr;  // of a block
        ErasedTimes erased;                         // of a block in a file
        std::unique_ptr<OpenLines> open;
        /// In an ordered run: where to decode the block again after `open`, which was cut short.
        std::optional<OpenLines::Rest> rest;
        size_t position = 0;  // in `opening_order_`
    };
    struct Prefetched {
        std::unique_ptr<OpenLines> lines;  // null: the part is not a block
        uint64_t stored_bytes = 0;
        uint64_t memory_bytes = 0;
    };
    [[nodiscard]] Status find_parts();
    [[nodiscard]] Status find_blocks(const LogFile& file, const LogFile::Tenant& tenant, std::vector<Part>& out) const;
    void find_in_head(const LogEpoch& epoch);
    struct WantedField {
        const model::LogScan::Field* field;
        WantedWords words;
    };
    /// Whether the label of the stream itself is another one, so that none of its lines is wanted.
    [[nodiscard]] bool has_other_fields(model::LabelsView stream) const;
    /// Sets to 0 what stands for blocks without the words of a field.
    [[nodiscard]] Status check_fields(const LogFile& file,
                                      const LogFile::Place& stream,
                                      model::LabelsView labels,
                                      FilterTableReader& filters,
                                      std::vector<uint8_t>& blocks) const;
    [[nodiscard]] Status check_alternatives(const LogFile& file,
                                            const LogFile::Place& stream,
                                            FilterTableReader& filters,
                                            std::vector<uint8_t>& blocks) const;
    [[nodiscard]] bool may_have_alternatives(const BlockWords& block) const;
    [[nodiscard]] bool may_have_fields(model::LabelsView stream, const BlockWords& words) const;
    [[nodiscard]] bool has_level(const LineBlockSummary& block) const;
    [[nodiscard]] bool matches(model::LabelsView stream) const;
    [[nodiscard]] bool is_in_range(const LineBlockSummary& block) const;
    static Part& add_block(model::LabelsView stream, const LineBlockSummary& summary, std::vector<Part>& out);
    [[nodiscard]] static std::string name_of(const Part& part);
    /// The bytes of a block behind its CRC; nothing for lines that are in none.
    [[nodiscard]] static Result<std::string_view> bytes_of(const Part& part);
    /// Loads the pages of its block.
    [[nodiscard]] static Status touch(const Part& part);
    /// Succeeds if the error is corruption of the part's block and the scan may go on without it.
    [[nodiscard]] Status skip(const Part& part, const Error& error) const;
    /// Finds its wanted lines, in the order in which they are given.
    [[nodiscard]] Status open(Part& part, bool newest_first);
    [[nodiscard]] Status decode(const Part& part, std::string_view bytes, size_t lane, OpenLines& out) const;
    void start_read_ahead(model::LogOrder order);
    [[nodiscard]] Result<Prefetched> prefetch(const Part& part, size_t lane);
    [[nodiscard]] Status apply_filter(const Part& part, size_t lane, OpenLines& lines);
    void close(Part& part);
    /// Cuts the open blocks down to their next lines, so that they take half of the buffer together.
    void shrink_open_parts();

    // Each lane (ReadContext) has a predicate of its own, which knows texts from the parts before.
    using Verdict = model::LinePredicate::Verdict;
    [[nodiscard]] static bool is_unwanted(const Verdict& verdict) { return verdict.kind == Verdict::unwanted; }
    /// What the predicate says of each line of a block.
    [[nodiscard]] Result<std::vector<Verdict>> evaluate(const Part& part, std::string_view bytes, size_t lane) const;
    [[nodiscard]] TextSelection selection_of(std::span<const Verdict> verdicts) const;

    // line_measure.cpp
    /// Whether all that is counted of a part stands in its summary.
    [[nodiscard]] bool is_known(const Part& part) const;
    /// The columns of a part, and the charge for their group labels.
    struct PartColumns {
        explicit PartColumns(const ReadContext& context) : label_memory(context) {}
        model::LogColumns columns;
        HeldMemory label_memory;
    };
    /// What the predicates of all lanes keep from block to block.
    [[nodiscard]] uint64_t predicate_bytes() const;
    [[nodiscard]] Status read_round(std::span<const Part> parts, std::deque<PartColumns>& out);
    [[nodiscard]] Status measure_known(const Part& part, const LogStore::VisitExtent& visit) const;
    [[nodiscard]] Status measure_read(const Part& part,
                                      model::LogColumns& columns,
                                      const LogStore::VisitExtent& visit) const;
    /// The wanted lines in numbers; some may lie out of the range.
    [[nodiscard]] Status read_columns(const Part& part, size_t lane, PartColumns& result) const;
    [[nodiscard]] Status read_block(const Part& part, size_t lane, PartColumns& result) const;
    [[nodiscard]] Status read_filtered(const Part& part,
                                       std::string_view bytes,
                                       size_t lane,
                                       PartColumns& result) const;
    [[nodiscard]] Status read_columns(const Part& part,
                                      std::span<const LogEpoch::Piece> pieces,
                                      PartColumns& result) const;
    /// Tells of the lines of a block by short periods.
    [[nodiscard]] Status measure_periods(const Part& part,
                                         std::span<const LinePeriod> periods,
                                         const LogStore::VisitExtent& visit) const;
    [[nodiscard]] bool is_wanted(const Part& part,
                                 const model::LogLines& lines,
                                 const model::LogLines::Line& line,
                                 int64_t from_ns) const;
    [[nodiscard]] static bool give_next(Part& part, const LogStore::Visit& visit);
    [[nodiscard]] Status run_ordered(bool newest_first, const LogStore::Visit& visit);

    const LogView& sources_;
    const std::string_view tenant_;
    const model::LogScan& scan_;
    const KeptFrom& kept_from_;
    const LogStore::Meter& meter_;
    const ReadContext& context_;
    HeldMemory memory_;
    uint64_t open_bytes_ = 0;                                               // of the parts that are open
    uint64_t shrunk_bytes_ = 0;                                             // what the last shrinking left of that
    std::vector<std::unique_ptr<model::LinePredicate::ByParts>> by_parts_;  // by lane; empty: there is no predicate
    WantedWords wanted_;
    std::vector<std::vector<WantedWords>> alternatives_;  // one of each list
    std::vector<WantedField> fields_;
    std::vector<Part> parts_;                      // as they were received
    std::vector<size_t> opening_order_;            // indexes of `parts_`
    std::vector<model::LogScan::Filter> filters_;  // by lane; made on first use
    std::unique_ptr<ReadAhead<Prefetched>> ahead_;
    kv::Prefetcher* downloads_ = nullptr;  // during a run: by position; during a measurement: by index in `parts_`
};

}  // namespace belfry::store
