#include "base/json.h"
#include "base/json_plain.h"

#include <doctest/doctest.h>

using namespace belfry;

TEST_CASE("the writer sets commas, escapes text and never writes bad JSON") {
    JsonWriter out;
    out.begin_object().field("a", 1).field("b", "x\"y\n").key("c").begin_array().number(0.5).null().end_array();
    out.field("d", std::numeric_limits<double>::quiet_NaN())
        .field("e", std::string_view("\xff\xc3\xa9\x01", 4))
        .end_object();
    CHECK(out.text() == "{\"a\":1,\"b\":\"x\\\"y\\n\",\"c\":[0.5,null],\"d\":null,\"e\":\"\\ufffd\xc3\xa9\\u0001\"}");
    CHECK(JsonView::parse(out.text()).ok());
}

TEST_CASE("a document nested too deeply is refused") {
    CHECK(JsonView::parse(std::string(64, '[') + std::string(64, ']')).ok());
    CHECK_FALSE(JsonView::parse(std::string(65, '[') + std::string(65, ']')).ok());
}

TEST_CASE("a view reads members and answers null for what is missing") {
    const auto view = JsonView::parse(R"({"a":{"b":[1,"two",true]},"n":18446744073709551615})");
    REQUIRE(view.ok());
    CHECK(view->get("a").get("b").at(0).as_int() == 1);
    CHECK(view->get("a").get("b").at(1).as_string() == "two");
    CHECK(view->get("a").get("x").get("y").is_null());
    CHECK(view->get("a").get("b").at(7).is_null());
    CHECK_FALSE(view->get("n").as_int());
    CHECK(view->string_or("zz", "fallback") == "fallback");
}

TEST_CASE("a message about JSON names place and cause, and no library") {
    const auto refusal = [](std::string_view text) {
        const auto view = JsonView::parse(text);
        return view.ok() ? "" : view.error().message;
    };
    CHECK(refusal("{\"a\": 1,\n}") == "bad JSON: line 2, column 1: unexpected '}'; expected a quoted string");
    CHECK(refusal("") == "bad JSON: line 1, column 1: unexpected end of the input; expected a value");
    CHECK(refusal("[1e999]") == "bad JSON: a number is too large");
    for (const char* bad : {"{'a': 1}", "[tru]", "[1", "\"a", "[1] x", "{\"a\" 1}", "\"\xff\"", "[01]"}) {
        CAPTURE(refusal(bad));
        CHECK(refusal(bad).starts_with("bad JSON: line 1, column "));
        CHECK(refusal(bad).find("exception") == std::string::npos);
        CHECK(refusal(bad).find("literal") == std::string::npos);
    }
}

TEST_CASE("a byte that needs an escape is found at every position of a string") {
    for (int byte = 0; byte < 256; ++byte) {
        const bool is_plain = byte >= 0x20 && byte < 0x80 && byte != '"' && byte != '\\';
        for (size_t size = 1; size <= 19; ++size) {
            for (size_t at = 0; at < size; ++at) {
                std::string text(size, 'x');
                text[at] = static_cast<char>(byte);
                if (json_plain_prefix(text) != (is_plain ? size : at)) FAIL(byte, " at ", at, " of ", size);
            }
        }
    }
    CHECK(json_plain_prefix("") == 0);
}
