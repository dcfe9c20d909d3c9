#pragma once

#include "base/result.h"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::s3 {

/// An element of an S3 response. Attributes and namespace prefixes are dropped.
struct XmlElement {
    std::string name;
    std::string text;  // its own character data, with references resolved
    std::vector<XmlElement> children;

    /// The text of the first child with that name; empty if there is none. Valid as long as this.
    [[nodiscard]] std::string_view text_of(std::string_view child_name) const;
};

inline constexpr size_t XML_DEPTH_MAX = 16;          // S3 nests four levels
inline constexpr size_t XML_ELEMENTS_MAX = 100'000;  // a page of 1,000 keys has about 10,000

/// The root element. `corrupt` for malformed XML, and for a document type declaration, so no entity is ever expanded.
[[nodiscard]] Result<XmlElement> parse_xml(std::string_view text);
[[nodiscard]] std::string escape_xml(std::string_view text);

}  // namespace belfry::s3
