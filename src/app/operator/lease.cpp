#include "app/operator/lease.h"

namespace belfry::reconcile {

std::string Lease::path() const {
    return fmt::format("/apis/coordination.k8s.io/v1/namespaces/{}/leases/{}", names_.name_space, names_.name);
}

// The API server rejects the write if the lease has changed since `current` was read.
Status Lease::write(const JsonView& current, const std::string& holder) const {
    const int64_t now_ms = clock_.now_ms();
    JsonWriter json;
    json.begin_object().field("apiVersion", "coordination.k8s.io/v1").field("kind", "Lease");
    json.key("metadata").begin_object().field("name", names_.name);
    json.field("resourceVersion", current.get("metadata").string_or("resourceVersion", "")).end_object();
    json.key("spec").begin_object().field("holderIdentity", holder).field("leaseDurationSeconds", DURATION_MS / 1000);
    json.field("renewTime", fmt::format("{}.{:03}000Z", utc_seconds(now_ms), now_ms % 1000)).end_object().end_object();
    TRY(api_.put(path(), json.text()));
    return {};
}

Result<bool> Lease::hold() {
    const JsonView current = TRY(api_.get(path()));
    const std::string version = current.get("metadata").string_or("resourceVersion", "");
    if (std::exchange(seen_version_, version) != version) seen_ms_ = clock_.monotonic_ms();
    const std::string holder = current.get("spec").string_or("holderIdentity", "");
    if (!holder.empty() && holder != names_.holder && clock_.monotonic_ms() - seen_ms_ < DURATION_MS) return false;
    const Status written = write(current, names_.holder);
    if (!written.ok() && written.error().code != Code::conflict) return written.error();
    return written.ok();
}

Status Lease::release() {
    const JsonView current = TRY(api_.get(path()));
    if (current.get("spec").string_or("holderIdentity", "") != names_.holder) return {};
    return write(current, "");
}

}  // namespace belfry::reconcile
