#pragma once

#include "base/clock.h"
#include "base/result.h"
#include "ingest/haystack/body_secrets.h"
#include "ingest/record_writer.h"
#include "model/blob.h"
#include "queue/queue.h"

#include <cstdint>
#include <functional>
#include <string_view>

namespace belfry::ingest::haystack {

/// The one way of blobs into the log: checks them, replaces secrets in their texts as the rules for spans say, appends a record
/// and waits until it is durable. Any thread.
class BlobWriter {
  public:
    static constexpr size_t KEY_BYTES_MAX = 1'024;
    static constexpr size_t METADATA_BYTES_MAX = 16 << 10;

    BlobWriter(Clock& clock, queue::Queue& queue, uint64_t content_bytes_max, BodySecrets secrets)
        : clock_(clock), records_(queue), content_bytes_max_(content_bytes_max), secrets_(std::move(secrets)) {}

    /// `too_large` and `invalid` for what is never taken, `try_again` and `unavailable` for what may be later.
    [[nodiscard]] Status write(std::string_view tenant, model::Blob blob) const;
    [[nodiscard]] RecordWriter& records() { return records_; }

  private:
    [[nodiscard]] Status check(const model::Blob& blob) const;
    /// Searches the decompressed body as UTF-8. A body without secrets keeps its bytes.
    [[nodiscard]] Status redact(model::Blob& blob) const;

    Clock& clock_;  // outlives this
    mutable RecordWriter records_;
    const uint64_t content_bytes_max_;
    const BodySecrets secrets_;
};

/// Where receivers put blobs: `BlobWriter::write` in the program, a recorder in tests. Any thread.
using BlobSink = std::function<Status(std::string_view tenant, model::Blob blob)>;

}  // namespace belfry::ingest::haystack
