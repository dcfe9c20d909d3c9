#pragma once

#include "app/cli/history/progress.h"
#include "app/cli/outcome.h"
#include "app/cli/remote.h"

#include <map>
#include <string>

namespace belfry::app {

/// The writing side of a resumable import. A checkpoint file records the acknowledged position in each input, and the rejections
/// so far, so that a resumed import still reports them.
class ImportSession {
  public:
    /// All outlive this.
    ImportSession(const config::CommandLine& line, const Remote& remote, Progress& progress)
        : line_(line), remote_(remote), progress_(progress) {}

    /// Loads the checkpoint that the same command left for this source, if any.
    [[nodiscard]] Status resume(std::string_view source_id);
    /// 0 at first.
    [[nodiscard]] int64_t position(const std::string& input) { return positions_[input]; }
    void save(const std::string& input, int64_t position);

    /// Rejected data is reported but does not stop the import, because it would be rejected again after resuming.
    [[nodiscard]] Status write(const http::ClientRequest& request);
    [[nodiscard]] Status remote_write(std::string_view write_request);
    /// `metadata` is the `data` of /api/v1/metadata.
    [[nodiscard]] Status write_metadata(const JsonView& metadata);

    /// Removes the checkpoint unless the import failed. `sent` counts `unit`s, such as "sample".
    [[nodiscard]] Outcome finish(const Status& imported, uint64_t sent, std::string_view unit);

  private:
    void record_rejection(const std::string& message);

    const config::CommandLine& line_;
    const Remote& remote_;
    Progress& progress_;
    std::string id_;
    std::string path_;
    std::map<std::string, int64_t> positions_;
    int64_t rejected_batches_ = 0;
    std::string first_rejection_;
    bool has_checkpoint_ = false;
    bool is_resumed_ = false;
    bool has_save_failed_ = false;
};

}  // namespace belfry::app
