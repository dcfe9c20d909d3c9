#pragma once

#include "base/file.h"
#include "base/result.h"
#include "http/fetch.h"
#include "model/relabel.h"
#include "s3/options.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace belfry::forward {

/// A text that stands in the configuration or in a file, which is read again for each request.
struct Secret {
    std::string text;
    std::string file;
};

/// What a destination is sent, and how.
enum class Protocol : uint8_t {
    remote_write,  // samples: Prometheus' remote write 1.0
    otlp,          // spans: OpenTelemetry's protocol over HTTP
    span_lines,    // spans: a line of JSON each
    loki,          // lines of logs: Loki's push
    blobs,         // request and response bodies: one Blob message per request, to another Belfry
    log_lines,     // lines of logs: a line of JSON each; only for a bucket
};

/// One entry of `remote_write`, with Prometheus' keys and defaults, or of
/// Belfry's own sections `belfry_traces` and `belfry_logs`.
struct DestinationConfig {
    Protocol protocol = Protocol::remote_write;
    std::string name;          // unique; made of the URL when the file gives none
    std::string former_name;   // under which releases before 0.2.0 saved its offset, if different; can hold a secret
    std::string url;           // scheme, host and port; "" for a file; s3://bucket/prefix/ for a bucket
    std::string target = "/";  // path and query
    std::vector<std::pair<std::string, std::string>> headers;  // Authorization included
    struct FileHeader {
        std::string name, prefix, file;
    };
    std::vector<FileHeader> file_headers;                 // "Authorization", "Bearer ", where the rest stands
    std::optional<std::pair<Secret, Secret>> basic_auth;  // user and password
    http::TlsOptions tls;
    model::RelabelSteps relabel;     // write_relabel_configs, on the labels as they leave
    std::string tenant = "default";  // Belfry's own key: whose samples go there
    bool other_tenants = false;      // all tenants except `tenant` go there instead, named by X-Scope-OrgID
    bool send_exemplars = false;
    bool send_native_histograms = false;
    bool send_metadata = true;
    bool send_span_metrics = true;      // those that this server derives; other generators' series are always sent
    std::string starts_with_offset_of;  // an earlier destination; applies while this one has no saved offset
    uint64_t samples_per_send = 2'000;  // or spans, or lines
    int64_t batch_deadline_ms = 1'000;  // Prometheus: 5 s
    int64_t min_backoff_ms = 30;
    int64_t max_backoff_ms = 5'000;
    int64_t timeout_ms = 30'000;
    std::string file;                        // in place of a server: lines are appended there
    uint64_t file_bytes_max = 100ULL << 20;  // then it becomes file.1, file.1 becomes file.2 ...
    uint64_t old_files_max = 5;              // ... and what was the last of these goes
    std::optional<s3::Options> bucket;       // in place of a server: requests become objects there (archive.h)
    http::ProxyOptions proxy = {};
    std::string uplink_target =
        {};  // set if the destination is a Belfry server, whose responses alone settle a request

    [[nodiscard]] bool takes_tenant(std::string_view owner) const { return (owner == tenant) != other_tenants; }
};

struct Destinations {
    std::vector<DestinationConfig> list;
    std::vector<std::pair<std::string, std::string>> external_labels;  // of `global`
    std::vector<std::string> warnings;                                 // `line 7: ...`
    std::string fingerprint = {};                                      // of the settings that concern forwarding
    std::vector<std::string> rejections = {};  // why entries are left out; each also begins one of `warnings`
};

/// What a Prometheus configuration says about sending on; other sections are passed over. The file was written for
/// another program: a tuning key that does nothing here is a warning. An entry with any other unsupported or invalid
/// setting is rejected. `directory` is where relative paths begin.
[[nodiscard]] Result<Destinations> parse_destinations(std::string_view yaml, const std::string& directory);

/// The same of forward.file; messages name the key and the path.
[[nodiscard]] Result<Destinations> load_destinations(FileSystem& files, const std::string& path);
/// The same, given the file's bytes.
[[nodiscard]] Result<Destinations> decode_destinations(std::string bytes, const std::string& path);

/// Another Belfry: samples, spans, lines and blobs go there. The key may be empty. Tenants other than the default have
/// destinations of their own, so that a key that cannot write to them does not block the default tenant.
[[nodiscard]] std::vector<DestinationConfig> destinations_at(const std::string& url, const Secret& key);

}  // namespace belfry::forward
