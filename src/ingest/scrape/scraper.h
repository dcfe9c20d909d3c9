#pragma once

#include "base/clock.h"
#include "ingest/receiver_stats.h"
#include "ingest/scrape/protobuf_exposition.h"
#include "ingest/scrape/target.h"

#include <atomic>
#include <string>
#include <string_view>

namespace belfry::ingest::scrape {

/// A target's response, which may still be compressed.
struct Download {
    int64_t time_ms = 0;     // of its samples
    int64_t start_ns = 0;    // monotonic
    int64_t elapsed_ns = 0;  // until it was complete
    Result<http::FetchResponse> response = http::FetchResponse();
};

struct StoredScrape {
    std::optional<Error> error;  // why the target counts as down
    Result<WriteOutcome> written = WriteOutcome();
    uint64_t batch_samples = 0;
    uint64_t exposed = 0;
    uint64_t series = 0;
    uint64_t body_bytes = 0;
    double duration_s = 0;
};

/// Has another node do what `Scraper` does with a response. If it cannot, the scraper does it. Any thread; one thread a target.
class Delegate {
  public:
    Delegate() = default;
    virtual ~Delegate() = default;
    Delegate(const Delegate&) = delete;
    Delegate& operator=(const Delegate&) = delete;

    [[nodiscard]] virtual std::optional<StoredScrape> store(Target& target, const Download& download) = 0;
    [[nodiscard]] virtual bool end_series(Target& target, int64_t time_ms) = 0;
};

/// One scrape from the request to the samples in the log: asks, reads the answer, joins the labels, marks what has
/// ended, reports (`up` and its kin) and writes all of it as one batch. A scrape is taken whole or fails whole, as
/// Prometheus does. Any thread; one thread a target.
class Scraper {
  public:
    struct Parts {
        Clock& clock;
        const ScraperConfig& config;
        MetricSink sink;
        ReceiverStats& stats;
        int cancel_fd = -1;
        int64_t patience_ms = 0;  // how long a scrape is offered to a log that takes nothing; it cannot be repeated
        Delegate* delegate = nullptr;  // may be null
    };
    explicit Scraper(Parts parts) : parts_(std::move(parts)) {}

    /// `time_ms` is the time of its samples.
    void scrape(Target& target, int64_t time_ms);
    /// Reads an answer as if the target had given it; what `scrape` does behind the request. Public for tests.
    void take(Target& target, int64_t time_ms, int64_t start_ns, const Result<http::FetchResponse>& answer);
    /// Decompresses and stores a response, without reporting the outcome.
    [[nodiscard]] StoredScrape store(Target& target, Download download);
    /// Marks every series of a target that is gone. False if the write has failed and should be retried.
    bool end_series(Target& target, int64_t time_ms);

    /// One exchange with a server as a job wants it; follows redirects. Used by HTTP discovery, too.
    [[nodiscard]] static Result<http::FetchResponse> ask(Clock& clock,
                                                         http::FetchConnection& connection,
                                                         const HttpAccess& access,
                                                         http::FetchRequest request,
                                                         int cancel_fd);

  private:
    class Session;
    struct InFlight;
    [[nodiscard]] Result<http::FetchResponse> fetch(Target& target, InFlight& held);
    [[nodiscard]] std::pair<uint64_t, const char*> body_limit(const JobConfig& job) const;
    [[nodiscard]] Status decompress(const JobConfig& job, http::FetchResponse& response, InFlight& held) const;
    [[nodiscard]] StoredScrape store_plain(Target& target,
                                           int64_t time_ms,
                                           int64_t start_ns,
                                           const Result<http::FetchResponse>& answer);
    void report(
        Target& target, int64_t time_ms, int64_t start_ns, std::string content_type, const StoredScrape& stored) const;
    [[nodiscard]] Result<WriteOutcome> write(const WireBatch& batch, int64_t patience_ms) const;

    const Parts parts_;
    MetadataPool metadata_;
    std::atomic<uint64_t> in_flight_bytes_{0};
};

/// Which form an answer has, by its content type or else the job's fallback.
[[nodiscard]] Result<Protocol> protocol_of_answer(std::string_view content_type, const JobConfig& job);

}  // namespace belfry::ingest::scrape
