#include "app/kubernetes/prometheus_rules.h"

#include "alarm/rules/rule_book.h"
#include "resource/field.h"

namespace belfry::app {
namespace {

// The spec is a rule file, except for a field that only Thanos reads.
std::string rule_file_of(const ingest::kubernetes::Object& object) {
    const std::string& spec = std::get<ingest::kubernetes::Spec>(object.detail).json;
    const JsonView groups = resource::json_view(spec).get("groups");
    if (!groups.is_array()) return spec;
    JsonWriter out;
    out.begin_object().key("groups").begin_array();
    for (const JsonView& group : ingest::kubernetes::elements_of(groups)) {
        out.begin_object();
        for (const std::string& key : group.keys())
            if (key != "partial_response_strategy") out.key(key).raw(group.get(key).dump());
        out.end_object();
    }
    return out.end_array().end_object().take();
}

}  // namespace

void PrometheusRules::update(ObjectWatch::Snapshot snapshot, const alarm::RulesConfig& config) {
    // Loaded rules count first, so that the limit rejects the object that has grown.
    std::map<std::string, ValidFile> files;
    size_t rule_count = 0;
    for (const auto& [path, file] : files_) {
        if (!snapshot.objects.contains(path.substr(alarm::KUBERNETES_PATH.size()))) continue;
        files.emplace(path, file);
        rule_count += file.rule_count;
    }
    for (const auto& [key, object] : snapshot.objects) {
        const std::string path = std::string(alarm::KUBERNETES_PATH) + key;
        std::string text = rule_file_of(*object);
        const auto previous = files.find(path);
        const bool has_previous = previous != files.end();
        if (has_previous && previous->second.text == text) continue;
        const size_t others = rule_count - (has_previous ? previous->second.rule_count : 0);
        const alarm::RuleFile parsed = alarm::parse_rule_file(
            text, path,
            {.file_bytes_max = config.file_bytes_max, .rules_max = config.rules_max, .rules_before = others});
        if (parsed.errors.empty()) {
            files[path] = {std::move(text), parsed.rule_count()};
            rule_count = others + parsed.rule_count();
            continue;
        }
        std::string cause = parsed.errors.front();
        if (const std::string line = path + ": line 1: "; cause.starts_with(line)) cause.erase(0, line.size());
        snapshot.findings.push_back(
            {.path = "PrometheusRule " + key,
             .cause = std::move(cause),
             .consequence = has_previous ? "Its previous version stays in effect." : "Its rules are not evaluated."});
    }
    const std::lock_guard lock(mutex_);
    files_ = std::move(files);
    findings_ = std::move(snapshot.findings);
}

std::vector<std::string> PrometheusRules::paths() const {
    const std::lock_guard lock(mutex_);
    std::vector<std::string> out;
    out.reserve(files_.size());
    for (const auto& [path, file] : files_)
        out.push_back(path);
    return out;
}

Result<std::string> PrometheusRules::read(const std::string& path) const {
    const std::lock_guard lock(mutex_);
    const auto found = files_.find(path);
    if (found == files_.end()) return make_error(Code::not_found, "{} was deleted", path);
    return found->second.text;
}

std::vector<FileFinding> PrometheusRules::findings() const {
    const std::lock_guard lock(mutex_);
    return findings_;
}

}  // namespace belfry::app
