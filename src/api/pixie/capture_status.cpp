#include "api/pixie/capture_status.h"

#include "base/json.h"
#include "http/permission.h"
#include "http/route_table.h"

#include <unistd.h>

namespace belfry::pixie {
namespace {

using FactSource = std::function<CaptureFacts()>;

std::string shell_argument(std::string_view text) {
    const auto is_plain = [](unsigned char c) {
        return std::isalnum(c) != 0 || c == '/' || c == '.' || c == '-' || c == '_';
    };
    if (std::ranges::all_of(text, is_plain)) return std::string(text);
    std::string out = "'";
    for (const char c : text)
        out += c == '\'' ? R"('\'')" : std::string(1, c);
    return out + "'";
}

/// A server that ran as root would leave files that the owner of the data directory cannot open.
std::string privileged_launcher() {
    if (::geteuid() == 0) return "sudo";
    constexpr std::string_view CAPABILITIES = "+bpf,+perfmon,+sys_ptrace,+dac_read_search,+syslog";
    return fmt::format("sudo setpriv --reuid={0} --regid={1} --init-groups --inh-caps={2} --ambient-caps={2}",
                       ::geteuid(), ::getegid(), CAPABILITIES);
}

/// It keeps the user, the data directory and the address, and never widens the scope.
std::string enable_command(const CaptureFacts& facts) {
    std::string out = privileged_launcher() + " belfry serve --capture";
    if (facts.stores_values) out += " --set capture.detail=values";
    out += " --data " + shell_argument(facts.data_directory) + " --listen " + shell_argument(facts.listen);
    if (facts.scope != std::vector<std::string>{"host"}) {
        JsonWriter scope;
        scope.begin_array();
        for (const std::string& entry : facts.scope)
            scope.string(entry);
        out += " --set capture.scope=" + shell_argument(scope.end_array().take());
    }
    // They can hold secrets, and omitting one such as the retention can delete data. A shell rejects the placeholder.
    if (facts.has_other_settings) out += " <your other flags, --config, and BELFRY_ variables as --set>";
    return out;
}

http::Response capture_status(const FactSource& source, const http::Request& request) {
    const CaptureFacts facts = http::sees_capture(request.identity) ? source() : CaptureFacts();
    JsonWriter json;
    json.begin_object().field("enabled", facts.enabled).key("scope").begin_array();
    for (const std::string& entry : facts.scope)
        json.string(entry);
    json.end_array().key("probes").begin_array();
    for (const ProbeFacts& probe : facts.probes)
        json.begin_object()
            .field("name", probe.name)
            .field("active", probe.active)
            .field("reason", probe.reason)
            .field("remedy", probe.remedy)
            .end_object();
    json.end_array()
        .field("enable_command", http::sees_capture(request.identity) ? enable_command(facts) : "")
        .field("detail", facts.stores_values ? "values" : "metadata")
        .field("events", facts.events)
        .field("dropped_events", facts.dropped_events)
        .field("discarded_exchanges", facts.discarded_exchanges)
        .field("table_bytes", facts.table_bytes)
        .field("table_bytes_max", facts.table_bytes_max);
    return http::json_response(json.end_object().take());
}

}  // namespace

void add_capture_status_route(http::Router& router, const std::function<CaptureFacts()>& facts) {
    http::add_routes<FactSource>(router, facts, {{"GET", "/api/v1/capture/status", "pxl.read", capture_status}});
}

}  // namespace belfry::pixie
