#include "base/embedded.h"

#include <algorithm>

namespace belfry {

struct EmbeddedEntry {
    const char* name;  // null ends the table
    const char* begin;
    const char* end;
};
extern "C" const EmbeddedEntry belfry_embedded_table[];  // NOLINT(readability-identifier-naming)

std::vector<EmbeddedFile> embedded_files() {
    std::vector<EmbeddedFile> files;
    for (const EmbeddedEntry* entry = belfry_embedded_table; entry->name != nullptr; ++entry)
        files.push_back({entry->name, {entry->begin, entry->end}});
    std::sort(files.begin(), files.end(), [](const auto& a, const auto& b) { return a.name < b.name; });
    return files;
}

std::optional<std::string_view> embedded_file(std::string_view name) {
    for (const EmbeddedFile& file : embedded_files())
        if (file.name == name) return file.content;
    return std::nullopt;
}

}  // namespace belfry
