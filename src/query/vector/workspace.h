#pragma once

#include "query/annotations.h"
#include "query/context.h"
#include "query/vector/labels.h"
#include "query/workers.h"

namespace belfry::query {

/// What the operations of one running query share: its context, the threads that help it, what it wants to tell its user,
/// and the labels it makes. Rows that operations return live no longer than this. One thread calls operations; rows may
/// then be read by several.
class Workspace {
  public:
    /// Both outlive this.
    Workspace(Context& context, Workers& workers) : context_(context), workers_(workers) {}
    Workspace(const Workspace&) = delete;
    Workspace& operator=(const Workspace&) = delete;

    [[nodiscard]] Context& context() const { return context_; }
    [[nodiscard]] Budget& budget() const { return context_; }
    [[nodiscard]] Workers& workers() const { return workers_; }
    [[nodiscard]] Annotations& annotations() { return annotations_; }
    [[nodiscard]] LabelArena& arena() { return arena_; }

  private:
    Context& context_;
    Workers& workers_;
    Annotations annotations_;
    LabelArena arena_;
};

}  // namespace belfry::query
