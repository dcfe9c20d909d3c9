#include "fleet/install_text.h"

#include "base/json.h"
#include "base/version.h"
#include "fleet/json_fields.h"
#include "http/url_parts.h"
#include "model/agent_ports.h"

#include <algorithm>
#include <vector>

namespace belfry::fleet {
namespace {

constexpr std::string_view UNIT_TEMPLATE =
    R"(# Save as /etc/systemd/system/belfry-agent.service, then run: systemctl enable --now belfry-agent
[Unit]
Description=Belfry agent
Wants=network-online.target
After=network-online.target belfry.service
# The package's own server would use the same ports.
Conflicts=belfry.service

[Service]
EnvironmentFile=/etc/belfry-agent.env
ExecStart=/usr/bin/belfry {}
DynamicUser=yes
{}SupplementaryGroups=adm systemd-journal
StateDirectory=belfry-agent
StateDirectoryMode=0700
ProtectSystem=strict
ProtectHome=read-only
NoNewPrivileges=yes
Restart=always
RestartSec=5

[Install]
WantedBy=multi-user.target
)";

constexpr std::string_view MANIFEST_TEMPLATE = R"(apiVersion: v1
kind: Secret
metadata:
  name: belfry-agent
stringData:
  key: "{}"
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: belfry-agent
spec:
  selector:
    matchLabels: {{app.kubernetes.io/name: belfry-agent}}
  template:
    metadata:
      labels: {{app.kubernetes.io/name: belfry-agent}}
    spec:
      automountServiceAccountToken: false
      hostPID: {}
      tolerations: [{{operator: Exists}}]
      containers:
        - name: agent
          image: "{}"
          args: {}
          env:
            - {{name: BELFRY_KEY, valueFrom: {{secretKeyRef: {{name: belfry-agent, key: key}}}}}}
            - {{name: NODE_NAME, valueFrom: {{fieldRef: {{fieldPath: spec.nodeName}}}}}}
          securityContext:
            runAsUser: 0
            capabilities: {{drop: [ALL], add: [{}]}}
          volumeMounts:
            - {{name: host, mountPath: /host, readOnly: true}}
            - {{name: logs, mountPath: /var/log, readOnly: true}}
            - {{name: data, mountPath: /var/lib/belfry-agent}}
      volumes:
        - {{name: host, hostPath: {{path: /}}}}
        - {{name: logs, hostPath: {{path: /var/log}}}}
        - {{name: data, hostPath: {{path: /var/lib/belfry-agent, type: DirectoryOrCreate}}}}
)";

/// These characters need no quoting in a shell, a unit file or YAML; the brackets of an IPv6 address are quoted.
Status check_plain(std::string_view name, std::string_view value) {
    const auto is_plain = [](char c) {
        return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
               std::string_view("._-:/@[]").find(c) != std::string_view::npos;
    };
    if (value.size() <= NAME_BYTES_MAX && !value.starts_with('-') && std::all_of(value.begin(), value.end(), is_plain))
        return {};
    return make_error(Code::invalid, "the parameter {} may contain up to {} ASCII letters, digits and . _ - : / @",
                      name, NAME_BYTES_MAX);
}

bool uses_pins(const InstallOptions& options) {
    return !options.pins.list.empty() && options.url.starts_with("https://");
}

std::string missing_pins_comment(const InstallOptions& options) {
    if (!uses_pins(options) || options.pins.unreachable_nodes == 0) return "";
    return fmt::format("# --pin lacks {} of the cluster nodes. Generate this again when all are reachable.\n",
                       options.pins.unreachable_nodes);
}

std::vector<std::string> agent_arguments(const InstallOptions& options, std::string_view data) {
    std::vector<std::string> out = {"agent",          "--to",   options.url,      "--listen",
                                    "127.0.0.1:2353", "--data", std::string(data)};
    if (!options.ports.empty()) out.insert(out.end(), {"--ports", options.ports});
    if (uses_pins(options)) out.insert(out.end(), {"--pin", options.pins.list});
    if (!options.site.empty()) out.insert(out.end(), {"--site", options.site});
    if (options.capture) out.emplace_back("--capture");
    if (options.monitors) out.emplace_back("--monitors");
    return out;
}

std::string command_line(const std::vector<std::string>& arguments) {
    std::string out;
    for (const std::string& argument : arguments) {
        const std::string_view quote = argument.find_first_of("[]") == std::string::npos ? "" : "'";
        out += fmt::format("{0}{1}{2}{1}", out.empty() ? "" : " ", quote, argument);
    }
    return out;
}

std::string unit_capabilities(const InstallOptions& options) {
    std::string out;
    if (options.capture)
        out += "AmbientCapabilities=CAP_BPF CAP_PERFMON CAP_SYS_PTRACE CAP_DAC_READ_SEARCH CAP_SYSLOG\n";
    if (options.monitors) out += "AmbientCapabilities=CAP_NET_RAW\n";
    return out;
}

std::string manifest(const InstallOptions& options) {
    JsonWriter arguments;
    arguments.begin_array();
    for (const std::string& argument : agent_arguments(options, "/var/lib/belfry-agent"))
        arguments.string(argument);
    for (const std::string_view setting :
         {"host.root=/host", "host.instance=$(NODE_NAME)", "agent.hostname=$(NODE_NAME)"})
        arguments.string("--set").string(setting);
    std::string capabilities = "DAC_READ_SEARCH";
    if (options.capture) capabilities += ", BPF, PERFMON, SYS_PTRACE, SYSLOG";
    if (options.monitors) capabilities += ", NET_RAW";
    return fmt::format(MANIFEST_TEMPLATE, KEY_PLACEHOLDER, options.capture,
                       options.image.empty() ? fmt::format("belfry:{}", VERSION) : options.image,
                       arguments.end_array().text(), capabilities);
}

}  // namespace

Result<std::string> install_text(std::string_view format, const InstallOptions& options) {
    TRY(http::parse_url(options.url).context("the parameter url"));
    TRY(check_plain("url", options.url));
    TRY(check_plain("site", options.site));
    TRY(check_plain("image", options.image));
    for (size_t begin = 0, end = 0; begin < options.ports.size(); begin = end + 1) {
        end = std::min(options.ports.find(',', begin), options.ports.size());
        TRY(model::check_agent_port(options.ports.substr(begin, end - begin)).context("the parameter ports"));
    }
    const std::string warning = missing_pins_comment(options);
    if (format == "command")
        return warning + fmt::format("{}BELFRY_KEY={} belfry {}\n", options.capture ? "sudo " : "", KEY_PLACEHOLDER,
                                     command_line(agent_arguments(options, "./belfry-agent")));
    if (format == "systemd")
        return warning +
               fmt::format("# Write BELFRY_KEY={} to /etc/belfry-agent.env, with mode 600.\n", KEY_PLACEHOLDER) +
               fmt::format(UNIT_TEMPLATE, command_line(agent_arguments(options, "/var/lib/belfry-agent")),
                           unit_capabilities(options));
    if (format == "kubernetes") return warning + manifest(options);
    return make_error(Code::invalid, "the parameter format must be command, systemd or kubernetes");
}

}  // namespace belfry::fleet
