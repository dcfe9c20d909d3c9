// Writes to a topic at full speed or at a rate, by librdkafka, and tells how long records wait for their answer.
//   kafka_load HOST:PORT TOPIC --records 1000000 --bytes 1024 --linger 5 --rate 0 --partitions 1
// With more than one partition, the topic must exist, and the records go to its partitions in turn.
#include <librdkafka/rdkafka.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <map>
#include <random>
#include <string>
#include <thread>
#include <vector>

using Clock = std::chrono::steady_clock;

namespace {

std::vector<double> waited_ms;
size_t refused = 0;

void on_answer(rd_kafka_t*, const rd_kafka_message_t* message, void*) {
    if (message->err != RD_KAFKA_RESP_ERR_NO_ERROR) {
        ++refused;
        return;
    }
    const auto sent = Clock::time_point(Clock::duration(reinterpret_cast<intptr_t>(message->_private)));
    waited_ms.push_back(std::chrono::duration<double, std::milli>(Clock::now() - sent).count());
}

}  // namespace

int main(int argc, char** argv) {
    if (argc < 3) return 2;
    std::map<std::string, std::string> options{
        {"--records", "1000000"}, {"--bytes", "1024"}, {"--linger", "5"}, {"--rate", "0"}, {"--partitions", "1"}};
    for (int i = 3; i + 1 < argc; i += 2)
        options[argv[i]] = argv[i + 1];
    const size_t records = std::stoul(options["--records"]);
    const double rate = std::stod(options["--rate"]);
    const size_t partitions = std::stoul(options["--partitions"]);
    char why[512];
    rd_kafka_conf_t* conf = rd_kafka_conf_new();
    for (const auto& [name, value] : std::map<std::string, std::string>{{"bootstrap.servers", argv[1]},
                                                                        {"linger.ms", options["--linger"]},
                                                                        {"queue.buffering.max.messages", "1000000"},
                                                                        {"queue.buffering.max.kbytes", "1000000"}})
        if (rd_kafka_conf_set(conf, name.c_str(), value.c_str(), why, sizeof why) != RD_KAFKA_CONF_OK) return 2;
    rd_kafka_conf_set_dr_msg_cb(conf, on_answer);
    rd_kafka_t* producer = rd_kafka_new(RD_KAFKA_PRODUCER, conf, why, sizeof why);
    std::string value(std::stoul(options["--bytes"]), '\0');
    std::mt19937 random(1);
    for (char& c : value)
        c = static_cast<char>(random());
    waited_ms.reserve(records);
    const Clock::time_point start = Clock::now();
    for (size_t i = 0; i < records; ++i) {
        if (rate > 0) {
            const auto due = start + std::chrono::duration_cast<Clock::duration>(
                                         std::chrono::duration<double>(static_cast<double>(i) / rate));
            while (Clock::now() < due)
                rd_kafka_poll(producer, 1);
        }
        void* const now = reinterpret_cast<void*>(static_cast<intptr_t>(Clock::now().time_since_epoch().count()));
        const int32_t partition = partitions > 1 ? static_cast<int32_t>(i % partitions) : RD_KAFKA_PARTITION_UA;
        while (rd_kafka_producev(producer, RD_KAFKA_V_TOPIC(argv[2]), RD_KAFKA_V_PARTITION(partition),
                                 RD_KAFKA_V_VALUE(value.data(), value.size()), RD_KAFKA_V_OPAQUE(now),
                                 RD_KAFKA_V_MSGFLAGS(RD_KAFKA_MSG_F_COPY),
                                 RD_KAFKA_V_END) != RD_KAFKA_RESP_ERR_NO_ERROR)
            rd_kafka_poll(producer, 1);
        if (i % 64 == 0) rd_kafka_poll(producer, 0);
    }
    rd_kafka_flush(producer, 120'000);
    const double seconds = std::chrono::duration<double>(Clock::now() - start).count();
    std::sort(waited_ms.begin(), waited_ms.end());
    const auto share = [](double part) {
        return waited_ms.empty() ? 0 : waited_ms[static_cast<size_t>(part * static_cast<double>(waited_ms.size() - 1))];
    };
    std::printf("{\"records\": %zu, \"refused\": %zu, \"seconds\": %.2f, \"p50_ms\": %.2f, \"p99_ms\": %.2f}\n",
                waited_ms.size(), refused, seconds, share(0.5), share(0.99));
    return refused == 0 ? 0 : 1;
}
