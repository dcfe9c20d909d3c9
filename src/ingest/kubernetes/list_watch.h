#pragma once

#include "base/result.h"
#include "http/fetch.h"
#include "ingest/kubernetes/objects.h"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>

namespace belfry::ingest::kubernetes {

/// The objects that one watch covers.
struct Query {
    Kind kind = Kind::pod;
    std::string name_space;  // "" for all
    std::string label_selector, field_selector;
    /// Selects the fields to cache. `Informers` shares only queries with the default.
    Object (*read)(Kind, const JsonView&) = read_object;
    int page_objects = 0;  // 0 for ListWatch::PAGE_OBJECTS

    /// The path and query of the collection, ready for a further parameter.
    [[nodiscard]] std::string target() const;
};

using Objects = std::map<std::string, std::shared_ptr<const Object>>;  // by object_key

/// Ends the error for a custom resource that the cluster does not define.
inline constexpr std::string_view CRD_MISSING = "the CustomResourceDefinition is not installed";

/// Sends one authenticated request to the API server.
using Transport = std::function<Result<http::FetchResponse>(http::FetchRequest)>;

/// A cache of the objects of one query, kept current by listing and watching. It keeps its objects through every failure.
/// One thread calls `step`; any thread reads.
class ListWatch {
  public:
    explicit ListWatch(Query query) : query_(std::move(query)) {}

    /// Lists if necessary, then runs one watch for at most `watch_s` seconds. After an error, the next step lists again.
    [[nodiscard]] Status step(const Transport& transport, int64_t watch_s);
    /// The pause that the API server requested with the last error, or 0.
    [[nodiscard]] int64_t retry_after_ms() const { return retry_after_ms_; }

    struct State {
        bool synced = false;   // a list has completed
        uint64_t version = 0;  // changes with the objects
        std::string error;
    };
    [[nodiscard]] State state() const;
    /// Adds the current objects to `out`.
    void copy_to(Objects& out) const;
    /// By object_key; nullptr if there is no such object.
    [[nodiscard]] std::shared_ptr<const Object> find(const std::string& key) const;

    static constexpr int PAGE_OBJECTS = 500;
    static constexpr uint64_t PAGE_BYTES_MAX = 256ULL << 20;
    static constexpr size_t EVENT_BYTES_MAX = 16 << 20;  // etcd stores at most 1.5 MiB per object by default
    static constexpr int64_t LIST_TIMEOUT_MS = 65'000;   // the API server ends a request after 60 s
    static constexpr int64_t WATCH_GRACE_MS = 15'000;    // after the time at which the server should have ended it

  private:
    [[nodiscard]] Status list(const Transport& transport);
    [[nodiscard]] Status watch(const Transport& transport, int64_t seconds);
    [[nodiscard]] Status apply_event(std::string_view line);
    [[nodiscard]] Error rejection(const http::FetchResponse& response);
    void set_error(std::string error);

    const Query query_;
    std::string resource_version_;  // "" if the next step must list
    int64_t retry_after_ms_ = 0;

    mutable std::mutex mutex_;  // guards both below; the thread in `step` reads them without it
    Objects objects_;
    State state_;
};

}  // namespace belfry::ingest::kubernetes
