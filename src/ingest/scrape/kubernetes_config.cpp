#include "ingest/scrape/kubernetes_config.h"

#include "base/ascii.h"
#include "ingest/scrape/access_config.h"

namespace belfry::ingest::scrape {
namespace {

using kubernetes::Kind;

Result<Kind> read_role(YamlFields& fields) {
    static constexpr std::pair<std::string_view, Kind> ROLES[] = {
        {"node", Kind::node},
        {"pod", Kind::pod},
        {"service", Kind::service},
        {"endpoints", Kind::endpoints},
        {"endpointslice", Kind::endpoint_slice},
        {"ingress", Kind::ingress},
    };
    std::string name;
    fields.text("role", name);
    for (const auto& [known, kind] : ROLES)
        if (known == lower(name)) return kind;
    return make_error(Code::invalid,
                      "line {}: role must be node, pod, service, endpoints, endpointslice or ingress, not \"{}\"",
                      fields.line(), name);
}

Status read_namespaces(const YamlNode& node, KubernetesSource& out) {
    YamlFields fields(node, "namespaces");
    fields.list("names", out.namespaces);
    fields.flag("own_namespace", out.own_namespace);
    return fields.finish();
}

Status read_attached(const YamlNode& node, KubernetesSource& out, std::vector<std::string>& warnings) {
    YamlFields fields(node, "attach_metadata");
    fields.flag("node", out.attach_node);
    fields.flag("namespace", out.attach_namespace);
    fields.flag("deployment", out.attach_deployment);
    fields.flag("job", out.attach_job);
    fields.flag("cronjob", out.attach_cronjob);
    const bool has_pods = out.role == Kind::pod || out.has_endpoints();
    out.attach_node &= has_pods;
    out.attach_namespace &= out.role != Kind::node;
    out.attach_deployment &= has_pods;
    out.attach_job &= has_pods;
    out.attach_cronjob &= has_pods;
    return fields.finish(&warnings);
}

Status read_selectors(const YamlNode& list, KubernetesSource& out) {
    if (!list.is_sequence()) return make_error(Code::invalid, "line {}: selectors must be a list", list.line());
    for (size_t i = 0; i < list.size(); i++) {
        YamlFields fields(list.at(i), "selector");
        const Kind kind = TRY(read_role(fields));
        KubernetesSource::Selector selector;
        fields.text("label", selector.label);
        fields.text("field", selector.field);
        const bool watched = kind == out.role || (kind == Kind::node && out.attach_node) ||
                             (out.has_endpoints() && (kind == Kind::pod || kind == Kind::service));
        const std::string_view resource = kubernetes::resource_of(kind).name;
        if (!watched) fields.fail(fields.line(), fmt::format("this role takes no selector for {}", resource));
        if (!out.selectors.emplace(kind, std::move(selector)).second)
            fields.fail(fields.line(), fmt::format("duplicate selector for {}", resource));
        TRY(fields.finish());
    }
    return {};
}

void read_server(const YamlNode& node,
                 YamlFields& fields,
                 const std::string& directory,
                 KubernetesAccess& out,
                 std::vector<std::string>& warnings) {
    fields.text("api_server", out.api_server);
    fields.text("kubeconfig_file", out.kubeconfig_file);
    out.kubeconfig_file = join_path(directory, out.kubeconfig_file);
    fields.check(read_access(fields, directory, "Kubernetes discovery", out.http, warnings), node.line());
    const http::TlsOptions& tls = out.http.tls;
    const bool has_tls = tls.skip_verify || !tls.ca_file.empty() || !tls.ca_text.empty() ||
                         !tls.certificate_file.empty() || !tls.certificate_text.empty();
    if (out.api_server.empty()) {
        if (has_tls || out.http.has_basic || !out.http.authorization_type.empty() || !out.http.headers.empty())
            fields.fail(node.line(), "credentials, headers and tls_config of Kubernetes discovery need api_server");
        if (out.http.proxy != HttpAccess().proxy)
            fields.fail(node.line(), "the proxy of Kubernetes discovery needs api_server");
        return;
    }
    if (!out.kubeconfig_file.empty()) fields.fail(node.line(), "only one of api_server and kubeconfig_file may be set");
    if (out.api_server.find("://") == std::string::npos) out.api_server.insert(0, has_tls ? "https://" : "http://");
    if (const Result<http::Url> url = http::parse_url(out.api_server); !url.ok())
        fields.fail(node.line(), "api_server: " + url.error().message);
    for (const auto& [key, value] : node.items()) {
        const std::string& name = key.text();
        if (name != "role" && name != "namespaces" && name != "selectors" && name != "attach_metadata")
            out.fingerprint += fmt::format("{}: {}\n", name, print_yaml(value, {}));
    }
}

}  // namespace

Result<KubernetesSource> read_kubernetes_source(const YamlNode& node,
                                                const std::string& directory,
                                                std::vector<std::string>& warnings) {
    YamlFields fields(node, "Kubernetes discovery");
    KubernetesSource source;
    source.role = TRY(read_role(fields));
    read_server(node, fields, directory, source.access, warnings);
    if (const YamlNode* namespaces = fields.take("namespaces")) TRY(read_namespaces(*namespaces, source));
    if (const YamlNode* attached = fields.take("attach_metadata")) TRY(read_attached(*attached, source, warnings));
    if (const YamlNode* selectors = fields.take("selectors")) TRY(read_selectors(*selectors, source));
    if (source.own_namespace && !source.access.api_server.empty())
        fields.fail(node.line(), "own_namespace cannot be used with api_server; list the namespace in names");
    TRY(fields.finish(&warnings));
    return source;
}

}  // namespace belfry::ingest::scrape
