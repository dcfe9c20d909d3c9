#include "base/hide_passwords.h"

#include <doctest/doctest.h>

using belfry::hide_url_passwords;

TEST_CASE("passwords of URLs are not shown, and nothing else is changed") {
    const std::pair<const char*, const char*> rows[] = {
        {"", ""},
        {"no address, ann@example.org: x", "no address, ann@example.org: x"},
        {"http://host:80/a@b?c=d:e@f", "http://host:80/a@b?c=d:e@f"},
        {"http://ann:pw@host/x", "http://ann:***@host/x"},
        {"http://ann:p@w:x@host:1", "http://ann:***@host:1"},
        {"https://ghp_token@host", "https://***@host"},
        {"[{url: \"http://:pw@h\"}, {url: 'redis://u:pw@h'}]", "[{url: \"http://:***@h\"}, {url: 'redis://u:***@h'}]"},
        {"s3://AKID:wJal/K7MD+x@bucket/prefix: denied", "s3://AKID:***@bucket/prefix: denied"},
        {"http://ann:p?w#x@host", "http://ann:***@host"},
        {"http://ann:/pw@host", "http://ann:***@host"},
        {"http://host:http/x and ann@example.org", "http://host:http/x and ann@example.org"},
        {"http://[::1]:80/a@b", "http://[::1]:80/a@b"},
        {"http://a b@c", "http://a b@c"},
        {"ends with ://", "ends with ://"},
    };
    for (const auto& [text, shown] : rows)
        CHECK(hide_url_passwords(text) == shown);
}
