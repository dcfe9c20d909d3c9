#include "capture/pxtrace/registry.h"

#include "base/hash.h"
#include "base/log.h"
#include "capture/pxtrace/deployment.h"
#include "capture/pxtrace/event_table.h"
#include "capture/pxtrace/stats.h"
#include "capture/pxtrace/trace_limits.h"
#include "capture/redactor.h"

#include <pthread.h>
#include <sys/utsname.h>

#include <algorithm>

namespace belfry::pxtrace {
namespace {

constexpr auto READ_INTERVAL = std::chrono::milliseconds(20);
constexpr int64_t UPDATE_INTERVAL_MS = 900;
constexpr int64_t TTL_NS_MAX = TTL_HOURS_MAX * 3'600'000'000'000;

}  // namespace

struct Registry::Tracepoint {
    table::Uint128 id;
    pxl::TracepointSpec spec;
    int64_t expires_ns = 0;  // monotonic
    EventLayout layout;
    std::unique_ptr<Deployment> deployment;  // null if it has failed
    std::shared_ptr<EventTable> rows;        // null if it has failed
    std::string message;
    Drops drops;
};

Registry::Registry(capture::Scope scope, const Clock& clock, bool redact)
    : scope_(std::move(scope)), clock_(clock), redact_(redact) {}

Registry::~Registry() {
    for (const TracepointPtr& tracepoint : snapshot())
        replace(tracepoint, nullptr);
}

std::vector<Registry::TracepointPtr> Registry::snapshot() const {
    const std::lock_guard lock(mutex_);
    return tracepoints_;
}

Registry::TracepointPtr Registry::find(std::string_view name) const {
    for (const TracepointPtr& tracepoint : snapshot())
        if (tracepoint->spec.name == name) return tracepoint;
    return nullptr;
}

/// A failed tracepoint gives up its place.
Status Registry::make_room_for(const pxl::TracepointSpec& spec) {
    std::vector<TracepointPtr> others = snapshot();
    std::erase(others, find(spec.name));
    for (const TracepointPtr& other : others)
        if (other->rows && other->spec.table == spec.table)
            return make_error(Code::invalid, "the table '{}' belongs to the tracepoint '{}'", spec.table,
                              other->spec.name);
    if (others.size() < TRACEPOINTS_MAX) return {};
    const auto failed = std::ranges::find_if(others, [](const TracepointPtr& other) { return !other->deployment; });
    if (failed == others.end())
        return make_error(Code::invalid, "the limit of {} tracepoints is reached; call pxtrace.DeleteTracepoint",
                          TRACEPOINTS_MAX);
    replace(*failed, nullptr);
    return {};
}

Result<pxl::TracepointStatus> Registry::upsert(const pxl::TracepointSpec& spec) {
    if (spec.ttl_ns <= 0 || spec.ttl_ns > TTL_NS_MAX)
        return make_error(Code::invalid, "the TTL must be positive and at most {}h", TTL_HOURS_MAX);
    const std::lock_guard changing(changes_mutex_);
    const TracepointPtr previous = find(spec.name);
    const bool is_running = previous && previous->deployment;
    if (is_running && previous->spec.table == spec.table && previous->spec.program == spec.program) {
        previous->expires_ns = clock_.monotonic_ns() + spec.ttl_ns;
        return status_of(*previous);
    }
    KernelTypes types;
    const Program program = TRY(compile_program(spec.program, types, find_tracefs_events));
    TRY(make_room_for(spec));

    const auto next = std::make_shared<Tracepoint>();
    next->id = {.high = hash64(spec.name, static_cast<uint64_t>(clock_.now_ns())), .low = ++last_id_};
    next->spec = spec;
    next->layout = program.layout;
    if (auto started = Deployment::start(program, scope_)) {
        next->deployment = started.take_value();
        next->rows = std::make_shared<EventTable>(spec.table, program.layout.relation(), TABLE_BYTES_MAX);
        next->message = next->deployment->warning();
        log_info("capture", "tracepoint deployed", {{"name", spec.name}, {"table", spec.table}});
    } else {
        next->message = started.error().message;
    }
    next->expires_ns = clock_.monotonic_ns() + spec.ttl_ns;
    if (next->deployment || !is_running) replace(previous, next);
    return status_of(*next);
}

Result<pxl::TracepointStatus> Registry::remove(std::string_view name) {
    const std::lock_guard changing(changes_mutex_);
    const TracepointPtr tracepoint = find(name);
    if (!tracepoint) return make_error(Code::invalid, "there is no tracepoint '{:.200}'", name);
    replace(tracepoint, nullptr);
    pxl::TracepointStatus status = status_of(*tracepoint);
    status.state = pxl::TracepointState::terminated;
    return status;
}

/// Either may be null.
void Registry::replace(const TracepointPtr& previous, const TracepointPtr& next) {
    {
        const std::lock_guard lock(mutex_);
        std::erase(tracepoints_, previous);
        if (next) tracepoints_.push_back(next);
    }
    if (previous && previous->deployment) {
        previous->deployment->detach();
        previous->rows->close();
        log_info("capture", "tracepoint removed", {{"name", previous->spec.name}});
    }
    const size_t running = tables().size();
    tracepoints_running.set(static_cast<double>(running));
    if (running == 0) reader_ = {};
    if (running > 0 && !reader_.joinable())
        reader_ = std::jthread([this](const std::stop_token& stop) { read_events(stop); });
}

void Registry::maintain() {
    const std::unique_lock changing(changes_mutex_, std::try_to_lock);
    if (!changing || clock_.monotonic_ms() < next_update_ms_) return;
    next_update_ms_ = clock_.monotonic_ms() + UPDATE_INTERVAL_MS;
    for (const TracepointPtr& tracepoint : snapshot()) {
        if (clock_.monotonic_ns() >= tracepoint->expires_ns) {
            replace(tracepoint, nullptr);
        } else if (tracepoint->deployment) {
            tracepoint->deployment->update();
            if (tracepoint->deployment->misses_processes()) tracepoint->rows->set_last_drop(clock_.now_ns());
            const std::lock_guard lock(mutex_);
            tracepoint->message = tracepoint->deployment->warning();
        }
    }
}

void Registry::read_events(const std::stop_token& stop) const {
    ::pthread_setname_np(::pthread_self(), "pxtrace");
    const capture::Redactor redactor;
    std::vector<std::string> texts;
    while (!stop.stop_requested()) {
        bool is_busy = false;
        const int64_t clock_offset_ns = clock_.now_ns() - clock_.monotonic_ns();
        for (const TracepointPtr& tracepoint : snapshot()) {
            if (!tracepoint->deployment) continue;
            is_busy |= tracepoint->deployment->drain([&](std::string_view record) {
                tracepoint->rows->append(
                    tracepoint->layout.decode(record, clock_offset_ns, redact_ ? &redactor : nullptr, texts));
                tracepoint_events.add();
            });
            const Drops drops = tracepoint->deployment->drops();
            const std::lock_guard lock(mutex_);
            if (drops.events + drops.map_updates > tracepoint->drops.events + tracepoint->drops.map_updates)
                tracepoint->rows->set_last_drop(clock_.now_ns());
            tracepoint_dropped_events.add(drops.events - tracepoint->drops.events);
            tracepoint_dropped_map_updates.add(drops.map_updates - tracepoint->drops.map_updates);
            tracepoint->drops = drops;
        }
        if (!is_busy) std::this_thread::sleep_for(READ_INTERVAL);
    }
}

pxl::TracepointStatus Registry::status_of(const Tracepoint& tracepoint) const {
    const uint64_t evicted_rows = tracepoint.rows ? tracepoint.rows->evicted_rows() : 0;
    const std::lock_guard lock(mutex_);
    std::string message = tracepoint.message;
    for (const auto& [count, what] :
         {std::pair(tracepoint.drops.events, "events dropped"),
          std::pair(tracepoint.drops.map_updates, "map updates dropped"), std::pair(evicted_rows, "rows evicted")})
        if (count > 0) message += fmt::format("{}{} {}", message.empty() ? "" : "; ", count, what);
    return {.id = tracepoint.id,
            .name = tracepoint.spec.name,
            .state = tracepoint.deployment ? pxl::TracepointState::running : pxl::TracepointState::failed,
            .message = std::move(message),
            .table = tracepoint.spec.table};
}

std::vector<pxl::TracepointStatus> Registry::statuses() const {
    std::vector<pxl::TracepointStatus> out;
    for (const TracepointPtr& tracepoint : snapshot())
        out.push_back(status_of(*tracepoint));
    return out;
}

std::vector<std::shared_ptr<const pxl::TableSource>> Registry::tables() const {
    std::vector<std::shared_ptr<const pxl::TableSource>> out;
    for (const TracepointPtr& tracepoint : snapshot())
        if (tracepoint->rows) out.push_back(tracepoint->rows);
    return out;
}

std::string Registry::kernel_release() const {
    utsname system{};
    ::uname(&system);
    return system.release;
}

}  // namespace belfry::pxtrace
