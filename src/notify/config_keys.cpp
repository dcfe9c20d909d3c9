#include "notify/config_keys.h"

#include "notify/notify_config.h"

namespace belfry::notify {

using namespace schema;

Keys<NotifyConfig> notify_keys() {
    return {
        duration_key("notify.ttl", {SECOND, 30 * DAY}, &NotifyConfig::ttl_ms,
                     "Maximum age of a notification: older transitions are not sent, and messages undelivered for this "
                     "long are dropped."),
        list_key("notify.periods", "seconds", &NotifyConfig::periods,
                 "Allowed repeat intervals for receivers; 0 sends each transition once."),
        duration_key("notify.timeout", {100, 5 * MINUTE}, &NotifyConfig::timeout_ms,
                     "Timeout for one delivery attempt, from DNS lookup to the end of the response; a receiver's "
                     "timeout option overrides it."),
        duration_key("notify.test_timeout", {100, 10 * MINUTE}, &NotifyConfig::test_timeout_ms,
                     "Timeout for a test notification; for email it covers the whole SMTP session."),
        duration_key("notify.retry_interval", {100, DAY}, &NotifyConfig::retry_interval_ms, "Initial retry backoff."),
        ratio_key("notify.retry_growth", {1, 100}, &NotifyConfig::retry_growth,
                  "Backoff multiplier for each further retry."),
        duration_key("notify.retry_interval_max", {SECOND, 7 * DAY}, &NotifyConfig::retry_interval_ms_max,
                     "Maximum retry backoff."),
        ratio_key("notify.retry_jitter", {0, 1}, &NotifyConfig::retry_jitter,
                  "Maximum random jitter added to the backoff, as a fraction of it."),
        count_key("notify.attempts_max", "attempts", {0, 1'000}, &NotifyConfig::attempts_max,
                  "Maximum delivery attempts; 0 retries until notify.ttl expires."),
        duration_key("notify.alertmanager_resend", {SECOND, HOUR}, &NotifyConfig::resend_ms,
                     "How often firing alerts are resent to ALERTMANAGER receivers; Alertmanager resolves an alert it "
                     "has not received for four times this interval."),
        count_key("notify.connections_per_host", "connections", {1, 64}, &NotifyConfig::connections_per_host,
                  "Maximum connections per host; alarms are distributed across them, and each alarm always uses the "
                  "same connection."),
        count_key("notify.workers_max", "threads", {1, 4'096}, &NotifyConfig::workers_max,
                  "Maximum connections across all hosts; further hosts wait for a free connection."),
        count_key("notify.queue_max", "deliveries", {100, 1'000'000}, &NotifyConfig::queue_max,
                  "Maximum in-memory deliveries per host; the rest are queued on disk."),
        count_key("notify.outbox_max", "deliveries", {1'000, 100'000'000}, &NotifyConfig::outbox_max,
                  "Maximum deliveries queued on disk; further deliveries fail immediately."),
        count_key("notify.repeats_max", "repeats", {1, 10'000'000}, &NotifyConfig::repeats_max,
                  "Maximum alarm and receiver pairs that are repeated periodically; further pairs are sent once."),
        count_key("notify.hushed_max", "alarms", {1, 10'000'000}, &NotifyConfig::hushed_max,
                  "Maximum silenced alarm and receiver pairs to notify if the alarm is still firing when the silence "
                  "expires; further pairs are not notified."),
        count_key("notify.groups_max", "groups", {1, 1'000'000}, &NotifyConfig::groups_max,
                  "Maximum notification groups; alarms in further groups are sent individually."),
        count_key("notify.group_alarms_max", "alarms", {1, 1'000'000}, &NotifyConfig::group_alarms_max,
                  "Maximum alarms listed per group; the rest are only counted (truncatedAlerts)."),
        duration_key("notify.store_every", {10, MINUTE}, &NotifyConfig::store_ms,
                     "How often delivery results are saved; after a crash, messages without a saved result are resent "
                     "with the same Idempotency-Key."),
        duration_key("notify.log", {HOUR, 10 * YEAR}, &NotifyConfig::log_ms, "Retention of the delivery log."),
        count_key("notify.log_rows_max", "deliveries", {1'000, 1'000'000'000}, &NotifyConfig::log_rows_max,
                  "Maximum rows in the delivery log; the oldest are deleted first."),
        list_key("notify.allow_networks", "address/bits", &NotifyConfig::allow_networks,
                 "If set, notifications are sent only to addresses in these networks, such as \"10.0.0.0/8\"."),
        list_key(
            "notify.deny_networks", "address/bits", &NotifyConfig::deny_networks,
            "Notifications are never sent to these networks; link-local and multicast addresses are always denied."),
        bytes_key("notify.answer_bytes_max", {KIB, 64 * MIB}, &NotifyConfig::answer_bytes_max,
                  "Maximum size of a receiver's response; a larger response fails the attempt."),
        text_key("notify.smtp_server", "host:port", Shown::yes, &NotifyConfig::smtp_server,
                 "Default SMTP server; if unset, each EMAIL receiver must specify its own."),
        choice_key("notify.smtp_security", {"starttls", "tls", "none"}, &NotifyConfig::smtp_security,
                   "SMTP encryption: STARTTLS, implicit TLS, or none."),
        text_key("notify.smtp_user", "text", Shown::yes, &NotifyConfig::smtp_user, "SMTP user name."),
        text_key("notify.smtp_password", "text", Shown::no, &NotifyConfig::smtp_password, "SMTP password."),
        text_key("notify.smtp_from", "address", Shown::yes, &NotifyConfig::smtp_from, "Sender address for email."),
        text_key("notify.smtp_ca_file", "path", Shown::yes, &NotifyConfig::smtp_ca_file,
                 "CA certificates (PEM) for SMTP servers; empty uses the system certificates."),
        text_key(
            "notify.smtp_hello", "name", Shown::yes, &NotifyConfig::smtp_hello,
            "Host name sent in EHLO; empty uses this machine's fully qualified name, or its address if it has none."),
        duration_key("notify.smtp_timeout", {100, HOUR}, &NotifyConfig::smtp_timeout_ms,
                     "Timeout for each SMTP reply; RFC 5321 recommends five minutes."),
        duration_key(
            "notify.smtp_data_timeout", {100, HOUR}, &NotifyConfig::smtp_data_timeout_ms,
            "Timeout for the SMTP server to accept a message after its last byte; RFC 5321 recommends ten minutes."),
        text_key("notify.smtp_token", "text", Shown::no, &NotifyConfig::smtp_token,
                 "SMTP access token (XOAUTH2), used instead of a password."),
        text_key("notify.smtp_token_url", "URL", Shown::yes, &NotifyConfig::smtp_token_url,
                 "OAuth 2.0 token endpoint for SMTP access tokens, used instead of a password."),
        text_key("notify.smtp_client_id", "text", Shown::yes, &NotifyConfig::smtp_client_id, "OAuth 2.0 client ID."),
        text_key("notify.smtp_client_secret", "text", Shown::no, &NotifyConfig::smtp_client_secret,
                 "OAuth 2.0 client secret."),
        text_key("notify.smtp_refresh_token", "text", Shown::no, &NotifyConfig::smtp_refresh_token,
                 "OAuth 2.0 refresh token; empty uses the client_credentials grant."),
        text_key("notify.smtp_scope", "text", Shown::yes, &NotifyConfig::smtp_scope,
                 "OAuth 2.0 scope, such as https://outlook.office365.com/.default."),
        text_key("notify.external_url", "URL", Shown::yes, &NotifyConfig::external_url,
                 "Older name of server.public_url; overrides it in notifications."),
        duration_key("notify.resolve_timeout", {SECOND, 30 * DAY}, &NotifyConfig::resolve_timeout_ms,
                     "An external alert without an end time is resolved this long after it was last received."),
        count_key("notify.outside_alarms_max", "alarms", {1, 10'000'000}, &NotifyConfig::outside_alarms_max,
                  "Maximum external alerts; further alerts are rejected."),
    };
}

Keys<NotifyConfig> routing_keys() {
    return {
        text_key("alarms.routing_file", "path", Shown::yes, &NotifyConfig::routing_file,
                 "Path to an alertmanager.yml with the default tenant's routes, receivers, inhibit rules and time "
                 "intervals; reloaded on change, on SIGHUP and on POST /-/reload. Empty uses the configuration saved "
                 "through the API."),
        list_key("alarms.template_files", "paths and patterns", &NotifyConfig::template_files,
                 "Template file patterns, such as /etc/alertmanager/*.tmpl, that a routing configuration saved through "
                 "the API may list under `templates`."),
    };
}

}  // namespace belfry::notify
