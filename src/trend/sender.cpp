#include "trend/sender.h"

#include "model/span_text.h"

namespace belfry::trend {

std::vector<Sender> senders_of(const model::SpanBatch& batch) {
    std::vector<Sender> out;
    out.reserve(batch.resources.size());
    for (const model::SpanResource& resource : batch.resources) {
        Sender& sender = out.emplace_back();
        sender.service = model::service_of(batch, resource);
        sender.identity = model::identify(batch.attributes_of(resource.attributes));
        sender.scope = {sender.identity.service_namespace(), sender.identity.environment()};
    }
    return out;
}

}  // namespace belfry::trend
