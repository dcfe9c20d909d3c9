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
