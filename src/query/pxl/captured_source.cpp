#include "query/pxl/captured_source.h"

namespace belfry::pxl {
namespace {

class CapturedSource : public TableSource {
  public:
    CapturedSource(const store::TableStore& tables, const table::Schema& schema)
        : tables_(tables), schema_(schema), relation_(table::script_relation(schema)) {}

    [[nodiscard]] std::string_view name() const override { return schema_.name; }
    [[nodiscard]] std::string_view description() const override { return schema_.description; }
    [[nodiscard]] const table::Relation& relation() const override { return relation_; }

    [[nodiscard]] Result<uint64_t> scan(const ScanRequest& request,
                                        query::Context& context,
                                        const BatchConsumer& consume) const override {
        return read(request, false, context,
                    [&](table::Batch batch, const ColumnLoader& /*load*/) { return consume(std::move(batch)); });
    }

    [[nodiscard]] Result<uint64_t> scan_lazily(const ScanRequest& request,
                                               query::Context& context,
                                               const LazyBatchConsumer& consume) const override {
        return read(request, true, context, consume);
    }

    [[nodiscard]] std::optional<int64_t> complete_since_ns() const override {
        return tables_.statistics(schema_.id).complete_since_ns;
    }
    [[nodiscard]] std::optional<size_t> metadata_only_column() const override {
        return schema_.has_payloads() ? std::optional(relation_.size()) : std::nullopt;
    }
    [[nodiscard]] bool can_pause() const override { return true; }
    [[nodiscard]] bool can_repeat() const override { return true; }

  private:
    [[nodiscard]] store::TableScan begin_scan(const ScanRequest& request, bool lazily) const {
        if (const auto* first = std::any_cast<store::TableScan>(request.snapshot)) return *first;
        store::TableScan rows = tables_.scan(schema_.id, {.columns = request.columns,
                                                          .from_ns = request.from_ns,
                                                          .to_ns = request.to_ns,
                                                          .cursor = request.cursor,
                                                          .time_floor_ns = request.time_floor_ns.get(),
                                                          .defer_large_columns = lazily});
        if (request.snapshot != nullptr) *request.snapshot = rows;
        return rows;
    }

    [[nodiscard]] Result<uint64_t> read(const ScanRequest& request,
                                        bool lazily,
                                        query::Context& context,
                                        const LazyBatchConsumer& consume) const {
        store::TableScan rows = begin_scan(request, lazily);
        if (context.warnings()) warn_if_incomplete(request, *context.warnings());
        const ColumnLoader load = [&](size_t position) { return rows.load(position); };
        while (true) {
            TRY(context.check());
            std::optional<table::Batch> batch = TRY(rows.next());
            if (!batch) break;
            const bool wants_more = TRY(consume(std::move(*batch), load));
            if (!wants_more) return rows.next_row();
        }
        return rows.cursor();
    }

    [[nodiscard]] bool is_filled_from_events() const {
        return schema_.id <= table::TableId::connect_failures || schema_.id == table::TableId::proc_exit_events;
    }

    void warn_if_incomplete(const ScanRequest& request, Warnings& warnings) const {
        const store::TableStatistics table = tables_.statistics(schema_.id);
        const auto warn_before = [&](int64_t time_ns, fmt::format_string<const std::string_view&> text) {
            const std::string_view name = schema_.name;
            if (time_ns != INT64_MIN && request.from_ns <= time_ns) (void)warnings.add(fmt::format(text, name));
        };
        if (request.cursor == 0)  // a response that has begun reports this as `since`
            warn_before(table.last_evicted_ns,
                        "{} does not cover the whole time range: older rows were evicted (capture.table_bytes_max)");
        else if (request.cursor < table.first_row)
            warn_before(table.last_evicted_ns,
                        "rows of {} were evicted before the stream read them (capture.table_bytes_max)");
        if (is_filled_from_events())
            warn_before(tables_.last_drop_ns(),
                        "rows may be missing: the kernel has dropped events since the start of the time range "
                        "(belfry_capture_dropped_events_total)");
        if (schema_.id == table::TableId::stack_traces)
            warn_before(table.last_loss_ns,
                        "the profile may be incomplete: the kernel has lost samples "
                        "(belfry_capture_lost_profile_samples_total)");
        else
            warn_before(
                table.last_loss_ns,
                "rows of {} may be missing: a connection had a gap, was evicted (capture.buffer_bytes_max), or has "
                "exceeded a limit on pending requests or message size "
                "(belfry_capture_discarded_exchanges_total)");
        warn_before(tables_.lost_before_ns(),
                    "rows from before the last restart may be missing: a file of captured rows was corrupt");
        warn_before(table.restarted_ns, "rows may be missing: capture has restarted since the start of the time range");
    }

    const store::TableStore& tables_;  // outlives this
    const table::Schema& schema_;      // static
    const table::Relation relation_;
};

}  // namespace

std::vector<std::shared_ptr<const TableSource>> captured_sources(const store::TableStore& tables) {
    std::vector<std::shared_ptr<const TableSource>> out;
    for (const table::Schema& schema : table::schemas())
        out.push_back(std::make_shared<const CapturedSource>(tables, schema));
    return out;
}

}  // namespace belfry::pxl
