#include "app/cli/history/import_session.h"

#include "app/cli/history/retry.h"
#include "base/file.h"
#include "base/hash.h"
#include "base/plural.h"
#include "codec/compress.h"
#include "codec/protobuf.h"
#include "model/metric_batch.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>

namespace belfry::app {
namespace {

/// The working directory or, if that is read-only, a private temporary directory that the next run finds again.
std::string checkpoint_directory() {
    if (::access(".", W_OK) == 0) return ".";
    const char* const parents[] = {std::getenv("TMPDIR"), "/var/tmp", "/tmp", "/dev/shm"};
    for (const char* parent : parents) {
        if (parent == nullptr || *parent == '\0') continue;
        std::string path = fmt::format("{}/belfry-{}", parent, ::geteuid());
        if (::mkdir(path.c_str(), S_IRWXU) == 0) return path;
        struct stat info {};
        if (::lstat(path.c_str(), &info) == 0 && S_ISDIR(info.st_mode) && info.st_uid == ::geteuid() &&
            ::access(path.c_str(), W_OK) == 0)
            return path;
    }
    return ".";
}

}  // namespace

Status ImportSession::resume(std::string_view source_id) {
    uint64_t hash = hash64(source_id, line_.keep_external_labels ? 1 : 0);
    for (const std::string& text : {remote_.url(), line_.tenant, line_.start, line_.end})
        hash = hash64(text, hash);
    for (const auto* list : {&line_.selectors, &line_.signals})
        for (const std::string& text : *list)
            hash = hash64(text, hash);
    id_ = fmt::format("{:016x}", hash);
    path_ = line_.checkpoint_file.empty() ? fmt::format("{}/belfry-import-{}.json", checkpoint_directory(), id_)
                                          : line_.checkpoint_file;
    if (!real_file_system().exists(path_)) return {};
    const std::string text = TRY(read_file(real_file_system(), path_, 1 << 20));
    if (text.empty()) return {};  // from mktemp
    const auto saved = JsonView::parse(text);
    if (!saved.ok() || saved->string_or("import", "") != id_)
        return make_error(Code::invalid, "{} is not a checkpoint for this source, server and options", path_);
    for (const std::string& input : saved->get("positions").keys())
        positions_[input] = saved->get("positions").int_or(input, 0);
    rejected_batches_ = saved->int_or("rejected_batches", 0);
    first_rejection_ = saved->string_or("first_rejection", "");
    has_checkpoint_ = is_resumed_ = true;
    progress_.note(fmt::format("resuming from {}; delete it to start over", path_));
    return {};
}

void ImportSession::save(const std::string& input, int64_t position) {
    positions_[input] = position;
    JsonWriter json;
    json.begin_object().field("import", id_).key("positions").begin_object();
    for (const auto& [name, value] : positions_)
        json.field(name, value);
    json.end_object()
        .field("rejected_batches", rejected_batches_)
        .field("first_rejection", first_rejection_)
        .end_object();
    const Status saved = write_file_atomically(real_file_system(), path_, json.text());
    has_checkpoint_ |= saved.ok();
    if (!saved.ok() && !std::exchange(has_save_failed_, true))
        progress_.note(
            fmt::format("this import cannot be resumed without a writable --checkpoint: {}", saved.error().message));
}

void ImportSession::record_rejection(const std::string& message) {
    if (rejected_batches_++ == 0) first_rejection_ = message;
    progress_.note(message);
}

Status ImportSession::write(const http::ClientRequest& request) {
    const http::ClientResponse response = TRY(remote_.send(request));
    if (response.status == 400) {
        record_rejection(response_error(response).message);
    } else if (response.status / 100 != 2) {
        return response_error(response).context("write to {}", remote_.url());
    } else if (!response.body.empty()) {
        const JsonView otlp = TRY(JsonView::parse(response.body).context("the response of {}", remote_.url()));
        const std::string message = otlp.get("partialSuccess").string_or("errorMessage", "");
        if (!message.empty()) record_rejection(message);
    }
    return {};
}

Status ImportSession::remote_write(std::string_view write_request) {
    if (write_request.empty()) return {};
    return write({.method = "POST",
                  .path = "/api/v1/write",
                  .content_type = "application/x-protobuf",
                  .body = codec::compress(codec::Coding::snappy, write_request),
                  .headers = {{"Content-Encoding", "snappy"}}});
}

Status ImportSession::write_metadata(const JsonView& metadata) {
    constexpr size_t REQUEST_BYTES = 256 << 10;
    std::string request;
    for (const std::string& name : metadata.keys()) {
        const JsonView entry = metadata.get(name).at(0);
        std::string message;
        codec::ProtoWriter fields(message);
        // The protocol numbers the types as the model does.
        for (uint64_t type = 1; type <= static_cast<uint64_t>(model::MetricType::stateset); ++type)
            if (entry.string_or("type", "") == model::to_string(static_cast<model::MetricType>(type)))
                fields.varint(1, type);
        fields.bytes(2, name);
        fields.bytes(4, entry.string_or("help", ""));
        fields.bytes(5, entry.string_or("unit", ""));
        codec::ProtoWriter(request).bytes(3, message);
        if (request.size() >= REQUEST_BYTES) TRY(remote_write(std::exchange(request, {})));
    }
    return remote_write(request);
}

Outcome ImportSession::finish(const Status& imported, uint64_t sent, std::string_view unit) {
    Outcome out;
    if (!imported.ok()) {
        out = failed(imported.error());
        if (has_checkpoint_) out.err += "belfry: run the same command again to resume\n";
        return out;
    }
    if (has_checkpoint_)
        if (const Status removed = real_file_system().remove(path_); !removed.ok())
            progress_.note(removed.error().message);
    if (rejected_batches_ > 0)
        out = failed(make_error(Code::exhausted, "the import is incomplete: data was rejected in {}; the first: {}",
                                plural(rejected_batches_, "request"), first_rejection_));
    out.out = line_.json ? fmt::format("{{\"sent_{}s\":{},\"rejected_batches\":{}}}\n", unit, sent, rejected_batches_)
                         : fmt::format("{} {}{}\n", plural(sent, unit), rejected_batches_ > 0 ? "sent" : "imported",
                                       is_resumed_ ? " since resuming" : "");
    return out;
}

}  // namespace belfry::app
