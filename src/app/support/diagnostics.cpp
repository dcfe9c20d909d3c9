#include "app/support/diagnostics.h"

#include "app/memory.h"
#include "base/build_info.h"
#include "base/crash_handler.h"
#include "base/json.h"
#include "base/log.h"
#include "base/log_tail.h"
#include "base/number.h"
#include "base/version.h"

#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>

namespace belfry::app {
namespace {

constexpr uint64_t DIAGNOSTIC_FILE_BYTES_MAX = 4 << 20;
constexpr std::string_view CRASH_FILE_PREFIX = "crash-";
constexpr std::string_view REPORTED_FILE = "reported";

/// The rest of the first line that contains `prefix`.
std::string report_field(std::string_view report, std::string_view prefix) {
    const size_t found = report.find(prefix);
    if (found == std::string_view::npos) return "";
    report.remove_prefix(found + prefix.size());
    return std::string(report.substr(0, report.find('\n')));
}

}  // namespace

std::string Diagnostics::crash_stem(uint64_t number) const {
    return path_of(fmt::format("{}{}", CRASH_FILE_PREFIX, number));
}

std::vector<uint64_t> Diagnostics::crash_numbers() const {
    std::vector<uint64_t> out;
    const auto names = files_.list(directory_);
    if (!names.ok()) return out;
    for (std::string_view name : *names) {
        if (!name.starts_with(CRASH_FILE_PREFIX) || !name.ends_with(".txt")) continue;
        name.remove_prefix(CRASH_FILE_PREFIX.size());
        if (const auto number = parse_uint(name.substr(0, name.find('.')))) out.push_back(*number);
    }
    std::ranges::sort(out);
    return out;
}

uint64_t Diagnostics::last_reported() const {
    const auto text = read_file(files_, path_of(REPORTED_FILE), DIAGNOSTIC_FILE_BYTES_MAX);
    return text.ok() ? parse_uint(*text).value_or(0) : 0;
}

uint64_t Diagnostics::prune_crashes() const {
    const uint64_t reported = last_reported();
    std::vector<uint64_t> numbers = crash_numbers();
    const uint64_t next = std::max(reported, numbers.empty() ? 0 : numbers.back()) + 1;
    while (numbers.size() >= CRASHES_KEPT) {
        const auto oldest = numbers.begin() + (numbers.front() > reported ? 1 : 0);
        for (const char* extension : {".log", ".txt"})
            (void)files_.remove(crash_stem(*oldest) + extension);
        numbers.erase(oldest);
    }
    return next;
}

std::optional<RecentCrashes> Diagnostics::recent_crashes() const {
    const std::vector<uint64_t> numbers = crash_numbers();
    const auto first = std::ranges::upper_bound(numbers, last_reported());
    if (first == numbers.end()) return std::nullopt;
    RecentCrashes out{.count = numbers.back() - *first + 1, .last_number = numbers.back()};
    if (const auto report = read_file(files_, crash_stem(out.last_number) + ".txt", DIAGNOSTIC_FILE_BYTES_MAX)) {
        out.last_signal = report_field(*report, CRASH_SIGNAL_PREFIX);
        out.last_time = report_field(*report, CRASH_TIME_PREFIX);
    }
    return out;
}

Status Diagnostics::mark_reported(const RecentCrashes& crashes) const {
    return write_file_atomically(files_, path_of(REPORTED_FILE), std::to_string(crashes.last_number));
}

Status Diagnostics::begin_run(const std::string& startup) const {
    TRY(files_.make_dirs(directory_));
    set_crash_file_stem(crash_stem(prune_crashes()));
    (void)files_.rename(path_of(LATEST_LOG), path_of("previous.log"));  // missing at the first startup
    set_log_tail_file(path_of(LATEST_LOG));
    if (const auto crashes = recent_crashes())
        log_error("app", "an earlier run crashed",
                  {{"signal", crashes->last_signal},
                   {"at", crashes->last_time},
                   {"crashes", crashes->count},
                   {"report", crash_stem(crashes->last_number) + ".txt"}});
    const auto file = TRY(files_.open(path_of(STARTUP_FILE), OpenMode::create_empty));
    return write_all(*file, startup, 0);
}

Result<DiagnosticFiles> Diagnostics::read_all() const {
    DiagnosticFiles out;
    for (const std::string& name : TRY(files_.list(directory_))) {
        if (name != STARTUP_FILE && !name.ends_with(".log") && !name.ends_with(".txt")) continue;
        auto content = read_file(files_, path_of(name), DIAGNOSTIC_FILE_BYTES_MAX);
        if (!content.ok() && content.error().code == Code::not_found) continue;  // a restart has just removed it
        out[name] = TRY(std::move(content));
    }
    return out;
}

std::string build_json() {
    JsonWriter json;
    json.begin_object().field("version", VERSION).field("commit", build_commit());
    json.field("architecture", build_architecture()).field("build_id", build_id());
#if defined(__clang__)
    json.field("compiler", __VERSION__);
#else
    json.field("compiler", "g++ " __VERSION__);
#endif
    return json.end_object().take();
}

std::string startup_json(int64_t start_ms, const std::vector<api::ConfigRow>& config) {
    utsname kernel{};
    ::uname(&kernel);
    std::string libc(64, '\0');
    ::confstr(_CS_GNU_LIBC_VERSION, libc.data(), libc.size());
    JsonWriter json;
    json.begin_object().field("start_ms", start_ms).key("build").raw(build_json());
    json.key("system").begin_object().field("kernel", std::string(kernel.release));
    json.field("libc", libc.c_str()).field("cpus", ::sysconf(_SC_NPROCESSORS_ONLN));
    json.field("page_bytes", ::sysconf(_SC_PAGESIZE)).field("memory_bytes", memory_limit_bytes()).end_object();
    json.key("config").begin_array();
    for (const api::ConfigRow& row : config)
        json.begin_object().field("key", row.key).field("value", row.value).field("source", row.source).end_object();
    return json.end_array().end_object().take();
}

}  // namespace belfry::app
