#pragma once

#include "base/result.h"
#include "store/shelf/folder.h"
#include "store/shelf/read_context.h"

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace belfry::store {

/// One replacement of files by others, as the store that writes the new files sees it. `Lifecycle` creates it and publishes the
/// result. One thread.
class Compaction {
  public:
    struct Host {
        const Folder& folder;
        std::atomic<uint64_t>& next_seq;
        std::function<Status()> checkpoint;
        /// Verifies and repairs a file. An error: it cannot be an input.
        std::function<Status(const std::string& name)> verify;
        uint64_t keep_free_bytes = 0;
        /// It deletes data from a full disk, so it starts without space for all its inputs, and fails if the output does not fit.
        bool is_optimistic = false;
    };
    explicit Compaction(Host host);
    ~Compaction();
    Compaction(const Compaction&) = delete;
    Compaction& operator=(const Compaction&) = delete;

    /// Declares files as inputs, before they are read. Verifies them and reserves disk space for an output of their size.
    [[nodiscard]] Status take(const std::vector<FileEntry>& files);
    /// The same for those of `files` that are among `names`.
    [[nodiscard]] Status take(std::vector<FileEntry> files, const std::set<std::string>& names);
    /// For reading the inputs: corrupt blocks are skipped and recorded as lost.
    [[nodiscard]] const ReadContext& reading() const { return reading_; }
    /// Call it between blocks, without holding a lock. Lets a flush go first, and fails at shutdown.
    [[nodiscard]] Status checkpoint() const;
    /// The first of `count` sequence numbers for outputs.
    [[nodiscard]] uint64_t new_seq(uint64_t count = 1);
    /// A finished output.
    void add(FileEntry output) { outputs_.push_back(std::move(output)); }

    [[nodiscard]] const std::set<std::string>& inputs() const { return inputs_; }
    [[nodiscard]] const std::vector<FileEntry>& outputs() const { return outputs_; }
    /// Inputs of which blocks were skipped, each with its first error.
    [[nodiscard]] const std::map<std::string, std::string>& skipped() const { return skipped_; }
    /// The files on disk that have one of its sequence numbers, to clean up after a failure.
    [[nodiscard]] std::set<std::string> written_files() const;

  private:
    const Host host_;
    ReadContext reading_;
    std::set<std::string> inputs_;
    std::vector<FileEntry> outputs_;
    std::vector<uint64_t> seqs_;
    std::map<std::string, std::string> skipped_;
    uint64_t reserved_bytes_ = 0;
    uint64_t free_bytes_min_ = 0;  // where an optimistic compaction gives up
};

}  // namespace belfry::store
