// `belfry queue`: topics, their records and who reads them.
#include "app/cli/commands.h"
#include "app/cli/moment.h"
#include "app/cli/table.h"
#include "base/base64.h"
#include "base/number.h"
#include "base/plural.h"
#include "base/rfc3339.h"
#include "http/url.h"

#include <unistd.h>

namespace belfry::app {
namespace {

constexpr std::string_view ROOT = "/api/v1/belfry/queue/";
constexpr auto PAUSE = std::chrono::milliseconds(250);

std::string records_path(const config::CommandLine& line) {
    return fmt::format("{}topics/{}/records", ROOT, http::percent_encode(line.topic));
}

std::string text_of(const JsonView& record, const std::string& name) {
    if (const auto coded = record.get(name + "_base64").as_string()) return decode_base64(*coded).value_or("");
    return record.string_or(name, "");
}

/// Prints the records of one partition at a time, and remembers where each continues.
class RecordPrinter {
  public:
    RecordPrinter(const config::CommandLine& line, const Remote& remote, std::FILE* output)
        : line_(line), remote_(remote), output_(output) {}

    /// The last `--limit` records of each partition.
    Status print_newest() {
        const JsonView partitions = TRY(describe_partitions());
        TRY(print(fmt::format("?from=newest&limit={}", line_.limit), std::nullopt));
        return was_truncated_ ? print_to_end(partitions) : Status();
    }
    /// Each partition from its start to the end that it has now, or to `--limit` records.
    Status print_from_oldest() {
        const JsonView partitions = TRY(describe_partitions());
        for (size_t i = 0; i < partitions.size(); ++i)
            offsets_.push_back(partitions.at(i).int_or("begin", 0));
        return print_to_end(partitions, line_.has_limit ? line_.limit : UINT64_MAX);
    }
    /// What has arrived since; gives the number of records.
    Result<size_t> print_new() {
        size_t count = 0;
        for (size_t i = 0; i < offsets_.size(); ++i)
            count += TRY(print_more(i, PAGE_RECORDS));
        return count;
    }

  private:
    static constexpr uint64_t PAGE_RECORDS = 1'000;

    Result<JsonView> describe_partitions() const {
        const JsonView topic =
            TRY(remote_.call("GET", fmt::format("{}topics/{}", ROOT, http::percent_encode(line_.topic))));
        return topic.get("partitions");
    }
    /// At most `limit` records of each partition.
    Status print_to_end(const JsonView& partitions, uint64_t limit = UINT64_MAX) {
        offsets_.resize(std::max(offsets_.size(), partitions.size()));
        for (size_t i = 0; i < partitions.size(); ++i) {
            uint64_t left = limit;
            for (int64_t before = -1;
                 left > 0 && before < offsets_[i] && offsets_[i] < partitions.at(i).int_or("committed_end", 0);) {
                before = offsets_[i];
                left -= TRY(print_more(i, std::min(left, PAGE_RECORDS)));
                if (std::fflush(output_) != 0) return {};  // the reader has closed the pipe
            }
        }
        return {};
    }
    Result<size_t> print_more(size_t partition, uint64_t limit) {
        std::string query = fmt::format("?partition={}&offset={}&limit={}", partition, offsets_[partition], limit);
        if (!line_.expression.empty()) query += "&search=" + http::percent_encode(line_.expression);
        return print(query, partition);
    }
    Result<size_t> print(const std::string& query, std::optional<size_t> only) {
        const JsonView answer = TRY(remote_.call("GET", records_path(line_) + query));
        const JsonView records = answer.get("records");
        for (size_t i = 0; i < records.size(); ++i) {
            const JsonView record = records.at(i);
            if (!line_.json && !line_.expression.empty())
                fmt::print(output_, "{}:{}\t{}\t", record.int_or("partition", 0), record.int_or("offset", 0),
                           text_of(record, "key"));
            fmt::print(output_, "{}\n", line_.json ? record.dump() : text_of(record, "value"));
        }
        was_truncated_ = answer.bool_or("truncated", false);
        const JsonView next = answer.get("next");
        offsets_.resize(std::max(offsets_.size(), next.size()));  // new partitions are read from their first record on
        for (size_t i = 0; i < next.size(); ++i)
            if (!only || i == *only) offsets_[i] = next.at(i).as_int().value_or(0);
        return records.size();
    }

    const config::CommandLine& line_;
    const Remote& remote_;
    std::FILE* const output_;
    std::vector<int64_t> offsets_;
    bool was_truncated_ = false;  // the last response
};

/// `lines` is empty or ends with a line feed. Returns the number of records.
Result<uint64_t> produce_lines(const config::CommandLine& line, const Remote& remote, std::string_view lines) {
    constexpr size_t REQUEST_BYTES = 256UL << 10;
    uint64_t count = 0;
    while (!lines.empty()) {
        JsonWriter json;
        for (json.begin_array(); !lines.empty() && json.text().size() < REQUEST_BYTES; ++count) {
            const size_t end = lines.find('\n');
            json.begin_object();
            if (!line.record_key.empty()) json.field("key", line.record_key);
            json.field("value_base64", encode_base64(lines.substr(0, end))).end_object();
            lines.remove_prefix(end + 1);
        }
        json.end_array();
        TRY(remote.call("POST", records_path(line), json.text()));
    }
    return count;
}

/// `--to`: a number is an offset, and anything else but the two words is a time.
Status write_reset_target(JsonWriter& json, const std::string& to) {
    if (to == "oldest" || to == "newest") {
        json.field("to", to);
    } else if (const auto offset = parse_int(to)) {
        json.field("offset", *offset);
    } else {
        const std::string time =
            TRY(time_flag("--to (oldest, newest, an offset or a time)", to, system_clock().now_ms()));
        const auto seconds = parse_double(time);
        const auto time_ms = seconds && std::abs(*seconds) < 1e12
                                 ? std::optional<int64_t>(std::llround(*seconds * 1000))
                                 : parse_rfc3339_ms(time);
        if (!time_ms)
            return make_error(Code::invalid, "--to must be oldest, newest, an offset or a time, not \"{}\"", to);
        json.field("time_ms", *time_ms);
    }
    return {};
}

}  // namespace

Outcome queue_topics_command(const config::CommandLine& line, const Remote& remote) {
    const auto answer = remote.call("GET", fmt::format("{}topics", ROOT));
    if (!answer.ok()) return failed(answer.error());
    if (line.json) return {.out = answer->dump() + "\n"};
    std::vector<std::vector<std::string>> rows = {{"TOPIC", "PARTITIONS", "RECORDS"}};
    const JsonView topics = answer->get("topics");
    for (size_t i = 0; i < topics.size(); ++i) {
        const JsonView partitions = topics.at(i).get("partitions");
        int64_t records = 0;
        for (size_t p = 0; p < partitions.size(); ++p)
            records += partitions.at(p).int_or("end", 0) - partitions.at(p).int_or("begin", 0);
        rows.push_back(
            {topics.at(i).string_or("name", ""), std::to_string(partitions.size()), std::to_string(records)});
    }
    return {.out = format_table(rows)};
}

Outcome queue_create_command(const config::CommandLine& line, const Remote& remote) {
    JsonWriter json;
    json.begin_object().field("name", line.topic).field("partitions", line.partitions).end_object();
    const auto answer = remote.call("POST", fmt::format("{}topics", ROOT), json.text());
    if (!answer.ok()) return failed(answer.error());
    return {.out = line.json ? answer->dump() + "\n" : fmt::format("Created topic {}.\n", line.topic)};
}

Outcome queue_delete_command(const config::CommandLine& line, const Remote& remote) {
    const auto answer = remote.call("DELETE", fmt::format("{}topics/{}", ROOT, http::percent_encode(line.topic)));
    if (!answer.ok()) return failed(answer.error());
    return {.out = line.json ? "{}\n" : fmt::format("Deleted topic {} and its records.\n", line.topic)};
}

// Each line is a record. The lines of one read are sent together, so none waits for later input.
Outcome queue_produce_command(const config::CommandLine& line, const Remote& remote, std::FILE* input) {
    std::string buffer(64UL << 10, '\0');
    std::string unsent;
    uint64_t count = 0;
    for (bool has_ended = false; !has_ended;) {
        const ssize_t bytes = ::read(::fileno(input), buffer.data(), buffer.size());
        if (bytes < 0 && errno == EINTR) continue;
        if (bytes < 0) return failed(errno_error("read standard input", errno));
        has_ended = bytes == 0;
        unsent.append(buffer, 0, static_cast<size_t>(bytes));
        if (has_ended && !unsent.empty()) unsent += '\n';
        const size_t whole_bytes = unsent.rfind('\n') + 1;
        const Result<uint64_t> sent = produce_lines(line, remote, std::string_view(unsent).substr(0, whole_bytes));
        if (!sent.ok()) return failed(sent.error());
        count += *sent;
        unsent.erase(0, whole_bytes);
    }
    return {.out = line.json ? fmt::format("{{\"records\":{}}}\n", count) : plural(count, "record") + " written\n"};
}

Outcome queue_consume_command(const config::CommandLine& line, const Remote& remote, std::FILE* output) {
    RecordPrinter printer(line, remote, output);
    const bool from_oldest = line.from == "oldest" || !line.expression.empty();
    if (const Status first = from_oldest ? printer.print_from_oldest() : printer.print_newest(); !first.ok())
        return failed(first.error());
    while (line.follow && std::fflush(output) == 0) {
        const Result<size_t> count = printer.print_new();
        if (!count.ok()) return failed(count.error());
        if (*count == 0) std::this_thread::sleep_for(PAUSE);
    }
    return {};
}

Outcome queue_reset_command(const config::CommandLine& line, const Remote& remote) {
    JsonWriter json;
    json.begin_object().field("topic", line.topic).field("dry_run", line.dry_run);
    if (line.partition >= 0) json.field("partition", line.partition);
    if (const Status written = write_reset_target(json, line.to); !written.ok()) return failed(written.error());
    json.end_object();
    const auto answer =
        remote.call("POST", fmt::format("{}groups/{}/reset", ROOT, http::percent_encode(line.group)), json.text());
    if (!answer.ok()) return failed(answer.error());
    if (line.json) return {.out = answer->dump() + "\n"};
    std::vector<std::vector<std::string>> rows = {{"GROUP", "TOPIC", "PARTITION", "PREVIOUS", "OFFSET"}};
    const JsonView positions = answer->get("positions");
    for (size_t i = 0; i < positions.size(); ++i) {
        const JsonView at = positions.at(i);
        const auto number = [&](std::string_view field) { return at.has(field) ? at.get(field).dump() : "-"; };
        rows.push_back({line.group, line.topic, number("partition"), number("previous"), number("offset")});
    }
    return {.out = format_table(rows) + (line.dry_run ? "Dry run: no offsets were committed.\n" : "")};
}

Outcome queue_groups_command(const config::CommandLine& line, const Remote& remote) {
    const auto answer = remote.call("GET", fmt::format("{}groups", ROOT));
    if (!answer.ok()) return failed(answer.error());
    if (line.json) return {.out = answer->dump() + "\n"};
    std::vector<std::vector<std::string>> rows = {{"GROUP", "STATE", "MEMBERS", "LAG"}};
    if (line.lag) rows = {{"GROUP", "TOPIC", "PARTITION", "OFFSET", "END", "LAG"}};
    const JsonView groups = answer->get("groups");
    for (size_t i = 0; i < groups.size(); ++i) {
        const JsonView group = groups.at(i);
        const std::string name = group.string_or("name", "");
        if (!line.lag) {
            rows.push_back({name, group.string_or("state", ""), std::to_string(group.get("members").size()),
                            group.get("positions").size() == 0 ? "-" : std::to_string(group.int_or("lag", 0))});
            continue;
        }
        const JsonView positions = group.get("positions");
        for (size_t p = 0; p < positions.size(); ++p) {
            const JsonView at = positions.at(p);
            const auto number = [&](std::string_view field) { return std::to_string(at.int_or(field, 0)); };
            rows.push_back(
                {name, at.string_or("topic", ""), number("partition"), number("offset"), number("end"), number("lag")});
        }
    }
    return {.out = format_table(rows)};
}

}  // namespace belfry::app
