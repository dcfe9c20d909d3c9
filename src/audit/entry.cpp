#include "audit/entry.h"

#include "base/json.h"

#include <algorithm>

namespace belfry::audit {
namespace {

constexpr size_t NAME_BYTES_MAX = 300;
constexpr size_t VALUE_BYTES_MAX = 2'000;
constexpr size_t FIELDS_MAX = 100;

std::string truncated(const std::string& text, size_t bytes_max) {
    if (text.size() <= bytes_max) return text;
    while (bytes_max > 0 && (static_cast<uint8_t>(text[bytes_max]) & 0xC0) == 0x80)
        --bytes_max;
    return text.substr(0, bytes_max) + "…";
}

void write_changes(JsonWriter& json, const std::vector<FieldChange>& changes) {
    const size_t kept = std::min(changes.size(), FIELDS_MAX);
    json.key("changes").begin_array();
    for (const FieldChange& change : std::span(changes).first(kept)) {
        json.begin_object().field("field", truncated(change.field, NAME_BYTES_MAX));
        if (!change.before.empty()) json.field("before", truncated(change.before, VALUE_BYTES_MAX));
        if (!change.after.empty()) json.field("after", truncated(change.after, VALUE_BYTES_MAX));
        json.end_object();
    }
    json.end_array();
    if (kept < changes.size()) json.field("changes_omitted", changes.size() - kept);
}

}  // namespace

std::string encode_entries(std::span<const Entry> entries) {
    JsonWriter json;
    json.begin_array();
    for (const Entry& entry : entries) {
        const Actor& actor = entry.actor;
        json.begin_object().field("id", entry.id).field("time_ms", entry.time_ms);
        json.field("category", CATEGORY_NAMES.at(static_cast<size_t>(entry.category)));
        json.field("user", actor.user).field("via", actor.via).field("address", actor.address);
        if (!actor.forwarded_for.empty()) json.field("forwarded_for", actor.forwarded_for);
        if (!actor.key_name.empty()) json.field("key_name", actor.key_name);
        json.key("tenants").begin_array();
        for (const std::string& tenant : entry.tenants)
            json.string(truncated(tenant, NAME_BYTES_MAX));
        json.end_array().field("action", entry.action).field("target", truncated(entry.target, NAME_BYTES_MAX));
        if (!entry.detail.empty()) json.field("detail", truncated(entry.detail, VALUE_BYTES_MAX));
        if (!entry.changes.empty()) write_changes(json, entry.changes);
        json.field("count", entry.count).end_object();
    }
    return json.end_array().take();
}

std::string id_prefix(int64_t time_ms) {
    return fmt::format("{:012x}", std::clamp<int64_t>(time_ms, 0, 0xffff'ffff'ffff));
}

}  // namespace belfry::audit
