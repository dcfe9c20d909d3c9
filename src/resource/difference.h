#pragma once

#include "resource/references.h"

#include <string>

namespace belfry::resource {

/// One version of a resource, parsed once. The document outlives this.
struct ParsedResource {
    const catalog::Document* document = nullptr;  // null if the resource does not exist
    JsonView fields = {};
};
[[nodiscard]] ParsedResource parse_resource(const Kind& kind, const catalog::Document* document);

/// Appends the fields that are not at their defaults to an open object, in the kind's order.
void write_fields(JsonWriter& json, const Kind& kind, const JsonView& fields);
/// Equal for documents with the same name, fields and secrets. It is derived from secrets, so no response contains it.
[[nodiscard]] std::string fingerprint(const Kind& kind, const ParsedResource& parsed);
/// One of the documents may be null. A changed secret is listed with a mask on both sides.
[[nodiscard]] Difference difference(const References& references,
                                    const Kind& kind,
                                    const ParsedResource& before,
                                    const ParsedResource& after,
                                    bool is_writer);

}  // namespace belfry::resource
