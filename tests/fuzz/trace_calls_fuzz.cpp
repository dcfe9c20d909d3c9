// Input: which method of the traces' gRPC services is called, and its message. Answers are messages or a status.
#include "api/trace_api.h"
#include "codec/protobuf.h"
#include "http/grpc.h"

using namespace belfry;

namespace {

class NoTraces final : public query::TraceSource {
  public:
    Status find(query::Context&, const model::TraceId&, const Visit&) const override { return {}; }
    Status scan(query::Context&, const query::TraceScan&, const VisitNext&) const override { return {}; }
    Result<std::vector<Seen>> services(query::Context&, int64_t, int64_t) const override { return names(); }
    Result<std::vector<Seen>> operations(query::Context&, std::string_view, int64_t, int64_t) const override {
        return names();
    }
    Result<std::vector<Seen>> keys(query::Context&, query::AttributeScope, int64_t, int64_t) const override {
        return names();
    }
    Result<std::vector<Seen>> values(
        query::Context&, query::AttributeScope, std::string_view, int64_t, int64_t) const override {
        return names();
    }

  private:
    static std::vector<Seen> names() { return {{"a", 1}}; }
};

struct Api {
    NoTraces source;
    ManualClock clock{1'700'000'000'000};
    http::Router router;
    std::vector<const http::Route*> methods;

    Api() {
        api::add_trace_apis(router, {.source = source, .clock = clock, .limits = {}});
        for (const http::Route& route : router.routes())
            if (route.options.grpc) methods.push_back(&route);
    }
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* input, size_t size) {
    static const Api api;
    if (size == 0) return 0;
    http::Request request;
    request.http2 = true;
    request.headers["content-type"] = "application/grpc";
    request.body = http::write_grpc_frame({reinterpret_cast<const char*>(input + 1), size - 1});
    const http::Response answer = api.methods[input[0] % api.methods.size()]->handler(request);
    if (answer.trailers.empty() == !answer.has_header("grpc-status")) __builtin_trap();
    return 0;
}
