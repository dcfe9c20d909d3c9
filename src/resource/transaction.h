#pragma once

#include "catalog/changes.h"
#include "resource/documents.h"

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace belfry::resource {

/// Changes that are staged on a private copy of the catalog, and then written as one record. One thread.
class Transaction {
  public:
    /// `changes` and all kinds that are passed later outlive this.
    Transaction(catalog::Changes& changes, const http::Identity& author);

    /// Includes what is staged.
    [[nodiscard]] Lookup lookup() const { return {changes_.catalog(), staged_}; }
    [[nodiscard]] bool is_empty() const { return definitions_.empty(); }

    /// A draft whose document is `before`. Both arguments outlive it.
    [[nodiscard]] Draft draft(const http::Identity& author, const std::optional<catalog::Document>& before) const;
    /// Stages a draft that `build_document` has completed, and sets its document's timestamps.
    [[nodiscard]] Status save(const Kind& kind, Draft& draft);
    /// Runs the kind's `remove` hook and stages the deletion.
    [[nodiscard]] Status remove(const Kind& kind, Draft& draft);
    /// Stages those that change something.
    [[nodiscard]] Status add(std::vector<catalog::Definition> definitions);

    /// False if a concurrent change has invalidated it: nothing was written, and a new transaction may retry.
    /// Unless `is_atomic`, each change is its own record, and only the first is checked for concurrent changes.
    [[nodiscard]] Result<bool> commit(bool is_atomic = true);
    /// Calls all `after_commit` hooks, and returns the first error.
    [[nodiscard]] Status notify() const;

  private:
    /// Its JSON must be canonical.
    [[nodiscard]] Status put_document(catalog::Document& document);
    [[nodiscard]] Status put_dashboard(catalog::Document& document);
    [[nodiscard]] Status count_new(const Kind& kind, const std::string& tenant);
    void stage(catalog::Definition definition);
    void record(const Kind& kind, const Draft& draft, bool exists);

    catalog::Changes& changes_;
    const std::string by_;
    const int64_t now_ms_;
    const std::shared_ptr<const catalog::Snapshot> base_;
    catalog::Snapshot staged_;
    std::vector<catalog::Definition> definitions_;
    std::map<const Kind*, std::vector<Edit>> edits_;
    std::map<std::pair<const Kind*, std::string>, size_t> counts_;  // by kind and tenant
};

/// Turns `draft.spec` into `draft.document`, with the kind's `build` hook if it has one.
[[nodiscard]] Status build_document(const Kind& kind, const std::string& name, Draft& draft);

}  // namespace belfry::resource
