#include "ingest/scrape/dns_discovery.h"

#include "base/ascii.h"

#include "base/yaml_fields.h"
#include "ingest/scrape/access_config.h"
#include "ingest/scrape/stats.h"

namespace belfry::ingest::scrape {
namespace {

// Enough for a local name server. A later call collects the answers of a slower one.
constexpr int ANSWER_WAIT_MS = 10;

struct RecordType {
    std::string_view name;
    http::DnsType type;
    std::string_view target_label;
};
constexpr RecordType RECORD_TYPES[] = {
    {"srv", http::DnsType::srv, "__meta_dns_srv_record_target"},
    {"a", http::DnsType::a, ""},
    {"aaaa", http::DnsType::aaaa, ""},
    {"mx", http::DnsType::mx, "__meta_dns_mx_record_target"},
    {"ns", http::DnsType::ns, "__meta_dns_ns_record_target"},
};

}  // namespace

Result<DnsSource> read_dns_source(const YamlNode& node, std::vector<std::string>& warnings) {
    YamlFields fields(node, "DNS discovery");
    DnsSource source;
    std::string type = "SRV";
    uint64_t port = 0;
    fields.list("names", source.names);
    fields.text("type", type);
    fields.count("port", port);
    fields.duration_ms("refresh_interval", source.refresh_ms);
    TRY(fields.finish(&warnings));
    const auto invalid = [&](const std::string& why) {
        return make_error(Code::invalid, "line {}: dns_sd_configs: {}", node.line(), why);
    };
    if (source.names.empty()) return invalid("names must not be empty");
    const auto* known = std::ranges::find(RECORD_TYPES, lower(type), &RecordType::name);
    if (known == std::end(RECORD_TYPES)) return invalid(fmt::format("type {} is not SRV, A, AAAA, MX or NS", type));
    if (known->type != http::DnsType::srv && (port == 0 || port > UINT16_MAX))
        return invalid(fmt::format("type {} needs a port from 1 to 65535", type));
    source.type = known->type;
    source.port = static_cast<uint16_t>(port);
    source.refresh_ms = std::max<int64_t>(source.refresh_ms, 1'000);
    return source;
}

bool DnsDiscovery::refresh(const Clock& clock) {
    if (!lookup_) {
        if (clock.monotonic_ms() < next_ms_) return false;
        next_ms_ = clock.monotonic_ms() + source_.refresh_ms;
        lookup_.emplace(source_.names, source_.type);
    }
    const bool done = lookup_->poll(ANSWER_WAIT_MS);
    bool changed = false;
    for (size_t i = 0; i < names_.size(); i++) {
        const std::optional<http::DnsAnswer> answer = lookup_->take(i);
        if (!answer) continue;
        discoveries.at({"dns", answer->ok() ? "read" : "failed"}).add();
        Name next = answer->ok() ? Name{**answer, ""} : Name{names_[i].records, answer->error().message};
        changed = changed || next != names_[i];
        names_[i] = std::move(next);
    }
    if (done) lookup_.reset();
    return changed;
}

void DnsDiscovery::visit_groups(const GroupVisitor& visit) const {
    const bool is_service = source_.type == http::DnsType::srv;
    const std::string_view target_label =
        std::ranges::find(RECORD_TYPES, source_.type, &RecordType::type)->target_label;
    for (size_t i = 0; i < names_.size(); i++) {
        for (const http::DnsRecord& record : names_[i].records) {
            const std::string port = std::to_string(is_service ? record.port : source_.port);
            TargetGroup group{.source = source_.names[i],
                              .targets = {host_and_port(record.host, port)},
                              .labels = {{"__meta_dns_name", source_.names[i]}}};
            // As in Prometheus, the label has the final dot and the address does not.
            if (!target_label.empty()) group.labels.emplace_back(target_label, record.host + ".");
            if (is_service) group.labels.emplace_back("__meta_dns_srv_record_port", port);
            visit(group);
        }
    }
}

std::string DnsDiscovery::error() const {
    for (size_t i = 0; i < names_.size(); i++)
        if (!names_[i].error.empty())
            return fmt::format("DNS lookup of {} failed: {}", source_.names[i], names_[i].error);
    return "";
}

}  // namespace belfry::ingest::scrape
