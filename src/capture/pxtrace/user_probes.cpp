#include "capture/pxtrace/user_probes.h"

#include "capture/probe/detach.h"
#include "capture/probe/procfs.h"
#include "capture/probe/uretprobe_safety.h"
#include "capture/pxtrace/trace_limits.h"
#include "ingest/host/proc_file.h"

#include <algorithm>
#include <array>
#include <climits>
#include <cstdlib>

namespace belfry::pxtrace {
namespace {

bool names_file(std::string_view wanted, std::string_view path) {
    if (wanted.starts_with('/')) return path == wanted;
    const std::string_view name = path.substr(path.rfind('/') + 1);
    return name == wanted || (name.starts_with(wanted) && name.substr(wanted.size()).starts_with(".so"));
}

}  // namespace

std::string find_executable_mapping(std::string_view maps, std::string_view file) {
    for (const std::string_view line : capture::split_nonempty(maps, '\n')) {
        const size_t path = line.find('/');
        if (path == std::string_view::npos || line.substr(line.find(' ') + 1, 3) != "r-x") continue;
        if (names_file(file, line.substr(path)))
            return fmt::format("{:x}-{:x}", capture::procfs_hex(line),
                               capture::procfs_hex(line.substr(line.find('-') + 1)));
    }
    return "";
}

void UserProbes::add(const AttachPoint& point, int program_fd) {
    std::array<char, PATH_MAX> resolved{};
    const bool exists = point.target.starts_with('/') && ::realpath(point.target.c_str(), resolved.data()) != nullptr;
    probes_.push_back({point, exists ? resolved.data() : point.target, program_fd});
}

std::vector<UserProbes::Site> UserProbes::find_sites(const capture::Scope& scope) const {
    std::vector<Site> sites;
    for (const uint32_t pid : scope.pids()) {
        const std::string maps = ingest::host::read_small_file(fmt::format("/proc/{}/maps", pid));
        for (size_t index = 0; index < probes_.size(); ++index) {
            const UserProbe& probe = probes_[index];
            std::string range = find_executable_mapping(maps, probe.resolved_path);
            if (range.empty()) range = find_executable_mapping(maps, probe.point.target);  // as in a container
            if (!range.empty()) sites.push_back({index, pid, range, capture::start_ticks_of(pid)});
        }
    }
    // Return probes come first, so that no call is entered without being left.
    std::ranges::sort(sites, {},
                      [&](const Site& site) { return std::pair(site.pid, !probes_[site.probe].point.is_return()); });
    return sites;
}

Result<UniqueFd> UserProbes::attach(const Site& site) const {
    const auto is_attached = [](const auto& link) { return link.second.ok(); };
    if (static_cast<size_t>(std::ranges::count_if(links_, is_attached)) >= UPROBES_MAX)
        return make_error(Code::exhausted, "the limit of {} attached uprobes is reached", UPROBES_MAX);
    const UserProbe& probe = probes_[site.probe];
    const capture::UprobeTarget target{.pid = site.pid,
                                       .path = fmt::format("/proc/{}/map_files/{}", site.pid, site.range),
                                       .function = probe.point.name,
                                       .on_return = probe.point.is_return()};
    if (target.on_return) {
        TRY(capture::check_process_allows_uretprobes(site.pid));
        TRY(capture::check_file_allows_uretprobes(target.path));
    }
    Result<UniqueFd> link = attach_user_probe(target, probe.program_fd);
    if (link.ok() || link.error().code != Code::not_found) return link;
    return make_error(Code::not_found, "the file has no function with this name");
}

/// Also forgets the sites that were over the limit, so that they are tried again.
void UserProbes::detach_all_except(const std::set<Site>& kept) {
    std::vector<capture::UprobeLink> released;
    for (auto& [site, link] : links_)
        if (link.ok() && !kept.contains(site)) released.push_back({.multi = link.take_value()});
    std::erase_if(links_, [&](const auto& link) {
        return !kept.contains(link.first) || (!link.second.ok() && link.second.error().code == Code::exhausted);
    });
    capture::detach_concurrently(std::move(released));
}

void UserProbes::update(const capture::Scope& scope) {
    if (probes_.empty()) return;
    const std::vector<Site> sites = find_sites(scope);
    detach_all_except({sites.begin(), sites.end()});
    for (const Site& site : sites)
        if (!links_.contains(site)) links_.emplace(site, attach(site));
    if (std::string text = problem(); !text.empty()) last_problem_ = std::move(text);
}

std::string UserProbes::problem() const {
    for (const auto& [site, link] : links_)
        if (!link.ok())
            return fmt::format("{} in PID {}: {}", probes_[site.probe].point.text(), site.pid, link.error().message);
    return "";
}

bool UserProbes::has_failed() const {
    std::map<size_t, bool> is_attached;
    for (const auto& [site, link] : links_)
        is_attached[site.probe] |= link.ok() || link.error().code == Code::exhausted;
    return std::ranges::any_of(is_attached, [](const auto& probe) { return !probe.second; });
}

}  // namespace belfry::pxtrace
