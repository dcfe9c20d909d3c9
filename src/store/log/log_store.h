#pragma once

#include "base/clock.h"
#include "base/file.h"
#include "base/result.h"
#include "codec/log_lines_record.h"
#include "model/log_lines.h"
#include "store/log/log_store_config.h"
#include "store/shelf/store.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::store {

struct LogStoreStatus : StoreStatus {
    uint64_t head_lines = 0;  // not yet in a file
    uint64_t head_bytes = 0;
    uint64_t applied_lines = 0;   // since start
    uint64_t stored_lines = 0;    // in files
    uint64_t stored_streams = 0;  // one in several files counts in each
};

/// Lines by stream and time: head in memory, a file every 10 minutes, parts of a day; see docs/internals/log-store.md. Writes
/// come from one thread (`apply`, `erase`), housekeeping from another (`maintain`, `seal`, `compact`, `snapshot`), reads from any.
class LogStore : public Store {
  public:
    struct Options {
        std::string directory;  // created when missing
        LogStoreConfig config;
        CrashPoint crash_point;        // may be empty
        kv::Origin* origin = nullptr;  // see `Store::cached_files`; outlives the store
    };
    [[nodiscard]] static Result<std::unique_ptr<LogStore>> open(FileSystem& files, Clock& clock, Options options);

    /// Takes the lines of the record at `offset` of topic `logs`; they are found from then on. Records below
    /// `applied_offset()` were seen already and are skipped. `try_again` when memory is full of lines that cannot be written to
    /// files now.
    [[nodiscard]] virtual Status apply(std::shared_ptr<const model::LogLines> lines, uint64_t offset) = 0;

    /// Removes the tenant's lines of `scan` (its texts do not count) that pass `filters`, among those that were applied before.
    /// Nobody sees them when it returns. `offset` as for `apply`.
    [[nodiscard]] virtual Status erase(std::string_view tenant,
                                       const model::LogScan& scan,
                                       uint64_t offset,
                                       const codec::LogTextFilters& filters = {}) = 0;

    /// Told of what a read has decoded, in lines and stored bytes; an error ends the read.
    using Meter = std::function<Status(uint64_t lines, uint64_t bytes)>;
    /// One call a line, until `visit` returns false.
    using Visit = std::function<bool(const model::LogLine& line)>;
    [[nodiscard]] virtual Status scan(std::string_view tenant,
                                      const model::LogScan& scan,
                                      model::LogOrder order,
                                      const Meter& meter,
                                      const Visit& visit,
                                      const ReadContext& context = {}) const = 0;

    /// Reads the columns of an extent, if they are needed.
    using ReadColumns = std::function<Status(model::LogColumns& out)>;
    using VisitExtent = std::function<Status(const model::LogExtent& extent, const ReadColumns& read)>;
    /// The lines of a scan, whose texts do not count, in numbers: one call for each part of a stream.
    [[nodiscard]] virtual Status measure(std::string_view tenant,
                                         const model::LogScan& scan,
                                         const Meter& meter,
                                         const VisitExtent& visit,
                                         const ReadContext& context = {}) const = 0;

    struct Volume {
        model::Labels stream;
        uint64_t lines = 0;
        uint64_t bytes = 0;
        uint64_t blocks = 0;
    };
    /// The streams that may have a line of the scan, whose texts do not count. Blocks that lie only partly in the range count
    /// in proportion.
    [[nodiscard]] virtual std::vector<Volume> volumes(std::string_view tenant,
                                                      const model::LogScan& scan,
                                                      const ReadContext& context = {}) const = 0;

    [[nodiscard]] virtual LogStoreStatus status() const = 0;
    [[nodiscard]] StoreStatus store_status() const final { return status(); }  // NOLINT(cppcoreguidelines-slicing)
};

}  // namespace belfry::store
