#include "resource/transaction.h"

#include <algorithm>

namespace belfry::resource {
namespace {

/// As the catalog stores it. It is parsed one level deeper, as in its WAL record, so that every node can decode that.
Result<std::string> canonical_json(const std::string& json) {
    const JsonView value = TRY(JsonView::parse("[" + json + "]")).at(0);
    if (!value.is_object()) return make_error(Code::invalid, "a resource must be an object");
    return value.dump();
}

}  // namespace

Status build_document(const Kind& kind, const std::string& name, Draft& draft) {
    draft.document = new_document(kind, draft.author.tenant, name);
    if (draft.before != nullptr) draft.document.id = draft.before->id;
    draft.document.json = json_with_fields(draft.spec, {{"name", ""}});
    return kind.build ? kind.build(draft) : Status();
}

Transaction::Transaction(catalog::Changes& changes, const http::Identity& author)
    : changes_(changes),
      by_(author.user),
      now_ms_(changes.clock().now_ms()),
      base_(changes.catalog().snapshot()),
      staged_(*base_) {}

Draft Transaction::draft(const http::Identity& author, const std::optional<catalog::Document>& before) const {
    return {.catalog = staged_,
            .author = author,
            .now_ms = now_ms_,
            .before = before ? &*before : nullptr,
            .document = before.value_or(catalog::Document())};
}

void Transaction::stage(catalog::Definition definition) {
    catalog::apply_to(staged_, definition);
    definitions_.push_back(std::move(definition));
}

void Transaction::record(const Kind& kind, const Draft& draft, bool exists) {
    Edit& edit = edits_[&kind].emplace_back();
    if (draft.before != nullptr) edit.before = *draft.before;
    if (exists) edit.after = draft.document;
}

Status Transaction::put_document(catalog::Document& document) {
    const catalog::Document* before = staged_.document(document.kind, document.id, document.tenant);
    if (before == nullptr && staged_.documents(document.kind)->contains(document.id))
        return make_error(Code::conflict, "name: '{}' must be unique among all tenants; choose another", document.id);
    TRY(changes_.check_room(staged_, document));
    // The revision must change even within one millisecond.
    const bool is_same_ms = before != nullptr && before->updated_ms == now_ms_;
    document.updated_ms = is_same_ms ? now_ms_ + 1 : now_ms_;
    document.created_ms = before != nullptr ? before->created_ms : now_ms_;
    if (document.updated_by.empty()) document.updated_by = by_;
    stage(document);
    return {};
}

Status Transaction::put_dashboard(catalog::Document& document) {
    const catalog::DashboardHead* head = find_dashboard(staged_, document.tenant, document.id);
    const catalog::DashboardRequest request{dashboard_key(staged_, document.tenant, document.id), document.tenant,
                                            head != nullptr ? head->version : 0, document.json, by_};
    catalog::Dashboard next = TRY(changes_.next_dashboard(staged_, request));
    document = dashboard_document(next);
    stage(std::move(next));
    return {};
}

Status Transaction::count_new(const Kind& kind, const std::string& tenant) {
    if (kind.per_tenant_max == SIZE_MAX) return {};
    const auto [count, is_first] = counts_.try_emplace({&kind, tenant}, 0);
    if (is_first)
        for (const auto documents = staged_.documents(kind.document_kind()); const auto& entry : *documents)
            count->second += entry.second->tenant == tenant ? 1U : 0U;
    if (count->second++ < kind.per_tenant_max) return {};
    return make_error(Code::exhausted, "there are already {} resources of kind {}, which is the limit",
                      kind.per_tenant_max, kind.name);
}

Status Transaction::save(const Kind& kind, Draft& draft) {
    if (draft.before == nullptr) TRY(count_new(kind, draft.document.tenant));
    draft.document.updated_by = by_;
    if (kind.document_kind() == DASHBOARD_DOCUMENT) {
        TRY(put_dashboard(draft.document));
    } else {
        draft.document.json = TRY(canonical_json(draft.document.json));
        TRY(put_document(draft.document));
    }
    record(kind, draft, true);
    return add(std::move(draft.related));
}

Status Transaction::remove(const Kind& kind, Draft& draft) {
    if (kind.remove) TRY(kind.remove(draft));
    if (draft.keeps_document) return save(kind, draft);
    if (kind.document_kind() == DASHBOARD_DOCUMENT) {
        const catalog::DashboardHead* head = find_dashboard(staged_, draft.before->tenant, draft.before->id);
        if (head != nullptr) stage(catalog::RemoveDashboard{head->id, draft.is_declared ? 0 : head->version});
    } else {
        stage(catalog::RemoveDocument{draft.before->kind, draft.before->id});
    }
    record(kind, draft, false);
    return add(std::move(draft.related));
}

Status Transaction::add(std::vector<catalog::Definition> definitions) {
    for (catalog::Definition& definition : definitions) {
        if (auto* document = std::get_if<catalog::Document>(&definition)) {
            document->json = TRY(canonical_json(document->json));
            const catalog::Document* before = staged_.document(document->kind, document->id, document->tenant);
            if (before == nullptr || before->name != document->name || before->json != document->json)
                TRY(put_document(*document));
        } else if (const auto* gone = std::get_if<catalog::RemoveDocument>(&definition);
                   gone == nullptr || staged_.documents(gone->kind)->contains(gone->id)) {
            stage(std::move(definition));
        }
    }
    return {};
}

Result<bool> Transaction::commit(bool is_atomic) {
    for (const auto& [kind, edits] : edits_)
        for (const Edit& edit : edits)
            if (kind->before_commit) TRY(kind->before_commit(edit));
    if (is_atomic || definitions_.empty()) return changes_.make_all(std::move(definitions_), *base_, by_);
    const bool is_written = TRY(changes_.make_all({definitions_.front()}, *base_, by_));
    for (size_t i = 1; is_written && i < definitions_.size(); ++i)
        TRY(changes_.make(std::move(definitions_[i]), by_));
    return is_written;
}

Status Transaction::notify() const {
    Status out;
    for (const auto& [kind, edits] : edits_) {
        Status done = kind->after_commit ? kind->after_commit(edits, by_) : Status();
        if (out.ok()) out = std::move(done);
    }
    return out;
}

}  // namespace belfry::resource
