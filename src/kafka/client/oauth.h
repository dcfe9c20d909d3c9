#pragma once

#include "base/result.h"
#include "s3/credentials.h"

#include <librdkafka/rdkafka.h>

#include <map>
#include <string>

namespace belfry::kafka {

/// The client properties of SASL/OAUTHBEARER that Belfry implements for librdkafka: the client credentials grant of OAuth 2.0, and
/// IAM authentication of Amazon MSK.
class OAuthProperties {
  public:
    /// False if the property is librdkafka's.
    [[nodiscard]] Result<bool> take(const std::string& name, const std::string& value);
    /// After all properties. Does nothing if none of them chose a method.
    [[nodiscard]] Status configure(rd_kafka_conf_t& conf, const std::string& brokers);
    /// For a client that was configured so.
    void start(rd_kafka_t& client) const;

  private:
    std::map<std::string, std::string> values_;  // by the name after `sasl.oauthbearer.`
    bool is_configured_ = false;
};

/// A presigned request for `kafka-cluster:Connect`, valid for `MSK_TOKEN_MS`.
[[nodiscard]] std::string msk_token(const s3::Credentials& credentials, const std::string& region, int64_t now_ms);
inline constexpr int64_t MSK_TOKEN_MS = 900'000;

}  // namespace belfry::kafka
