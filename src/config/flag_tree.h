#pragma once

// The only room of CLI11, with the files that include this one: it takes seconds to compile.
#include "config/flags.h"

#include <CLI/CLI.hpp>

namespace belfry::config {

/// The tree of commands, bound to one CommandLine.
struct FlagTree {
    CLI::App app{"Belfry: self-hosted metrics, logs, traces and alerting in one binary.", "belfry"};
    CommandLine line;
    std::vector<std::string> settings;  // --set KEY=VALUE
    std::vector<std::string> scrape_targets;

    FlagTree();
    /// `belfry agent --listen` is `belfry serve` with `forward.only`.
    void settle_agent();

  private:
    CLI::App* command(CLI::App& parent, const std::string& name, Command which, const std::string& help);
    /// A flag that sets a key of the configuration.
    void key_flag(CLI::App* sub,
                  const std::string& flag,
                  const std::string& key,
                  const std::string& value_name,
                  const std::string& help);
    void add_config_flags(CLI::App* sub);
    void add_ca_flag(CLI::App* sub);
    void add_client_flags(CLI::App* sub);
    void add_bucket_flags(CLI::App* sub);

    // the server itself, and files
    void add_serve();
    void add_check_config();
    void add_check_rules();
    void add_agent();
    void add_backups();
    void add_operator();
    void add_restore();
    void add_verify();

    // what asks a running server: client_flags.cpp
    void add_query();
    void add_logs();
    void add_why();
    void add_status();
    void add_support_bundle();
    void add_open();
    void add_import();
    void add_export();
    void add_demo();
    void add_keys();
    void add_users();
    void add_resources();
    void add_agents();
    void add_shards();
    void add_alarms();
    void add_notify();
    void add_queue();
    void add_px();
    void add_backup();
    void add_cluster();
};

}  // namespace belfry::config
