#pragma once

#include "base/json.h"
#include "ingest/traces/span_builder.h"

#include <cstdint>
#include <string_view>
#include <vector>

namespace belfry::ingest::xray {

/// `1-581cf771-a006649127e371903a2de979`: the digits are the id, which is how AWS itself relates its ids to W3C's.
[[nodiscard]] bool read_trace_id(std::string_view text, model::TraceId& id);

/// The service that a segment speaks for, as the builder's resource.
[[nodiscard]] uint32_t add_service(const JsonView& segment, SpanBuilder& to);

/// Adds a document as spans: the segment or subsegment and all that stands in it.
///
///   segment                     kind server; its name is the service's, too
///   subsegment                  kind client when its namespace is aws or remote, else internal
///   annotations                 attributes, as they are called
///   metadata                    attributes `metadata.<namespace>.<key>`
///   http, sql, user             OpenTelemetry's attributes for them; what it has none for: `aws.xray.<group>.<key>`
///   aws                         attributes `aws.<key>`
///   cause                       events `exception`
///   error, fault, throttle      an attribute `aws.xray.<word>`; status error, except for a segment's 4xx response
///   precursor_ids, links        links
void add_document(const JsonView& document, uint32_t service, SpanBuilder& to);

}  // namespace belfry::ingest::xray
