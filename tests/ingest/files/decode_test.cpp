#include "ingest/files/decode.h"

#include "support/recorded_lines.h"

#include <doctest/doctest.h>

using namespace belfry;
using ingest::files::End;
using ingest::files::RecordCutter;

namespace {

using Texts = std::vector<std::string>;

Texts cut(std::string_view bytes,
          End end = End::resting,
          const RecordCutter::Form& form = {},
          size_t* position = nullptr) {
    RecordCutter cutter(bytes, form, end);
    Texts out;
    for (std::string_view record; cutter.next(record);) {
        std::string storage;
        out.emplace_back(ingest::files::text_of(record, form.charset, storage));
    }
    if (position != nullptr) *position = cutter.position();
    return out;
}

}  // namespace

TEST_CASE("a line is a record, and blank ones are none") {
    CHECK(cut("one\r\ntwo\n\n \nthree\n") == Texts{"one", "two", "three"});
    CHECK(cut("").empty());
    CHECK(cut("caf\xE9\n") == Texts{"café"});
    CHECK(cut(std::string("\0\0\0late\n", 8)) == Texts{"late"});
    CHECK(cut("\uFEFFone\r\n") == Texts{"one"});
    CHECK(cut(std::string("\xFF\xFEo\0\r\0\n\0", 8), End::resting,
              {.charset = "utf-16le", .first_line = std::nullopt}) == Texts{"o"});
}

TEST_CASE("an indented line with its own timestamp begins a record") {
    CHECK(cut("one\n   2026-12-23T22:13:01Z two\n   more\n") == Texts{"one", "   2026-12-23T22:13:01Z two\n   more"});
}

TEST_CASE("stack traces belong to the line before them") {
    const std::string java =
        "ERROR no stock\njava.lang.IllegalStateException: closed\n\tat a.b(C.java:1)\nCaused by: "
        "java.io.IOException: x\n\tat d\n\t... 3 more\n";
    CHECK(cut(java + "INFO next\n") == Texts{java.substr(0, java.size() - 1), "INFO next"});
    const std::string python =
        "ERROR:root:no\nTraceback (most recent call last):\n  File \"a.py\", line 1\n    f()\n"
        "ValueError: x\n\nDuring handling of the above exception, another exception "
        "occurred:\n\nTraceback (most recent call last):\n  File \"a.py\"\nKeyError: 1\n";
    CHECK(cut(python + "INFO next\n") == Texts{python.substr(0, python.size() - 1), "INFO next"});
    // two exceptions that nobody announced
    CHECK(cut("java.io.IOException: a\n\tat b\njava.io.IOException: c\n\tat d\n").size() == 2);
}

TEST_CASE("an exception message of several lines stays in its stack trace") {
    for (const std::string trace :
         {"ERROR failed\na.BException: x\n\tat a\nCaused by: c.DException: SQL statement:\ninsert into o\n\tat b",
          "a.BException: one\ntwo\n\n  three\nfour\n\tat a", "Exception in thread \"main\" a.BError: one\ntwo\n\tat a",
          "System.IO.IOException: one\ntwo\n   at A.B()"})
        CHECK(cut(trace + "\nnext\n") == Texts{trace, "next"});
    CHECK(cut("a.BException: one\ntwo\n", End::goes_on).empty());
    CHECK(cut("a.BException: one\ntwo\n") == Texts{"a.BException: one", "two"});
    for (const std::string next : {"failed\nc.DException\n\tat a", "12:00:01 failed\n\tat a", "[WARN] slow\n\tat a"})
        CHECK(cut("a.BException: no frames\n" + next + "\n") == Texts{"a.BException: no frames", next});
    CHECK(cut("a.BException\n\tat a\nnext\n\tat b\n") == Texts{"a.BException\n\tat a", "next\n\tat b"});
}

TEST_CASE("so do the traces of Go, PHP, Ruby and Node") {
    const std::string go =
        "panic: runtime error: index out of range\n\ngoroutine 1 [running]:\nmain.(*Cart).pay(0xc00001, 0x1)\n"
        "\t/srv/cart.go:5 +0x1d\nmain.main()\n\t/srv/main.go:9 +0x1d\ncreated by main.start\n\t/srv/main.go:3";
    CHECK(cut(go + "\nexit (2)\n") == Texts{go, "exit (2)"});
    const std::string served =
        "http: panic serving 10.0.0.1:80: no\ngoroutine 5 [running]:\nnet/http.serve()\n\t/x.go:3";
    CHECK(cut(served + "\nnext\n") == Texts{served, "next"});
    const std::string php =
        "PHP Fatal error:  Uncaught Exception: no in /x.php:3\nStack trace:\n#0 {main}\n  thrown in /x.php";
    CHECK(cut(php + "\n#1 next\n").size() == 1);
    CHECK(cut("one\n#1 next\n").size() == 2);
    const std::string ruby = "E, no (RuntimeError)\n/srv/a.rb:3:in `pay'\n/srv/a.rb:7:in `<main>'";
    CHECK(cut(ruby + "\nnext\n") == Texts{ruby, "next"});
    const std::string node = "Error: no\n    at pay (/srv/a.js:1:7) {\n  code: 'E'\n}";
    CHECK(cut(node + "\nnext\n") == Texts{node, "next"});
}

TEST_CASE("an object of JSON may be written over many lines") {
    const std::string one = "{\n  \"message\": \"x\",\n  \"a\": {\n    \"b\": 1\n  }\n}";
    CHECK(cut(one + "\n" + one + "\n{\"c\": 1}\nnext\n") == Texts{one, one, "{\"c\": 1}", "next"});
}

TEST_CASE("lines of containers are put together again") {
    const auto joined = [](std::string_view lines) {
        Texts out;
        for (const std::string& record : cut(lines)) {
            const std::string one = ingest::files::join_container_lines(record);
            out.push_back(one.empty() ? record : one);
        }
        return out;
    };
    CHECK(joined(
              "2026-12-23T22:13:01.1Z stdout P one\n2026-12-23T22:13:01.2Z stdout P  and\n"
              "2026-12-23T22:13:01.3Z stdout F  two\n2026-12-23T22:13:02Z stdout F three\n"
              "2026-12-23T22:13:02Z stderr F Traceback (most recent call last):\n2026-12-23T22:13:02Z stderr F   File\n"
              "2026-12-23T22:13:02Z stderr F KeyError\n2026-12-23T22:13:02Z stderr F \n"
              "2026-12-23T22:13:02Z stdout F \n") ==
          Texts{"2026-12-23T22:13:01.1Z stdout F one and two", "2026-12-23T22:13:02Z stdout F three",
                "2026-12-23T22:13:02Z stderr F Traceback (most recent call last):\n  File\nKeyError",
                "2026-12-23T22:13:02Z stdout F "});
    CHECK(joined(R"({"log":"a.b.XError: x\n","stream":"stderr","time":"1"})"
                 "\n"
                 R"({"log":"\tat \"c\"\n","stream":"stderr","time":"2"})"
                 "\n"
                 R"({"log":"lo","stream":"stdout","time":"3"})"
                 "\n"
                 R"({"log":"ng\n","stream":"stdout","time":"4"})"
                 "\n") == Texts{R"({"log":"a.b.XError: x\n\tat \"c\"\n","stream":"stderr","time":"1"})",
                                R"({"log":"long\n","stream":"stdout","time":"3"})"});
}

TEST_CASE("the parts of a container line and of a stack trace are joined across lines of the other stream") {
    const auto read = [](const std::string& bytes, End end = End::resting) {
        const tests::RecordedLines sink;
        ingest::LineBuilder lines = sink.begin("default");
        Texts out;
        ingest::files::read_records(bytes, {}, end, lines, [&](std::string_view text) { out.emplace_back(text); });
        return out;
    };
    const auto cri = [](const std::string& rest) { return "2026-12-23T22:13:01Z " + rest; };
    CHECK(read(cri("stdout P a\n") + cri("stderr F b\n") + cri("stderr P c\n") + cri("stdout F d\n") +
               cri("stdout F e\n") + cri("stderr F f\n") + cri("stdout F g\n")) ==
          Texts{cri("stdout F ad"), cri("stdout F e"), cri("stderr F b"), cri("stderr F cf"), cri("stdout F g")});
    const auto docker = [](const char* text, const char* stream) {
        return fmt::format(R"({{"log":"{}","stream":"{}","time":"1"}})", text, stream);
    };
    CHECK(read(docker("a", "stdout") + "\n" + docker("b\\n", "stderr") + "\n" + docker("c\\n", "stdout") + "\n") ==
          Texts{docker("ac\\n", "stdout"), docker("b\\n", "stderr")});
    CHECK(read(cri("stdout F Error: boom\n") + cri("stderr P half \n") + cri("stdout F     at a\n") +
               cri("stderr F other\n") + cri("stdout F     at b\n") + cri("stdout F next\n")) ==
          Texts{cri("stdout F Error: boom\n    at a\n    at b"), cri("stderr F half other"), cri("stdout F next")});
    CHECK(read(cri("stdout F ERROR a\n") + cri("stderr F b.BError\n") + cri("stdout F a.AError: x\n") +
               cri("stderr F \tat b\n") + cri("stdout F y\n") + cri("stdout F \tat a\n") + cri("stderr F \tat c\n")) ==
          Texts{cri("stdout F ERROR a\na.AError: x\ny\n\tat a"), cri("stderr F b.BError\n\tat b\n\tat c")});
    CHECK(read(docker("a.AError\\n", "stderr") + "\n" + docker("b\\n", "stdout") + "\n" +
               docker("\\tat a\\n", "stderr") + "\n") ==
          Texts{docker("a.AError\\n\\tat a\\n", "stderr"), docker("b\\n", "stdout")});
    const std::string unrelated = cri("stdout F a\n") + cri("stderr F b\n");
    CHECK(read(unrelated, End::goes_on).empty());
    CHECK(read(unrelated + cri("stdout F c\n")) == Texts{cri("stdout F a"), cri("stderr F b"), cri("stdout F c")});
    CHECK(read(cri("stdout P a\n")).empty());
    CHECK(read(cri("stdout P a\n"), End::final).size() == 1);
}

TEST_CASE("a carriage return alone ends a line, except in JSON and container logs") {
    CHECK(cut("one\rtwo\r\tat x\rthree\r") == Texts{"one", "two\n\tat x", "three"});
    CHECK(cut("one\r\r\n\rtwo\n") == Texts{"one", "two"});
    for (const std::string line : {"{\"a\":\"b\rc\"}", "2026-12-23T22:13:01Z stdout F 10%\r20%"})
        CHECK(cut(line + "\r\n") == Texts{line});
}

TEST_CASE("what may still grow waits") {
    size_t position = 0;
    CHECK(cut("one\ntwo\nthr", End::goes_on, {}, &position) == Texts{"one"});
    CHECK(position == 4);
    CHECK(cut("one\ntwo\nthr", End::resting, {}, &position) == Texts{"one", "two"});
    CHECK(position == 8);
    CHECK(cut("one\ntwo\nthr", End::final, {}, &position) == Texts{"one", "two", "thr"});
    CHECK(position == 11);
    CHECK(cut("one\n\n\n", End::resting, {}, &position) == Texts{"one"});
    CHECK(position == 6);
}

TEST_CASE("a regular expression tells where records begin") {
    const RecordCutter::Form form{
        .charset = "",
        .first_line = model::Matcher::make(model::Matcher::Op::regex, "first_line", "(?s)(?:[0-9]+ ).*").value()};
    CHECK(cut("1 a\nb\n\n  c\n2 d\n", End::resting, form) == Texts{"1 a\nb\n\n  c", "2 d"});
}

TEST_CASE("UTF-16 is cut between its characters") {
    // U+0A00 and U+000A: a line feed's byte in another character
    const std::string little(
        "\xFF\xFE"
        "a\0\0\x0A\n\0b\0\n\0",
        12);
    CHECK(cut(little, End::resting, {.charset = "utf-16le", .first_line = std::nullopt}) == Texts{"a\u0A00", "b"});
    const std::string big("\0a\x0A\0\0\n\0b\0\n", 10);
    CHECK(cut(big, End::resting, {.charset = "utf-16be", .first_line = std::nullopt}) == Texts{"a\u0A00", "b"});
}

TEST_CASE("a PEM private key is one record") {
    const std::string begin = "-----BEGIN RSA PRIVATE KEY-----\n";
    const std::string body = "Proc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,00\n\nMIIE+/ab\ncd==\n";
    const std::string key = begin + body + "-----END RSA PRIVATE KEY-----";
    CHECK(cut("one\n" + key + "\ntwo\n") == Texts{"one", key, "two"});
    CHECK(cut("INFO key: " + key + "\ntwo\n") == Texts{"INFO key: " + key, "two"});
    CHECK(cut("INFO config\n  key: " + key + "\ntwo\n") == Texts{"INFO config\n  key: " + key, "two"});
    CHECK(cut(begin + "MIIE\nINFO truncated\nnext\n") == Texts{begin + "MIIE", "INFO truncated", "next"});
    CHECK(cut(begin + body).empty());
    CHECK(cut(begin + body, End::final).size() == 1);
    std::string cri;
    std::string docker;
    std::string crlf;
    for (const std::string line : {"-----BEGIN PRIVATE KEY-----", "MIIE", "-----END PRIVATE KEY-----", "next"}) {
        cri += "2026-12-23T22:13:01.123Z stdout F " + line + "\n";
        docker += R"({"log":")" + line + R"(\n","stream":"stdout"})" + "\n";
        crlf += line + "\r\n";
    }
    for (const std::string& text : {cri, docker, crlf})
        CHECK(cut(text).size() == 2);
    std::string endless = begin;
    while (endless.size() < 3 * RecordCutter::RECORD_BYTES_MAX)
        endless += std::string(64, 'A') + "\n";
    CHECK(cut(endless).front().size() < RecordCutter::RECORD_BYTES_MAX + 100);
}
