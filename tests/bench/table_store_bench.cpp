// The table store with HTTP rows: the cost of an append including sealing and eviction, the size of a row, and scan rates.
#include "base/cpu_time.h"
#include "store/table/table_store.h"

#include <array>
#include <cstdio>
#include <random>

namespace {

using namespace belfry;
using table::TableId;

constexpr size_t ROWS = 1'000'000;
constexpr size_t DISTINCT_EXCHANGES = 8192;  // more than a batch holds

struct Exchange {
    std::string path;
    std::string request_headers;
    std::string response_headers;
    std::string body;
};

/// About 600 bytes. With `unique`, the request headers and the body differ in every row.
Exchange make_exchange(std::mt19937_64& random, bool unique) {
    const auto id = [&] { return unique ? random() : random() % 4; };
    Exchange out{.path = fmt::format("/api/v1/orders/{}", random() % 50),
                 .request_headers =
                     fmt::format(R"({{"Host":"shop.example.com","User-Agent":"python-requests/2.31.0","Accept":"*/*",)"
                                 R"("Accept-Encoding":"gzip, deflate","X-Request-Id":"{:016x}"}})",
                                 id()),
                 .response_headers =
                     R"({"Server":"nginx/1.22.1","Content-Type":"application/json","Connection":"keep-alive",)"
                     R"("Date":"Sat, 26 Dec 2026 20:00:00 GMT"})"};
    for (int item = 0; item < 4; ++item)
        out.body += fmt::format(R"({{"id":{},"name":"product {}","price":{},"available":true,"tags":[]}},)",
                                id() % 1'000'000, id() % 1000, id() % 10'000);
    return out;
}

void append_rows(store::TableStore& tables, bool unique) {
    std::mt19937_64 random(1);
    std::vector<Exchange> exchanges;
    while (exchanges.size() < DISTINCT_EXCHANGES)
        exchanges.push_back(make_exchange(random, unique));
    const int64_t start_ns = thread_cpu_ns();
    for (size_t row = 0; row < ROWS; ++row) {
        const Exchange& exchange = exchanges[row % exchanges.size()];
        const auto noise = static_cast<int64_t>(random() >> 1);
        const std::array<table::Cell, 23> cells = {static_cast<int64_t>(row) * 100'000 + noise % 50'000,
                                                   table::make_upid(1, static_cast<uint32_t>(noise % 7), 1),
                                                   "10.0.0.7",
                                                   32768 + noise % 64,
                                                   "10.0.0.1",
                                                   80,
                                                   2,
                                                   0,
                                                   1,
                                                   1,
                                                   1,
                                                   exchange.request_headers,
                                                   "GET",
                                                   exchange.path,
                                                   "",
                                                   0,
                                                   exchange.response_headers,
                                                   noise % 50 == 0 ? 500 : 200,
                                                   "OK",
                                                   exchange.body,
                                                   static_cast<int64_t>(exchange.body.size()),
                                                   noise % 5'000'000,
                                                   table::Uint128{},
                                                   0,
                                                   0};
        tables.append(TableId::http_events, cells);
    }
    const store::TableStatistics statistics = tables.statistics(TableId::http_events);
    std::printf("table append, %s: %.0f ns/row, %.1f bytes/row\n", unique ? "unique bodies" : "repeated bodies",
                static_cast<double>(thread_cpu_ns() - start_ns) / ROWS,
                static_cast<double>(statistics.bytes) / static_cast<double>(statistics.rows));
}

void scan_columns(const store::TableStore& tables, std::initializer_list<std::string_view> names) {
    store::TableQuery query;
    std::string label;
    for (const std::string_view name : names) {
        query.columns.push_back(table::find_field(table::schema_of(TableId::http_events).relation, name).value_or(0));
        label += fmt::format(" {}", name);
    }
    size_t rows = 0;
    const int64_t start_ns = thread_cpu_ns();
    for (int pass = 0; pass < 5; ++pass) {
        store::TableScan scan = tables.scan(TableId::http_events, query);
        while (const std::optional<table::Batch> batch = scan.next().value())
            rows += batch->rows;
    }
    std::printf("  scan%s: %.0f M rows/s\n", label.c_str(),
                static_cast<double>(rows) * 1e3 / static_cast<double>(thread_cpu_ns() - start_ns));
}

}  // namespace

int main() {
    for (const bool unique : {false, true}) {
        store::TableStore tables;
        append_rows(tables, unique);
        scan_columns(tables, {"latency", "req_path"});
        scan_columns(tables, {"time_", "upid", "resp_status", "latency"});
        scan_columns(tables, {"resp_body"});
    }
    return 0;
}
