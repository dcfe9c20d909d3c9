#include "app/components/blob_api.h"

#include "api/haystack/blobs.h"
#include "ingest/haystack/blobs.h"

namespace belfry::app {

Status BlobApiComponent::open() {
    stats_ = &shared_.receivers.add("haystack_blobs", "Request and response bodies", shared_.config.server.listen);
    return {};
}

void BlobApiComponent::add_routes(http::Router& router) {
    const http::HttpConfig& http = shared_.config.http;
    ingest::haystack::register_blob_routes(
        router,
        [this](std::string_view tenant, model::Blob blob) { return blobs_.writer().write(tenant, std::move(blob)); },
        *stats_, {.bytes_max = http.decoded_bytes_max, .ratio_max = http.decoded_ratio_max},
        shared_.config.blob_store.blob_bytes_max);
    if (shared_.config.forward.only) return;
    api::add_blob_routes(
        router, {.traces = {.source = traces_.source(), .clock = shared_.clock, .limits = shared_.config.query},
                 .blobs = blobs_.source()});
}

}  // namespace belfry::app
