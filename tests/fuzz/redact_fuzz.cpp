// Any bytes as a log line and as captured text: redacted without a crash, and captured JSON stays valid.
#include "base/json.h"
#include "capture/redactor.h"
#include "ingest/traces/span_rules.h"

using namespace belfry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* bytes, size_t count) {
    static const ingest::SpanRules rules = ingest::SpanRules::make({.secrets = {"card", "mail", "token"}}).value();
    const std::string_view text(reinterpret_cast<const char*>(bytes), count);
    (void)rules.scrub(text, "db.statement");
    (void)capture::Redactor().redact(text, capture::Redactor::Extent::truncated);
    const std::string clean = capture::Redactor().redact(text);
    if (text.starts_with('{') && JsonView::parse(text).ok()) INVARIANT(JsonView::parse(clean).ok(), "JSON stays valid");
    return 0;
}
