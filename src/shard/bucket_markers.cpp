#include "shard/bucket_markers.h"

#include "base/number.h"

namespace belfry::shard {
namespace {

constexpr uint64_t MARKER_BYTES_MAX = 1'024;

Status record_retention(s3::Client& bucket, const std::string& retention, bool may_change) {
    constexpr uint64_t RETENTION_BYTES_MAX = 1 << 20;
    Result<s3::Object> found = bucket.read(RETENTION_KEY, RETENTION_BYTES_MAX);
    if (!found.ok() && found.error().code != Code::not_found) return found.take_error();
    if (found.ok() && found->content == retention) return {};
    if (found.ok() && !may_change)
        return make_error(
            Code::conflict,
            "its data has other retention settings; configure those in {}, or delete that object to apply yours",
            bucket.options().url_of(RETENTION_KEY));
    TRY(bucket.put(RETENTION_KEY, retention));
    return {};
}

}  // namespace

Status probe_bucket(s3::Client& bucket, uint64_t node) {
    const std::string probe = fmt::format("shards/probe-{}", node);
    TRY(bucket.verify_conditional_writes(probe));
    (void)bucket.remove(probe).ok();  // a leftover is harmless
    return {};
}

Status claim_bucket(s3::Client& bucket,
                    uint64_t node,
                    const std::string& installation,
                    const std::string& previous,
                    const std::string& retention) {
    Result<s3::Object> found = bucket.read(INSTALLATION_KEY, MARKER_BYTES_MAX);
    if (!found.ok() && found.error().code != Code::not_found) return found.take_error();
    if (found.ok() && found->content != installation && found->content != previous)
        return make_error(Code::conflict,
                          "it belongs to another cluster or server; to take it over, stop that one and delete {}",
                          bucket.options().url_of(INSTALLATION_KEY));
    TRY(probe_bucket(bucket, node));
    TRY(record_retention(bucket, retention, found.ok()));
    if (found.ok() && found->content == installation) return {};
    const std::string etag = found.ok() ? found->etag : "";
    const auto written = bucket.put(INSTALLATION_KEY, installation, {.if_match = etag, .if_absent = !found.ok()});
    return written.ok() ? Status() : Error(Code::try_again, written.error().message);  // a peer may have been faster
}

Result<bool> is_unused(s3::Client& bucket) {
    Result<s3::Object> found = bucket.read(INSTALLATION_KEY, MARKER_BYTES_MAX);
    if (found.ok()) return false;
    if (found.error().code != Code::not_found) return found.take_error();
    bool is_empty = true;
    TRY(bucket.list("shards/", [&](const s3::ListedObject&) { is_empty = false; }));
    return is_empty;
}

Result<std::optional<int64_t>> read_final_adoption(s3::Client& bucket) {
    Result<s3::Object> found = bucket.read(FINAL_ADOPTION_KEY, MARKER_BYTES_MAX);
    if (!found.ok() && found.error().code == Code::not_found) return std::optional<int64_t>();
    const std::optional<int64_t> id = parse_int(TRY(std::move(found)).content);
    if (!id) return make_error(Code::corrupt, "{} is corrupt", bucket.options().url_of(FINAL_ADOPTION_KEY));
    return id;
}

Status write_final_adoption(s3::Client& bucket, int64_t id) {
    TRY(bucket.put(FINAL_ADOPTION_KEY, std::to_string(id)));
    return {};
}

}  // namespace belfry::shard
