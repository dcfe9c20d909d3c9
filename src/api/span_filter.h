#pragma once

#include "api/trace_api.h"
#include "base/result.h"

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::api {

/// Whether span events have an attribute with that key. Empty: they may.
using IsEventKey = std::function<bool(std::string_view key)>;
/// Reads the keys when it is first called. Both arguments outlive the result.
[[nodiscard]] IsEventKey event_keys_of(const TraceApiParts& parts, const http::Request& request);

/// Builds the TraceQL of searches that other systems write as parameters: one span must meet all conditions.
class SpanFilter {
  public:
    SpanFilter& service(std::string_view name);
    SpanFilter& name(std::string_view name);
    /// The text of a parameter has no type: `200` finds the number and the text. `error=true` is a status, `span.kind` a
    /// kind, as other systems keep them. The `otel.*` tags and `error=<message>` find the fields that they are made from.
    SpanFilter& attribute(std::string_view key, std::string_view value);
    /// The same, or a field of one of Jaeger's logs. Events are searched only if they have the key, because that is slower.
    SpanFilter& tag_or_log_field(std::string_view key, std::string_view value, const IsEventKey& is_event_key);
    /// An attribute of that name, or an event.
    SpanFilter& attribute_or_event(std::string_view key);
    SpanFilter& duration(std::string_view comparison, int64_t ns);  // ">=", "<="
    SpanFilter& trace_duration(std::string_view comparison, int64_t ns);

    /// A condition in TraceQL.
    SpanFilter& add(std::string_view condition);

    [[nodiscard]] std::string query() const { return "{ " + (conditions_.empty() ? "true" : conditions_) + " }"; }

  private:
    std::string conditions_;
};

/// For APIs that ignore the case of names: the known spellings of one, or else the name itself.
[[nodiscard]] std::vector<std::string> spellings(const std::vector<query::TraceSource::Seen>& known,
                                                 std::string_view name);
/// A TraceQL condition, in parentheses.
[[nodiscard]] std::string is_one_of(std::string_view field, const std::vector<std::string>& values);

/// Returns TraceQL that was translated from another API's search if it parses, and `invalid` with the reason otherwise:
/// an empty attribute name, a malformed regular expression, a value of the wrong type or too many conditions.
[[nodiscard]] Result<std::string> validated_query(std::string query);

}  // namespace belfry::api
