#include "ingest/agent/check.h"

#include "base/ascii.h"
#include "base/number.h"
#include "base/setting_names.h"

namespace belfry::ingest::agent {
namespace {

struct Plugin {
    std::string_view name;
    Result<std::unique_ptr<Check>> (*make)(const Fields&);
};
constexpr std::string_view AT_ITSELF[] = {"system", "ntp", "process", "directory", "file_size"};
constexpr Plugin PLUGINS[] = {
    {"http_check", make_http_check}, {"prometheus", make_prometheus_check}, {"cert_check", make_cert_check},
    {"tcp_check", make_tcp_check},   {"host_alive", make_host_alive},       {"ntp", make_ntp_check},
    {"process", make_process_check}, {"directory", make_directory_check},   {"file_size", make_file_size_check}};

const Plugin* find_plugin(std::string_view name) {
    const auto* found =
        std::find_if(std::begin(PLUGINS), std::end(PLUGINS), [&](const Plugin& p) { return p.name == name; });
    return found == std::end(PLUGINS) ? nullptr : found;
}

std::string place(std::string_view file, const YamlNode& node) {
    return fmt::format("{}:{}", file, node.line());
}

/// Of monasca-agent's system plugins, whose one instance says what of the host is measured.
constexpr std::string_view SYSTEM[] = {"cpu", "disk", "load", "memory", "network"};

bool is_system(std::string_view plugin) {
    return std::find(std::begin(SYSTEM), std::end(SYSTEM), plugin) != std::end(SYSTEM);
}

std::string joined(const std::vector<std::string>& names) {
    std::string out;
    for (const std::string& name : names)
        out += (out.empty() ? "" : ", ") + name;
    return out;
}

/// Like Python's `re.match`, the expression is anchored at the start only.
Status read_device_pattern(const Fields& fields, std::string_view name, std::vector<model::Pattern>& out) {
    const std::string text = TRY(fields.text(name, ""));
    if (text.empty()) return {};
    Result<model::Pattern> pattern = model::Pattern::make("^(?:" + text + ")");
    if (!pattern.ok()) return fields.wrong(name, pattern.error().message);
    out.push_back(*std::move(pattern));
    return {};
}

Status read_device_filter(std::string_view plugin, const Fields& fields, DeviceFilter& out) {
    if (plugin == "disk") {
        TRY(read_device_pattern(fields, "device_blacklist_re", out.disks));
        for (const std::string& types : TRY(fields.list("ignore_filesystem_types")))
            for (size_t begin = 0, end = 0; begin < types.size(); begin = end + 1) {
                end = std::min(types.find(',', begin), types.size());
                out.file_system_types.emplace(trim_blanks(std::string_view(types).substr(begin, end - begin)));
            }
    } else if (plugin == "network") {
        TRY(read_device_pattern(fields, "excluded_interface_re", out.interfaces));
        for (std::string& name : TRY(fields.list("excluded_interfaces")))
            out.interface_names.insert(std::move(name));
    }
    return {};
}

void read_plugin(
    std::string_view plugin, const YamlNode& node, std::string_view file, const CheckContext& context, CheckFile& out) {
    const YamlNode* instances = node.find("instances");
    if (instances == nullptr || instances->is_null()) return;
    const auto pass_over = [&](const YamlNode& where, std::string_view why) {
        out.warnings.push_back(fmt::format("{}: {}: {}", place(file, where), plugin, why));
    };
    if (!instances->is_sequence()) return pass_over(*instances, "instances must be a list; skipping this check");
    if (find_plugin(plugin) == nullptr && !is_system(plugin))
        return pass_over(node, fmt::format("unsupported check; {} skipped",
                                           instances->size() == 1 ? "1 instance is" : "all instances are"));
    const YamlNode* init = node.find("init_config");
    for (size_t i = 0; i < instances->size(); ++i) {
        const YamlNode& fields = instances->at(i);
        if (!fields.is_map()) {
            pass_over(fields, "an instance must be a map; skipping it");
            continue;
        }
        CheckInstance made{.plugin = std::string(plugin),
                           .place = place(file, fields),
                           .period_ms = context.period_ms,
                           .init_config = init == nullptr ? YamlNode() : *init,
                           .fields = fields};
        const Fields read(made, context);
        const auto period_ms = read.timeout_ms("collect_period", context.period_ms);
        if (period_ms.ok())
            made.period_ms = *period_ms;
        else
            out.warnings.push_back(period_ms.error().message);
        if (!is_system(plugin)) {
            out.checks.push_back(std::move(made));
            continue;
        }
        if (const Status filtered = read_device_filter(plugin, read, out.excluded); !filtered.ok()) {
            out.warnings.push_back(filtered.error().message + "; the check is skipped");
            continue;
        }
        out.system.emplace(plugin);
        if (const auto unused = read.unused(); !unused.empty())
            pass_over(fields, fmt::format("{} is ignored", joined(unused)));
    }
}

}  // namespace

bool looks_at_itself(std::string_view plugin) {
    return std::find(std::begin(AT_ITSELF), std::end(AT_ITSELF), plugin) != std::end(AT_ITSELF);
}

Result<CheckFile> parse_checks(std::string_view text, std::string_view file_name, const CheckContext& context) {
    const YamlNode document = TRY(parse_yaml_document(text).context("{}", file_name));
    CheckFile out;
    if (document.is_null()) return out;
    if (!document.is_map()) return make_error(Code::invalid, "{}: a check configuration file must be a map", file_name);
    if (document.find("instances") != nullptr || document.find("init_config") != nullptr) {
        std::string_view plugin = file_name.substr(file_name.rfind('/') + 1);
        plugin = plugin.substr(0, plugin.rfind('.'));
        read_plugin(plugin, document, file_name, context, out);
        return out;
    }
    for (const auto& [name, node] : document.items())
        read_plugin(name.text(), node, file_name, context, out);
    return out;
}

Result<ScheduledCheck> make_check(const CheckInstance& instance,
                                  const CheckContext& context,
                                  std::vector<std::string>& warnings) {
    const Plugin* plugin = find_plugin(instance.plugin);
    if (plugin == nullptr) return make_error(Code::invalid, "{}: unknown check {}", instance.place, instance.plugin);
    const Fields fields(instance, context);
    // not among the members below: a return from there leaks those before it
    std::unique_ptr<Check> check = TRY(plugin->make(fields));
    const std::vector<std::string> unused = fields.unused();
    if (const auto needed = std::ranges::find_if(unused, controls_data_flow); needed != unused.end())
        return fields.wrong(*needed, "is not supported");
    if (!unused.empty())
        warnings.push_back(fmt::format("{}: {}: {} is ignored", instance.place, instance.plugin, joined(unused)));
    return ScheduledCheck{
        .plugin = instance.plugin, .place = instance.place, .period_ms = instance.period_ms, .check = std::move(check)};
}

std::vector<std::string> Fields::unused() const {
    std::vector<std::string> out;
    for (const auto& [key, value] : instance_.fields.items()) {
        // the first three are common to all, the last is monasca-setup's note to itself
        const std::string& name = key.text();
        const bool common = name == "name" || name == "dimensions" || name == "collect_period" || name == "built_by";
        if (!common && !asked_.contains(name)) out.push_back(name);
    }
    return out;
}

const YamlNode* Fields::find(std::string_view name) const {
    asked_.emplace(name);
    for (const YamlNode* node : {instance_.fields.find(name), instance_.init_config.find(name)})
        if (node != nullptr && !node->is_null()) return node;
    return nullptr;
}

Error Fields::wrong(std::string_view name, std::string_view what) const {
    return make_error(Code::invalid, "{}: {}: {} {}", instance_.place, instance_.plugin, name, what);
}

Result<std::string> Fields::needed(std::string_view name) const {
    std::string out = TRY(text(name, ""));
    if (out.empty()) return wrong(name, "is missing");
    return out;
}

Result<std::string> Fields::text(std::string_view name, std::string_view fallback) const {
    const YamlNode* node = find(name);
    if (node == nullptr) return std::string(fallback);
    if (!node->is_scalar()) return wrong(name, "must be a string");
    return node->text();
}

Result<bool> Fields::flag(std::string_view name, bool fallback) const {
    const YamlNode* node = find(name);
    if (node == nullptr) return fallback;
    const std::string word = lower(node->text());
    for (const std::string_view yes : {"true", "yes", "on", "y", "1"})
        if (word == yes) return true;
    for (const std::string_view no : {"false", "no", "off", "n", "0"})
        if (word == no) return false;
    return wrong(name, "must be true or false");
}

Result<int64_t> Fields::timeout_ms(std::string_view name, int64_t fallback_ms) const {
    const YamlNode* node = find(name);
    if (node == nullptr) return fallback_ms;
    const auto seconds = parse_double(trim_blanks(node->text()));
    if (!seconds || !(*seconds > 0) || *seconds > 3600) return wrong(name, "must be a number of seconds, at most 3600");
    return std::max<int64_t>(1, static_cast<int64_t>(*seconds * 1000));
}

Result<int64_t> Fields::integer(std::string_view name, int64_t fallback) const {
    const YamlNode* node = find(name);
    if (node == nullptr) return fallback;
    if (const auto value = node->as_int()) return *value;
    if (const auto value = parse_int(trim_blanks(node->text()))) return *value;
    return wrong(name, "must be an integer");
}

Result<std::vector<std::string>> Fields::list(std::string_view name) const {
    const YamlNode* node = find(name);
    std::vector<std::string> out;
    if (node == nullptr) return out;
    if (node->is_scalar()) return std::vector<std::string>{node->text()};
    for (size_t i = 0; i < node->size(); ++i) {
        if (!node->is_sequence() || !node->at(i).is_scalar()) return wrong(name, "must be a list of strings");
        out.push_back(node->at(i).text());
    }
    return out;
}

Result<Dimensions> Fields::map(std::string_view name) const {
    const YamlNode* node = find(name);
    Dimensions out;
    if (node == nullptr) return out;
    if (!node->is_map()) return wrong(name, "must be a map of strings");
    for (const auto& [key, value] : node->items()) {
        if (!value.is_scalar()) return wrong(name, "must be a map of strings");
        out.emplace(key.text(), value.text());
    }
    return out;
}

Result<Dimensions> Fields::dimensions(Dimensions own) const {
    Dimensions out = TRY(map("dimensions"));
    out.emplace("hostname", context_.hostname);
    for (auto& [name, value] : own)
        out.insert_or_assign(name, std::move(value));
    return out;
}

}  // namespace belfry::ingest::agent
