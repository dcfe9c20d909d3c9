#include "kafka/client/oauth.h"

#include "base/base64.h"
#include "base/rfc3339.h"

#include <doctest/doctest.h>

namespace belfry::oauth_test {
namespace {

TEST_CASE("an MSK token has the signature that aws-msk-iam-sasl-signer-python 1.0.2 computes") {
    const std::string token = kafka::msk_token({"AKIDEXAMPLE", "secret/key+1", "session/token=="}, "eu-west-1",
                                               parse_rfc3339_ms("2027-01-04T12:00:00Z").value());
    const std::string_view url =
        "https://kafka.eu-west-1.amazonaws.com/?Action=kafka-cluster%3AConnect&X-Amz-Algorithm=AWS4-HMAC-SHA256"
        "&X-Amz-Credential=AKIDEXAMPLE%2F20270104%2Feu-west-1%2Fkafka-cluster%2Faws4_request"
        "&X-Amz-Date=20270104T120000Z&X-Amz-Expires=900&X-Amz-Security-Token=session%2Ftoken%3D%3D"
        "&X-Amz-SignedHeaders=host&X-Amz-Signature=cd6e0f4bd81bf3ec0819e9bad65333d0240f0dcd886d10d0fe2fda960da61bcf"
        "&User-Agent=belfry";
    CHECK(token == encode_base64(url, {.url = true, .padded = false}));
}

TEST_CASE("MSK IAM is accepted as Java's clients spell it, and takes its region from the brokers") {
    const std::unique_ptr<rd_kafka_conf_t, void (*)(rd_kafka_conf_t*)> conf(rd_kafka_conf_new(), rd_kafka_conf_destroy);
    kafka::OAuthProperties properties;
    CHECK(properties.take("sasl.mechanism", "AWS_MSK_IAM").value());
    CHECK(properties.take("sasl.jaas.config", "software.amazon.msk.auth.iam.IAMLoginModule required;").value());
    CHECK_FALSE(properties.take("security.protocol", "SASL_SSL").value());
    REQUIRE(properties.configure(*conf, "b-1.main.abc.c2.kafka.eu-west-1.amazonaws.com:9098").ok());
    std::array<char, 256> text{};
    size_t size = text.size();
    rd_kafka_conf_get(conf.get(), "sasl.oauthbearer.config", text.data(), &size);
    CHECK(std::string_view(text.data()) == R"({"aws.region":"eu-west-1","method":"aws_msk_iam"})");
}

}  // namespace
}  // namespace belfry::oauth_test
