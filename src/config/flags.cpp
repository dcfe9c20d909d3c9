#include "config/flag_tree.h"

namespace belfry::config {

FlagTree::FlagTree() {
    app.require_subcommand(0, 1);
    app.set_help_all_flag("--help-all", "Print help for all commands");
    add_serve();
    add_check_config();
    add_check_rules();
    add_query();
    add_logs();
    add_why();
    add_status();
    add_support_bundle();
    add_open();
    add_import();
    add_export();
    add_demo();
    add_keys();
    add_users();
    add_agent();
    add_resources();
    add_agents();
    add_shards();
    add_operator();
    add_alarms();
    add_notify();
    add_queue();
    add_px();
    add_backup();
    add_backups();
    add_restore();
    add_verify();
    add_cluster();
    CLI::App* version = command(app, "version", Command::version, "Print the version and the commit");
    version->add_flag("--json", line.json, "Print JSON output");
    CLI::App* completion = command(app, "completion", Command::completion,
                                   "Print a shell completion script: eval \"$(belfry completion bash)\"");
    completion->add_option("SHELL", line.shell, "bash, zsh or fish")
        ->required()
        ->check(CLI::IsMember({"bash", "zsh", "fish"}));
}

CLI::App* FlagTree::command(CLI::App& parent, const std::string& name, Command which, const std::string& help) {
    CLI::App* sub = parent.add_subcommand(name, help);
    sub->callback([this, which] { line.command = which; });
    return sub;
}

void FlagTree::key_flag(CLI::App* sub,
                        const std::string& flag,
                        const std::string& key,
                        const std::string& value_name,
                        const std::string& help) {
    sub->add_option_function<std::string>(
           flag, [this, key](const std::string& value) { line.overrides.emplace_back(key, value); }, help)
        ->type_name(value_name);
}

void FlagTree::add_config_flags(CLI::App* sub) {
    key_flag(sub, "--data", "server.data", "DIR", "Data directory; default: ./belfry-data");
    key_flag(sub, "--listen", "server.listen", "HOST:PORT",
             "Main listen address; default: 127.0.0.1:2353; port 0 picks a free port");
    key_flag(sub, "--retention", "server.retention", "TIME", "Data retention period, such as 90d or 100y");
    key_flag(sub, "--auth", "auth.mode", "on|off", "Authentication; off requires all listeners to be on loopback");
    key_flag(sub, "--tls-certificate", "server.tls_certificate", "FILE",
             "TLS certificate (PEM); self-signed generates one");
    key_flag(sub, "--tls-key", "server.tls_key", "FILE", "TLS private key (PEM)");
    key_flag(sub, "--web-dir", "server.web_dir", "DIR",
             "Serve the web UI from this directory instead of the embedded files");
    key_flag(sub, "--log-level", "log.level", "LEVEL", "Server log level: debug, info, warn or error");
    key_flag(sub, "--log", "log.format", "FORMAT", "Server log format: logfmt or json");
    sub->add_flag_callback(
        "--i-know-this-is-open", [this] { line.overrides.emplace_back("server.allow_open", "true"); },
        "Allow listening on non-loopback addresses without TLS or API keys");
    sub->add_option("--set", settings, "Set a configuration key, such as catalog.keys_max=50; may be repeated")
        ->type_name("KEY=VALUE");
}

void FlagTree::add_ca_flag(CLI::App* sub) {
    sub->add_option("--ca-file", line.ca_file, "CA certificates for HTTPS (PEM); default: the system trust store")
        ->type_name("FILE")
        ->envname("BELFRY_CA_FILE");
}

void FlagTree::add_bucket_flags(CLI::App* sub) {
    const auto add = [sub](const char* flag, std::string& value, const char* value_name, const char* help) {
        sub->add_option(flag, value, help)->type_name(value_name)->group("S3 options");
    };
    add("--s3-endpoint", line.bucket.endpoint, "URL", "S3-compatible server; default: AWS_ENDPOINT_URL, or Amazon S3");
    add("--s3-region", line.bucket.region, "NAME", "Region of the bucket; default: AWS_REGION, or us-east-1");
    add("--s3-addressing", line.bucket.addressing, "STYLE", "path or virtual; default: path with a custom endpoint");
    add("--s3-credentials-file", line.bucket.credentials_file, "FILE",
        "AWS credentials file; default: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, ~/.aws/credentials, or an IAM "
        "role");
    add("--s3-profile", line.bucket.profile, "NAME", "Profile in the credentials file; default: AWS_PROFILE");
    add("--s3-ca-file", line.bucket.ca_file, "FILE", "CA certificates for the endpoint (PEM); default: AWS_CA_BUNDLE");
    add("--s3-http-config-file", line.bucket.http_config_file, "FILE", "YAML file with tls_config and proxy settings");
    add("--s3-kms-key-id", line.bucket.kms_key_id, "KEY",
        "Encrypt uploads with this KMS key; default: as the bucket does");
}

void FlagTree::add_client_flags(CLI::App* sub) {
    sub->add_option("--url", line.url, "Server URL; default: the server that uses the data directory")
        ->type_name("URL")
        ->envname("BELFRY_URL");
    sub->add_option("--key", line.key, "API key; default: the owner's key in the data directory")
        ->type_name("KEY")
        ->envname("BELFRY_KEY");
    add_ca_flag(sub);
    sub->add_option("--data", line.data_dir,
                    "Data directory of the server; default: ./belfry-data, else /var/lib/belfry")
        ->type_name("DIR");
    sub->add_flag("--json", line.json, "Print JSON output");
}

void FlagTree::add_serve() {
    CLI::App* sub = command(app, "serve", Command::serve, "Run the server (the default command)");
    sub->add_option("--scrape", scrape_targets, "Scrape this target every 15 s; may be repeated")
        ->type_name("HOST:PORT[/PATH]");
    sub->add_option("--config", line.config_file, "Configuration file (TOML)")->type_name("FILE");
    add_config_flags(sub);
    sub->add_flag_callback(
        "--capture", [this] { line.overrides.emplace_back("capture.enabled", "true"); },
        "Capture the requests and CPU profiles of other processes with eBPF; needs privileges");
    key_flag(sub, "--cluster-secret-file", "cluster.secret_file", "FILE",
             "Run as a cluster node, using the shared secret in this file");
    key_flag(sub, "--join", "cluster.join", "HOST:PORT",
             "Cluster nodes to join, comma-separated; may include this node");
}

void FlagTree::add_check_config() {
    CLI::App* sub = command(app, "check-config", Command::check_config,
                            "Validate a configuration and show how it differs from the defaults");
    sub->add_option("FILE,--config", line.config_file, "Configuration file (TOML)");
    add_config_flags(sub);
    sub->add_flag("--defaults", line.print_defaults, "Print every key with its default and description");
    sub->add_flag("--json", line.json, "Print JSON output");
}

void FlagTree::add_check_rules() {
    CLI::App* sub = command(app, "check-rules", Command::check_rules, "Validate Prometheus rule files");
    sub->add_option("FILE", line.files, "Rule files; - reads standard input")->required();
    sub->add_option("--config", line.config_file, "Server configuration file to read the limits from")
        ->type_name("FILE");
    sub->add_option("--set", settings, "Set a configuration key, such as rules.rules_max=50000; may be repeated")
        ->type_name("KEY=VALUE");
    sub->add_flag("--json", line.json, "Print JSON output");
}

void FlagTree::add_operator() {
    CLI::App* sub = command(app, "operator", Command::kubernetes_operator,
                            "Run the Kubernetes operator, which upgrades, scales and repairs a cluster");
    sub->add_option("NAME", line.resource_name, "The BelfryCluster in the namespace of the pod or kubeconfig context")
        ->required();
    sub->add_option("--key-file", line.key_file, "File whose first line is an admin key of the servers")
        ->type_name("FILE")
        ->required();
    sub->add_option("--ca-file", line.ca_file, "CA certificates of the servers (PEM); enables HTTPS")
        ->type_name("FILE");
    sub->add_option("--kubeconfig", line.kubeconfig, "Kubeconfig file; default: the pod's service account")
        ->type_name("FILE");
}

void FlagTree::add_verify() {
    CLI::App* sub = command(app, "verify", Command::verify, "Check a data directory or a backup for corruption");
    sub->add_option("PATH", line.file, "Data directory, snapshot, backup or s3://BUCKET/PREFIX; - reads standard input")
        ->required();
    sub->add_flag("--json", line.json, "Print JSON output");
    sub->add_option("--backup", line.backup_id, "Backup in an s3:// URL; default: the newest")->type_name("ID");
    add_bucket_flags(sub);
}

void FlagTree::add_backups() {
    CLI::App* backups = app.add_subcommand("backups", "Manage the backups in an S3 bucket");
    backups->require_subcommand(1);
    const auto of_bucket = [&](const char* name, Command id, const char* help) {
        CLI::App* sub = command(*backups, name, id, help);
        sub->add_option("URL", line.file, "s3://BUCKET/PREFIX")->required();
        sub->add_flag("--json", line.json, "Print JSON output");
        add_bucket_flags(sub);
        return sub;
    };
    of_bucket("list", Command::backups_list, "List backups, oldest first");
    CLI::App* prune = of_bucket("prune", Command::backups_prune, "Delete old backups and the data that only they use");
    prune->add_option("--keep", line.keep, "Number of newest backups to keep")
        ->required()
        ->check(CLI::Range(1, 1'000'000));
    prune->add_flag("--dry-run", line.dry_run, "Show what would be deleted");
}

void FlagTree::add_restore() {
    CLI::App* sub = command(app, "restore", Command::restore, "Restore a backup or snapshot into a data directory");
    sub->add_option("FROM", line.file, "Backup, snapshot directory or s3://BUCKET/PREFIX; - reads standard input")
        ->required();
    sub->add_option("--data", line.data_dir, "Target data directory; must be empty or not exist")
        ->type_name("DIR")
        ->required();
    sub->add_flag("--json", line.json, "Print JSON output");
    sub->add_option("--backup", line.backup_id, "Backup in an s3:// URL; default: the newest")->type_name("ID");
    sub->add_option("--shards-to", line.shards_url, "Also restore the backup's shards to this unused location")
        ->type_name("s3://BUCKET/PREFIX");
    add_bucket_flags(sub);
}

void FlagTree::add_agent() {
    CLI::App* sub = command(app, "agent", Command::agent,
                            "Run an agent that sends this host's telemetry to a remote Belfry or Monasca server");
    sub->add_option("--to", line.to, "Belfry URL (http://HOST:2353) or Monasca API URL (.../v2.0)")
        ->type_name("URL")
        ->required();
    sub->add_option("--key", line.key,
                    "API key; default: request a token from OS_AUTH_URL with OS_USERNAME, OS_PASSWORD, ...")
        ->type_name("KEY")
        ->envname("BELFRY_KEY");
    add_ca_flag(sub);
    sub->add_option("--config", line.config_file,
                    "Configuration file (TOML); without --listen, only [agent] and [host] are used")
        ->type_name("FILE");
    sub->add_option("--set", settings, "Set a configuration key, such as agent.checks_dir=/etc/checks; may be repeated")
        ->type_name("KEY=VALUE");
    key_flag(sub, "--listen", "server.listen", "HOST:PORT",
             "Also accept telemetry on this address, in every protocol the server supports, and forward it");
    key_flag(sub, "--data", "server.data", "DIR",
             "Directory that buffers data until it is forwarded; implies --listen 127.0.0.1:2353");
    key_flag(sub, "--ports", "agent.ports", "LIST",
             "Open the standard ports of only these protocols, such as otlp,statsd, or none; implies --listen "
             "127.0.0.1:2353");
    sub->add_option_function<std::string>(
           "--pin", [this](const std::string& pins) { settings.push_back("agent.server_pins=" + pins); },
           "Accept this public key from the server, such as that of a self-signed certificate; comma-separated")
        ->type_name("sha256:HEX");
    sub->add_option_function<std::string>(
           "--site", [this](const std::string& site) { settings.push_back("agent.site=" + site); },
           "Location of this agent, as shown in the agent registry")
        ->type_name("NAME");
    sub->add_flag_callback(
        "--monitors", [this] { settings.emplace_back("agent.monitors=true"); },
        "Run the uptime monitors that the server assigns to this agent");
    sub->add_flag_callback(
        "--capture", [this] { line.overrides.emplace_back("capture.enabled", "true"); },
        "Capture this host's traffic with eBPF for the server's PxL scripts; implies --listen 127.0.0.1:2353");
}

void FlagTree::settle_agent() {
    if (line.command != Command::agent || line.overrides.empty()) return;
    line.command = Command::serve;
    Overrides all = {{"forward.to", line.to},
                     {"server.retention", "1d"},
                     {"forward.keep", "1d"},
                     {"agent.managed", "true"},
                     {"forward.only", "true"}};
    if (!line.key.empty()) all.emplace_back("forward.to_key", line.key);
    if (!line.ca_file.empty()) all.emplace_back("server.ca_file", line.ca_file);
    all.insert(all.end(), line.overrides.begin(), line.overrides.end());
    line.overrides = std::move(all);
}

namespace {

std::string parse_settings(FlagTree& tree) {
    std::string targets;
    for (const std::string& target : tree.scrape_targets)
        targets += (targets.empty() ? "" : ",") + target;
    if (!targets.empty()) tree.line.overrides.emplace_back("scrape.targets", targets);
    for (const std::string& setting : tree.settings) {
        const size_t equals = setting.find('=');
        if (equals == std::string::npos) return fmt::format("--set {}: expected KEY=VALUE", setting);
        tree.line.overrides.emplace_back(setting.substr(0, equals), setting.substr(equals + 1));
    }
    return {};
}

/// The words that may stand first when the command is left out are flags of `serve`.
std::vector<std::string> with_default_command(std::vector<std::string> arguments) {
    if (!arguments.empty() && arguments[0] == "help") {  // `help keys` is `keys --help`
        arguments.erase(arguments.begin());
        arguments.emplace_back("--help");
    }
    const bool for_all = !arguments.empty() && (arguments[0] == "-h" || arguments[0].starts_with("--help"));
    if (!arguments.empty() && arguments[0] == "--version")
        arguments[0] = "version";
    else if (arguments.empty() || (arguments[0].starts_with("-") && !for_all))
        arguments.insert(arguments.begin(), "serve");
    return arguments;
}

/// Removes the words after the `--` of a `px` command. They are the script's arguments, which the parser does not know.
std::vector<std::string> take_script_arguments(std::vector<std::string>& arguments) {
    const auto separator = std::find(arguments.begin(), arguments.end(), "--");
    if (separator == arguments.end() || arguments[0] != "px") return {};
    std::vector<std::string> out(separator + 1, arguments.end());
    arguments.erase(separator, arguments.end());
    return out;
}

/// (command words, its options and subcommands), for completion.
void collect_words(const CLI::App& app,
                   const std::string& path,
                   std::vector<std::pair<std::string, std::string>>& out) {
    std::string words;
    for (const CLI::App* sub : app.get_subcommands([](const CLI::App*) { return true; })) {
        words += sub->get_name() + " ";
        collect_words(*sub, path.empty() ? sub->get_name() : path + " " + sub->get_name(), out);
    }
    for (const CLI::Option* option : app.get_options()) {
        for (const std::string& name : option->get_lnames())
            words += "--" + name + " ";
    }
    if (path == "completion") words += "bash zsh fish ";
    out.emplace_back(path, words);
}

}  // namespace

std::variant<CommandLine, Usage> parse_flags(const std::vector<std::string>& arguments) {
    FlagTree tree;
    std::vector<std::string> reversed = with_default_command(arguments);
    tree.line.script_arguments = take_script_arguments(reversed);
    std::reverse(reversed.begin(), reversed.end());
    try {
        tree.app.parse(std::move(reversed));
    } catch (const CLI::ParseError& error) {
        std::ostringstream out;
        std::ostringstream err;
        const int status = tree.app.exit(error, out, err);
        return Usage{.status = status == 0 ? 0 : 2, .text = out.str() + err.str()};
    }
    tree.settle_agent();
    if (std::string problem = parse_settings(tree); !problem.empty()) return Usage{.status = 2, .text = problem + "\n"};
    return tree.line;
}

std::string completion_script(std::string_view shell) {
    const FlagTree tree;
    std::vector<std::pair<std::string, std::string>> words;
    collect_words(tree.app, "", words);
    std::string out;
    if (shell == "fish") {
        for (const auto& [path, list] : words) {
            const std::string condition =
                path.empty() ? "__fish_use_subcommand"
                             : fmt::format("__fish_seen_subcommand_from {}", path.substr(path.rfind(' ') + 1));
            out += fmt::format("complete -c belfry -f -n '{}' -a '{}'\n", condition, list);
        }
        return out;
    }
    if (shell == "zsh") out += "autoload -U +X bashcompinit && bashcompinit\n";
    out +=
        "_belfry() {\n  local words=\"\" path=\"\" w\n  for w in \"${COMP_WORDS[@]:1:COMP_CWORD-1}\"; do case $w in "
        "-*) ;; *) path=\"${path:+$path }$w\";; esac; done\n"
        "  case \"$path\" in\n";
    for (const auto& [path, list] : words) {
        const std::string pattern = path.empty() ? "\"\"" : fmt::format("\"{0}\"|\"{0} \"*", path);
        out += fmt::format("    {}) words=\"{}\";;\n", pattern, list);
    }
    out +=
        "  esac\n  COMPREPLY=($(compgen -W \"$words\" -- \"${COMP_WORDS[COMP_CWORD]}\"))\n  [ ${#COMPREPLY[@]} -gt 0 ] "
        "|| COMPREPLY=($(compgen -f -- \"${COMP_WORDS[COMP_CWORD]}\"))\n}\n"
        "complete -F _belfry belfry\n";
    return out;
}

}  // namespace belfry::config
