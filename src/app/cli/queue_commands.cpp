// `belfry queue`: topics, their records and who reads them.
#include "app/cli/commands.h"
#include "app/cli/table.h"
#include "base/base64.h"
#include "http/url.h"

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

// Each line is a record; lines that stand together are sent together.
Outcome queue_produce_command(const config::CommandLine& line, const Remote& remote, std::FILE* input) {
    constexpr size_t BYTES = 256UL << 10;
    uint64_t count = 0;
    std::string text;
    JsonWriter json;
    json.begin_array();
    size_t waiting = 0;
    const auto send = [&]() -> Status {
        if (waiting == 0) return {};
        json.end_array();
        TRY(remote.call("POST", records_path(line), json.text()));
        count += std::exchange(waiting, 0);
        json = {};
        json.begin_array();
        return {};
    };
    for (int c = std::fgetc(input);; c = std::fgetc(input)) {
        if (c != '\n' && c != EOF) {
            text += static_cast<char>(c);
            continue;
        }
        if (c == '\n' || !text.empty()) {
            json.begin_object();
            if (!line.record_key.empty()) json.field("key", line.record_key);
            json.field("value_base64", encode_base64(text)).end_object();
            ++waiting;
            text.clear();
        }
        if (c == EOF || json.text().size() > BYTES)
            if (const Status sent = send(); !sent.ok()) return failed(sent.error());
        if (c == EOF) break;
    }
    return {.out = line.json ? fmt::format("{{\"records\":{}}}\n", count) : fmt::format("{} records written\n", count)};
}

// The first answer says where each partition goes on.
Outcome queue_consume_command(const config::CommandLine& line, const Remote& remote, std::FILE* output) {
    std::vector<int64_t> places;
    const auto print_from = [&](const std::string& query, std::optional<size_t> only) -> Result<size_t> {
        const JsonView answer = TRY(remote.call("GET", records_path(line) + query));
        const JsonView records = answer.get("records");
        for (size_t i = 0; i < records.size(); ++i)
            fmt::print(output, "{}\n", line.json ? records.at(i).dump() : text_of(records.at(i), "value"));
        const JsonView next = answer.get("next");
        places.resize(std::max(places.size(), next.size()));  // new partitions are read from their first record on
        for (size_t i = 0; i < next.size(); ++i)
            if (!only || i == *only) places[i] = next.at(i).as_int().value_or(0);
        return records.size();
    };
    const auto first = print_from(fmt::format("?from={}&limit={}", line.from, line.limit), std::nullopt);
    if (!first.ok()) return failed(first.error());
    while (line.follow && std::fflush(output) == 0) {
        size_t count = 0;
        for (size_t i = 0; i < places.size(); ++i) {
            const auto more = print_from(fmt::format("?partition={}&offset={}&limit=1000", i, places[i]), i);
            if (!more.ok()) return failed(more.error());
            count += *more;
        }
        if (count == 0) std::this_thread::sleep_for(PAUSE);
    }
    return {};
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
                            std::to_string(group.int_or("lag", 0))});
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
