#include "events/stack_trace.h"

#include <doctest/doctest.h>

using namespace belfry;

namespace {

/// The type, the message and the application's frames.
std::string stack_summary(std::string_view text) {
    const events::StackTrace stack = events::parse_stack_trace(text);
    std::string out = std::string(stack.type) + "|" + std::string(stack.message);
    for (const events::StackFrame& frame : stack.frames)
        if (!frame.is_library) out += "|" + events::normalize_frame(frame);
    return out;
}

}  // namespace

TEST_CASE("stack traces: the last of Python's chained exceptions counts") {
    CHECK(
        stack_summary("ERROR in app: Exception on /pay\r\nTraceback (most recent call last):\r\n"
                      "  File \"/srv/41/shop.py\", line 3, in price\r\n    return table[key]\r\nKeyError: 'eur'\r\n\r\n"
                      "During handling of the above exception, another exception occurred:\r\n\r\n"
                      "Traceback (most recent call last):\r\n"
                      "  File \"/venv/lib/python3.11/site-packages/flask/app.py\", line 9, in dispatch\r\n"
                      "  File \"/srv/41/cart/views.py\", line 8, in get\r\n    pay()\r\n    ^^^^^\r\n"
                      "  File \"C:\\srv\\shop.py\", line 5, in pay\r\nshop.Declined: no price\r\nsecond line\r\n") ==
        "shop.Declined|no price|pay (shop)|get (cart/views)");
}

TEST_CASE("stack traces: Node.js frames lose their positions and bundle hashes") {
    CHECK(stack_summary("Error: SyntaxError [E_BODY]: bad body\n    at JSON.parse (<anonymous>)\n"
                        "    at Cart.read [as load] (/app/dist/cart-4F3A9B1C.js:12:5)\n"
                        "    at next (/app/node_modules/express/lib/route.js:1:2)\n"
                        "    at async file:///app/main.8c1f.mjs:7:1\n    at emit (node:events:5:1) {\n"
                        "  [cause]: Error: other\n      at inner (/app/other.js:1:1)\n}") ==
          "SyntaxError|bad body|Cart.read (cart)|main");
}

TEST_CASE("stack traces: a Java exception is described by its root cause") {
    CHECK(
        stack_summary(
            "Exception in thread \"main\" java.lang.IllegalStateException: closed\n\tat shop.Cart.add(Cart.java:1)") ==
        "java.lang.IllegalStateException|closed|shop.Cart.add");
    CHECK(stack_summary(
              "12:00 ERROR failed\njakarta.servlet.ServletException: wrapped\n\tat app//shop.Api.get(Api.java:4) "
              "~[a.jar:1]\n"
              "\tSuppressed: java.io.IOException\n\t\tat shop.File.close(File.java:2)\n"
              "Caused by: shop.OutOfStock: item 7\n\tat java.base/java.util.Optional.orElseThrow(Optional.java:4)\n"
              "\tat shop.Cart.lambda$total$12(Cart.java:9)\n\tat shop.Cart$$Lambda$14/0x0008.apply(Unknown "
              "Source)\n\t... 1 more") == "shop.OutOfStock|item 7|shop.Cart.lambda$total$|shop.Api.get");
}

TEST_CASE("stack traces: a Go panic has the frames below the handler that recovered it") {
    CHECK(stack_summary("2027/01/02 08:21:00 http: panic serving 127.0.0.1:5: runtime error: index out of range [3]\n"
                        "goroutine 7 [running]:\nmain.recovery.func1()\n\t/app/main.go:9 +0xb9\n"
                        "panic({0x6, 0xc0})\n\t/usr/local/go/src/runtime/panic.go:770 +0x132\n"
                        "shop/cart.(*Cart).Total(0xc0, {0x1})\n\t/app/cart/cart.go:12 "
                        "+0x1d\nmain.main.func2(...)\n\t/app/main.go:20\n"
                        "net/http.HandlerFunc.ServeHTTP(0x0?)\n\t/usr/local/go/src/net/http/server.go:2166 +0x29\n"
                        "\ngoroutine 1 [IO wait]:\nmain.main()\n\t/app/main.go:30\n") ==
          "panic|runtime error: index out of range [3]|shop/cart.(*Cart).Total|main.main.func");
}

TEST_CASE("stack traces: a bundle hash can contain a dash") {
    CHECK(events::normalize_frame({"", "/app/index-Ba-9xY_p.js"}) == "index");
    CHECK(events::normalize_frame({"", "/app/get-user-ids.js"}) == "get-user-ids");
    CHECK(events::normalize_frame({"", "/app/order-service-v2.js"}) == "order-service-v2");
}

TEST_CASE("stack traces: a .NET exception is described by its inner exception") {
    CHECK(stack_summary("System.Exception: failed\n ---> Npgsql.NpgsqlException (0x80004005): timeout\n"
                        "   at System.Net.Sockets.Socket.Connect()\n   --- End of inner exception stack trace ---\n"
                        "   at Shop.Cart.<Total>b__4_0(Int32 id) in /src/Cart.cs:line 4") ==
          "Npgsql.NpgsqlException|timeout|Shop.Cart.<Total>b___");
}

TEST_CASE("stack traces: Ruby and Rails") {
    CHECK(
        stack_summary("/app/shop.rb:3:in `price': no price (eur) (Shop::Declined)\n"
                      "\tfrom /bundle/gems/rack-3.0.8/lib/rack.rb:4:in `call'\n\tfrom /app/cart.rb:4:in 'Cart#total'\n"
                      "/app/table.rb:1:in `fetch': key not found (KeyError)") ==
        "Shop::Declined|no price (eur)|price (shop)|Cart#total (cart)");
    CHECK(stack_summary("[7f] Shop::Declined (no price (eur)):\n[7f]\n[7f] app/shop.rb:3:in `price'") ==
          "Shop::Declined|no price (eur)|price (shop)");
}

TEST_CASE("stack traces: other multiline text has no frames") {
    for (const char* text : {"", "Error: backup failed\n  at 03:15\n  at line 7 (see above)", "SELECT a\n\tFROM b",
                             "failed\n  at 2027-01-02 08:21:00"})
        CHECK(events::parse_stack_trace(text).frames.empty());
}

TEST_CASE("stack traces: messages lose their values") {
    CHECK(events::normalize_message("user 'Ann Lee' can't pay order=9f3a-77 (a@b.org)") ==
          "user # can't pay order=# (#)");
}
