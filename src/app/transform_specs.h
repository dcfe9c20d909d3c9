#pragma once

#include "alarm/transform/spec.h"
#include "alarm/transform/transform_config.h"
#include "base/result.h"
#include "catalog/catalog.h"

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

namespace belfry::app {

/// Monasca's specs, JSON a line.
struct TransformTexts {
    std::string pre;
    std::string specs;
};

/// The files of transform.specs_dir, checked; both empty without one.
[[nodiscard]] Result<TransformTexts> read_transform_files(const alarm::TransformConfig& config);

/// The specs of each tenant: of his document in the catalog, else of the files. Any thread.
class TransformSpecBook {
  public:
    using Specs = std::shared_ptr<const alarm::TransformSpecs>;

    /// `catalog` outlives this.
    [[nodiscard]] static Result<std::unique_ptr<TransformSpecBook>> open(const alarm::TransformConfig& config,
                                                                         const catalog::Catalog& catalog);
    [[nodiscard]] bool has_any() const {
        return !specs_->aggregations.empty() || catalog_.snapshot()->documents(catalog::TRANSFORM)->size() > 0;
    }
    [[nodiscard]] const Specs& file_specs() const { return specs_; }
    /// Null when a document cannot be read.
    [[nodiscard]] Specs specs(const std::string& tenant);
    /// {"pre_transform_specs":"<lines>","transform_specs":"<lines>"}
    [[nodiscard]] std::string json(const std::string& tenant) const;
    /// Such a text as it is stored; `invalid` for one that cannot be used.
    [[nodiscard]] static Result<std::string> checked(std::string_view json);

  private:
    TransformSpecBook(const catalog::Catalog& catalog, TransformTexts texts, Specs specs)
        : catalog_(catalog), texts_(std::move(texts)), specs_(std::move(specs)) {}

    const catalog::Catalog& catalog_;
    const TransformTexts texts_;  // of the files
    const Specs specs_;
    std::mutex mutex_;                                           // guards read_
    std::map<std::string, std::pair<std::string, Specs>> read_;  // by tenant: the document's text, and what it says
};

}  // namespace belfry::app
