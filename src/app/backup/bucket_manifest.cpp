#include "app/backup/bucket_manifest.h"

#include "app/backup/archive.h"
#include "base/json.h"
#include "s3/digest.h"
#include "s3/signature.h"
#include "shard/shard_state.h"

namespace belfry::app {
namespace {

constexpr int64_t MANIFEST_FORMAT = 1;
constexpr int64_t MANIFEST_FORMAT_WITH_SHARDS = 2;
constexpr size_t CHUNK_NAME_DIGITS = 64;
constexpr std::string_view HEX_DIGITS = "0123456789abcdef";
constexpr std::string_view ID_PATTERN = "########T######.###Z-####";  // '#' is a digit

Result<BucketManifest::FileEntry> decode_file_entry(const JsonView& json, uint64_t chunk_bytes, bool is_object) {
    const Error invalid = make_error(Code::corrupt, "the manifest has an invalid file entry");
    const int64_t bytes = json.int_or("bytes", -1);
    const JsonView chunks = json.get("chunks");
    BucketManifest::FileEntry out{.name = json.string_or("name", ""), .bytes = static_cast<uint64_t>(bytes)};
    out.sha256 = json.string_or("sha256", "");
    const bool is_safe_name = is_object ? shard::is_shard_object_key(out.name) : tar_header({.name = out.name}).ok();
    if (!is_safe_name || bytes < 0 || !chunks.is_array()) return invalid;
    if (chunks.size() != (out.bytes + chunk_bytes - 1) / chunk_bytes) return invalid;
    for (size_t i = 0; i < chunks.size(); ++i) {
        out.chunks.push_back(chunks.at(i).as_string().value_or(""));
        if (!is_chunk_name(out.chunks.back())) return invalid;
    }
    return out;
}

void write_entries(JsonWriter& json, std::string_view name, const std::vector<BucketManifest::FileEntry>& entries) {
    json.key(name).begin_array();
    for (const BucketManifest::FileEntry& file : entries) {
        json.begin_object().field("name", file.name).field("bytes", file.bytes);
        if (!file.sha256.empty()) json.field("sha256", file.sha256);
        json.key("chunks").begin_array();
        for (const std::string& chunk : file.chunks)
            json.string(chunk);
        json.end_array().end_object();
    }
    json.end_array();
}

}  // namespace

uint64_t BucketManifest::data_bytes() const {
    uint64_t sum = 0;
    for (const FileEntry& file : files)
        if (file.name != CHECKSUMS) sum += file.bytes;
    for (const FileEntry& object : shard_objects)
        sum += object.bytes;
    return sum;
}

bool BucketManifest::has_corrupt_files() const {
    return std::any_of(files.begin(), files.end(), [](const FileEntry& file) { return file.name == CORRUPT_FILES; });
}

std::string encode_bucket_manifest(const BucketManifest& manifest) {
    JsonWriter json;
    const bool has_shards = !manifest.shard_objects.empty();
    json.begin_object().field("format", has_shards ? MANIFEST_FORMAT_WITH_SHARDS : MANIFEST_FORMAT);
    json.field("created_ms", manifest.created_ms).field("chunk_bytes", manifest.chunk_bytes);
    write_entries(json, "files", manifest.files);
    if (has_shards) write_entries(json, "shard_objects", manifest.shard_objects);
    return json.end_object().take() + "\n";
}

Result<BucketManifest> decode_bucket_manifest(std::string_view text) {
    const Error invalid = make_error(Code::corrupt, "not a Belfry backup manifest");
    const Result<JsonView> json = JsonView::parse(text);
    if (!json.ok()) return invalid;
    const int64_t format = json->int_or("format", 0);
    if (format > MANIFEST_FORMAT_WITH_SHARDS)
        return make_error(Code::corrupt, "the manifest has format {}, which needs a newer version of Belfry", format);
    BucketManifest out{.created_ms = json->int_or("created_ms", 0),
                       .chunk_bytes = static_cast<uint64_t>(json->int_or("chunk_bytes", 0))};
    const JsonView files = json->get("files");
    if (format < MANIFEST_FORMAT || out.chunk_bytes == 0 || out.chunk_bytes > CHUNK_BYTES_MAX || !files.is_array())
        return invalid;
    for (size_t i = 0; i < files.size(); ++i)
        out.files.push_back(TRY(decode_file_entry(files.at(i), out.chunk_bytes, false)));
    const JsonView objects = json->get("shard_objects");
    for (size_t i = 0; i < objects.size(); ++i)
        out.shard_objects.push_back(TRY(decode_file_entry(objects.at(i), out.chunk_bytes, true)));
    if (out.shard_objects.empty() == (format == MANIFEST_FORMAT_WITH_SHARDS)) return invalid;
    if (out.files.empty() || out.files.back().name != CHECKSUMS) return invalid;
    return out;
}

bool is_chunk_name(std::string_view name) {
    return name.size() == CHUNK_NAME_DIGITS && name.find_first_not_of(HEX_DIGITS) == std::string_view::npos;
}

std::string new_backup_id(int64_t now_ms) {
    std::string seconds = s3::format_amz_date(now_ms);
    seconds.pop_back();
    return fmt::format("{}.{:03}Z-{}", seconds, now_ms % 1000, s3::random_hex(2));
}

bool is_backup_id(std::string_view text) {
    return std::equal(text.begin(), text.end(), ID_PATTERN.begin(), ID_PATTERN.end(), [](char c, char wanted) {
        return wanted == '#' ? HEX_DIGITS.find(c) != std::string_view::npos : c == wanted;
    });
}

}  // namespace belfry::app
