#include "app/support/redaction.h"

#include <doctest/doctest.h>

using namespace belfry;

TEST_CASE("a redacted URL keeps only its scheme, host and port") {
    CHECK(app::redact_urls("https://example.com:8443/") == "https://example.com:8443/");
    CHECK(app::redact_urls("to http://ann:pw@host/hook/T0?k=v now") == "to http://[redacted]@host/[redacted] now");
    CHECK(app::redact_urls("http://ann:p/w@host") == "http://[redacted]");
    CHECK(app::redact_urls(R"(["ann:pw@a:1/metrics?token=t", "b:2"])") == R"(["[redacted]@a:1/[redacted]", "b:2"])");
    CHECK(app::redact_config_value("span.secret_patterns", R"(["hunter2"])") == "(hidden)");
    CHECK(app::redact_config_value("cluster.secret_file", R"("/etc/secret")") == R"("/etc/secret")");
}

TEST_CASE("a redacted message keeps only known words and short numbers") {
    const app::Redactor redactor("cannot open metrics log at the node's admin [redacted]");
    CHECK(redactor.text("cannot open /srv/metrics/00000000000000000042.log at 10.0.0.1:80 (15s)") ==
          "cannot open /[redacted]/metrics/00000000000000000042.log at 10.0.0.1:80 (15s)");
    CHECK(redactor.text("at 4111111111111111, 4111-1111-1111-1111, admin-x9") ==
          "at [redacted], [redacted], [redacted]");
    CHECK(redactor.text(R"(the node's "admin" log)") == "the node's [redacted] log");
    CHECK(redactor.text(R"(at {a="admin"} log)") == "at [redacted] log");
    CHECK(redactor.text(R"(at "a" admin" admin)") == "at [redacted]");
    CHECK(redactor.text("at 'admin") == "at [redacted]");
}

TEST_CASE("a redacted log has no private fields and no incomplete lines") {
    const app::Redactor redactor("failed admin");
    const std::string line =
        R"({"ms":1500,"level":"warn","folder":"app","msg":"failed","fields":{"bytes":"7","error":"x","user":"admin"}})";
    CHECK(
        redactor.log(line.substr(9) + "\n" + line + "\n") ==
        R"(time=1970-01-01T00:00:01.500Z level=warn folder=app msg="failed" bytes=7 error="[redacted]" user=[redacted])"
        "\n");
}

TEST_CASE("a redacted status has no examples of rejected data") {
    const auto status = JsonView::parse(R"({"a":[{"sample":"ok","state":"ok","total":3,"why":"x"}],"name":"web-1"})");
    CHECK(app::Redactor("ok").json(*status) == R"({"a":[{"state":"ok","total":3,"why":"[redacted]"}],"name":"web-1"})"
                                               "\n");
}

TEST_CASE("the vocabulary has the messages of the program and of the C library") {
    const auto redactor = app::Redactor::for_this_program();
    REQUIRE(redactor.ok());
    const std::string message = errno_error("read the messages of this program", ENOSPC).message;
    CHECK(redactor->text(message) == message);
    CHECK(redactor->text(std::string(12, 'q') + "z") == "[redacted]");
}
