#include "ingest/logs/source_marks.h"

#include "base/bytes.h"
#include "base/checksummed_file.h"
#include "base/json.h"
#include "base/log.h"
#include "codec/log_lines_record.h"

#include <pthread.h>

namespace belfry::ingest {
namespace {

constexpr auto TOPIC = static_cast<uint32_t>(queue::Topic::logs);
constexpr uint64_t KEEP_LOG_BYTES = 4ULL << 30;
constexpr int64_t KEEP_LOG_MS = 3'600'000;
constexpr int64_t POLL_MS = 1'000;
constexpr auto LOOK_AGAIN = std::chrono::milliseconds(10);

}  // namespace

std::string encode_mark(const SourceMark& mark) {
    std::string out;
    put_sized(out, mark.id);
    for (const auto& [source, position] : mark.moved) {
        put_sized(out, source);
        put_sized(out, position);
    }
    return out;
}

SourceMark decode_mark(std::string_view bytes) {
    ByteReader reader(bytes);
    SourceMark out;
    std::string_view source;
    std::string_view position;
    if (bytes.empty() || !reader.sized(&out.id)) return {};
    while (!reader.done() && reader.sized(&source) && reader.sized(&position))
        out.moved.emplace_back(source, position);
    return out;
}

Result<std::unique_ptr<SourceMarks>> SourceMarks::open(queue::Queue& queue, FileSystem& files, std::string path) {
    std::unique_ptr<SourceMarks> out(new SourceMarks(queue, files, std::move(path)));
    if (const Status loaded = out->load(); !loaded.ok() && loaded.error().code != Code::not_found)
        log_warn("ingest", "read positions of other nodes were lost; rebuilding them from the WAL",
                 {{"file", out->path_}, {"error", loaded.error().message}});
    out->offset_ = std::max(out->offset_, queue.begin_offset(TOPIC));
    out->consumer_ = TRY(queue.add_consumer({.name = "log_marks",
                                             .topic = TOPIC,
                                             .policy = queue::ConsumerPolicy::may_lag,
                                             .position = out->offset_,
                                             .keep_bytes = KEEP_LOG_BYTES,
                                             .keep_ms = KEEP_LOG_MS}));
    return out;
}

SourceMarks::~SourceMarks() {
    stop();
}

Status SourceMarks::load() {
    const std::string text = TRY(read_checksummed_file(files_, path_, FILE_BYTES_MAX, TextFormat::json));
    const JsonView saved = TRY(JsonView::parse(text));
    const JsonView nodes = saved.get("nodes");
    const auto as_of = saved.get("offset").as_int();
    if (!as_of || *as_of < 0 || !nodes.is_object()) return make_error(Code::corrupt, "{} has an invalid format", path_);
    for (const std::string& id : nodes.keys()) {
        const JsonView sources = nodes.get(id);
        for (const std::string& source : sources.keys()) {
            const JsonView place = sources.get(source);
            nodes_[id][source] = {.offset = static_cast<uint64_t>(place.int_or("offset", 0)),
                                  .time_ms = place.int_or("time_ms", 0),
                                  .position = place.string_or("position", "")};
        }
    }
    offset_ = static_cast<uint64_t>(*as_of);
    return {};
}

void SourceMarks::start() {
    thread_ = std::thread([this] { run(); });
}

void SourceMarks::stop() {
    stopping_ = true;
    if (consumer_) consumer_->wake();
    if (thread_.joinable()) thread_.join();
}

void SourceMarks::run() {
    ::pthread_setname_np(::pthread_self(), "log-marks");
    int64_t saved_ms = 0;  // by the time of records, too
    int64_t newest_ms = 0;
    int64_t idle_ms = 0;
    const auto save_own = [&] {
        uint64_t offset = 0;
        if (const Status saved = save(path_, &offset); !saved.ok()) {
            log_warn("ingest", "could not save the read positions of other nodes; retrying",
                     {{"error", saved.error().message}});
            return;
        }
        consumer_->stored_up_to(offset);
        changed_ = false;
    };
    while (!stopping_) {
        const auto records = consumer_->poll(POLL_MS);
        if (!records.ok()) {
            log_warn("ingest", "cannot load the read positions of other nodes; retrying",
                     {{"error", records.error().message}});
            std::this_thread::sleep_for(std::chrono::milliseconds(POLL_MS));
            continue;
        }
        for (const queue::RecordPtr& record : *records) {
            take(*record);
            newest_ms = std::max(newest_ms, record->time_ms);
        }
        const uint64_t position = consumer_->position();
        {
            const std::lock_guard lock(mutex_);
            offset_ = std::max(offset_, position);
        }
        consumer_->applied_up_to(position);
        // Records without marks are not needed after a restart, so they must not hold back WAL truncation.
        if (!changed_) consumer_->stored_up_to(position);
        idle_ms = records->empty() ? idle_ms + POLL_MS : 0;
        if (newest_ms - saved_ms < SAVE_MS && idle_ms < SAVE_MS) continue;
        saved_ms = newest_ms;
        idle_ms = 0;
        forget(newest_ms);
        if (changed_) save_own();
    }
    if (changed_) save_own();
}

void SourceMarks::take(const queue::Record& record) {
    const SourceMark mark = decode_mark(codec::mark_of_log_record(record.payload));
    if (mark.id.empty()) return;
    const std::lock_guard lock(mutex_);
    auto node = nodes_.find(mark.id);
    if (node == nodes_.end()) node = nodes_.emplace(mark.id, Sources()).first;
    for (const auto& [source, position] : mark.moved)
        node->second[source] = {.offset = record.offset, .time_ms = record.time_ms, .position = position};
    changed_ = true;
}

void SourceMarks::forget(int64_t now_ms) {
    const std::lock_guard lock(mutex_);
    for (auto node = nodes_.begin(); node != nodes_.end();) {
        int64_t newest_ms = 0;
        for (const auto& [source, place] : node->second)
            newest_ms = std::max(newest_ms, place.time_ms);
        std::erase_if(node->second, [&](const auto& one) { return newest_ms - one.second.time_ms > KEEP_MS; });
        node = now_ms - newest_ms > KEEP_NODE_MS ? nodes_.erase(node) : std::next(node);
    }
}

std::vector<SourcePosition> SourceMarks::of(std::string_view id, uint64_t from) const {
    const std::lock_guard lock(mutex_);
    std::vector<SourcePosition> out;
    const auto node = nodes_.find(id);
    if (node == nodes_.end()) return out;
    for (const auto& [source, place] : node->second)
        if (place.offset >= from) out.emplace_back(source, place.position);
    return out;
}

Status SourceMarks::copy_to(const std::string& path) {
    const uint64_t wanted = queue_.end_offset(TOPIC);
    for (auto waited = std::chrono::milliseconds(0);; waited += LOOK_AGAIN) {
        {
            const std::lock_guard lock(mutex_);
            if (offset_ >= wanted) break;
        }
        if (waited.count() >= COPY_WAIT_MS)
            return make_error(Code::timeout, "timed out waiting for read positions to catch up with the WAL");
        std::this_thread::sleep_for(LOOK_AGAIN);
    }
    return save(path);
}

Status SourceMarks::save(const std::string& path, uint64_t* offset) {
    JsonWriter json;
    {
        const std::lock_guard lock(mutex_);
        if (offset != nullptr) *offset = offset_;
        json.begin_object().field("offset", offset_).key("nodes").begin_object();
        for (const auto& [id, sources] : nodes_) {
            json.key(id).begin_object();
            for (const auto& [source, place] : sources) {
                json.key(source).begin_object();
                json.field("offset", place.offset).field("time_ms", place.time_ms).field("position", place.position);
                json.end_object();
            }
            json.end_object();
        }
        json.end_object().end_object();
    }
    return write_checksummed_file(files_, path, json.take(), TextFormat::json);
}

}  // namespace belfry::ingest
