#include "app/demo/shop_traces.h"

#include "app/demo/incidents.h"
#include "base/hash.h"
#include "codec/otlp_spans.h"
#include "ingest/traces/span_builder.h"
#include "model/demo_names.h"
#include "model/entity.h"

#include <cmath>
#include <functional>

namespace belfry::app {
namespace {

using ingest::text_attribute;
using model::Attribute;
using model::SpanKind;

constexpr int64_t MS_NS = 1'000'000;
constexpr int64_t TRACE_EVERY_MS = 1'000;
constexpr double SIGMA = 0.55;

struct Service {
    const char* name;
    const char* language;
    int host;  // shop-1 ...; its second copy runs on the next one
    int port;
};
constexpr Service FRONTEND{"demo-frontend", "nodejs", 0, 8080};
constexpr Service CATALOG{"demo-catalog", "go", 1, 8081};
constexpr Service CART{"demo-cart", "go", 2, 8082};
constexpr Service CHECKOUT{"demo-checkout", "java", 3, 8083};
constexpr Service PAYMENT{"demo-payment", "java", 0, 8084};
constexpr Service SHIPPING{"demo-shipping", "python", 1, 8085};
constexpr Service RECOMMENDATION{"demo-recommendation", "python", 2, 8086};
constexpr Service INVENTORY{"demo-inventory", "go", 3, 8087};

Attribute number(std::string_view key, int64_t value) {
    return {.key = key, .value = {.kind = model::ValueKind::integer, .integer = value}};
}

/// One trace, from the first request on. Time passes with each call.
class Story {
  public:
    struct Ails {
        bool slow_checkout = false;
        bool failing_payment = false;
    };
    Story(ingest::SpanBuilder& out, std::vector<model::Blob>* bodies, uint64_t seed, int64_t start_ns, Ails ails)
        : out_(out), bodies_(bodies), seed_(seed), now_ns_(start_ns), ails_(ails) {
        const uint64_t high = random();
        const uint64_t low = random();
        std::memcpy(trace_.data(), &high, 8);
        std::memcpy(trace_.data() + 8, &low, 8);
    }

    void look_around();
    void look_at_product();
    void fill_cart();
    void pay();
    [[nodiscard]] uint64_t below(uint64_t n) { return random() % n; }

  private:
    using Inside = std::function<void()>;
    struct What {
        const Service& service;
        std::string name;
        SpanKind kind = SpanKind::internal;
        double median_ms = 1;  // without what happens inside
        std::vector<Attribute> tags = {};
        std::string error = {};  // "" when all is well
        const char* exception = "";
    };

    uint64_t random() { return hash64("shop", seed_ + ++count_); }
    /// A log-normal duration.
    int64_t takes_ns(double median_ms) {
        const double a = (static_cast<double>(random() % 1'000'000) + 1) / 1'000'001;
        const double b = static_cast<double>(random() % 1'000'000) / 1'000'000;
        const double normal = std::sqrt(-2 * std::log(a)) * std::cos(6.283185307179586 * b);
        return static_cast<int64_t>(median_ms * std::exp(SIGMA * normal) * static_cast<double>(MS_NS));
    }
    std::string_view keep(std::string text) { return out_.keep(std::move(text)); }
    uint32_t resource_of(const Service& service);
    model::SpanId span(const What& what, const Inside& inside = {});
    /// A request to another service: the caller's span and the one of who answers.
    void call(const Service& from,
              const Service& to,
              const char* method,
              const std::string& route,
              double median_ms,
              const Inside& inside = {},
              const std::string& error = {},
              const std::vector<Attribute>& more = {});  // of who answers
    /// The attribute that names the body.
    Attribute body(const char* type, std::string content);
    void query(const Service& from, const char* operation, const char* table, double median_ms);
    void cached(const Service& from, const std::string& key);

    ingest::SpanBuilder& out_;
    std::vector<model::Blob>* const bodies_;  // may be null
    const uint64_t seed_;
    uint64_t count_ = 0;
    int64_t now_ns_;
    const Ails ails_;
    model::TraceId trace_{};
    model::SpanId parent_{};
    model::SpanLink order_;  // the span that put the order into the queue
};

uint32_t Story::resource_of(const Service& service) {
    const int host = (service.host + static_cast<int>(seed_ % 2)) % 4 + 1;
    const bool is_new = ails_.slow_checkout && service.port == CHECKOUT.port;
    return out_.resource(
        service.name,
        {text_attribute("service.namespace", "shop"), text_attribute("service.version", is_new ? "2.15.0" : "2.14.3"),
         text_attribute("service.instance.id", keep(fmt::format("demo-shop-{}:{}", host, service.port))),
         text_attribute("host.name", keep(fmt::format("demo-shop-{}", host))),
         text_attribute("telemetry.sdk.language", service.language), text_attribute("demo", "true"),
         text_attribute(model::DEMO_ATTRIBUTE, model::DEMO_ENVIRONMENT)});
}

model::SpanId Story::span(const What& what, const Inside& inside) {
    ingest::TaggedSpan out;
    const uint64_t id = random() | 1;
    std::memcpy(out.span.span_id.data(), &id, 8);
    out.span.trace_id = trace_;
    out.span.parent_id = parent_;
    out.span.name = keep(what.name);
    out.span.kind = what.kind;
    out.span.start_ns = now_ns_;
    out.resource = resource_of(what.service);
    out.tags = what.tags;
    const int64_t own_ns = takes_ns(what.median_ms);
    now_ns_ += own_ns / 2;
    const model::SpanId parent = std::exchange(parent_, out.span.span_id);
    if (inside) inside();
    parent_ = parent;
    now_ns_ += own_ns - own_ns / 2;
    out.span.end_ns = now_ns_;
    if (what.kind == SpanKind::consumer && order_.span_id != model::SpanId{}) out.links = {{.link = order_}};
    if (!what.error.empty()) {
        const std::string_view message = keep(what.error);
        out.span.status = model::SpanStatus::error;
        out.span.status_message = message;
        if (*what.exception != '\0')
            out.events.push_back(
                {.time_ns = now_ns_ - own_ns / 4,
                 .name = "exception",
                 .attributes = {
                     text_attribute("exception.type", what.exception), text_attribute("exception.message", message),
                     text_attribute("exception.stacktrace",
                                    keep(fmt::format("{}: {}\n\tat shop.payment.BankClient.charge(BankClient."
                                                     "java:118)\n\tat shop.payment.Charge.run(Charge.java:42)",
                                                     what.exception, message)))}});
    }
    out_.add(out);
    return out.span.span_id;
}

void Story::call(const Service& from,
                 const Service& to,
                 const char* method,
                 const std::string& route,
                 double median_ms,
                 const Inside& inside,
                 const std::string& error,
                 const std::vector<Attribute>& more) {
    const std::string_view kept_route = keep(route);
    const int64_t status = error.empty() ? 200 : 500;
    std::vector<Attribute> answers = {text_attribute("http.request.method", method),
                                      text_attribute("http.route", kept_route),
                                      number("http.response.status_code", status)};
    answers.insert(answers.end(), more.begin(), more.end());
    span({.service = from,
          .name = method,
          .kind = SpanKind::client,
          .median_ms = 0.6,  // the network
          .tags = {text_attribute("http.request.method", method), text_attribute("server.address", to.name),
                   number("server.port", to.port), number("http.response.status_code", status)},
          .error = error},
         [&] {
             span({.service = to,
                   .name = fmt::format("{} {}", method, route),
                   .kind = SpanKind::server,
                   .median_ms = median_ms,
                   .tags = answers,
                   .error = error},
                  inside);
         });
}

Attribute Story::body(const char* type, std::string content) {
    const std::string_view key = keep(fmt::format("payment_POST /charge_{}_{}", seed_ >> 20, type));
    if (bodies_ != nullptr) {
        model::Blob& blob = bodies_->emplace_back();
        blob.key = key;
        blob.metadata = {{"blob-type", type},
                         {"content-type", "application/json"},
                         {"demo", "true"},
                         {model::DEMO_ATTRIBUTE, std::string(model::DEMO_ENVIRONMENT)}};
        blob.content = std::move(content);
    }
    return text_attribute(keep(fmt::format("{}-blob", type)), key);
}

void Story::query(const Service& from, const char* operation, const char* table, double median_ms) {
    const bool reads = std::string_view(operation) == "SELECT";
    span({.service = from,
          .name = fmt::format("{} {}", operation, table),
          .kind = SpanKind::client,
          .median_ms = median_ms,
          .tags = {text_attribute("db.system.name", "postgresql"), text_attribute("db.namespace", "shop"),
                   text_attribute("db.operation.name", operation), text_attribute("db.collection.name", table),
                   text_attribute("db.query.text",
                                  keep(reads ? fmt::format("SELECT * FROM {} WHERE id = $1", table)
                                             : fmt::format("UPDATE {} SET state = $2 WHERE id = $1", table))),
                   text_attribute("server.address", "demo-db-1"), number("server.port", 5432)}});
}

void Story::cached(const Service& from, const std::string& key) {
    span({.service = from,
          .name = "GET",
          .kind = SpanKind::client,
          .median_ms = 0.4,
          .tags = {text_attribute("db.system.name", "redis"), text_attribute("db.operation.name", "GET"),
                   text_attribute("db.query.text", keep("GET " + key)),
                   text_attribute("server.address", "demo-cache-1"), number("server.port", 6379)}});
}

void Story::look_around() {
    span({.service = FRONTEND,
          .name = "GET /",
          .kind = SpanKind::server,
          .median_ms = 9,
          .tags = {text_attribute("http.request.method", "GET"), text_attribute("http.route", "/"),
                   number("http.response.status_code", 200)}},
         [this] {
             call(FRONTEND, CATALOG, "GET", "/products", 3, [this] { query(CATALOG, "SELECT", "products", 6); });
             call(FRONTEND, RECOMMENDATION, "GET", "/trending", 28, [this] { cached(RECOMMENDATION, "trending"); });
         });
}

void Story::look_at_product() {
    const uint64_t product = below(400);
    span({.service = FRONTEND,
          .name = "GET /product/{id}",
          .kind = SpanKind::server,
          .median_ms = 7,
          .tags = {text_attribute("http.request.method", "GET"), text_attribute("http.route", "/product/{id}"),
                   text_attribute("url.path", keep(fmt::format("/product/{}", product))),
                   text_attribute("user.id", keep(fmt::format("u{}", below(2'000)))),
                   number("http.response.status_code", 200)}},
         [&] {
             call(FRONTEND, CATALOG, "GET", "/products/{id}", 3, [&] {
                 cached(CATALOG, fmt::format("product:{}", product));
                 if (below(3) == 0) query(CATALOG, "SELECT", "products", 5);
             });
             call(FRONTEND, INVENTORY, "GET", "/stock/{id}", 2, [this] { query(INVENTORY, "SELECT", "stock", 4); });
             call(FRONTEND, RECOMMENDATION, "GET", "/related/{id}", 35);
         });
}

void Story::fill_cart() {
    span({.service = FRONTEND,
          .name = "POST /cart",
          .kind = SpanKind::server,
          .median_ms = 5,
          .tags = {text_attribute("http.request.method", "POST"), text_attribute("http.route", "/cart"),
                   text_attribute("user.id", keep(fmt::format("u{}", below(2'000)))),
                   number("http.response.status_code", 200)}},
         [this] {
             call(FRONTEND, CART, "POST", "/cart/{user}/items", 2, [this] {
                 cached(CART, "cart");
                 query(CART, "UPDATE", "carts", 4);
             });
         });
}

void Story::pay() {
    const double slow = ails_.slow_checkout && below(2) == 0 ? 6 : 1;
    const std::string error =
        (ails_.failing_payment && below(10) < 3) || below(500) == 0 ? "the bank did not answer in time" : "";
    const int64_t cents = 900 + static_cast<int64_t>(below(14'000));
    const auto charge = [&] {
        span({.service = PAYMENT,
              .name = "POST",
              .kind = SpanKind::client,
              .median_ms = error.empty() ? 140.0 : 2'000.0,
              .tags = {text_attribute("http.request.method", "POST"),
                       text_attribute("server.address", "api.bank.example"),
                       text_attribute("url.full", "https://api.bank.example/v2/charges"), number("server.port", 443)},
              .error = error,
              .exception = "java.net.SocketTimeoutException"});
    };
    const auto check_out = [&] {
        call(CHECKOUT, CART, "GET", "/cart/{user}", 2, [this] { query(CART, "SELECT", "carts", 3); });
        if (slow > 1)  // the new version asks for each item alone
            for (int item = 0; item < 12; ++item)
                query(CHECKOUT, "SELECT", "discounts", 55);
        call(CHECKOUT, INVENTORY, "POST", "/reserve", 3, [this] { query(INVENTORY, "UPDATE", "stock", 6); });
        const Attribute asked =
            body("request", fmt::format(R"({{"order":{},"cents":{},"currency":"EUR","card":{{"ends":"{:04}"}}}})",
                                        seed_ >> 20, cents, seed_ % 9973));
        const Attribute answered =
            body("response", error.empty() ? fmt::format(R"({{"state":"charged","cents":{}}})", cents)
                                           : fmt::format(R"({{"state":"failed","error":"{}"}})", error));
        call(CHECKOUT, PAYMENT, "POST", "/charge", 8, charge, error, {asked, answered});
        if (!error.empty()) return;
        query(CHECKOUT, "UPDATE", "orders", 7);
        order_.trace_id = trace_;
        order_.span_id = span({.service = CHECKOUT,
                               .name = "publish orders",
                               .kind = SpanKind::producer,
                               .median_ms = 1.5,
                               .tags = {text_attribute("messaging.system", "kafka"),
                                        text_attribute("messaging.destination.name", "orders"),
                                        text_attribute("messaging.operation.type", "send")}});
    };
    span({.service = FRONTEND,
          .name = "POST /checkout",
          .kind = SpanKind::server,
          .median_ms = 12,
          .tags = {text_attribute("http.request.method", "POST"), text_attribute("http.route", "/checkout"),
                   text_attribute("user.id", keep(fmt::format("u{}", below(2'000)))), number("order.cents", cents),
                   number("http.response.status_code", error.empty() ? 200 : 502)},
          .error = error.empty() ? "" : "checkout failed"},
         [&] { call(FRONTEND, CHECKOUT, "POST", "/checkout", 14, check_out, error); });
    if (!error.empty()) return;
    // shipping takes the order from the queue a little later
    now_ns_ += takes_ns(40);
    parent_ = order_.span_id;
    span({.service = SHIPPING,
          .name = "process orders",
          .kind = SpanKind::consumer,
          .median_ms = 18,
          .tags = {text_attribute("messaging.system", "kafka"), text_attribute("messaging.destination.name", "orders"),
                   text_attribute("messaging.operation.type", "process")}},
         [this] { query(SHIPPING, "UPDATE", "parcels", 5); });
}

}  // namespace

ShopTraces::ShopTraces(int64_t since_ms) : origin_ms_(since_ms - SHOP_AGE_MS) {}

std::string ShopTraces::between(int64_t from_ms, int64_t to_ms, std::vector<model::Blob>* bodies) const {
    ingest::SpanBuilder spans;
    const int64_t first = (from_ms + TRACE_EVERY_MS - 1) / TRACE_EVERY_MS;
    for (int64_t number = first; number * TRACE_EVERY_MS < to_ms; ++number) {
        const auto seed = static_cast<uint64_t>(number) << 20;
        const int64_t start_ms = number * TRACE_EVERY_MS + static_cast<int64_t>(hash64("start", seed) % TRACE_EVERY_MS);
        const double age_s = static_cast<double>(start_ms - origin_ms_) / 1000;
        Story story(spans, bodies, seed, start_ms * MS_NS,
                    {.slow_checkout = SLOW_DEPLOY.active(age_s), .failing_payment = ERROR_BURST.active(age_s)});
        const uint64_t wish = story.below(100);
        if (wish < 35)
            story.look_around();
        else if (wish < 65)
            story.look_at_product();
        else if (wish < 80)
            story.fill_cart();
        else
            story.pay();
    }
    std::string out;
    codec::encode_otlp_spans(spans.batch(), out);
    return out;
}

}  // namespace belfry::app
