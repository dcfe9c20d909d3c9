#pragma once

#include "query/blob_source.h"
#include "query/log_store_source.h"
#include "query/metric_store_exemplars.h"
#include "query/metric_store_source.h"
#include "query/trace_store_source.h"
#include "store/blob/blob_store.h"
#include "store/log/log_store.h"
#include "store/metric/metric_store.h"
#include "store/trace/trace_store.h"
#include "support/temp_dir.h"

#include <memory>

namespace belfry::tests {

/// One empty store of each kind, and the sources that read them.
struct StoredSources {
    static constexpr int64_t NOW_MS = 1'790'000'000'000;

    template <typename Store>
    std::unique_ptr<Store> open(const char* name) {
        return Store::open(real_file_system(), clock, {dir.path() + name, {}, {}}).value();
    }

    TempDir dir;
    ManualClock clock{NOW_MS};
    const std::unique_ptr<store::MetricStore> metric_store = open<store::MetricStore>("/metrics");
    const std::unique_ptr<store::TraceStore> trace_store = open<store::TraceStore>("/traces");
    const std::unique_ptr<store::LogStore> log_store = open<store::LogStore>("/logs");
    const std::unique_ptr<store::BlobStore> blob_store = open<store::BlobStore>("/blobs");
    const query::MetricStoreSource metrics{*metric_store};
    const query::MetricStoreExemplars exemplars{*metric_store, [] {}};
    const query::TraceStoreSource traces{*trace_store, [] {}};
    const query::LogStoreSource logs{*log_store, [] {}};
    const query::BlobSource blobs = query::blob_source_of(*blob_store, [] {});
};

}  // namespace belfry::tests
