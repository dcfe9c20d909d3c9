#include "config/load.h"

#include "base/text.h"
#include "config/agent_defaults.h"
#include "config/keys.h"
#include "config/toml.h"

#include <dirent.h>
#include <unistd.h>

namespace belfry::config {
namespace {

constexpr size_t FILE_BYTES_MAX = 1 << 20;  // a configuration, not data

/// BELFRY_SECTION__KEY
std::string environment_name(std::string_view key) {
    std::string out = "BELFRY_";
    for (const char c : key) {
        if (c == '.')
            out += "__";
        else
            out += static_cast<char>(c >= 'a' && c <= 'z' ? c - 'a' + 'A' : c);
    }
    return out;
}

/// The *.toml files of conf.d beside `file`, sorted by name.
std::vector<std::string> drop_ins(const std::string& file) {
    const size_t slash = file.rfind('/');
    const std::string dir = (slash == std::string::npos ? "" : file.substr(0, slash + 1)) + "conf.d";
    std::vector<std::string> out;
    DIR* open = opendir(dir.c_str());
    if (open == nullptr) return out;
    while (const dirent* entry = readdir(open)) {
        const std::string name = entry->d_name;
        if (name.size() > 5 && name[0] != '.' && name.ends_with(".toml")) out.push_back(dir + "/" + name);
    }
    closedir(open);
    std::sort(out.begin(), out.end());
    return out;
}

Status apply(Loaded& loaded, const Key& key, const schema::RawValue& value, std::string source) {
    if (auto set = key.set(loaded.config, value); !set.ok()) return set;
    for (auto& [name, from] : loaded.sources) {
        if (name == key.name) {
            from = std::move(source);
            return {};
        }
    }
    loaded.sources.emplace_back(key.name, std::move(source));
    return {};
}

Status apply_file(Loaded& loaded, const std::string& path) {
    const std::string text = TRY(read_text(path, FILE_BYTES_MAX));
    for (const TomlEntry& entry : TRY(parse_toml(text, path))) {
        const Key* key = find_key(entry.name);
        if (key == nullptr) {
            return make_error(Code::invalid, "{}:{}: unknown key {}; did you mean {}?", path, entry.line, entry.name,
                              nearest_key(entry.name));
        }
        auto done = apply(loaded, *key, entry.value, fmt::format("file {}:{}", path, entry.line));
        if (!done.ok()) return std::move(done).context("{}:{}: {}", path, entry.line, entry.name);
    }
    return {};
}

/// A name without "__" belongs to the command line (BELFRY_URL), to Kubernetes (BELFRY_PORT) or to the user, unless it spells a key.
Status check_other_variable(const std::string& name) {
    for (const Key& key : keys()) {
        const std::string correct = environment_name(key.name);
        std::string single = correct;
        single.erase(single.find("__"), 1);
        const bool omits_section = correct == "BELFRY_SERVER__" + name.substr(name.find('_') + 1);
        if (name == single || (omits_section && name != "BELFRY_CA_FILE"))
            return make_error(Code::invalid, "environment {}: not a setting; did you mean {}?", name, correct);
    }
    return {};
}

Status apply_environment(Loaded& loaded, const Overrides& environment) {
    for (const auto& [name, value] : environment) {
        if (!name.starts_with("BELFRY_")) continue;
        if (name.find("__") == std::string::npos) {
            TRY(check_other_variable(name));
            continue;
        }
        std::string key_name;
        for (size_t i = 7; i < name.size(); ++i) {
            if (name.compare(i, 2, "__") == 0) {
                key_name += '.';
                ++i;
            } else {
                key_name += static_cast<char>(std::tolower(static_cast<unsigned char>(name[i])));
            }
        }
        const Key* key = find_key(key_name);
        if (key == nullptr) {
            return make_error(Code::invalid, "environment {}: unknown key {}; did you mean {}?", name, key_name,
                              environment_name(nearest_key(key_name)));
        }
        if (auto done = apply(loaded, *key, written_value(value), "environment"); !done.ok())
            return std::move(done).context("environment {}", name);
    }
    return {};
}

/// What follows from other keys.
void settle(Config& config) {
    config.journal.directory = config.server.data_dir + "/log";
    // An agent keeps little itself, but must accept what a server with the default retention keeps.
    const int64_t accepted_age_ms = config.forward.to.empty()
                                        ? config.server.retention_ms
                                        : std::max(config.server.retention_ms, ServerConfig().retention_ms);
    config.metric.retention_ms = accepted_age_ms;
    config.span.retention_ms = accepted_age_ms;
    config.logs.retention_ms = accepted_age_ms;
    config.metric_store.retention_ms = config.server.retention_ms;
    config.trace_store.retention_ms = config.server.retention_ms;
    config.log_store.retention_ms = config.server.retention_ms;
}

}  // namespace

Result<Loaded> load(const LoadOptions& options) {
    Loaded loaded;
    loaded.file = options.file;
    if (!options.file.empty()) {
        if (auto done = apply_file(loaded, options.file); !done.ok()) return done.error();
        for (const std::string& path : drop_ins(options.file)) {
            if (auto done = apply_file(loaded, path); !done.ok()) return done.error();
        }
    }
    if (auto done = apply_environment(loaded, options.environment); !done.ok()) return done.error();
    for (const auto& [name, value] : options.flags) {
        const Key* key = find_key(name);
        if (key == nullptr)
            return make_error(Code::invalid, "unknown key {}; did you mean {}?", name, nearest_key(name));
        if (auto done = apply(loaded, *key, written_value(value), "flag"); !done.ok())
            return std::move(done).context("flag for {}", name).error();
    }
    const Overrides defaults = TRY(agent_defaults(loaded));
    for (const auto& [name, value] : defaults)
        TRY(apply(loaded, *find_key(name), written_value(value), "agent default"));
    settle(loaded.config);
    return loaded;
}

Status override_keys(Loaded& loaded, const Overrides& values, const std::string& source) {
    for (const auto& [name, value] : values) {
        const Key* key = find_key(name);
        if (key == nullptr) return make_error(Code::invalid, "{}: unknown key {}", source, name);
        for (const TomlEntry& entry : TRY(parse_toml(fmt::format("{} = {}\n", name, value), source)))
            TRY(apply(loaded, *key, entry.value, source).context("{}: {}", source, name));
    }
    settle(loaded.config);
    return {};
}

Overrides process_environment() {
    Overrides out;
    for (char** at = environ; at != nullptr && *at != nullptr; ++at) {
        const std::string_view entry = *at;
        const size_t equals = entry.find('=');
        if (equals != std::string_view::npos) out.emplace_back(entry.substr(0, equals), entry.substr(equals + 1));
    }
    return out;
}

}  // namespace belfry::config
