#pragma once

#include "base/clock.h"
#include "base/event_flag.h"
#include "http/router.h"
#include "ingest/journald/child.h"
#include "ingest/journald/journald_config.h"
#include "ingest/logs/source_positions.h"
#include "ingest/receiver_stats.h"

#include <memory>
#include <optional>
#include <string>
#include <thread>

namespace belfry::ingest::journald {

/// Reads this machine's journal through journalctl, which knows its files and who may read them. Each entry is stored once,
/// also over a kill -9. One thread of its own.
class JournalReader {
  public:
    struct Parts {
        Clock& clock;
        LogWriter& sink;
        SourcePositions& positions;
        ReceiverStats& stats;
    };
    /// All parts outlive this.
    JournalReader(JournaldConfig config, const Parts& parts);
    ~JournalReader();  // like stop()
    JournalReader(const JournalReader&) = delete;
    JournalReader& operator=(const JournalReader&) = delete;

    /// There is a journal, and the command that reads it.
    [[nodiscard]] static bool can_read(const JournaldConfig& config);
    void start();
    void stop();

    static constexpr size_t WRITE_BYTES_MAX = 2 << 20;
    static constexpr int64_t GATHER_MS = 200;  // entries that come together are one record of the log
    static constexpr int64_t PAUSE_MS = 1'000;
    static constexpr int64_t PAUSE_MS_MAX = 60'000;  // a command that ends at once is started ever more seldom

  private:
    void run();
    [[nodiscard]] std::vector<std::string> arguments();
    /// Returns when the command has ended, or this is to stop. False: it wrote nothing.
    bool follow(const Child& child);
    enum class Written { done, later, broken };
    /// Takes the whole entries away; `later`: the log took nothing, they stay.
    Written write(std::string& waiting);
    Written finish_write(std::string& waiting);
    /// False when it is to stop.
    [[nodiscard]] bool pause(int64_t ms) const;

    const JournaldConfig config_;
    const Parts parts_;
    std::string cursor_;        // of the last entry that was stored
    int64_t after_us_ = 0;      // entries up to then are stored
    bool cursor_works_ = true;  // the journal may have forgotten that entry
    bool merge_works_ = true;   // systemd 251 to 253 can reject --merge with --follow
    struct Taken {
        SourcePositions::Write write;
        uint64_t entries = 0;
        size_t bytes = 0;
    };
    std::optional<Taken> taken_;  // nobody knows yet whether the log has it
    EventFlag stopping_;
    std::thread thread_;
};

/// POST /insert/journald/upload and /upload: what systemd-journal-upload sends. `sink` and `stats` outlive the routes.
void register_routes(http::Router& router, LogSink& sink, ReceiverStats& stats);

}  // namespace belfry::ingest::journald
