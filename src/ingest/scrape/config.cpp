#include "ingest/scrape/config.h"

#include "base/ascii.h"
#include "base/file.h"
#include "base/text.h"
#include "base/yaml_fields.h"
#include "codec/relabel_config.h"
#include "ingest/scrape/access_config.h"
#include "ingest/scrape/dns_discovery.h"
#include "ingest/scrape/kubernetes_config.h"
#include "ingest/scrape/secret_parameters.h"

#include <fmt/ranges.h>
#include <glob.h>

#include <cstdlib>
#include <set>

namespace belfry::ingest::scrape {
namespace {

constexpr uint64_t CONFIG_BYTES_MAX = 16 << 20;
constexpr std::pair<std::string_view, Protocol> PROTOCOLS[] = {
    {"PrometheusProto", Protocol::protobuf},
    {"OpenMetricsText1.0.0", Protocol::open_metrics_1_0},
    {"OpenMetricsText0.0.1", Protocol::open_metrics_0_0_1},
    {"PrometheusText1.0.0", Protocol::text_1_0},
    {"PrometheusText0.0.4", Protocol::text_0_0_4},
};

/// What `global` says and a job may say otherwise.
struct Defaults {
    int64_t interval_ms = 60'000;
    int64_t timeout_ms = 10'000;
    std::vector<Protocol> protocols;
    JobLimits limits;
    bool native_histograms = false;
    bool classic_histograms = false;
    std::string name_escaping{NO_NAME_ESCAPING};
};

struct Reader {
    std::string directory;
    ScrapeFile& out;
    Defaults defaults;
    std::set<std::string> names;

    [[nodiscard]] Status read_document(std::string_view text);
    [[nodiscard]] std::vector<std::string> read_paths(YamlFields& fields, std::string_view key);
    [[nodiscard]] Status read_global(const YamlNode& node);
    [[nodiscard]] Status read_jobs(const YamlNode& node);
    [[nodiscard]] Status read_job(const YamlNode& node);
    [[nodiscard]] Status read_more_files();
    void read_discoveries(const YamlNode& node, YamlFields& fields, JobConfig& job);
    void read_sources(YamlFields& fields,
                      std::string_view key,
                      JobConfig& job,
                      const std::function<Status(const YamlNode&)>& read);
    void reject_source(JobConfig& job, const std::string& message);
    void read_common(YamlFields& fields, Defaults& values);
    void warn_unused(YamlFields& fields, std::string_view key, std::string_view why) {
        if (const YamlNode* node = fields.take(key))
            out.warnings.push_back(fmt::format("line {}: {} is not supported{}", node->line(), key, why));
    }
};

std::optional<Protocol> protocol_of(std::string_view name) {
    for (const auto& [known, protocol] : PROTOCOLS)
        if (known == name) return protocol;
    return std::nullopt;
}

void read_protocols(YamlFields& fields, std::vector<Protocol>& out, std::vector<std::string>& warnings) {
    std::vector<std::string> names;
    if (!fields.list("scrape_protocols", names)) return;
    out.clear();
    for (const std::string& name : names) {
        const std::optional<Protocol> protocol = protocol_of(name);
        if (!protocol) {
            warnings.push_back(fmt::format("line {}: scrape_protocols: {} is not supported", fields.line(), name));
        } else if (std::find(out.begin(), out.end(), *protocol) != out.end()) {
            fields.fail(fields.line(), fmt::format("scrape_protocols: duplicate {}", name));
        } else {
            out.push_back(*protocol);
        }
    }
    if (names.empty()) fields.fail(fields.line(), "scrape_protocols must not be empty");
}

// A validation scheme implies an escaping scheme, unless the same section sets one.
void read_name_escaping(YamlFields& fields, std::string& escaping, std::vector<std::string>& warnings) {
    const auto choice = [&](std::string_view key, std::initializer_list<std::string_view> known) {
        std::string text;
        fields.text(key, text);
        if (text.empty() || std::ranges::count(known, lower(text)) > 0) return lower(text);
        warnings.push_back(
            fmt::format("line {}: {} {} is ignored: use one of {}", fields.line(), key, text, fmt::join(known, ", ")));
        return std::string();
    };
    const std::string validation = choice("metric_name_validation_scheme", {"utf8", "legacy"});
    if (!validation.empty()) escaping = validation == "legacy" ? "underscores" : NO_NAME_ESCAPING;
    const std::string scheme =
        choice("metric_name_escaping_scheme", {NO_NAME_ESCAPING, "underscores", "dots", "values"});
    if (!scheme.empty()) escaping = scheme;
}

void read_steps(YamlFields& fields, std::string_view key, model::RelabelSteps& out) {
    const YamlNode* node = fields.take(key);
    if (node == nullptr) return;
    Result<model::RelabelSteps> steps = codec::read_relabel_steps(*node);
    if (steps.ok())
        out = std::move(steps).value();
    else
        fields.check(steps.error(), node->line());
}

void read_static(YamlFields& fields, JobConfig& job) {
    const YamlNode* node = fields.take("static_configs");
    if (node == nullptr) return;
    if (!node->is_sequence()) return fields.fail(node->line(), "static_configs must be a list");
    for (size_t i = 0; i < node->size(); i++) {
        YamlFields group(node->at(i), "static config");
        TargetGroup out{.source = fmt::format("{}", i), .targets = {}, .labels = {}};
        group.list("targets", out.targets);
        group.texts("labels", out.labels);
        // With relabelling an address may be anything, as blackbox_exporter's users know.
        for (const std::string& target : out.targets)
            if (job.relabel.empty() && target.find('/') != std::string::npos)
                group.fail(
                    node->at(i).line(),
                    fmt::format(
                        "target \"{}\" must be host:port; put the path in metrics_path, and http or https in scheme",
                        target));
        for (const auto& [name, value] : out.labels)
            if (!model::is_label_name(name))
                group.fail(node->at(i).line(), fmt::format("\"{}\" is not a label name", name));
        fields.check(group.finish(), node->at(i).line());
        job.groups.push_back(std::move(out));
    }
}

}  // namespace

void Reader::read_common(YamlFields& fields, Defaults& values) {
    read_protocols(fields, values.protocols, out.warnings);
    fields.bytes("body_size_limit", values.limits.body_bytes);
    fields.count("sample_limit", values.limits.samples);
    fields.count("target_limit", values.limits.targets);
    fields.count("label_limit", values.limits.labels);
    fields.count("label_name_length_limit", values.limits.label_name_bytes);
    fields.count("label_value_length_limit", values.limits.label_value_bytes);
    fields.count("keep_dropped_targets", values.limits.kept_dropped_targets);
    fields.flag("scrape_native_histograms", values.native_histograms);
    fields.flag("always_scrape_classic_histograms", values.classic_histograms);
    fields.flag("scrape_classic_histograms", values.classic_histograms);  // its name until 3.0
    bool extra = true;
    if (fields.flag("extra_scrape_metrics", extra) && !extra)
        out.warnings.push_back(fmt::format("line {}: extra_scrape_metrics cannot be disabled", fields.line()));
    read_name_escaping(fields, values.name_escaping, out.warnings);
    bool custom = false;
    if (fields.flag("convert_classic_histograms_to_nhcb", custom) && custom)
        out.warnings.push_back(
            fmt::format("line {}: convert_classic_histograms_to_nhcb is not supported: classic histograms stay classic",
                        fields.line()));
    if (fields.take("scrape_failure_log_file") != nullptr)
        out.warnings.push_back(
            fmt::format("line {}: scrape_failure_log_file is not supported: see the Targets page", fields.line()));
}

Status Reader::read_global(const YamlNode& node) {
    YamlFields fields(node, "global section");
    fields.duration_ms("scrape_interval", defaults.interval_ms);
    const bool with_timeout = fields.duration_ms("scrape_timeout", defaults.timeout_ms);
    fields.duration_ms("evaluation_interval", out.evaluation_interval_ms);
    fields.duration_ms("rule_query_offset", out.rule_query_offset_ms);
    warn_unused(fields, "query_log_file", "");
    read_common(fields, defaults);
    fields.texts("external_labels", out.external_labels);
    for (auto& [name, value] : out.external_labels) {
        if (!model::is_label_name(name)) fields.fail(node.line(), fmt::format("\"{}\" is not a label name", name));
        value = expand_environment(value);
    }
    if (defaults.interval_ms <= 0) fields.fail(node.line(), "scrape_interval must be greater than zero");
    if (with_timeout && defaults.timeout_ms > defaults.interval_ms)
        fields.fail(node.line(), "global scrape_timeout is longer than global scrape_interval");
    defaults.timeout_ms = std::min(defaults.timeout_ms, defaults.interval_ms);
    return fields.finish(&out.warnings);
}

void Reader::reject_source(JobConfig& job, const std::string& message) {
    job.error = message;
    out.warnings.push_back(fmt::format("{}; job {} gets no targets from this service discovery", message, job.name));
}

// An invalid entry does not fail the file, which earlier releases accepted with any content here.
void Reader::read_sources(YamlFields& fields,
                          std::string_view key,
                          JobConfig& job,
                          const std::function<Status(const YamlNode&)>& read) {
    const YamlNode* list = fields.take(key);
    if (list == nullptr) return;
    if (!list->is_sequence()) return reject_source(job, fmt::format("line {}: {} must be a list", list->line(), key));
    for (size_t i = 0; i < list->size(); i++)
        if (const Status status = read(list->at(i)); !status.ok()) reject_source(job, status.error().message);
}

void Reader::read_discoveries(const YamlNode& node, YamlFields& fields, JobConfig& job) {
    read_static(fields, job);
    if (const YamlNode* list = fields.take("file_sd_configs")) {
        for (size_t i = 0; i < list->size(); i++) {
            YamlFields entry(list->at(i), "file discovery");
            FileDiscovery found;
            entry.list("files", found.files);
            entry.duration_ms("refresh_interval", found.refresh_ms);
            if (found.files.empty()) entry.fail(list->at(i).line(), "files in file_sd_configs must not be empty");
            for (std::string& file : found.files) {
                const std::string_view name = std::string_view(file).substr(std::min(file.rfind('.'), file.size()));
                if (name != ".json" && name != ".yml" && name != ".yaml")
                    entry.fail(list->at(i).line(), fmt::format("file \"{}\" must end in .json, .yml or .yaml", file));
                file = join_path(directory, file);
            }
            found.refresh_ms = std::max<int64_t>(found.refresh_ms, 1'000);
            fields.check(entry.finish(&out.warnings), list->at(i).line());
            job.files.push_back(std::move(found));
        }
    }
    if (const YamlNode* list = fields.take("http_sd_configs")) {
        for (size_t i = 0; i < list->size(); i++) {
            YamlFields entry(list->at(i), "HTTP discovery");
            HttpDiscovery found;
            entry.text("url", found.url);
            entry.duration_ms("refresh_interval", found.refresh_ms);
            const Status usable =
                read_access(entry, directory, "HTTP discovery of job " + job.name, found.access, out.warnings);
            if (Result<http::Url> url = http::parse_url(found.url.substr(0, found.url.find('?'))); !url.ok())
                entry.fail(list->at(i).line(), url.error().message);
            found.refresh_ms = std::max<int64_t>(found.refresh_ms, 1'000);
            fields.check(entry.finish(&out.warnings), list->at(i).line());
            if (usable.ok())
                job.urls.push_back(std::move(found));
            else
                reject_source(job, usable.error().message);
        }
    }
    read_sources(fields, "kubernetes_sd_configs", job, [&](const YamlNode& entry) -> Status {
        KubernetesSource source = TRY(read_kubernetes_source(entry, directory, out.warnings));
        job.kubernetes.push_back(std::make_shared<const KubernetesSource>(std::move(source)));
        return {};
    });
    read_sources(fields, "dns_sd_configs", job, [&](const YamlNode& entry) -> Status {
        job.dns.push_back(TRY(read_dns_source(entry, out.warnings)));
        return {};
    });
    // Prometheus knows some thirty others, and each year one more.
    for (const YamlNode::Item& item : node.items()) {
        const std::string& key = item.first.text();
        if (key.ends_with("_sd_configs") && key != "file_sd_configs" && key != "http_sd_configs" &&
            key != "kubernetes_sd_configs" && key != "dns_sd_configs")
            warn_unused(fields, key, fmt::format(": job {} gets no targets from this service discovery", job.name));
    }
}

Status Reader::read_job(const YamlNode& node) {
    YamlFields fields(node, "scrape config");
    auto job = std::make_shared<JobConfig>();
    Defaults values = defaults;
    fields.text("job_name", job->name);
    if (job->name.empty()) fields.fail(node.line(), "a scrape config needs a job_name");
    if (!names.insert(job->name).second) fields.fail(node.line(), fmt::format("duplicate job_name \"{}\"", job->name));
    fields.duration_ms("scrape_interval", values.interval_ms);
    const bool with_timeout = fields.duration_ms("scrape_timeout", values.timeout_ms);
    if (values.interval_ms <= 0) fields.fail(node.line(), "scrape_interval must be greater than zero");
    if (with_timeout && values.timeout_ms > values.interval_ms)
        fields.fail(node.line(), fmt::format("scrape_timeout of job {} is longer than its scrape_interval", job->name));
    if (values.timeout_ms <= 0) fields.fail(node.line(), "scrape_timeout must be greater than zero");
    values.timeout_ms = std::min(values.timeout_ms, values.interval_ms);
    read_common(fields, values);
    job->interval_ms = values.interval_ms;
    job->timeout_ms = values.timeout_ms;
    job->limits = values.limits;
    job->native_histograms = values.native_histograms;
    job->classic_histograms = values.classic_histograms;
    job->name_escaping = values.name_escaping;
    job->protocols = values.protocols;
    if (job->protocols.empty()) {
        if (job->native_histograms) job->protocols.push_back(Protocol::protobuf);
        for (const Protocol p :
             {Protocol::open_metrics_1_0, Protocol::open_metrics_0_0_1, Protocol::text_1_0, Protocol::text_0_0_4})
            job->protocols.push_back(p);
    }
    std::string fallback;
    if (fields.text("fallback_scrape_protocol", fallback)) {
        job->fallback_protocol = protocol_of(fallback);
        if (!job->fallback_protocol)
            fields.fail(node.line(), fmt::format("fallback_scrape_protocol: \"{}\" is not a protocol", fallback));
    }
    fields.text("metrics_path", job->metrics_path);
    fields.text("scheme", job->scheme);
    if (job->scheme != "http" && job->scheme != "https")
        fields.fail(node.line(), fmt::format("scheme \"{}\" is neither http nor https", job->scheme));
    if (const YamlNode* params = fields.take("params")) {
        YamlFields each(*params, "params");
        for (const YamlNode::Item& item : params->items()) {
            std::vector<std::string> list;
            each.list(item.first.text(), list);
            job->params.emplace_back(item.first.text(), std::move(list));
        }
        fields.check(each.finish(), params->line());
    }
    fields.flag("honor_labels", job->honor_labels);
    fields.flag("honor_timestamps", job->honor_timestamps);
    fields.flag("track_timestamps_staleness", job->track_timestamps_staleness);
    fields.flag("enable_compression", job->compression);
    fields.count("native_histogram_bucket_limit", job->limits.native_buckets);
    warn_unused(fields, "native_histogram_min_bucket_factor", ": native histograms are always stored");
    const Status usable = read_access(fields, directory, "job " + job->name, job->access, out.warnings);
    read_steps(fields, "relabel_configs", job->relabel);
    read_steps(fields, "metric_relabel_configs", job->metric_relabel);
    read_discoveries(node, fields, *job);
    if (Status status = fields.finish(&out.warnings); !status.ok()) return status;
    if (!usable.ok()) {
        job->error = usable.error().message;
        job->groups.clear();
        job->files.clear();
        job->urls.clear();
        job->kubernetes.clear();
        job->dns.clear();
        out.warnings.push_back(fmt::format("{}; job {} is not scraped", job->error, job->name));
    }
    job->fingerprint = fmt::format("{}\n{} {} {} {} {} {} {} {} {} {}", print_yaml(node, {}), job->interval_ms,
                                   job->timeout_ms, job->limits.body_bytes, job->limits.samples, job->limits.targets,
                                   job->limits.labels, job->limits.label_name_bytes, job->limits.label_value_bytes,
                                   job->native_histograms, job->classic_histograms);
    for (const Protocol p : job->protocols)
        job->fingerprint += fmt::format(" {}", to_string(p));
    job->fingerprint += " " + job->name_escaping;
    out.jobs.push_back(std::move(job));
    return {};
}

Status Reader::read_jobs(const YamlNode& node) {
    if (!node.is_sequence()) return make_error(Code::invalid, "line {}: scrape_configs must be a list", node.line());
    for (size_t i = 0; i < node.size(); i++)
        if (Status status = read_job(node.at(i)); !status.ok()) return status;
    return {};
}

Status Reader::read_more_files() {
    for (const std::string& pattern : out.includes) {
        glob_t found{};
        const int status = ::glob(pattern.c_str(), 0, nullptr, &found);
        std::vector<std::string> paths(found.gl_pathv, found.gl_pathv + (status == 0 ? found.gl_pathc : 0));
        ::globfree(&found);
        for (const std::string& path : paths) {
            const std::string text = TRY(read_text(path, CONFIG_BYTES_MAX));
            Result<YamlNode> root = parse_yaml_document(text);
            if (!root.ok()) return std::move(root).error().context("{}", path);
            YamlFields fields(*root, "scrape config file");
            const YamlNode* jobs = fields.take("scrape_configs");
            Status read = fields.finish(&out.warnings);
            if (read.ok() && jobs != nullptr) read = read_jobs(*jobs);
            if (!read.ok()) return std::move(read).error().context("{}", path);
        }
    }
    return {};
}

std::vector<std::string> Reader::read_paths(YamlFields& fields, std::string_view key) {
    std::vector<std::string> paths;
    const YamlNode* list = fields.take(key);
    if (list == nullptr) return paths;
    if (!list->is_sequence())
        out.warnings.push_back(fmt::format("line {}: {} must be a list; it is ignored", list->line(), key));
    for (size_t i = 0; i < list->size(); i++)
        if (!list->at(i).text().empty()) paths.push_back(list->at(i).text());
    return paths;
}

Status Reader::read_document(std::string_view text) {
    const YamlNode root = TRY(parse_yaml_document(text));
    YamlFields fields(root, "configuration");
    out.rule_files = read_paths(fields, "rule_files");
    for (const std::string& pattern : read_paths(fields, "scrape_config_files"))
        out.includes.push_back(join_path(directory, pattern));
    if (const YamlNode* global = fields.take("global")) fields.check(read_global(*global), global->line());
    const YamlNode* jobs = fields.take("scrape_configs");
    if (jobs != nullptr && !fields.failed()) fields.check(read_jobs(*jobs), jobs->line());
    if (!out.includes.empty() && !fields.failed())
        fields.check(read_more_files(), root.find("scrape_config_files")->line());
    if (const YamlNode* alerting = root.find("alerting"); alerting != nullptr && !out.rule_files.empty())
        if (const YamlNode* steps = alerting->find("alert_relabel_configs"); steps != nullptr && steps->size() > 0)
            fields.fail(steps->line(),
                        "alert_relabel_configs is not supported; change the labels in the rules, or drop alerts in the "
                        "routing");
    warn_unused(fields, "alerting", ": Belfry routes alerts itself (alarms.routing_file)");
    for (const char* key : {"storage", "remote_read", "tracing", "otlp", "runtime"})
        warn_unused(fields, key, "");
    for (const char* key : {"remote_write", "belfry_traces", "belfry_logs"})
        if (const YamlNode* node = fields.take(key))
            out.warnings.push_back(fmt::format("line {}: {}{}", node->line(), key, NEEDS_FORWARD_FILE));
    TRY(fields.finish(&out.warnings));
    out.shown = masked_configuration(root);
    return {};
}

Result<ScrapeFile> read_scrape_config(std::string_view text, const std::string& directory) {
    ScrapeFile file;
    Reader reader{.directory = directory, .out = file, .defaults = {}, .names = {}};
    TRY(reader.read_document(text));
    return file;
}

Status load_scrape_config(const std::string& path, ScrapeFile& out) {
    const std::string text = TRY(read_text(path, CONFIG_BYTES_MAX));
    Reader reader{.directory = parent_dir(path), .out = out, .defaults = {}, .names = {}};
    Status read = reader.read_document(text).context("{}", path);
    // Not normalized, because a rule file's path is part of its alarms' IDs.
    for (std::string& file : out.rule_files)
        if (!file.starts_with('/')) file.insert(0, path.substr(0, path.rfind('/') + 1));
    return read;
}

Result<ScrapeFile> load_scrape_config(const std::string& path) {
    ScrapeFile file;
    TRY(load_scrape_config(path, file));
    return file;
}

Result<std::shared_ptr<const JobConfig>> plain_job(const ScraperConfig& config) {
    auto job = std::make_shared<JobConfig>();
    job->name = "scrape";
    job->interval_ms = config.interval_ms;
    job->timeout_ms = std::min<int64_t>(config.interval_ms, 10'000);
    job->protocols = {Protocol::open_metrics_1_0, Protocol::open_metrics_0_0_1, Protocol::text_1_0,
                      Protocol::text_0_0_4};
    job->fallback_protocol = Protocol::text_0_0_4;  // a file server or a small device names no form
    for (const std::string& text : config.targets) {
        const bool with_scheme = text.find("://") != std::string::npos;
        const http::Url url = TRY(http::parse_url(with_scheme ? text : "http://" + text));
        const std::string address = host_and_port(url.host, std::to_string(url.port));
        job->groups.push_back(
            {.source = text,
             .targets = {address},
             .labels = {{"__scheme__", url.scheme}, {"__metrics_path__", url.path.empty() ? "/metrics" : url.path}}});
        job->fingerprint += text + "\n";
    }
    job->fingerprint += std::to_string(config.interval_ms);
    return std::shared_ptr<const JobConfig>(std::move(job));
}

std::string_view to_string(Protocol protocol) {
    for (const auto& [name, known] : PROTOCOLS)
        if (known == protocol) return name;
    return "";
}

std::string accept_header(const JobConfig& job) {
    std::string out;
    size_t weight = job.protocols.size() + 1;
    for (const Protocol protocol : job.protocols) {
        const std::string escaping = ";escaping=" + job.name_escaping;
        std::string type;
        switch (protocol) {
            case Protocol::protobuf:
                type = "application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;encoding=delimited" +
                       escaping;
                break;
            case Protocol::open_metrics_1_0: type = "application/openmetrics-text;version=1.0.0" + escaping; break;
            case Protocol::open_metrics_0_0_1: type = "application/openmetrics-text;version=0.0.1"; break;
            case Protocol::text_1_0: type = "text/plain;version=1.0.0" + escaping; break;
            case Protocol::text_0_0_4: type = "text/plain;version=0.0.4"; break;
        }
        out += fmt::format("{};q=0.{},", type, weight--);
    }
    return out + fmt::format("*/*;q=0.{}", weight);
}

}  // namespace belfry::ingest::scrape
