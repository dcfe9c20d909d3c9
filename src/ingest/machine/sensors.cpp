#include "ingest/machine/sensors.h"

#include "base/ascii.h"
#include "ingest/host/proc_file.h"
#include "ingest/machine/sysfs.h"

#include <filesystem>

namespace belfry::ingest::machine {
namespace {

using host::read_small_file;

struct HwmonAttribute {
    std::string_view type;
    std::string_view suffix;
    std::string_view metric;
    std::string_view help;
    double divisor;
};
constexpr HwmonAttribute HWMON_ATTRIBUTES[] = {
    {"temp", "_input", "node_hwmon_temp_celsius", "Temperature.", 1e3},
    {"temp", "_max", "node_hwmon_temp_max_celsius", "Upper temperature limit.", 1e3},
    {"temp", "_crit", "node_hwmon_temp_crit_celsius", "Critical temperature.", 1e3},
    {"temp", "_alarm", "node_hwmon_temp_alarm", "1 when a temperature limit is exceeded.", 1},
    {"temp", "_crit_alarm", "node_hwmon_temp_crit_alarm_celsius", "Positive above the critical temperature.", 1e3},
    {"fan", "_input", "node_hwmon_fan_rpm", "Fan speed.", 1},
    {"in", "_input", "node_hwmon_in_volts", "Voltage.", 1e3},
    {"in", "_lcrit_alarm", "node_hwmon_in_lcrit_alarm_volts", "Positive during undervoltage.", 1e3},
    {"curr", "_input", "node_hwmon_curr_amps", "Current.", 1e3},
    {"power", "_input", "node_hwmon_power_watt", "Power.", 1e6},
    {"power", "_average", "node_hwmon_power_average_watt", "Average power.", 1e6},
};

struct SupplyAttribute {
    std::string_view file;
    std::string_view metric;
    double divisor;
};
constexpr SupplyAttribute SUPPLY_ATTRIBUTES[] = {
    {"capacity", "capacity", 1},
    {"online", "online", 1},
    {"present", "present", 1},
    {"cycle_count", "cyclecount", 1},
    {"energy_now", "energy_watthour", 1e6},
    {"energy_full", "energy_full", 1e6},
    {"energy_full_design", "energy_full_design", 1e6},
    {"charge_now", "charge_ampere", 1e6},
    {"charge_full", "charge_full", 1e6},
    {"charge_full_design", "charge_full_design", 1e6},
    {"voltage_now", "voltage_volt", 1e6},
    {"current_now", "current_ampere", 1e6},
    {"power_now", "power_watt", 1e6},
    {"temp", "temp_celsius", 10},
};

std::string chip_identifier(std::string_view text) {
    std::string out = lower(text);
    std::ranges::replace_if(
        out, [](unsigned char c) { return std::isalnum(c) == 0 && c != ':'; }, '_');
    out.erase(out.find_last_not_of('_') + 1);
    return out.erase(0, out.find_first_not_of('_'));
}

/// The numbers of hwmon directories change at boot, but the device's path does not.
std::string chip_of(const std::string& directory, const std::string& fallback) {
    std::error_code error;
    const std::filesystem::path device = std::filesystem::canonical(directory + "/device", error);
    if (error) return fallback;
    return chip_identifier(device.parent_path().filename().string()) + "_" +
           chip_identifier(device.filename().string());
}

Status read_chip(const std::string& directory, std::string_view chip, Readings& out) {
    for (const std::string& file : TRY(list_directory(directory))) {
        const std::string_view sensor = std::string_view(file).substr(0, file.find('_'));
        const std::string_view type = sensor.substr(0, sensor.find_first_of("0123456789"));
        const std::string_view suffix = std::string_view(file).substr(sensor.size());
        const std::string path = fmt::format("{}/{}", directory, file);
        const LabelList labels = {{"chip", chip}, {"sensor", sensor}};
        if (suffix == "_label")
            out.add("node_hwmon_sensor_label", "The name of a sensor; always 1.", 1,
                    with_label(labels, "label", read_small_file(path)));
        for (const HwmonAttribute& attribute : HWMON_ATTRIBUTES)
            if (attribute.type == type && attribute.suffix == suffix)
                out.add(attribute.metric, attribute.help, divided(read_attribute(path), attribute.divisor), labels);
    }
    return {};
}

std::optional<double> critical_trip_point(const std::string& zone) {
    for (size_t i = 0;; ++i) {
        const std::string type = read_small_file(fmt::format("{}/trip_point_{}_type", zone, i));
        if (type.empty()) return std::nullopt;
        if (type == "critical") return read_attribute(fmt::format("{}/trip_point_{}_temp", zone, i));
    }
}

}  // namespace

Status read_hwmon(const std::string& path, Readings& out) {
    for (const std::string& entry : TRY(list_directory(path, "hwmon"))) {
        const std::string directory = fmt::format("{}/{}", path, entry);
        const std::string name = chip_identifier(read_small_file(directory + "/name"));
        // Reading these would keep a disk spinning, or wake a GPU. SMART has the disk's temperature.
        if (name == "drivetemp" || read_small_file(directory + "/device/power/runtime_status") == "suspended") continue;
        const std::string chip = chip_of(directory, name.empty() ? entry : name);
        out.add("node_hwmon_chip_names", "The driver of a chip; always 1.", 1, {{"chip", chip}, {"chip_name", name}});
        // Older drivers keep their attributes in the device's directory.
        const bool is_legacy = name.empty() && may_exist(directory + "/device/name");
        if (const Status read = read_chip(is_legacy ? directory + "/device" : directory, chip, out); !read.ok())
            out.fail(read.error().message);
    }
    return {};
}

Status read_thermal_zones(const std::string& path, Readings& out) {
    constexpr std::string_view PREFIX = "thermal_zone";
    for (const std::string& entry : TRY(list_directory(path, PREFIX))) {
        const std::string zone = fmt::format("{}/{}", path, entry);
        const std::string type = read_small_file(zone + "/type");
        const LabelList labels = {{"zone", std::string_view(entry).substr(PREFIX.size())}, {"type", type}};
        out.add("node_thermal_zone_temp", "Temperature in degrees Celsius.",
                divided(read_attribute(zone + "/temp"), 1e3), labels);
        out.add("belfry_thermal_zone_critical_celsius", "Temperature at which the kernel shuts the host down.",
                divided(critical_trip_point(zone), 1e3), labels);
    }
    return {};
}

Status read_power_supplies(const std::string& path, Readings& out) {
    for (const std::string& supply : TRY(list_directory(path))) {
        const auto file = [&](std::string_view name) { return fmt::format("{}/{}/{}", path, supply, name); };
        LabelList labels = {{"power_supply", supply}};
        for (const SupplyAttribute& attribute : SUPPLY_ATTRIBUTES)
            out.add(fmt::format("node_power_supply_{}", attribute.metric),
                    fmt::format("The power supply's {} attribute.", attribute.file),
                    divided(read_attribute(file(attribute.file)), attribute.divisor), labels);
        std::deque<std::string> texts;
        for (const std::string_view name :
             {"type", "status", "scope", "health", "manufacturer", "model_name", "technology"})
            labels.push_back({name, trim_blanks(texts.emplace_back(read_small_file(file(name))))});
        out.add("node_power_supply_info", "Non-numeric attributes of the power supply; always 1.", 1, labels);
    }
    return {};
}

Status read_emmc(const std::string& path, Readings& out) {
    for (const std::string& device : TRY(list_directory(path, "mmcblk"))) {
        if (device.find("boot") != std::string::npos) continue;
        const auto highest = [&](std::string_view name) -> std::optional<double> {
            const std::string text = read_small_file(fmt::format("{}/{}/device/{}", path, device, name));
            uint64_t value = 0;  // the device does not report it
            for (const std::string_view field : split_fields(text))
                value = std::max<uint64_t>(value, std::strtoul(field.data(), nullptr, 16));
            return value == 0 ? std::nullopt : std::optional(static_cast<double>(value));
        };
        // 1 stands for 0 to 10 %, and 11 for more than 100 %.
        if (const std::optional<double> step = highest("life_time"))
            out.add("belfry_emmc_percentage_used", "Lower bound of the rated endurance that is used.", (*step - 1) * 10,
                    {{"device", device}});
        out.add("belfry_emmc_pre_eol", "Use of reserved blocks: 1 normal, 2 warning, 3 urgent.",
                highest("pre_eol_info"), {{"device", device}});
    }
    return {};
}

}  // namespace belfry::ingest::machine
