#include "s3/xml.h"

#include "s3/listing.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::s3;

TEST_CASE("XML references, CDATA, comments, attributes and namespace prefixes are read") {
    const XmlElement root = parse_xml(R"(<?xml version="1.0"?>
        <s3:R xmlns:s3="http://x/>" b='"'><!-- <A>no</A> --><A>&quot;a&#34;&#xe9;&amp;<![CDATA[<&>]]></A ><B/></s3:R> )")
                                .value();
    CHECK(root.name == "R");
    CHECK(root.text_of("A") == "\"a\"é&<&>");
    CHECK(root.children.size() == 2);
    CHECK(root.text_of("C").empty());
    CHECK(escape_xml("\"<a&b>'") == "&quot;&lt;a&amp;b&gt;&apos;");
}

TEST_CASE("malformed, truncated and expanding XML is rejected") {
    std::string deep;
    for (size_t i = 0; i <= XML_DEPTH_MAX; ++i)
        deep.insert(0, "<a>").append("</a>");
    for (const char* bad :
         {"", "text", "<a>", "<a><b></a></b>", "<a></a><b/>", "<a b=\"></a>", "<a>&x;</a>", "<a>&#;</a>",
          "<a>&#xd800;</a>", "<a>&#x110000;</a>", "<a/b>", "<!DOCTYPE a [<!ENTITY x \"y\">]><a/>", deep.c_str()}) {
        CAPTURE(bad);
        CHECK(parse_xml(bad).error().code == Code::corrupt);
    }
}

TEST_CASE("listed keys are decoded only if the server says that it encoded them") {
    const auto key_of = [](std::string_view more) {
        const ListPage page = parse_list_page(fmt::format("<ListBucketResult><IsTruncated>false</IsTruncated><Contents>"
                                                          "<Key>a+b%2B</Key><Size>3</Size><LastModified>"
                                                          "1970-01-01T00:00:01.000Z</LastModified></Contents>{}"
                                                          "</ListBucketResult>",
                                                          more))
                                  .value();
        CHECK(page.objects.at(0).bytes == 3);
        CHECK(page.objects.at(0).modified_ms == 1000);
        return page.objects.at(0).key;
    };
    CHECK(key_of("") == "a+b%2B");
    CHECK(key_of("<EncodingType>url</EncodingType>") == "a b+");
}

TEST_CASE("a response that may be an incomplete listing is an error, not a shorter listing") {
    for (const char* bad : {"<html/>", "<ListAllMyBucketsResult/>", "<ListBucketResult/>",
                            "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>",
                            "<ListBucketResult><IsTruncated>false</IsTruncated><Contents/></ListBucketResult>"}) {
        CAPTURE(bad);
        CHECK_FALSE(parse_list_page(bad).ok());
    }
}
