// What Kafka's clients send: every kind of request, batches of records, and the broker's own records.
#include "catalog/scram.h"
#include "support/kafka_broker.h"

using namespace belfry;
using namespace belfry::kafka;

namespace {

struct Target {
    tests::KafkaBroker broker;
    Groups groups{broker.clock};
    Transactions transactions{*broker.broker};
    Service service{*broker.broker, groups, transactions, [](auto, auto, const auto&) { return Rights(); }, "cluster"};
    Target() {
        service.stop.request_stop();  // nothing waits
        groups.stop();
        (void)broker.topic("a", 2);
    }
};

void answer(int16_t key, int16_t version, std::string_view body) {
    static Target target;
    const Api* const api = key == PRODUCE ? &PRODUCE_API : find_api(key);
    if (api == nullptr || version > api->version_max) return;
    Client client{.rights = {.tenant = "default", .reads = true, .writes = true, .edits = true}};
    std::string out;
    const bool flexible = version >= api->flexible_from;
    Call call{client, "fuzz", version, RequestReader(body, flexible), ResponseWriter(out, flexible)};
    if (key != PRODUCE) return api->answer(target.service, call);
    Produced produced = begin_produce(target.service, call);
    answer_produce(produced, version, call.out);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* bytes, size_t count) {
    if (count < 3) return 0;
    const std::string_view rest(reinterpret_cast<const char*>(bytes) + 2, count - 2);
    if (bytes[0] < 200) {
        answer(bytes[0], static_cast<int16_t>(bytes[1] % 16), rest);
    } else if (bytes[0] < 230) {
        (void)check_batch(rest);
        (void)each_record(rest, 0, 1 << 20, [](const BatchRecord&) { return true; });
        (void)filter_batch(rest, 0, 1 << 20, [](const BatchRecord& record) { return record.offset % 2 == 0; }).ok();
    } else if (bytes[0] < 235) {
        catalog::ScramServer server(
            catalog::ScramHash::sha256, [](const auto&) { return catalog::ScramKey{}; }, "n");
        const size_t half = rest.find('|');
        (void)server.answer(rest.substr(0, half)).ok();
        if (half != std::string_view::npos && server.answer(rest.substr(half + 1)).ok()) __builtin_trap();
    } else {
        State state;
        if (!apply_record(rest, state).ok()) return 0;
        const std::string whole = encode(state, 0);
        State again;
        if (!apply_record(whole, again).ok() || encode(again, 0) != whole) __builtin_trap();
    }
    return 0;
}
