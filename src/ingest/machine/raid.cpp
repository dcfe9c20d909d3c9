#include "ingest/machine/raid.h"

#include "base/ascii.h"
#include "base/number.h"
#include "base/text.h"
#include "ingest/host/proc_file.h"
#include "ingest/machine/sysfs.h"

namespace belfry::ingest::machine {
namespace {

struct MdArray {
    std::string_view device;
    std::string_view state;
    std::vector<std::string_view> failed;
    double active = 0;
    double spare = 0;
    double required = 0;
    std::optional<double> blocks;
    std::optional<double> synced;
    std::optional<double> progress;  // `synced` counts the blocks of one member, unlike `blocks`
    bool is_container = false;       // holds only the metadata of firmware RAID, and is always inactive
};

/// `md0 : active raid1 sdb1[1](F) sda1[0]`
MdArray parse_md_header(const std::vector<std::string_view>& words) {
    MdArray out{.device = words[0], .state = words[2] == "active" ? "active" : "inactive"};
    for (const std::string_view word : words) {
        const size_t bracket = word.find('[');
        if (bracket == std::string_view::npos) continue;
        if (word.find("(F)") != std::string_view::npos)
            out.failed.push_back(word.substr(0, bracket));
        else if (word.find("(S)") != std::string_view::npos)
            ++out.spare;
        else if (out.state == "active")
            out.required = ++out.active;  // RAID 0 and linear arrays have no [2/2]
    }
    return out;
}

/// `1046528 blocks super 1.2 [2/1] [U_]`, `[=>...] recovery = 8.5% (89000/1046528)` or `resync=DELAYED`
void parse_md_details(const std::vector<std::string_view>& words, MdArray& array) {
    if (words.size() > 1 && words[1] == "blocks") array.synced = array.blocks = parse_double(words[0]);
    for (const std::string_view word : words) {
        if (word == "recovery" || word == "recover" || word == "resync" || word == "check") {
            array.state = word.starts_with("recover") ? "recovering" : word;
            array.synced = 0;
        }
        if (word == "external:imsm" || word == "external:ddf") array.is_container = true;
        const std::vector<std::string_view> pair = split_fields(word, "[(/)]");
        if (pair.size() != 2) continue;
        const std::optional<double> first = parse_double(pair[0]);
        const std::optional<double> second = parse_double(pair[1]);
        if (!first || !second) continue;
        if (word.starts_with('(')) array.synced = first;
        if (word.starts_with('(') && *second > 0) array.progress = *first / *second;
        if (word.starts_with('[')) std::tie(array.required, array.active) = std::pair(*first, *second);
    }
}

void add_md_array(const MdArray& array, Readings& out) {
    const LabelList device = {{"device", array.device}};
    for (const std::string_view state : {"active", "inactive", "recovering", "resync", "check"})
        out.add("node_md_state", "1 for the current state of the array.", state == array.state,
                with_label(device, "state", state));
    for (const auto& [state, count] : {std::pair("active", array.active),
                                       {"failed", static_cast<double>(array.failed.size())},
                                       {"spare", array.spare}})
        out.add("node_md_disks", "Member disks by state.", count, with_label(device, "state", state));
    out.add("node_md_disks_required", "Disks in the complete array.", array.required, device);
    out.add("node_md_blocks", "Size of the array in KiB.", array.blocks, device);
    out.add("node_md_blocks_synced", "Synchronized blocks.", array.synced, device);
    out.add("belfry_md_sync_ratio", "Progress of the running rebuild, resync or check.", array.progress, device);
    for (const std::string_view member : array.failed)
        out.add("belfry_md_failed_member", "A failed member disk; always 1.", 1, with_label(device, "member", member));
}

}  // namespace

void parse_mdstat(std::string_view text, Readings& out) {
    std::vector<MdArray> arrays;
    for (const std::string_view line : split_fields(text, "\n")) {
        const std::vector<std::string_view> words = split_fields(line, " \t=");
        if (!line.starts_with("md")) {
            if (!arrays.empty()) parse_md_details(words, arrays.back());
        } else if (words.size() >= 3 && words[1] == ":") {
            arrays.push_back(parse_md_header(words));
        } else {
            out.fail(fmt::format("unexpected line in mdstat: {}", line));
        }
    }
    for (const MdArray& array : arrays)
        if (!array.is_container) add_md_array(array, out);
}

Status read_mdstat(const std::string& path, Readings& out) {
    const std::string text = TRY(read_text(path, host::ProcFile::CONTENT_BYTES_MAX));
    parse_mdstat(text, out);
    return {};
}

Status read_zfs(const std::string& path, Readings& out) {
    for (const std::string& pool : TRY(list_directory(path))) {
        const std::string current = lower(host::read_small_file(fmt::format("{}/{}/state", path, pool)));
        if (current.empty()) continue;  // a statistics file
        for (const std::string_view state :
             {"online", "degraded", "faulted", "offline", "removed", "unavail", "suspended"})
            out.add("node_zfs_zpool_state", "1 for the current state of the pool.", state == current,
                    {{"zpool", pool}, {"state", state}});
    }
    return {};
}

Status read_btrfs(const std::string& path, Readings& out) {
    for (const std::string& uuid : TRY(list_directory(path))) {
        const std::string directory = fmt::format("{}/{}/devinfo", path, uuid);
        if (!may_exist(directory)) continue;
        for (const std::string& id : TRY(list_directory(directory))) {
            const LabelList device = {{"uuid", uuid}, {"device", id}};
            out.add("belfry_btrfs_device_missing", "1 when the device is missing.",
                    read_attribute(fmt::format("{}/{}/missing", directory, id)), device);
            const std::string errors = host::read_small_file(fmt::format("{}/{}/error_stats", directory, id));
            for (const std::string_view type : {"write", "read", "flush", "corruption", "generation"})
                out.add("node_btrfs_device_errors_total", "Errors in the lifetime of the device.",
                        keyed_value(errors, fmt::format("{}_errs", type)), with_label(device, "type", type));
        }
    }
    return {};
}

}  // namespace belfry::ingest::machine
