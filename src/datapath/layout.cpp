#include "datapath/layout.h"

#include "store/shelf/manifest.h"

namespace belfry::datapath {
namespace {

constexpr std::string_view SQLITE_JOURNALS[] = {"-wal", "-shm", "-journal"};

bool covers(const Entry& row, std::string_view name) {
    if (!name.starts_with(row.name)) return false;
    const std::string_view suffix = name.substr(row.name.size());
    return suffix.empty() || (row.has_marker && suffix == ".created") ||
           (row.name == entry::NODE_FILE.name && suffix == ".spare") ||
           (row.kind == Entry::Kind::database && std::ranges::count(SQLITE_JOURNALS, suffix) > 0);
}

}  // namespace

std::vector<Entry> entries_of(Entry::Kind kind) {
    std::vector<Entry> out;
    for (const Entry& row : ENTRIES)
        if (row.kind == kind) out.push_back(row);
    return out;
}

const Entry* find_entry(std::string_view path) {
    constexpr std::string_view TEMPORARY = ".tmp";
    std::string_view name = path.substr(0, path.find('/'));
    if (name.ends_with(TEMPORARY)) name.remove_suffix(TEMPORARY.size());
    for (const Entry& row : ENTRIES)
        if (covers(row, name)) return &row;
    return nullptr;
}

std::vector<std::string> file_names(const Entry& row) {
    std::vector<std::string> out = {std::string(row.name)};
    if (row.kind == Entry::Kind::database)
        for (const std::string_view journal : SQLITE_JOURNALS)
            out.push_back(fmt::format("{}{}", row.name, journal));
    return out;
}

std::string Layout::essential_file(const Entry& row) const {
    return row.kind == Entry::Kind::store ? fmt::format("{}/{}", path_of(row), store::Manifest::NAME) : path_of(row);
}

}  // namespace belfry::datapath
