#include "api/pixie/stream_slot.h"

#include "api/pixie/stats.h"

namespace belfry::pixie {

Result<std::shared_ptr<void>> take_stream_slot(const std::shared_ptr<OpenStreams>& open, const std::string& tenant) {
    const std::lock_guard lock(open->mutex);
    if (open->tenants.size() >= STREAMS_MAX && open->tenants.count(tenant) >= TENANT_STREAMS_MIN) {
        pxl_streams_rejected_total.add();
        return make_error(Code::try_again, "{} PxL streams are already open; close one and retry", STREAMS_MAX);
    }
    pxl_streams.add(1);
    return std::shared_ptr<void>(nullptr, [open, entry = open->tenants.insert(tenant)](void*) {
        const std::lock_guard releasing(open->mutex);
        open->tenants.erase(entry);
        pxl_streams.add(-1);
    });
}

}  // namespace belfry::pixie
