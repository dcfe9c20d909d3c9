#include "ingest/logs/level.h"

#include <doctest/doctest.h>

#include <string>
#include <utility>

using namespace belfry;

TEST_CASE("a line tells its level") {
    const std::pair<std::string_view, std::string_view> cases[] = {
        {"2026-01-02 10:00:00 ERROR could not connect", "error"},
        {R"({"level":"warning","msg":"error count is 0"})", "warn"},
        {"ts=1 lvl=dbg msg=x", "debug"},
        {R"(time="10:00" msg="level=error seen" level=info)", "info"},
        {R"(msg="got \"a\" with level=debug" level="error")", "error"},
        {R"({"msg":"set level=error","level":"info"})", "info"},
        {R"({"body":"{\"level\":\"error\"}","log.level":"warn"})", "warn"},
        {R"({"log":"level=warn msg=\"level=error\""})", "warn"},
        {"<3> panic: out of memory", "fatal"},
        {"[TRACE] enter", "trace"},
        {"ALERT disk is full", "fatal"},
        {"severity=notice x", "info"},
        {"GET /index.html 200", ""},
        {"no error found", ""},
        {"finished without error", ""},
        {"casino error", "error"},
        {"\x1b[2m10:00:00\x1b[0m \x1b[1;31mERROR\x1b[0m no stock", "error"},
        {"31mERROR", ""},
        {"E0314 09:15:07.123456 1 sync.go:41] pod does not start", "error"},
        {"W20260314 09:15:07.123456 1 sync.cc:41] read error", "warn"},
        {R"({"level":50,"msg":"database is away"})", "error"},
        {"fail: Shop.Cart[0] payment declined", "error"},
        {"daemon.err dnsmasq[1]: no", "error"},
        {"2026-01-02 10:00:00.123 UTC [7] LOG:  statement: select error from t where level='fatal'", "info"},
        {"2026-01-02T10:00:00.123456Z 0 [Note] [MY-1] error log opened", "info"},
        {"ERROR cannot parse LOG:  x", "error"},
        {"audit LOG: error", "error"},
        // paths, names and keys
        {R"("GET /logs?level=error HTTP/1.1" 200)", ""},
        {"GET /logs?page=1&severity=FATAL level=warn", "warn"},
        {"retry? level=error", "error"},
        {"GET /img/error.png HTTP/1.1", ""},
        {"GET /a?type=error HTTP/1.1", ""},
        {"Setting up libgpg-error0:amd64", ""},
        {R"({"ok":true,"error":null})", ""},
        {"done err=nil", ""},
        // web servers
        {"2026/03/14 09:15:07 [alert] 7#7: worker process 9 exited on signal 11", "fatal"},
        {"2026/03/14 09:15:07 [notice] 7#7: reopening the error log", "info"},
        {"nginx: [alert] could not open error log file", "fatal"},
        {"[Sat Mar 14 09:15:07.123456 2026] [mpm_event:notice] [pid 1] resuming", "info"},
        {"[2026-03-14 09:15:07.123] [shop] [trace] enter", "trace"},
        // everyday words
        {"mail with subject [alert] sent", ""},
        {"counts[alert] is 0", ""},
        {"price alert sent", ""},
        {"all is fine", ""},
        {"stack trace follows: error", "error"},
        {"terrorism informer", ""},
    };
    for (const auto& one : cases) {
        CAPTURE(one.first);
        CHECK(ingest::detect_level(one.first) == one.second);
    }
}

TEST_CASE("a level is found wherever it stands in the first 256 characters, between anything but letters") {
    for (int c = 0; c < 256; ++c) {
        const auto between = static_cast<char>(c);
        const bool is_letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
        CAPTURE(c);
        CHECK(ingest::detect_level(std::string("x") + between + "ERROR" + between + "y") == (is_letter ? "" : "error"));
    }
    for (size_t at = 0; at <= 256; ++at) {
        const bool is_seen = at + 5 <= 256 || at + 3 == 256;  // of the word is left ERR
        CAPTURE(at);
        CHECK(ingest::detect_level(std::string(at, '.') + "ERROR") == (is_seen ? "error" : ""));
    }
}
