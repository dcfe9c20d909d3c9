#include "kafka/client/external_client.h"

#include "base/file.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

using namespace belfry;

TEST_CASE("settings of an external broker come from a file, and a wrong one is named") {
    const tests::TempDir dir;
    const std::string path = dir.file("client.properties");
    const auto open = [&](std::string_view text) {
        CHECK(write_file_atomically(real_file_system(), path, text).ok());
        return kafka::open_client(RD_KAFKA_PRODUCER, {.brokers = "127.0.0.1:1", .properties = path},
                                  {{"log_level", "0"}});
    };
    CHECK(
        open("# ours\n security.protocol = SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.username=a\nsasl.password=b=c\n")
            .ok());
    CHECK(open("no.such.thing=1\n").error().message.find("client.properties:1: no.such.thing") != std::string::npos);
    CHECK(open("\nword\n").error().message.find(":2: expected name=value") != std::string::npos);
    CHECK(open("\xEF\xBB\xBF! ours\nsasl.password: hush==\n").ok());
    CHECK(kafka::setting_of(rd_kafka_conf(open("client.id=gr\xFCn\n")->get()), "client.id") == "gr\xFCn");
    for (const char* text : {"sasl.password hush==", "sasl.password=\nhush==", "sasl.pasword=hush",
                             "sasl.jaas.config=a password=\"hush\";", "security.protocol=SSL ssl.key.password=hush",
                             "sasl.mechanism=PLAIN sasl.password=hush"})
        CHECK_MESSAGE(open(text).error().message.find("hush") == std::string::npos, text);
    CHECK(kafka::open_client(RD_KAFKA_PRODUCER, {.brokers = "a:hush@127.0.0.1:1"}, {}).error().message.find("hush") ==
          std::string::npos);
}

TEST_CASE("a rejected client certificate explains a timeout, and a refused connection does not") {
    const Error timeout = make_error(Code::try_again, "timed out");
    kafka::HandshakeError error;
    error.note(RD_KAFKA_RESP_ERR__TRANSPORT, "Connect to ipv4#127.0.0.1:1 failed: Connection refused");
    CHECK(error.explain(timeout) == "timed out");
    const char* const alert = "Receive failed: SSL routines::sslv3 alert bad certificate: SSL alert number 42";
    error.note(RD_KAFKA_RESP_ERR__TRANSPORT, alert);
    CHECK(error.explain(timeout) == alert);
}
