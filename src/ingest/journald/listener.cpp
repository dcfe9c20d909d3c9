#include "ingest/journald/listener.h"

#include "base/hex.h"
#include "base/number.h"
#include "ingest/host/proc_file.h"
#include "ingest/http_answer.h"
#include "ingest/journald/map.h"
#include "ingest/logs/line_answer.h"

#include <pthread.h>
#include <unistd.h>

namespace belfry::ingest::journald {
namespace {

constexpr size_t MACHINE_ID_BYTES = 32;
constexpr std::string_view SOURCE = "journal";
constexpr std::string_view CURSOR = "__CURSOR";
constexpr int64_t US_PER_S = 1'000'000;

/// When an entry was written, as its cursor tells it: `...;t=5f3a0c1b2d3e4;x=...`. 0: it does not.
int64_t us_of(std::string_view cursor) {
    const size_t at = cursor.find(";t=");
    int64_t us = 0;
    if (at == std::string_view::npos) return us;
    for (const char c : cursor.substr(at + 3)) {
        const int digit = hex_digit_value(c);
        if (digit < 0 || us > INT64_MAX / 32) break;
        us = us * 16 + digit;
    }
    return us;
}

}  // namespace

JournalReader::JournalReader(JournaldConfig config, const Parts& parts) : config_(std::move(config)), parts_(parts) {
    parts_.stats.set_listens_on(config_.command.empty() ? "off" : "local systemd journal");
}

JournalReader::~JournalReader() {
    stop();
}

bool JournalReader::can_read(const JournaldConfig& config) {
    if (config.command.empty() || ::access(config.command.c_str(), X_OK) != 0) return false;
    return config.command != JournaldConfig().command || ::access("/run/systemd/journal", F_OK) == 0;
}

void JournalReader::start() {
    for (const auto& [source, cursor] : parts_.positions.find(SOURCE))
        cursor_ = cursor;
    thread_ = std::thread([this] { run(); });
}

void JournalReader::stop() {
    if (!thread_.joinable()) return;
    stopping_.raise();
    thread_.join();
}

bool JournalReader::pause(int64_t ms) const {
    return !stopping_.wait(ms);
}

std::vector<std::string> JournalReader::arguments() {
    std::vector<std::string> out = {config_.command, "--output=export", "--follow",
                                    "--no-tail",     "--quiet",         "--no-pager"};
    // Since systemd 251, --follow without --merge skips earlier boots. The match excludes other machines' journals.
    const std::string machine_id = host::read_small_file("/etc/machine-id").substr(0, MACHINE_ID_BYTES);
    if (merge_works_ && config_.command == JournaldConfig().command && machine_id.size() == MACHINE_ID_BYTES)
        out.insert(out.end(), {"--merge", "_MACHINE_ID=" + machine_id});
    after_us_ = 0;
    if (!cursor_.empty() && cursor_works_) {
        out.push_back("--after-cursor=" + cursor_);
        return out;
    }
    after_us_ = us_of(cursor_);
    const int64_t since_s = after_us_ > 0 ? after_us_ / US_PER_S : (parts_.clock.now_ms() - config_.history_ms) / 1'000;
    out.push_back(fmt::format("--since=@{}", since_s));
    return out;
}

void JournalReader::run() {
    ::pthread_setname_np(::pthread_self(), "journal");
    int64_t pause_ms = PAUSE_MS;
    do {
        const Result<std::unique_ptr<Child>> child = Child::start(arguments());
        if (!child.ok()) parts_.stats.fetch_failed("not_started", child.error().message);
        if (child.ok() && follow(**child)) {
            pause_ms = PAUSE_MS;
            cursor_works_ = true;
        } else {
            pause_ms = std::min(pause_ms * 2, PAUSE_MS_MAX);
            cursor_works_ = !cursor_works_;
            if (cursor_works_) merge_works_ = !merge_works_;  // tries all four combinations
        }
    } while (pause(pause_ms));
}

bool JournalReader::follow(const Child& child) {
    std::string waiting;
    bool wrote = false;
    Written written = Written::done;
    while (true) {
        Child::Read read = Child::Read::nothing;
        if (written != Written::later) read = child.read(waiting, WRITE_BYTES_MAX, stopping_.fd(), PAUSE_MS_MAX);
        if (read == Child::Read::ended) return wrote;
        wrote = wrote || read == Child::Read::some;
        if (!waiting.empty()) written = write(waiting);
        if (written == Written::broken) return false;
        const int64_t pause_ms = written == Written::later ? PAUSE_MS : read == Child::Read::some ? GATHER_MS : 0;
        if (!pause(pause_ms)) return true;
    }
}

JournalReader::Written JournalReader::write(std::string& waiting) {
    if (taken_) return finish_write(waiting);
    LineBuilder lines = parts_.sink.begin(model::DEFAULT_TENANT);
    EntryReader reader(lines.keep(waiting));
    std::string cursor = cursor_;
    uint64_t entries = 0;
    for (Entry entry; reader.next(entry); ++entries) {
        if (parse_int(entry.get("__REALTIME_TIMESTAMP")).value_or(INT64_MAX) > after_us_) add(entry, lines);
        if (const std::string_view at = entry.get(CURSOR); !at.empty()) cursor = at;
    }
    if (!reader.ok()) {
        parts_.stats.refused("malformed", 1, "the command's output is not in the journal export format",
                             config_.command);
        return Written::broken;
    }
    if (entries == 0) return Written::done;
    Result<SourcePositions::Write> begun =
        parts_.positions.begin(parts_.sink, std::move(lines), {{std::string(SOURCE), std::move(cursor)}});
    if (!begun.ok()) {
        parts_.stats.fetch_failed(refusal_reason(begun.error()), begun.error().message);
        return Written::later;
    }
    taken_ = Taken{*std::move(begun), entries, reader.position()};
    return finish_write(waiting);
}

JournalReader::Written JournalReader::finish_write(std::string& waiting) {
    const Result<LineOutcome> written = parts_.positions.finish(parts_.sink, taken_->write);
    if (!written.ok() && may_pass(written.error().code)) {
        parts_.stats.fetch_failed(refusal_reason(written.error()), written.error().message);
        return Written::later;
    }
    if (written.ok())
        report_lines(*written, taken_->bytes, "", parts_.stats);
    else
        parts_.stats.refused(refusal_reason(written.error()), taken_->entries, written.error().message, "");
    cursor_ = taken_->write.moved.front().second;
    waiting.erase(0, taken_->bytes);
    taken_.reset();
    return Written::done;
}

}  // namespace belfry::ingest::journald
