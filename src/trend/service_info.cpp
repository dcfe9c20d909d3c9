#include "trend/service_info.h"

#include "trend/stats.h"

#include <string>

namespace belfry::trend {
namespace {

/// Past the limit, the instances of a version share a row.
void make_info_key(const Sender& sender, bool is_overflow, std::string& key) {
    using model::EntityField;
    const model::EntityIdentity& identity = sender.identity;
    key.clear();
    for (const std::string_view label :
         {sender.service, sender.scope.name_space, sender.scope.environment, identity.version(),
          identity.get(EntityField::k8s_namespace), identity.get(EntityField::workload)})
        put_label(key, label);
    for (const std::string_view label : {identity.get(EntityField::instance), identity.host(),
                                         identity.get(EntityField::pod), identity.get(EntityField::container)})
        put_label(key, is_overflow ? "" : label);
    put_label(key, is_overflow ? "true" : "");
}

}  // namespace

void report_senders(RowTable& table, std::span<const Sender> senders, int64_t time_ms, int64_t interval_ms) {
    const int64_t window_ms = table.family().window_ms;
    std::string key;
    for (const Sender& sender : senders) {
        if (!sender.is_live) continue;
        make_info_key(sender, false, key);
        Row* row = table.find(key);
        if (row == nullptr && !table.has_room(key)) {
            trend_overflow_resources.add();
            make_info_key(sender, true, key);
            if (table.find(key) == nullptr && !table.has_room_for_overflow()) continue;
        }
        if (row == nullptr) row = &table.at(key);
        open_window(*row, time_ms + 1, row->changed_ms < time_ms - window_ms ? interval_ms : window_ms);
        row->changed_ms = time_ms;
    }
}

}  // namespace belfry::trend
