#include "base/url_secrets.h"

#include <doctest/doctest.h>

#include <utility>

using belfry::hide_quoted_secrets;
using belfry::hide_url_secrets;
using belfry::masked_url;
using belfry::restored_url;
using belfry::UrlSecrets;

TEST_CASE("the credentials and all query values of a URL are masked") {
    const std::pair<const char*, const char*> rows[] = {
        {"", ""},
        {"db:5432", "db:5432"},
        {"2001:db8::1", "2001:db8::1"},
        {"https://host/health?", "https://host/health?"},
        {"https://ann:pw@host/a?k=1&empty=&k=2", "https://ann:***@host/a?k=***&empty=&k=***"},
        {"ann:pw@host/a?to=http://b/?c=d", "ann:***@host/a?to=***"},
        {"/metrics?token", "/metrics?***"},
        {"http://host?c2VjcmV0IHRva2VuIQ==", "http://host?***"},
    };
    for (const auto& [url, shown] : rows) {
        CHECK(masked_url(url) == shown);
        CHECK(masked_url(shown) == shown);
        CHECK(restored_url(shown, url) == url);
    }
}

TEST_CASE("the path of a destination is masked") {
    CHECK(masked_url("https://host:1/hooks/T0?a=b", UrlSecrets::path_and_query) == "https://host:1/***");
    CHECK(masked_url("https://host?a=b", UrlSecrets::path_and_query) == "https://host/***");
    CHECK(masked_url("https://host/", UrlSecrets::path_and_query) == "https://host/");
}

TEST_CASE("URLs in a text are masked, and its punctuation stays") {
    CHECK(hide_url_secrets("why? a=b http://h/a?k=v: failed ('https://u:p@h?x=1&y=2') http://h/b?") ==
          "why? a=b http://h/a?k=***: failed ('https://u:***@h?x=***&y=***') http://h/b?");
}

TEST_CASE("a response that quotes the request is masked, even if it is truncated") {
    const char* url = "http://h/long/secret/path?key=0123456789&n=1";
    CHECK(hide_quoted_secrets("bad key 0123456789 in 1 try", url) == "bad key *** in 1 try");
    CHECK(hide_quoted_secrets("\"GET /a?key=01234", url) == "\"GET /a?key=***");
    CHECK(hide_quoted_secrets("no /long/secret/path/v1", url, UrlSecrets::path_and_query) == "no /***/v1");
}

TEST_CASE("an edited URL keeps its secrets only on the same server") {
    const char* stored = "https://host/a?k=1&k=2&other=3";
    CHECK(restored_url("https://host/b?new=4&k=5&k=***", stored) == "https://host/b?new=4&k=5&k=2");
    CHECK(restored_url("https://elsewhere/a?k=6", stored) == "https://elsewhere/a?k=6");
    for (const char* edited : {"https://elsewhere/a?k=***", "http://host/a?k=***", "https://host:1/a?k=***",
                               "https://host@elsewhere/a?k=***", "https://host/a?unknown=***"})
        CHECK_FALSE(restored_url(edited, stored).has_value());
    CHECK(restored_url("https://host/***", stored, UrlSecrets::path_and_query) == stored);
    CHECK_FALSE(restored_url("https://elsewhere/***", stored, UrlSecrets::path_and_query).has_value());
    CHECK_FALSE(restored_url("https://host/***/more", stored, UrlSecrets::path_and_query).has_value());
}
