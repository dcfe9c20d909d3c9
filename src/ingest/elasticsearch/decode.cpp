#include "ingest/elasticsearch/decode.h"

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

}  // namespace

Result<std::vector<Item>> decode_bulk(std::string_view body,
                                      std::string_view index,
                                      const RecordFields& fields,
                                      LineBuilder& to) {
    std::vector<Item> out;
    RecordReader reader(fields, to);
    uint64_t ids_hash = 0;  // equal documents with different IDs are not a retry
    for (std::string_view line = next_line(body); !line.empty(); line = next_line(body)) {
        const Result<JsonView> action = JsonView::parse(line);
        const std::vector<std::string> names = action.ok() ? action->keys() : std::vector<std::string>();
        // winston-elasticsearch has more members beside it
        const auto known = std::find_if(names.begin(), names.end(), [](const std::string& one) {
            return one == "create" || one == "index" || one == "update" || one == "delete";
        });
        if (known == names.end())
            return make_error(Code::invalid, "item {}: expected an action such as {{\"create\":{{}}}}", out.size() + 1);
        const std::string& name = *known;
        Item item{.action = name, .index = action->get(name).string_or("_index", index)};
        const std::string_view record_text = name == "delete" ? "" : next_line(body);
        const Result<JsonView> record = parse_record(record_text);
        const uint64_t refused_before = to.outcome().refused;
        if (name == "update" || name == "delete") {
            item.reason = "logs are append-only; update and delete are not supported";
        } else if (!record.ok() || !record->is_object()) {
            item.reason = "the record is not a JSON object";
        } else {
            ids_hash = hash64(action->get(name).string_or("_id", ""), ids_hash);
            reader.add(*record);
            to.add_label(INDEX_FIELD, to.keep(item.index));
            if (to.outcome().refused > refused_before) item.reason = to.outcome().first_message;
        }
        if (item.index.empty()) item.index = "logs";
        if (!item.reason.empty()) item.status = BAD_REQUEST;
        out.push_back(std::move(item));
    }
    to.detect_retries(LineBuilder::Retries::by_timestamps, ids_hash);
    return out;
}

}  // namespace belfry::ingest::elasticsearch
