#include "codec/relabel_config.h"

#include <doctest/doctest.h>

using namespace belfry;

namespace {

Result<model::RelabelSteps> read(std::string_view yaml) {
    return codec::read_relabel_steps(parse_yaml_document(yaml).value());
}

}  // namespace

TEST_CASE("relabelling steps are read with Prometheus' defaults") {
    const auto steps = read(
        "- {source_labels: [a, b], target_label: c}\n"
        "- {action: hashmod, source_labels: [a], target_label: shard, modulus: 8, separator: '/'}\n"
        "- {action: labeldrop, regex: 'x.*'}\n");
    REQUIRE_MESSAGE(steps.ok(), (steps.ok() ? "" : steps.error().message));
    REQUIRE(steps->size() == 3);
    const model::RelabelRule& first = steps->at(0).rule();
    CHECK(first.action == model::RelabelRule::Action::replace);
    CHECK(first.source_labels == std::vector<std::string>{"a", "b"});
    CHECK(first.separator == ";");
    CHECK(first.regex == "(.*)");
    CHECK(first.replacement == "$1");
    CHECK(steps->at(1).rule().modulus == 8);
    CHECK(steps->at(1).rule().separator == "/");
    CHECK(steps->at(2).rule().regex == "x.*");
    CHECK(read("[]")->empty());
}

TEST_CASE("a mistake in a relabelling step is an error with its line") {
    const auto message = [](std::string_view yaml) { return read(yaml).error().message; };
    CHECK(message("a: b") == "line 1: relabel configs must be a list");
    CHECK(message("- {regexp: secret, action: drop}").find("did you mean regex?") != std::string::npos);
    CHECK(message("- {action: drop}\n- {colour: red}") == "line 2: relabel config has no key \"colour\"");
    CHECK(message("- {action: fly}").starts_with("line 1: "));
    CHECK(message("- {action: drop}\n- {action: drop, source_labels: [a], regex: '(('}").starts_with("line 2: "));
    CHECK(message("- {modulus: -1}").find("must be a non-negative number") != std::string::npos);
}
