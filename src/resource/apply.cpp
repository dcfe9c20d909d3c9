#include "resource/difference.h"
#include "resource/ownership.h"
#include "resource/schema.h"
#include "resource/secrets.h"
#include "resource/service.h"
#include "resource/transaction.h"

#include <algorithm>
#include <map>
#include <set>

namespace belfry::resource {
namespace {

constexpr int APPLY_ATTEMPTS_MAX = 5;
constexpr size_t SOURCE_BYTES_MAX = 1024;  // of a set's name or a file's path

/// A resource that the request names or prunes.
struct Target {
    std::optional<size_t> index;  // none if it is pruned
    const Kind* kind = nullptr;
    http::Identity author = {};
    std::string name = {};
    std::optional<catalog::Document> before = {};
    std::optional<OwnerRecord> owner = {};  // of `before`
    bool deletes = false;
    Difference outcome = {};
};

/// Attributes a hook's error to the field that it begins with.
FieldError attribute_error(const Kind& kind, const std::string& message) {
    const size_t start = message.starts_with('"') ? 1 : 0;
    const std::string path = message.substr(start, message.find_first_of("\": ", start) - start);
    const std::string top = path.substr(0, path.find_first_of(".["));
    if (top != "name" && std::ranges::count(kind.fields, top, &Field::name) == 0) return {"", message};
    return {path, message.substr(std::min(message.find_first_not_of(": ", 2 * start + path.size()), message.size()))};
}

/// Stages one apply request. All references outlive this.
class Planner {
  public:
    Planner(const Service& service,
            const Kinds& kinds,
            const ApplyRequest& request,
            const http::Identity& caller,
            Transaction& transaction)
        : service_(service), kinds_(kinds), request_(request), caller_(caller), transaction_(transaction) {}

    ApplyResult plan() {
        for (size_t i = 0; i < request_.resources.size(); ++i) {
            Target target{.index = i, .deletes = request_.resources[i].deletes};
            if (identify(target)) targets_.push_back(std::move(target));
        }
        if (request_.prune && result_.errors.empty()) report({}, find_pruned());
        for (const auto& kind : kinds_)
            for (Target& target : targets_)
                if (target.kind == kind.get() && !target.deletes) report(target, save(target));
        for (auto kind = kinds_.rbegin(); kind != kinds_.rend() && result_.errors.empty(); ++kind)
            for (Target& target : targets_)
                if (target.kind == kind->get()) report(target, target.deletes ? remove(target) : check_rename(target));
        if (result_.errors.empty()) report({}, check_prune_confirmed());
        std::ranges::stable_sort(result_.errors, {}, [](const Problem& one) { return one.index.value_or(SIZE_MAX); });
        if (result_.errors.empty())
            for (Target& target : targets_)
                result_.changes.push_back(std::move(target.outcome));
        return std::move(result_);
    }

  private:
    bool report(const Target& target, const Status& status, bool is_denied = false) {
        if (status.ok()) return true;
        FieldError error{"", status.error().message};
        if (target.kind != nullptr && target.index) error = attribute_error(*target.kind, error.message);
        if (target.kind != nullptr && !target.index)
            error.message = fmt::format("cannot prune {} '{}': {}", target.kind->name, target.name, error.message);
        result_.errors.push_back({target.index, error.field, error.message, status.error().code, is_denied});
        return false;
    }

    bool report_fields(const Target& target, const std::vector<FieldError>& errors) {
        for (const FieldError& error : errors)
            result_.errors.push_back({target.index, error.field, error.message});
        return errors.empty();
    }

    bool authorize(Target& target, const std::string& tenant) {
        target.author = caller_;
        target.author.tenant = tenant;
        if ((!caller_.tenant_bound || tenant == caller_.tenant) && service_.may_write(*target.kind, caller_))
            return true;
        return report(target,
                      make_error(Code::invalid, "permission denied: this requires {} in tenant {}",
                                 target.kind->write.action().name, tenant),
                      true);
    }

    [[nodiscard]] References references(const Target& target) const {
        return {kinds_, transaction_.lookup(), target.author.tenant};
    }

    bool identify(Target& target) {
        const JsonView& resource = request_.resources[*target.index].resource;
        if (!resource.is_object()) return report_fields(target, {{"", "a resource must be a map with kind and name"}});
        const auto kind = service_.kind(resource.string_or("kind", ""));
        if (!kind.ok()) return report_fields(target, {{"kind", kind.error().message}});
        target.kind = find_kind(kinds_, (*kind)->name);
        const std::vector<Field> fields = common_fields(*target.kind);
        JsonWriter given;
        given.begin_object();
        for (const Field& field : fields)
            given.key(field.name).raw(resource.get(field.name).dump());
        std::vector<FieldError> errors;
        const JsonView head = check_fields(fields, json_view(given.end_object().text()), errors);
        const std::string tenant = head.string_or("tenant", tenant_of(*target.kind, caller_.tenant));
        if (!catalog::Changes::is_tenant_name(tenant))
            errors.push_back({"tenant", "must have 1 to 64 characters from A-Z a-z 0-9 _ - ."});
        else if (tenant != tenant_of(*target.kind, tenant))
            errors.push_back({"tenant", "must be " + target.kind->fixed_tenant + " for this kind"});
        target.name = head.string_or("name", "");
        return report_fields(target, errors) && authorize(target, tenant) && report(target, load(target, head));
    }

    Status claim(const Target& target, const std::string& name) {
        const auto [first, is_new] =
            claimed_.try_emplace(catalog::name_key(target.kind->name, target.author.tenant, name), *target.index);
        if (is_new) return {};
        const std::string& file = request_.resources[first->second].file;
        return make_error(Code::invalid, "name: {} '{}' is defined twice{}{}", target.kind->name, name,
                          file.empty() ? "" : ", first in ", file);
    }

    Status load(Target& target, const JsonView& head) {
        if (request_.resources[*target.index].file.size() > SOURCE_BYTES_MAX)
            return make_error(Code::invalid, "the file's path is longer than {} bytes", SOURCE_BYTES_MAX);
        TRY(claim(target, target.name));
        target.before = TRY(transaction_.lookup().by_name(*target.kind, target.author.tenant, target.name));
        if (const std::string former = head.string_or("renamed_from", ""); !target.before && !former.empty()) {
            TRY(claim(target, former));
            target.before = TRY(transaction_.lookup().by_name(*target.kind, target.author.tenant, former));
        }
        if (target.deletes && !target.before)
            return make_error(Code::not_found, "there is no {} named '{}'", target.kind->name, target.name);
        if (target.before) target.owner = OwnerRecord::find(transaction_.lookup().snapshot, *target.before);
        const int64_t current = target.before ? target.before->updated_ms : 0;
        const int64_t expected = head.int_or("revision", current);
        if (expected == current) return {};
        return make_error(Code::conflict, "the {} '{}' {}", target.kind->name, target.name,
                          expected == 0 ? "already exists" : "has changed since you loaded it");
    }

    [[nodiscard]] bool is_own(const OwnerRecord& owner) const {
        return owner.set == request_.set && owner.set_tenant == caller_.tenant;
    }

    Status find_pruned() {
        const Lookup lookup = transaction_.lookup();
        std::set<std::string> retained;  // the IDs of this set's records whose resources the request names
        for (const Target& target : targets_)
            if (target.owner && is_own(*target.owner)) retained.insert(OwnerRecord::id_for(*target.before));
        for (const auto records = lookup.snapshot.documents(OwnerRecord::KIND); const auto& entry : *records) {
            const catalog::Document& record = *entry.second;
            if (retained.contains(record.id) || !is_own(OwnerRecord::from_document(record))) continue;
            for (const auto& kind : kinds_) {
                const std::string prefix =
                    OwnerRecord::id_for({.kind = std::string(kind->document_kind()), .tenant = record.tenant});
                if (!record.id.starts_with(prefix)) continue;
                Target target{.kind = kind.get(), .deletes = true};
                target.before = TRY(lookup.by_id(*kind, record.tenant, record.id.substr(prefix.size())));
                if (target.before) target.owner = OwnerRecord::find(lookup.snapshot, *target.before);
                if (!target.owner) {
                    TRY(transaction_.add({catalog::RemoveDocument{record.kind, record.id}}));
                    continue;
                }
                if (caller_.tenant_bound && record.tenant != caller_.tenant) continue;
                target.name = name_of(*kind, *target.before);
                if (!claimed_.contains(catalog::name_key(kind->name, record.tenant, target.name)) &&
                    authorize(target, record.tenant))
                    targets_.push_back(std::move(target));
            }
        }
        return {};
    }

    /// A request cannot show that it has all of a set's files: their paths are relative, so different files can share one.
    [[nodiscard]] Status check_prune_confirmed() const {
        if (request_.confirm_prune || request_.dry_run) return {};
        std::string pruned;
        for (const Target& target : targets_) {
            if (target.index || !target.owner || target.outcome.operation == "kept") continue;
            pruned += fmt::format("{}{} '{}'", pruned.empty() ? "" : ", ", target.kind->name, target.name);
            if (!target.owner->file.empty()) pruned += fmt::format(" ({})", target.owner->file);
        }
        if (pruned.empty()) return {};
        return make_error(Code::conflict,
                          "pruning would delete {}; pass all files of set '{}', or confirm with --yes (confirm_prune)",
                          pruned, request_.set);
    }

    void skip(Target& target, std::string_view operation) const {
        target.outcome = {std::string(target.kind->name), target.author.tenant, target.name, operation};
    }

    void keep_manual_edit(Target& target) {
        skip(target, "kept");
        result_.warnings.push_back({target.index, "",
                                    fmt::format("{} '{}' was edited by {} and is kept; use --force to discard the edit",
                                                target.kind->name, target.name, editor_of(target))});
    }

    static std::string editor_of(const Target& target) {
        return target.before->updated_by.empty() ? "a user" : target.before->updated_by;
    }

    /// False after reporting errors.
    bool build(const Target& target, Draft& draft) {
        const Kind& kind = *target.kind;
        std::vector<std::string_view> head = {"kind"};
        for (const Field& field : common_fields(kind))
            head.push_back(field.name);
        std::vector<FieldError> errors;
        const JsonView checked = check_fields(kind.fields, request_.resources[*target.index].resource, errors, head);
        if (!report_fields(target, errors)) return false;
        FieldEdits edits = references(target).resolve(kind, checked, errors);
        edits.emplace_back("name", json_string(target.name));
        draft.spec = with_fields(checked, edits);
        restore_secrets(kind, draft, errors);
        if (!report_fields(target, errors)) return false;
        const Status built = build_document(kind, target.name, draft);
        if (!report(target, built, draft.is_denied)) return false;
        for (const std::string& warning : draft.warnings)
            result_.warnings.push_back({target.index, "", warning});
        const std::string stored_name = name_of(kind, draft.document);
        if (stored_name == target.name) return true;
        return report_fields(target, {{"name", fmt::format("must be written as '{}'", stored_name)}});
    }

    [[nodiscard]] bool is_incomplete(const std::string& file) const {
        return std::ranges::count(request_.incomplete_files, file) > 0;
    }

    /// Some editors never write a final newline, so only a file that has lost it is suspect.
    [[nodiscard]] bool may_be_cut_short(const Target& target) const {
        const std::string& file = request_.resources[*target.index].file;
        const size_t next = *target.index + 1;
        const bool is_last = next == request_.resources.size() || request_.resources[next].file != file;
        return is_last && target.owner->file == file && target.owner->was_file_complete && is_incomplete(file);
    }

    Status save(Target& target) {
        const Kind& kind = *target.kind;
        Draft draft = transaction_.draft(target.author, target.before);
        if (!build(target, draft)) {
            // Nothing will be written. A placeholder prevents a second error in everything that refers to this resource.
            catalog::Document placeholder = new_document(kind, target.author.tenant, target.name);
            placeholder.json = "{}";
            if (!target.before) (void)transaction_.add({std::move(placeholder)});
            return {};
        }
        const ParsedResource before = parse_resource(kind, draft.before);
        const ParsedResource after = parse_resource(kind, &draft.document);
        const std::string wanted = fingerprint(kind, after);
        const std::string current = target.before ? fingerprint(kind, before) : "";
        const std::optional<OwnerRecord>& owner = target.owner;
        if (owner && !request_.set.empty() && !request_.force) {
            if (!is_own(*owner))
                return make_error(Code::conflict,
                                  "it belongs to set '{}' of tenant {} ({}); use --force to take it over", owner->set,
                                  owner->set_tenant, owner->file);
            if (wanted != owner->fingerprint && may_be_cut_short(target))
                return make_error(
                    Code::conflict,
                    "{} now ends within a line, so it may be truncated; restore it, or if it is complete, "
                    "end it with a newline",
                    owner->file);
            if (current != owner->fingerprint && current != wanted) {
                if (wanted != owner->fingerprint)
                    return make_error(Code::conflict,
                                      "the file has changed, and {} has also edited this resource; copy the edit into "
                                      "the file, or use --force",
                                      editor_of(target));
                keep_manual_edit(target);
                return {};
            }
        }
        if (wanted == current && !draft.has_hidden_change) {
            skip(target, "unchanged");
            draft.document = *target.before;
            TRY(transaction_.add(std::move(draft.related)));
        } else {
            TRY(transaction_.save(kind, draft));
            target.outcome = difference(references(target), kind, before, after, true);
        }
        if (request_.set.empty()) return {};
        const std::string& file = request_.resources[*target.index].file;
        const OwnerRecord record{request_.set, caller_.tenant, file, wanted, !is_incomplete(file)};
        return transaction_.add({record.to_document(draft.document)});
    }

    /// Call this only after all changes to the kinds that refer to the target are staged.
    Status check_former_name(const Target& target) {
        const auto [referrers, is_first] = referrers_.try_emplace({target.kind, target.author.tenant});
        if (is_first) referrers->second = TRY(references(target).referrers(*target.kind));
        return check_unused(referrers->second, name_of(*target.kind, *target.before));
    }

    /// References that store an ID follow a rename; the others must change in the same apply.
    Status check_rename(const Target& target) {
        const bool is_renamed =
            target.outcome.operation == "updated" && name_of(*target.kind, *target.before) != target.name;
        return is_renamed ? check_former_name(target) : Status();
    }

    Status remove(Target& target) {
        const Kind& kind = *target.kind;
        Draft draft = transaction_.draft(target.author, target.before);
        const ParsedResource before = parse_resource(kind, draft.before);
        if (!target.index && !request_.force && target.owner &&
            target.owner->fingerprint != fingerprint(kind, before)) {
            keep_manual_edit(target);
            return {};
        }
        if (!target.index && target.owner && is_incomplete(target.owner->file))
            return make_error(Code::conflict,
                              "{} is empty or ends within a line, so it may be truncated; restore it, or if it is "
                              "complete, end it with a newline or write [] for no resources",
                              target.owner->file);
        TRY(check_former_name(target));
        target.outcome = difference(references(target), kind, before, {}, true);
        draft.related.emplace_back(
            catalog::RemoveDocument{std::string(OwnerRecord::KIND), OwnerRecord::id_for(*target.before)});
        const Status removed = transaction_.remove(kind, draft);
        report(target, removed, draft.is_denied);
        for (const std::string& warning : draft.warnings)
            result_.warnings.push_back({target.index, "", warning});
        return {};
    }

    const Service& service_;
    const Kinds& kinds_;
    const ApplyRequest& request_;
    const http::Identity& caller_;
    Transaction& transaction_;
    std::vector<Target> targets_;
    std::map<std::string, size_t> claimed_;                               // the index of each input, by `name_key`
    std::map<std::pair<const Kind*, std::string>, Referrers> referrers_;  // by kind and tenant
    ApplyResult result_;
};

ApplyResult failed_apply(const Error& error) {
    return {.errors = {{std::nullopt, "", error.message, error.code}}};
}

}  // namespace

ApplyResult Service::apply(const ApplyRequest& request, const http::Identity& caller) const {
    if (request.prune && request.set.empty()) return failed_apply({Code::invalid, "pruning requires a set"});
    if (request.set.size() > SOURCE_BYTES_MAX)
        return failed_apply(make_error(Code::invalid, "the set's name is longer than {} bytes", SOURCE_BYTES_MAX));
    const Kinds all = kinds();
    for (int attempt = 0; attempt < APPLY_ATTEMPTS_MAX; ++attempt) {
        auto lock = request.dry_run ? std::unique_lock<std::mutex>() : changes_.lock_for_transaction();
        Transaction transaction(changes_, caller);
        ApplyResult result = Planner(*this, all, request, caller, transaction).plan();
        if (!result.errors.empty() || request.dry_run || transaction.is_empty()) return result;
        const Result<bool> committed = transaction.commit();
        if (!committed.ok()) return failed_apply(committed.error());
        if (!*committed) continue;
        lock.unlock();
        result.has_written = true;
        if (const Status done = transaction.notify(); !done.ok())
            result.warnings.push_back({std::nullopt, "", done.error().message});
        return result;
    }
    return failed_apply({Code::conflict, "other requests keep changing these resources; retry"});
}

}  // namespace belfry::resource
