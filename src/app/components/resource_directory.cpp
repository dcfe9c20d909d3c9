#include "app/components/resource_directory.h"

#include "base/file_signature.h"
#include "base/log.h"
#include "base/text.h"
#include "resource/files.h"
#include "resource/ownership.h"
#include "resource/references.h"
#include "resource/schema.h"
#include "resource/service.h"

#include <algorithm>
#include <set>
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

/// The files that own resources but no longer define any. None if the request deletes nothing, as after moving a file.
std::set<std::string> files_to_prune(const resource::Service& service,
                                     const catalog::Snapshot& snapshot,
                                     resource::ApplyRequest request,
                                     const http::Identity& author) {
    std::set<std::string> out;
    const auto records = snapshot.documents(resource::OwnerRecord::KIND);
    for (const auto& entry : *records) {
        const resource::OwnerRecord owner = resource::OwnerRecord::from_document(*entry.second);
        if (owner.set == request.set && owner.set_tenant == author.tenant) out.insert(owner.file);
    }
    for (const resource::Input& input : request.resources)
        out.erase(input.file);
    if (out.empty()) return out;
    request.dry_run = true;
    const resource::ApplyResult plan = service.apply(request, author);
    if (std::ranges::none_of(plan.changes, [](const resource::Difference& one) { return one.operation == "deleted"; }))
        out.clear();
    return out;
}

FileFinding delayed_prune_warning(const std::string& path) {
    return {FileFinding::Kind::ignored, path,
            fmt::format("the file is missing or defines no resources; pruning waits until the directory is unchanged "
                        "for {} minutes",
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
    const std::string earlier_signature = std::exchange(applied_signature_, signature());
    const int64_t due_ms = std::exchange(retry_at_ms_, INT64_MAX);
    applied_.clear();
    files.read_path(directory_);
    applied_signature_ += files.referenced_signature;
    referenced_ = files.referenced;
    if (!files.errors.empty()) return directory_rejection(directory_, files.errors.front());

    resource::ApplyRequest request{.set = std::string(DIRECTORY_SET), .prune = true};
    request.confirm_prune = !files.resources.empty();  // an empty directory may be a missing mount
    for (const resource::FileResource& one : files.resources)
        request.resources.push_back({resource::json_view(one.json), one.file});
    const http::Identity author{.role = http::Role::admin, .user = "server.resources_dir"};

    // A file may be missing only during a checkout, and recreating its resources would change IDs and heartbeat URLs.
    const int64_t now_ms = shared_.clock.monotonic_ms();
    const bool is_waiting = earlier_signature == applied_signature_ && due_ms != INT64_MAX;
    const int64_t prune_at_ms = is_waiting ? due_ms : now_ms + PRUNE_GRACE_MINUTES * 60'000;
    const auto snapshot = catalog_.catalog().snapshot();
    std::vector<FileFinding> out;
    for (const std::string& file : files_to_prune(service, *snapshot, request, author)) {
        const std::string path = fmt::format("{}/{}", directory_, file);
        if (const Result<std::string> text = read_text(path, resource::FILE_BYTES_MAX); text.ok() && text->empty())
            return directory_rejection(directory_,
                                       path + ": the file is empty; restore it, or remove it to delete its resources");
        if (request.confirm_prune && now_ms < prune_at_ms) out.push_back(delayed_prune_warning(path));
    }
    request.prune = out.empty();
    if (!request.prune) retry_at_ms_ = prune_at_ms;

    const resource::ApplyResult result = service.apply(request, author);
    const auto describe = [&](const resource::Problem& problem) {
        return files.describe(problem.index.value_or(SIZE_MAX), problem.field, problem.message);
    };
    if (!result.errors.empty()) return directory_rejection(directory_, describe(result.errors.front()));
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
