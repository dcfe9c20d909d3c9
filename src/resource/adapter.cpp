#include "resource/adapter.h"

#include "resource/secrets.h"
#include "resource/transaction.h"

#include <functional>

namespace belfry::resource {
namespace {

Result<std::optional<catalog::Document>> existing_document(const Lookup& lookup,
                                                           const Kind& kind,
                                                           std::string_view tenant,
                                                           std::string_view id) {
    auto found = TRY(lookup.by_id(kind, tenant, id));
    if (!found) return make_error(Code::not_found, "{} {:.100} not found", kind.name, id);
    return found;
}

/// A retry means that another writer has made progress, so the loop needs no limit.
Status transact(catalog::Changes& changes,
                const Kind& kind,
                const http::Identity& author,
                bool is_exclusive,
                const std::function<Status(Transaction&)>& stage) {
    for (;;) {
        auto lock = is_exclusive ? changes.lock_for_transaction() : std::unique_lock<std::mutex>();
        Transaction transaction(changes, author);
        TRY(stage(transaction));
        const bool is_written = TRY(transaction.commit(!kind.avoids_batches));
        lock = {};
        if (is_written) return transaction.notify();
    }
}

}  // namespace

Result<catalog::Document> save(catalog::Changes& changes, const Kind& kind, const SaveRequest& request) {
    if (!request.spec.is_object()) return make_error(Code::invalid, "the body must be a JSON object");
    http::Identity author = request.author;
    author.tenant = tenant_of(kind, author.tenant);
    const std::string name =
        kind.naming == Naming::singleton ? std::string(SINGLETON_NAME) : request.spec.string_or("name", "");
    catalog::Document saved;
    const auto stage = [&](Transaction& transaction) -> Status {
        std::optional<catalog::Document> before;
        if (!request.id.empty())
            before = TRY(existing_document(transaction.lookup(), kind, author.tenant, request.id));
        else if (kind.naming != Naming::named)
            before = TRY(transaction.lookup().by_name(kind, author.tenant, name));
        if (before) TRY(catalog::Changes::check_revision(*before, request.revision));
        Draft draft = transaction.draft(author, before);
        draft.spec = request.spec;
        draft.is_declared = false;
        std::vector<FieldError> errors;
        restore_secrets(kind, draft, errors);
        if (!errors.empty()) return make_error(Code::invalid, "{} {}", errors.front().field, errors.front().message);
        TRY(build_document(kind, name, draft));
        TRY(transaction.save(kind, draft));
        if (before && before->name != draft.document.name) TRY(changes.check_references(*before, draft.catalog));
        saved = std::move(draft.document);
        if (request.warnings != nullptr) *request.warnings = std::move(draft.warnings);
        return {};
    };
    // Concurrent saves share a WAL commit, unless a limit requires counting them.
    TRY(transact(changes, kind, author, kind.per_tenant_max != SIZE_MAX, stage));
    return saved;
}

Result<catalog::Document> save_body(catalog::Changes& changes, const Kind& kind, const http::Request& request) {
    const Result<JsonView> body = JsonView::parse(request.body);
    if (!body.ok()) return make_error(Code::invalid, "the body is not JSON: {}", body.error().message);
    const auto id = request.path_params.find("id");
    return save(changes, kind, {request.identity, *body, id == request.path_params.end() ? "" : id->second});
}

Status remove(catalog::Changes& changes, const Kind& kind, const http::Identity& author, std::string_view id) {
    return transact(changes, kind, author, true, [&](Transaction& transaction) -> Status {
        const auto before = TRY(existing_document(transaction.lookup(), kind, tenant_of(kind, author.tenant), id));
        Draft draft = transaction.draft(author, before);
        draft.is_declared = false;
        TRY(transaction.remove(kind, draft));
        return changes.check_references(*before, draft.catalog);
    });
}

Result<http::Response> remove_response(catalog::Changes& changes, const Kind& kind, const http::Request& request) {
    TRY(remove(changes, kind, request.identity, request.path_params.at("id")));
    return http::empty_response();
}

}  // namespace belfry::resource
