#include "http/redirect.h"

#include <doctest/doctest.h>

namespace belfry::redirect_test {
namespace {

std::string resolved(std::string_view location) {
    const auto to = http::resolve_redirect(http::parse_url("https://a:8443").value(), "/b/c/d?q=/x", location);
    return to.ok() ? to->server.scheme + "://" + to->server.authority() + to->target : "error";
}

TEST_CASE("a Location header is resolved as a URI reference") {
    for (const auto& [location, expected] :
         {std::pair{"g", "https://a:8443/b/c/g"},
          {"./g/", "https://a:8443/b/c/g/"},
          {"..", "https://a:8443/b/"},
          {"../../../g", "https://a:8443/g"},
          {"?y", "https://a:8443/b/c/d?y"},
          {"/login?next=http://a/../b#top", "https://a:8443/login?next=http://a/../b"},
          {"//g", "https://g/"},
          {"HTTP://[::1]:81?x", "http://[::1]:81/?x"},
          {"/a b/\xc3\xbc\r", "https://a:8443/a%20b/%C3%BC%0D"},
          {"mailto:a@b", "error"},
          {"ftp://g/", "error"},
          {"http://", "error"}})
        CHECK(resolved(location) == expected);
}

}  // namespace
}  // namespace belfry::redirect_test
