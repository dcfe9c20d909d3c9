#pragma once

#include "app/component.h"
#include "datapath/blobs.h"
#include "datapath/traces.h"

namespace belfry::app {

/// The routes that ingest and return request and response bodies.
class BlobApiComponent final : public Component {
  public:
    BlobApiComponent(Shared& shared, datapath::Blobs& blobs, datapath::Traces& traces)
        : shared_(shared), blobs_(blobs), traces_(traces) {}

    [[nodiscard]] Status open() override;
    void add_routes(http::Router& router) override;

  private:
    Shared& shared_;
    datapath::Blobs& blobs_;
    datapath::Traces& traces_;
    ingest::ReceiverStats* stats_ = nullptr;
};

}  // namespace belfry::app
