#pragma once

#include "base/result.h"
#include "model/alarm.h"
#include "model/matcher.h"
#include "notify/alarm_labels.h"
#include "notify/receiver.h"
#include "notify/text_library.h"
#include "notify/time_interval.h"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::notify {

/// A node of the tree of routes, with what it inherits.
struct Route {
    std::string id;                // stable while the tree is: the matchers from the root on
    std::string alertmanager_key;  // the same in Alertmanager's spelling, which is not unique
    model::Matchers matchers;
    std::string receiver;  // the name of a notification method; "" notifies nobody
    std::vector<std::string> group_by;
    model::Dimensions labels;   // for texts; values may be templates
    bool group_by_all = false;  // ...: each alarm alone
    int64_t group_wait_ms = 30'000;
    int64_t group_interval_ms = 300'000;
    int64_t repeat_interval_ms = 14'400'000;
    bool goes_on = false;  // continue
    std::vector<std::string> mute;
    std::vector<std::string> active;
    std::vector<Route> children;
};

/// Targets send nothing while a source fires whose `equal` labels are the same.
struct InhibitRule {
    model::Matchers source;
    model::Matchers target;
    std::vector<std::string> equal;
};

/// A file of an Alertmanager, and what belongs to it.
struct RoutingSource {
    std::string yaml;
    std::vector<TextFile> templates;  // what its `templates` names
    std::string directory;            // of the machine's own file, which may name others; "" when it came from afar
    bool older = false;               // saved by the rules of before: see AlarmNames::match
    bool is_restricted = false;       // NotificationMethod::is_restricted of its receivers
};

/// Alertmanager's `route`, `receivers`, `inhibit_rules` and `time_intervals`. Immutable.
struct Routing {
    bool has_route = false;
    bool older_names = false;  // see AlarmNames::match
    Route root;
    std::vector<InhibitRule> inhibit;
    std::map<std::string, std::vector<TimeInterval>, std::less<>> intervals;
    std::map<std::string, Receiver, std::less<>> receivers;
    std::vector<std::pair<std::string, int>> used;  // receivers that routes name, and the line where
    std::optional<int64_t> resolve_timeout_ms;
    std::vector<std::string> warnings;  // settings that change nothing in Belfry

    /// A sentence for each routed receiver whose integrations were all skipped.
    [[nodiscard]] std::vector<std::string> unusable_receivers() const;
    /// The routes that an alarm with these labels takes, in order.
    [[nodiscard]] std::vector<const Route*> find(const AlarmNames& names) const;
    [[nodiscard]] const Route* by_id(std::string_view id) const;
    /// The name of the interval that mutes the route now; "" when none does.
    [[nodiscard]] std::string muted_by(const Route& route, int64_t now_ms) const;
};
using RoutingPtr = std::shared_ptr<const Routing>;

/// Errors are `invalid` and begin with `line 7: `. An empty text is no routing.
[[nodiscard]] Result<RoutingPtr> parse_routing(const RoutingSource& source, const NotifyConfig& config);
[[nodiscard]] Result<RoutingPtr> parse_routing(std::string_view yaml);

/// The labels that make the group.
[[nodiscard]] model::Dimensions group_labels(const Route& route, const AlarmNames& names);

}  // namespace belfry::notify
