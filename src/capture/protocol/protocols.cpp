#include "capture/protocol/amqp.h"
#include "capture/protocol/cql.h"
#include "capture/protocol/dns.h"
#include "capture/protocol/fastcgi.h"
#include "capture/protocol/http1.h"
#include "capture/protocol/http2.h"
#include "capture/protocol/kafka.h"
#include "capture/protocol/mongodb.h"
#include "capture/protocol/mux.h"
#include "capture/protocol/mysql.h"
#include "capture/protocol/nats.h"
#include "capture/protocol/parser.h"
#include "capture/protocol/pgsql.h"
#include "capture/protocol/redis.h"
#include "capture/protocol/tls.h"

namespace belfry::capture {

std::span<const ProtocolSpec> protocols() {
    static constexpr ProtocolSpec SPECS[] = {
        {Protocol::http, "http", match_http1, make_http1_parser},
        {Protocol::tls, "tls", match_tls, make_tls_parser},
        {Protocol::http2, "http2", match_http2, make_http2_parser},
        {Protocol::http, "fastcgi", match_fastcgi, make_fastcgi_parser},
        {Protocol::pgsql, "pgsql", match_pgsql, make_pgsql_parser},
        {Protocol::mysql, "mysql", match_mysql, make_mysql_parser},
        {Protocol::redis, "redis", match_redis, make_redis_parser},
        {Protocol::mongodb, "mongodb", match_mongodb, make_mongodb_parser},
        {Protocol::cql, "cql", match_cql, make_cql_parser},
        {Protocol::amqp, "amqp", match_amqp, make_amqp_parser},
        {Protocol::nats, "nats", match_nats, make_nats_parser},
        {Protocol::mux, "mux", match_mux, make_mux_parser},
        {Protocol::kafka, "kafka", match_kafka, make_kafka_parser},
        {Protocol::dns, "dns", match_dns, make_dns_parser},
    };
    return SPECS;
}

}  // namespace belfry::capture
