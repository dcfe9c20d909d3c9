#pragma once

#include "query/pxl/source.h"

#include <memory>

namespace belfry::pxl {

/// The base of a source that changes only how another one is scanned.
class SourceWrapper : public TableSource {
  public:
    explicit SourceWrapper(std::shared_ptr<const TableSource> source) : source_(std::move(source)) {}

    [[nodiscard]] std::string_view name() const override { return source_->name(); }
    [[nodiscard]] std::string_view description() const override { return source_->description(); }
    [[nodiscard]] const table::Relation& relation() const override { return source_->relation(); }
    [[nodiscard]] std::optional<int64_t> complete_since_ns() const override { return source_->complete_since_ns(); }
    [[nodiscard]] Status check_open() const override { return source_->check_open(); }
    [[nodiscard]] bool can_pause() const override { return source_->can_pause(); }
    [[nodiscard]] bool can_repeat() const override { return source_->can_repeat(); }

  protected:
    [[nodiscard]] const TableSource& wrapped() const { return *source_; }

  private:
    const std::shared_ptr<const TableSource> source_;
};

}  // namespace belfry::pxl
