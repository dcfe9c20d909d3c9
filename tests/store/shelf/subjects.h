#pragma once

#include "store/blob/blob_store.h"
#include "store/metric/metric_store.h"
#include "store/shelf/diary.h"
#include "support/log_store_model.h"
#include "support/metric_store_model.h"
#include "support/trace_store_model.h"

#include <doctest/doctest.h>

#include <memory>
#include <random>
#include <set>
#include <string>

namespace belfry::tests {

/// A store under test, with the log that it replays and a model of what it must hold.
class Subject {
  public:
    struct Options {
        std::string directory;
        int64_t keep_ms = 400 * store::DAY_MS;
        uint64_t bytes_max = 0;
        int64_t seal_interval_ms = 1'000;
        uint64_t head_bytes_max = 64 << 20;
        store::CrashPoint crash_point;
    };
    using Opened = Result<std::unique_ptr<store::Store>>;

    virtual ~Subject() = default;
    [[nodiscard]] virtual Opened open(FileSystem& files, Clock& clock, Options options) = 0;
    /// Accepts a record of about this time: the log and the model have it.
    virtual void write(int64_t now_ms) = 0;
    /// Applies what the store has not seen.
    virtual void replay(store::Store& store) = 0;
    /// REQUIREs that the store answers with all that was accepted, each item once.
    virtual void check(const store::Store& store) = 0;
    /// Adds a description of each item that the store has of the default tenant.
    using Items = std::multiset<std::string>;
    [[nodiscard]] virtual Status read(const store::Store& store, const store::ReadContext& context, Items& out) = 0;
};

class MetricSubject final : public Subject {
  public:
    explicit MetricSubject(uint64_t seed) : model_(seed) { model_.samples_a_batch = 30; }
    Opened open(FileSystem& files, Clock& clock, Options options) override {
        store::MetricStoreConfig config;
        config.retention_ms = options.keep_ms;
        config.retention_bytes = options.bytes_max;
        config.seal_interval_ms = options.seal_interval_ms;
        config.head_bytes_max = options.head_bytes_max;
        config.out_of_order_samples_max = 16;
        auto opened = TRY(store::MetricStore::open(
            files, clock, {std::move(options.directory), std::move(config), std::move(options.crash_point)}));
        return std::unique_ptr<store::Store>(std::move(opened));
    }
    void write(int64_t now_ms) override { model_.accept(model_.make_batch(now_ms)); }
    void replay(store::Store& store) override { model_.replay(dynamic_cast<store::MetricStore&>(store)); }
    void check(const store::Store& store) override { model_.check(dynamic_cast<const store::MetricStore&>(store)); }
    Status read(const store::Store& store, const store::ReadContext& context, Items& out) override {
        const auto& metrics = dynamic_cast<const store::MetricStore&>(store);
        const auto selection = TRY(metrics.select("default", {}, {0, INT64_MAX / 2}, 0, context));
        model::SampleColumns samples;
        store::ReadCounts counts;
        for (size_t i = 0; i < selection->series().size(); ++i) {
            TRY(selection->read(i, {0, INT64_MAX / 2}, samples, counts));
            for (size_t k = 0; k < samples.size(); ++k)
                out.insert(fmt::format("{} {} {}", selection->series()[i].bytes(), samples.times_ms[k],
                                       std::bit_cast<uint64_t>(samples.values[k])));
        }
        return {};
    }

  private:
    StoreModel model_;
};

class TraceSubject final : public Subject {
  public:
    explicit TraceSubject(uint64_t seed) : model_(seed) { model_.spans_a_record = 5; }
    Opened open(FileSystem& files, Clock& clock, Options options) override {
        store::TraceStoreConfig config;
        config.retention_ms = options.keep_ms;
        config.retention_bytes = options.bytes_max;
        config.seal_interval_ms = options.seal_interval_ms;
        config.head_bytes_max = options.head_bytes_max;
        auto opened = TRY(store::TraceStore::open(
            files, clock, {std::move(options.directory), std::move(config), std::move(options.crash_point)}));
        return std::unique_ptr<store::Store>(std::move(opened));
    }
    void write(int64_t now_ms) override { model_.write(now_ms); }
    void replay(store::Store& store) override { model_.replay(dynamic_cast<store::TraceStore&>(store)); }
    void check(const store::Store& store) override { model_.check(dynamic_cast<const store::TraceStore&>(store)); }
    Status read(const store::Store& store, const store::ReadContext& context, Items& out) override {
        const auto add = [&](const model::SpanBatch& trace) {
            for (const model::Span& span : trace.spans)
                out.insert(describe(trace, span));
            return true;
        };
        return dynamic_cast<const store::TraceStore&>(store).scan("default", {.from_ns = 0, .to_ns = INT64_MAX},
                                                                  nullptr, add, context);
    }

  private:
    TraceStoreModel model_;
};

class LogSubject final : public Subject {
  public:
    explicit LogSubject(uint64_t seed) : model_(seed) {}
    Opened open(FileSystem& files, Clock& clock, Options options) override {
        store::LogStoreConfig config;
        config.retention_ms = options.keep_ms;
        config.retention_bytes = options.bytes_max;
        config.seal_interval_ms = options.seal_interval_ms;
        config.head_bytes_max = options.head_bytes_max;
        auto opened = TRY(store::LogStore::open(
            files, clock, {std::move(options.directory), std::move(config), std::move(options.crash_point)}));
        return std::unique_ptr<store::Store>(std::move(opened));
    }
    void write(int64_t now_ms) override { model_.write(now_ms); }
    void replay(store::Store& store) override { model_.replay(dynamic_cast<store::LogStore&>(store)); }
    void check(const store::Store& store) override { model_.check(dynamic_cast<const store::LogStore&>(store)); }
    Status read(const store::Store& store, const store::ReadContext& context, Items& out) override {
        const auto add = [&](const model::LogLine& line) {
            out.insert(fmt::format("{} {} {}", line.stream.bytes(), line.time_ns, line.text));
            return true;
        };
        return dynamic_cast<const store::LogStore&>(store).scan("default", {.from_ns = 0, .to_ns = INT64_MAX},
                                                                model::LogOrder::newest_first, nullptr, add, context);
    }

  private:
    LogStoreModel model_;
};

class BlobSubject final : public Subject {
  public:
    explicit BlobSubject(uint64_t seed) : random_(seed) {}
    Opened open(FileSystem& files, Clock& clock, Options options) override {
        store::BlobStoreConfig config;
        config.retention_ms = options.keep_ms;
        config.retention_bytes = options.bytes_max;
        config.seal_interval_ms = options.seal_interval_ms;
        config.head_bytes_max = options.head_bytes_max;
        auto opened = TRY(store::BlobStore::open(
            files, clock, {std::move(options.directory), config, std::move(options.crash_point)}));
        return std::unique_ptr<store::Store>(std::move(opened));
    }
    void write(int64_t now_ms) override {
        model::Blob& blob = log_.emplace_back();
        blob.key = fmt::format("blob {}", log_.size());
        blob.metadata = {{"content-type", "text/plain"}};
        blob.trace_id[0] = static_cast<uint8_t>(1 + random_() % 3);
        blob.time_ms = now_ms;
        blob.content.resize(random_() % 5'000);
        std::generate(blob.content.begin(), blob.content.end(), [&] { return static_cast<char>(random_()); });
    }
    void replay(store::Store& store) override {
        for (uint64_t offset = store.applied_offset(); offset < log_.size(); ++offset)
            REQUIRE(dynamic_cast<store::BlobStore&>(store)
                        .apply(codec::encode_blob_record("default", log_[offset]), offset)
                        .ok());
    }
    void check(const store::Store& store) override {
        std::map<std::string, model::Blob> found;
        for (uint8_t trace = 1; trace <= 3; ++trace) {
            const auto take = [&](const codec::BlobRecord& blob) -> Status {
                REQUIRE(found.emplace(blob.key, TRY(codec::decode_blob(blob))).second);
                return {};
            };
            REQUIRE(dynamic_cast<const store::BlobStore&>(store).of_trace("default", {trace}, take).ok());
        }
        REQUIRE(found.size() == log_.size());
        for (const model::Blob& blob : log_)
            REQUIRE(found.at(blob.key) == blob);
    }
    Status read(const store::Store& store, const store::ReadContext& context, Items& out) override {
        const auto add = [&](const codec::BlobRecord& record) -> Status {
            const model::Blob blob = TRY(codec::decode_blob(record));
            out.insert(blob.key + blob.content);
            return {};
        };
        for (uint8_t trace = 1; trace <= 3; ++trace)
            TRY(dynamic_cast<const store::BlobStore&>(store).of_trace("default", {trace}, add, context));
        return {};
    }

  private:
    std::mt19937_64 random_;
    std::vector<model::Blob> log_;
};

class DiarySubject final : public Subject {
  public:
    explicit DiarySubject(uint64_t seed) : random_(seed) {}
    Opened open(FileSystem& files, Clock& clock, Options options) override {
        auto opened = TRY(Diary::open(files, clock,
                                      {.directory = std::move(options.directory),
                                       .keep = {.keep_ms = options.keep_ms, .bytes_max = options.bytes_max},
                                       .seal_interval_ms = options.seal_interval_ms,
                                       .head_bytes_max = options.head_bytes_max,
                                       .crash_point = std::move(options.crash_point)}));
        return std::unique_ptr<store::Store>(std::move(opened));
    }
    void write(int64_t now_ms) override {
        const int64_t late_ms = random_() % 4 == 0 ? store::DAY_MS : 0;
        log_.push_back({now_ms - late_ms, log_.size(), fmt::format("line {} of the diary", random_())});
    }
    void replay(store::Store& store) override {
        for (uint64_t offset = store.applied_offset(); offset < log_.size(); ++offset)
            REQUIRE(dynamic_cast<Diary&>(store).apply(log_[offset]).ok());
    }
    void check(const store::Store& store) override {
        const auto lines = dynamic_cast<const Diary&>(store).read();
        REQUIRE_MESSAGE(lines.ok(), (lines.ok() ? "" : lines.error().message));
        std::vector<DiaryLine> wanted = log_;
        std::sort(wanted.begin(), wanted.end());
        REQUIRE(*lines == wanted);
    }
    Status read(const store::Store& store, const store::ReadContext& context, Items& out) override {
        for (const DiaryLine& line : TRY(dynamic_cast<const Diary&>(store).read(context)))
            out.insert(line.text);
        return {};
    }

  private:
    std::mt19937_64 random_;
    std::vector<DiaryLine> log_;
};

/// Every store of the program has a row here, and one that only the tests have.
struct SubjectRow {
    const char* name;
    std::unique_ptr<Subject> (*make)(uint64_t seed);
};
template <typename T>
std::unique_ptr<Subject> make_subject(uint64_t seed) {
    return std::make_unique<T>(seed);
}
inline constexpr SubjectRow SUBJECTS[] = {
    {"metrics", make_subject<MetricSubject>}, {"traces", make_subject<TraceSubject>},
    {"logs", make_subject<LogSubject>},       {"blobs", make_subject<BlobSubject>},
    {"a diary", make_subject<DiarySubject>},
};

}  // namespace belfry::tests
