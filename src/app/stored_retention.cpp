#include "app/stored_retention.h"

#include "app/support/diagnostics.h"
#include "base/checksummed_file.h"
#include "base/json.h"
#include "base/log.h"
#include "config/keys.h"

#include <algorithm>

namespace belfry::app {
namespace {

constexpr uint64_t STORED_RETENTION_BYTES_MAX = 1 << 20;

/// A key whose default deletes data, and how much a configuration keeps.
struct RetentionKey {
    const char* name;
    uint64_t (*amount)(const config::Config&);
};

template <auto Section, auto Member>
uint64_t amount_of(const config::Config& config) {
    return static_cast<uint64_t>(config.*Section.*Member);
}

constexpr RetentionKey RETENTION_KEYS[] = {
    {"server.retention", amount_of<&config::Config::server, &config::ServerConfig::retention_ms>},
    {"audit.retention", amount_of<&config::Config::audit, &audit::AuditConfig::retention_ms>},
    {"alarms.history", amount_of<&config::Config::alarms, &catalog::AlarmStoreConfig::history_ms>},
    {"alarms.history_max", amount_of<&config::Config::alarms, &catalog::AlarmStoreConfig::history_entries_max>},
    {"blob.retention", amount_of<&config::Config::blob_store, &store::BlobStoreConfig::retention_ms>},
    {"blob.retention_bytes",
     [](const config::Config& config) {
         return config.blob_store.retention_bytes == 0 ? UINT64_MAX : config.blob_store.retention_bytes;
     }},
    {"capture.retention", amount_of<&config::Config::capture, &capture::CaptureConfig::retention_ms>},
    {"kafka.retention", amount_of<&config::Config::kafka, &kafka::KafkaConfig::retention_ms>},
    {"kafka.offsets_retention", amount_of<&config::Config::kafka, &kafka::KafkaConfig::offsets_retention_ms>},
    {"shards.backups_kept", amount_of<&config::Config::shards, &shard::ShardConfig::backups_kept>},
};

/// Rows of `key` and `value`. Without the file, the record of the last startup has them, as in a directory of 0.2.0.
Result<JsonView> read_stored_rows(FileSystem& files, const datapath::Layout& data) {
    if (const std::string path = data.path_of(datapath::entry::RETENTION); files.exists(path)) {
        const std::string text = TRY(read_checksummed_file(files, path, STORED_RETENTION_BYTES_MAX, TextFormat::json));
        return TRY(JsonView::parse(text)).get("config");
    }
    const std::string path =
        fmt::format("{}/{}", data.path_of(datapath::entry::DIAGNOSTICS), Diagnostics::STARTUP_FILE);
    const Result<std::string> text = read_file(files, path, STORED_RETENTION_BYTES_MAX);
    const Result<JsonView> startup = JsonView::parse(text.ok() ? *text : "");  // a crash can leave it empty
    return startup.ok() ? startup->get("config") : JsonView();
}

Status restore_retention(config::Loaded& loaded, const JsonView& rows) {
    for (size_t i = 0; i < rows.size(); ++i) {
        const std::string name = rows.at(i).string_or("key", "");
        const auto key =
            std::ranges::find_if(RETENTION_KEYS, [&](const RetentionKey& one) { return name == one.name; });
        const bool is_set = std::ranges::any_of(loaded.sources, [&](const auto& one) { return one.first == name; });
        if (key == std::end(RETENTION_KEYS) || is_set) continue;
        const std::string value = rows.at(i).string_or("value", "");
        config::Loaded restored = loaded;
        TRY(config::override_keys(restored, {{name, value}}, std::string(STORED_RETENTION_SOURCE)));
        if (key->amount(restored.config) <= key->amount(loaded.config)) continue;
        loaded = std::move(restored);
        log_info("app", "keeping the retention that is stored with the data; set the key to shorten it",
                 {{"key", name}, {"value", value}});
    }
    return {};
}

}  // namespace

Status settle_retention(config::Loaded& loaded, FileSystem& files, const datapath::Layout& data) {
    const std::string path = data.path_of(datapath::entry::RETENTION);
    const JsonView stored = TRY(
        read_stored_rows(files, data)
            .context("cannot read the stored retention; set the retention in the configuration, and delete {}", path));
    TRY(restore_retention(loaded, stored));

    const config::Config defaults;
    JsonWriter rows;
    rows.begin_array();
    for (const RetentionKey& key : RETENTION_KEYS)
        if (key.amount(loaded.config) > key.amount(defaults))
            rows.begin_object()
                .field("key", key.name)
                .field("value", config::find_key(key.name)->print(loaded.config))
                .end_object();
    const std::string text = rows.end_array().take();
    if (text == (files.exists(path) ? stored.dump() : "[]")) return {};
    // A full disk must not prevent a start.
    const Status saved = write_checksummed_file(files, path, fmt::format(R"({{"config":{}}})", text), TextFormat::json);
    if (!saved.ok()) log_warn("app", "cannot store the retention with the data", {{"error", saved.error().message}});
    return {};
}

}  // namespace belfry::app
