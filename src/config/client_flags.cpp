#include "config/flag_tree.h"

namespace belfry::config {

void FlagTree::add_query() {
    CLI::App* sub = command(app, "query", Command::query, "Evaluate a PromQL expression");
    sub->add_option("EXPRESSION", line.expression, "PromQL expression; - reads it from standard input")->required();
    sub->add_option("--time", line.time, "Evaluation time: 2026-12-18 14:00, now-1h, Unix seconds, ...")
        ->type_name("TIME");
    sub->add_option("--start", line.start, "Start time of a range query")->type_name("TIME");
    sub->add_option("--end", line.end, "End time of a range query")->type_name("TIME");
    sub->add_option("--step", line.step, "Step of a range query, such as 15s")->type_name("TIME");
    add_client_flags(sub);
}

void FlagTree::add_logs() {
    CLI::App* sub = command(app, "logs", Command::logs, "Query logs and print the lines, oldest first");
    sub->add_option("QUERY", line.expression,
                    "LogQL query, such as {service_name=\"cart\"} |= \"timeout\"; default: all logs");
    sub->add_flag("-f,--follow", line.follow, "Follow new log lines until Ctrl+C");
    sub->add_option("--limit", line.limit, "Maximum number of lines, newest in the range; default: 100")
        ->check(CLI::Range(1, 5000));
    sub->add_option("--start", line.start, "Start time: now-1h (default), 2026-12-18 14:00, ...")->type_name("TIME");
    sub->add_option("--end", line.end, "End time; default: now")->type_name("TIME");
    add_client_flags(sub);
}

void FlagTree::add_why() {
    CLI::App* sub = command(app, "why", Command::why, "Show the likely causes of a service's or host's problem");
    sub->add_option("SERVICE", line.entity, "The service or host with the symptom; default: all");
    sub->add_option("--environment,--env", line.environment, "The service's environment")->type_name("NAME");
    CLI::Option* since =
        sub->add_option("--since", line.since, "How long ago the problem began; default: 15m")->type_name("TIME");
    sub->add_option("--start", line.start, "When it began: 2026-12-18 14:00, now-1h, ...")
        ->type_name("TIME")
        ->excludes(since);
    sub->add_option("--end", line.end, "When it ended; default: now")->type_name("TIME");
    add_client_flags(sub);
}

void FlagTree::add_status() {
    CLI::App* sub =
        command(app, "status", Command::status, "Show the health of a running server; exit code 1 if it is unhealthy");
    sub->add_flag("--quiet", line.quiet, "Print nothing; only set the exit code");
    add_client_flags(sub);
}

void FlagTree::add_support_bundle() {
    CLI::App* sub = command(app, "support-bundle", Command::support_bundle,
                            "Write status, configuration, crash reports and the server's log to a redacted archive");
    sub->add_option("FILE", line.file,
                    "A new .tar.gz file, or - for standard output; default: belfry-support-TIME.tar.gz");
    add_client_flags(sub);
}

void FlagTree::add_open() {
    add_client_flags(command(app, "open", Command::open, "Print a new login link for a running server"));
}

static void add_transfer_flags(CLI::App* sub, CommandLine& line) {
    sub->add_option("--signals", line.signals, "Signals of an export directory, separated by commas; default: all")
        ->delimiter(',')
        ->allow_extra_args(false)
        ->transform(CLI::IsMember({"metrics", "logs", "traces"}, CLI::ignore_case));
    sub->add_option("--tenant", line.tenant, "Tenant; default: the key's")->type_name("NAME");
}

void FlagTree::add_import() {
    CLI::App* sub = command(app, "import", Command::import_file,
                            "Import a file of metrics, an export directory, or the history of a running Prometheus");
    sub->add_option("FILE", line.file, "File, export directory or Prometheus URL; - reads standard input")->required();
    sub->add_flag("--dry-run", line.dry_run,
                  "Show what would be imported and suggest a --format, without storing anything");
    sub->add_option("--as", line.kind, "File type: text, csv or json; default: from the file extension, otherwise text")
        ->check(CLI::IsMember({"text", "csv", "json"}));
    sub->add_option("--format", line.format,
                    "CSV column mapping, such as 1:time:date,2:label:room,3:metric:temperature")
        ->type_name("COLUMNS");
    const auto csv_option = [&](const std::string& name, const std::string& type, const std::string& help) {
        sub->add_option_function<std::string>(
               "--" + name, [this, name](const std::string& value) { line.csv_options.emplace_back(name, value); },
               help)
            ->type_name(type);
    };
    csv_option("separator", "S", "CSV separator: comma, semicolon, tab or pipe; default: auto-detect");
    csv_option("decimal", "MARK", "Decimal mark in numbers such as 1,234: comma or point");
    csv_option("dates", "ORDER", "Order in dates such as 01/02/2026: day_first or month_first");
    csv_option("zone", "ZONE",
               "Time zone for timestamps without one: UTC (default), local (the server's), +01:00 or Europe/Berlin");
    sub->add_option("--charset", line.charset, "Character encoding: windows-1252, utf-16, ...; default: auto-detect")
        ->type_name("NAME");
    sub->add_option("--match", line.selectors, "Prometheus: series selector; may be repeated")
        ->type_name("SELECTOR")
        ->allow_extra_args(false);
    sub->add_option("--start", line.start, "Prometheus: start time; default: the oldest sample")->type_name("TIME");
    sub->add_option("--end", line.end, "Prometheus: end time")->type_name("TIME");
    sub->add_flag("--keep-external-labels", line.keep_external_labels,
                  "Prometheus: add its external labels, as remote write does");
    sub->add_option("--http-config-file", line.http_config_file,
                    "Prometheus: YAML file with basic_auth, authorization, tls_config, http_headers or proxy_url")
        ->type_name("FILE");
    sub->add_option("--checkpoint", line.checkpoint_file,
                    "Where to save progress for resuming; default: a file in the working directory")
        ->type_name("FILE");
    add_transfer_flags(sub, line);
    add_client_flags(sub);
}

void FlagTree::add_export() {
    CLI::App* sub = command(app, "export", Command::export_file,
                            "Export series to a file, or metrics, logs and traces to a directory");
    sub->add_option("SELECTOR", line.selectors,
                    "Series or log stream selector, such as '{job=\"node\"}'; multiple selectors export their union");
    sub->add_option("--dir", line.directory, "Output directory for metrics, logs and traces; needs no selector")
        ->type_name("DIR");
    sub->add_option("--as", line.kind,
                    "File type: text (OpenMetrics, the default) or json (with native histograms and staleness markers)")
        ->check(CLI::IsMember({"text", "json"}))
        ->excludes("--dir");
    add_transfer_flags(sub, line);
    sub->add_option("--output", line.file, "Output file; - writes to standard output")
        ->type_name("FILE")
        ->default_str("-")
        ->excludes("--dir");
    sub->add_option("--start", line.start, "Start time: 2026-12-18 14:00, now-1h, Unix seconds, ...")
        ->type_name("TIME");
    sub->add_option("--end", line.end, "End time")->type_name("TIME");
    add_client_flags(sub);
}

void FlagTree::add_demo() {
    CLI::App* sub = command(app, "demo", Command::demo, "Load demo data for a fictional shop into a running server");
    sub->add_flag("--remove", line.remove, "Remove the demo and its data");
    add_client_flags(sub);
}

void FlagTree::add_keys() {
    CLI::App* keys = app.add_subcommand("keys", "Manage API keys");
    keys->require_subcommand(1);
    CLI::App* create = command(*keys, "create", Command::keys_create, "Create an API key; it is shown only once");
    create->add_option("NAME", line.key_name, "Name that describes the key's purpose")->required();
    create->add_option("--scope", line.scope, "Scope: ingest, read, editor or admin")
        ->required()
        ->check(CLI::IsMember({"ingest", "read", "editor", "admin"}));
    create
        ->add_option(
            "--permission", line.permissions,
            "Additional permission of a read or editor key: pxl-payloads, pxl-trace or pxl-export; may be repeated")
        ->type_name("P")
        ->allow_extra_args(false);
    create->add_option("--expires", line.expires, "Lifetime of the key, such as 90d")->type_name("TIME");
    create->add_option("--tenant", line.tenant, "Tenant of the new key")->type_name("NAME");
    add_client_flags(create);
    add_client_flags(command(*keys, "list", Command::keys_list, "List API keys"));
    CLI::App* revoke = command(*keys, "revoke", Command::keys_revoke, "Revoke an API key");
    revoke->add_option("ID", line.key_id, "Key ID, as shown by `belfry keys list`")->required();
    add_client_flags(revoke);
}

void FlagTree::add_users() {
    CLI::App* users = app.add_subcommand("user", "Manage users who log in with a password");
    users->require_subcommand(1);
    const auto named = [this](CLI::App* sub) {
        sub->add_option("NAME", line.user_name, "User name: 1-64 letters, digits and _ - . @ +")->required();
        add_client_flags(sub);
    };
    const auto with_password = [this](CLI::App* sub) {
        sub->add_flag("--password-stdin", line.password_stdin, "Read the password from standard input")->required();
    };
    CLI::App* add = command(*users, "add", Command::user_add, "Create a user");
    named(add);
    add->add_option("--project", line.project, "Project (tenant); default: default")->type_name("P");
    add->add_option("--role", line.roles,
                    "Role: viewer, editor, tenant-admin, admin (all tenants), monasca-user, monasca-agent, "
                    "monasca-read-only-user, pxl-payloads, pxl-trace, pxl-export or a custom role; may be repeated")
        ->type_name("R")
        ->required();
    with_password(add);
    add_client_flags(command(*users, "list", Command::user_list, "List users"));
    named(command(*users, "remove", Command::user_remove,
                  "Remove a user and revoke their sessions, tokens and credentials"));
    CLI::App* passwd = command(*users, "passwd", Command::user_passwd,
                               "Change a user's password and revoke their sessions and tokens");
    named(passwd);
    with_password(passwd);
}

void FlagTree::add_resources() {
    CLI::App* get = command(app, "get", Command::get, "Print alarms, dashboards and other resources as YAML");
    get->add_option("KIND", line.kind, "A kind of resource, or all; omit it to list the kinds");
    get->add_option("NAME", line.resource_name, "The name of one resource");
    CLI::App* apply = command(app, "apply", Command::apply, "Create and update resources from YAML files, all or none");
    apply->add_option("PATH,-f,--filename", line.files, "Files or directories; - is standard input")->required();
    apply->add_flag("--dry-run", line.dry_run, "Only validate and show the changes; exits with 1 if there are any");
    apply->add_option("--set", line.resource_set, "The set that owns these resources; default: default")
        ->type_name("NAME");
    apply->add_flag("--prune", line.prune, "Delete the set's resources that the files no longer have");
    apply->add_flag("--force", line.force,
                    "Overwrite edits made outside the files, and take resources from other sets");
    apply->add_flag("--yes", line.confirmed, "Confirm the deletions of --prune, which otherwise lists them and fails");
    for (CLI::App* sub : {get, apply}) {
        sub->add_option("--tenant", line.tenant, "Tenant; default: that of the API key")->type_name("NAME");
        add_client_flags(sub);
    }
    add_client_flags(command(app, "schema", Command::schema, "Print the JSON Schema of resource files"));
}

void FlagTree::add_agents() {
    CLI::App* agents = app.add_subcommand("agents", "List and retire the agents of a server");
    agents->require_subcommand(1);
    add_client_flags(command(*agents, "list", Command::agents_list, "List registered agents and their state"));
    CLI::App* retire = command(*agents, "retire", Command::agents_retire, "Remove a silent agent from the registry");
    retire->add_option("AGENT", line.agent, "Name or ID, as shown by `belfry agents list`")->required();
    add_client_flags(retire);
}

void FlagTree::add_shards() {
    CLI::App* shards = app.add_subcommand("shards", "Manage the shards of a server in sharded mode");
    shards->require_subcommand(1);
    add_client_flags(
        command(*shards, "status", Command::shards_status, "Show each shard's owner, lag and last checkpoint"));
    CLI::App* adopt = command(*shards, "adopt", Command::shards_adopt,
                              "Upload the data from before sharding, and serve it from the bucket");
    adopt->add_flag("--delete-local", line.remove, "Then delete it from the nodes' disks; this cannot be undone");
    add_client_flags(adopt);
    add_client_flags(command(*shards, "verify", Command::shards_verify,
                             "Download the current checkpoints through the server, and check them for corruption"));
}

void FlagTree::add_alarms() {
    CLI::App* alarms = app.add_subcommand("alarms", "List, acknowledge, mute and test alarms");
    alarms->require_subcommand(1);
    CLI::App* list = command(*alarms, "list", Command::alarms_list, "List alarms, most severe first");
    list->add_option("WORDS", line.expression, "Words to search for in the name, labels and reason");
    list->add_option("--state", line.state, "Filter by state: ALARM, UNDETERMINED or OK; comma-separated")
        ->type_name("STATE");
    list->add_option("--severity", line.severity, "Filter by severity: LOW, MEDIUM, HIGH or CRITICAL; comma-separated")
        ->type_name("SEVERITY");
    add_client_flags(list);
    const auto of_one = [&](const char* name, Command id, const char* help) {
        CLI::App* sub = command(*alarms, name, id, help);
        sub->add_option("ID", line.alarm_id, "Alarm ID or a unique prefix, as shown by `belfry alarms list`")
            ->required();
        add_client_flags(sub);
        return sub;
    };
    of_one("show", Command::alarms_show, "Show an alarm's state, reason and notifications");
    of_one("history", Command::alarms_history, "Show an alarm's history, newest first");
    CLI::App* ack = of_one("ack", Command::alarms_ack, "Acknowledge a firing alarm");
    CLI::App* mute = of_one("mute", Command::alarms_mute, "Mute an alarm temporarily");
    for (CLI::App* sub : {ack, mute}) {
        sub->add_option("--reason", line.reason, "Reason to record")->type_name("TEXT");
        sub->add_option("--for", line.expires, "Duration, such as 2h")->type_name("TIME");
        sub->add_flag("--remove", line.remove, "Remove the acknowledgment or mute");
    }
    of_one("test", Command::alarms_test, "Send a test notification to the alarm's receivers");
}

void FlagTree::add_notify() {
    CLI::App* notify = app.add_subcommand("notify", "Test notification receivers");
    notify->require_subcommand(1);
    CLI::App* test = command(*notify, "test", Command::notify_test, "Send a test notification");
    test->add_option("RECEIVER", line.method, "Receiver name or ID")->required();
    add_client_flags(test);
}

void FlagTree::add_queue() {
    CLI::App* queue = app.add_subcommand("queue", "Manage topics, records and consumer groups");
    queue->require_subcommand(1);
    add_client_flags(command(*queue, "topics", Command::queue_topics, "List topics"));
    const auto of_topic = [&](const char* name, Command id, const char* help) {
        CLI::App* sub = command(*queue, name, id, help);
        sub->add_option("TOPIC", line.topic, "Topic name")->required();
        add_client_flags(sub);
        return sub;
    };
    of_topic("create", Command::queue_create, "Create a topic")
        ->add_option("--partitions", line.partitions, "Number of partitions; default: 1")
        ->check(CLI::Range(1, 10'000));
    of_topic("delete", Command::queue_delete, "Delete a topic and its records");
    of_topic("produce", Command::queue_produce, "Produce one record per line of standard input")
        ->add_option("--record-key", line.record_key, "Key for all records, which sends them to the same partition")
        ->type_name("TEXT");
    CLI::App* consume = of_topic("consume", Command::queue_consume, "Print records, one per line");
    consume->add_flag("-f,--follow", line.follow, "Follow new records until Ctrl+C");
    consume->add_option("--from", line.from, "Start with the oldest or newest (default) records of each partition")
        ->check(CLI::IsMember({"oldest", "newest"}));
    const auto add_limit = [&](CLI::App* sub, const char* help) {
        sub->add_option("--limit", line.limit, help)->check(CLI::Range(1, 10'000))->each([this](const std::string&) {
            line.has_limit = true;
        });
    };
    add_limit(consume, "Maximum number of initial records per partition; default: 100, or all with --from oldest");
    CLI::App* search =
        of_topic("search", Command::queue_consume, "Search the keys, values and headers of a topic's records");
    search->add_option("TEXT", line.expression, "Text to find in keys, values and headers; case-sensitive")->required();
    add_limit(search, "Maximum number of records per partition; default: all");
    CLI::App* reset = command(*queue, "reset", Command::queue_reset, "Reset a consumer group's offsets in a topic");
    reset->add_option("GROUP", line.group, "Consumer group")->required();
    reset->add_option("TOPIC", line.topic, "Topic name")->required();
    reset->add_option("--to", line.to, "oldest, newest, an offset, or a time such as now-1h")->required();
    reset->add_option("--partition", line.partition, "Reset only this partition")->check(CLI::Range(0, 10'000));
    reset->add_flag("--dry-run", line.dry_run, "Show the new offsets without committing them");
    add_client_flags(reset);
    CLI::App* groups = command(*queue, "groups", Command::queue_groups, "List consumer groups and their lag");
    add_client_flags(groups);
    CLI::App* lag = queue->add_subcommand("lag", "Show consumer lag by partition");
    lag->callback([this] {
        line.command = Command::queue_groups;
        line.lag = true;
    });
    add_client_flags(lag);
}

void FlagTree::add_px() {
    CLI::App* px = app.add_subcommand("px", "Run PxL scripts on captured traffic and stored telemetry");
    px->require_subcommand(1);
    const auto with_script = [this](CLI::App* sub) {
        CLI::Option* name = sub->add_option("NAME", line.script_name,
                                            "Script, as shown by `belfry px list`; - reads it from standard input");
        sub->add_option("-f,--file", line.file, "Script file; a vis.json in its directory supplies the entry points")
            ->type_name("FILE")
            ->excludes(name);
        sub->footer("Script arguments follow two dashes: -- --start_time -15m. To list them, use -- --help.");
        add_client_flags(sub);
    };
    CLI::App* run = command(*px, "run", Command::px_run, "Run a script and print its tables");
    with_script(run);
    run->add_option("-o,--output", line.output_format, "Output format; default: table")
        ->check(CLI::IsMember({"table", "json", "csv"}));
    add_client_flags(command(*px, "list", Command::px_list, "List the built-in and saved scripts"));
    CLI::App* show = command(*px, "show", Command::px_show, "Print the source of a script");
    show->add_option("NAME", line.script_name, "Script, as shown by `belfry px list`")->required();
    add_client_flags(show);
    with_script(command(*px, "live", Command::px_live,
                        "Show a script's tables full-screen and refresh them; default script: http_data"));
}

void FlagTree::add_backup() {
    CLI::App* sub = command(app, "backup", Command::backup, "Back up a running server without stopping it");
    sub->add_option(
           "TO", line.file,
           "Destination: a new directory, a new .tar file, s3://BUCKET/PREFIX (incremental), or - for standard output")
        ->required();
    sub->add_flag("--shards", line.with_shards, "Include the data in shards.bucket; needs an s3:// destination");
    add_client_flags(sub);
    add_bucket_flags(sub);
}

void FlagTree::add_cluster() {
    CLI::App* cluster = app.add_subcommand("cluster", "Manage cluster nodes");
    cluster->require_subcommand(1);
    add_client_flags(command(*cluster, "status", Command::cluster_status,
                             "Show each node's role, replication lag and the impact of its failure"));
    CLI::App* remove = command(*cluster, "remove", Command::cluster_remove, "Permanently remove a node");
    remove->add_option("NODE", line.node, "Node ID, as shown by `belfry cluster status`")->required();
    add_client_flags(remove);
    CLI::App* move = command(*cluster, "move-leader", Command::cluster_move_leader,
                             "Transfer leadership to another node, for example before upgrading the leader");
    move->add_option("NODE", line.node, "Node ID; default: the most up-to-date node");
    add_client_flags(move);
    CLI::App* dissolve = command(*cluster, "dissolve", Command::cluster_dissolve,
                                 "Convert a stopped node to a single-node server, keeping its data");
    dissolve->add_option("--data", line.data_dir, "The node's data directory")->type_name("DIR")->required();
}

}  // namespace belfry::config
