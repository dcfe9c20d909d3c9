// A seeded model of programs that write logs and of tools that rotate them. Every line that stays on disk is stored once.
#include "base/number.h"
#include "support/tailed_files.h"

#include <doctest/doctest.h>

#include <cstdlib>
#include <random>
#include <set>

using namespace belfry;

namespace {

class TailingModel {
  public:
    /// `banner`: the first line of every file, if not empty.
    TailingModel(uint32_t seed, std::string banner) : random_(seed), banner_(std::move(banner)) {
        files_.config.files_max = seed % 2 == 0 ? 2 : 1'000;
        files_.kill();
        files_.follower->work();
        for (const char* name : {"a.log", "b.log", "c.log"})
            logs_.push_back({.name = name, .scheme = static_cast<Scheme>(below(4))});
    }

    void step() {
        files_.clock.advance_ms(below(2'000) + 1);
        Log& log = logs_[below(logs_.size())];
        const uint32_t action = below(24);
        if (action < 10)
            write(log);
        else if (action < 13)
            rotate(log);
        else if (action == 13)
            compress(log);
        else if (action == 14)
            truncate(log);
        else if (action == 15)
            replace(log);
        else if (action == 16)
            kill();
        else if (action == 17)
            files_.clock.advance_ms(70'000);
        else
            files_.follower->work();
    }

    void verify() {
        for (int i = 0; i < 15; ++i)
            files_.read_all();
        std::map<std::string, int> stored;
        for (const std::string& text : files_.texts())
            if (banner_.empty() || text != banner_) ++stored[text];
        std::string wrong;
        for (const auto& [line, must_be_stored] : written_) {
            const int count = stored[line];
            stored.erase(line);
            if (count > (may_repeat_.contains(line) ? 2 : 1) || (count == 0 && must_be_stored))
                wrong += fmt::format("{} x{}; ", line.substr(0, 10), count);
        }
        CHECK_MESSAGE(wrong.empty(), wrong, "after: ", history_);
        CHECK_MESSAGE(stored.empty(), "lines that nobody wrote, after: ", history_);
    }

  private:
    /// Bit 0: logrotate's copytruncate instead of a rename. Bit 1: `.1` is the newest file, instead of a date in each name.
    enum Scheme : uint8_t { copies = 1, renumbers = 2 };
    struct Log {
        std::string name;
        Scheme scheme;
        std::string content;
        std::vector<std::string> lines;    // in `content`
        std::vector<std::string> rotated;  // file names, newest first
    };

    uint32_t below(size_t end) { return static_cast<uint32_t>(random_() % end); }
    void note(const Log& log, std::string_view action) { history_ += fmt::format("{} {}, ", action, log.name[0]); }

    /// Some lines are written in two halves, with a read in between.
    void write(Log& log) {
        if (log.content.empty() && !banner_.empty()) {
            log.content = banner_ + "\n";
            files_.append(log.name, log.content);
        }
        const std::string line = fmt::format("line {:04} ", written_.size()) + std::string(below(3) * 150, 'x') + "end";
        note(log, line.substr(0, 9));
        written_[line] = true;
        log.lines.push_back(line);
        log.content += line + "\n";
        const size_t half = below(4) == 0 ? below(line.size()) : 0;
        if (half > 0) {
            files_.append(log.name, line.substr(0, half));
            files_.clock.advance_ms(1'000);
            files_.follower->work();
        }
        files_.append(log.name, line.substr(half) + "\n");
    }

    void rotate(Log& log) {
        if (log.content.empty()) return;
        note(log, fmt::format("rotate{}", static_cast<int>(log.scheme)));
        std::string name = fmt::format("{}-202611{:04}", log.name, ++rotations_);
        if ((log.scheme & renumbers) != 0) {
            name = log.name + ".1";
            for (size_t i = log.rotated.size(); i-- > 0;) {
                std::string older =
                    fmt::format("{}.{}{}", log.name, i + 2, log.rotated[i].ends_with(".gz") ? ".gz" : "");
                std::filesystem::rename(files_.directory.file(log.rotated[i]), files_.directory.file(older));
                log.rotated[i] = std::move(older);
            }
        }
        log.rotated.insert(log.rotated.begin(), name);
        if ((log.scheme & copies) != 0) {
            files_.append(name, log.content);
            if (below(2) == 0) files_.follower->work();
        } else {
            std::filesystem::rename(files_.directory.file(log.name), files_.directory.file(name));
        }
        empty(log);
    }

    void compress(Log& log) {
        const auto plain = std::find_if(log.rotated.rbegin(), log.rotated.rend(),
                                        [](const std::string& name) { return !name.ends_with(".gz"); });
        if (plain == log.rotated.rend()) return;
        note(log, "compress");
        const int64_t changed_ms = ingest::files::look_at(files_.directory.file(*plain))->changed_ms;
        files_.rotate(*plain, *plain + ".gz", (files_.clock.now_ms() / 1'000) - (changed_ms / 1'000));
        *plain += ".gz";
    }

    /// Destroys the lines that have not been read yet.
    void truncate(Log& log) {
        note(log, "truncate");
        for (const std::string& line : log.lines)
            written_[line] = false;
        empty(log);
    }

    void empty(Log& log) {
        files_.write(log.name, "", std::ios::trunc);
        files_.set_age(log.name, 0);
        log.content.clear();
        log.lines.clear();
    }

    /// As rsync or an editor does it: the same content under a new inode.
    void replace(const Log& log) {
        constexpr size_t FINGERPRINT_BYTES = ingest::files::FollowedFile::BEGIN_BYTES;
        if (log.content.size() < FINGERPRINT_BYTES) return;
        note(log, "replace");
        // a file that was last seen shorter than its fingerprint cannot be told from a new one that starts alike
        for (const std::string& line : log.lines)
            if (log.content.find(line) + line.size() < FINGERPRINT_BYTES) may_repeat_.insert(line);
        files_.append(".copy", log.content);
        std::filesystem::rename(files_.directory.file(".copy"), files_.directory.file(log.name));
    }

    void kill() {
        history_ += "kill, ";
        files_.kill();
    }

    std::mt19937 random_;
    const std::string banner_;
    tests::TailedFiles files_;
    std::vector<Log> logs_;
    std::map<std::string, bool> written_;  // false: it may be lost
    std::set<std::string> may_repeat_;
    std::string history_;
    int rotations_ = 0;
};

uint32_t setting(const char* name, uint32_t fallback) {
    const char* const text = std::getenv(name);
    return static_cast<uint32_t>(parse_uint(text == nullptr ? "" : text).value_or(fallback));
}

}  // namespace

TEST_CASE("tailing model: write, rotate, copy, truncate, compress, replace and kill -9") {
    const uint32_t first = setting("BELFRY_TEST_SEED", 1);
    std::vector<uint32_t> seeds = {118, 130, 382};  // copies that reuse the inode or position of a short file
    seeds.insert(seeds.end(), {25, 95, 109});       // short files with the same banner, size and last bytes
    for (uint32_t round = 0; round < setting("BELFRY_TEST_ROUNDS", 12); ++round)
        seeds.push_back(first + round);
    for (const uint32_t seed : seeds)
        for (const size_t banner_bytes : {0UL, 300UL}) {
            CAPTURE(seed);
            CAPTURE(banner_bytes);
            TailingModel model(seed, std::string(banner_bytes, '#'));
            for (int step = 0; step < 100; ++step)
                model.step();
            model.verify();
        }
}
