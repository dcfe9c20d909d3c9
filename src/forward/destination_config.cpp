#include "forward/destination_config.h"

#include "base/number.h"
#include "base/text.h"
#include "base/yaml.h"
#include "codec/relabel_config.h"
#include "forward/path_tokens.h"
#include "forward/uplink/format.h"
#include "http/connection_config.h"
#include "http/url.h"
#include "http/url_parts.h"

#include <algorithm>

namespace belfry::forward {
namespace {

constexpr std::string_view SAMPLES = "remote_write";
constexpr std::string_view SPANS = "belfry_traces";  // Belfry's own sections
constexpr std::string_view LINES = "belfry_logs";
constexpr std::string_view MAP_KEYS[] = {"basic_auth", "authorization", "headers", "http_headers", "metadata_config"};
constexpr uint64_t FILE_BYTES_MAX = 16 << 20;
constexpr int64_t DURATION_MS_MAX = 86'400'000;
// A bucket bills each request, so an object ends by size or after a minute.
constexpr int64_t ARCHIVE_DEADLINE_MS = 60'000;
constexpr int64_t BATCH_ITEMS_MAX = 1'000'000;
constexpr s3::SettingNames BUCKET_KEY_NAMES{.endpoint = "s3.endpoint in forward.file",
                                            .region = "s3.region in forward.file",
                                            .addressing = "s3.addressing in forward.file",
                                            .credentials_file = "s3.credentials_file in forward.file",
                                            .ca_file = "tls_config.ca_file in forward.file"};

Error at(const YamlNode& node, std::string_view message) {
    return make_error(Code::invalid, "line {}: {}", node.line(), message);
}

Result<std::string> text_of(const YamlNode& node, std::string_view key) {
    if (!node.is_scalar()) return at(node, fmt::format("{} must be a string", key));
    return node.text();
}
Result<bool> flag_of(const YamlNode& node, std::string_view key) {
    const auto value = node.as_bool();
    if (!value) return at(node, fmt::format("{} must be true or false", key));
    return *value;
}
Result<int64_t> duration_of(const YamlNode& node, std::string_view key) {
    const auto value = node.is_scalar() ? parse_duration_ms(node.text()) : std::nullopt;
    if (!value || *value < 1 || *value > DURATION_MS_MAX)
        return at(node, fmt::format("{} must be a duration such as 30s, at most 1d", key));
    return *value;
}
Result<uint64_t> count_of(const YamlNode& node, std::string_view key, int64_t min, int64_t max) {
    const auto value = node.as_int();
    if (!value || *value < min || *value > max)
        return at(node, fmt::format("{} must be an integer from {} to {}", key, min, max));
    return static_cast<uint64_t>(*value);
}

/// Reads one entry; `warnings` get what is passed over.
class EntryReader {
  public:
    EntryReader(std::string_view section, const std::string& directory, std::vector<std::string>& warnings)
        : section_(section), directory_(directory), warnings_(warnings) {
        if (section == SPANS) out_.protocol = Protocol::otlp;
        if (section == LINES) out_.protocol = Protocol::loki;
    }
    Result<DestinationConfig> read(const YamlNode& map);

  private:
    [[nodiscard]] static Error unsupported(const YamlNode& key, std::string_view where) {
        return at(key, fmt::format("{} of {} is not supported", key.text(), where));
    }
    void pass_over(const YamlNode& key, std::string_view where) {
        warnings_.push_back(fmt::format("line {}: {} of {} is not supported", key.line(), key.text(), where));
    }
    [[nodiscard]] Result<std::string> path_of(const YamlNode& value, std::string_view key) const {
        std::string path = TRY(text_of(value, key));
        return path.empty() || path[0] == '/' || directory_.empty() ? path : directory_ + "/" + path;
    }
    Status read_basic_auth(const YamlNode& map);
    Status read_authorization(const YamlNode& map);
    Status read_headers(const YamlNode& map);
    Status read_queue(const YamlNode& map);
    Status read_url(const YamlNode& value);
    Result<bool> read_span_key(const std::string& name, const YamlNode& value);
    Status read_bucket(const YamlNode& map);
    Status check_bucket(const YamlNode& map);
    Status check(const YamlNode& map);

    const std::string_view section_;
    const std::string& directory_;
    std::vector<std::string>& warnings_;
    DestinationConfig out_;
    s3::Settings bucket_;  // its URL is empty unless the entry is a bucket
};

Status EntryReader::read_basic_auth(const YamlNode& map) {
    auto& [user, password] = out_.basic_auth.emplace();
    for (const auto& [key, value] : map.items()) {
        if (key.text() == "username")
            user.text = TRY(text_of(value, key.text()));
        else if (key.text() == "username_file")
            user.file = TRY(path_of(value, key.text()));
        else if (key.text() == "password")
            password.text = TRY(text_of(value, key.text()));
        else if (key.text() == "password_file")
            password.file = TRY(path_of(value, key.text()));
        else
            return unsupported(key, "basic_auth");
    }
    return {};
}

Status EntryReader::read_authorization(const YamlNode& map) {
    std::string type = "Bearer";
    Secret credentials;
    for (const auto& [key, value] : map.items()) {
        if (key.text() == "type")
            type = TRY(text_of(value, key.text()));
        else if (key.text() == "credentials")
            credentials.text = TRY(text_of(value, key.text()));
        else if (key.text() == "credentials_file")
            credentials.file = TRY(path_of(value, key.text()));
        else
            return unsupported(key, "authorization");
    }
    if (!credentials.text.empty()) out_.headers.emplace_back("Authorization", type + " " + credentials.text);
    if (!credentials.file.empty()) out_.file_headers.push_back({"Authorization", type + " ", credentials.file});
    return {};
}

/// `X-Name: {values: [..], secrets: [..], files: [..]}`
Status EntryReader::read_headers(const YamlNode& map) {
    for (const auto& [name, sources] : map.items()) {
        if (!sources.is_map())
            return at(sources, fmt::format("header {} must be a map of values, secrets or files", name.text()));
        for (const auto& [key, list] : sources.items()) {
            const bool files = key.text() == "files";
            if (!files && key.text() != "values" && key.text() != "secrets") return unsupported(key, "http_headers");
            if (!list.is_sequence()) return at(list, fmt::format("{} must be a list", key.text()));
            for (size_t i = 0; i < list.size(); ++i) {
                const std::string text =
                    TRY(files ? path_of(list.at(i), name.text()) : text_of(list.at(i), name.text()));
                if (files)
                    out_.file_headers.push_back({name.text(), "", text});
                else
                    out_.headers.emplace_back(name.text(), text);
            }
        }
    }
    return {};
}

Status EntryReader::read_queue(const YamlNode& map) {
    for (const auto& [key, value] : map.items()) {
        const std::string& name = key.text();
        if (name == "max_samples_per_send")
            out_.samples_per_send = TRY(count_of(value, name, 1, BATCH_ITEMS_MAX));
        else if (name == "batch_send_deadline")
            out_.batch_deadline_ms = TRY(duration_of(value, name));
        else if (name == "min_backoff")
            out_.min_backoff_ms = TRY(duration_of(value, name));
        else if (name == "max_backoff")
            out_.max_backoff_ms = TRY(duration_of(value, name));
        else
            pass_over(key, "queue_config");
    }
    return {};
}

/// `https://user:password@host:443/path/?query`; what stands before the @ is basic_auth, as in every browser.
Status EntryReader::read_url(const YamlNode& value) {
    std::string text = TRY(text_of(value, "url"));
    if (s3::is_bucket_url(text)) {
        bucket_.url = std::move(text);
        return {};
    }
    text = text.substr(0, text.find('#'));
    const size_t scheme_end = text.find("://");
    const size_t host = scheme_end == std::string::npos ? 0 : scheme_end + 3;
    const size_t path = std::min(text.find_first_of("/?", host), text.size());
    out_.target = text.substr(path);
    if (!out_.target.starts_with('/')) out_.target.insert(0, "/");
    text.resize(path);
    if (const size_t sign = text.rfind('@'); sign != std::string::npos && sign >= host) {
        const std::string login = text.substr(host, sign - host);
        const size_t colon = std::min(login.find(':'), login.size());
        auto& [user, password] = out_.basic_auth.emplace();
        user.text = TRY(http::percent_decode(login.substr(0, colon), false));
        if (colon < login.size()) password.text = TRY(http::percent_decode(login.substr(colon + 1), false));
        text.erase(host, sign + 1 - host);
    }
    if (auto url = http::parse_url(text); !url.ok()) return at(value, url.error().message);
    out_.url = std::move(text);
    return {};
}

/// What only destinations of spans have; false: another key.
Result<bool> EntryReader::read_span_key(const std::string& name, const YamlNode& value) {
    if (section_ != SPANS) return false;
    if (name == "format") {
        const std::string format = TRY(text_of(value, name));
        if (format != "otlp" && format != "json_lines")
            return at(value, fmt::format("format must be otlp or json_lines, not {}", format));
        out_.protocol = format == "otlp" ? Protocol::otlp : Protocol::span_lines;
    } else if (name == "file") {
        out_.file = TRY(path_of(value, name));
        out_.protocol = Protocol::span_lines;
    } else if (name == "file_bytes_max") {
        const auto bytes = parse_bytes(TRY(text_of(value, name)));
        if (!bytes || *bytes < 1'000)
            return at(value, "file_bytes_max must be a size such as 100MiB, at least 1000 bytes");
        out_.file_bytes_max = *bytes;
    } else if (name == "old_files_max") {
        out_.old_files_max = TRY(count_of(value, name, 0, 10'000));
    } else {
        return false;
    }
    return true;
}

/// An unknown key is an error, because a misspelled endpoint would send the data to Amazon S3.
Status EntryReader::read_bucket(const YamlNode& map) {
    if (!map.is_map()) return at(map, "s3 must be a map");
    for (const auto& [key, value] : map.items()) {
        const std::string& name = key.text();
        if (name == "endpoint")
            bucket_.endpoint = TRY(text_of(value, name));
        else if (name == "region")
            bucket_.region = TRY(text_of(value, name));
        else if (name == "addressing")
            bucket_.addressing = TRY(text_of(value, name));
        else if (name == "credentials_file")
            bucket_.credentials_file = TRY(path_of(value, name));
        else if (name == "profile")
            bucket_.profile = TRY(text_of(value, name));
        else if (name == "kms_key_id")
            bucket_.kms_key_id = TRY(text_of(value, name));
        else
            return at(
                key,
                fmt::format("s3 accepts endpoint, region, addressing, credentials_file, profile and kms_key_id, not {}",
                            name));
    }
    return {};
}

Status EntryReader::check_bucket(const YamlNode& map) {
    if (bucket_.url.empty()) return map.find("s3") == nullptr ? Status() : at(map, "s3 needs an s3:// url");
    if (section_ == SAMPLES) return at(map, "only belfry_traces and belfry_logs accept an s3:// url");
    if (section_ == SPANS && map.find("format") != nullptr && out_.protocol != Protocol::span_lines)
        return at(map, "the format of a bucket must be json_lines");
    if (!out_.headers.empty() || !out_.file_headers.empty() || out_.basic_auth)
        return at(map, "a bucket takes AWS credentials, and no headers or HTTP authentication");
    bucket_.tls = out_.tls;
    bucket_.proxy = out_.proxy;
    Result<s3::Options> options = s3::resolve_options(bucket_, BUCKET_KEY_NAMES);
    if (!options.ok()) return at(map, options.error().message);
    out_.url = options->url_of("");
    out_.bucket = *std::move(options);
    out_.protocol = section_ == SPANS ? Protocol::span_lines : Protocol::log_lines;
    const YamlNode* const queue = map.find("queue_config");
    if (queue == nullptr || queue->find("batch_send_deadline") == nullptr) out_.batch_deadline_ms = ARCHIVE_DEADLINE_MS;
    if (queue == nullptr || queue->find("max_samples_per_send") == nullptr) out_.samples_per_send = BATCH_ITEMS_MAX;
    return {};
}

Status EntryReader::check(const YamlNode& map) {
    TRY(check_bucket(map));
    if (out_.url.empty() == out_.file.empty())
        return at(map, section_ == SPANS ? "an entry of belfry_traces needs a url or a file"
                                         : fmt::format("an entry of {} needs a url", section_));
    if (out_.protocol == Protocol::otlp && out_.target == "/") out_.target = "/v1/traces";
    if (out_.protocol == Protocol::loki && out_.target == "/") out_.target = "/loki/api/v1/push";
    if (out_.min_backoff_ms > out_.max_backoff_ms) return at(map, "min_backoff is longer than max_backoff");
    return {};
}

Result<DestinationConfig> EntryReader::read(const YamlNode& map) {
    if (!map.is_map()) return at(map, fmt::format("an entry of {} must be a map", section_));
    for (const auto& [key, value] : map.items()) {
        const std::string& name = key.text();
        if (TRY(read_span_key(name, value))) continue;
        if (std::ranges::count(MAP_KEYS, name) > 0 && !value.is_map() && !value.is_null())
            return at(value, fmt::format("{} must be a map", name));
        if (name == "url")
            TRY(read_url(value));
        else if (name == "name")
            out_.name = TRY(text_of(value, name));
        else if (name == "remote_timeout")
            out_.timeout_ms = TRY(duration_of(value, name));
        else if (name == "send_exemplars")
            out_.send_exemplars = TRY(flag_of(value, name));
        else if (name == "send_native_histograms")
            out_.send_native_histograms = TRY(flag_of(value, name));
        else if (name == "belfry_tenant")
            out_.tenant = TRY(text_of(value, name));
        else if (name == "s3")
            TRY(read_bucket(value));
        else if (name == "basic_auth")
            TRY(read_basic_auth(value));
        else if (name == "authorization")
            TRY(read_authorization(value));
        else if (name == "bearer_token")
            out_.headers.emplace_back("Authorization", "Bearer " + TRY(text_of(value, name)));
        else if (name == "bearer_token_file") {
            const std::string path = TRY(path_of(value, name));
            out_.file_headers.push_back({"Authorization", "Bearer ", path});
        } else if (name == "write_relabel_configs" && section_ == SAMPLES)
            out_.relabel = TRY(codec::read_relabel_steps(value));
        else if (name == "queue_config")
            TRY(read_queue(value));
        else if (name == "http_headers")
            TRY(read_headers(value));
        else if (name == "headers") {
            for (const auto& [header, text] : value.items())
                out_.headers.emplace_back(header.text(), TRY(text_of(text, header.text())));
        } else if (name == "metadata_config") {
            if (const YamlNode* send = value.find("send"); send != nullptr)
                out_.send_metadata = TRY(flag_of(*send, "send"));
            for (const auto& [setting, unused] : value.items())
                if (setting.text() != "send") pass_over(setting, name);
        } else if (name == "protobuf_message") {
            if (const std::string message = TRY(text_of(value, name)); message != "prometheus.WriteRequest")
                warnings_.push_back(
                    fmt::format("line {}: {} is not supported; using prometheus.WriteRequest", key.line(), message));
        } else if (name == "oauth2" || name == "sigv4" || name == "azuread" || name == "google_iam") {
            return at(key, fmt::format("{} is not supported", name));
        } else if (name == "enable_http2" || name == "follow_redirects" || name == "round_robin_dns") {
            pass_over(key, section_);
        } else if (std::ranges::count(http::CONNECTION_KEYS, name) == 0) {
            return unsupported(key, section_);
        }
    }
    http::ConnectionOptions connection = TRY(http::read_connection_options(map, directory_, warnings_));
    out_.tls = std::move(connection.tls);
    out_.proxy = std::move(connection.proxy);
    TRY(check(map));
    return std::move(out_);
}

/// The name is also that of a file.
bool is_plain_name(std::string_view name) {
    return !name.empty() && name.size() <= 64 && name[0] != '.' && std::all_of(name.begin(), name.end(), [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '-' ||
               c == '.';
    });
}

std::string name_of(const DestinationConfig& destination, std::string_view path) {
    if (!destination.file.empty()) return "traces_" + destination.file.substr(destination.file.rfind('/') + 1);
    const auto url = http::parse_url(destination.url);
    while (path.ends_with('/'))
        path.remove_suffix(1);
    std::string out = url.ok() ? fmt::format("{}_{}{}", url->host, url->port, path) : "destination";
    if (const auto& bucket = destination.bucket) {
        out = fmt::format("{}_s3_{}/{}", destination.protocol == Protocol::log_lines ? "logs" : "traces",
                          bucket->bucket, bucket->prefix);
        out.pop_back();
    }
    for (char& c : out)
        if (!is_plain_name({&c, 1}) && c != '.') c = '_';
    return out.substr(0, 64);
}

/// Gives it its name, or says why it has none.
Status settle_name(const YamlNode& node, const std::vector<DestinationConfig>& others, DestinationConfig& one) {
    if (one.name.empty()) {
        const std::string_view path = std::string_view(one.target).substr(0, one.target.find('?'));
        one.name = name_of(one, with_path_tokens_hashed(std::string(path), path));
        if (std::string unhashed = name_of(one, path); unhashed != one.name) one.former_name = std::move(unhashed);
    }
    if (!is_plain_name(one.name))
        return at(node, fmt::format("name {} must be 1 to 64 characters from A-Z a-z 0-9 _ . -", one.name));
    for (const DestinationConfig& other : others)
        if (other.name == one.name) return at(node, fmt::format("duplicate name {}", one.name));
    return {};
}

}  // namespace

Result<Destinations> parse_destinations(std::string_view yaml, const std::string& directory) {
    const YamlNode document = TRY(parse_yaml_document(yaml));
    Destinations out;
    const YamlNode* global = document.find("global");
    if (const YamlNode* labels = global == nullptr ? nullptr : global->find("external_labels"))
        for (const auto& [name, value] : labels->items())
            out.external_labels.emplace_back(name.text(), expand_environment(value.text()));
    for (const std::string_view section : {SAMPLES, SPANS, LINES}) {
        const YamlNode* list = document.find(section);
        if (list == nullptr || list->is_null()) continue;
        if (!list->is_sequence()) return at(*list, fmt::format("{} must be a list", section));
        out.fingerprint += fmt::format("{}\n{}", section, print_yaml(*list, {}));
        for (const auto& [name, value] : out.external_labels)
            out.fingerprint += fmt::format("{}={}\n", name, value);
        for (size_t i = 0; i < list->size(); ++i) {
            Result<DestinationConfig> one = EntryReader(section, directory, out.warnings).read(list->at(i));
            if (one.ok())
                if (Status named = settle_name(list->at(i), out.list, *one); !named.ok()) one = named.error();
            if (one.ok())
                out.list.push_back(*std::move(one));
            else
                out.warnings.push_back(out.rejections.emplace_back(one.error().message) +
                                       "; this destination is ignored");
        }
    }
    return out;
}

std::vector<DestinationConfig> destinations_at(const std::string& url, const Secret& key) {
    struct Kind {
        Protocol protocol;
        const char* name;
        const char* path;
    };
    std::vector<DestinationConfig> out;
    for (const Kind& kind :
         {Kind{Protocol::remote_write, "belfry_samples", "/api/v1/write"},
          Kind{Protocol::otlp, "belfry_spans", "/v1/traces"}, Kind{Protocol::loki, "belfry_lines", "/loki/api/v1/push"},
          Kind{Protocol::blobs, "belfry_blobs", "/api/v1/belfry/blobs"}}) {
        DestinationConfig& one = out.emplace_back();
        one.protocol = kind.protocol;
        one.name = kind.name;
        const size_t path = std::min(url.find('/', url.find("://") + 3), url.size());
        one.url = url.substr(0, path);
        one.target = url.substr(path);
        while (one.target.ends_with('/'))
            one.target.pop_back();
        one.uplink_target = one.target + std::string(UPLINK_PATH);
        one.target += kind.path;
        one.send_exemplars = one.send_native_histograms = true;
        // the other one makes the metrics of spans and of lines anew
        one.send_span_metrics = false;
        // An earlier release buffered blobs and other tenants' data, but saved no offsets for them.
        if (kind.protocol == Protocol::blobs) one.starts_with_offset_of = "belfry_spans";
        if (kind.protocol == Protocol::remote_write)
            one.relabel.push_back(model::Relabel::make({.action = model::RelabelRule::Action::drop,
                                                        .source_labels = {"__name__"},
                                                        .regex = R"(log\.(warn|error))"})
                                      .value());
        if (!key.text.empty()) one.headers.emplace_back("Authorization", "Bearer " + key.text);
        if (!key.file.empty()) one.file_headers.push_back({"Authorization", "Bearer ", key.file});
    }
    for (DestinationConfig& one : std::vector(out)) {
        one.starts_with_offset_of = one.name;
        one.name += "_tenants";
        one.other_tenants = true;
        out.push_back(std::move(one));
    }
    return out;
}

Result<Destinations> load_destinations(FileSystem& files, const std::string& path) {
    return decode_destinations(TRY(read_file(files, path, FILE_BYTES_MAX).context("forward.file")), path);
}

Result<Destinations> decode_destinations(std::string bytes, const std::string& path) {
    const std::string text = TRY(decode_text(std::move(bytes), "", OddBytes::refuse).context("forward.file: {}", path));
    return parse_destinations(text, parent_dir(path)).context("forward.file: {}", path);
}

}  // namespace belfry::forward
