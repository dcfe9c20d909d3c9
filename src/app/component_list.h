#pragma once

#include "app/component.h"
#include "app/leader_place.h"

#include <atomic>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

namespace belfry::app {

/// The components of a server in the order in which they were opened. They are stopped, and destroyed, from the last to
/// the first. Filled by one thread before others look; that thread also calls what is not for any.
class ComponentList {
  public:
    ComponentList() = default;
    /// Calls `stop`.
    ~ComponentList();
    ComponentList(const ComponentList&) = delete;
    ComponentList& operator=(const ComponentList&) = delete;

    /// Makes a component of `args` and opens it; it lives as long as the list.
    template <typename One, typename... Args>
    [[nodiscard]] Result<One*> open(Args&&... args) {
        auto component = std::make_unique<One>(std::forward<Args>(args)...);
        TRY(component->open());
        One* out = component.get();
        places_.push_back({.always = std::move(component), .leader = nullptr});
        return out;
    }
    /// The same for what only the leader runs. `follow` destroys it, `lead` makes a new one of the same `args` at the same
    /// address: only components of the leader below it may use it directly, others by `for_each` or its place.
    template <typename One, typename... Args>
    [[nodiscard]] Result<One*> open_at_leader(Args&&... args) {
        auto place = std::make_unique<LeaderPlaceOf<One, Args...>>(std::forward<Args>(args)...);
        TRY(place->make());
        place->admit();
        One* out = place->one();
        places_.push_back({.always = nullptr, .leader = std::move(place)});
        return out;
    }

    /// Calls `use` with each component that is there, in order. What only the leader runs stays until `use` returns. Any
    /// thread.
    void for_each(const std::function<void(Component&)>& use) const;
    void add_routes(http::Router& router);
    /// Starts all in order, until `stopping`. `leads`: this node does so from the start on.
    void start(bool leads, const std::atomic<bool>& stopping);

    /// This node leads from now on: makes, opens and starts what only the leader runs, and tells the others. After an
    /// error all is as before.
    [[nodiscard]] Status lead();
    /// It does not any more: from the last to the first, each once nobody uses it.
    void follow();

    /// Returns when every consumer has applied what was accepted before. Any thread.
    [[nodiscard]] Status catch_up() const;
    /// Calls `reload` of all, also after one has failed; gives all errors in one. Any thread.
    [[nodiscard]] Status reload() const;
    /// The files of all in `request.directory`, which is made. Any thread.
    [[nodiscard]] Status copy_to(FileSystem& files, const SnapshotRequest& request) const;
    void stop();
    /// Whether `stop` has begun. Any thread.
    [[nodiscard]] bool is_stopping() const { return stopped_; }

  private:
    struct Place {
        std::unique_ptr<Component> always;    // on all nodes
        std::unique_ptr<LeaderPlace> leader;  // or only where it leads
        void use(const std::function<void(Component&)>& use) const;
    };
    [[nodiscard]] Status make_for_leader();

    std::vector<Place> places_;
    std::atomic<bool> stopped_ = false;
};

}  // namespace belfry::app
