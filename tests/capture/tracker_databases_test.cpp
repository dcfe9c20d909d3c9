#include "support/parser_replay.h"
#include "support/tracker_rig.h"

#include <doctest/doctest.h>

using namespace belfry;
using table::TableId;

TEST_CASE("tracker: database and messaging traffic is inferred and redacted, on both sides and from single bytes") {
    const std::pair<std::string, TableId> recordings[] = {
        {"pgsql_psql", TableId::pgsql_events},        {"mysql_mariadb", TableId::mysql_events},
        {"redis_resp3", TableId::redis_events},       {"kafka_kcat_produce", TableId::kafka_events},
        {"mongodb_pymongo", TableId::mongodb_events}, {"nats_python", TableId::nats_events},
        {"amqp_pika", TableId::amqp_events},          {"cql_v4", TableId::cql_events},
        {"mux_finagle", TableId::mux_events}};
    for (const auto& recording : recordings) {
        const std::string& name = recording.first;
        CAPTURE(name);
        std::vector<tests::Transfer> transfers;
        for (const tests::RecordedChunk& chunk : tests::read_recorded_chunks(name))
            transfers.push_back({chunk.sender, std::string(chunk.bytes)});

        tests::TrackerRig rig;
        rig.play_all(transfers);
        const std::vector<tests::CapturedRow> rows = rig.take(recording.second);
        CHECK_FALSE(rows.empty());
        CHECK(rows.size() == rig.tracker.stats().exchanges);
        for (const tests::CapturedRow& row : rows)
            for (const auto& cell : row)
                CHECK(cell.second.find("hunter2") == std::string::npos);

        rig.next_socket();
        rig.side = capture::Sender::server;
        rig.play_all(std::vector(transfers.begin(), transfers.begin() + 2), 1);
        rig.play_all(std::vector(transfers.begin() + 2, transfers.end()));
        CHECK(rig.take(recording.second).size() == rows.size());
        CHECK(rig.tracker.stats().parser_resets == 0);
    }
}
