#pragma once

#include "base/result.h"
#include "catalog/document.h"
#include "model/alarm.h"
#include "model/matcher.h"

#include <cstdint>
#include <string>
#include <vector>

namespace belfry::catalog {

/// A receiver of notifications. A document of kind NOTIFICATION_METHOD.
struct NotificationMethod {
    std::string id;  // a UUID
    std::string tenant = "default";
    std::string name;
    std::string type;  // upper case: EMAIL, WEBHOOK, PAGERDUTY, SLACK, JIRA, TEAMS, TELEGRAM, ALERTMANAGER
    std::string address;
    int64_t period_s = 0;       // repeated this often while it fires; 0: once
    model::Dimensions options;  // of its type: "template", "user", "subject", ...; never shown whole: may hold secrets
    int64_t created_ms = 0;
    int64_t updated_ms = 0;
    std::string format = {};  // "message" or "monasca"; empty if it was stored without one (notify::uses_message)
    std::vector<std::string> former_names = {};  // routes that use one of them still reach this receiver
    bool is_restricted = false;                  // last saved by a tenant-bound caller: see http/origin_tenant.h
};

/// Records the name of `before` if `method`, its next version, has another one.
void remember_name(NotificationMethod& method, const NotificationMethod& before);

[[nodiscard]] Document to_document(const NotificationMethod& method);
[[nodiscard]] Result<NotificationMethod> read_notification_method(const Document& document);

/// No notifications of alarms whose labels all matchers accept, in [starts_ms, ends_ms). States and history go on.
/// Expired, not removed: its end becomes now. A document of kind SILENCE. Muting one alarm is a silence on label
/// `alarm_id`.
struct Silence {
    std::string id;  // a UUID
    std::string tenant = "default";
    model::Matchers matchers;
    int64_t starts_ms = 0;
    int64_t ends_ms = 0;
    std::string created_by;
    std::string comment;
    int64_t created_ms = 0;
    int64_t updated_ms = 0;
    /// Saved when matchers saw Monasca's severity in place of an alert's own (notify/alarm_labels.h).
    bool older_names = false;
};

[[nodiscard]] Document to_document(const Silence& silence);
[[nodiscard]] Result<Silence> read_silence(const Document& document);

}  // namespace belfry::catalog
