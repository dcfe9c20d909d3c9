#include "notify/route.h"

#include "base/number.h"
#include "base/text.h"
#include "base/yaml.h"
#include "notify/matchers.h"
#include "notify/notice.h"
#include "notify/text.h"

namespace belfry::notify {
namespace {

constexpr size_t YAML_BYTES_MAX = 1 << 20;
constexpr size_t ROUTES_MAX = 10'000;
constexpr size_t INHIBIT_MAX = 1'000;
constexpr size_t NAMED_FILE_BYTES_MAX = 64 << 10;  // a password, an address

Error at_line(const YamlNode& node, std::string_view what) {
    return make_error(Code::invalid, "line {}: {}", node.line(), what);
}

Status known_keys(const YamlNode& map, std::initializer_list<std::string_view> names, std::string_view what) {
    if (!map.is_map()) return at_line(map, fmt::format("{} must be a map", what));
    for (const auto& [key, value] : map.items())
        if (std::find(names.begin(), names.end(), key.text()) == names.end())
            return at_line(key, fmt::format("unknown key {} in {}", key.text(), what));
    return {};
}

/// `units`: a bare number is refused, as Alertmanager does.
Status read_duration(const YamlNode& map, std::string_view name, bool positive, bool units, int64_t& out) {
    const YamlNode* node = map.find(name);
    if (!node || node->is_null()) return {};
    const auto value = node->is_scalar() ? parse_duration_ms(node->text()) : std::nullopt;
    if (!value || *value < 0 || (positive && *value == 0))
        return at_line(*node, fmt::format("{} must be a duration like 5m", name));
    if (units && *value != 0 && parse_double(node->text()))
        return at_line(*node, fmt::format("{} is {}, which has no unit: use {}s or {}m", name, node->text(),
                                          node->text(), node->text()));
    out = *value;
    return {};
}

Status read_texts(const YamlNode& map, std::string_view name, std::vector<std::string>& out) {
    const YamlNode* node = map.find(name);
    if (!node || node->is_null()) return {};
    if (!node->is_sequence()) return at_line(*node, fmt::format("{} must be a list", name));
    out.clear();
    for (size_t i = 0; i < node->size(); ++i) {
        if (!node->at(i).is_scalar()) return at_line(node->at(i), fmt::format("{} must be a list of strings", name));
        out.push_back(node->at(i).text());
    }
    return {};
}

/// `matchers` (a list of texts, or one), and what older files have: `match` and `match_re`.
Status read_matchers(const YamlNode& map, const std::string& prefix, model::Matchers& out) {
    const auto legacy = [&](const std::string& key, model::Matcher::Op op) -> Status {
        const YamlNode* node = map.find(key);
        if (!node || node->is_null()) return {};
        if (!node->is_map()) return at_line(*node, key + " must be a map of strings");
        for (const auto& [name, value] : node->items()) {
            auto made = model::Matcher::make(op, name.text(), value.text());
            if (!made.ok()) return at_line(value, made.error().message);
            out.push_back(*std::move(made));
        }
        return {};
    };
    TRY(legacy(prefix + "match", model::Matcher::Op::equal));
    TRY(legacy(prefix + "match_re", model::Matcher::Op::regex));
    const YamlNode* node = map.find(prefix + "matchers");
    if (!node || node->is_null()) return {};
    const auto add = [&](const YamlNode& item) -> Status {
        auto parsed = item.is_scalar()
                          ? parse_matchers(item.text())
                          : Result<model::Matchers>(make_error(Code::invalid, "a matcher must be a string"));
        if (!parsed.ok()) return at_line(item, parsed.error().message);
        out.insert(out.end(), parsed->begin(), parsed->end());
        return {};
    };
    if (!node->is_sequence()) return add(*node);
    for (size_t i = 0; i < node->size(); ++i)
        TRY(add(node->at(i)));
    return {};
}

/// Alertmanager sorts the matchers and anchors those of `match_re`, which follow those of `match`.
std::string alertmanager_matchers(const YamlNode& route, model::Matchers matchers) {
    const auto count = [&](std::string_view key) { return route.find(key) ? route.find(key)->size() : 0; };
    for (size_t i = count("match"); i < count("match") + count("match_re"); ++i)
        if (auto anchored =
                model::Matcher::make(matchers[i].op(), matchers[i].name(), "^(?:" + matchers[i].value() + ")$");
            anchored.ok())
            matchers[i] = *std::move(anchored);
    std::ranges::sort(matchers, {},
                      [](const model::Matcher& one) { return std::tuple(one.name(), one.value(), one.op()); });
    std::string out;
    for (const model::Matcher& matcher : matchers)
        out += (out.empty() ? "" : ",") + matcher.to_string();
    return "{" + out + "}";
}

/// A route is known again by the matchers on the way to it; a second one with the same gets a number.
void name_routes(Route& route, std::string id) {
    route.id = std::move(id);
    std::map<std::string, int> seen;
    for (Route& child : route.children) {
        std::string text = route.id + "/{";
        for (const model::Matcher& matcher : child.matchers)
            text += (text.ends_with('{') ? "" : ",") + matcher.to_string();
        text += '}';
        const int before = seen[text]++;
        name_routes(child, before == 0 ? text : fmt::format("{}#{}", text, before));
    }
}

Result<std::string> read_beside(const std::string& directory, const std::string& path) {
    const std::string whole = path.starts_with('/') ? path : directory + "/" + path;
    return read_text(whole, NAMED_FILE_BYTES_MAX);
}

class RoutingReader {
  public:
    RoutingReader(const RoutingSource& source, const NotifyConfig& config) : source_(source), config_(config) {}

    Result<RoutingPtr> read(const YamlNode& document) {
        auto out = std::make_shared<Routing>();
        out->older_names = source_.older;
        if (document.is_null()) return RoutingPtr(std::move(out));
        TRY(known_keys(document,
                       {"global", "templates", "route", "receivers", "inhibit_rules", "time_intervals",
                        "mute_time_intervals", "tracing", "event_recorder"},
                       "the routing configuration"));
        for (const char* key : {"tracing", "event_recorder"})
            if (const YamlNode* there = document.find(key))
                out->warnings.push_back(fmt::format("line {}: {} has no effect in Belfry", there->line(), key));
        const YamlNode* global = document.find("global");
        if (global && !global->is_null()) {
            TRY(check_global(*global, source_.directory.empty() ? nullptr : &out->warnings));
            for (const char* key : {"smtp_auth_identity", "smtp_auth_secret", "smtp_auth_secret_file"})
                if (const YamlNode* there = global->find(key))
                    out->warnings.push_back(fmt::format("line {}: {} has no effect in Belfry", there->line(), key));
            int64_t resolve_ms = 0;
            TRY(read_duration(*global, "resolve_timeout", true, true, resolve_ms));
            if (resolve_ms > 0) out->resolve_timeout_ms = resolve_ms;
        }
        auto library = TRY(read_text_files(source_.templates));
        ReceiverContext context{
            .global = global, .library = std::move(library), .read_file = {}, .directory = source_.directory};
        context.is_restricted = source_.is_restricted;
        if (!source_.directory.empty())
            context.read_file = [this](const std::string& path) { return read_beside(source_.directory, path); };
        for (const char* key : {"time_intervals", "mute_time_intervals"})
            TRY(read_intervals(document.find(key), *out));
        TRY(read_receivers(document.find("receivers"), context, *out));
        if (const YamlNode* rules = document.find("inhibit_rules"); rules && !rules->is_null())
            TRY(read_inhibit(*rules, *out));
        if (const YamlNode* route = document.find("route"); route && !route->is_null()) {
            out->has_route = true;
            TRY(read_route(*route, Route{}, *out, out->root, true));
            name_routes(out->root, "{}");
        }
        return RoutingPtr(std::move(out));
    }

  private:
    Status read_intervals(const YamlNode* list, Routing& out) {
        if (!list || list->is_null()) return {};
        if (!list->is_sequence()) return at_line(*list, "time intervals must be a list");
        for (size_t i = 0; i < list->size(); ++i) {
            const YamlNode& item = list->at(i);
            TRY(known_keys(item, {"name", "time_intervals"}, "a time interval"));
            const YamlNode *name = item.find("name"), *parts = item.find("time_intervals");
            if (!name || name->text().empty()) return at_line(item, "a time interval needs a name");
            auto& intervals = out.intervals[name->text()];
            if (!intervals.empty()) return at_line(item, "duplicate time interval name " + name->text());
            if (!parts || !parts->is_sequence() || parts->size() == 0)
                return at_line(item, "time_intervals must be a list with at least one entry");
            for (size_t k = 0; k < parts->size(); ++k)
                intervals.push_back(TRY(parse_time_interval(parts->at(k))));
        }
        return {};
    }

    Status read_receivers(const YamlNode* list, const ReceiverContext& context, Routing& out) {
        if (!list || list->is_null()) return {};
        if (!list->is_sequence()) return at_line(*list, "receivers must be a list");
        for (size_t i = 0; i < list->size(); ++i) {
            Receiver receiver = TRY(read_receiver(list->at(i), context, config_, out.warnings));
            if (receiver.name.empty()) return at_line(list->at(i), "a receiver needs a name");
            if (out.receivers.contains(receiver.name) && !source_.older)
                return at_line(list->at(i), "duplicate receiver name " + receiver.name);
            out.receivers.insert_or_assign(receiver.name, std::move(receiver));
        }
        return {};
    }

    Status read_inhibit(const YamlNode& list, Routing& out) {
        if (!list.is_sequence()) return at_line(list, "inhibit_rules must be a list");
        if (list.size() > INHIBIT_MAX) return at_line(list, fmt::format("more than {} inhibit_rules", INHIBIT_MAX));
        for (size_t i = 0; i < list.size(); ++i) {
            const YamlNode& item = list.at(i);
            TRY(known_keys(item,
                           {"name", "source_match", "source_match_re", "source_matchers", "target_match",
                            "target_match_re", "target_matchers", "equal"},
                           "an inhibit rule"));
            InhibitRule rule;
            TRY(read_matchers(item, "source_", rule.source));
            TRY(read_matchers(item, "target_", rule.target));
            TRY(read_texts(item, "equal", rule.equal));
            if (rule.source.empty() || rule.target.empty())
                return at_line(item, "an inhibit rule needs source_matchers and target_matchers");
            out.inhibit.push_back(std::move(rule));
        }
        return {};
    }

    Status read_names(const YamlNode& map,
                      std::string_view key,
                      const Routing& routing,
                      std::vector<std::string>& out) {
        TRY(read_texts(map, key, out));
        for (const std::string& name : out)
            if (!routing.intervals.contains(name)) return at_line(*map.find(key), "unknown time interval " + name);
        return {};
    }

    /// A route's own take the place of its parent's.
    static Status read_labels(const YamlNode& map, Route& out) {
        if (!map.is_map()) return at_line(map, "labels must be a map of strings");
        for (const auto& [name, value] : map.items()) {
            if (!value.is_scalar()) return at_line(value, "labels must be a map of strings");
            if (auto text = parse_text(value.text()); !text.ok() && value.text().find("{{") != std::string::npos)
                return at_line(value, text.error().message);
            std::erase_if(out.labels, [&](const auto& pair) { return pair.first == name.text(); });
            out.labels.emplace_back(name.text(), value.text());
        }
        std::sort(out.labels.begin(), out.labels.end());
        return {};
    }

    Status read_route(const YamlNode& node, const Route& parent, Routing& routing, Route& out, bool root) {
        if (++routes_ > ROUTES_MAX) return at_line(node, fmt::format("more than {} routes", ROUTES_MAX));
        TRY(known_keys(
            node,
            {"receiver", "group_by", "continue", "match", "match_re", "matchers", "group_wait", "group_interval",
             "repeat_interval", "mute_time_intervals", "active_time_intervals", "routes", "labels"},
            "a route"));
        out.receiver = parent.receiver;
        out.group_by = parent.group_by;
        out.labels = parent.labels;
        out.group_by_all = parent.group_by_all;
        out.group_wait_ms = parent.group_wait_ms;
        out.group_interval_ms = parent.group_interval_ms;
        out.repeat_interval_ms = parent.repeat_interval_ms;
        if (const YamlNode* receiver = node.find("receiver"); receiver && !receiver->text().empty()) {
            out.receiver = receiver->text();
            routing.used.emplace_back(out.receiver, receiver->line());
        }
        if (root && out.receiver.empty() && !source_.older)
            return at_line(node, "the root route needs a receiver, which is notified when no other route matches");
        if (const YamlNode* labels = node.find("labels"); labels && !labels->is_null()) TRY(read_labels(*labels, out));
        if (node.find("group_by")) {
            TRY(read_texts(node, "group_by", out.group_by));
            out.group_by_all = out.group_by.size() == 1 && out.group_by.front() == "...";
            if (out.group_by_all) out.group_by.clear();
            if (!source_.older && std::find(out.group_by.begin(), out.group_by.end(), "...") != out.group_by.end())
                return at_line(*node.find("group_by"), "group_by must be either ... alone or a list of labels");
        }
        TRY(read_matchers(node, "", out.matchers));
        out.alertmanager_key = (root ? "" : parent.alertmanager_key + "/") + alertmanager_matchers(node, out.matchers);
        if (root && !out.matchers.empty()) return at_line(node, "the root route cannot have matchers");
        TRY(read_duration(node, "group_wait", false, !source_.older, out.group_wait_ms));
        TRY(read_duration(node, "group_interval", true, !source_.older, out.group_interval_ms));
        TRY(read_duration(node, "repeat_interval", true, !source_.older, out.repeat_interval_ms));
        TRY(read_names(node, "mute_time_intervals", routing, out.mute));
        TRY(read_names(node, "active_time_intervals", routing, out.active));
        if (const YamlNode* goes_on = node.find("continue"); goes_on && !goes_on->is_null()) {
            const auto value = goes_on->as_bool();
            if (!value || root)
                return at_line(*goes_on, "continue must be true or false, and cannot be set on the root route");
            out.goes_on = *value;
        }
        const YamlNode* children = node.find("routes");
        if (!children || children->is_null()) return {};
        if (!children->is_sequence()) return at_line(*children, "routes must be a list");
        out.children.resize(children->size());
        for (size_t i = 0; i < children->size(); ++i)
            TRY(read_route(children->at(i), out, routing, out.children[i], false));
        return {};
    }

    const RoutingSource& source_;
    const NotifyConfig& config_;
    size_t routes_ = 0;
};

bool find_routes(const Route& route, const AlarmNames& names, bool older, std::vector<const Route*>& out) {
    if (!names.match(route.matchers, older)) return false;
    bool any = false;
    for (const Route& child : route.children) {
        if (!find_routes(child, names, older, out)) continue;
        any = true;
        if (!child.goes_on) break;
    }
    if (!any) out.push_back(&route);
    return true;
}

const Route* find_id(const Route& route, std::string_view id) {
    if (route.id == id) return &route;
    for (const Route& child : route.children)
        if (const Route* found = find_id(child, id)) return found;
    return nullptr;
}

}  // namespace

std::vector<const Route*> Routing::find(const AlarmNames& names) const {
    std::vector<const Route*> out;
    if (has_route) (void)find_routes(root, names, older_names, out);
    return out;
}

std::vector<std::string> Routing::unusable_receivers() const {
    std::vector<std::string> out;
    for (const auto& [name, receiver] : receivers)
        if (receiver.methods.empty() && !receiver.skipped.empty() &&
            std::ranges::count(used, name, &std::pair<std::string, int>::first) > 0)
            out.push_back(fmt::format("receiver \"{}\" has no usable integration ({})", name, receiver.skipped));
    return out;
}

const Route* Routing::by_id(std::string_view id) const {
    return has_route ? find_id(root, id) : nullptr;
}

std::string Routing::muted_by(const Route& route, int64_t now_ms) const {
    const auto holds = [&](const std::string& name) {
        const auto found = intervals.find(name);
        return found != intervals.end() &&
               std::any_of(found->second.begin(), found->second.end(),
                           [&](const TimeInterval& interval) { return interval.holds(now_ms); });
    };
    for (const std::string& name : route.mute)
        if (holds(name)) return name;
    if (route.active.empty() || std::any_of(route.active.begin(), route.active.end(), holds)) return "";
    return "outside " + route.active.front();
}

Result<RoutingPtr> parse_routing(const RoutingSource& source, const NotifyConfig& config) {
    const YamlNode document = TRY(
        parse_yaml_document(source.yaml, {.text_bytes_max = YAML_BYTES_MAX, .nodes_max = 200'000, .depth_max = 40}));
    return RoutingReader(source, config).read(document);
}

Result<RoutingPtr> parse_routing(std::string_view yaml) {
    static const NotifyConfig USUAL;
    return parse_routing({.yaml = std::string(yaml), .templates = {}, .directory = {}}, USUAL);
}

model::Dimensions group_labels(const Route& route, const AlarmNames& names) {
    if (route.group_by_all) return names.labels();
    model::Dimensions out;
    for (const std::string& name : route.group_by) {
        // A name that changes would end an alarm in another group than it began in.
        const bool own = !value_of(names.labels(), name).empty();
        if (!own && (name == "alarm_state" || name == "state")) continue;
        if (const std::string_view value = names.value(name); !value.empty()) out.emplace_back(name, value);
    }
    std::sort(out.begin(), out.end());
    out.erase(std::unique(out.begin(), out.end()), out.end());
    return out;
}

}  // namespace belfry::notify
