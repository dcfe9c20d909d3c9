#include "insight/log_sample.h"
#include "insight/log_statement.h"
#include "insight/signal_fixture.h"
#include "query/logql/parser.h"
#include "query/logql/search.h"

namespace belfry::insight {
namespace {

struct LoggedRequest {
    test::MemoryLogs& logs;
    test::MemoryTraces& traces;
    int64_t time_ms = 0;
    int64_t number = 0;
    bool is_incident = false;

    void log(const std::string& level, const std::string& text, const std::string& service = "cart") const {
        logs.add({{{"service_name", service}},
                  ns_of_ms(time_ms),
                  fmt::format("12:00:{} {}", number, text),
                  {{"detected_level", level}, {"trace_id", fmt::format("{:032x}", number)}}});
    }
};

struct LoggingShop : test::SignalFixture {
    explicit LoggingShop(const std::function<void(const LoggedRequest&)>& handle, LogReadLimits limits = {}) {
        for (int64_t time_ms = BASELINE_MS; time_ms < END_MS; time_ms += 1'000)
            handle({logs, traces, time_ms, time_ms / 1'000, time_ms >= INCIDENT_MS});
        REQUIRE(collect_logs_within(input, context, limits, found).ok());
    }

    size_t matches(const Finding& finding) {
        const auto query = logql::parse(finding.evidence.front().query);
        REQUIRE_MESSAGE(query.ok(), finding.evidence.front().query);
        size_t count = 0;
        REQUIRE(logql::find_lines(logs, *query->lines(), {0, ns_of_ms(END_MS), 1'000}, context, [&](const auto&) {
                    ++count;
                }).ok());
        return count;
    }
};

TEST_CASE("a new error pattern is found beside a constant one") {
    LoggingShop shop([](const LoggedRequest& r) {
        r.log("error", "client went away");
        if (r.is_incident) r.log("error", fmt::format(R"(cannot write "C:\data" after {} ms)", r.number));
    });
    const Finding finding = shop.only(FindingKind::error_logs);
    CHECK(finding.summary == R"(cart logs "cannot write "C:\data" after … ms" 60 times per minute, up from 0)");
    CHECK(finding.onset_ms == LoggingShop::INCIDENT_MS);
    CHECK(shop.matches(finding) == 60);
}

TEST_CASE("a constant log rate is no surge if collection began during the baseline") {
    const LoggingShop shop([](const LoggedRequest& r) {
        if (r.time_ms < test::SignalFixture::INCIDENT_MS - 6'000) return;
        r.log("info", "search");
        r.log("error", "timeout");
    });
    CHECK(shop.found.all.empty());
}

TEST_CASE("a surge of a known error pattern is found") {
    const LoggingShop shop([](const LoggedRequest& r) {
        if (r.is_incident || r.number % 20 == 0) r.log("error", "pool exhausted");
    });
    CHECK(shop.only(FindingKind::error_logs).effect == doctest::Approx(57));
}

TEST_CASE("a log statement that stops while its operation continues is found") {
    LoggingShop shop([](const LoggedRequest& r) {
        r.log("info", "checkout started");
        if (!r.is_incident) r.log("info", "payment was accepted");
    });
    CHECK(shop.matches(shop.only(FindingKind::missing_logs)) == 60);
}

TEST_CASE("the only log statement of an operation has stopped if its spans continue") {
    for (const bool still_runs : {true, false}) {
        const LoggingShop shop([&](const LoggedRequest& r) {
            if (r.number % 2 == 1) return r.log("info", "search");
            if (!r.is_incident) r.log("info", "INFO 7 trace_id=1f order placed");
            if (!r.is_incident || still_runs)
                r.traces.add({.trace = static_cast<uint64_t>(r.number),
                              .name = "Order",
                              .service = "cart",
                              .start_ms = r.time_ms});
        });
        REQUIRE(shop.notable().empty() != still_runs);
        if (still_runs)
            CHECK(shop.notable()[0].summary == R"(cart no longer logs "order placed" in 100 % of Order requests)");
    }
}

TEST_CASE("harmless changes in logs are not notable") {
    const std::map<std::string, std::function<void(const LoggedRequest&)>> changes = {
        {"traffic mix",
         [](const LoggedRequest& r) { r.log("info", r.is_incident || r.number % 2 == 0 ? "search" : "order placed"); }},
        {"recovery",
         [](const LoggedRequest& r) {
             r.log("info", "search");
             if (!r.is_incident) r.log("error", "timeout");
         }},
        {"more traffic",
         [](const LoggedRequest& r) {
             if (!r.is_incident && r.number % 6 != 0) return;
             r.log("info", "search");
             r.log("error", "timeout");
         }},
        {"one noisy request",
         [](const LoggedRequest& r) {
             r.log("info", "search");
             for (int i = 0; r.number == 1'100 && i < 100; ++i)
                 r.log("error", "timeout");
         }},
        {"collection begins",
         [](const LoggedRequest& r) {
             if (!r.is_incident) return;
             r.log("info", "search");
             r.log("error", "timeout");
         }},
    };
    for (const auto& change : changes)
        CHECK_MESSAGE(LoggingShop(change.second).notable().empty(), change.first);
}

TEST_CASE("a reworded log statement has not stopped") {
    const LoggingShop shop([](const LoggedRequest& r) {
        r.log("info", "checkout started");
        r.log("info", r.is_incident ? "paid" : "payment was accepted");
    });
    CHECK(shop.notable(FindingKind::missing_logs).empty());
}

TEST_CASE("a log sample keeps small services and rare errors, and is reported") {
    const LoggingShop shop(
        [](const LoggedRequest& r) {
            for (int i = 0; i < 10; ++i)
                r.log("info", "search");
            if (r.is_incident && r.number % 3 == 0) r.log("error", "checksum mismatch");
            r.log("info", "entry received", "audit");
            if (!r.is_incident) r.log("info", "stored", "audit");
        },
        {.whole_bytes = 30'000, .lines_per_block = 50});
    CHECK(shop.only(FindingKind::error_logs).effect == doctest::Approx(20));
    CHECK(shop.only(FindingKind::missing_logs).entity.name == "audit");
    REQUIRE(shop.found.not_examined.size() == 1);
    CHECK(shop.found.not_examined[0].reason == "The logs of 1 high-volume service were sampled");
}

TEST_CASE("the first errors of a service that logs nothing else are found") {
    const LoggingShop shop([](const LoggedRequest& r) {
        if (r.is_incident) r.log("error", "disk full");
    });
    CHECK(shop.only(FindingKind::error_logs).strength > 0.9);
}

TEST_CASE("an excerpt omits the header of a log line and keeps the end of a long one") {
    CHECK(log_pattern_excerpt("<_> ERROR [<_>] shop.cart.Orders - order <_> not placed") == "order … not placed");
    CHECK(log_pattern_excerpt("error reading a.b.c") == "error reading a.b.c");
    CHECK(log_pattern_excerpt("failed " + std::string(300, 'x') + " disk full") == "failed … disk full");
}

TEST_CASE("a log statement is the message and the error") {
    const auto statement = [](std::string_view line) {
        std::string buffer;
        return std::string(log_statement_of(line, buffer));
    };
    CHECK(statement(R"({"user":"ann","msg": "no \"id\"","error":"refused"})") == R"(no \"id\" <_> refused)");
    CHECK(statement(R"(level=info msg="order placed" user=ann)") == "order placed");
    CHECK(statement("failed\n  File a.py\nKeyError: id\n") == "failed <_> KeyError: id");
    CHECK(statement("failed\n\tat Main.run") == "failed");
    CHECK(statement(R"({"msg":"cut\)") == "cut\\");
    CHECK(statement("").empty());
}

}  // namespace
}  // namespace belfry::insight
