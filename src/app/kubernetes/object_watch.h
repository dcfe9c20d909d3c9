#pragma once

#include "app/configuration/file_report.h"
#include "ingest/kubernetes/informer.h"

#include <string>
#include <vector>

namespace belfry::app {

/// Watches the Kubernetes objects of one kind that configure Belfry. Never waits for the API server. One thread at a time.
class ObjectWatch {
  public:
    struct Options {
        std::string kubeconfig;
        ingest::kubernetes::Kind kind;
        std::vector<std::string> namespaces;       // empty for all
        std::vector<std::string> label_selectors;  // an object must match one of them
    };
    struct Snapshot {
        ingest::kubernetes::Objects objects;
        bool is_complete = true;  // otherwise, a missing object may still exist
        std::vector<FileFinding> findings = {};
    };

    ObjectWatch(Clock& clock, Options options);

    /// True if the snapshot may have changed since the last call.
    [[nodiscard]] bool poll();
    [[nodiscard]] Snapshot snapshot() const;

    static constexpr int64_t POLL_MS = 1'000;

  private:
    ingest::kubernetes::InformerList informers_;
    ingest::kubernetes::ListWatch::State polled_;
};

}  // namespace belfry::app
