#include "app/demo/shop_logs.h"

#include "app/demo/incidents.h"
#include "base/hash.h"
#include "base/time.h"
#include "codec/otlp_spans.h"
#include "model/entity.h"
#include "model/span_text.h"

#include <cmath>

namespace belfry::app {
namespace {

constexpr int64_t MS_NS = 1'000'000;
constexpr int64_t SECOND_MS = 1'000;

/// The span at whose end a line is written.
struct Moment {
    const model::SpanBatch& batch;
    const model::Span& span;

    [[nodiscard]] double took_ms() const {
        return static_cast<double>(span.end_ns - span.start_ns) / static_cast<double>(MS_NS);
    }
    [[nodiscard]] bool failed() const { return span.status == model::SpanStatus::error; }
    [[nodiscard]] model::AttributeValue attribute(std::string_view key) const {
        return find(batch.attributes_of(span.attributes), key);
    }
    [[nodiscard]] std::string_view host() const {
        return find(batch.attributes_of(batch.resource_of(span).attributes), "host.name").text;
    }
    /// Below `n`, always the same for the span.
    [[nodiscard]] uint64_t number(uint64_t n) const { return hash64(bytes_of(span.span_id)) % n; }
    /// All services call the order by this number.
    [[nodiscard]] uint64_t order() const { return 10'000 + hash64(bytes_of(span.trace_id)) % 90'000; }
    [[nodiscard]] std::string_view stack_trace() const {
        for (const model::SpanEvent& event : batch.events_of(span))
            if (event.name == "exception")
                return find(batch.attributes_of(event.attributes), "exception.stacktrace").text;
        return {};
    }

  private:
    static model::AttributeValue find(std::span<const model::Attribute> all, std::string_view key) {
        for (const model::Attribute& one : all)
            if (one.key == key) return one.value;
        return {};
    }
    template <size_t N>
    static std::string_view bytes_of(const std::array<uint8_t, N>& id) {
        return {reinterpret_cast<const char*>(id.data()), N};
    }
};

struct Line {
    std::string_view level;
    std::string text;  // "": nothing is logged
};

/// As Logback has it: 14:02:11.318 ERROR [http-8084-5] shop.payment.Charge - charge failed
std::string java(const Moment& m, std::string_view level, std::string_view name, std::string_view text) {
    const DateTime at = date_time_at(m.span.end_ns / MS_NS);
    return fmt::format("{:02}:{:02}:{:02}.{:03} {:<5} [http-{}] {} - {}", at.hour, at.minute, at.second, at.ms, level,
                       m.number(8) + 1, name, text);
}

Line request(const Moment& m) {
    const std::string_view path = m.attribute("url.path").text;
    const std::string_view user = m.attribute("user.id").text;
    std::string text =
        fmt::format(R"({{"level":"{}","msg":"{}","method":"{}","path":"{}","status":{},"took_ms":{:.1f})",
                    m.failed() ? "error" : "info", m.failed() ? m.span.status_message : "request completed",
                    m.attribute("http.request.method").text, path.empty() ? m.attribute("http.route").text : path,
                    m.attribute("http.response.status_code").integer, m.took_ms());
    if (!user.empty()) text += fmt::format(R"(,"user":"{}")", user);
    return {m.failed() ? "error" : "info", text + "}"};
}

Line products(const Moment& m) {
    return {"info",
            fmt::format("level=info msg=\"products listed\" count={} took={:.1f}ms", 20 + m.number(60), m.took_ms())};
}

Line product(const Moment& m) {
    return {"debug",
            fmt::format("level=debug msg=\"product found\" cached={} took={:.1f}ms", m.number(3) != 0, m.took_ms())};
}

Line item_added(const Moment& m) {
    return {"info", fmt::format("level=info msg=\"item added\" items={} took={:.1f}ms", 1 + m.number(6), m.took_ms())};
}

Line stock(const Moment& m) {
    const uint64_t left = m.number(150);
    if (left < 3) return {"warn", fmt::format("level=warn msg=\"nearly sold out\" left={}", left)};
    return {"debug", fmt::format("level=debug msg=\"stock read\" left={} took={:.1f}ms", left, m.took_ms())};
}

Line reserved(const Moment& m) {
    return {"info", fmt::format("level=info msg=\"items reserved\" order={} items={}", m.order(), 1 + m.number(6))};
}

Line order_placed(const Moment& m) {
    constexpr double SLOW_MS = 800;
    constexpr std::string_view NAME = "shop.checkout.Orders";
    if (m.failed())
        return {"error",
                java(m, "ERROR", NAME, fmt::format("order {} not placed: {}", m.order(), m.span.status_message))};
    if (m.took_ms() > SLOW_MS)
        return {"warn", java(m, "WARN", NAME,
                             fmt::format("order {} took {:.0f} ms, most of it in 12 queries of discounts", m.order(),
                                         m.took_ms()))};
    return {"info", java(m, "INFO", NAME, fmt::format("order {} placed in {:.0f} ms", m.order(), m.took_ms()))};
}

Line charged(const Moment& m) {
    if (m.failed()) return {};  // the request to the bank says it
    return {"info", java(m, "INFO", "shop.payment.Charge",
                         fmt::format("order {} charged, the bank took {:.0f} ms", m.order(), m.took_ms()))};
}

Line bank(const Moment& m) {
    if (!m.failed()) return {};
    return {"error", java(m, "ERROR", "shop.payment.Charge",
                          fmt::format("order {} not charged\n{}", m.order(), m.stack_trace()))};
}

Line related(const Moment& m) {
    constexpr double SLOW_MS = 90;
    if (m.took_ms() > SLOW_MS)
        return {"warn", fmt::format("WARNING:recommendation.model:answered after {:.0f} ms", m.took_ms())};
    return {"info", fmt::format("INFO:recommendation.model:{} products in {:.0f} ms", 4 + m.number(9), m.took_ms())};
}

Line shipped(const Moment& m) {
    return {"info", fmt::format("INFO:shipping.labels:order {} goes to depot {}", m.order(), 1 + m.number(7))};
}

struct Statement {
    std::string_view service;
    model::SpanKind kind;
    std::string_view span;  // "": each
    Line (*line)(const Moment&);
};
constexpr Statement STATEMENTS[] = {
    {"demo-frontend", model::SpanKind::server, "", request},
    {"demo-catalog", model::SpanKind::server, "GET /products", products},
    {"demo-catalog", model::SpanKind::server, "GET /products/{id}", product},
    {"demo-cart", model::SpanKind::server, "POST /cart/{user}/items", item_added},
    {"demo-inventory", model::SpanKind::server, "GET /stock/{id}", stock},
    {"demo-inventory", model::SpanKind::server, "POST /reserve", reserved},
    {"demo-checkout", model::SpanKind::server, "", order_placed},
    {"demo-payment", model::SpanKind::server, "", charged},
    {"demo-payment", model::SpanKind::client, "POST", bank},
    {"demo-recommendation", model::SpanKind::server, "GET /related/{id}", related},
    {"demo-shipping", model::SpanKind::consumer, "", shipped},
};

/// Lines that no request causes, in seconds since the shop's origin.
struct Periodic {
    double period_s;
    double offset_s;
    std::string_view service;
    std::string_view host;
    std::string_view level;
    std::string_view text;
};
constexpr Periodic PERIODIC[] = {
    {300, 41, "demo-postgres", "demo-db-1", "info",
     "LOG:  checkpoint complete: wrote 812 buffers (5.0%); 0 WAL file(s) added"},
    {600, 95, "demo-postgres", "demo-db-1", "info",
     "LOG:  automatic vacuum of table \"shop.public.carts\": index scans: 1"},
    {60, 20, "demo-inventory", "demo-shop-4", "debug", "level=debug msg=\"stock counted again\" products=400"},
    {INCIDENT_PERIOD_S, SLOW_DEPLOY.offset_s, "demo-checkout", "demo-shop-4", "info", "checkout 2.15.0 started"},
    {INCIDENT_PERIOD_S, SLOW_DEPLOY.offset_s + 120, "demo-postgres", "demo-db-1", "warn",
     "WARNING:  712 queries of discounts in a minute, usual are 30"},
    {INCIDENT_PERIOD_S, SLOW_DEPLOY.offset_s + SLOW_DEPLOY.width_s, "demo-checkout", "demo-shop-4", "warn",
     "checkout 2.14.3 started: version 2.15.0 was taken back"},
};

void begin(ingest::LineBuilder& to, std::string_view service, std::string_view host) {
    to.begin_stream({{"service_name", service},
                     {"service_namespace", "shop"},
                     {"host_name", host},
                     {"demo", "true"},
                     {"deployment_environment_name", model::DEMO_ENVIRONMENT}});
}

void add_line(ingest::LineBuilder& to, int64_t time_ns, const Line& line) {
    to.add(time_ns, to.keep(line.text));
    to.add_label(model::LEVEL_LABEL, line.level);
}

}  // namespace

ShopLogs::ShopLogs(int64_t since_ms) : origin_ms_(since_ms - SHOP_AGE_MS) {}

void ShopLogs::add(int64_t from_ms, int64_t to_ms, std::string_view spans, ingest::LineBuilder& to) const {
    model::SpanBatch batch;
    if (!codec::decode_otlp_spans(spans, batch).ok()) return;
    for (const model::Span& span : batch.spans) {
        const std::string_view service = model::service_of(batch, span);
        const Moment moment{batch, span};
        for (const Statement& one : STATEMENTS) {
            if (one.service != service || one.kind != span.kind || (!one.span.empty() && one.span != span.name))
                continue;
            const Line line = one.line(moment);
            if (line.text.empty()) continue;
            begin(to, service, moment.host());
            add_line(to, span.end_ns, line);
            to.add_label("trace_id", to.keep(model::hex_of(span.trace_id)));
            to.add_label("span_id", to.keep(model::hex_of(span.span_id)));
        }
    }
    for (const Periodic& one : PERIODIC) {
        const auto period_ms = static_cast<int64_t>(one.period_s) * SECOND_MS;
        const int64_t first_ms = origin_ms_ + static_cast<int64_t>(one.offset_s) * SECOND_MS;
        const int64_t periods = (from_ms - first_ms + period_ms - 1) / period_ms;
        for (int64_t time_ms = first_ms + periods * period_ms; time_ms < to_ms; time_ms += period_ms) {
            begin(to, one.service, one.host);
            add_line(to, time_ms * MS_NS, {one.level, std::string(one.text)});
        }
    }
}

}  // namespace belfry::app
