#include "forward/archive.h"

#include "base/hash.h"
#include "base/time.h"
#include "s3/client.h"

namespace belfry::forward {

void ArchiveBuilder::name_object(std::string_view content) {
    const DateTime at = date_time_at(origin_.time_ms);
    key_ = fmt::format("{}/{:04}/{:02}/{:02}/{:02}/{}-{:020}-{:04}-{:016x}.jsonl.gz",
                       topic() == queue::Topic::spans ? "spans" : "logs", at.year, at.month, at.day, at.hour,
                       s3::format_amz_date(origin_.time_ms), origin_.offset, origin_.index, hash64(content));
}

bool ArchiveBuilder::add(const queue::Record& record, const Emit& emit) {
    Origin here{.time_ms = record.time_ms, .offset = record.offset};
    if (lines_->empty()) origin_ = here;
    return lines_->add(record, [&](std::string content, uint64_t items) {
        name_object(content);
        if (origin_.offset == here.offset) ++here.index;
        origin_ = here;  // the rest of this record starts the next object
        return emit(std::move(content), items);
    });
}

bool ArchiveBuilder::flush(const Emit& emit) {
    return lines_->flush([&](std::string content, uint64_t items) {
        name_object(content);
        return emit(std::move(content), items);
    });
}

Post archive_post(const DestinationConfig& config, Clock& clock, int cancel_fd) {
    s3::Options options = *config.bucket;
    options.attempts_max = 1;
    options.timeout_ms = config.timeout_ms;
    const auto client = std::make_shared<s3::Client>(options, clock, s3::connect_to(options, clock, cancel_fd));
    return [client](const auto& headers, const std::string& body) -> Result<PostAnswer> {
        const auto key = std::find_if(headers.rbegin(), headers.rend(),
                                      [](const auto& header) { return header.first == IDEMPOTENCY_KEY_HEADER; });
        INVARIANT(key != headers.rend(), "an ArchiveBuilder names every request");
        Result<std::string> etag = client->put(key->second, body, {.content_type = "application/gzip"});
        if (etag.ok()) return PostAnswer{.status = 200};
        if (client->last_status() < 300) return std::move(etag).error();
        return PostAnswer{.status = client->last_status(), .body = std::move(etag).error().message};
    };
}

}  // namespace belfry::forward
