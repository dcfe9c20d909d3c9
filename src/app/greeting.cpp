#include "app/greeting.h"

namespace belfry::app {
namespace {

constexpr size_t LINES_MAX = 5;

}  // namespace

std::vector<std::string> to_lines(const Greeting& greeting) {
    const std::string& validity = greeting.link_validity;
    std::vector<std::string> out = {
        fmt::format("Belfry {} listens on {} (data directory: {})", greeting.version, greeting.address, greeting.data),
        fmt::format("  open {}{}", greeting.link, validity.empty() ? "" : "  (" + validity + ")")};
    const std::vector<std::string>& ports = greeting.not_open;
    const bool all_fit = out.size() + ports.size() <= LINES_MAX;
    const size_t shown = all_fit ? ports.size() : LINES_MAX - out.size() - 1;
    for (size_t i = 0; i < shown; i++)
        out.push_back("  could not open a port: " + ports[i]);
    if (!all_fit)
        out.push_back(
            fmt::format("  {} more ports could not be opened: see {}status", ports.size() - shown, greeting.url));
    return out;
}

}  // namespace belfry::app
