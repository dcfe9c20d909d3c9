#include "api/pixie/store_table.h"

namespace belfry::pixie {
namespace {

// A batch is passed on when it reaches either size.
constexpr size_t STORE_BATCH_ROWS = 1024;
constexpr size_t STORE_BATCH_BYTES = size_t{1} << 20;

table::Relation projection(const table::Relation& relation, const std::vector<size_t>& columns) {
    table::Relation out;
    for (const size_t column : columns)
        out.push_back(relation[column]);
    return out;
}

class StoreTableSource final : public pxl::TableSource {
  public:
    explicit StoreTableSource(StoreTable definition) : table_(std::move(definition)) {}

    [[nodiscard]] std::string_view name() const override { return table_.name; }
    [[nodiscard]] std::string_view description() const override { return table_.description; }
    [[nodiscard]] const table::Relation& relation() const override { return table_.relation; }

    [[nodiscard]] Result<uint64_t> scan(const pxl::ScanRequest& request,
                                        query::Context& context,
                                        const pxl::BatchConsumer& consume) const override {
        // The stores are ordered by timestamp, not by arrival, so a stream would silently miss every late record.
        constexpr uint64_t ALREADY_SCANNED = 1;
        if (request.cursor == ALREADY_SCANNED)
            return make_error(Code::invalid, "stream() supports only captured tables, not '{}'", table_.name);
        if (request.from_ns >= request.to_ns) return ALREADY_SCANNED;
        if (table_.catch_up) table_.catch_up();
        RowWriter out(table_.relation, request, consume);
        TRY(table_.read(context, out));
        TRY(out.finish());
        return ALREADY_SCANNED;
    }

  private:
    const StoreTable table_;
};

}  // namespace

RowWriter::RowWriter(const table::Relation& relation,
                     const pxl::ScanRequest& request,
                     const pxl::BatchConsumer& consume)
    : request_(request),
      consume_(consume),
      batch_(projection(relation, request.columns)),
      row_(request.columns.size()),
      scratch_(request.columns.size()) {}

std::optional<std::string_view> RowWriter::hint(size_t column) const {
    for (const pxl::EqualityHint& one : request_.hints)
        if (one.column == column) return one.value;
    return std::nullopt;
}

bool RowWriter::add(int64_t time_ns, const CellOf& cell_of) {
    if (!wants_more_ || time_ns < request_.from_ns || time_ns >= request_.to_ns) return wants_more_;
    for (size_t i = 0; i < row_.size(); ++i) {
        const size_t column = request_.columns[i];
        scratch_[i].clear();
        row_[i] = column == 0 ? table::Cell(time_ns) : cell_of(column, scratch_[i]);
        if (const auto* text = std::get_if<std::string_view>(&row_[i])) batch_bytes_ += text->size();
    }
    batch_.append(row_);
    if (batch_.rows() >= STORE_BATCH_ROWS || batch_bytes_ >= STORE_BATCH_BYTES) flush();
    return wants_more_;
}

void RowWriter::flush() {
    batch_bytes_ = 0;
    const Result<bool> consumed = consume_(batch_.take());
    wants_more_ = consumed.ok() && *consumed;
    if (!consumed.ok()) status_ = consumed.error();
}

Status RowWriter::finish() {
    if (batch_.rows() > 0) flush();
    return status_;
}

std::shared_ptr<const pxl::TableSource> make_table(StoreTable definition) {
    definition.relation.insert(definition.relation.begin(),
                               {.name = "time_", .type = table::Type::time64ns, .description = "Timestamp"});
    return std::make_shared<StoreTableSource>(std::move(definition));
}

}  // namespace belfry::pixie
