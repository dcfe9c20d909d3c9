#include "base/text.h"

#include "support/temp_dir.h"

#include <doctest/doctest.h>

#include <fstream>

using namespace belfry;

namespace {

std::string decoded(std::string bytes, std::string_view charset = "", OddBytes odd = OddBytes::refuse) {
    const Result<std::string> text = decode_text(std::move(bytes), charset, odd);
    return text.ok() ? *text : "refused: " + text.error().message;
}

std::string utf16(std::u16string_view text, bool big_endian) {
    std::string out;
    for (const char16_t c : text) {
        const char high = static_cast<char>(c >> 8);
        const char low = static_cast<char>(c & 0xFF);
        out += big_endian ? high : low;
        out += big_endian ? low : high;
    }
    return out;
}

}  // namespace

TEST_CASE("text loses its byte-order mark and becomes UTF-8, whoever wrote it") {
    CHECK(decoded("a,\u00FC\n") == "a,\u00FC\n");
    CHECK(decoded("\xEF\xBB\xBF"
                  "a") == "a");
    CHECK(decoded("\xFF\xFE" + utf16(u"r\u00F6m \U0001F3E0", false)) == "r\u00F6m \U0001F3E0");
    CHECK(decoded("\xFE\xFF" + utf16(u"a\n", true), "utf-8") == "a\n");
    CHECK(decoded(utf16(u"a,b", false)) == "a,b");
    CHECK(decoded(utf16(u"a,b", true)) == "a,b");
    CHECK(decoded("") == "");
    CHECK(decoded("a\rb\r") == "a\nb\n");
    CHECK(decoded("a\r\nb") == "a\r\nb");
    CHECK(decoded("\xEF\xBB\xBF") == "");
}

TEST_CASE("windows-1252 is read when it is declared, or when nothing else fits") {
    CHECK(decoded("K\xFC"
                  "che 21 \xB0"
                  "C") ==
          "K\u00FCche 21 \u00B0"
          "C");
    CHECK(decoded("\x80 \xE8", "windows-1252") == "\u20AC \u00E8");
    CHECK(decoded("\xE8", "ISO-8859-1") == "\u00E8");
    // 0xE8 is another letter in central Europe, a run of them is another alphabet, and a mix is a torn file
    CHECK(decoded("ok\np\xE8re").starts_with("refused: line 2: byte 0xE8 is not valid UTF-8"));
    CHECK(decoded("\xE4\xF6\xFC").starts_with("refused: "));
    CHECK(decoded("\u00FC \xFC").starts_with("refused: "));
    CHECK(decoded("p\xE8re", "", OddBytes::keep) == "p\xE8re");
    CHECK(decoded("a", "koi8-r") == "refused: charset koi8-r is not supported; send UTF-8, UTF-16 or windows-1252");
    CHECK(decoded("\xFF\xFE"
                  "a")
              .find("middle of a character") != std::string::npos);
}

TEST_CASE("a file is read as text, and its refusal names it") {
    const tests::TempDir dir;
    std::ofstream(dir.file("a.yml")) << "\xEF\xBB\xBF"
                                        "a: 1\n";
    CHECK(*read_text(dir.file("a.yml"), 100) == "a: 1\n");
    CHECK(read_text(dir.file("a.yml"), 3).error().message == dir.file("a.yml") + " has more than 3 bytes");
    CHECK(read_text(dir.file("none"), 3).error().message.find(dir.file("none")) != std::string::npos);
    std::ofstream(dir.file("b.yml")) << "a: \xE8\n";
    CHECK(read_text(dir.file("b.yml"), 100).error().message.starts_with(dir.file("b.yml") + ": line 1: "));
}

TEST_CASE("a content type is compared without regard to case, blanks and quotes") {
    const std::string type = plain_content_type("Text/CSV ;Charset=\"UTF-8\"; header = present ;");
    CHECK(type == "text/csv; charset=UTF-8; header=present");
    CHECK(content_type_parameter(type, "charset") == "UTF-8");
    CHECK(content_type_parameter(type, "header") == "present");
    CHECK(content_type_parameter(type, "head") == "");
    CHECK(plain_content_type("") == "");
    CHECK(plain_content_type("application/x-protobuf;proto=io.prometheus.write.v2.Request") ==
          "application/x-protobuf; proto=io.prometheus.write.v2.Request");
}
