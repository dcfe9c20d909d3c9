#pragma once

#include "catalog/catalog.h"

#include <memory>
#include <mutex>
#include <string_view>
#include <vector>

namespace belfry::fleet {

/// The catalog documents of kind `T::KIND`, parsed by `T::from_document` when any of them has changed. A document that cannot
/// be parsed is omitted. Any thread.
template <typename T>
class ParsedDocuments {
  public:
    explicit ParsedDocuments(const catalog::Catalog& catalog) : catalog_(catalog) {}

    /// Of all tenants, ordered by document ID.
    [[nodiscard]] std::shared_ptr<const std::vector<T>> all() const {
        const std::lock_guard lock(mutex_);
        std::shared_ptr<const catalog::Documents> documents = catalog_.snapshot()->documents(T::KIND);
        if (parsed_ && documents == documents_) return parsed_;
        auto parsed = std::make_shared<std::vector<T>>();
        for (const auto& entry : *documents)
            if (Result<T> one = T::from_document(*entry.second); one.ok()) parsed->push_back(*std::move(one));
        documents_ = std::move(documents);
        return parsed_ = std::move(parsed);
    }

    /// `not_found` if the tenant has no such document.
    [[nodiscard]] Result<T> find(std::string_view tenant, std::string_view id) const {
        const auto snapshot = catalog_.snapshot();
        if (const catalog::Document* document = snapshot->document(T::KIND, id, tenant))
            return T::from_document(*document);
        return make_error(Code::not_found, "there is no {} with the ID '{:.100}'", T::KIND, id);
    }

  private:
    const catalog::Catalog& catalog_;  // outlives this
    mutable std::mutex mutex_;         // guards both below
    mutable std::shared_ptr<const catalog::Documents> documents_;
    mutable std::shared_ptr<const std::vector<T>> parsed_;
};

}  // namespace belfry::fleet
