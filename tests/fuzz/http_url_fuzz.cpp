// Decoding of targets, forms and percent-encoding.
#include "base/result.h"
#include "http/message.h"
#include "http/proxy.h"
#include "http/url.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* bytes, size_t size) {
    const std::string_view setting(reinterpret_cast<const char*>(bytes), size);
    if (const auto proxy = belfry::http::parse_proxy_url(setting); proxy.ok()) {
        if (proxy->authorization.find_first_of("\r\n") != std::string::npos) __builtin_trap();
        if (!belfry::http::matches_no_proxy("10.0.0.0/8,.a,*", proxy->url)) __builtin_trap();
    }
    for (const char* host : {"a.b", "10.0.0.1", "::1"})
        (void)belfry::http::matches_no_proxy(setting, {.scheme = "http", .host = host, .port = 80, .path = ""});
    using namespace belfry;
    const std::string_view text(reinterpret_cast<const char*>(bytes), size);
    INVARIANT(http::percent_decode(http::percent_encode(text), true).value() == text, "encoding goes there and back");
    http::Params params;
    (void)http::parse_form(text, 1000, &params);
    INVARIANT(params.items().size() <= 1000, "the limit holds");
    if (auto target = http::parse_target(text); target.ok())
        INVARIANT(target->path.starts_with('/'), "a path starts with '/'");
    return 0;
}
