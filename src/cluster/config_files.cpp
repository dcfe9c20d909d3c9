#include "cluster/config_files.h"

#include "base/json.h"
#include "base/log.h"
#include "model/labels.h"

namespace belfry::cluster {
namespace {

constexpr std::string_view KIND = "config_files";

bool is_name(std::string_view name) {
    return !name.empty() && name != "." && name != ".." && name.find('/') == std::string_view::npos;
}

}  // namespace

std::string encode_config_files(const ConfigFiles& files) {
    JsonWriter json;
    json.begin_object().field("node", files.node).field("path", files.path).field("directory", files.is_directory);
    json.key("files").begin_array();
    for (const auto& [name, text] : files.files)
        json.begin_object().field("name", name).field("text", text).end_object();
    json.end_array().end_object();
    return json.take();
}

Result<ConfigFiles> decode_config_files(std::string_view json) {
    const JsonView view = TRY(JsonView::parse(json));
    ConfigFiles out{.node = static_cast<NodeId>(view.int_or("node", 0)),
                    .path = view.string_or("path", ""),
                    .is_directory = view.bool_or("directory", false),
                    .files = {}};
    const JsonView files = view.get("files");
    for (size_t i = 0; i < files.size(); ++i) {
        out.files.emplace_back(files.at(i).string_or("name", ""), files.at(i).string_or("text", ""));
        if (!is_name(out.files.back().first))
            return make_error(Code::corrupt, "a replicated configuration file has no valid name");
    }
    if (out.path.empty() || (!out.is_directory && out.files.size() != 1))
        return make_error(Code::corrupt, "replicated configuration is neither a single file nor a directory");
    return out;
}

Result<ConfigFiles> replicated_config_files(const catalog::Catalog& catalog, const std::string& key) {
    const auto snapshot = catalog.snapshot();
    const catalog::Document* found = snapshot->document(KIND, key, model::DEFAULT_TENANT);
    if (found == nullptr) return make_error(Code::not_found, "no node has replicated a file for {}", key);
    return decode_config_files(found->json);
}

Result<ConfigFiles> ReplicatedConfigFiles::read(const std::string& path) const {
    ConfigFiles out{.node = parts_.node, .path = path, .is_directory = false, .files = {}};
    const auto names = parts_.files.list(path);
    if (!names.ok()) {
        out.files.emplace_back(path.substr(path.rfind('/') + 1), TRY(read_file(parts_.files, path, BYTES_MAX)));
        return out;
    }
    out.is_directory = true;
    uint64_t bytes = 0;
    for (const std::string& name : *names) {
        const std::string file = fmt::format("{}/{}", path, name);
        if (parts_.files.list(file).ok()) continue;  // another directory, which is not read either
        std::string text = TRY(read_file(parts_.files, file, BYTES_MAX));
        bytes += text.size();
        out.files.emplace_back(name, std::move(text));
        if (bytes > BYTES_MAX || out.files.size() > FILES_MAX)
            return make_error(Code::too_large, "{} has more than {} bytes or {} files", path, BYTES_MAX, FILES_MAX);
    }
    return out;
}

std::string ReplicatedConfigFiles::path(const std::string& key, const std::string& value, Validator validate) {
    {
        const std::lock_guard lock(mutex_);
        values_[key] = value;
        validators_[key] = std::move(validate);
    }
    if (!value.empty() && parts_.files.exists(value)) return value;
    const Result<ConfigFiles> other = replicated_config_files(parts_.catalog, key);
    if (!other.ok() || other->node == parts_.node) return value;
    Result<std::string> copy = write_copy(key, *other);
    if (!copy.ok()) {
        log_error("cluster", "cannot use the configuration file replicated from another node",
                  {{"key", key}, {"error", copy.error().message}});
        return value;
    }
    log_info("cluster", "using the configuration file replicated from another node",
             {{"key", key}, {"file", other->path}, {"node", other->node}});
    return *std::move(copy);
}

Result<std::string> ReplicatedConfigFiles::write_copy(const std::string& key, const ConfigFiles& files) const {
    const std::string directory = fmt::format("{}/{}", parts_.directory, key);
    TRY(parts_.files.make_dirs(directory));
    for (const std::string& old : TRY(parts_.files.list(directory)))
        TRY(parts_.files.remove(fmt::format("{}/{}", directory, old)));
    for (const auto& [name, text] : files.files)
        TRY(write_file_atomically(parts_.files, fmt::format("{}/{}", directory, name), text));
    return files.is_directory ? directory : fmt::format("{}/{}", directory, files.files.front().first);
}

Status ReplicatedConfigFiles::share() {
    const std::lock_guard lock(mutex_);
    for (const auto& [key, value] : values_) {
        const Result<ConfigFiles> known = replicated_config_files(parts_.catalog, key);
        if (value.empty() || !parts_.files.exists(value)) {
            if (known.ok() && known->node == parts_.node)
                TRY(parts_.changes.remove_document(KIND, key, model::DEFAULT_TENANT, "leader"));
            continue;
        }
        const ConfigFiles here = TRY(read(value).context("{}", key));
        if (known.ok() && known->files == here.files && known->is_directory == here.is_directory) continue;
        if (const Validator& validate = validators_[key]; validate && !validate(here).ok()) continue;
        TRY(parts_.changes.save_document({.kind = std::string(KIND),
                                          .id = key,
                                          .tenant = std::string(model::DEFAULT_TENANT),
                                          .name = {},
                                          .json = encode_config_files(here)},
                                         "leader"));
    }
    return {};
}

}  // namespace belfry::cluster
