#pragma once

#include "app/cli/history/progress.h"
#include "app/cli/outcome.h"
#include "app/cli/remote.h"
#include "model/sample.h"

#include <functional>
#include <set>
#include <string>

namespace belfry::app {

/// Streams the export routes into `write`, in whole lines and without the server's trailing warnings.
class ExportDownload {
  public:
    using Write = std::function<Status(std::string_view lines)>;

    /// Both outlive this.
    ExportDownload(const Remote& remote, Progress& progress) : remote_(remote), progress_(progress) {}

    /// `signal` is "metrics", "logs" or "traces".
    [[nodiscard]] Status json_lines(std::string_view signal,
                                    model::TimeRange range,
                                    const std::vector<std::string>& selectors,
                                    const Write& write);
    [[nodiscard]] Status open_metrics(model::TimeRange range,
                                      const std::vector<std::string>& selectors,
                                      const Write& write);

    /// Why the export may be incomplete.
    [[nodiscard]] const std::set<std::string>& warnings() const { return warnings_; }
    /// Exits with 1 if there are warnings.
    [[nodiscard]] Outcome outcome(std::string summary) const;

  private:
    [[nodiscard]] Status fetch(const std::string& path, const std::string& position, const Write& write);
    [[nodiscard]] bool take_trailer(std::string_view line);

    const Remote& remote_;
    Progress& progress_;
    std::set<std::string> warnings_;
    uint64_t bytes_ = 0;
};

}  // namespace belfry::app
