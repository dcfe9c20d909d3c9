#include "app/component_list.h"

#include "consumer/topic_consumer.h"

namespace belfry::app {
namespace {

constexpr int64_t CATCH_UP_WAIT_MS = 60'000;

}  // namespace

ComponentList::~ComponentList() {
    stop();
    while (!places_.empty())
        places_.pop_back();
}

void ComponentList::Place::use(const std::function<void(Component&)>& use) const {
    if (always)
        use(*always);
    else
        (void)leader->use(use);
}

void ComponentList::for_each(const std::function<void(Component&)>& use) const {
    for (const Place& place : places_)
        place.use(use);
}

void ComponentList::add_routes(http::Router& router) {
    for (const Place& place : places_) {
        if (place.always)
            place.always->add_routes(router);
        else
            place.leader->add_routes(router);
    }
}

void ComponentList::start(bool leads, const std::atomic<bool>& stopping) {
    for (const Place& place : places_) {
        if (stopping) return;
        place.use([](Component& component) { component.start(); });
        if (leads && place.always) place.always->lead();
    }
}

// In the order of a start, so that no component needs to know which of both it is.
Status ComponentList::make_for_leader() {
    for (const Place& place : places_)
        if (place.leader) TRY(place.leader->make());
    for (const Place& place : places_)
        if (place.leader) TRY(place.leader->get()->listen());
    for (const Place& place : places_) {
        if (place.leader)
            place.leader->get()->start();
        else
            place.always->lead();
    }
    return {};
}

Status ComponentList::lead() {
    if (Status made = make_for_leader(); !made.ok()) {
        follow();
        return made;
    }
    for (const Place& place : places_)
        if (place.leader) place.leader->admit();
    for (const Place& place : places_)
        if (place.leader) place.leader->get()->ready();
    return {};
}

void ComponentList::follow() {
    for (auto place = places_.rbegin(); place != places_.rend(); ++place) {
        if (place->leader)
            place->leader->close();
        else
            place->always->follow();
    }
    for (auto place = places_.rbegin(); place != places_.rend(); ++place)
        if (place->leader) place->leader->destroy();
}

Status ComponentList::catch_up() const {
    Status out;
    for_each([&](Component& component) {
        for (const TopicReader& reader : component.readers())
            if (out.ok() && !reader.consumer.catch_up(CATCH_UP_WAIT_MS))
                out = make_error(Code::unavailable, "previously accepted data was not stored within {} ms",
                                 CATCH_UP_WAIT_MS);
    });
    return out;
}

Status ComponentList::reload() const {
    std::string wrong;
    for (auto place = places_.rbegin(); place != places_.rend(); ++place)
        place->use([&](Component& component) {
            if (const Status done = component.reload(); !done.ok())
                wrong += (wrong.empty() ? "" : "; ") + done.error().message;
        });
    return wrong.empty() ? Status() : Status(make_error(Code::invalid, "{}", wrong));
}

Status ComponentList::copy_to(FileSystem& files, const SnapshotRequest& request) const {
    TRY(files.make_dirs(request.directory));
    for (const bool first : {true, false}) {
        if (request.with_head) TRY(catch_up());
        Status copied;
        for (auto place = places_.rbegin(); place != places_.rend(); ++place)
            place->use([&](Component& component) {
                if (copied.ok() && component.is_copied_first() == first) copied = component.copy_to(request);
            });
        TRY(std::move(copied));
    }
    return files.sync_dir(request.directory);
}

void ComponentList::stop() {
    if (stopped_.exchange(true)) return;
    for (auto place = places_.rbegin(); place != places_.rend(); ++place) {
        if (place->leader)
            place->leader->close();
        else
            place->always->stop();
    }
}

}  // namespace belfry::app
