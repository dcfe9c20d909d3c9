#pragma once

#include "consumer/stage.h"
#include "store/blob/blob_store.h"

namespace belfry::consumer {

/// Topic `spans` -> blob store, which takes the blobs in it. Its consumer has no decoder: spans are only passed over. The
/// store keeps its position with its data.
class BlobStage final : public Stage {
  public:
    explicit BlobStage(store::BlobStore& store) : store_(store) {}  // outlives this

    [[nodiscard]] std::string_view name() const override { return "blob_store"; }
    /// Most records of its topic are spans, and the store merges its small files.
    [[nodiscard]] bool saves_cheaply() const override { return true; }
    [[nodiscard]] uint64_t stored_offset() const override { return store_.covered_offset(); }
    [[nodiscard]] Status apply(const queue::Record& record, const void* decoded) override;
    [[nodiscard]] Status flush() override { return store_.seal(); }

  private:
    store::BlobStore& store_;
};

}  // namespace belfry::consumer
