#include "support/logql_script.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/number.h"
#include "query/literal.h"
#include "query/logql/parser.h"
#include "query/logql/series.h"
#include "query/workers.h"
#include "support/memory_logs.h"
#include "support/partitioned_sources.h"
#include "support/promql_notation.h"

#include <re2/re2.h>

#include <map>
#include <stdexcept>

namespace belfry::test {
namespace {

using LabelMap = std::map<std::string, std::string>;

std::string_view trimmed(std::string_view text) {
    constexpr std::string_view BLANKS = " \t\r";
    text.remove_prefix(std::min(text.find_first_not_of(BLANKS), text.size()));
    return text.substr(0, text.find_last_not_of(BLANKS) + 1);
}

/// Without the comment at its end.
std::string_view without_comment(std::string_view line) {
    char quote = '\0';
    for (size_t i = 0; i < line.size(); ++i) {
        const char c = line[i];
        if (quote != '\0') {
            if (c == '\\' && quote == '"') ++i;
            if (c == quote) quote = '\0';
        } else if (c == '"' || c == '`') {
            quote = c;
        } else if (c == '#') {
            return line.substr(0, i);
        }
    }
    return line;
}

int64_t time_ns(std::string_view text) {
    if (text == "0") return 0;
    const auto ns = query::parse_duration_ns(text);
    if (!ns) throw std::runtime_error("no time: " + std::string(text));
    return *ns;
}

std::string_view take_word(std::string_view& text) {
    const size_t end = std::min(text.find(' '), text.size());
    const std::string_view word = text.substr(0, end);
    text = trimmed(text.substr(end));
    return word;
}

/// `{a="b", c=""}`; `text` goes behind it.
LabelMap take_labels(std::string_view& text) {
    LabelMap out;
    text.remove_prefix(1);
    for (text = trimmed(text); !text.empty() && text[0] != '}'; text = trimmed(text)) {
        const size_t end = text.find('=');
        const std::string name(trimmed(text.substr(0, end)));
        text.remove_prefix(end + 1);
        const auto [value, length] = parse_noted_string(text);
        out[name] = value;
        text = trimmed(text.substr(length));
        if (text.starts_with(',')) text.remove_prefix(1);
    }
    text = trimmed(text.substr(1));
    return out;
}

std::string bytes_of(const LabelMap& labels) {
    std::string out;
    for (const auto& [name, value] : labels) {
        put_sized(out, name);
        put_sized(out, value);
    }
    return out;
}

struct Expected {
    std::vector<std::pair<std::string, std::vector<NotedPoint>>> series;  // bytes of the labels
    std::vector<std::string> shown;
    std::optional<double> number;
    bool empty = false;
    bool ordered = false;
    bool fails = false;
    std::string how;  // msg, regex
    std::string message;
};

class Player {
  public:
    explicit Player(std::string_view text) {
        while (!text.empty()) {
            const size_t end = std::min(text.find('\n'), text.size());
            lines_.push_back(text.substr(0, end));
            text.remove_prefix(std::min(end + 1, text.size()));
        }
    }

    ScriptReport play() {
        for (size_t i = 0; i < lines_.size();) {
            const size_t number = i + 1;
            const std::string_view head = trimmed(without_comment(lines_[i++]));
            if (head.empty()) continue;
            std::vector<std::string_view> body;
            for (; i < lines_.size() && lines_[i].starts_with(' ') && !trimmed(lines_[i]).empty(); ++i)
                if (const std::string_view line = trimmed(without_comment(lines_[i])); !line.empty())
                    body.push_back(line);
            try {
                run(number, head, body);
            } catch (const std::exception& e) {
                fail(number, head, e.what());
            }
        }
        return std::move(report_);
    }

  private:
    void fail(size_t line, std::string_view what, std::string_view why) {
        ++report_.failed;
        report_.failures.push_back(fmt::format("line {}: {}: {}", line, what, why));
    }

    void run(size_t number, std::string_view head, const std::vector<std::string_view>& body) {
        std::string_view rest = head;
        const std::string_view word = take_word(rest);
        if (word == "clear") {
            logs_.clear();
        } else if (word == "load") {
            for (const std::string_view line : body)
                load(line);
        } else if (const std::string wrong = evaluate(rest, expected(body)); wrong.empty()) {
            ++report_.passed;
        } else {
            fail(number, head, wrong);
        }
    }

    void load(std::string_view text) {
        NewLine line;
        std::vector<model::Label> stream;
        const LabelMap labels = take_labels(text);
        for (const auto& [name, value] : labels)
            stream.push_back({name, value});
        line.stream = model::Labels::from(stream);
        const size_t end = text.find(text[0], 1);  // neither form has escapes
        const std::string pattern(text.substr(1, end - 1));
        text = trimmed(text.substr(end + 1));
        (void)take_word(text);  // @
        const int64_t start_ns = time_ns(take_word(text));
        int64_t step_ns = 0;
        int64_t count = 1;
        while (text.starts_with('[')) {
            const size_t close = text.find(']');
            std::string_view inner = text.substr(1, close - 1);
            text = trimmed(text.substr(close + 1));
            if (take_word(inner) == "repeat") {
                (void)take_word(inner);  // every
                step_ns = time_ns(take_word(inner));
                (void)take_word(inner);  // for
                count = parse_int(trimmed(inner)).value();
                continue;
            }
            for (inner = trimmed(inner); !inner.empty(); inner = trimmed(inner)) {
                const size_t equal = inner.find('=');
                const std::string name(inner.substr(0, equal));
                const auto [value, length] = parse_noted_string(inner.substr(equal + 1));
                line.metadata.emplace_back(name, value);
                inner.remove_prefix(equal + 1 + length);
            }
        }
        for (int64_t i = 0; i < count; ++i) {
            line.text = pattern;
            re2::RE2::GlobalReplace(&line.text, "\\{\\{\\.i\\}\\}", std::to_string(i));
            line.time_ns = start_ns + i * step_ns;
            logs_.add(line);
        }
    }

    static Expected expected(const std::vector<std::string_view>& body) {
        Expected out;
        for (std::string_view line : body) {
            if (line.starts_with('{')) {
                const std::string_view whole = line;
                const std::string labels = bytes_of(take_labels(line));
                out.series.emplace_back(labels, parse_noted_series("x " + std::string(line)).points);
                out.shown.emplace_back(whole);
            } else if (const auto number = parse_double(line)) {
                out.number = number;
            } else if (take_word(line) == "expect") {
                const std::string_view kind = take_word(line);
                out.empty = out.empty || kind == "empty";
                out.ordered = out.ordered || kind == "ordered";
                out.fails = out.fails || kind == "fail";
                if (const size_t colon = line.find(':'); kind == "fail" && colon != std::string_view::npos) {
                    out.how = line.substr(0, colon);
                    out.message = trimmed(line.substr(colon + 1));
                }
            }
        }
        return out;
    }

    std::string evaluate(std::string_view text, const Expected& expected) {
        logql::SeriesRequest request;
        constexpr int64_t MS_NS = 1'000'000;
        request.instant = take_word(text) == "instant";
        (void)take_word(text);  // at, from
        request.grid.start_ms = time_ns(take_word(text)) / MS_NS;
        if (!request.instant) {
            (void)take_word(text);  // to
            const int64_t end_ms = time_ns(take_word(text)) / MS_NS;
            (void)take_word(text);  // step
            request.grid.step_ms = time_ns(take_word(text)) / MS_NS;
            request.grid.count = static_cast<size_t>((end_ms - request.grid.start_ms) / request.grid.step_ms) + 1;
        }
        query::Context context("default", {}, system_clock());
        query::Workspace space(context, workers_);
        auto query = logql::parse(text);
        if (!query) return check_error(expected, query.error());
        if (!query->series()) return "a query for lines";
        const auto run_on = [&](const query::LogSource& source) {
            auto answer = logql::run(source, *query->series(), request, space);
            return answer ? check(expected, *answer, request) : check_error(expected, answer.error());
        };
        if (std::string wrong = run_on(logs_); !wrong.empty()) return wrong;
        for (const size_t count : {1U, 6U})
            if (const std::string wrong = run_on(PartitionedLogs(logs_.all_lines(), count)); !wrong.empty())
                return fmt::format("with {} partitions: {}", count, wrong);
        return "";
    }

    static std::string check_error(const Expected& expected, const Error& error) {
        const bool fits = expected.how != "regex" ? error.message.find(expected.message) != std::string::npos
                                                  : re2::RE2::PartialMatch(error.message, expected.message);
        return expected.fails && fits ? std::string() : error.message;
    }

    static std::string check(const Expected& expected,
                             const logql::SeriesAnswer& answer,
                             const logql::SeriesRequest& request) {
        if (expected.fails) return "an error is expected";
        if (answer.number)
            return expected.number && nearly_equal(*expected.number, *answer.number)
                       ? std::string()
                       : fmt::format("the number {}", *answer.number);
        if (answer.series.empty() != expected.empty) return expected.empty ? "series" : "no series";
        std::string wrong;
        for (size_t i = 0; i < answer.series.size(); ++i) {
            const query::ResultSeries& got = answer.series[i];
            const auto found = std::find_if(expected.series.begin(), expected.series.end(),
                                            [&](const auto& one) { return one.first == got.labels.bytes(); });
            if (found == expected.series.end() ||
                (expected.ordered && static_cast<size_t>(found - expected.series.begin()) != i) ||
                !same(found->second, got.samples, request.grid))
                wrong += fmt::format("\n  got {}{}", got.labels.to_string(), show(got.samples));
        }
        if (wrong.empty() && answer.series.size() != expected.series.size())
            wrong = fmt::format("{} series", answer.series.size());
        return wrong;
    }

    static std::string show(const model::SampleColumns& samples) {
        std::string out;
        for (size_t i = 0; i < samples.size(); ++i)
            out += fmt::format(" {}@{}s", samples.values[i], static_cast<double>(samples.times_ms[i]) / 1e3);
        return out;
    }

    static bool same(const std::vector<NotedPoint>& points,
                     const model::SampleColumns& samples,
                     const query::Grid& grid) {
        size_t next = 0;
        if (points.size() != grid.count) return false;
        for (size_t i = 0; i < points.size(); ++i) {
            if (points[i].kind == NotedPoint::Kind::none) continue;
            if (next == samples.size() || samples.times_ms[next] != grid.at(i) ||
                !nearly_equal(points[i].value, samples.values[next]))
                return false;
            ++next;
        }
        return next == samples.size();
    }

    std::vector<std::string_view> lines_;
    MemoryLogs logs_;
    query::Workers workers_{1};
    ScriptReport report_;
};

}  // namespace

ScriptReport run_logql_script(std::string_view text) {
    return Player(text).play();
}

}  // namespace belfry::test
