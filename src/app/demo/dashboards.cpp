#include "app/demo/dashboards.h"

namespace belfry::app {
namespace {

constexpr const char* ORDERS = R"json({"format":1,"title":"Shop: orders and revenue","folder":"Demo","tags":["demo"],
"description":"Created by belfry demo, removed by belfry demo --remove.",
"panels":[
{"id":1,"type":"stat","title":"Orders","x":0,"y":0,"w":6,"h":5,"unit":"per_s",
 "queries":[{"expr":"sum(rate(shop_orders_total{demo=\"true\",outcome=\"placed\"}[5m]))"
}]
},
{"id":2,"type":"stat","title":"Revenue per hour (EUR)","x":6,"y":0,"w":6,"h":5,"unit":"count",
 "queries":[{"expr":"sum(rate(shop_revenue_cents_total{demo=\"true\"}[5m])) * 36"}]},
{"id":3,"type":"stat","title":"Open carts","x":12,"y":0,"w":6,"h":5,"unit":"count",
 "queries":[{"expr":"sum(shop_carts_open{demo=\"true\"})"}]},
{"id":4,"type":"stat","title":"Pending orders","x":18,"y":0,"w":6,"h":5,"unit":"count",
 "queries":[{"expr":"sum(shop_order_queue_depth{demo=\"true\"})"}],
 "thresholds":[{"value":null,"tone":"ok"},{"value":20,"tone":"warn"},{"value":40,"tone":"alarm"}]},
{"id":5,"type":"timeseries","title":"Orders by outcome","x":0,"y":5,"w":12,"h":8,"unit":"per_s",
 "queries":[{"expr":"sum by (outcome) (rate(shop_orders_total{demo=\"true\"}[$__rate_interval]))","legend":"{{outcome}}"}]},
{"id":6,"type":"timeseries","title":"Orders waiting to be shipped","x":12,"y":5,"w":12,"h":8,"unit":"count",
 "queries":[{"expr":"sum(shop_order_queue_depth{demo=\"true\"})","legend":"waiting"}]}
]})json";

constexpr const char* SERVICES = R"json({"format":1,"title":"Shop: services","folder":"Demo","tags":["demo"],
"description":"Created by belfry demo, removed by belfry demo --remove.",
"variables":[{"name":"service","type":"query",
 "query":"label_values(http_server_request_duration_seconds_count{demo=\"true\"}, service)",
 "sort":"name","multi":true,"all":true}],
"panels":[
{"id":1,"type":"timeseries","title":"Requests by service","x":0,"y":0,"w":12,"h":8,"unit":"per_s",
 "queries":[{"expr":"sum by (service) (rate(http_server_request_duration_seconds_count{demo=\"true\",service=~\"$service\"}[$__rate_interval]))","legend":"{{service}}"}]},
{"id":2,"type":"timeseries","title":"Error rate","x":12,"y":0,"w":12,"h":8,"unit":"ratio",
 "queries":[{"expr":"sum by (service) (rate(http_server_request_duration_seconds_count{demo=\"true\",service=~\"$service\",http_response_status_code=~\"5..\"}[$__rate_interval])) / sum by (service) (rate(http_server_request_duration_seconds_count{demo=\"true\",service=~\"$service\"}[$__rate_interval]))","legend":"{{service}}"}]},
{"id":3,"type":"timeseries","title":"p95 latency","x":0,"y":8,"w":12,"h":8,"unit":"seconds",
 "queries":[{"expr":"histogram_quantile(0.95, sum by (le, service) (rate(http_server_request_duration_seconds_bucket{demo=\"true\",service=~\"$service\"}[$__rate_interval])))","legend":"{{service}}"}]},
{"id":4,"type":"heatmap","title":"Latency distribution","x":12,"y":8,"w":12,"h":8,"unit":"seconds",
 "queries":[{"expr":"sum by (le) (rate(http_server_request_duration_seconds_bucket{demo=\"true\",service=~\"$service\"}[$__rate_interval]))"}]}
]})json";

}  // namespace

const std::vector<std::pair<std::string, std::string>>& demo_dashboards() {
    static const std::vector<std::pair<std::string, std::string>> ALL = {{"demo-orders", ORDERS},
                                                                         {"demo-services", SERVICES}};
    return ALL;
}

}  // namespace belfry::app
