#include "query/log_store_source.h"

#include "query/periodic_check.h"
#include "query/store_reads.h"
#include "store/log/log_store.h"

namespace belfry::query {

namespace {

store::LogStore::Meter meter_of(Budget& budget) {
    return [&budget](uint64_t lines, uint64_t bytes) {
        budget.count_bytes_read(bytes);
        return budget.charge_log_lines(lines);
    };
}

}  // namespace

Status LogStoreSource::measure(Context& context, const LogScan& scan, const VisitExtent& visit) const {
    TRY(context.check());
    context.once(catch_up_);
    return store_.measure(context.tenant(), scan, meter_of(context), visit, read_context(context));
}

Status LogStoreSource::scan(Context& context, const LogScan& scan, LogOrder order, const Visit& visit) const {
    TRY(context.check());
    context.once(catch_up_);
    constexpr size_t BYTES_PER_CHECK = 32 << 10;  // the cost of a pipeline grows with the length of the line
    constexpr size_t LINE_BYTES = 64;
    PeriodicCheck check(&context, BYTES_PER_CHECK);
    const auto check_and_visit = [&](const LogLine& line) {
        return check.proceed(LINE_BYTES + line.text.size()) && visit(line);
    };
    TRY(store_.scan(context.tenant(), scan, order, meter_of(context), check_and_visit, read_context(context)));
    return check.status();
}

Result<std::vector<model::Labels>> LogStoreSource::streams(Context& context, const LogScan& scan) const {
    std::vector<model::Labels> out;
    for (LogVolume& volume : TRY(volumes(context, scan)))
        out.push_back(std::move(volume.stream));
    return out;
}

Result<std::vector<LogVolume>> LogStoreSource::volumes(Context& context, const LogScan& scan) const {
    TRY(context.check());
    context.once(catch_up_);
    TRY(store_.open_deferred(scan.from_ns / 1'000'000));
    std::vector<LogVolume> out;
    for (store::LogStore::Volume& volume : store_.volumes(context.tenant(), scan, read_context(context)))
        out.push_back({std::move(volume.stream), volume.lines, volume.bytes, volume.blocks});
    TRY(context.charge_memory(memory_bytes_of(out)));
    return out;
}

Result<model::DataChanges> LogStoreSource::changes_since(Context& context, const model::Revision& known) const {
    context.once(catch_up_);
    return store_.changes_since(known);
}

}  // namespace belfry::query
