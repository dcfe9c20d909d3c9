#pragma once

#include "codec/log_lines_record.h"
#include "ingest/files/listener.h"
#include "support/memory_log.h"
#include "support/pack_file.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <filesystem>
#include <fstream>

namespace belfry::tests {

/// A follower on a log that outlives it, as a process that may be killed has it.
struct TailedFiles {
    using Texts = std::vector<std::string>;
    TempDir directory;
    ManualClock clock{1'795'348'800'000};
    std::shared_ptr<MemoryLog::Disk> disk = std::make_shared<MemoryLog::Disk>();
    ingest::ReceiverStats stats{clock, "files_test", "Files", ""};
    ingest::files::FilesConfig config;

    std::unique_ptr<queue::Queue> queue;
    std::unique_ptr<ingest::LogWriter> writer;
    std::unique_ptr<ingest::SourcePositions> positions;
    std::unique_ptr<ingest::files::FileFollower> follower;

    TailedFiles() {
        config.paths = {directory.file("*.log")};
        start();
    }
    void start() {
        queue = queue::Queue::open(std::make_unique<MemoryLog>(disk), clock, {}).value();
        writer = std::make_unique<ingest::LogWriter>(clock, *queue, ingest::LogConfig{});
        positions = ingest::SourcePositions::open(*queue, real_file_system(), directory.file("positions.json")).value();
        follower =
            ingest::files::FileFollower::open(
                config, {.clock = clock, .sink = *writer, .positions = *positions, .stats = stats, .host = "here"})
                .value();
    }
    /// Nothing is saved on the way.
    void kill() {
        follower.reset();
        positions.reset();
        writer.reset();
        queue.reset();
        start();
    }
    void write(const std::string& name, const std::string& text, std::ios::openmode mode = std::ios::app) const {
        std::ofstream(directory.file(name), mode | std::ios::binary) << text;
    }
    /// As logrotate does it: the time of the last line stays. `age`: how many seconds ago that was.
    void rotate(const std::string& from, const std::string& to, int64_t age) const {
        const std::string path = directory.file(from);
        const codec::Coding coding = to.ends_with(".gz")    ? codec::Coding::gzip
                                     : to.ends_with(".xz")  ? codec::Coding::xz
                                     : to.ends_with(".bz2") ? codec::Coding::bzip2
                                                            : codec::Coding::identity;
        const bool is_packed = coding != codec::Coding::identity;
        if (is_packed)
            write(to, pack_file(coding, read_file(real_file_system(), path, 1 << 20).value()));
        else
            std::filesystem::rename(path, directory.file(to));
        if (is_packed) std::filesystem::remove(path);
        set_age(to, age);
    }
    void set_age(const std::string& name, int64_t age_s) const {
        const int64_t seconds = clock.now_ms() / 1'000 - age_s;
        const std::array<timespec, 2> times{{{seconds, 0}, {seconds, 0}}};
        REQUIRE(::utimensat(AT_FDCWD, directory.file(name).c_str(), times.data(), 0) == 0);
    }
    /// Appends, with the modification time of the test's clock.
    void append(const std::string& name, const std::string& text) const {
        write(name, text);
        set_age(name, 0);
    }
    [[nodiscard]] Texts sorted() const {
        Texts out = texts();
        std::sort(out.begin(), out.end());
        return out;
    }
    /// Works until nothing has come for so long that the last lines are whole.
    void read_all() {
        for (int i = 0; i < 4; ++i) {
            follower->work();
            clock.advance_ms(ingest::files::FollowedFile::LINE_REST_MS);
        }
    }
    /// All that is in the log, in its order.
    [[nodiscard]] std::vector<std::pair<std::string, std::string>> lines() const {
        std::vector<std::pair<std::string, std::string>> out;
        const auto topic = static_cast<uint32_t>(queue::Topic::logs);
        const auto consumer = queue->add_consumer({.name = "test", .topic = topic}).value();
        while (consumer->position() < consumer->end())
            for (const queue::RecordPtr& record : consumer->poll(0).value()) {
                const codec::DecodedLogs decoded = codec::decode_log_record(record->payload).value();
                for (const model::LogLines::Stream& stream : decoded.lines->streams)
                    for (const model::LogLines::Line& line : decoded.lines->lines_of(stream))
                        out.emplace_back(model::LabelsView(stream.labels).to_string(), line.text);
            }
        return out;
    }
    [[nodiscard]] Texts texts() const {
        Texts out;
        for (const auto& [stream, text] : lines())
            out.push_back(text);
        return out;
    }
    [[nodiscard]] std::string joined() const {
        std::string out;
        for (const std::string& text : texts())
            out += text + " ";
        return out;
    }
};

}  // namespace belfry::tests
