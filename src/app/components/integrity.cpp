#include "app/components/integrity.h"

#include "base/corruption.h"
#include "base/log.h"
#include "datapath/file_checks.h"
#include "datapath/missing_data.h"
#include "journal/inventory.h"

namespace belfry::app {

using datapath::Impact;

Status IntegrityComponent::listen() {
    using Kind = datapath::Entry::Kind;
    for (const Kind kind : {Kind::wal, Kind::topics, Kind::database})
        for (const datapath::Entry& row : datapath::entries_of(kind))
            if (datapath::is_present(shared_.files, shared_.data, row)) held_open_.push_back(row);
    constexpr int64_t DELETION_CHECK_MS = 10'000;
    const int64_t poll_ms = datapath::ScrubSchedule::poll_ms(shared_.config.server.scrub_interval_ms);
    scrubber_.emplace("scrubber", std::min(poll_ms, DELETION_CHECK_MS), [this] {
        check_held_open();
        if (!schedule_.begin_if_due()) return;
        if (const Status done = scrub(); !done.ok() && !stopping_)
            log_warn("app", "cannot scrub all files of the data directory", {{"error", done.error().message}});
    });
    return {};
}

void IntegrityComponent::check_held_open() const {
    for (const datapath::Entry& row : held_open_)
        if (!datapath::is_present(shared_.files, shared_.data, row))
            report_corruption(shared_.data.path_of(row), journal::MISSING_FILE);
}

Status IntegrityComponent::scrub() {
    Status first_error;
    for (const std::string& name : TRY(datapath::checked_files(shared_.files, shared_.data))) {
        if (stopping_) break;
        if (Status done = scrub_file(name); first_error.ok()) first_error = std::move(done);
    }
    return first_error;
}

Status IntegrityComponent::scrub_file(const std::string& name) {
    const ReadPace pace = [this](uint64_t bytes) -> Status {
        if (stopping_) return make_error(Code::unavailable, "the server is shutting down");
        schedule_.throttle(bytes);
        return {};
    };
    const std::string problem = TRY(datapath::find_corruption(shared_.files, shared_.data, name, pace));
    const std::string path = shared_.data.file(name);
    const std::optional<Impact> impact = datapath::impact_of(name);
    if (problem.empty()) {
        // The file may have been rewritten without the lost data, which a cluster node must still fetch.
        if (shared_.cluster == nullptr || impact != Impact::data_loss) forget_corruption(path);
        return {};
    }
    report_corruption(path, problem);
    return impact == Impact::derived ? shared_.files.remove(path) : Status();
}

void IntegrityComponent::add_status(api::StatusFacts& out) const {
    for (const CorruptFile& file : corruption_below(shared_.data.path())) {
        const std::string path = shared_.data.file(file.name);
        if (!shared_.files.exists(path) && file.problem != journal::MISSING_FILE) continue;
        const bool loses_data = datapath::impact_of(file.name) == Impact::data_loss;
        out.problems.push_back({loses_data,
                                fmt::format("{} was found corrupt ({}); {}.", file.name, file.problem,
                                            loses_data ? "data may be missing" : "Belfry continues without it"),
                                model::HealthCheck::data_loss});
    }
}

void IntegrityComponent::stop() {
    stopping_ = true;
    scrubber_.reset();
}

}  // namespace belfry::app
