#include "app/host_name.h"

#include "app/node_name.h"
#include "base/ascii.h"
#include "base/checksummed_file.h"
#include "config/config.h"
#include "datapath/layout.h"
#include "ingest/host/container.h"
#include "ingest/host/proc_file.h"

namespace belfry::app {
namespace {

constexpr uint64_t SAVED_NAME_BYTES_MAX = 4096;

/// A device can be named after its MAC address, which looks the same.
bool is_generated(const HostName& name) {
    return name.in_container && ingest::host::is_container_id(name.kernel_name);
}

std::string saved_name_path(const HostName& name) {
    return datapath::Layout(name.data_dir).path_of(datapath::entry::HOST_NAME);
}

/// Empty if the file is missing or corrupt.
std::string read_saved_id(FileSystem& files, const std::string& path) {
    const Result<std::string> saved = read_checksummed_file(files, path, SAVED_NAME_BYTES_MAX, TextFormat::text);
    return saved.ok() && ingest::host::is_container_id(*saved) ? *saved : "";
}

/// hostname(5) allows comments and empty lines.
std::string read_etc_hostname(const std::string& root) {
    const std::string text = ingest::host::read_small_file(root + "/etc/hostname");
    for (size_t begin = 0; begin < text.size();) {
        const size_t end = std::min(text.find('\n', begin), text.size());
        const std::string_view line = trim_blanks(std::string_view(text).substr(begin, end - begin));
        if (!line.empty() && !line.starts_with('#')) return std::string(line);
        begin = end + 1;
    }
    return "";
}

}  // namespace

HostName HostName::of(const config::Config& config) {
    return {.kernel_name = node_name(),
            .in_container = ingest::host::runs_in_container(),
            .host_root = config.host.root,
            .data_dir = config.server.data_dir};
}

std::string HostName::resolve(FileSystem& files) const {
    if (!is_generated(*this)) return kernel_name;
    std::string name = read_saved_id(files, saved_name_path(*this));
    if (name.empty() && !host_root.empty()) name = read_etc_hostname(host_root);
    return name.empty() ? kernel_name : name;
}

Status HostName::save(FileSystem& files) const {
    if (!is_generated(*this) || resolve(files) != kernel_name) return {};
    const std::string path = saved_name_path(*this);
    if (read_saved_id(files, path) == kernel_name) return {};
    return write_checksummed_file(files, path, kernel_name, TextFormat::text);
}

std::string host_name(const config::Config& config) {
    return HostName::of(config).resolve(real_file_system());
}

}  // namespace belfry::app
