#pragma once

#include "api/trace_archive.h"
#include "app/component.h"
#include "app/components/catalog.h"
#include "app/components/queries.h"
#include "datapath/logs.h"
#include "datapath/traces.h"

namespace belfry::app {

/// The APIs that read traces: Belfry's own, Tempo's, Jaeger's and Zipkin's, and that of the span metrics.
class TraceApiComponent final : public Component {
  public:
    TraceApiComponent(Shared& shared,
                      datapath::Traces& traces,
                      datapath::Logs& logs,
                      QueryComponent& queries,
                      CatalogComponent& catalog)
        : shared_(shared),
          traces_(traces),
          logs_(logs),
          queries_(queries),
          archive_(catalog.catalog(), catalog.changes()) {}

    void add_routes(http::Router& router) override;

  private:
    Shared& shared_;
    datapath::Traces& traces_;
    datapath::Logs& logs_;
    QueryComponent& queries_;
    const api::TraceArchive archive_;
};

}  // namespace belfry::app
