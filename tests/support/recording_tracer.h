#pragma once

#include "query/pxl/tracer.h"

namespace belfry::tests {

/// Records what scripts deploy.
struct RecordingTracer final : pxl::Tracer {
    Result<pxl::TracepointStatus> upsert(const pxl::TracepointSpec& spec) override {
        specs.push_back(spec);
        return pxl::TracepointStatus{.name = spec.name};
    }
    Result<pxl::TracepointStatus> remove(std::string_view) override { return pxl::TracepointStatus{}; }
    [[nodiscard]] std::vector<pxl::TracepointStatus> statuses() const override { return {}; }
    [[nodiscard]] std::vector<std::shared_ptr<const pxl::TableSource>> tables() const override { return {}; }
    [[nodiscard]] std::string kernel_release() const override { return "5.18.3-cloud"; }

    std::vector<pxl::TracepointSpec> specs;
};

}  // namespace belfry::tests
