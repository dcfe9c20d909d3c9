#include "query/log_store_source.h"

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
    constexpr uint32_t LINES_A_CHECK = 4'096;  // those of the head are in memory and cost no reading
    uint32_t lines = 0;
    Status checked;
    const auto check_and_visit = [&](const LogLine& line) {
        if (++lines % LINES_A_CHECK == 0) checked = context.check();
        return checked.ok() && visit(line);
    };
    TRY(store_.scan(context.tenant(), scan, order, meter_of(context), check_and_visit, read_context(context)));
    return checked;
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
    std::vector<LogVolume> out;
    for (store::LogStore::Volume& volume : store_.volumes(context.tenant(), scan, read_context(context)))
        out.push_back({std::move(volume.stream), volume.lines, volume.bytes, volume.blocks});
    TRY(context.charge_memory(memory_bytes_of(out)));
    return out;
}

}  // namespace belfry::query
