#pragma once

#include "store/shelf/manifest.h"
#include "store/shelf/read_context.h"
#include "store/shelf/stats.h"
#include "store/shelf/store.h"

#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <vector>

namespace belfry::store {

/// The files of a store that are in use although they are corrupt. Reads and the scrubber report suspects, and maintenance
/// verifies them. Any thread.
class CorruptFiles {
  public:
    CorruptFiles(ShelfStats& stats, std::string directory) : stats_(stats), directory_(std::move(directory)) {}

    /// Logs the first report of a file and makes it a suspect.
    void report(const Damage& damage);
    /// Has the file verified again, even if it is known to be corrupt.
    void suspect(const std::string& file);
    [[nodiscard]] std::vector<std::string> suspects() const;
    /// The outcome of a verification; 0: the file is intact or gone.
    void set_verified(const std::string& file, uint64_t corrupt_blocks);
    /// Forgets the files that the store no longer has.
    void keep_only(const std::vector<FileEntry>& files);
    void add_to(StoreStatus& out) const;

  private:
    struct State {
        uint64_t corrupt_blocks = 1;
        bool is_verified = false;
        bool is_unrepairable = false;  // by the last verification
    };
    /// Under `mutex_`.
    [[nodiscard]] uint64_t corrupt_blocks() const;

    ShelfStats& stats_;  // outlives this
    const std::string directory_;
    mutable std::mutex mutex_;  // guards what follows
    std::map<std::string, State, std::less<>> files_;
    uint64_t corrupt_reads_ = 0;
};

}  // namespace belfry::store
