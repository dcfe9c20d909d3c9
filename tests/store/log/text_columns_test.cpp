#include "store/log/text_columns.h"

#include "base/ascii.h"
#include "store/log/text_reader.h"
#include "support/random_lines.h"

#include <doctest/doctest.h>

using namespace belfry;
using belfry::tests::RandomLines;

namespace {

using Verdict = model::LinePredicate::Verdict;

constexpr int64_t NOW_NS = 1'790'000'000'000'000'000;
constexpr const char* KINDS[] = {"number", "time", "date", "address", "hex", "word"};

std::string values_of(std::string_view text) {
    std::string out;
    store::ValueFinder finder(text);
    for (store::TextValue value; finder.next(value);)
        out += fmt::format("{}:{} ", KINDS[value.kind], std::string_view(value.begin, value.end));
    return out;
}

struct Lot {
    std::vector<std::string> texts;
    std::vector<int64_t> times;
    size_t bytes = 0;
};

Lot random_lot(RandomLines& lines, size_t count) {
    Lot out;
    for (size_t i = 0; i < count; ++i) {
        out.times.push_back(NOW_NS + static_cast<int64_t>(i) * 700'000'000);
        out.texts.push_back(lines.next(out.times.back()));
        out.bytes += out.texts.back().size();
    }
    return out;
}

std::string write(store::TextWriter& writer, const Lot& lot) {
    for (size_t i = 0; i < lot.texts.size(); ++i)
        writer.add(lot.texts[i], lot.times[i]);
    std::string out;
    writer.finish(out, nullptr);
    return out;
}

Status read(std::string_view bytes, const Lot& lot, std::string& texts, std::vector<model::LogLines::Line>& lines) {
    lines.resize(lot.times.size());
    for (size_t i = 0; i < lines.size(); ++i)
        lines[i].time_ns = lot.times[i];
    ByteReader reader(bytes);
    TRY(store::read_texts(reader, lot.bytes, texts, lines));
    return reader.done() ? Status() : make_error(Code::damaged, "{} bytes are left", reader.left());
}

}  // namespace

TEST_CASE("values in a text are found by their kind") {
    CHECK(values_of("took 35ms, 0.7 s in 2 steps") == "number:35 number:0 number:7 number:2 ");
    CHECK(values_of("2026-12-24T23:59:59.123Z x") == "date:2026-12-24 time:23:59:59.123 ");
    CHECK(values_of("24/Dec/2026:01:02:03 +0000") == "number:24 number:2026 time:01:02:03 number:0000 ");
    CHECK(values_of("2005-06-03-15.42.50.675872") == "date:2005-06-03 time:15.42.50.675872 ");
    CHECK(values_of("25:00:00 1:2:3") == "number:25 number:00 number:00 number:1 number:2 number:3 ");
    CHECK(values_of("10.0.0.1:80 and 10.0.0.1.5") == "address:10.0.0.1 number:80 number:10 address:0.0.1.5 ");
    CHECK(values_of("id=3eba1abdeba582b1 5A17CEF") == "hex:3eba1abdeba582b1 hex:5A17CEF ");
    CHECK(values_of("[req-38101a0b-2096-447d-96ea-a692162415ae]") == "hex:38101a0b-2096-447d-96ea-a692162415ae ");
    CHECK(values_of("libc 2.36-9+deb12u10 installed") == "word:2.36-9+deb12u10 ");
    CHECK(values_of("configure libz3-dev:amd64 web-1:80") == "word:libz3-dev:amd64 number:1 number:80 ");
    CHECK(values_of("blk_-6952295868487656571") == "number:6952295868487656571 ");
    CHECK(values_of("no digits") == "");
}

TEST_CASE("texts come back from their columns, one lot after another") {
    codec::ZstdWriter zstd(1);
    store::TextWriter writer(zstd);
    RandomLines random(7);
    for (const size_t count : {1, 0, 2, 700, 30, 1'500}) {
        const Lot lot = random_lot(random, count);
        const std::string bytes = write(writer, lot);
        std::string texts;
        std::vector<model::LogLines::Line> lines;
        const Status done = read(bytes, lot, texts, lines);
        REQUIRE_MESSAGE(done.ok(), (done.ok() ? "" : done.error().message));
        for (size_t i = 0; i < count; ++i)
            REQUIRE(lines[i].text == lot.texts[i]);
    }
}

TEST_CASE("what stands twice in each text is stored once") {
    codec::ZstdWriter zstd(1);
    store::TextWriter writer(zstd);
    RandomLines random(9);
    size_t bytes[2] = {};
    for (const bool is_alike : {false, true}) {
        Lot lot;
        for (int i = 0; i < 500; ++i) {
            const uint64_t pid = random.below(90'000);
            lot.times.push_back(NOW_NS + i);
            lot.texts.push_back(fmt::format("process {} of a1-b{}-c3 says: [{}] is here, not in a1-b{}-c3", pid, i / 3,
                                            is_alike ? pid : random.below(90'000), i / 3));
            lot.bytes += lot.texts.back().size();
        }
        const std::string written = write(writer, lot);
        bytes[is_alike ? 1 : 0] = written.size();
        std::string texts;
        std::vector<model::LogLines::Line> lines;
        REQUIRE(read(written, lot, texts, lines).ok());
        for (size_t i = 0; i < lines.size(); ++i)
            REQUIRE(lines[i].text == lot.texts[i]);
        const std::string wanted = "process ";
        std::vector<uint8_t> found(lot.texts.size(), 1);
        CHECK(store::search_texts(ByteReader(written), lot.bytes, std::span(&wanted, 1), lot.times, found).ok());
    }
    CHECK(bytes[1] * 3 < bytes[0] * 2);
}

TEST_CASE("numbers that come again in each text at the same place take little") {
    codec::ZstdWriter zstd(1);
    store::TextWriter writer(zstd);
    RandomLines random(10);
    Lot lot;
    std::vector<uint64_t> sent(5);
    for (uint64_t& bytes : sent)
        bytes = random.below(1'000'000'000'000);
    for (int i = 0; i < 300; ++i) {
        lot.times.push_back(NOW_NS + i);
        std::string& text = lot.texts.emplace_back();
        for (uint64_t& bytes : sent)
            text += fmt::format("sent={} ", bytes += random.below(100));
        lot.bytes += text.size();
    }
    const std::string written = write(writer, lot);
    CHECK(written.size() < lot.texts.size() * sent.size() * 2);  // a difference has seven bits
    std::string texts;
    std::vector<model::LogLines::Line> lines;
    REQUIRE(read(written, lot, texts, lines).ok());
    for (size_t i = 0; i < lines.size(); ++i)
        REQUIRE(lines[i].text == lot.texts[i]);
}

TEST_CASE("columns that are damaged are refused or read as something else") {
    codec::ZstdWriter zstd(1);
    store::TextWriter writer(zstd);
    RandomLines random(8);
    const Lot lot = random_lot(random, 200);
    const std::string bytes = write(writer, lot);
    size_t refused = 0;
    for (size_t i = 0; i < bytes.size(); i += 7) {
        std::string changed = bytes;
        changed[i] = static_cast<char>(changed[i] ^ (1 << random.below(8)));
        std::string texts;
        std::vector<model::LogLines::Line> lines;
        refused += read(changed, lot, texts, lines).ok() ? 0 : 1;
    }
    CHECK(refused > 0);
    std::string texts;
    std::vector<model::LogLines::Line> lines;
    for (size_t size = 0; size < bytes.size(); size += 11)
        CHECK(!read(std::string_view(bytes).substr(0, size), lot, texts, lines).ok());
}

TEST_CASE("texts are searched in their columns as they are one by one") {
    codec::ZstdWriter zstd(1);
    store::TextWriter writer(zstd);
    RandomLines random(11);
    size_t answered = 0;
    for (int round = 0; round < 6; ++round) {
        const Lot lot = random_lot(random, 600);
        const std::string bytes = write(writer, lot);
        std::vector<std::string> wanted = {"took", "id=",   "GET", "has version", "rc",  "items",
                                           "zzz",  "\tat ", "-",   "ab",          " of "};
        for (int i = 0; i < 60; ++i) {
            const std::string& text = lot.texts[random.below(lot.texts.size())];
            if (text.empty()) continue;
            wanted.push_back(text.substr(random.below(text.size()), 1 + random.below(i % 2 == 0 ? 9 : 40)));
        }
        for (const std::string& one : wanted) {
            std::vector<uint8_t> found(lot.texts.size(), 1);
            const auto searched =
                store::search_texts(ByteReader(bytes), lot.bytes, std::span(&one, 1), lot.times, found);
            REQUIRE(searched.ok());
            if (!*searched) continue;
            ++answered;
            for (size_t i = 0; i < found.size(); ++i)
                REQUIRE_MESSAGE((found[i] != 0) == (lot.texts[i].find(one) != std::string::npos), one, " in ",
                                lot.texts[i]);
            if (answered % 8 != 0) continue;
            std::string texts;
            std::vector<model::LogLines::Line> lines;
            for (const int64_t time_ns : lot.times)
                lines.push_back({.time_ns = time_ns});
            ByteReader reader(bytes);
            REQUIRE(store::read_texts(reader, lot.bytes, texts, lines, {.contained = std::span(&one, 1)}).ok());
            for (size_t i = 0; i < found.size(); ++i)
                REQUIRE(lines[i].text == (found[i] != 0 ? lot.texts[i] : ""));

            const std::vector<std::string> either = {upper(one), wanted[random.below(wanted.size())]};
            for (model::LogLines::Line& line : lines)
                line.text = {};
            ByteReader again(bytes);
            REQUIRE(store::read_texts(again, lot.bytes, texts, lines, {.contained_in_any_case = std::span(&either, 1)})
                        .ok());
            for (size_t i = 0; i < lines.size(); ++i) {
                const auto has = [&](const std::string& part) {
                    return lower(lot.texts[i]).find(lower(part)) != std::string::npos;
                };
                if (!lines[i].text.empty() || std::ranges::any_of(either, has)) REQUIRE(lines[i].text == lot.texts[i]);
            }
        }
    }
    CHECK(answered > 250);
}

TEST_CASE("selected texts come back however many are skipped between them") {
    codec::ZstdWriter zstd(1);
    store::TextWriter writer(zstd);
    RandomLines random(12);
    for (const uint64_t one_in : {2, 5, 9, 40, 300, 5'000}) {
        const Lot lot = random_lot(random, 1'500);
        const std::string bytes = write(writer, lot);
        store::TextSelection selection;
        std::vector<model::LogLines::Line> lines;
        for (const int64_t time_ns : lot.times) {
            lines.push_back({.time_ns = time_ns});
            selection.lines.push_back(random.below(one_in) == 0 ? 1 : 0);
        }
        selection.lines.back() = one_in % 2 == 0 ? 1 : 0;
        std::string texts;
        ByteReader reader(bytes);
        REQUIRE(store::read_texts(reader, lot.bytes, texts, lines, selection).ok());
        for (size_t i = 0; i < lines.size(); ++i)
            REQUIRE(lines[i].text == (selection.lines[i] != 0 ? lot.texts[i] : ""));
    }
}

TEST_CASE("a predicate sees the parts of each line, whether or not all lines begin alike") {
    /// Joins the parts again.
    struct Joiner final : model::LinePredicate::ByParts {
        bool begin(model::LabelsView /*stream*/,
                   std::span<const std::string_view> /*names*/,
                   std::span<const model::FixedText> all) override {
            fixed = all;
            return true;
        }
        [[nodiscard]] std::optional<Verdict> of_all() const override { return std::nullopt; }
        [[nodiscard]] std::span<const std::string> groups() const override { return {}; }
        Verdict evaluate(model::LineParts& line) override {
            std::string& out = joined.emplace_back();
            for (size_t i = 0; i < line.texts().size(); ++i) {
                const model::FixedText& part = fixed[line.texts()[i]];
                out += part.text;
                const size_t value_begin = out.size();
                if (part.next != model::FixedText::Next::end) line.append_value(i, out);
                if (part.next == model::FixedText::Next::number)
                    REQUIRE(line.number(i) == std::stoull(out.substr(value_begin)));
            }
            return {Verdict::wanted, static_cast<uint32_t>(joined.size() - 1)};
        }
        std::span<const model::FixedText> fixed;
        std::vector<std::string> joined;
    };
    codec::ZstdWriter zstd(1);
    store::TextWriter writer(zstd);
    RandomLines random(13);
    for (int round = 0; round < 12; ++round) {
        Lot lot = random_lot(random, 400);
        for (size_t i = 0; i < lot.texts.size() && round % 4 != 0; ++i) {
            const int64_t second = lot.times[i] / 1'000'000'000 % 86'400;
            std::string prefix = fmt::format("{:02}:{:02}:{:02} {} request_id={} duration={} ", second / 3'600,
                                             second / 60 % 60, second % 60, random.below(3) == 0 ? "warn" : "info",
                                             random.below(9'000), random.below(900));
            if (round % 4 == 2 && random.below(50) == 0) prefix += prefix;  // comes back to a column
            if (round % 4 == 3 && random.below(50) == 0) prefix.resize(random.below(prefix.size()));
            lot.texts[i].insert(0, prefix);
            lot.bytes += prefix.size();
        }
        const std::string bytes = write(writer, lot);
        ByteReader reader(bytes);
        store::TextReader columns(lot.bytes);
        REQUIRE(columns.read_lazily(reader, lot.texts.size()).ok());
        const auto times = [&](std::vector<int64_t>& out) {
            out = lot.times;
            return Status();
        };
        Joiner joiner;
        std::vector<Verdict> verdicts(lot.texts.size());
        REQUIRE(columns.evaluate(joiner, {}, {}, times, verdicts).value());
        CHECK(joiner.joined.size() > verdicts.size() / 2);
        for (size_t i = 0; i < verdicts.size(); ++i)
            if (verdicts[i].kind != Verdict::unknown) REQUIRE(joiner.joined[verdicts[i].group] == lot.texts[i]);
    }
}
