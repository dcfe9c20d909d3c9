#include "ingest/host/reader.h"
#include "ingest/machine/raid.h"
#include "ingest/machine/sensors.h"
#include "ingest/machine/textfile.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>

namespace belfry::machine_sources_test {
namespace {

using namespace ingest::machine;

std::optional<double> value_of(const Readings& readings, std::string_view series) {
    for (const auto& [labels, value] : readings.values)
        if (model::LabelsView(labels).to_string() == series) return value;
    return std::nullopt;
}

void write_file(const tests::TempDir& root, const std::string& name, std::string_view text) {
    const std::filesystem::path path = root.file(name);
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << text << '\n';
}

TEST_CASE("mdstat has rebuilding, striped, delayed, inactive and container arrays") {
    Readings out;
    REQUIRE(read_mdstat("tests/fuzz/corpus/mdstat/arrays", out).ok());
    CHECK(out.error.empty());
    CHECK(value_of(out, R"(node_md_state{device="md0",state="recovering"})") == 1);
    CHECK(value_of(out, R"(node_md_disks{device="md0",state="active"})") == 2);
    CHECK(value_of(out, R"(node_md_disks_required{device="md0"})") == 3);
    CHECK(value_of(out, R"(node_md_blocks_synced{device="md0"})") == 85);
    CHECK(value_of(out, R"(belfry_md_sync_ratio{device="md0"})") == 0.085);
    CHECK(value_of(out, R"(belfry_md_failed_member{device="md0",member="sdb1"})") == 1);
    CHECK(value_of(out, R"(node_md_disks_required{device="md1"})") == 2);
    CHECK(value_of(out, R"(node_md_state{device="md2",state="resync"})") == 1);
    CHECK(value_of(out, R"(node_md_disks{device="md2",state="spare"})") == 1);
    CHECK(value_of(out, R"(node_md_state{device="md3",state="inactive"})") == 1);
    CHECK_FALSE(value_of(out, R"(node_md_state{device="md127",state="inactive"})"));
}

TEST_CASE("a hwmon chip is named after its device, and disks are left asleep") {
    const tests::TempDir root;
    write_file(root, "platform/coretemp.0/uevent", "");
    write_file(root, "hwmon3/temp1_input", "-4500");
    std::filesystem::create_symlink("../platform/coretemp.0", root.file("hwmon3/device"));
    write_file(root, "hwmon4/name", "drivetemp");
    write_file(root, "hwmon4/temp1_input", "30000");
    Readings out;
    REQUIRE(read_hwmon(root.path(), out).ok());
    CHECK(value_of(out, R"(node_hwmon_temp_celsius{chip="platform_coretemp_0",sensor="temp1"})") == -4.5);
    CHECK_FALSE(value_of(out, R"(node_hwmon_temp_celsius{chip="drivetemp",sensor="temp1"})"));
}

TEST_CASE("eMMC wear is the higher of its two estimates, and an SD card has none") {
    const tests::TempDir root;
    write_file(root, "mmcblk0/device/life_time", "0x02 0x0a");
    write_file(root, "mmcblk1/device/name", "SD");
    Readings out;
    REQUIRE(read_emmc(root.path(), out).ok());
    CHECK(value_of(out, R"(belfry_emmc_percentage_used{device="mmcblk0"})") == 90);
    CHECK(out.values.size() == 1);
}

TEST_CASE("a text file's errors name their line, and the series limit is reported") {
    CHECK(parse_textfile("a 1\nb 1 1700000000000\n").error().message == "line 2: timestamps are not supported");
    CHECK(parse_textfile("a 1\na{} 2\n").error().message == "line 2: duplicate series");
    CHECK(parse_textfile("# TYPE a counter\r\na 1")->families.at("a").type == model::MetricType::counter);
    std::string many;
    for (size_t i = 0; i <= Readings::SERIES_MAX; ++i)
        many += fmt::format("m{} 1\n", i);
    CHECK(parse_textfile(many)->error.starts_with("more than 20000 series"));
}

TEST_CASE("pod mounts do not displace the root file system") {
    const tests::TempDir root;
    std::string mounts = "/dev/sda1 / ext4 rw 0 0\n";
    for (int i = 0; i < 300; ++i)
        mounts += fmt::format(
            "tmpfs /var/lib/kubelet/pods/{0}/token tmpfs rw 0 0\n/dev/rbd{0} /var/lib/kubelet/pods/{0}/data xfs rw 0 "
            "0\n",
            i);
    write_file(root, "proc/1/mounts", mounts);
    ingest::host::HostReader reader(root.path());
    const ingest::host::HostDetails& details = reader.read_details();
    CHECK(details.file_systems.at(0).mount.mount_point == "/");
    CHECK(details.omitted_file_systems == 301 - ingest::host::HostReader::DEVICES_MAX);
}

}  // namespace
}  // namespace belfry::machine_sources_test
