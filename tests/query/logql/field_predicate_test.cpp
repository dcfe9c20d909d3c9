#include "query/logql/field_predicate.h"

#include "base/bytes.h"
#include "query/logql/parser.h"
#include "store/log/text_columns.h"
#include "store/log/text_reader.h"

#include <doctest/doctest.h>

#include <random>

using namespace belfry;
using Verdict = model::LinePredicate::Verdict;

namespace {

/// Objects and pairs with fields that are missing, twice there, nested, empty, of any kind, or broken.
class FieldLines {
  public:
    explicit FieldLines(uint64_t seed) : random_(seed) {}

    std::string next(bool is_json) {
        std::string out = is_json ? object(0) : pairs();
        if (below(12) == 0) out.resize(below(out.size() + 1));
        if (below(12) == 0 && !out.empty()) out[below(out.size())] = "\"\\{}[],:= x0"[below(12)];
        return out;
    }
    /// Begins like every other line, as the lines of one log statement do.
    std::string next_alike(bool is_json) {
        const char* const level = below(3) == 0 ? "error" : "info";
        const std::string rest = next(is_json);
        if (!is_json) return fmt::format("request={} level={} status={} {}", below(9'000), level, below(3'000), rest);
        return fmt::format(R"({{"request":{},"level":"{}","status":{},{})", below(9'000), level, below(3'000),
                           rest.substr(std::min<size_t>(1, rest.size())));
    }
    uint64_t below(uint64_t end) { return random_() % end; }

  private:
    const char* key() {
        static constexpr const char* KEYS[] = {"status", "took", "level",       "http", "id7",
                                               "a b",    "p99",  "status.code", ""};
        return KEYS[below(std::size(KEYS))];
    }
    std::string value() {
        switch (below(9)) {
            case 0: return std::to_string(below(3'000));
            case 1: return fmt::format("0.{:03}", below(1'000));
            case 2: return fmt::format("{}ms", below(900));
            case 3: return fmt::format("{:032x}", random_());
            case 4: return "error";
            case 5: return fmt::format("2026-12-24T10:{:02}:{:02}Z", below(60), below(60));
            case 6: return fmt::format("user {} of {}", below(50), below(9));
            case 7: return fmt::format("/items/{}", below(9'000));
            default: return "";
        }
    }
    std::string object(int depth) {
        std::string out = "{";
        for (uint64_t i = below(6); i > 0; --i) {
            out += out.size() > 1 ? (below(9) == 0 ? " , " : ",") : "";
            out += fmt::format("\"{}\":", key());
            switch (below(10)) {
                case 0: out += depth < 3 ? object(depth + 1) : "null"; break;
                case 1: out += fmt::format("[{},\"{}\",{{}}]", below(99), value()); break;
                case 2: out += "null"; break;
                case 3: out += "true"; break;
                case 4: out += fmt::format("{}.{}", below(99), below(99)); break;
                case 5:
                case 6: out += std::to_string(below(3'000)); break;
                case 7: out += fmt::format("\"{}\\n\\u0061\"", value()); break;
                default: out += '"' + value() + '"'; break;
            }
        }
        return out + (below(30) == 0 ? "" : "}");
    }
    std::string pairs() {
        std::string out;
        for (uint64_t i = below(7); i > 0; --i) {
            const std::string one = value();
            const bool is_quoted = one.find(' ') != std::string::npos || below(4) == 0;
            out += fmt::format("{}{}{}", key(), below(12) == 0 ? "" : "=", is_quoted ? '"' + one + '"' : one);
            if (i > 1) out += below(15) == 0 ? "  " : " ";
        }
        return out;
    }
    std::mt19937_64 random_;
};

}  // namespace

TEST_CASE("a condition on a field says by the parts of lines what it says of whole ones") {
    constexpr const char* QUERIES[] = {
        R"({a="b"} | json)",
        R"({a="b"} | logfmt)",
        R"({a="b"} | json | status > 1500)",
        R"({a="b"} | json | status = 200)",
        R"({a="b"} | json | level = "error")",
        R"({a="b"} | json | level != "error")",
        R"({a="b"} | json | http_status >= 700)",
        R"({a="b"} | json | took < 300ms)",
        R"({a="b"} | json | p99 > 5)",
        R"({a="b"} | json | status_code =~ "1.*")",
        R"({a="b"} | logfmt | status > 1500)",
        R"({a="b"} | logfmt | level = "error")",
        R"({a="b"} | logfmt | took > 300ms)",
        R"({a="b"} | logfmt | id7 != "")",
        R"({a="b"} | logfmt --keep-empty | level = "")",
        R"({a="b"} | logfmt | level != "error")",
    };
    FieldLines random(3);
    codec::ZstdWriter zstd(1);
    store::TextWriter writer(zstd);
    for (const char* text : QUERIES) {
        const auto query = logql::parse(text);
        REQUIRE_MESSAGE(query.ok(), text);
        const auto pipeline = logql::Pipeline::make(query->lines()->stages);
        REQUIRE(pipeline.ok());
        const auto predicate = logql::FieldPredicate::make(query->lines()->stages, *pipeline);
        REQUIRE((predicate.ok() && *predicate && (*predicate)->decides()));
        const std::string counted_by = random.below(2) == 0 ? "took" : "http_status";
        REQUIRE((*predicate)->group_by(counted_by, false));
        const auto by_parts = (*predicate)->by_parts();
        const bool is_json = std::string_view(text).find("json") != std::string_view::npos;
        size_t decided = 0;
        for (int round = 0; round < 5; ++round) {
            std::vector<std::string> lines(400);
            size_t bytes = 0;
            for (std::string& line : lines) {
                line = round % 2 == 0 ? random.next(is_json) : random.next_alike(is_json);
                bytes += line.size();
                writer.add(line, 0);
            }
            std::string written;
            writer.finish(written, nullptr);
            ByteReader reader(written);
            store::TextReader columns(bytes);
            REQUIRE(columns.read_lazily(reader, lines.size()).ok());
            const auto times = [&](std::vector<int64_t>& out) {
                out.assign(lines.size(), 0);
                return Status();
            };
            std::vector<Verdict> verdicts(lines.size());
            const auto evaluated = columns.evaluate(*by_parts, {}, {}, times, verdicts);
            REQUIRE((evaluated.ok() && *evaluated));
            for (size_t i = 0; i < verdicts.size(); ++i) {
                if (verdicts[i].kind == Verdict::unknown) continue;
                ++decided;
                logql::Entry entry;
                entry.begin({{}, 0, lines[i], {}});
                const bool passes = pipeline->run(entry);
                const std::string where = fmt::format("{} of {}", text, lines[i]);
                REQUIRE_MESSAGE(passes == (verdicts[i].kind == Verdict::wanted), where);
                REQUIRE_MESSAGE((!passes || entry.error().empty()), where);
                if (!passes) continue;
                const auto value = entry.find(counted_by);
                std::string group;
                if (value) put_sized(group, counted_by);
                if (value) put_sized(group, *value);
                REQUIRE_MESSAGE(by_parts->groups()[verdicts[i].group] == group,
                                fmt::format("{} {}", counted_by, where));
            }
        }
        CHECK_MESSAGE(decided > 300, fmt::format("{}: {}", text, decided));
    }
}

TEST_CASE("a comparison over a whole column gives the verdicts of evaluating each line") {
    /// Hides the predicate's `find_number`.
    struct LineByLine final : model::LinePredicate::ByParts {
        explicit LineByLine(ByParts& of) : inner(of) {}
        bool begin(model::LabelsView stream,
                   std::span<const std::string_view> names,
                   std::span<const model::FixedText> texts) override {
            return inner.begin(stream, names, texts);
        }
        [[nodiscard]] std::optional<Verdict> of_all() const override { return inner.of_all(); }
        [[nodiscard]] std::span<const std::string> groups() const override { return inner.groups(); }
        Verdict evaluate(model::LineParts& line) override {
            ++lines;
            return inner.evaluate(line);
        }
        ByParts& inner;
        size_t lines = 0;
    };
    struct ByColumn final : model::LinePredicate::ByParts {
        explicit ByColumn(ByParts& of) : plain(of) {}
        bool begin(model::LabelsView stream,
                   std::span<const std::string_view> names,
                   std::span<const model::FixedText> texts) override {
            return plain.begin(stream, names, texts);
        }
        [[nodiscard]] std::optional<Verdict> of_all() const override { return plain.of_all(); }
        [[nodiscard]] std::span<const std::string> groups() const override { return plain.groups(); }
        Verdict evaluate(model::LineParts& line) override { return plain.evaluate(line); }
        std::optional<size_t> find_number(std::span<const model::TextRange> prefix) override {
            return plain.inner.find_number(prefix);
        }
        void reject(std::span<const int64_t> numbers, std::span<uint8_t> rejected) override {
            plain.inner.reject(numbers, rejected);
        }
        LineByLine plain;
    };
    // In some blocks, every 20th line has one of these before its status, or directly behind the number.
    constexpr const char* BEFORE[] = {
        "", "", "", R"("status":null,)", R"("status":true,)", R"("a":{)", R"("a\"":"\\",)", "status=x ", "\""};
    constexpr const char* BEHIND[] = {"", "", "", "", ".5", "e3", "ms", " ", "\""};
    FieldLines random(5);
    codec::ZstdWriter zstd(1);
    store::TextWriter writer(zstd);
    for (const char* text :
         {R"({a="b"} | json | status > 2950)", R"({a="b"} | json | status != 7)", R"({a="b"} | json | status <= 600)",
          R"({a="b"} | logfmt | status >= 2900)", R"({a="b"} | logfmt | status < 1500)"}) {
        INFO(std::string(text));
        const auto query = logql::parse(text);
        const auto pipeline = logql::Pipeline::make(query->lines()->stages);
        const auto predicate = logql::FieldPredicate::make(query->lines()->stages, *pipeline);
        const auto by_parts = (*predicate)->by_parts();
        const bool is_json = std::string_view(text).find("json") != std::string_view::npos;
        LineByLine plain(*by_parts);
        ByColumn fast(*by_parts);
        for (int round = 0; round < 30; ++round) {
            const char* const before = BEFORE[random.below(std::size(BEFORE))];
            const char* const behind = BEHIND[random.below(std::size(BEHIND))];
            std::vector<std::string> lines(300);
            size_t bytes = 0;
            for (std::string& line : lines) {
                const bool is_odd = random.below(20) == 0;
                const std::string status = fmt::format("{}{}", random.below(3'000), is_odd ? behind : "");
                const std::string rest =
                    round % 2 == 0 ? random.next(is_json) : fmt::format(R"({{"status" :{}}})", random.below(3'000));
                line = is_json ? fmt::format(R"({{"request":{},{}"message":"ok","status":{},"version":"a",{})",
                                             random.below(9'000), is_odd ? before : "", status,
                                             rest.substr(std::min<size_t>(1, rest.size())))
                               : fmt::format("request={} {}message=ok status={} version=a {}", random.below(9'000),
                                             is_odd ? before : "", status, rest);
                bytes += line.size();
                writer.add(line, 0);
            }
            std::string written;
            writer.finish(written, nullptr);
            const auto verdicts_of = [&](model::LinePredicate::ByParts& one) {
                ByteReader reader(written);
                store::TextReader columns(bytes);
                REQUIRE(columns.read_lazily(reader, lines.size()).ok());
                std::vector<Verdict> out(lines.size());
                const auto times = [&](std::vector<int64_t>& times_ns) {
                    times_ns.assign(lines.size(), 0);
                    return Status();
                };
                REQUIRE(columns.evaluate(one, {}, {}, times, out).value());
                return out;
            };
            REQUIRE((verdicts_of(fast) == verdicts_of(plain)));
        }
        if (!std::string_view(text).ends_with("!= 7")) CHECK(fast.plain.lines < plain.lines);
    }
}

TEST_CASE("only a condition on one field that nothing changed before is evaluated by parts") {
    const auto predicate_of = [](const char* text) {
        const auto query = logql::parse(text);
        REQUIRE_MESSAGE(query.ok(), text);
        const auto pipeline = logql::Pipeline::make(query->lines()->stages);
        const auto predicate = logql::FieldPredicate::make(query->lines()->stages, *pipeline);
        REQUIRE(predicate.ok());
        return !*predicate ? "none" : (*predicate)->decides() ? "decides" : "helps";
    };
    CHECK(predicate_of(R"({a="b"} |= "x" | json | status > 5)") == std::string_view("decides"));
    CHECK(predicate_of(R"({a="b"} |~ "x+" | json | status > 5)") == std::string_view("helps"));
    CHECK(predicate_of(R"({a="b"} | json | status > 5 and took > 3)") == std::string_view("helps"));
    CHECK(predicate_of(R"({a="b"} | json | status > 5 | line_format "x")") == std::string_view("helps"));
    CHECK(predicate_of(R"({a="b"} | json | status > 5 or took > 3)") == std::string_view("none"));
    CHECK(predicate_of(R"({a="b"} | line_format "x" | json | status > 5)") == std::string_view("none"));
    CHECK(predicate_of(R"({a="b"} | json x="y" | x > 5)") == std::string_view("none"));
    CHECK(predicate_of(R"({a="b"} | json | __error__="")") == std::string_view("decides"));
    CHECK(predicate_of(R"({a="b"} | json | status > 5 | drop __error__, __error_details__)") ==
          std::string_view("decides"));
    CHECK(predicate_of(R"({a="b"} |= "x" | detected_level="error" | drop __error__)") == std::string_view("decides"));
    CHECK(predicate_of(R"({a="b"} | json | status > 5 | took > 3)") == std::string_view("helps"));
    CHECK(predicate_of(R"({a="b"} | status > 5)") == std::string_view("none"));
}
