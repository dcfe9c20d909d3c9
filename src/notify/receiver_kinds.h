#pragma once

#include "notify/receiver_settings.h"

#include <string_view>
#include <vector>
#include "notify/safe_values.h"

namespace belfry::notify {

/// A list below a receiver, and how one of its entries becomes a notification method. Those whose option `payload` is
/// set get exactly that text (senders/payload.cpp).
struct ReceiverKind {
    std::string_view list;  // slack_configs
    void (*read)(ReceiverSettings& settings, catalog::NotificationMethod& method);
    bool sends_resolved = true;
    ValueSafety safety = ValueSafety::one_line;
};
/// Null when there is none.
[[nodiscard]] const ReceiverKind* find_receiver_kind(std::string_view list);

}  // namespace belfry::notify
