#pragma once

#include "ingest/kubernetes/list_watch.h"

namespace belfry::tests {

/// Reads a JSON array of API objects.
inline ingest::kubernetes::Objects kubernetes_objects(
    ingest::kubernetes::Kind kind,
    std::string_view json,
    decltype(ingest::kubernetes::Query::read) read = ingest::kubernetes::read_object) {
    ingest::kubernetes::Objects out;
    for (const JsonView& item : ingest::kubernetes::elements_of(JsonView::parse(json).value())) {
        auto object = std::make_shared<const ingest::kubernetes::Object>(read(kind, item));
        out.emplace(ingest::kubernetes::object_key(object->name_space, object->name), object);
    }
    return out;
}

}  // namespace belfry::tests
