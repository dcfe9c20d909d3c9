#include "resource/files.h"

#include "resource/schema.h"
#include "resource/yaml.h"

#include <doctest/doctest.h>

#include <random>

using namespace belfry;
using resource::Type;

namespace {

resource::ResourceFiles parsed(std::string_view text) {
    const resource::Kind kind{.name = "wall_clock",
                              .stored_as = "timepiece",
                              .fields = {{"text"},
                                         {"ticks", Type::boolean},
                                         {"hands", Type::integer},
                                         {"every", Type::duration},
                                         {"labels", Type::labels},
                                         {"free", Type::object},
                                         {.name = "code", .secret = true}}};
    resource::ResourceFiles files{
        .schema = resource::json_view(resource::json_schema({std::make_shared<resource::Kind>(kind)}))};
    files.parse(text, "dir/a.yaml", "a.yaml");
    return files;
}

std::string field_json(const std::string& name, const std::string& yaml) {
    const resource::ResourceFiles files = parsed("kind: Wall-Clocks\n" + name + ": " + yaml);
    REQUIRE(files.errors.empty());
    return resource::json_view(files.resources.at(0).json).get(name).dump();
}

std::string random_text(std::mt19937& random) {
    constexpr std::string_view PARTS[] = {
        "a",         "no",     "Null",   "true",   "1",        "0x1",  ".5",     "e3",
        "m",         " ",      "\n",     "\t",     "\r",       ":",    "#",      "-",
        "---",       "'",      "\"",     "\\",     "<<",       "~",    "*",      "{",
        "|",         "\u00a0", "\u00e9", "\u2028", "\xc2\x85", "\x7f", "\ufeff", "\\ud83d\\ude80",
        "\U0001f680"};
    std::string out;
    for (size_t count = random() % 5; count > 0; --count)
        out += PARTS[random() % std::size(PARTS)];
    return out;
}

void write_random(JsonWriter& json, std::mt19937& random, int depth) {
    constexpr std::string_view OTHERS[] = {"null", "true", "0", "-1.5", "1e+30", "9223372036854775807"};
    const size_t choice = random() % (depth > 0 ? 8 : 4);
    if (choice < 4) {
        choice == 0 ? json.raw(OTHERS[random() % std::size(OTHERS)]) : json.string(random_text(random));
        return;
    }
    const bool is_list = choice < 6;
    is_list ? json.begin_array() : json.begin_object();
    for (size_t count = random() % 4; count > 0; --count)
        write_random(is_list ? json : json.key(random_text(random)), random, depth - 1);
    is_list ? json.end_array() : json.end_object();
}

}  // namespace

TEST_CASE("quoted numbers and booleans are accepted") {
    const std::vector<resource::Field> fields = {{"a", Type::integer}, {"b", Type::boolean}, {"c", Type::number}};
    std::vector<resource::FieldError> errors;
    const auto checked = [&](std::string_view json) {
        return resource::check_fields(fields, resource::json_view(json), errors).dump();
    };
    CHECK(checked(R"({"a":"30","b":"true","c":"1.5"})") == R"({"a":30,"b":true,"c":1.5})");
    CHECK(errors.empty());
    (void)checked(R"({"a":"30x","b":"maybe","c":"NaN"})");
    CHECK(errors.size() == 3);
}

TEST_CASE("the schema decides what an unquoted value means") {
    for (const std::string text : {"no", "on", "07:30", "1.10", "012", "1e3", "0x10", "2027-01-02"}) {
        CHECK(field_json("text", text) == '"' + text + '"');
        CHECK(field_json("code", text) == '"' + text + '"');
        CHECK(field_json("labels", "\n  env: " + text) == R"({"env":")" + text + R"("})");
    }
    CHECK(field_json("ticks", "no") == "false");
    CHECK(field_json("hands", "1_000") == "1000");
    CHECK(field_json("every", "5m") == R"("5m")");
    CHECK(field_json("free", "{a: no, b: True, c: 012, d: 1.5, e: '1'}") ==
          R"({"a":"no","b":true,"c":"012","d":1.5,"e":"1"})");
}

TEST_CASE("every name that the server accepts for a kind selects its schema") {
    for (const char* kind : {"wall_clock", "WallClocks", "timepiece", "Timepieces"}) {
        const auto files = parsed(std::string("text: 1.10\nkind: ") + kind);
        CHECK(resource::json_view(files.resources.at(0).json).string_or("text", "") == "1.10");
    }
}

TEST_CASE("variables and files are not substituted inside a free-form object") {
    CHECK(field_json("free", "{a: {file: /etc/hostname}}") == R"({"a":{"file":"/etc/hostname"}})");
    const auto files = parsed("kind: wall_clock\ncode: {env: BELFRY_TEST_UNSET}\ntext: {file: missing}");
    REQUIRE(files.errors.size() == 2);
    CHECK(files.errors[0] == "dir/a.yaml:2: the environment variable BELFRY_TEST_UNSET is empty or not set");
    CHECK(files.referenced == std::vector<std::string>{"dir/missing"});
}

TEST_CASE("a shell variable is not stored as a secret") {
    for (const std::string text : {"$KEY", "${PD_KEY}", "'Bearer ${TOKEN}'"}) {
        CHECK(parsed("kind: wall_clock\ncode: " + text).errors.at(0).starts_with("dir/a.yaml:2: $NAME"));
        CHECK(parsed("kind: wall_clock\ncode:\n  header: " + text).errors.size() == 1);
        CHECK(parsed("kind: wall_clock\ntext: " + text).errors.empty());
    }
    for (const std::string text : {"pa$W0RD", "$ecret", "$", "${", "${}"})
        CHECK(field_json("code", text) == '"' + text + '"');
}

TEST_CASE("messages name the line of a field or of its nearest parent") {
    const auto files =
        parsed("---\n# empty\n---\n- kind: wall_clock\n  free:\n    list:\n      - a: 1\n      - a: 2\n        b: 3\n");
    CHECK(files.describe(0, "free.list[1].b", "is odd") == "dir/a.yaml:9: free.list[1].b: is odd");
    CHECK(files.describe(0, "free.list[7]", "is missing") == "dir/a.yaml:6: free.list[7]: is missing");
    CHECK(files.describe(0, "", "is wrong") == "dir/a.yaml:4: is wrong");
    CHECK(parsed("kind: a\ntext: {{ $value }}").errors.at(0).ends_with("quote a value that begins with {{"));
    CHECK(parsed("kind: a\n\tname: b").errors.at(0).starts_with("dir/a.yaml:2: "));
}

TEST_CASE("any JSON value survives a round trip through YAML") {
    std::mt19937 random(1);
    for (int round = 0; round < 3'000; ++round) {
        JsonWriter json;
        write_random(json.begin_object().field("kind", "any").key("value"), random, 3);
        const JsonView value = resource::json_view(json.end_object().text());
        const std::string yaml = resource::to_yaml(value);
        CAPTURE(yaml);
        resource::ResourceFiles files;
        files.parse(yaml, "a", "a");
        REQUIRE(files.resources.size() == 1);
        REQUIRE(resource::json_view(files.resources[0].json).dump() == value.dump());
    }
}
