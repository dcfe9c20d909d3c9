#include "config/report.h"

#include "base/url_secrets.h"
#include "config/keys.h"

namespace belfry::config {

std::vector<Difference> differences(const Loaded& loaded) {
    const Config defaults;
    std::vector<Difference> out;
    for (const Key& key : keys()) {
        const auto source = std::find_if(loaded.sources.begin(), loaded.sources.end(),
                                         [&](const auto& s) { return s.first == key.name; });
        const std::string value = key.print(loaded.config);
        const std::string default_value = key.print(defaults);
        if (source == loaded.sources.end() || value == default_value) continue;
        out.push_back({.key = key.name,
                       .value = key.shown ? hide_url_secrets(value) : "(hidden)",
                       .default_value = key.shown ? default_value : "(hidden)",
                       .source = source->second});
    }
    return out;
}

std::string default_file() {
    const Config defaults;
    std::string out =
        "# Belfry configuration reference: every key with its description, unit and default. A configuration file is "
        "optional.\n"
        "# Load one with `belfry serve --config FILE`. Files in conf.d/*.toml next to it are then loaded in name "
        "order.\n"
        "# Environment variables (BELFRY_SECTION__KEY) override files, and flags override both.\n"
        "# Durations: \"30s\", \"1h30m\", \"15d\", \"10y\". Sizes: \"64KiB\", \"512MiB\", \"10GB\".\n"
        "# `belfry check-config FILE` validates a file; `belfry check-config --defaults` prints this reference.\n"
        "#\n"
        "# Sections with similar names:\n"
        "#   [log]      Belfry's own server log               [logs]      ingestion and storage of your logs\n"
        "#   [journal]  write-ahead log (WAL) files           [journald]  collection from the systemd journal\n"
        "#   [queue]    WAL buffers, limits and backpressure  [kafka]     the Kafka-compatible queue and its topics\n"
        "#   [alarms]   all alarms, and Monasca expressions   [alarm]     evaluation of PromQL alarm definitions\n";
    std::string section;
    for (const Key& key : keys()) {
        if (key.section() != section) {
            section = key.section();
            out += fmt::format("\n[{}]\n", section);
        }
        out += fmt::format("# {} ({})\n#{} = {}\n", key.sentence, key.unit, key.last_part(), key.print(defaults));
    }
    return out;
}

}  // namespace belfry::config
