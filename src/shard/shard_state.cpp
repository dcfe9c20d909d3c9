#include "shard/shard_state.h"

#include "base/checksummed_file.h"
#include "base/json.h"

namespace belfry::shard {
namespace {

constexpr int64_t STATE_FORMAT = 1;

bool is_contained_path(std::string_view path) {
    return !path.empty() && path.front() != '/' && path.find("..") == std::string_view::npos &&
           path.find('\0') == std::string_view::npos;
}

}  // namespace

bool is_shard_object_key(std::string_view key) {
    return key.starts_with("shards/") && is_contained_path(key);
}

std::string ShardState::encode() const {
    JsonWriter json;
    json.begin_object().field("format", STATE_FORMAT).field("epoch", epoch).field("writes", writes);
    json.field("owner", owner).field("topic_id", topic_id).field("shard_count", uint64_t{shard_count});
    json.field("offset", offset).field("checkpoint_ms", checkpoint_ms).key("files").begin_array();
    for (const File& file : files) {
        json.begin_object().field("name", file.name).field("key", file.key);
        json.field("bytes", file.bytes).field("sha256", file.sha256);
        if (!file.stub_sha256.empty())
            json.field("stub_sha256", file.stub_sha256).field("pages_sha256", file.pages_sha256);
        json.end_object();
    }
    return add_checksum(json.end_array().end_object().take(), TextFormat::json);
}

Result<ShardState> ShardState::decode(std::string_view bytes) {
    const Result<std::string> text = strip_checksum(bytes, TextFormat::json);
    if (!text.ok() || text->size() == bytes.size()) return make_error(Code::corrupt, "checksum mismatch");
    const Result<JsonView> json = JsonView::parse(*text);
    if (!json.ok() || json->int_or("format", 0) != STATE_FORMAT)
        return make_error(Code::corrupt, "it was written by a newer version of Belfry");
    ShardState out{.epoch = static_cast<uint64_t>(json->int_or("epoch", 0)),
                   .writes = static_cast<uint64_t>(json->int_or("writes", 0)),
                   .owner = json->string_or("owner", ""),
                   .topic_id = json->string_or("topic_id", ""),
                   .shard_count = static_cast<uint32_t>(json->int_or("shard_count", 0)),
                   .offset = json->int_or("offset", -1),
                   .checkpoint_ms = json->int_or("checkpoint_ms", 0)};
    if (out.offset < 0) return make_error(Code::corrupt, "invalid offset");
    const JsonView list = json->get("files");
    for (size_t index = 0; index < list.size(); ++index) {
        const JsonView file = list.at(index);
        out.files.push_back({.name = file.string_or("name", ""),
                             .key = file.string_or("key", ""),
                             .bytes = static_cast<uint64_t>(file.int_or("bytes", 0)),
                             .sha256 = file.string_or("sha256", ""),
                             .stub_sha256 = file.string_or("stub_sha256", ""),
                             .pages_sha256 = file.string_or("pages_sha256", "")});
        if (!is_contained_path(out.files.back().name) || !is_contained_path(out.files.back().key))
            return make_error(Code::corrupt, "invalid file name");
    }
    return out;
}

}  // namespace belfry::shard
