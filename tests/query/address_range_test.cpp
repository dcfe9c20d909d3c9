#include "query/address_range.h"

#include <doctest/doctest.h>

using belfry::query::AddressRange;

TEST_CASE("an IPv4 address is found beside keys, ports and punctuation") {
    for (const char* pattern : {"198.51.100.7", "198.51.100.0/29", "198.51.100.7-198.51.100.9"}) {
        const AddressRange range = AddressRange::make(pattern).value();
        for (const char* line :
             {"198.51.100.7", "from 198.51.100.7.", "src:198.51.100.7", "dial tcp:198.51.100.7:5432",
              "outside:198.51.100.7/443", "IP 198.51.100.7.53 > 10.0.0.1", "connecting...198.51.100.7",
              "::ffff:198.51.100.7", "::ffff:198.51.100.7:443", "10.0.0.1:198.51.100.7"})
            CHECK_MESSAGE(range.found_in(line), std::string(line));
        for (const char* line : {"", "198.51.100.70", "1198.51.100.7", "10.198.51.100.7", "198.51.100.7.1.2",
                                 "198.51.100..7", "198.51.100."})
            CHECK_MESSAGE(!range.found_in(line), std::string(line));
    }
}

TEST_CASE("an IPv6 address is found beside keys, ports and punctuation") {
    const AddressRange range = AddressRange::make("2001:db8::7").value();
    for (const char* line :
         {"2001:DB8::7", "[2001:db8::7]:443", "client:2001:db8::7", "src:2001:db8::7", "from 2001:db8::7: reset",
          "[IPv6:2001:db8::7]", "/2001:db8:0:0:0:0:0:7:54321", "IP6 2001:db8::7.53 >", "connecting...2001:db8::7."})
        CHECK_MESSAGE(range.found_in(line), std::string(line));
    for (const char* line : {"2001:db8::70", "2001:db8::7:1", "1:2001:db8::7", "at 1:2001:db8::7", "::", ":::", "..:"})
        CHECK_MESSAGE(!range.found_in(line), std::string(line));
}
