#include "app/shared_files.h"

#include "alarm/rules/rule_file.h"
#include "base/file.h"
#include "base/hash.h"
#include "base/json.h"
#include "model/labels.h"

namespace belfry::app {
namespace {

std::string id_of(const std::string& path) {
    return fmt::format("{:016x}", hash64(path));
}

struct SharedFile {
    uint32_t node = 0;  // that has shared it
    std::string path;
    std::string text;
};

SharedFile file_of(const catalog::Document& document) {
    const auto json = JsonView::parse(document.json);
    if (!json.ok()) return {};
    return {.node = static_cast<uint32_t>(json->int_or("node", 0)),
            .path = json->string_or("path", ""),
            .text = json->string_or("text", "")};
}

}  // namespace

std::vector<std::string> SharedFiles::elsewhere() const {
    std::vector<std::string> out;
    const auto documents = catalog_.snapshot()->documents(kind_);
    const std::lock_guard lock(mutex_);
    for (const auto& [id, document] : *documents) {
        SharedFile file = file_of(*document);
        if (file.node != node_ && !here_.contains(file.path) && !real_file_system().exists(file.path))
            out.push_back(std::move(file.path));
    }
    return out;
}

Result<std::string> SharedFiles::read(const std::string& path) const {
    const auto snapshot = catalog_.snapshot();
    const catalog::Document* found = snapshot->document(kind_, id_of(path), model::DEFAULT_TENANT);
    if (found == nullptr) return make_error(Code::not_found, "no node has replicated {}", path);
    return file_of(*found).text;
}

Status SharedFiles::share(const std::vector<std::string>& paths, size_t bytes_max) {
    const std::lock_guard lock(mutex_);
    for (const std::string& path : paths) {
        const Result<std::string> text = alarm::read_text_file(path, bytes_max);
        if (!text.ok()) continue;  // another node's
        here_.insert(path);
        if (const Result<std::string> known = read(path); known.ok() && *known == *text) continue;
        JsonWriter json;
        json.begin_object().field("node", node_).field("path", path).field("text", *text).end_object();
        TRY(changes_.save_document({.kind = kind_,
                                    .id = id_of(path),
                                    .tenant = std::string(model::DEFAULT_TENANT),
                                    .name = {},
                                    .json = json.take()},
                                   "leader"));
    }
    // also what was removed while another node led, or none
    for (const auto documents = catalog_.snapshot()->documents(kind_); const auto& [id, document] : *documents) {
        const SharedFile file = file_of(*document);
        if ((file.node != node_ && !here_.contains(file.path)) || real_file_system().exists(file.path)) continue;
        TRY(changes_.remove_document(kind_, id, model::DEFAULT_TENANT, "leader"));
        here_.erase(file.path);
    }
    return {};
}

}  // namespace belfry::app
