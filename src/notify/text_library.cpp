#include "notify/text_library.h"

#include "base/log.h"
#include "notify/text_functions.h"

namespace belfry::notify {
namespace {

constexpr templates::Limits FILE_LIMITS = {
    .source_bytes_max = 1 << 20, .output_bytes_max = 4 << 20, .steps_max = 2'000'000, .depth_max = 100};

// What stands in all kinds of message.
constexpr std::string_view SHARED = R"({{ define "__alertmanager" }}Belfry{{ end }}
{{ define "__alertmanagerURL" }}{{ .ExternalURL }}/alarms{{ end }}
{{ define "__description" }}{{ end }}
{{ define "__subject" -}}
[{{ toUpper .Status }}{{ with .Alerts.Firing }}:{{ len . }}{{ end }}] {{ .GroupLabels.Values.Join " " }}
{{- with .CommonLabels.Remove .GroupLabels.Names }} ({{ .Values.Join " " }}){{ end }}
{{- end }}
{{ define "__text_alert_list" }}{{ range . -}}
Labels:
{{ range .Labels.SortedPairs }} - {{ .Name }} = {{ .Value }}
{{ end }}Annotations:
{{ range .Annotations.SortedPairs }} - {{ .Name }} = {{ .Value }}
{{ end }}Source: {{ .GeneratorURL }}
{{ end }}{{ end }}
{{ define "__text_alert_list_markdown" }}{{ range . }}
Labels:
{{ range .Labels.SortedPairs }}  - {{ .Name }} = {{ .Value }}
{{ end }}
Annotations:
{{ range .Annotations.SortedPairs }}  - {{ .Name }} = {{ .Value }}
{{ end }}
Source: {{ .GeneratorURL }}
{{ end }}{{ end }}
{{ define "__both_lists" }}{{ with .Alerts.Firing -}}
Alerts Firing:
{{ template "__text_alert_list" . }}{{ end }}{{ with .Alerts.Resolved -}}
Alerts Resolved:
{{ template "__text_alert_list" . }}{{ end }}{{ end }}
{{ define "__both_lists_markdown" }}{{ with .Alerts.Firing -}}
# Alerts Firing:
{{ template "__text_alert_list_markdown" . }}{{ end }}{{ with .Alerts.Resolved -}}
# Alerts Resolved:
{{ template "__text_alert_list_markdown" . }}{{ end }}{{ end }}
{{ define "__annotations_and_lists" }}{{ .CommonAnnotations.Values.Join " " }}
{{ template "__both_lists" . }}{{ end }}
{{ define "__likely_cause" }}{{ belfryMessage "cause" "html" 0 }}{{ end }}
{{ define "__likely_cause_markdown" }}{{ belfryMessage "cause" "markdown" 0 }}{{ end }}
{{ define "__color" }}{{ if eq .Status "firing" }}danger{{ else }}good{{ end }}{{ end }}
)";

// The name of a kind's text, and what it calls; "" says nothing.
constexpr std::pair<std::string_view, std::string_view> OF_KINDS[] = {
    {"slack.default.title", "__subject"},
    {"slack.default.username", "__alertmanager"},
    {"slack.default.titlelink", "__alertmanagerURL"},
    {"slack.default.color", "__color"},
    {"slack.default.callbackid", ""},
    {"slack.default.pretext", ""},
    {"slack.default.iconemoji", ""},
    {"slack.default.iconurl", ""},
    {"slack.default.text", "__likely_cause"},
    {"slack.default.footer", ""},
    {"pagerduty.default.description", "__subject"},
    {"pagerduty.default.client", "__alertmanager"},
    {"pagerduty.default.clientURL", "__alertmanagerURL"},
    {"pagerduty.default.instances", "__text_alert_list"},
    {"opsgenie.default.message", "__subject"},
    {"opsgenie.default.description", "__annotations_and_lists"},
    {"opsgenie.default.source", "__alertmanagerURL"},
    {"wechat.default.message", "__annotations_and_lists"},
    {"wechat.default.to_user", ""},
    {"wechat.default.to_party", ""},
    {"wechat.default.to_tag", ""},
    {"wechat.default.agent_id", ""},
    {"victorops.default.state_message", "__annotations_and_lists"},
    {"victorops.default.entity_display_name", "__subject"},
    {"victorops.default.monitoring_tool", "__alertmanager"},
    {"pushover.default.title", "__subject"},
    {"pushover.default.message", "__annotations_and_lists"},
    {"pushover.default.url", "__alertmanagerURL"},
    {"sns.default.subject", "__subject"},
    {"sns.default.message", "__annotations_and_lists"},
    {"telegram.default.message", "__both_lists"},
    {"discord.default.content", ""},
    {"discord.default.title", "__subject"},
    {"discord.default.message", "__both_lists"},
    {"webex.default.message", "__annotations_and_lists"},
    {"msteams.default.summary", "__subject"},
    {"msteams.default.title", "__subject"},
    {"msteams.default.text", "__both_lists_markdown"},
    {"msteamsv2.default.title", "__subject"},
    {"msteamsv2.default.text", "__both_lists_markdown"},
    {"jira.default.summary", "__subject"},
    {"jira.default.description", "__both_lists_markdown"},
    {"rocketchat.default.title", "__subject"},
    {"rocketchat.default.alias", "__alertmanager"},
    {"rocketchat.default.titlelink", "__alertmanagerURL"},
    {"rocketchat.default.emoji", ""},
    {"rocketchat.default.iconurl", ""},
    {"rocketchat.default.text", "__likely_cause_markdown"},
    {"mattermost.default.color", "__color"},
    {"mattermost.default.username", "__alertmanager"},
    {"mattermost.default.title", "__subject"},
    {"mattermost.default.titlelink", "__alertmanagerURL"},
    {"mattermost.default.text", "__both_lists_markdown"},
    {"email.default.subject", "__subject"},
};

constexpr std::string_view OTHERS = R"(
{{ define "slack.default.fallback" }}{{ template "slack.default.title" . }} | {{ template "slack.default.titlelink" . }}{{ end }}
{{ define "mattermost.default.fallback" }}{{ template "mattermost.default.title" . }} | {{ template "mattermost.default.titlelink" . }}{{ end }}
{{ define "jira.default.priority" -}}
{{- $worst := 0 }}{{ range .Alerts }}{{ $at := 0 -}}
{{ if eq .Labels.severity "critical" }}{{ $at = 3 }}{{ else if eq .Labels.severity "warning" }}{{ $at = 2 }}
{{- else if eq .Labels.severity "info" }}{{ $at = 1 }}{{ end -}}
{{ if gt $at $worst }}{{ $worst = $at }}{{ end }}{{ end -}}
{{ if eq $worst 3 }}High{{ else if eq $worst 2 }}Medium{{ else if eq $worst 1 }}Low{{ end }}
{{- end }}
{{ define "__email_alert" }}<tr><td style="padding: 8px 0; border-top: 1px solid #ddd">
<strong>{{ .Labels.alertname }}</strong> since {{ .StartsAt.Format "2006-01-02 15:04:05 MST" }}<br>
{{ range .Labels.SortedPairs }}{{ .Name }} = {{ .Value }}<br>{{ end }}
{{ range .Annotations.SortedPairs }}<em>{{ .Name }}</em>: {{ .Value }}<br>{{ end }}
<a href="{{ .GeneratorURL }}">Source</a></td></tr>{{ end }}
{{ define "email.default.html" }}<!DOCTYPE html>
<html><head><meta charset="utf-8"><title>{{ template "__subject" . }}</title></head>
<body style="font-family: sans-serif; font-size: 14px; margin: 16px">
<h2 style="font-size: 16px">{{ template "__subject" . }}</h2>
<p><a href="{{ template "__alertmanagerURL" . }}">View in {{ template "__alertmanager" . }}</a></p>
<table style="width: 100%; max-width: 600px; border-collapse: collapse">
{{ with .Alerts.Firing }}<tr><th style="text-align: left; padding: 8px 0">{{ len . }} firing</th></tr>{{ end }}
{{ range .Alerts.Firing }}{{ template "__email_alert" . }}{{ end }}
{{ with .Alerts.Resolved }}<tr><th style="text-align: left; padding: 8px 0">{{ len . }} resolved</th></tr>{{ end }}
{{ range .Alerts.Resolved }}{{ template "__email_alert" . }}{{ end }}
</table></body></html>{{ end }}
)";

Result<std::shared_ptr<const templates::Template>> parse_file(std::string_view text,
                                                              std::shared_ptr<const templates::Template> library) {
    static const templates::Functions KNOWN = text_functions({});
    return std::make_shared<const templates::Template>(
        TRY(templates::Template::parse(text, KNOWN, FILE_LIMITS, std::move(library))));
}

std::shared_ptr<const templates::Template> make_library() {
    std::string text(SHARED);
    for (const auto& [name, called] : OF_KINDS)
        text += called.empty()
                    ? fmt::format("{{{{ define \"{}\" }}}}{{{{ end }}}}", name)
                    : fmt::format("{{{{ define \"{}\" }}}}{{{{ template \"{}\" . }}}}{{{{ end }}}}", name, called);
    text += OTHERS;
    auto out = parse_file(text, nullptr);
    if (!out.ok()) log_error("notify", "the built-in templates are wrong", {{"error", out.error().message}});
    return out.ok() ? *std::move(out) : std::make_shared<const templates::Template>();
}

}  // namespace

const std::shared_ptr<const templates::Template>& text_library() {
    static const std::shared_ptr<const templates::Template> LIBRARY = make_library();
    return LIBRARY;
}

Result<std::shared_ptr<const templates::Template>> read_text_files(const std::vector<TextFile>& files) {
    static const templates::Functions KNOWN = text_functions({});
    std::shared_ptr<const templates::Template> out = text_library();
    for (const TextFile& file : files) {
        auto next = templates::Template::parse(file.text, KNOWN, FILE_LIMITS, out);
        if (!next.ok()) return std::move(next).error().context("{}", file.name);
        next->name_body(file.name);
        out = std::make_shared<const templates::Template>(*std::move(next));
    }
    TRY(out->check_calls(true));
    return out;
}

}  // namespace belfry::notify
