#include "ingest/machine/smart.h"

#include "ingest/journald/child.h"
#include "ingest/machine/sysfs.h"

#include <fmt/ranges.h>

namespace belfry::ingest::machine {
namespace {

constexpr size_t SMART_OUTPUT_BYTES_MAX = 1 << 20;
// Reallocated, uncorrectable, timed out, pending, offline uncorrectable, and CRC errors of the cable.
constexpr int64_t ATA_ATTRIBUTE_IDS[] = {5, 187, 188, 197, 198, 199};
constexpr std::string_view NVME_FIELDS[] = {"critical_warning", "available_spare", "available_spare_threshold",
                                            "percentage_used", "media_errors"};

void add_ata_attributes(const JsonView& table, std::string_view device, Readings& out) {
    for (size_t i = 0; i < table.size(); ++i) {
        const JsonView row = table.at(i);
        const int64_t id = row.int_or("id", 0);
        if (std::ranges::count(ATA_ATTRIBUTE_IDS, id) == 0) continue;
        out.add("smartctl_device_attribute", "An ATA SMART attribute.", row.get("raw").get("value").as_double(),
                {{"device", device},
                 {"attribute_id", std::to_string(id)},
                 {"attribute_name", row.string_or("name", "")},
                 {"attribute_value_type", "raw"}});
    }
}

/// Why a report has no health status. Standby and a lack of SMART support are no errors.
Status explain_missing_health(const JsonView& report) {
    const JsonView messages = report.get("smartctl").get("messages");
    for (size_t i = 0; i < messages.size(); ++i)
        if (messages.at(i).string_or("string", "").starts_with("Device is in ")) return {};
    if (!report.get("smart_support").bool_or("available", true)) return {};
    return Error(Code::unavailable, messages.at(0).string_or("string", "smartctl reports no health status"));
}

}  // namespace

Result<Readings> parse_smart_report(const JsonView& report, std::string_view device) {
    Readings out;
    const std::optional<bool> passed = report.get("smart_status").get("passed").as_bool();
    if (!passed) {
        TRY(explain_missing_health(report));
        return out;
    }
    const LabelList labels = {{"device", device}};
    out.add("smartctl_device", "The identity of a disk; always 1.", 1,
            {{"device", device},
             {"model_name", report.string_or("model_name", report.string_or("scsi_model_name", ""))},
             {"serial_number", report.string_or("serial_number", "")},
             {"protocol", report.get("device").string_or("protocol", "")}});
    out.add("smartctl_device_smart_status", "1 when the disk passes its self-assessment.", *passed, labels);
    out.add("smartctl_device_temperature", "Temperature in degrees Celsius.",
            report.get("temperature").get("current").as_double(), with_label(labels, "temperature_type", "current"));
    if (const std::optional<double> hours = report.get("power_on_time").get("hours").as_double())
        out.add("smartctl_device_power_on_seconds", "Time in operation.", *hours * 3600, labels);
    add_ata_attributes(report.get("ata_smart_attributes").get("table"), device, out);
    for (const std::string_view field : NVME_FIELDS)
        out.add(fmt::format("smartctl_device_{}", field), "Value from the NVMe health log.",
                report.get("nvme_smart_health_information_log").get(field).as_double(), labels);
    out.add("smartctl_scsi_grown_defect_list", "Defects since manufacture.",
            report.get("scsi_grown_defect_list").as_double(), labels);
    out.add("smartctl_read_total_uncorrected_errors", "Uncorrected SCSI read errors.",
            report.get("scsi_error_counter_log").get("read").get("total_uncorrected_errors").as_double(), labels);
    return out;
}

// The exit status is a bit mask of findings, so only the output counts.
Result<JsonView> SmartReader::run(std::vector<std::string> arguments, const EventFlag& cancel) const {
    using journald::Child;
    arguments.insert(arguments.begin(), {options_.command, "--json"});
    const std::unique_ptr<Child> child = TRY(Child::start(arguments));
    const int64_t deadline_ms = clock_.monotonic_ms() + TIMEOUT_MS;
    std::string output;
    for (auto state = Child::Read::nothing; state != Child::Read::ended;) {
        const int64_t left_ms = deadline_ms - clock_.monotonic_ms();
        if (left_ms <= 0 || cancel.wait(0))
            return make_error(Code::timeout, "smartctl did not finish in {} s", TIMEOUT_MS / 1000);
        if (output.size() > SMART_OUTPUT_BYTES_MAX)
            return make_error(Code::too_large, "smartctl printed more than {} bytes", SMART_OUTPUT_BYTES_MAX);
        state = child->read(output, SMART_OUTPUT_BYTES_MAX, cancel.fd(), left_ms);
    }
    Result<JsonView> json = JsonView::parse(output);
    if (json.ok()) return json;
    return make_error(Code::corrupt, "{} printed no JSON; smartmontools 7.0 or later is required", options_.command);
}

Status SmartReader::scan(const EventFlag& cancel) {
    std::vector<std::string> devices = options_.devices;
    if (devices.empty()) {
        const JsonView found = TRY(run({"--scan"}, cancel)).get("devices");
        for (size_t i = 0; i < found.size(); ++i) {
            // A scan calls SATA disks "scsi", which would hide their attributes. Only a controller's slot needs its type.
            const std::string type = found.at(i).string_or("type", "");
            devices.push_back(found.at(i).string_or("name", "") +
                              (type.find(',') == std::string::npos ? "" : ";" + type));
        }
    }
    std::erase_if(disks_, [&](const auto& entry) { return std::ranges::count(devices, entry.first) == 0; });
    for (const std::string& device : devices)
        disks_.try_emplace(device);
    next_scan_ms_ = clock_.monotonic_ms() + options_.interval_ms;
    return {};
}

Result<Readings> SmartReader::read_disk(const std::string& device, const EventFlag& cancel) const {
    if (!device.starts_with('/')) return make_error(Code::invalid, "a device must be an absolute path");
    const size_t separator = device.find(';');
    const std::string path = device.substr(0, separator);
    const std::string type = separator == std::string::npos ? "auto" : device.substr(separator + 1);
    const JsonView report = TRY(run(
        {"--info", "--health", "--attributes", "--log=error", "--nocheck=standby", "--device=" + type, path}, cancel));
    // A scan also finds USB sticks and card readers, which have no health status.
    const std::string message = report.get("smartctl").get("messages").at(0).string_or("string", "");
    if (options_.devices.empty() && message.find("USB bridge") != std::string::npos && !report.has("smart_status"))
        return Readings();
    std::vector<std::string_view> name = split_fields(type.find(',') == std::string::npos ? path : device, "/;,");
    std::erase(name, "dev");
    return parse_smart_report(report, fmt::format("{}", fmt::join(name, "_")));
}

Status SmartReader::read(const EventFlag& cancel, Readings& out) {
    const int64_t began_ms = clock_.monotonic_ms();
    if (began_ms >= next_scan_ms_) TRY(scan(cancel));
    if (disks_.empty())
        return make_error(Code::not_found, "smartctl finds no disks; they are virtual, or hidden from this process");
    for (auto& [device, disk] : disks_) {
        // Disks that do not fit into this run are still due in the next one.
        if (began_ms >= disk.due_ms && clock_.monotonic_ms() - began_ms < TIMEOUT_MS && !cancel.wait(0)) {
            Result<Readings> report = read_disk(device, cancel);
            const bool retries = !report.ok() && disk.last.error.empty();
            disk.due_ms = began_ms + (retries ? std::min(RETRY_MS, options_.interval_ms) : options_.interval_ms);
            disk.last.error = report.ok() ? "" : fmt::format("{}: {}", device, report.error().message);
            if (report.ok() && !report->values.empty()) disk.last = *std::move(report);
        }
        out.merge(disk.last);
    }
    return {};
}

}  // namespace belfry::ingest::machine
