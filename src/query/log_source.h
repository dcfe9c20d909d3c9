#pragma once

#include "base/result.h"
#include "model/log_lines.h"
#include "query/change_source.h"

#include <functional>
#include <string_view>
#include <vector>

namespace belfry::query {

using model::LogLine;
using model::LogOrder;
using model::LogScan;

/// How much a stream has in a range. Blocks that lie only partly in it are counted in proportion.
struct LogVolume {
    model::Labels stream;
    uint64_t lines = 0;
    uint64_t bytes = 0;  // of the texts
    uint64_t blocks = 0;
};

/// What `LogSource::volumes` charges for its result. A caller that drops the result early can release that much.
[[nodiscard]] inline uint64_t memory_bytes_of(const std::vector<LogVolume>& volumes) {
    uint64_t bytes = volumes.size() * sizeof(LogVolume);
    for (const LogVolume& volume : volumes)
        bytes += volume.stream.bytes().size();
    return bytes;
}

/// What query engines and APIs read logs from. Any thread.
class LogSource : public ChangeSource {
  public:
    /// One call a line, until `visit` returns false. With an order, lines of all streams come by their time; equal times in
    /// the order in which they were received (newest first: in its reverse).
    using Visit = std::function<bool(const LogLine& line)>;
    [[nodiscard]] virtual Status scan(Context& context,
                                      const LogScan& scan,
                                      LogOrder order,
                                      const Visit& visit) const = 0;

    /// Reads the columns of an extent, if they are needed.
    using ReadColumns = std::function<Status(model::LogColumns& out)>;
    using VisitExtent = std::function<Status(const model::LogExtent& extent, const ReadColumns& read)>;
    /// The lines of a scan without texts, in numbers: one call for each part of a stream.
    [[nodiscard]] virtual Status measure(Context& context, const LogScan& scan, const VisitExtent& visit) const = 0;

    /// Streams with a line in the range.
    [[nodiscard]] virtual Result<std::vector<model::Labels>> streams(Context& context, const LogScan& scan) const = 0;
    [[nodiscard]] virtual Result<std::vector<LogVolume>> volumes(Context& context, const LogScan& scan) const = 0;
};

}  // namespace belfry::query
