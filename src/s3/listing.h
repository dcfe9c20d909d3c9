#pragma once

#include "base/result.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::s3 {

struct ListedObject {
    std::string key;
    uint64_t bytes = 0;
    int64_t modified_ms = 0;  // by the server's clock
};

struct ListPage {
    std::vector<ListedObject> objects;
    std::string continuation_token;  // empty on the last page
};

/// A response of ListObjectsV2. Anything that could be an incomplete listing is `corrupt`, because callers delete what a
/// listing does not reference.
[[nodiscard]] Result<ListPage> parse_list_page(std::string_view xml);

}  // namespace belfry::s3
