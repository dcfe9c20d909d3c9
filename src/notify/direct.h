#pragma once

#include "base/clock.h"
#include "catalog/catalog.h"
#include "model/alarm.h"
#include "notify/line.h"
#include "notify/notify_config.h"

#include <string>
#include <string_view>

namespace belfry::notify {

struct DirectParts {
    Clock& clock;
    const catalog::Catalog& catalog;
    const NotifyConfig& config;
    std::string_view public_url;
    int cancel_fd = -1;    // sending is aborted once it is readable
    Line* line = nullptr;  // replaces the network in tests
};

struct DirectResult {
    bool delivered = false;  // to at least one receiver
    size_t attempted = 0;    // 0 if the alarm is silenced, muted or has no receiver
    std::string error = {};  // of the receivers that failed
};

/// Sends one transition to the receivers of its definition's actions and of its routes, on the caller's thread. It only
/// reads the catalog's in-memory snapshot, so it needs neither a quorum nor a disk. Each receiver gets one attempt of at
/// most `notify.test_timeout`. Silences and time intervals apply; grouping, inhibition and the delivery log do not.
[[nodiscard]] DirectResult send_directly(const DirectParts& parts, const model::AlarmEvent& event);

}  // namespace belfry::notify
