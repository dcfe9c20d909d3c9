#include "ingest/xray/recent_segments.h"

#include "codec/otlp_value.h"

namespace belfry::ingest::xray {

void RecentSegments::remember(const model::TraceId& trace,
                              const std::vector<model::SpanId>& ids,
                              uint32_t resource,
                              const SpanBuilder& from,
                              int64_t now_ms) {
    Resource copy;
    for (const model::Attribute& attribute : from.batch().attributes_of(from.batch().resources[resource].attributes))
        codec::write_value(attribute.value, copy.emplace_back(attribute.key, "").second);
    const auto shared = resources_.try_emplace(std::move(copy), 0).first;
    for (const model::SpanId& id : ids) {
        if (!ids_.try_emplace({trace, id}, shared).second) continue;
        ++shared->second;
        arrivals_.emplace_back(now_ms, Id(trace, id));
    }
    if (shared->second == 0) resources_.erase(shared);
    while (arrivals_.size() > IDS_MAX)
        forget_oldest();
}

std::optional<uint32_t> RecentSegments::resource_of(const model::TraceId& trace,
                                                    const model::SpanId& id,
                                                    SpanBuilder& to) const {
    const auto found = ids_.find({trace, id});
    if (found == ids_.end()) return std::nullopt;
    std::string_view service;
    std::vector<model::Attribute> attributes;
    for (const auto& [key, encoded] : found->second->first) {
        const model::AttributeValue value = codec::value_of(to.keep(encoded));
        if (key == "service.name" && service.empty())
            service = value.text;
        else
            attributes.push_back({to.keep(key), value});
    }
    return to.resource(service, attributes);
}

void RecentSegments::forget_before(int64_t time_ms) {
    while (!arrivals_.empty() && arrivals_.front().first <= time_ms)
        forget_oldest();
}

void RecentSegments::forget_oldest() {
    const auto id = ids_.find(arrivals_.front().second);
    if (--id->second->second == 0) resources_.erase(id->second);
    ids_.erase(id);
    arrivals_.pop_front();
}

}  // namespace belfry::ingest::xray
