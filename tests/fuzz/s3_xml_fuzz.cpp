// Any bytes as an S3 response: what is parsed survives being written again, and a diagnosis is one printable line.
#include "s3/diagnosis.h"
#include "s3/listing.h"
#include "s3/xml.h"

using namespace belfry;

namespace {

std::string write_element(const s3::XmlElement& element) {
    std::string content = s3::escape_xml(element.text);
    for (const s3::XmlElement& child : element.children)
        content += write_element(child);
    return fmt::format("<p:{0}>{1}</p:{0}>", element.name, content);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* input, size_t size) {
    const std::string_view bytes(reinterpret_cast<const char*>(input), size);
    if (const Result<s3::XmlElement> root = s3::parse_xml(bytes); root.ok()) {
        const std::string written = write_element(*root);
        if (write_element(s3::parse_xml(written).value()) != written) __builtin_trap();
    }
    if (const Result<s3::ListPage> page = s3::parse_list_page(bytes); page.ok())
        for (const s3::ListedObject& object : page->objects)
            if (object.key.empty()) __builtin_trap();
    const s3::Credentials credentials{"HUSHID", "HUSHKEY", "HUSHTOKEN"};
    for (const int status : {400, 403, 503}) {
        const std::string message =
            s3::diagnose_response({.status = status, .body = std::string(bytes)}, {}, credentials, 0).message;
        if (credentials.redact(message) != message) __builtin_trap();
        for (const char c : message)
            if (c < ' ' || c > '~') __builtin_trap();
    }
    return 0;
}
