#include "notify/failing_receivers.h"

#include "notify/catalog_view.h"

namespace belfry::notify {
namespace {

constexpr std::string_view FAILING_PREFIX = "failing|";

std::string failing_key(std::string_view tenant, std::string_view method_id) {
    return fmt::format("{}{}|{}", FAILING_PREFIX, tenant, method_id);
}

std::string settings_hash(const Method& method) {
    const auto& [tls, proxy] = method.connection;
    model::Dimensions settings = method.method.options;
    settings.emplace_back(method.method.address, std::to_string(method.method.updated_ms));
    settings.emplace_back(method.host,
                          fmt::format("{} {} {} {} {} {} {}", proxy.url, tls.ca_file, tls.ca_text, tls.certificate_file,
                                      tls.certificate_text, tls.server_name, tls.skip_verify));
    return fingerprint(settings);
}

}  // namespace

void FailingReceivers::add(std::string_view tenant, const Method& method, std::string_view cause) {
    memory_.keep(failing_key(tenant, method.method.id), settings_hash(method).append(cause));
}

void FailingReceivers::remove(std::string_view tenant, std::string_view method_id) {
    memory_.keep(failing_key(tenant, method_id), "");
}

bool FailingReceivers::contains(std::string_view tenant, const Method& method) const {
    const std::string stored = memory_.recall(failing_key(tenant, method.method.id));
    return !stored.empty() && stored.starts_with(settings_hash(method));
}

std::vector<FailingReceivers::Failure> FailingReceivers::list(CatalogView& catalog) {
    std::vector<Failure> out;
    for (const auto& [key, stored] : memory_.with_prefix(std::string(FAILING_PREFIX))) {
        const size_t bar = key.find('|', FAILING_PREFIX.size());
        const std::string tenant = key.substr(FAILING_PREFIX.size(), bar - FAILING_PREFIX.size());
        const MethodPtr method = catalog.method(tenant, key.substr(bar + 1));
        const std::string hash = method ? settings_hash(*method) : "";
        if (method && stored.starts_with(hash))
            out.push_back({.tenant = tenant, .method = method, .cause = stored.substr(hash.size())});
        else
            memory_.keep(key, "");
    }
    return out;
}

}  // namespace belfry::notify
