#pragma once

#include "api/trace_api.h"
#include "query/blob_source.h"

namespace belfry::api {

struct BlobParts {
    TraceApiParts traces;
    query::BlobSource blobs;
};

/// GET /api/v1/belfry/blobs/KEY, GET /api/v1/belfry/blobs?trace=ID&span=ID: what a trace or a span has, with the begin of each
/// text; and Haystack's BlobAgent/read and /readBlobAsString with its pages' links, /getBlob/KEY.
void add_blob_routes(http::Router& router, const BlobParts& parts);

}  // namespace belfry::api
