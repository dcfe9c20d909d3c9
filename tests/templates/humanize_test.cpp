#include "templates/humanize.h"

#include "templates/text_functions.h"

#include <doctest/doctest.h>

namespace belfry::templates {

TEST_CASE("case conversion covers letters beyond ASCII") {
    CHECK(upper_case("café żółw привет ß \xff") == "CAFÉ ŻÓŁW ПРИВЕТ ß \xff");
    CHECK(lower_case("CAFÉ ΑΒΓ") == "café αβγ");
    CHECK(title_case("été à l'eau") == "Été À L'eau");
}

TEST_CASE("numbers are humanized like upstream's") {
    CHECK(humanize(0) == "0");
    CHECK(humanize(1) == "1");
    CHECK(humanize(1234567) == "1.235M");
    CHECK(humanize(-1234567) == "-1.235M");
    CHECK(humanize(0.12) == "120m");
    CHECK(humanize(1e-9) == "1n");
    CHECK(humanize(std::nan("")) == "NaN");
    CHECK(humanize_1024(1023) == "1023");
    CHECK(humanize_1024(1025.0 * 1024) == "1.001Mi");
    CHECK(humanize_1024(0.5) == "0.5");
    CHECK(humanize_duration(0) == "0s");
    CHECK(humanize_duration(1) == "1s");
    CHECK(humanize_duration(12.345) == "12.35s");
    CHECK(humanize_duration(60) == "1m 0s");
    CHECK(humanize_duration(-86400.0 * 1.5) == "-1d 12h 0m 0s");
    CHECK(humanize_duration(0.1) == "100ms");
    CHECK(humanize_duration(0.0001) == "100us");
    CHECK(humanize_percentage(0.1) == "10%");
    CHECK(humanize_timestamp(std::numeric_limits<double>::infinity()) == "+Inf");
}

}  // namespace belfry::templates
