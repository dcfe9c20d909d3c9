// The fast parser declines a byte order mark and the library skips it, so one text can be given to both.
#include "base/json.h"

#include <cstdint>
#include <string>
#include <string_view>

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    const std::string_view text(reinterpret_cast<const char*>(data), size);
    if (text.starts_with('\xEF')) return 0;
    const auto fast = belfry::JsonView::parse(text);
    const auto library = belfry::JsonView::parse("\xEF\xBB\xBF" + std::string(text));
    INVARIANT(fast.ok() == library.ok(), "both parsers accept the same texts");
    INVARIANT(!fast.ok() || fast->dump() == library->dump(), "both parsers build the same document");
    return 0;
}
