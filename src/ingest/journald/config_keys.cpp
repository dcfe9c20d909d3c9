#include "ingest/journald/config_keys.h"

#include "ingest/journald/journald_config.h"

namespace belfry::ingest::journald {

using namespace schema;

Keys<JournaldConfig> journald_keys() {
    return {
        text_key("journald.command", "path", Shown::yes, &JournaldConfig::command,
                 "The journalctl command used to read the local systemd journal. Empty disables journal collection."),
        duration_key("journald.history", {0, YEAR}, &JournaldConfig::history_ms,
                     "How far back to read the journal when Belfry starts for the first time."),
    };
}

}  // namespace belfry::ingest::journald
