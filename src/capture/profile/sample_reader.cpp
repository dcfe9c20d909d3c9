#include "capture/profile/sample_reader.h"

#include "base/bytes.h"
#include "base/file.h"
#include "base/hash.h"
#include "capture/profile/folded_sample.h"
#include "capture/stats.h"

#include <bpf/bpf.h>
#include <bpf/libbpf.h>
#include <pthread.h>

namespace belfry::capture {
namespace {

constexpr std::chrono::milliseconds SAMPLE_POLL_INTERVAL{100};
// At the normal interval, about 45 busy CPUs would fill half of the largest ring buffer.
constexpr std::chrono::milliseconds BUSY_POLL_INTERVAL{25};
constexpr size_t BUSY_POLL_SAMPLES_MIN = 32;
constexpr size_t POLL_SAMPLES_MAX = 4096;  // so that rows are also written during an overload
constexpr size_t PENDING_STACK_BYTES_MAX = 4 << 20;
constexpr uint64_t STACK_ID_MASK = (1ULL << 53) - 1;  // exact as a JSON number

}  // namespace

SampleReader::SampleReader(const BpfObject& object, const Options& options, const Clock& clock, table::RowSink& rows)
    : options_(options), python_map_fd_(object.map_fd("python_processes")), clock_(clock), rows_(rows) {}

Result<std::unique_ptr<SampleReader>> SampleReader::start(const BpfObject& object,
                                                          const Options& options,
                                                          const Clock& clock,
                                                          table::RowSink& rows) {
    std::unique_ptr<SampleReader> reader(new SampleReader(object, options, clock, rows));
    reader->ring_ = ring_buffer__new(object.map_fd("samples"), on_record, reader.get(), nullptr);
    if (reader->ring_ == nullptr) return errno_error("map the profiler's ring buffer", errno);
    reader->thread_ = std::thread(&SampleReader::run, reader.get());
    return reader;
}

SampleReader::~SampleReader() {
    {
        const std::lock_guard lock(mutex_);
        stopping_ = rows_requested_ = true;
    }
    wake_.notify_one();
    if (thread_.joinable()) thread_.join();
    ring_buffer__free(ring_);
}

void SampleReader::request_rows() {
    const std::lock_guard lock(mutex_);
    rows_requested_ = true;
    wake_.notify_one();
}

std::string SampleReader::problem() const {
    const std::lock_guard lock(mutex_);
    return problem_;
}

void SampleReader::run() {
    ::pthread_setname_np(::pthread_self(), "profiler");
    for (bool is_last = false; !is_last;) {
        std::unique_lock lock(mutex_);
        const auto interval = polled_samples_ >= BUSY_POLL_SAMPLES_MIN ? BUSY_POLL_INTERVAL : SAMPLE_POLL_INTERVAL;
        wake_.wait_for(lock, interval, [this] { return rows_requested_; });
        const bool ends_batch = std::exchange(rows_requested_, false);
        is_last = stopping_;
        lock.unlock();

        polled_samples_ = 0;
        begin_round();
        ring_buffer__consume(ring_);
        if (ends_batch) finish_batch();
    }
}

void SampleReader::begin_round() {
    round_start_ns_ = system_clock().monotonic_ns();
    symbolizer_.begin_round();
}

int SampleReader::on_record(void* self, void* record, size_t size) {
    auto& reader = *static_cast<SampleReader*>(self);
    reader.add({static_cast<const char*>(record), size});
    return ++reader.polled_samples_ < POLL_SAMPLES_MAX ? 0 : -1;  // libbpf stops after this record on a negative value
}

void SampleReader::add(std::string_view record) {
    const auto sample = get_le<ebpf::Sample>(record.data());
    // What the symbolizer has read in this round can be older than this sample.
    if (static_cast<int64_t>(sample.time_ns) > round_start_ns_) begin_round();
    const table::Uint128 upid =
        table::make_upid(options_.asid, sample.process.pid, BpfObject::start_ticks(sample.process.start_ns));
    const auto [entry, is_new] =
        counts_.try_emplace({upid, fold_sample(symbolizer_, upid, sample, record.substr(sizeof(sample)))});
    ++entry->second;
    if (is_new) pending_bytes_ += entry->first.second.size();
    if (pending_bytes_ > PENDING_STACK_BYTES_MAX) write_rows();
    capture_profile_samples.add(1);

    if ((sample.flags & ebpf::sample_reduced) != 0) has_reduced_samples_ = true;
    if ((sample.flags & ebpf::sample_python_known) != 0) return;
    if (const std::optional<ebpf::PythonLayout>& python = symbolizer_.runtime_of(upid).python)
        bpf_map_update_elem(python_map_fd_, &sample.process, &*python, BPF_ANY);
}

void SampleReader::write_rows() {
    const int64_t time_ns = clock_.now_ns();
    for (const auto& [key, count] : counts_) {
        const auto& [upid, folded] = key;
        const auto id = static_cast<int64_t>(hash64(folded, upid.high ^ (upid.low << 24)) & STACK_ID_MASK);
        const table::Cell row[] = {time_ns, upid, id, folded, count, options_.period_ns};
        rows_.append(table::TableId::stack_traces, row);
    }
    counts_.clear();
    pending_bytes_ = 0;
}

void SampleReader::finish_batch() {
    write_rows();
    capture_symbol_cache_bytes.set(static_cast<double>(symbolizer_.memory_bytes()));
    const std::string_view problem = std::exchange(has_reduced_samples_, false)
                                         ? "some stacks were unwound with frame pointers only, because the profiler's "
                                           "ring buffer was half full; lower capture.profile_hz if this persists"
                                         : symbolizer_.problem();
    symbolizer_.begin_batch();
    const std::lock_guard lock(mutex_);
    problem_ = problem;
}

}  // namespace belfry::capture
