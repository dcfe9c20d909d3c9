#include "ingest/elasticsearch/decode.h"

#include "base/request_budget.h"
#include "codec/lenient_json.h"
#include "ingest/elasticsearch/settings.h"

namespace belfry::ingest::elasticsearch {
namespace {

constexpr int BAD_REQUEST = 400;

/// The next line that is not empty; "" at the end.
std::string_view next_line(std::string_view& rest) {
    while (!rest.empty()) {
        const size_t end = std::min(rest.find('\n'), rest.size());
        std::string_view line = rest.substr(0, end);
        rest.remove_prefix(std::min(end + 1, rest.size()));
        if (line.ends_with('\r')) line.remove_suffix(1);
        if (!line.empty()) return line;
    }
    return {};
}

struct Action {
    std::string name;
    JsonView options;
};

std::optional<Action> read_action(std::string_view line) {
    const Result<JsonView> action = codec::parse_lenient_json(line);
    if (!action.ok()) return std::nullopt;
    // winston-elasticsearch has more members beside it
    for (const char* name : {"create", "index", "update", "delete"})
        if (action->has(name)) return Action{name, action->get(name)};
    return std::nullopt;
}

/// The record of a `line` that should have been an action: the next line if the action is corrupt, or `line` itself if the
/// action is missing.
std::string_view record_without_action(std::string_view line, std::string_view& rest) {
    std::string_view after = rest;
    const std::string_view next = next_line(after);
    if (next.empty() || read_action(next)) return line;
    if (const Result<JsonView> record = parse_record(line); record.ok() && record->is_object()) return line;
    rest = after;
    return next;
}

}  // namespace

Result<std::vector<Item>> decode_bulk(
    std::string_view body, std::string_view index, const RecordFields& fields, LineBuilder& to, uint64_t part) {
    std::vector<Item> out;
    RecordReader reader(fields, to);
    bool has_action = false;
    uint64_t ids_hash = part;  // equal documents with different IDs are not a retry
    for (std::string_view line = next_line(body); !line.empty(); line = next_line(body)) {
        TRY(check_request_memory());
        const std::optional<Action> action = read_action(line);
        has_action = has_action || action.has_value();
        if (action) TRY(check_pipeline(action->options.string_or("pipeline", "")));
        const std::string name = action ? action->name : "create";
        Item item{.action = name, .index = action ? action->options.string_or("_index", index) : std::string(index)};
        std::string_view record_text;
        if (name != "delete") record_text = action ? next_line(body) : record_without_action(line, body);
        const Result<JsonView> record = parse_record(record_text);
        const uint64_t refused_before = to.outcome().refused;
        if (name == "update" || name == "delete") {
            item.reason = "logs are append-only; update and delete are not supported";
        } else if (!record.ok() || !record->is_object()) {
            item.reason = "the record is not a JSON object";
        } else {
            ids_hash = hash64(action ? action->options.string_or("_id", "") : "", ids_hash);
            reader.add(*record);
            to.add_label(INDEX_FIELD, to.keep(item.index));
            if (to.outcome().refused > refused_before) item.reason = to.outcome().first_message;
        }
        if (item.index.empty()) item.index = "logs";
        if (!item.reason.empty()) item.status = BAD_REQUEST;
        out.push_back(std::move(item));
    }
    if (!has_action && !out.empty()) return make_error(Code::invalid, "expected an action such as {{\"create\":{{}}}}");
    to.detect_retries(LineBuilder::Retries::by_timestamps, ids_hash);
    return out;
}

}  // namespace belfry::ingest::elasticsearch
