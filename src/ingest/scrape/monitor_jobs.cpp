#include "ingest/scrape/monitor_jobs.h"

#include "base/ascii.h"
#include "base/duration.h"
#include "ingest/scrape/kubernetes_targets.h"

namespace belfry::ingest::scrape {
namespace {

using kubernetes::elements_of;
using kubernetes::Kind;
using FieldNames = std::initializer_list<std::pair<std::string_view, std::string_view>>;  // monitor's, Prometheus'

std::string meta(std::string_view name) {
    return std::string("__meta_kubernetes_").append(name);
}

/// Writes one endpoint of a monitor as a scrape config, which the ordinary reader then validates.
class ScrapeConfigWriter {
  public:
    ScrapeConfigWriter(Kind kind,
                       const kubernetes::Object& monitor,
                       JsonView spec,
                       JsonView endpoint,
                       const ScraperConfig& config,
                       const DataLookup& lookup)
        : of_services_(kind == Kind::service_monitor),
          monitor_(monitor),
          spec_(std::move(spec)),
          endpoint_(std::move(endpoint)),
          config_(config),
          lookup_(lookup) {}

    Result<std::string> write(const std::string& name) {
        if (endpoint_.has("oauth2")) return make_error(Code::invalid, "oauth2 is not supported");
        if (const std::string proxy = endpoint_.string_or("proxyUrl", ""); !proxy.empty())
            (void)TRY(http::parse_proxy_url(proxy).context("proxyUrl"));
        if (endpoint_.has("proxyConnectHeader") &&
            (!endpoint_.string_or("proxyUrl", "").empty() || endpoint_.bool_or("proxyFromEnvironment", false)))
            return make_error(Code::invalid, "proxyConnectHeader is not supported");
        // A class holds TLS, authorization and relabeling settings.
        if (!spec_.string_or("scrapeClass", "").empty())
            return make_error(Code::invalid, "scrapeClass is not supported");
        json_.begin_object().key("global").begin_object();
        json_.field("scrape_interval", format_duration_ms(config_.interval_ms)).end_object();
        json_.key("scrape_configs").begin_array().begin_object().field("job_name", name);
        write_settings();
        TRY(write_credentials());
        TRY(write_tls(endpoint_.get("tlsConfig")));
        json_.key("relabel_configs").begin_array();
        write_filters();
        write_target_labels();
        write_relabelings(endpoint_.get("relabelings"));
        json_.end_array().key("metric_relabel_configs").begin_array();
        write_relabelings(endpoint_.get("metricRelabelings"));
        write_dropped_metrics();
        json_.end_array().end_object().end_array().end_object();
        return json_.take();
    }

  private:
    void copy(const JsonView& from, FieldNames names) {
        for (const auto& [own, prometheus] : names)
            if (const JsonView value = from.get(own); !value.is_null() && value.as_string() != "")
                json_.key(prometheus).raw(value.dump());
    }

    void write_settings() {
        copy(spec_, {{"sampleLimit", "sample_limit"},
                     {"targetLimit", "target_limit"},
                     {"labelLimit", "label_limit"},
                     {"labelNameLengthLimit", "label_name_length_limit"},
                     {"labelValueLengthLimit", "label_value_length_limit"},
                     {"keepDroppedTargets", "keep_dropped_targets"},
                     {"bodySizeLimit", "body_size_limit"},
                     {"scrapeProtocols", "scrape_protocols"},
                     {"fallbackScrapeProtocol", "fallback_scrape_protocol"},
                     {"scrapeNativeHistograms", "scrape_native_histograms"},
                     {"scrapeClassicHistograms", "always_scrape_classic_histograms"},
                     {"nativeHistogramBucketLimit", "native_histogram_bucket_limit"}});
        copy(endpoint_, {{"path", "metrics_path"},
                         {"params", "params"},
                         {"interval", "scrape_interval"},
                         {"scrapeTimeout", "scrape_timeout"},
                         {"honorLabels", "honor_labels"},
                         {"honorTimestamps", "honor_timestamps"},
                         {"trackTimestampsStaleness", "track_timestamps_staleness"},
                         {"proxyUrl", "proxy_url"},
                         {"noProxy", "no_proxy"},
                         {"proxyFromEnvironment", "proxy_from_environment"},
                         {"followRedirects", "follow_redirects"}});
        if (const std::string scheme = endpoint_.string_or("scheme", ""); !scheme.empty())
            json_.field("scheme", lower(scheme));
    }

    /// Writes the entry that a `{name, key}` reference points to. Helm charts leave empty references.
    Status copy_entry(std::string_view field, Kind kind, const JsonView& reference) {
        const std::string name = reference.string_or("name", "");
        if (name.empty()) return {};
        const std::string key = reference.string_or("key", "");
        const std::string_view kind_name = kind == Kind::secret ? "Secret" : "ConfigMap";
        const kubernetes::Pairs entries = TRY(lookup_(kind, name).context("{} {}", kind_name, name));
        const std::string* found = kubernetes::find_value(entries, key);
        if (found == nullptr) return make_error(Code::invalid, "{} {} has no key \"{}\"", kind_name, name, key);
        const std::string value = found->substr(0, found->find_last_not_of(" \r\n") + 1);
        if (field == "credentials" && value.find_first_of("\r\n") != std::string::npos)
            return make_error(Code::invalid, "key \"{}\" of Secret {} must contain a single line", key, name);
        json_.field(field, value);
        return {};
    }

    Status copy_file(std::string_view field, const JsonView& from, std::string_view key) {
        const std::string path = from.string_or(key, "");
        if (path.empty()) return {};
        if (!config_.monitor_file_access &&
            std::ranges::count(config_.monitor_file_namespaces, monitor_.name_space) == 0)
            return make_error(Code::invalid,
                              "{} reads a file of the Belfry server; use a Secret, or add {} to "
                              "scrape.monitor_file_namespaces (Helm: scrape.monitorFileNamespaces)",
                              key, monitor_.name_space);
        json_.field(field, path);
        return {};
    }

    Status write_authorization(std::string_view type, const JsonView& reference) {
        if (reference.string_or("name", "").empty()) return {};
        if (type.find_first_of(" \r\n") != std::string_view::npos)
            return make_error(Code::invalid, "authorization.type must be one word");
        if (std::exchange(has_authorization_, true))
            return make_error(Code::invalid, "only one of authorization and bearerTokenSecret may be set");
        json_.key("authorization").begin_object().field("type", type.empty() ? "Bearer" : type);
        TRY(copy_entry("credentials", Kind::secret, reference));
        json_.end_object();
        return {};
    }

    Status write_credentials() {
        TRY(copy_file("bearer_token_file", endpoint_, "bearerTokenFile"));
        TRY(write_authorization("Bearer", endpoint_.get("bearerTokenSecret")));
        const JsonView authorization = endpoint_.get("authorization");
        TRY(write_authorization(authorization.string_or("type", ""), authorization.get("credentials")));
        const JsonView basic = endpoint_.get("basicAuth");
        if (basic.size() == 0) return {};
        json_.key("basic_auth").begin_object();
        TRY(copy_entry("username", Kind::secret, basic.get("username")));
        TRY(copy_entry("password", Kind::secret, basic.get("password")));
        json_.end_object();
        return {};
    }

    Status write_tls(const JsonView& tls) {
        json_.key("tls_config").begin_object();
        copy(tls, {{"serverName", "server_name"},
                   {"insecureSkipVerify", "insecure_skip_verify"},
                   {"minVersion", "min_version"},
                   {"maxVersion", "max_version"}});
        for (const char* field : {"ca", "cert"}) {
            const JsonView source = tls.get(field);
            const bool in_secret = source.get("secret").size() > 0;
            TRY(copy_entry(field, in_secret ? Kind::secret : Kind::config_map,
                           source.get(in_secret ? "secret" : "configMap")));
        }
        TRY(copy_entry("key", Kind::secret, tls.get("keySecret")));
        TRY(copy_file("ca_file", tls, "caFile"));
        TRY(copy_file("cert_file", tls, "certFile"));
        TRY(copy_file("key_file", tls, "keyFile"));
        json_.end_object();
        return {};
    }

    JsonWriter& begin_rule(std::initializer_list<std::string_view> meta_labels) {
        json_.begin_object().key("source_labels").begin_array();
        for (const std::string_view label : meta_labels)
            json_.string(meta(label));
        return json_.end_array();
    }

    void filter(std::string_view action, std::string_view meta_label, std::string_view regex) {
        begin_rule({meta_label}).field("regex", regex).field("action", action).end_object();
    }

    void set_from(std::string_view target, std::string_view meta_label) {
        begin_rule({meta_label}).field("regex", "(.+)").field("target_label", target).end_object();
    }

    void set_to(std::string_view target, std::string_view value) {
        json_.begin_object().field("target_label", target).field("replacement", value).end_object();
    }

    // A number or a name.
    [[nodiscard]] std::string port_at(std::string_view key) const {
        const std::optional<int64_t> number = endpoint_.get(key).as_int();
        return number ? std::to_string(*number) : endpoint_.string_or(key, "");
    }

    void write_filters() {
        if (endpoint_.bool_or("filterRunning", true)) filter("drop", "pod_phase", "Failed|Succeeded");
        if (const std::string name = port_at("port"); !name.empty())
            filter("keep", of_services_ ? "endpointslice_port_name" : "pod_container_port_name", name);
        else if (const std::string number = port_at("portNumber"); !number.empty())
            filter("keep", "pod_container_port_number", number);
        else if (const std::string target = port_at("targetPort"); !target.empty())
            filter("keep",
                   endpoint_.get("targetPort").is_number() ? "pod_container_port_number" : "pod_container_port_name",
                   target);
    }

    void copy_labels(const std::string& role, const JsonView& names) {
        for (const JsonView& entry : elements_of(names)) {
            const std::string name = sanitized_label_name(entry.as_string().value_or(""));
            set_from(name, role + "_label_" + name);
        }
    }

    void write_target_labels() {
        if (of_services_) {
            for (const auto& [kind, label] : {std::pair("Node", "node"), {"Pod", "pod"}})
                begin_rule({"endpointslice_address_target_kind", "endpointslice_address_target_name"})
                    .field("regex", fmt::format("{};(.*)", kind))
                    .field("target_label", label)
                    .end_object();
            set_from("service", "service_name");
        }
        set_from("namespace", "namespace");
        set_from("pod", "pod_name");
        set_from("container", "pod_container_name");
        if (of_services_) copy_labels("service", spec_.get("targetLabels"));
        copy_labels("pod", spec_.get("podTargetLabels"));
        if (of_services_)
            set_from("job", "service_name");
        else
            set_to("job", kubernetes::object_key(monitor_.name_space, monitor_.name));
        if (const std::string label = spec_.string_or("jobLabel", ""); !label.empty())
            set_from("job", (of_services_ ? "service_label_" : "pod_label_") + sanitized_label_name(label));
        const std::string port = port_at("port").empty() ? port_at("targetPort") : port_at("port");
        if (!port.empty()) set_to("endpoint", port);
    }

    void write_relabelings(const JsonView& rules) {
        for (const JsonView& rule : elements_of(rules)) {
            json_.begin_object();
            copy(rule, {{"sourceLabels", "source_labels"},
                        {"targetLabel", "target_label"},
                        {"regex", "regex"},
                        {"modulus", "modulus"}});
            for (const char* key : {"separator", "replacement"})  // these may be empty
                if (const std::optional<std::string> value = rule.get(key).as_string()) json_.field(key, *value);
            if (const std::string action = rule.string_or("action", ""); !action.empty())
                json_.field("action", lower(action));
            json_.end_object();
        }
    }

    void write_dropped_metrics() {
        if (config_.monitor_drop_metrics.empty()) return;
        json_.begin_object().key("source_labels").raw(R"(["job","__name__"])").field("separator", "/");
        json_.field("regex", config_.monitor_drop_metrics).field("action", "drop").end_object();
    }

    const bool of_services_;
    const kubernetes::Object& monitor_;
    const JsonView spec_;
    const JsonView endpoint_;
    const ScraperConfig& config_;
    const DataLookup& lookup_;
    JsonWriter json_;
    bool has_authorization_ = false;
};

Result<KubernetesSource> monitor_source(Kind kind,
                                        const kubernetes::Object& monitor,
                                        const JsonView& spec,
                                        const ScraperConfig& config) {
    KubernetesSource source;
    source.access.kubeconfig_file = config.kubeconfig;
    source.role = kind == Kind::service_monitor ? Kind::endpoint_slice : Kind::pod;
    source.attach_node = spec.get("attachMetadata").bool_or("node", false);
    source.filter = TRY(kubernetes::LabelSelector::read(spec.get("selector")));
    const JsonView namespaces = spec.get("namespaceSelector");
    if (namespaces.bool_or("any", false)) {
        source.namespaces = config.monitor_namespaces;
        return source;
    }
    for (const JsonView& name : elements_of(namespaces.get("matchNames")))
        source.namespaces.push_back(name.as_string().value_or(""));
    if (source.namespaces.empty()) source.namespaces.push_back(monitor.name_space);
    const std::vector<std::string>& allowed = config.monitor_namespaces;
    for (const std::string& name : source.namespaces)
        if (!allowed.empty() && std::find(allowed.begin(), allowed.end(), name) == allowed.end())
            return make_error(Code::invalid, "namespace \"{}\" is not in scrape.monitor_namespaces", name);
    return source;
}

Result<JobConfig> read_written_job(const std::string& text) {
    Result<ScrapeFile> file = read_scrape_config(text, "");
    if (file.ok() && file->jobs.front()->error.empty()) return *file->jobs.front();
    Error error = file.ok() ? make_error(Code::invalid, "{}", file->jobs.front()->error) : std::move(file).error();
    constexpr std::string_view LINE = "line 1: ";  // of a text that the user has never seen
    while (error.message.starts_with(LINE))
        error.message.erase(0, LINE.size());
    return error;
}

}  // namespace

std::string_view monitor_prefix(Kind kind) {
    return kind == Kind::service_monitor ? "serviceMonitor" : "podMonitor";
}

std::shared_ptr<const JobConfig> failed_job(std::string name, std::string error) {
    auto job = std::make_shared<JobConfig>();
    job->name = std::move(name);
    job->fingerprint = error;
    job->error = std::move(error);
    return job;
}

std::vector<std::shared_ptr<const JobConfig>> monitor_jobs(Kind kind,
                                                           const kubernetes::Object& monitor,
                                                           const ScraperConfig& config,
                                                           const DataLookup& lookup) {
    const std::string prefix = fmt::format("{}/{}/{}", monitor_prefix(kind), monitor.name_space, monitor.name);
    const Result<JsonView> spec = JsonView::parse(std::get<kubernetes::Spec>(monitor.detail).json);
    const Result<KubernetesSource> source =
        spec.ok() ? monitor_source(kind, monitor, *spec, config) : Result<KubernetesSource>(spec.error());
    if (!source.ok()) return {failed_job(prefix, source.error().message)};
    std::vector<std::shared_ptr<const JobConfig>> jobs;
    for (const JsonView& endpoint :
         elements_of(spec->get(kind == Kind::service_monitor ? "endpoints" : "podMetricsEndpoints"))) {
        std::string name = fmt::format("{}/{}", prefix, jobs.size());
        const Result<std::string> text = ScrapeConfigWriter(kind, monitor, *spec, endpoint, config, lookup).write(name);
        Result<JobConfig> job = text.ok() ? read_written_job(*text) : Result<JobConfig>(text.error());
        if (!job.ok()) {
            jobs.push_back(failed_job(std::move(name), job.error().message));
            continue;
        }
        job->kubernetes = {std::make_shared<const KubernetesSource>(*source)};
        for (const char* key : {"selector", "namespaceSelector", "attachMetadata"})
            job->fingerprint += spec->get(key).dump();
        jobs.push_back(std::make_shared<const JobConfig>(std::move(job).value()));
    }
    return jobs;
}

}  // namespace belfry::ingest::scrape
