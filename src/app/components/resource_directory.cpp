#include "app/components/resource_directory.h"

#include "base/file_signature.h"
#include "base/log.h"
#include "resource/files.h"
#include "resource/references.h"
#include "resource/schema.h"
#include "resource/service.h"

#include <algorithm>
#include <utility>

namespace belfry::app {
namespace {

constexpr int64_t DIRECTORY_WATCH_MS = 2'000;
constexpr int64_t DIRECTORY_RETRY_MS = 30'000;  // the cause may be outside the files, such as a missing receiver
constexpr int64_t PRUNE_GRACE_MINUTES = 10;
constexpr std::string_view DIRECTORY_SET = "directory";

std::vector<FileFinding> directory_rejection(const std::string& directory, const std::string& error) {
    return {
        {FileFinding::Kind::rejected, directory, error,
         fmt::format("The resources applied earlier stay in effect. For details, run `belfry apply --set {} --prune "
                     "--dry-run {}`.",
                     DIRECTORY_SET, directory)}};
}

FileFinding delayed_prune_warning(const std::string& directory, const std::vector<resource::Difference>& missing) {
    const resource::Difference& first = missing.front();
    return {
        FileFinding::Kind::ignored, directory,
        fmt::format("the files lack {} '{}'{}; pruning waits for {} minutes, in case a file is incomplete", first.kind,
                    first.name, missing.size() > 1 ? fmt::format(" and {} more", missing.size() - 1) : "",
                    PRUNE_GRACE_MINUTES)};
}

}  // namespace

void ResourceDirectoryComponent::ready() {
    if (directory_.empty()) return;
    (void)reload();  // reported by `add_status`
    watcher_.emplace("resources", DIRECTORY_WATCH_MS, [this] { watch(); });
}

std::string ResourceDirectoryComponent::signature() const {
    const Result<std::vector<std::string>> files = resource::list_resource_files(directory_);
    return files.ok() ? signature_of_files(*files) : files.error().message;
}

bool ResourceDirectoryComponent::detect_deletion() {
    const auto snapshot = catalog_.catalog().snapshot();
    if (checked_snapshot_.lock() == snapshot) return false;
    checked_snapshot_ = snapshot;
    const resource::Kinds kinds = catalog_.resources().kinds();
    const resource::Lookup lookup{catalog_.catalog(), *snapshot};
    return std::ranges::any_of(applied_, [&](const AppliedResource& one) {
        const resource::Kind* kind = resource::find_kind(kinds, one.kind);
        if (kind == nullptr) return false;
        const resource::Lookup::Found found = lookup.by_name(*kind, one.tenant, one.name);
        return found.ok() && !found->has_value();
    });
}

void ResourceDirectoryComponent::watch() {
    std::unique_lock lock(apply_mutex_);
    // Files must be unchanged for one interval, or a checkout in progress would prune what it has not written yet.
    const std::string before = std::exchange(seen_signature_, signature() + signature_of_files(referenced_));
    const bool is_due = seen_signature_ != applied_signature_ || shared_.clock.monotonic_ms() >= retry_at_ms_;
    if (before != seen_signature_ || (!is_due && !detect_deletion())) return;
    lock.unlock();
    (void)reload();
}

std::vector<FileFinding> ResourceDirectoryComponent::apply() {
    const resource::Service& service = catalog_.resources();
    resource::ResourceFiles files{.schema = resource::json_view(resource::json_schema(service.kinds()))};
    applied_signature_ = signature();
    retry_at_ms_ = INT64_MAX;
    const std::map<std::string, int64_t> earlier_prune_at_ms = std::exchange(prune_at_ms_, {});
    applied_.clear();
    files.read_path(directory_);
    applied_signature_ += files.referenced_signature;
    referenced_ = files.referenced;
    if (!files.errors.empty()) return directory_rejection(directory_, files.errors.front());

    resource::ApplyRequest request{.set = std::string(DIRECTORY_SET), .prune = true};
    request.confirm_prune = !files.resources.empty();  // an empty directory may be a missing mount
    request.incomplete_files = files.incomplete;
    for (const resource::FileResource& one : files.resources)
        request.resources.push_back({resource::json_view(one.json), one.file});
    const http::Identity author{.role = http::Role::admin, .user = "server.resources_dir"};

    const auto describe = [&](const resource::Problem& problem) {
        return files.describe(problem.index.value_or(SIZE_MAX), problem.field, problem.message);
    };

    request.dry_run = true;
    resource::ApplyResult plan = service.apply(request, author);
    if (!plan.errors.empty()) return directory_rejection(directory_, describe(plan.errors.front()));
    request.dry_run = false;

    // A file may be missing or cut short while it is written, and recreating its resources would change their IDs and
    // heartbeat URLs.
    std::vector<resource::Difference> missing = std::move(plan.changes);
    std::erase_if(missing, [](const resource::Difference& one) { return one.operation != "deleted"; });
    const int64_t now_ms = shared_.clock.monotonic_ms();
    int64_t all_due_ms = now_ms;
    for (const resource::Difference& one : missing) {
        const std::string key = catalog::name_key(one.kind, one.tenant, one.name);
        const auto known = earlier_prune_at_ms.find(key);
        prune_at_ms_[key] = known != earlier_prune_at_ms.end() ? known->second : now_ms + PRUNE_GRACE_MINUTES * 60'000;
        all_due_ms = std::max(all_due_ms, prune_at_ms_[key]);
    }
    std::vector<FileFinding> out;
    if (request.confirm_prune && now_ms < all_due_ms) {
        request.prune = false;
        retry_at_ms_ = all_due_ms;
        out.push_back(delayed_prune_warning(directory_, missing));
    }

    const resource::ApplyResult result = service.apply(request, author);
    if (!result.errors.empty()) return directory_rejection(directory_, describe(result.errors.front()));
    if (request.prune) prune_at_ms_.clear();
    if (result.has_written) log_info("app", "applied the resource directory", {{"directory", directory_}});
    for (const resource::Difference& change : result.changes)
        if (change.operation != "deleted") applied_.push_back({change.kind, change.tenant, change.name});

    for (const resource::Problem& warning : result.warnings)
        if (warning.index)
            out.push_back({FileFinding::Kind::ignored, files.resources[*warning.index].path, describe(warning)});
    return out;
}

Status ResourceDirectoryComponent::reload() {
    if (directory_.empty()) return {};
    const std::lock_guard applying(apply_mutex_);
    const std::vector<FileFinding> findings = apply();
    const bool is_rejected = !findings.empty() && findings[0].is_error();
    if (is_rejected) retry_at_ms_ = shared_.clock.monotonic_ms() + DIRECTORY_RETRY_MS;
    const std::lock_guard lock(mutex_);
    const std::vector<FileFinding> earlier = std::exchange(findings_, findings);
    if (!is_rejected) return {};
    if (earlier.empty() || earlier[0].cause != findings[0].cause)
        log_warn("app", "a file is not in effect", {{"key", "server.resources_dir"}, {"error", findings[0].message()}});
    return make_error(Code::invalid, "{}", findings[0].message());
}

void ResourceDirectoryComponent::add_status(api::StatusFacts& out) const {
    const std::lock_guard lock(mutex_);
    for (const FileFinding& finding : findings_)
        add_file_problem(finding, out.problems);
}

}  // namespace belfry::app
