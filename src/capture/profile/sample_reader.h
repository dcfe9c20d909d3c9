#pragma once

#include "base/clock.h"
#include "capture/probe/bpf_object.h"
#include "capture/profile/symbolizer.h"
#include "table/schemas.h"

#include <condition_variable>
#include <mutex>
#include <thread>

struct ring_buffer;

namespace belfry::capture {

/// The thread that takes the profiler's samples from the ring buffer, folds them and writes `stack_traces.beta`. Stack
/// memory is read in place and never leaves the ring buffer. Any thread may call the public methods.
class SampleReader {
  public:
    struct Options {
        uint32_t asid = 0;
        int64_t period_ns = 0;
    };

    /// The object, the clock and the sink outlive the reader.
    [[nodiscard]] static Result<std::unique_ptr<SampleReader>> start(const BpfObject& object,
                                                                     const Options& options,
                                                                     const Clock& clock,
                                                                     table::RowSink& rows);
    SampleReader(const SampleReader&) = delete;
    SampleReader& operator=(const SampleReader&) = delete;
    /// Writes the remaining samples.
    ~SampleReader();

    /// Has the samples so far written, without waiting for that.
    void request_rows();
    /// Why the last rows lack frames or names; empty if no reason is known.
    [[nodiscard]] std::string problem() const;

  private:
    SampleReader(const BpfObject& object, const Options& options, const Clock& clock, table::RowSink& rows);
    void run();
    void begin_round();
    static int on_record(void* self, void* record, size_t size);
    void add(std::string_view record);
    void write_rows();
    void finish_batch();

    const Options options_;
    const int python_map_fd_;
    const Clock& clock_;
    table::RowSink& rows_;
    ring_buffer* ring_ = nullptr;

    // Only the thread uses these.
    Symbolizer symbolizer_;
    std::map<std::pair<table::Uint128, std::string>, int64_t> counts_;  // by process and folded stack
    size_t pending_bytes_ = 0;
    size_t polled_samples_ = 0;
    int64_t round_start_ns_ = 0;
    bool has_reduced_samples_ = false;

    mutable std::mutex mutex_;  // guards the next three members
    bool rows_requested_ = false;
    bool stopping_ = false;
    std::string problem_;
    std::condition_variable wake_;
    std::thread thread_;
};

}  // namespace belfry::capture
