#include "query/log_store_source.h"

#include "query/store_reads.h"
#include "store/log/log_store.h"

namespace belfry::query {

namespace {

store::LogStore::Meter meter_of(Budget& budget) {
    return [&budget](uint64_t lines, uint64_t bytes) {
        budget.count_bytes_read(bytes);
        return budget.charge_samples(lines);
    };
}

}  // namespace

Status LogStoreSource::measure(std::string_view tenant,
                               const LogScan& scan,
                               Budget& budget,
                               const VisitExtent& visit) const {
    budget.once(catch_up_);
    return store_.measure(tenant, scan, meter_of(budget), visit, context_of(budget));
}

Status LogStoreSource::scan(
    std::string_view tenant, const LogScan& scan, LogOrder order, Budget& budget, const Visit& visit) const {
    budget.once(catch_up_);
    constexpr uint32_t LINES_A_CHECK = 4'096;  // those of the head are in memory and cost no reading
    uint32_t lines = 0;
    Status checked;
    const auto check_and_visit = [&](const LogLine& line) {
        if (++lines % LINES_A_CHECK == 0) checked = budget.check();
        return checked.ok() && visit(line);
    };
    TRY(store_.scan(tenant, scan, order, meter_of(budget), check_and_visit, context_of(budget)));
    return checked;
}

Result<std::vector<model::Labels>> LogStoreSource::streams(std::string_view tenant,
                                                           const LogScan& scan,
                                                           Budget& budget) const {
    budget.once(catch_up_);
    TRY(budget.check());
    std::vector<model::Labels> out;
    for (store::LogStore::Volume& volume : store_.volumes(tenant, scan, context_of(budget)))
        out.push_back(std::move(volume.stream));
    return out;
}

Result<std::vector<LogVolume>> LogStoreSource::volumes(std::string_view tenant,
                                                       const LogScan& scan,
                                                       Budget& budget) const {
    budget.once(catch_up_);
    TRY(budget.check());
    std::vector<LogVolume> out;
    for (store::LogStore::Volume& volume : store_.volumes(tenant, scan, context_of(budget)))
        out.push_back({std::move(volume.stream), volume.lines, volume.bytes, volume.blocks});
    return out;
}

}  // namespace belfry::query
